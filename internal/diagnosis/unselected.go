package diagnosis

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/fault"
)

// bridgeUnselectedCauses keeps a chain of causes whole although a run of only some checks does not report every link.
//
// Suppose that a firewall keeps mbox1 from svc2's LDAP. Then directory.tolerance depends on directory.reachable, and that
// on network.port. If the middle one is not selected, the first takes over its possible causes.
func (d *diagnosis) bridgeUnselectedCauses() {
	if d.Selection.IsAll() {
		return
	}

	type sighting struct {
		name    checks.FindingRef
		vantage string
	}
	unselected := map[sighting]*checks.Finding{}
	for finding := range judged.Findings(d.Outputs) {
		if finding.Status == checks.Fail && !d.Selection.Has(finding.Check.ID) {
			unselected[sighting{fault.RefOf(finding), finding.Vantage}] = finding
		}
	}

	for finding := range judged.Findings(d.Outputs) {
		if !d.Selection.Has(finding.Check.ID) {
			continue
		}

		// The list grows while it is read, so that the causes of causes are bridged too.
		for i := 0; i < len(finding.Needs); i++ {
			if link := unselected[sighting{finding.Needs[i], finding.Vantage}]; link != nil {
				isKnown := func(cause checks.FindingRef) bool { return slices.Contains(finding.Needs, cause) }
				*finding = finding.CausedBy(slices.DeleteFunc(slices.Clone(link.Needs), isKnown)...)
			}
		}
	}
}
