package report

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/invocation"
	"carbonio-check/internal/model/premise"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// Schema identifies the JSON format of a report, which docs/report.schema.json describes.
const Schema = "carbonio-check/report/v2"

// simulatedCaveat stands beside the verdict, where nobody who is shown only a part of the report can miss it.
const simulatedCaveat = "this is a simulated report; no real server was checked"

// A Report holds everything that the output formats present.
type Report struct {
	Schema   string          `json:"schema"`
	Run      RunInfo         `json:"run"`
	Platform Platform        `json:"platform"`
	Verdict  runner.Verdict  `json:"verdict"`
	Coverage runner.Coverage `json:"coverage"`
	Summary  Summary         `json:"summary"`
	// Services say whether mail and webmail work. There are none before the installation.
	Services []serviceResult `json:"services,omitempty"`
	// Entries are the incidents, in the order in which to fix them. They refer to Findings by index.
	Entries  []incident.Incident `json:"entries,omitzero"`
	Findings []Result            `json:"findings"`

	acceptedOutages []incident.Incident
	undecided       []undecidedCheck
	unchecked       []preinstall.Omission // the named subjects that have no result
	options         Options
	facts           map[string]string // the lines of facts, by subject
	metricDocs      map[string]string // the description of each measured metric, by name
	modules         []*checks.Module  // the modules that were judged; nil for a report that was read from a file
	cache           *overviewCache
}

// Options control what a report shows, and how its findings affect its exit code.
type Options struct {
	FailOnWarn bool // warnings cause a non-zero exit code too
	// HideErrorLines keeps the lines of [checks.Finding.ErrorLines] out of every format.
	HideErrorLines bool
	// ListsEveryPass makes the terminal list each pass on a line of its own.
	ListsEveryPass bool
	// ShowsOnlyProblems keeps the facts, the passes and the reminders off the terminal.
	ShowsOnlyProblems bool
	// ApplicableOnly keeps the checks that do not apply out of the JUnit format.
	ApplicableOnly bool
	// WritesPlaybook is set if the playbook is among the outputs, so that the report recommends no script.
	WritesPlaybook bool
	// Invocation makes the commands that the report recommends fit the user's command line.
	Invocation invocation.Invocation
}

// RunInfo describes the run from which a report was made. It comes from the observations and never from the
// current time, so the same observations always give the same report.
type RunInfo struct {
	ID          string           `json:"id"`
	Tool        string           `json:"tool"` // the version of carbonio-check
	Started     time.Time        `json:"started"`
	Duration    time.Duration    `json:"duration_ns"`
	Interrupted bool             `json:"interrupted"`
	Simulated   bool             `json:"simulated,omitempty"` // the data comes from the demo
	Nodes       int              `json:"nodes"`               // the number of nodes in the platform
	Release     string           `json:"release"`             // the Carbonio release that most nodes have
	Upgrade     string           `json:"upgrade,omitempty"`   // the target release, if the verdict is about an upgrade
	Inventory   string           `json:"inventory,omitempty"` // the name of the inventory file
	Assumed     string           `json:"assumed,omitempty"`   // what was assumed for lack of an inventory
	Config      []string         `json:"config,omitempty"`    // the names of the configuration files
	Vantages    []checks.Vantage `json:"vantages"`            // the nodes that ran probes
	Asked       []string         `json:"asked,omitempty"`     // the requested modules and checks; empty means all
	Skipped     []string         `json:"skipped,omitempty"`   // the modules and checks excluded with --skip
	Inventories []string         `json:"-"`                   // all inventory files, for use in Ansible commands
	// Kind is absent from the reports of releases up to 0.8.0; [Read] fills it in.
	Kind runkind.Kind `json:"kind,omitempty"`
	// HasOnlyNames is set if Inventories holds a list of host names, which states no roles.
	HasOnlyNames bool `json:"-"`
	// NodeSource names where the list of nodes comes from. It is empty unless that source was read completely.
	NodeSource string `json:"-"`
	// Targets is set for a remote run.
	Targets remote.Targets `json:"-"`
	// Login is how Ansible logged in to the nodes. Suggested Ansible commands do the same.
	Login AnsibleLogin `json:"-"`
	// Scenario and Edition determine which requirements apply. The edition is empty if it is unknown.
	Scenario checks.Scenario `json:"scenario,omitempty"`
	Edition  checks.Edition  `json:"edition,omitempty"`
	// PeerOrigin says whether the other nodes come from /etc/hosts.
	PeerOrigin preinstall.PeerOrigin `json:"-"`
	// Discovery describes how the nodes were found. It is nil if they were not discovered.
	Discovery *DiscoveryInfo `json:"discovery,omitempty"`
	// Notes warn the reader about the report's inputs, such as a truncated observations file.
	Notes []string `json:"notes,omitempty"`
	// SkipNotes lists those of Notes that give the reason for a skip in the configuration. The terminal counts them.
	SkipNotes []string `json:"-"`
	// Unexamined lists important things that no check can verify, and that the verdict therefore does not cover.
	Unexamined []string `json:"unexamined,omitempty"`
	// Premises are the mail domain, the public name and the public address against which the checks were judged.
	// [New] takes them from the findings.
	Premises []premise.Premise `json:"premises,omitempty"`
	// NotChecked lists the named subjects that have no result, the essential checks that did not run before the
	// installation, and rules that were not interpreted.
	NotChecked []preinstall.Omission `json:"not_checked,omitempty"`
	// Reminders lists what else the installation needs or the configuration names, and the run has left open.
	Reminders []preinstall.Reminder `json:"reminders,omitempty"`
	// FailingMethods lists the ways of installing that will fail, although their problems are only warnings.
	FailingMethods []preinstall.FailingMethod `json:"failing_methods,omitempty"`
	// Caveats are lines for below the verdict. They name the warnings with which the server may not work, and a guess that
	// decides the verdict.
	Caveats []string `json:"caveats,omitempty"`
	// Guess says how to settle that guess.
	Guess preinstall.Guess `json:"-"`
}

