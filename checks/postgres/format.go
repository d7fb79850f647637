package postgres

import (
	"fmt"
	"slices"
	"strings"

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

// formatSize returns a size in bytes or, from 1 MiB upward, in MiB.
func formatSize(bytes int64) checks.Amount {
	switch {
	case bytes < 1<<20:
		return checks.Amount(fmt.Sprintf("%d bytes", bytes))
	case bytes%(1<<20) == 0:
		return checks.Amount(fmt.Sprintf("%d MiB", bytes>>20))
	}
	return checks.Amount(fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20)))
}
