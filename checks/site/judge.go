package site

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/lazyregexp"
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
		finding := addConfiguredTexts(judgeCommand(result), siteCommandsSetting.Value(scope))
		byNode[result.Vantage] = append(byNode[result.Vantage], finding)
	}

	findings := judgeUnknownNodeNames(scope)
	for _, vantage := range scope.Vantages {
		executed := byNode[vantage.Node]
		findings = append(findings, executed...)
		findings = append(findings, judgeCommandsNotRun(scope, vantage.Node, executed)...)
	}
	markCommandsRunNowhere(scope, findings)
	return findings, nil
}

// markCommandsRunNowhere gives the findings from before the installation a reminder of the commands that no node has run.
func markCommandsRunNowhere(scope checks.Scope, findings []checks.Finding) {
	var names []string
	for _, entry := range siteCommandsSetting.Value(scope) {
		if !slices.ContainsFunc(scope.Vantages, func(vantage checks.Vantage) bool { return entry.runsOn(scope.Node(vantage.Node)) }) {
			names = append(names, entry.Name)
		}
	}

	for i := range findings {
		if len(names) > 0 && scope.Vantage(findings[i].Vantage).Phase == checks.Preinstall {
			findings[i].Marks.SetReminder(mark.Reminder{Name: english.Count(len(names), "custom check"), Reason: "no matching node", Hint: english.List(names)})
		}
	}
}

func judgeCommand(result commandResult) checks.Finding {
	name := result.Target.Name
	program := result.Target.Ask.Program
	outcome, ok := result.Data()
	probeErr := result.ProbeError()

	switch {
	case probeErr.Code == checks.CodeTimeout:
		return commandCheck.Unknown(result, name,
			"the command %s of the custom check \"%s\" did not finish within %.0f seconds and was killed", program, name, commandTimeout.Seconds())
	case probeErr.Code == checks.CodeOther, probeErr.Code == checks.CodePermissionDenied:
		return commandCheck.Unknown(result, name, "%s", probeErr)
	case !ok:
		return commandCheck.UnknownFromProbe(result, name)
	case outcome.Missing:
		return commandCheck.Unknown(result, name, "the custom check \"%s\" needs %s, which is not installed on %s", name, program, result.Vantage)
	}

	finding := judgeExitStatus(result, outcome)
	if len(outcome.Details) > 0 {
		finding = finding.WithEvidence("output", "%s", multiline.Amount(multiline.Join(outcome.Details)))
	}
	if outcome.Performance != "" {
		finding = finding.WithEvidence("data", "%s", checks.Amount(outcome.Performance))
	}
	return finding
}

func judgeExitStatus(result commandResult, outcome commandData) checks.Finding {
	name := result.Target.Name
	exited := checks.Textf("the command %s of the custom check \"%s\" exited with status %s", result.Target.Ask.Program, name, strconv.Itoa(outcome.Status))

	summary := outcome.summaryLine()
	message := markNumbersAndDates(summary)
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
		"%s instead of 0, 1, 2 or 3 (\"%s\")", exited, markNumbersAndDates(cmp.Or(outcome.Stderr, summary, "no message")))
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

// numberOrDatePattern matches a number with its optional unit, a weekday, or a month.
// It does not match a digit inside a word, as in "mta2".
var numberOrDatePattern = lazyregexp.New(`[-+]?\b\d(?:[\w.,:+-]*\w)?(?: (?:[kKMGT]i?B|ms|(?:second|minute|hour|day)s?)\b)?` +
	`|\b(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)\b`)

// markNumbersAndDates returns a plugin's message with its numbers and dates marked as checks.Amount, which the
// comparison of runs ignores. A finding then does not count as changed when only a timing or a date differs from the
// last run.
func markNumbersAndDates(message string) checks.Text {
	var parts []checks.Text
	done := 0
	for _, match := range numberOrDatePattern.FindAllStringIndex(message, -1) {
		start, end := match[0], match[1]
		parts = append(parts, checks.Textf("%s%s", message[done:start], checks.Amount(message[start:end])))
		done = end
	}
	return checks.JoinTexts(append(parts, checks.Textf("%s", message[done:])), "")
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

// judgeCommandsNotRun returns findings for the configured commands that a node did not run. If no command is configured
// for the node, it returns one "skipped" finding. Without that finding, reports would list this optional check as "not
// configured".
func judgeCommandsNotRun(scope checks.Scope, vantage string, executed []checks.Finding) []checks.Finding {
	node := scope.Node(vantage)
	basis := checks.Unobserved(vantage)

	var findings []checks.Finding
	for _, entry := range siteCommandsSetting.Value(scope) {
		if slices.ContainsFunc(executed, func(f checks.Finding) bool { return f.Target == entry.Name }) {
			continue
		}

		switch {
		case entry.runsOn(node):
			findings = append(findings, commandCheck.Unknown(basis, entry.Name,
				"the collected data has no result for the custom check \"%s\"; collect the data again with the current configuration", entry.Name))
		case len(entry.Components) > 0 && scope.Topology.Inventory == nil:
			findings = append(findings, commandCheck.Skip(basis, entry.Name,
				"the components that this custom check applies to were not found on this node; to confirm the node's components, specify an inventory "+
					"with -i"))
		}
	}

	if len(findings)+len(executed) == 0 {
		findings = append(findings, commandCheck.Skip(basis, "", "no custom checks are configured for this node"))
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
	for _, entry := range siteCommandsSetting.Value(scope) {
		if i := slices.IndexFunc(entry.Nodes, isUnknown); i >= 0 {
			findings = append(findings, commandCheck.Unknown(checks.Unobserved(""), "nodes of "+entry.Name,
				"the custom check on line %d of the configuration refers to %s, which is not in the inventory%s",
				entry.line, entry.Nodes[i], didYouMean(entry.Nodes[i], known)))
		}
	}
	return findings
}
