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
	"carbonio-check/internal/model/fault"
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
	// Before any pass replaces a finding that holds the lines.
	{name: "crashes", run: (*diagnosis).quoteCrashes},
	// Before any pass takes a member's past for a failure, or skips what its cluster has answered.
	{name: "recoveries", run: (*diagnosis).acceptRecoveries},
	// Before anything is concluded from a problem that the run will not report.
	{name: "harmless", run: (*diagnosis).skipHarmlessProblems},
	// Before any pass reads the units' states.
	{name: "starts", run: (*diagnosis).dropCompletedStarts},
	// After starts, because a start that is over explains nothing.
	{name: "transitions", run: (*diagnosis).blameTransitions},
	// Early, because a node that is cut off sees outages that do not exist, and nothing may be concluded from them.
	{name: "connections", run: (*diagnosis).explainConnections},
	// Before collect, in which the order of restarts is concluded from the promises that still stand.
	{name: "redundancy", run: func(d *diagnosis) { redundancy.Assess(d.Scope, d.Outputs, d) }},
	// Before collect, whose modules ask the model what would stop. Before waivers, because a symptom that breaks a service
	// is an outage, which no waiver can name.
	{name: "effects", run: (*diagnosis).modelPlatform},
	// After connections and redundancy, which refute outages and add warnings. After effects, because a silent node may hurt users.
	{name: "lesser cluster problems", run: (*diagnosis).skipLesserClusterProblems},
	// After effects, which show whether users notice the loss.
	{name: "standbys", run: (*diagnosis).skipLostStandbys},
	// After effects, so that the services are not said to work with a certificate that users may get.
	{name: "inner names", run: (*diagnosis).skipNamesBehindBalancer},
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
	// After root causes, because a withdrawn promise takes that of its obstacle.
	{name: "obstacles", run: (*diagnosis).linkObstacles},
	// After root causes, of which it lists several for one finding.
	{name: "contributors", run: (*diagnosis).linkContributors},

	// After waivers and causes, because a combined fix leaves out what is accepted or explained.
	{name: "combined fixes", run: (*diagnosis).combineFixes},
	// After causes and combined fixes, which must not take such a warning for a fault of its check.
	{name: "stale waivers", run: (*diagnosis).addWaiverWarnings},
	// After the last pass that writes a fix.
	{name: "safe fixes", run: (*diagnosis).guardFixes},
	// After the last pass that adds a finding, because services and incidents refer to findings by position.
	{name: "order", run: (*diagnosis).sortFindings},
	// After waivers and causes, which decide the problem that a service names, and the one that is its outage.
	{name: "services", run: (*diagnosis).concludeServices},

	// After each problem's own fix is final, because problems are compared by their fixes.
	{name: "wordings", run: (*diagnosis).compareWordings, regroups: true},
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

	// Last, so that no pass has to tell a judge's skip from a consequence.
	{name: "publish", run: (*diagnosis).publish},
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
		return d.IsReported(*failure) || d.IsIgnored(fault.RefOf(failure), failure.Vantage)
	}))
}

func (d *diagnosis) collect() {
	findings, clusters := d.Collect(d.Outputs, d, d.Scope.Inputs)
	d.Outputs = nil
	d.Scope.Inputs = checks.Inputs{} // The model refers to the outputs, whose memory is needed.

	// The modules' conclusions may name addresses too.
	owners.Resolve(d.Scope, []judged.Output{{Findings: findings}})
	d.graph = graph.New(findings)
	d.result.Clusters = redundancy.WithoutObstructedMembers(clusters)
}

func (d *diagnosis) judgeReadiness() {
	preinstall.BlameUnfitMachines(d.Scope, d.graph)
	preinstall.BlameUngroupedMachines(d.Scope, d.graph)
	preinstall.RequireOneMethod(d.Scope, d.graph)
}

func (d *diagnosis) combineFixes() {
	var defects []checks.Finding
	d.rewriteFixes(func(findings []checks.Finding) { defects = d.CombineRemedies(findings) })
	d.graph.Add(defects...)
}

func (d *diagnosis) guardFixes() {
	d.rewriteFixes(func(findings []checks.Finding) {
		d.Scope.FitRemedies(findings)
		fixguard.Apply(d.Suite, d.Scope, d.Facts, findings)
		fixguard.OrderRestarts(d.result.Clusters, findings)
	})
}

func (d *diagnosis) concludeServices() {
	d.result.Services = availability.Conclude(d.Scope, d.graph, d.Selection, d.worstEffects)
	availability.MarkOutages(d.graph, d.result.Services)
}
