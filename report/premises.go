package report

// This file presents what the verdict rests on, and what it does not cover.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/model/premise"
	"carbonio-check/internal/x/xslices"
)

// collectPremises returns the distinct premises of the findings. Nodes may infer different values for one name, so that
// name can appear more than once. An unknown value is listed only if no node knows one.
func collectPremises(findings []checks.Finding) []premise.Premise {
	byName := map[premise.Name][]premise.Premise{}
	for i := range findings {
		for _, p := range findings[i].Premises {
			hasSameValue := func(other premise.Premise) bool { return other.Value == p.Value }
			if known := byName[p.Name]; len(known) < maxNamesInList && !slices.ContainsFunc(known, hasSameValue) {
				byName[p.Name] = append(known, p)
			}
		}
	}

	var premises []premise.Premise
	for _, name := range premise.Names {
		hasValue := func(p premise.Premise) bool { return p.Value != "" || len(byName[name]) == 1 }
		premises = append(premises, xslices.Filter(byName[name], hasValue)...)
	}
	return premises
}

// appendNotes returns notes followed by the distinct notes of the findings that no other problem explains.
func appendNotes(notes []string, findings []checks.Finding) []string {
	notes = slices.Clip(notes)
	isListed := map[string]bool{}
	for i := range findings {
		finding := &findings[i]
		for _, note := range finding.Notes {
			if !isListed[note] && (finding.Cause == nil || finding.Original.Grouped) {
				isListed[note] = true
				notes = append(notes, note)
			}
		}
	}
	return notes
}

func premiseRow(p premise.Premise) headerRow {
	return headerRow{Label: headerLabel(p.Name), Value: describePremise(p), isPremise: true, isUnknown: p.Value == ""}
}

// describePremise returns a premise's value with its origin, such as "example.com (from the inventory)".
func describePremise(p premise.Premise) string {
	switch {
	case p.Value == "" && p.Name == premise.PublicAddress:
		return "unknown (set public_address in the configuration)"
	case p.Value == "":
		return "unknown" // The names follow from the hostname, so a better one is the usual cure.
	case !p.IsInferred:
		return p.Value + " (from " + p.Origin + ")"
	case p.Name == premise.MailDomain:
		// This is the guess that is most often wrong.
		return p.Value + " (guessed from " + p.Origin + "; see --domain)"
	}
	return p.Value + " (inferred from " + p.Origin + ")"
}

// A verdictLimit is a line beside the verdict.
type verdictLimit struct {
	text string
	// command settles what the text leaves open, and purpose says when or why to run it, as in "To decide". Both may be empty.
	purpose, command string
}

// String returns the text with its command on one line.
func (l verdictLimit) String() string {
	if l.command == "" {
		return l.text
	}
	return l.text + ". " + l.purpose + ", run: " + l.command
}

// describeVerdictLimits returns all lines beside the verdict, at their full length.
func describeVerdictLimits(report Report) []string {
	limits := describeVerdictWarnings(report)
	if versions := describeUnchecked(report); len(versions) > 0 {
		limits = append(limits, versions[0])
	}
	return xslices.Map(limits, verdictLimit.String)
}

// describeVerdictWarnings returns the caveats, a line for each way of installing that will fail, and one for an exit status
// that the verdict does not explain.
func describeVerdictWarnings(report Report) []verdictLimit {
	limits := xslices.Map(report.Run.Caveats, report.describeCaveat)
	for _, failing := range report.Run.FailingMethods {
		text := failing.Method.Describe() + " will fail (see " + listWithAnd(failing.Checks, maxNamesInList) + ")"
		limits = append(limits, verdictLimit{text: text})
	}
	if report.ExitCode() == exitWarnings {
		limits = append(limits, verdictLimit{text: "the exit status is 4, because --fail-on warn counts warnings"})
	}
	return limits
}

// describeCaveat returns the caveat. That of a guess gets the command that settles it.
func (r Report) describeCaveat(caveat string) verdictLimit {
	guess := r.Run.Guess
	if caveat != guess.Caveat || len(guess.Options) == 0 {
		return verdictLimit{text: caveat}
	}

	options := xslices.Map(guess.Options, func(option preinstall.Option) string { return option.Flag + " " + shell.Quote(option.Value).String() })
	return verdictLimit{text: caveat, purpose: guess.Condition, command: r.checkCommand(scriptFile, options...)}
}

// describeMissingRoot returns the clause on the nodes that were checked without root, or "" if there are none.
func describeMissingRoot(report Report) string {
	vantages := report.platformVantages()
	unprivileged := xslices.Filter(vantages, func(vantage checks.Vantage) bool { return vantage.Unprivileged })
	switch {
	case len(unprivileged) == 0:
		return ""
	case len(vantages) == 1 && !report.Run.Login.IsKnown:
		return "not run as root, which some checks and the fixes need (use sudo)"
	}

	nodes := xslices.Map(unprivileged, func(vantage checks.Vantage) string { return vantage.Node })
	text := "not run as root on " + listWithAnd(nodes, maxNamesInList)
	if report.Run.Login.IsKnown {
		text += " (needs --become)"
	}
	return text
}

// describeOmissions returns a text such as "MX and PTR (blocked by system.hostname), port 25 (relay_host is set)".
func describeOmissions(omissions []preinstall.Omission) string {
	var reasons []string
	namesByReason := map[string][]string{}
	for _, omission := range omissions {
		if namesByReason[omission.Reason] == nil {
			reasons = append(reasons, omission.Reason)
		}
		namesByReason[omission.Reason] = xslices.AppendMissing(namesByReason[omission.Reason], omission.Name)
	}

	// Names without a reason come last, or the next reason would seem to be theirs.
	if i := slices.Index(reasons, ""); i >= 0 {
		reasons = append(slices.Delete(reasons, i, i+1), "")
	}

	return strings.Join(xslices.Map(reasons, func(reason string) string {
		return withReason(listWithAnd(namesByReason[reason], len(omissions)), reason)
	}), ", ")
}
