package replica

import (
	"fmt"
	"slices"

	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// A replicaCount counts the accounts of one mailstore, and those of them whose replica has no problem.
type replicaCount struct {
	mailstore         string
	accounts, healthy int
}

func (d accountsData) countReplicas(mailstore string) replicaCount {
	count := replicaCount{mailstore: mailstore, accounts: d.Accounts, healthy: d.Accounts}
	for problem, accounts := range d.Problems {
		if problem != problemAccountGone {
			count.healthy -= accounts
		}
	}

	count.healthy = max(min(count.healthy, d.Replicated), 0)
	return count
}

// summarize returns a line such as "6 of 6 accounts on mbox1 and mbox2 have a healthy replica". If some mailstores have
// accounts without one, it counts only on those.
func summarize(subject summary.Subject) string {
	counts := summary.Read[replicaCount](subject, accountReplicasCheck).Values()
	if lacking := xslices.Filter(counts, func(count replicaCount) bool { return count.healthy < count.accounts }); len(lacking) > 0 {
		counts = lacking
	}

	// With --of, several nodes count the accounts of one mailstore.
	counts = slices.CompactFunc(counts, func(a, b replicaCount) bool { return a.mailstore == b.mailstore })

	var total replicaCount
	var mailstores []string
	for _, count := range counts {
		total.accounts += count.accounts
		total.healthy += count.healthy
		mailstores = append(mailstores, subject.ShortName(count.mailstore))
	}

	switch {
	case len(counts) == 0:
		return ""
	case total.accounts == 0:
		return "no accounts on " + summary.List(mailstores)
	}
	return fmt.Sprintf("%d of %s on %s %s a healthy replica",
		total.healthy, english.Count(total.accounts, "account"), summary.List(mailstores), english.ByCount(total.healthy, "has", "have"))
}
