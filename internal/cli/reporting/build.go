package reporting

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/control"
	"carbonio-check/checks/upgrade"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/model/invocation"
	"carbonio-check/internal/model/remote"
	"carbonio-check/report"
	"carbonio-check/runner"
)

// Build judges the observations of a run and returns the report. The report's header lists the configuration files that
// are given in configPaths.
func Build(suite checks.Suite, record runner.MergedRun, configPaths []string, opts Options) report.Report {
	record.Scope.EveryPass = opts.EveryPass
	record.Asked = config.WithoutSkipped(suite, record.Scope, record.Asked)
	invocation.ConfigPaths.Set(&record.Scope.Inputs, configPaths)
	addEarlierFreeSpace(&record, opts)
	addEarlierSilentPorts(&record, opts)
	judgement := runner.Judge(suite, record)
	dropNeedForTestAccount(record, judgement.Services)

	header := buildReportHeader(record, configPaths)
	header.NodeSource = nameNodeSource(record.Scope.Topology, judgement.Findings)
	if remote.IsRun(record.Scope) {
		header.Targets = remote.ListTargets(record.Scope, header.Asked, opts.Invocation.Servers)
	}
	header.Notes = append(noteLookalikeGroups(record.Scope.Topology.Inventory, judgement.Findings), header.Notes...)
	header.NotChecked = preinstall.ListOmissions(record.Scope, judgement.Findings)
	header.Reminders = preinstall.ListReminders(record.Scope, judgement.Findings)
	header.FailingMethods = preinstall.ListFailingMethods(record.Scope, judgement.Findings)
	header.Guess = preinstall.FindGuess(record.Scope, judgement.Findings, judgement.Incidents.Open)
	header.Caveats = preinstall.ListCaveats(record.Scope, judgement.Findings, judgement.Incidents.Open, header.Guess)
	explainConfiguredSkips(suite, record, &header, &judgement.Coverage)
	return report.New(header, record.Scope.Topology.Nodes, judgement, opts.reportOptions())
}

// explainConfiguredSkips adds the checks that the configuration skips to the notes and the coverage, with their reasons.
// Unlike those of --skip, the reader of the report may not know about them.
func explainConfiguredSkips(suite checks.Suite, record runner.MergedRun, header *report.RunInfo, coverage *runner.Coverage) {
	scope := record.Scope
	reasons := config.SkipReasons(scope)
	for _, name := range header.Skipped {
		if reason, isConfigured := reasons[name]; isConfigured {
			header.SkipNotes = append(header.SkipNotes, name+" is "+reason)
		}
	}
	header.Notes = append(header.Notes, header.SkipNotes...)

	// Of a skipped subject, only the checks count that the run would otherwise have included.
	requested, _ := runner.Select(suite, record.Asked.RequestedNames()) // After an unknown name, all checks count.
	for check, reason := range config.SkipReasonsByCheck(suite, scope) {
		if requested.Has(check.ID) {
			coverage.Asked += len(scope.Vantages)
			coverage.Skipped[reason] += len(scope.Vantages)
		}
	}
}

// buildReportHeader returns the facts about a run that head its report, such as the start time and the release.
func buildReportHeader(record runner.MergedRun, configPaths []string) report.RunInfo {
	scope := record.Scope
	run := report.RunInfo{
		ID:          record.Run.ID,
		Tool:        record.Run.Tool,
		Started:     record.Run.Started,
		Duration:    record.Run.Took,
		Interrupted: record.Run.Interrupted,
		Simulated:   record.Run.Simulated,
		Release:     scope.Release.String(),
		Assumed:     scope.Topology.DescribeAssumption(),
		Scenario:    scope.Scenario(),
		Edition:     scope.Edition(),
		Discovery:   report.NewDiscoveryInfo(scope.Topology),
		Config:      configPaths,
		Vantages:    scope.Vantages,
		Kind:        record.Asked.Kind(),
		Asked:       record.Asked.RequestedNames(),
		Skipped:     record.Asked.SkippedNames(),
		Notes:       slices.Concat(record.Notes, scope.Notes, record.UnknownMaintenanceNodeNotes()),
	}

	run.PeerOrigin = preinstall.FindPeerOrigin(scope)

	if !scope.Upgrade.IsZero() {
		run.Upgrade = scope.Upgrade.String()
		if record.Asked.IsAll() {
			run.Unexamined = upgrade.Unexamined
		}
	}

	if inventory := scope.Topology.Inventory; inventory != nil {
		run.Inventory = inventory.File
	}
	if inventory := scope.Topology.InventoryOrList(); inventory != nil {
		run.HasOnlyNames = inventory.IsHostList
		run.Inventories = append([]string{inventory.File}, inventory.Others...)
	}
	if visit, found := control.FindFleetVisit(record.Observations); found {
		run.Login = report.AnsibleLogin{IsKnown: true, Options: visit.LoginOptions(), Withheld: visit.Withheld}
	}
	return run
}