// An AnsibleLogin holds the login options of the Ansible that "carbonio-check fleet" ran.
type AnsibleLogin struct {
	// IsKnown is false for a run that did not use Ansible.
	IsKnown bool
	// Options are safe to paste, such as "--user=admin".
	Options []string
	// Withheld names further options, whose values were not recorded.
	Withheld []string
}

// endTime returns when the run ended.
func (r RunInfo) endTime() time.Time { return r.Started.Add(r.Duration) }

// New returns the report for the judged findings of a platform with the given nodes.
// It sanitizes every string that may have come from a file or a server, so the output formats do not have to.
func New(run RunInfo, nodes []platform.Node, judgement runner.Judgement, options Options) Report {
	run.Premises = collectPremises(judgement.Findings)
	run.Notes = appendNotes(run.Notes, judgement.Findings)
	run = run.withUncheckedSubjects(judgement.Unchecked)
	if run.Simulated {
		run.Caveats = slices.Concat([]string{simulatedCaveat}, run.Caveats)
	}

	report := Report{
		Schema:     Schema,
		Run:        sanitizeRunInfo(run),
		Platform:   newPlatform(nodes, judgement.Clusters),
		Verdict:    judgement.Verdict,
		Coverage:   sanitizeCoverage(judgement.Coverage),
		Findings:   make([]Result, len(judgement.Findings)),
		modules:    judgement.Modules,
		options:    options,
		metricDocs: map[string]string{},
	}
	report.Run.Nodes = len(nodes)
	report.unchecked = report.Run.NotChecked[:len(judgement.Unchecked)]
	if !report.isOutagesRun() {
		report.facts = sanitizeSummaries(judgement.Summaries)
		report.undecided = findUndecidedChecks(run, judgement.Findings)
		report.Run.Reminders = append(xslices.Map(report.undecided, undecidedCheck.reminder), report.Run.Reminders...)
	}

	modules := map[string]*checks.Module{}
	for _, module := range judgement.Modules {
		modules[module.Name] = module
	}

	for i, finding := range judgement.Findings {
		result := newResult(finding, modules[checkid.SubjectOf(finding.Check.ID)])
		if options.HideErrorLines {
			result.errorLines = nil
		}
		if slices.ContainsFunc(run.NotChecked, func(omission preinstall.Omission) bool { return omission.Check == result.Check }) {
			result.hasOmission = true
		}
		report.Findings[i] = result
		report.Summary.add(result)
		for _, measurement := range finding.Measurements {
			report.metricDocs[measurement.Metric.Name] = measurement.Metric.Doc
		}
	}

	markSelfReportedProblems(report.Findings)
	markPromisesOfOtherNodes(report.Findings)
	markBorrowedObstacles(report.Findings, judgement.Findings, judgement.Clusters)
	markPromisesOfFailedClusters(report.Findings, judgement.Clusters)
	report.Services = newServiceResults(judgement.Services, report.Findings)

	report.Entries = sanitizeIncidents(judgement.Incidents.Open)
	report.acceptedOutages = sanitizeIncidents(judgement.Incidents.AcceptedOutages)
	report.Summary.Causes = countEntries(report.Entries).problems
	for i, status := range judgement.Services {
		report.Services[i].takeCauseFromIncident(status.Finding, report.Entries)
	}

	report.cache = &overviewCache{}
	return report
}

