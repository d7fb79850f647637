package fixguard

// This file keeps pasted restarts from stopping a cluster. Each judge sees only its own step, and not whether another
// module's failure has cost the spare.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
)

// A restart is a step that restarts a running member of a cluster.
type restart struct {
	step *checks.Step
	node string
}

// orderRestarts leaves at most one restart in each cluster ready to paste, and turns the others into comments that say
// when to run them. It changes the remedies in place.
func orderRestarts(reports []checks.Cluster, findings []checks.Finding) {
	for service, restarts := range findRestarts(findings) {
		// A cluster that the run has not checked has no members, and so no spare.
		merged := checks.Cluster{Service: service, Needs: 1}
		if own := xslices.Filter(reports, func(report checks.Cluster) bool { return report.Service == service }); len(own) > 0 {
			merged = cluster.Merge(own)[0]
		}

		order := xslices.SortedUnique(xslices.Map(restarts, func(r restart) string { return r.node }))
		if slices.Contains(order, merged.Leader) {
			order = append(cluster.Difference(order, []string{merged.Leader}), merged.Leader)
		}

		for _, r := range restarts {
			if caution := cautionBeforeRestart(merged, order, r.node); caution != "" {
				*r.step = safecmd.CommentedStep(*r.step, caution)
			}
		}
	}
}

// findRestarts returns the restarts by their cluster's service.
func findRestarts(findings []checks.Finding) map[string][]restart {
	restarts := map[string][]restart{}
	for finding := range xslices.Pointers(findings) {
		for step := range xslices.Pointers(finding.Remedy) {
			if step.Restarts != "" && finding.Waived == nil {
				restarts[step.Restarts] = append(restarts[step.Restarts], restart{step, cmp.Or(step.Node, finding.Vantage)})
			}
		}
	}
	return restarts
}

// cautionBeforeRestart returns what a person must wait for before the node restarts, or "" if it may restart now.
func cautionBeforeRestart(c checks.Cluster, order []string, node string) string {
	var sentences []string
	if tolerance, _ := cluster.FailureTolerance(c, node); tolerance < 0 {
		sentences = append(sentences, fmt.Sprintf("%s may stop during the restart, because no other server is confirmed to take over.",
			cluster.DisplayName(c.Service)))
	} else if node == order[0] {
		return ""
	}

	if len(order) > 1 {
		sentences = append(sentences, fmt.Sprintf("Restart one server at a time, and wait until it has rejoined: first %s.",
			strings.Join(order, ", then ")))
	}
	return strings.Join(sentences, " ")
}
