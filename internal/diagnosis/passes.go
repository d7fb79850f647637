package diagnosis

import (
	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/availability"
	"carbonio-check/internal/diagnosis/connection"
	"carbonio-check/internal/diagnosis/fixguard"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/diagnosis/owners"
	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/diagnosis/redundancy"
	"carbonio-check/internal/judge/impact"
	"carbonio-check/internal/x/xslices"
)

// A pass is one step of the diagnosis.
type pass struct {
	name string
	run  func(*diagnosis)
	// regroups is set if the pass also runs on published findings; see [Regroup]. Such a pass changes no finding.
	regroups bool
}

// passes lists the steps in order. Each comment gives the reason for the place.
var passes = []pass{
	// First, because all other passes read the possible causes.
	{name: "addresses", run: func(d *diagnosis) { owners.Resolve(d.Scope, d.Outputs) }},
	// Before any pass takes a member's past for a failure, or withdraws an outage.
	{name: "members", run: (*diagnosis).reviseMembers},
	// Before any pass reads the units' states.
	{name: "transitions", run: (*diagnosis).blameTransitions},
	// Early, because a node that is cut off sees outages that do not exist, and nothing may be concluded from them.
	{name: "connections", run: (*diagnosis).explainConnections},
	// Before collect, in which the order of restarts is concluded from the promises that still stand.
	{name: "redundancy", run: func(d *diagnosis) { redundancy.Assess(d.Scope, d.Outputs, d) }},
	// Before collect, whose modules ask the model what would stop. Before waivers, because harm to users is a failure,
	// and needs a waiver with a target.
	{name: "effects", run: (*diagnosis).modelPlatform},
	// After connections and effects, which show what has stopped, and whether users notice.
	{name: "outages", run: (*diagnosis).keepOnlyOutages},
	// Last before collect, so that the passes above see only the causes that the judges have named.
	{name: "bridges", run: (*diagnosis).bridgeUnselectedCauses},
	// After the passes that need the checks that were not selected. It builds the graph for all others.
	{name: "collect", run: (*diagnosis).collect},

	// Before any cause is sought, because a waived failure must hide nothing.
	{name: "waivers", run: (*diagnosis).applyWaivers},
	// After waivers, because an accepted fault of a few users must not stand for a new one. Before symptoms, which needs all causes.
	{name: "results", run: (*diagnosis).explainResults},
	// After waivers, which it passes on.
	{name: "symptoms", run: (*diagnosis).waiveSymptoms},
	// After waivers, because an accepted problem makes no machine unfit. Before root causes, because it names further causes.
	{name: "preinstall", run: (*diagnosis).judgeReadiness},

	// Once all possible causes are named.
	{name: "root causes", run: (*diagnosis).linkRootCauses},

	// After waivers and causes, because a combined fix leaves out what is accepted or explained.
	{name: "combined fixes", run: (*diagnosis).combineFixes},
	// After causes and combined fixes, which must not take such a warning for a fault of its check.
	{name: "stale waivers", run: (*diagnosis).addWaiverWarnings},
	// After the last pass that adds a finding, because services and incidents refer to findings by position.
	{name: "order", run: (*diagnosis).sortFindings},
	// After waivers and causes, which decide the problem that a service names, and the one that is its outage.
	{name: "services", run: (*diagnosis).concludeServices},

	// Before the heads are chosen, because a problem that follows from another heads nothing.
	{name: "dependents", run: (*diagnosis).linkDependents, regroups: true},
	// Before similar, because a shared unit or error says more than a shared wording.
	{name: "units", run: (*diagnosis).linkUnits, regroups: true},
	// After units, because a program that hangs is a better reason for a missing result than the load that it causes.
	{name: "overloads", run: (*diagnosis).linkOverloads, regroups: true},
	// After units, whose incidents it moves as a whole.
	{name: "warning causes", run: (*diagnosis).linkWarningCauses, regroups: true},
	// For the problems that are left.
	{name: "similar", run: (*diagnosis).linkSimilar, regroups: true},
	// Once all edges exist.
	{name: "incidents", run: (*diagnosis).gatherIncidents, regroups: true},
	// After incidents, because each weighs as much as its worst member.
	{name: "rank", run: (*diagnosis).rank, regroups: true},
	// After incidents, which decide whose fixes are shown.
	{name: "folded fixes", run: (*diagnosis).completeFixes},
	// After rank, because the waiting mail is the last step of all.
	{name: "waiting mail", run: (*diagnosis).placeWaitingMail},

	// After all passes that read the graph, so that none has to tell a judge's skip from a consequence.
	{name: "publish", run: (*diagnosis).publish},
	// Last, so that no fix escapes the guards, and every format reads the same.
	{name: "safe fixes", run: (*diagnosis).guardFixes},
}

func (d *diagnosis) run(passes []pass) {
	trace := startTrace(d)
	for _, pass := range passes {
		pass.run(d)
		trace.logChanges(pass.name)
	}
}

func (d *diagnosis) explainConnections() {
	connection.Explain(connection.Run{
		Scope:            d.Scope,
		Outputs:          d.Outputs,
		IsSelected:       d.Selection.Has,
		UnderMaintenance: xslices.Map(d.maintenance, func(window checks.Waived) string { return window.Node }),
	})
}

func (d *diagnosis) modelPlatform() {
	if !availability.IsInstalled(d.Scope) {
		return
	}

	var clusters []checks.Cluster
	for _, output := range d.Outputs {
		clusters = append(clusters, output.Clusters...)
	}

	availability.AllowForBalancer(d.Scope, judged.Findings(d.Outputs))
	model := impact.New(d.Scope, judged.Findings(d.Outputs), clusters)
	d.worstEffects = availability.Assess(model, judged.Findings(d.Outputs))
	impact.Input.Set(&d.Scope.Inputs, model.WithVisibility(func(failure *checks.Finding) bool {
		return d.IsReported(*failure) || d.isIgnored(failure)
	}))
}

func (d *diagnosis) collect() {
	findings, clusters := d.Collect(d.Outputs, d, d.Scope.Inputs)
	d.Outputs = nil
	d.Scope.Inputs = checks.Inputs{} // The model refers to the outputs, whose memory is needed.

	// The modules' conclusions may name addresses too.
	owners.Resolve(d.Scope, []judged.Output{{Findings: findings}})
	preinstall.MakeGuessesUnknown(findings) // The graph indexes the findings by status.
	d.graph = graph.New(findings)
	d.result.Clusters = redundancy.WithoutObstructedMembers(clusters)
}

func (d *diagnosis) judgeReadiness() {
	preinstall.BlameUnfitMachines(d.Scope, d.graph)
	preinstall.BlameUngroupedMachines(d.Scope, d.graph)
	preinstall.RequireOneMethod(d.Scope, d.graph)
}

func (d *diagnosis) guardFixes() {
	d.Scope.FitRemedies(d.result.Findings)
	fixguard.Apply(d.Suite, d.Scope, d.Facts, d.result.Clusters, d.result.Findings)
}

func (d *diagnosis) concludeServices() {
	d.result.Services = availability.Conclude(d.Scope, d.graph, d.Selection, d.worstEffects)
	availability.MarkOutages(d.graph, d.result.Services)
}
