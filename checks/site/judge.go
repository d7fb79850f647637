package site

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/custom"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// These are the exit statuses of a Nagios plugin.
const (
	nagiosExitOK       = 0
	nagiosExitWarning  = 1
	nagiosExitCritical = 2
	nagiosExitUnknown  = 3
)

type commandResult = checks.ProbeResult[commandParams, commandData]

func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	byNode := map[string][]checks.Finding{}
	for result := range commandProbe.Results(observations) {
		if scope.IsSelected(custom.ID(result.Target.Name)) {
			finding := addConfiguredTexts(judgeCommand(result), siteCommandsSetting.Value(scope))
			byNode[result.Vantage] = append(byNode[result.Vantage], finding)
		}
	}

	findings := judgeUnknownNodeNames(scope)
	unmatched := listUnmatched(scope, findings)
	for _, vantage := range scope.Vantages {
		onNode := slices.Concat(byNode[vantage.Node], judgeCommandsNotRun(scope, vantage.Node, byNode[vantage.Node]))
		if len(onNode) == 0 {
			onNode = append(onNode, skipIdleNode(scope, vantage.Node, unmatched))
		}
		findings = append(findings, onNode...)
	}

	for finding := range xslices.Pointers(findings) {
		*finding = withNameInHeadline(*finding)
		if len(unmatched) > 0 {
			finding.Marks.SetReminder(mark.Reminder{Name: describeChecks(unmatched), Reason: "no matching node"})
		}
	}
	return findings, nil
}

// listUnmatched returns the names of the entries that match no known node, unless one of the findings already shows that.
func listUnmatched(scope checks.Scope, findings []checks.Finding) []string {
	nodes := xslices.Map(scope.Vantages, func(vantage checks.Vantage) platform.Node { return scope.Node(vantage.Node) })
	nodes = append(nodes, scope.Topology.Nodes...)

	var names []string
	for _, entry := range selectedEntries(scope) {
		isShown := slices.ContainsFunc(findings, func(f checks.Finding) bool { return f.Target == custom.NodesTargetPrefix+entry.Name })
		if !isShown && !slices.ContainsFunc(nodes, entry.RunsOn) {
			names = append(names, entry.Name)
		}
	}
	return names
}

// describeChecks returns a text such as "the custom checks relay and backup".
func describeChecks(names []string) string {
	return english.ByCount(len(names), "the custom check ", "the custom checks ") + english.List(names)
}

// skipIdleNode returns the finding for a node that has no command to run. Without it, reports would list this optional
// check as "not configured". If nothing else was checked, its message is the only reason that the verdict gives.
func skipIdleNode(scope checks.Scope, node string, unmatched []string) checks.Finding {
	basis := checks.Unobserved(node)
	runsHere := func(entry Entry) bool { return entry.RunsOn(scope.Node(node)) }

	switch {
	case len(unmatched) > 0:
		return commandCheck.Skip(basis, "", "no known node matches %s", describeChecks(unmatched))
	case slices.ContainsFunc(siteCommandsSetting.Value(scope), runsHere):
		return commandCheck.Skip(basis, "", "none of this node's custom checks is selected")
	}
	return commandCheck.Skip(basis, "", "no custom checks are configured for this node")
}

// withNameInHeadline returns the finding with a headline that names its custom check. A headline reaches chat channels,
// so it never has the command's output.
func withNameInHeadline(finding checks.Finding) checks.Finding {
	name := custom.NameIn(custom.CheckID, finding.Target)
	label := custom.Label(name)

	switch {
	case name == "":
		return finding
	case finding.Status == checks.Unknown:
		return headline.Mark(finding, label+" has no result", label+" has a result again")
	case finding.Status == checks.Warn, finding.Status == checks.Fail:
		return headline.Mark(finding, label+" does not pass", label+" passes again")
	}
	return finding
}

func judgeCommand(result commandResult) checks.Finding {
	name := result.Target.Name
	program := result.Target.Ask.Program
	outcome, ok := result.Data()
	probeErr := result.ProbeError()

	switch {
	case probeErr.Code == checks.CodeTimeout:
		return commandCheck.Unknown(result, name,
			"the command %s of the custom check \"%s\" did not finish within %s and was killed", program, name,
			english.Count(int(result.Target.Ask.timeLimit().Seconds()), "second"))
	case probeErr.Code == checks.CodeOther, probeErr.Code == checks.CodePermissionDenied:
		return commandCheck.Unknown(result, name, "%s", probeErr)
	case !ok:
		return commandCheck.UnknownFromProbe(result, name)
	case outcome.Missing:
		return commandCheck.Unknown(result, name, "the custom check \"%s\" needs %s, which is not installed on %s", name, program, result.Vantage)
	}

	finding := judgeExitStatus(result, outcome)
	if len(outcome.Details) > 0 {
		finding = finding.WithEvidence("output", "%s", multiline.Join(outcome.Details))
	}
	if outcome.Performance != "" {
		finding = finding.WithEvidence("data", "%s", outcome.Performance)
	}
	return finding
}

