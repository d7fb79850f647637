package catalogue

// This file describes the custom checks. It never shows the arguments of their commands, which may hold a password.

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/site"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/model/custom"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// AddCustomChecks adds the requested custom checks after "site.command", with their reasons to be skipped on the scope's node.
func (l *List) AddCustomChecks(scope checks.Scope, selection runner.Selection) {
	position := slices.IndexFunc(l.Checks, func(check *checks.Check) bool { return check.ID == custom.CheckID })
	if position < 0 {
		return
	}
	configuredSkips := config.SkipReasons(scope)

	var added []*checks.Check
	for _, entry := range config.CustomChecks(scope.Settings) {
		check := &checks.Check{ID: custom.ID(entry.Name), Title: titleOf(entry)}
		if !custom.IsID(check.ID) || !selection.IsRequested(check.ID) {
			continue
		}

		reason := l.SkipReasons[l.Checks[position]]
		if !entry.RunsOn(scope.Node(scope.Self().Node)) {
			reason = "it runs on " + describeNodesOf(entry)
		}
		l.SkipReasons[check] = cmp.Or(configuredSkips[check.ID], reason)
		added = append(added, check)
	}
	l.Checks = slices.Insert(l.Checks, position+1, added...)
}

func titleOf(entry site.Entry) string {
	title := cmp.Or(entry.Title, "The command "+entry.Command[0]+" reports OK")
	return terminal.SanitizeLine(strings.Join(strings.Fields(title), " "))
}

// writeCustomExplanation writes what the configuration says about a custom check.
func writeCustomExplanation(w io.Writer, entry site.Entry) {
	runs := terminal.SanitizeLine(entry.Command[0])
	if entry.User != "" {
		runs += " as the user " + terminal.SanitizeLine(entry.User)
	}
	runs += ", for at most " + english.Count(int(entry.TimeLimit().Seconds()), "second")

	writeTitle(w, custom.ID(entry.Name), titleOf(entry))
	writeLabelledText(w, "why", WrapText(terminal.SanitizeText(entry.Reason), explanationWidth))
	writeLabelledText(w, "runs", WrapText(runs, explanationWidth))
	writeLabelledText(w, "fix", terminal.SanitizeText(entry.Remedy))
	writeLabelledText(w, "applies", WrapText("on "+describeNodesOf(entry), explanationWidth))
	writeLabelledText(w, "waiver", "check: "+custom.ID(entry.Name))
}

func describeNodesOf(entry site.Entry) string {
	if slices.Contains(entry.Components, platform.ComponentAny) {
		return "every node"
	}

	groups := xslices.Map(entry.Components, func(group platform.Component) string { return "the group " + string(group) })
	return english.List(slices.Concat(groups, xslices.Map(entry.Nodes, terminal.SanitizeLine)))
}
