package backup

import (
	"fmt"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/words/amount"
)

// A backupAge is the age of one part of the backup, such as "LDAP dump".
type backupAge struct {
	part string
	age  amount.Age
}

// summarize returns a line such as "last SmartScan 8 hours ago, last LDAP dump 8 hours ago".
func summarize(subject summary.Subject) string {
	describeOldest := func(check *checks.Check) string {
		return summary.Read[backupAge](subject, check).Worst(func(b backupAge) float64 { return summary.Highest(b.age) }, backupAge.String)
	}
	return summary.Join(describeOldest(smartScanCheck), describeOldest(ldapDumpCheck))
}

func (b backupAge) String() string {
	if b.age < 0 {
		return fmt.Sprintf("last %s dated %s ahead", b.part, -b.age)
	}
	return fmt.Sprintf("last %s %s ago", b.part, b.age)
}
