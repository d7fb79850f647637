package dns

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/words/english"
)

// summarize returns the records that are in place. It adds that external names do not resolve, if the run cannot judge that.
func summarize(subject summary.Subject) string {
	isUndecided := func(finding *checks.Finding) bool { return len(finding.Marks.DecidingChecks()) > 0 }
	if subject.Scope.IsSelected(checks.NetworkOutboundID) || !slices.ContainsFunc(subject.Findings(resolversCheck), isUndecided) {
		return summarizeRecords(subject)
	}
	return summary.Join(summarizeRecords(subject), "external names do not resolve ("+needForExternalNamesIsOpen+")")
}

// summarizeRecords returns a text such as "A, PTR, MX, SPF and DMARC records in place". It leaves out the kinds with a problem.
func summarizeRecords(subject summary.Subject) string {
	// The outgoing address has a PTR record of its own, and SPF must allow it.
	hasOutgoingProblem := subject.HasProblem(outgoingMailCheck)

	var kinds []string
	for _, record := range []struct {
		kind      string
		isCorrect bool
	}{
		{"A", subject.Passes(forwardLookupCheck) && !subject.HasProblem(webmailNameCheck, hostsFileAgreementCheck)},
		{"PTR", subject.Passes(reverseLookupCheck) && !hasOutgoingProblem},
		{"MX", subject.Passes(mxCheck)},
		{"SPF", subject.Passes(spfCheck) && !hasOutgoingProblem},
		{"DKIM", subject.Passes(dkimCheck)},
		{"DMARC", subject.Passes(dmarcCheck)},
	} {
		if record.isCorrect {
			kinds = append(kinds, record.kind)
		}
	}

	if len(kinds) == 0 {
		return ""
	}
	return english.List(kinds) + " records in place"
}
