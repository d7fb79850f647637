package diagnosis

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/judge/causes"
)

// bridgeUnselectedCauses keeps a chain of causes whole although a run of only some checks does not report every link.
//
// Suppose that a firewall keeps mbox1 from svc2's LDAP. Then directory.tolerance depends on directory.reachable, and that
// on network.port. If the middle one is not selected, the first takes over its possible causes.
func (d *diagnosis) bridgeUnselectedCauses() {
	if d.Selection.IsAll() {
		return
	}

	problems := d.indexOutputs()
	isLink := func(cause *checks.Finding) bool {
		return !d.Selection.Has(cause.Check.ID) && (cause.Status == checks.Fail || causes.PassesOn(cause))
	}

	for finding := range judged.Findings(d.Outputs) {
		if !d.Selection.Has(finding.Check.ID) {
			continue
		}

		// The list grows while it is read, so that the causes of causes are bridged too.
		for chain, i := []*checks.Finding{finding}, 0; i < len(chain); i++ {
			for link := range problems.Causes(chain[i], isLink, checks.Fail, checks.Warn) {
				if !slices.Contains(chain, link) {
					chain = append(chain, link)
					*finding = finding.CausedBy(causes.NamedBy(link)...)
				}
			}
		}
	}
}
