package dns

import (
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/words/english"
)

// summarize returns a line such as "A, PTR, MX, SPF and DMARC records in place". It leaves out the kinds with a problem.
func summarize(subject summary.Subject) string {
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
