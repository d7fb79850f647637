package postgres

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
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

// formatNodes returns the node names of the members, formatted by formatNames.
func formatNodes[M cluster.Member](members []M) string {
	return formatNames(cluster.NodeNames(members))
}

// formatMillions returns a number of transactions, such as "1850 million". A number below one million is exact.
func formatMillions(n int) checks.Amount {
	if n < 1_000_000 {
		return checks.Amount(strconv.Itoa(n))
	}
	return checks.Amount(fmt.Sprintf("%d million", n/1_000_000))
}

// toDuration converts seconds that a server reported to a duration, and limits them so that it cannot overflow.
func toDuration(seconds int) time.Duration { return time.Duration(min(seconds, 1<<31-1)) * time.Second }