// The exit codes for a report. Code 2 means that no run was possible, so a report never has it.
const (
	exitOK           = 0
	exitFailed       = 1
	exitUndetermined = 3
	exitWarnings     = 4 // used for warnings, but only if Options.FailOnWarn is set
	exitInterrupted  = 130
)

// ExitCode returns the exit code of the process: 0 if all is well, 1 for a failure, 3 if the verdict is
// undetermined or nothing was checked, 4 for a warning with [Options.FailOnWarn], and 130 after an interrupt.
func (r Report) ExitCode() int {
	switch {
	case r.Run.Interrupted:
		return exitInterrupted
	case r.Verdict == runner.VerdictNotReady, r.Verdict == runner.VerdictFailed:
		return exitFailed
	case r.Verdict == runner.VerdictUndetermined, r.Verdict == runner.VerdictNothingChecked:
		return exitUndetermined
	case r.options.FailOnWarn && r.Summary.Warn > 0:
		return exitWarnings
	}
	return exitOK
}

// VantageNames returns the names of the nodes that ran probes.
func (r Report) VantageNames() []string {
	names := make([]string, len(r.Run.Vantages))
	for i, vantage := range r.Run.Vantages {
		names[i] = vantage.Node
	}
	return names
}

// AllNodeNames returns the names of the probing nodes, followed by the names of the platform's nodes.
// A node that is both appears twice.
func (r Report) AllNodeNames() []string {
	return append(r.VantageNames(), r.Platform.nodeNames()...)
}

// isRemote reports whether the run has queried clusters or a bucket from a machine that is no node.
func (r RunInfo) isRemote() bool { return len(r.Vantages) == 1 && r.Vantages[0].IsRemote }

// platformVantages returns the nodes that ran probes and belong to the platform, which excludes a separate control
// node. If none belongs to the platform, it returns all nodes that ran probes.
func (r Report) platformVantages() []checks.Vantage {
	return checks.FilterPlatformVantages(r.Run.Vantages, func(name string) bool {
		return slices.ContainsFunc(r.Platform.Nodes, func(node Node) bool { return node.Name == name })
	})
}

// Problems returns the findings for which [Result.IsProblem] is true.
func (r Report) Problems() []Result {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(result Result) bool { return !result.IsProblem() })
}

// A Summary counts findings by status. A waived finding is counted only in Waived.
type Summary struct {
	Pass    int `json:"pass"`
	Warn    int `json:"warn"`
	Fail    int `json:"fail"`
	Skip    int `json:"skip"`
	Unknown int `json:"unknown"`
	// Causes counts the distinct root causes, which are the entries with the status fail. An outage whose cause is under
	// maintenance does not count.
	Causes int `json:"causes"`
	// Blocked counts the findings that were skipped because of another failure.
	Blocked int `json:"blocked"`
	// Waived counts the waived findings, whatever their status.
	Waived int `json:"waived"`
}

func (s *Summary) add(result Result) {
	switch {
	case result.Waived != nil:
		s.Waived++
	case result.Status == checks.Pass:
		s.Pass += max(1, result.Passes)
	case result.Status == checks.Warn:
		s.Warn++
	case result.Status == checks.Fail:
		s.Fail++
	case result.Status == checks.Skip:
		s.Skip++
		if result.BlockedBy != nil {
			s.Blocked++
		}
	default: // Any other status counts as unknown.
		s.Unknown++
	}
}

// worstStatus returns the most serious status that was counted, or Skip if there is no other.
func (s Summary) worstStatus() checks.Status {
	switch {
	case s.Fail > 0:
		return checks.Fail
	case s.Unknown > 0:
		return checks.Unknown
	case s.Warn > 0:
		return checks.Warn
	case s.Pass > 0:
		return checks.Pass
	}
	return checks.Skip
}
