package postgres

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/words/english"
)

// maxItemsInMessage limits how many names or lines a message repeats from the servers' responses.
const maxItemsInMessage = 6

// formatNames returns the names separated by commas. A long list is cut short and ends with an ellipsis.
func formatNames(names []string) string {
	if len(names) > maxItemsInMessage {
		names = append(slices.Clone(names[:maxItemsInMessage]), "…")
	}
	return strings.Join(names, ", ")
}

// listNames returns the names as a sentence lists them. A long list is cut short and ends with "and others".
func listNames(names []string) string {
	if len(names) > maxItemsInMessage {
		names = append(slices.Clone(names[:maxItemsInMessage]), "others")
	}
	return english.List(names)
}

// formatNodes returns the node names of the members, formatted by listNames.
func formatNodes[M cluster.Member](members []M) string {
	return listNames(cluster.NodeNames(members))
}

// formatTransactions returns a number of transactions, such as "199 million" or "1.85 billion".
// A number below one million is exact.
func formatTransactions(n int) checks.Amount {
	if n < 1_000_000 {
		return checks.Amount(strconv.Itoa(n))
	}
	if n >= 1_000_000_000 {
		return checks.Amount(fmt.Sprintf("%g billion", float64(n/10_000_000)/100))
	}
	return checks.Amount(fmt.Sprintf("%d million", n/1_000_000))
}

// toDuration converts seconds that a server reported to a duration, and limits them so that it cannot overflow.
func toDuration(seconds int) time.Duration { return time.Duration(min(seconds, 1<<31-1)) * time.Second }
