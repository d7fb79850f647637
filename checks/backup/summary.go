package backup

import (
	"fmt"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/words/amount"
)

// summarize returns a line such as "last SmartScan 8 hours ago, last LDAP dump 8 hours ago".
func summarize(subject summary.Subject) string {
	describeOldest := func(check *checks.Check, name string) string {
		return summary.Read[amount.Age](subject, check).Worst(summary.Highest, func(age amount.Age) string {
			if age < 0 {
				return fmt.Sprintf("last %s dated %s ahead", name, -age)
			}
			return fmt.Sprintf("last %s %s ago", name, age)
		})
	}
	return summary.Join(describeOldest(smartScanCheck, "SmartScan"), describeOldest(ldapDumpCheck, "LDAP dump"))
}