func judgeExitStatus(result commandResult, outcome commandData) checks.Finding {
	name := result.Target.Name
	exited := checks.Textf("the command %s of the custom check \"%s\" exited with status %s", result.Target.Ask.Program, name, strconv.Itoa(outcome.Status))

	summary := outcome.summaryLine()
	message := checks.Textf("%s", summary)
	if summary == "" {
		message = checks.Textf("%s and printed no message", exited)
	}

	switch outcome.Status {
	case nagiosExitOK:
		return commandCheck.Pass(result, name, "%s", message)
	case nagiosExitWarning:
		return commandCheck.Warn(result, name, "%s", message)
	case nagiosExitCritical:
		return commandCheck.Fail(result, name, "%s", message)
	case nagiosExitUnknown:
		return commandCheck.Unknown(result, name, "%s", message)
	}
	return commandCheck.Unknown(result, name,
		"%s instead of 0, 1, 2 or 3 (\"%s\")", exited, cmp.Or(outcome.Stderr, summary, "no message"))
}

// summaryLine returns the most informative line of a plugin's output. If the plugin printed a usage message or nothing
// on standard output, it prefers standard error, which is where a plugin names a wrong option.
func (o commandData) summaryLine() string {
	switch {
	case o.Binary:
		return "the command printed binary data instead of text"
	case o.Message == "", strings.HasPrefix(o.Message, "Usage:"):
		return cmp.Or(o.Stderr, o.Message)
	}
	return o.Message
}

// addConfiguredTexts returns the finding with the title, reason and remedy of its entry.
// The texts come from the configuration of the machine that writes the report, so that a probed node cannot supply
// commands for a person to paste.
func addConfiguredTexts(finding checks.Finding, entries []Entry) checks.Finding {
	i := slices.IndexFunc(entries, func(entry Entry) bool { return entry.Name == finding.Target })
	if i < 0 {
		return finding
	}
	entry := entries[i]

	if title := toSingleLine(entry.Title); title != "" {
		finding = finding.Want("%s", title)
	}
	if finding.Status != checks.Warn && finding.Status != checks.Fail {
		return finding
	}

	if reason := toSingleLine(entry.Reason); reason != "" {
		finding = finding.WithEvidence("why", "%s", reason)
	}
	fallback := checks.Fixf("To see the full output, run the command of the custom check %s manually. The command is defined in the "+
		"\"site\" section of the configuration.", entry.Name)
	return finding.WithRemedy(parseRemedy(entry.Remedy).Or(fallback))
}

// parseRemedy returns the steps of an entry's remedy. A line that starts with "$ " is a command, and any other is advice.
func parseRemedy(text string) checks.Remedy {
	var remedy checks.Remedy
	for line := range strings.Lines(text) {
		step, isCommand := strings.CutPrefix(strings.TrimSpace(line), "$ ")
		switch {
		case isCommand && len(remedy) == 0:
			remedy = checks.Fixf("Run the fix that is configured for this custom check.").RunHere(trustedFormat(step))
		case isCommand:
			// The advice before it stays a step of its own, because it may be less than a sentence.
			remedy = remedy.Then(checks.Remedy{}.RunHere(trustedFormat(step)))
		case step != "":
			remedy = remedy.Then(checks.Fixf(trustedFormat(strings.TrimPrefix(step, "# "))))
		}
	}
	return remedy
}

// trustedFormat returns a line of the configuration as a format without arguments. The line is neither quoted nor
// refused, because the administrator wrote it as shell text. Observed text must never be passed here.
func trustedFormat(line string) shell.Format {
	return shell.Format(strings.ReplaceAll(line, "%", "%%"))
}

// judgeCommandsNotRun returns findings for the configured commands that a node did not run.
func judgeCommandsNotRun(scope checks.Scope, vantage string, executed []checks.Finding) []checks.Finding {
	node := scope.Node(vantage)
	basis := checks.Unobserved(vantage)

	var findings []checks.Finding
	for _, entry := range selectedEntries(scope) {
		if slices.ContainsFunc(executed, func(f checks.Finding) bool { return f.Target == entry.Name }) {
			continue
		}

		switch {
		case entry.RunsOn(node):
			findings = append(findings, commandCheck.Unknown(basis, entry.Name,
				"the collected data has no result for the custom check \"%s\"; collect the data again with the current configuration", entry.Name))
		case len(entry.Components) > 0 && scope.Topology.Inventory == nil:
			findings = append(findings, commandCheck.Skip(basis, entry.Name,
				"the components that this custom check applies to were not found on this node; to confirm the node's components, specify an inventory "+
					"with -i"))
		}
	}
	return findings
}

// judgeUnknownNodeNames returns a finding for each entry that names a node outside the inventory.
// A misspelled node name would otherwise silently keep the command from running.
func judgeUnknownNodeNames(scope checks.Scope) []checks.Finding {
	if scope.Topology.Inventory == nil {
		return nil
	}

	known := fullAndShortNames(scope.Topology.Nodes...)
	isUnknown := func(name string) bool { return !slices.Contains(known, strings.ToLower(name)) }

	var findings []checks.Finding
	for _, entry := range selectedEntries(scope) {
		if i := slices.IndexFunc(entry.Nodes, isUnknown); i >= 0 {
			findings = append(findings, commandCheck.Unknown(checks.Unobserved(""), custom.NodesTargetPrefix+entry.Name,
				"the custom check on line %d of the configuration refers to %s, which is not in the inventory%s",
				entry.line, entry.Nodes[i], didYouMean(entry.Nodes[i], known)))
		}
	}
	return findings
}
