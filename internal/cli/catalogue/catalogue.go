// Package catalogue renders the descriptions of checks as text, for the commands list and explain.
// The tests that generate the documentation use it too, so that the pages and the commands agree.
package catalogue

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/site"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// explanationWidth is the number of columns at which the prose of an explanation is wrapped.
const explanationWidth = 66

// phaseDescriptions holds the words with which an explanation names each phase.
var phaseDescriptions = map[checks.Phase]string{
	checks.Preinstall: "before installation",
	checks.Health:     "once Carbonio is installed",
	checks.Upgrade:    "before an upgrade",
}

// RequestedChecks returns the checks that the user asked for, in the order of the suite. It leaves out the checks that
// run only because a requested check needs them.
func RequestedChecks(suite checks.Suite, selection runner.Selection) []*checks.Check {
	return xslices.Filter(suite.Checks(), func(check *checks.Check) bool { return selection.IsRequested(check.ID) })
}

// WriteExplanations writes the catalogue entries of the suite's explained checks and then of the custom checks, separated by
// blank lines. Only a verbose entry has the check's limits and sources.
func WriteExplanations(w io.Writer, suite checks.Suite, explained []*checks.Check, entries []site.Entry, isVerbose bool) {
	separator := ""
	for _, check := range explained {
		fmt.Fprint(w, separator)
		writeExplanation(w, check, settingsOf(suite, check), isVerbose)
		separator = "\n"
	}
	for _, entry := range entries {
		fmt.Fprint(w, separator)
		writeCustomExplanation(w, entry)
		separator = "\n"
	}
}

func writeTitle(w io.Writer, id, title string) {
	indent := strings.Repeat(" ", len(id)+2)
	title = WrapText(title, terminal.DefaultWidth-len(indent))
	fmt.Fprintf(w, "%s  %s\n", id, strings.ReplaceAll(title, "\n", "\n"+indent))
}

func writeExplanation(w io.Writer, check *checks.Check, settings []checks.SettingInfo, isVerbose bool) {
	dependencies := xslices.Map(check.Needs, func(dependency *checks.Check) string { return dependency.ID })

	writeTitle(w, check.ID, check.Title)
	writeLabelledText(w, "why", WrapText(check.Why, explanationWidth))
	writeLabelledText(w, "by hand", check.Manual)
	writeLabelledText(w, "fix", formatRemedy(check.Remedy))
	writeLabelledText(w, "applies", WrapText(DescribeApplicability(check), explanationWidth))
	writeLabelledText(w, "needs", WrapText(strings.Join(dependencies, ", "), explanationWidth))
	writeLabelledText(w, "as root", WrapText(DescribeRootNeeds(check), explanationWidth))

	if isVerbose {
		writeLabelledText(w, "limits", formatList(check.Limits))
		writeLabelledText(w, "source", formatSources(check.Sources))
	} else {
		writeLabelledText(w, "more", describeFurtherHelp(check, settings))
	}
	writeLabelledText(w, "defaults", formatSettings(settings))
}

func describeFurtherHelp(check *checks.Check, settings []checks.SettingInfo) string {
	text := "--verbose adds the check's limits and sources"
	if len(check.Limits) == 0 {
		text = "--verbose adds the check's sources"
	}
	if len(settings) > 0 {
		text += "\nto change a default, see man carbonio-check.yaml"
	}
	return text
}

func formatSources(sources []platform.Source) string {
	var lines []string
	for _, source := range sources {
		lines = append(lines, WrapText(source.String(), explanationWidth))
		if address := addressForInstalledProgram(source); address != "" {
			lines = append(lines, "  "+address)
		}
	}
	return strings.Join(lines, "\n")
}

// formatRemedy returns the sentences of a fix as wrapped prose. Commands are indented and never wrapped, so that they
// can be copied.
func formatRemedy(remedy checks.Remedy) string {
	var lines []string
	for _, block := range fixtext.Arrange(remedy) {
		lines = append(lines, WrapText(strings.TrimSpace(block.Prose+" "+block.Label()), explanationWidth))
		for _, line := range block.Lines {
			lines = append(lines, "  "+line)
		}
	}
	return strings.Join(lines, "\n")
}

// formatList returns the items as wrapped paragraphs, each after a dash.
func formatList(items []string) string {
	return strings.Join(xslices.Map(items, func(item string) string { return wrapAfter("- ", item) }), "\n")
}

// wrapAfter returns the prefix and the wrapped text, whose further lines start below its first word.
func wrapAfter(prefix, text string) string {
	indent := strings.Repeat(" ", len(prefix))
	return prefix + strings.ReplaceAll(WrapText(text, explanationWidth-len(prefix)), "\n", "\n"+indent)
}

// addressForInstalledProgram returns where to read a source, or "" for a rule that the explanation itself states.
// A man page is found under any installation prefix.
func addressForInstalledProgram(source platform.Source) string {
	switch source.Address {
	case platform.SourcePolicy.Address:
		return ""
	case cite.SettingsAddress:
		return "man carbonio-check.yaml"
	}
	return source.Address
}

// writeLabelledText writes text indented, with the label before its first line. It writes nothing for empty text.
func writeLabelledText(w io.Writer, label, text string) {
	if text == "" {
		return
	}

	for line := range strings.SplitSeq(strings.TrimSpace(text), "\n") {
		fmt.Fprintf(w, "  %-9s %s\n", label, line)
		label = ""
	}
}

// DescribeApplicability returns in which phases and on which nodes a check applies: "always, on every node".
func DescribeApplicability(check *checks.Check) string {
	phases := xslices.Map(check.Phases, func(phase checks.Phase) string { return phaseDescriptions[phase] })
	when := strings.Join(phases, " and ")
	if when == "" {
		when = "always"
	}

	if len(check.Components) == 0 {
		return when + ", on every node"
	}
	return when + ", on nodes with " + strings.Join(xslices.Map(check.Components, platform.Component.Title), ", ")
}

// DescribeRootNeeds returns the reasons why a check's probes need root, or "" if they do not.
func DescribeRootNeeds(check *checks.Check) string {
	var reasons []string
	for _, probe := range check.Probes {
		if reason := probe.Privilege(); reason != "" && !slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
		}
	}
	return strings.Join(reasons, "; ")
}

// WrapText returns text broken between words into lines of at most width bytes. A longer word gets its own line.
func WrapText(text string, width int) string {
	var wrapped strings.Builder
	column := 0

	for word := range strings.FieldsSeq(text) {
		switch {
		case column == 0:
		case column+1+len(word) > width:
			wrapped.WriteString("\n")
			column = 0
		default:
			wrapped.WriteString(" ")
			column++
		}

		wrapped.WriteString(word)
		column += len(word)
	}
	return wrapped.String()
}
