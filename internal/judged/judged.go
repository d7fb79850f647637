// Package judged holds what the steps between the judges and the root causes share: the output of a judge, and references
// to its findings.
package judged

import "carbonio-check/checks"

// An Output is what the judge of one module returned.
type Output struct {
	Module   *checks.Module
	Findings []checks.Finding
	Clusters []checks.Cluster
}

// RefOf returns the check and target of the finding.
func RefOf(finding *checks.Finding) checks.FindingRef { return finding.Check.Ref(finding.Target) }

// Ref returns a reference to a finding of another module's check, which is known only by its ID.
func Ref(checkID, target string) checks.FindingRef { return (&checks.Check{ID: checkID}).Ref(target) }

// MailstoreBehindNATRef returns a reference to the failure that Postfix cannot deliver mail to the public address of a
// mailstore. The mail checks report it, and the DNS check of that address names it as its cause.
func MailstoreBehindNATRef(node string) checks.FindingRef {
	return Ref("mail.queue", checks.ServiceTarget("public address", node))
}

// HasTimedOut reports whether the finding is unknown because its probe ran out of time.
func HasTimedOut(finding *checks.Finding) bool {
	return finding.Status == checks.Unknown && finding.ErrorCode == checks.CodeTimeout
}
