// Package cluster holds the logic that all clustered services share.
//
// Each member of a cluster is probed directly. [ViewsByVantage] groups the results by the node that ran the probes.
// Some members may not have been observed, so a statement about members has three possible values ([Tristate]).
// [Poll] sorts the members by that value, and its result answers questions such as "does a majority agree?" with
// Unknown whenever the unobserved members could change the answer.
//
// [FailureTolerance] computes how many more members a cluster can lose, and [Merge] combines what several nodes
// report about the same cluster.
package cluster

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/address"
)

// A Member is one node's instance of a clustered service.
type Member interface {
	// Node returns the name of the member's node.
	Node() string
}

// NodeNames returns the node name of each member.
func NodeNames[M Member](members []M) []string {
	names := make([]string, len(members))
	for i, member := range members {
		names[i] = member.Node()
	}
	return names
}

// A View is a cluster as observed from one probing node.
type View[M any] struct {
	Vantage string
	// Members has an entry for each member that was to be probed, sorted by node.
	Members []M
}

// ViewsByVantage converts a probe's results to members, and returns one view for each node that ran the probe.
func ViewsByVantage[Params, Data any, M Member](
	observations checks.Observations,
	probe *checks.Probe[Params, Data],
	newMember func(checks.ProbeResult[Params, Data]) M,
) []View[M] {
	var views []View[M]
	for result := range probe.Results(observations) {
		if len(views) == 0 || views[len(views)-1].Vantage != result.Vantage {
			views = append(views, View[M]{Vantage: result.Vantage})
		}

		current := &views[len(views)-1]
		current.Members = append(current.Members, newMember(result))
	}
	return views
}

// CausedByMembers returns the finding with possible causes added: the given check's finding about each member.
func CausedByMembers[M Member](finding checks.Finding, check *checks.Check, members []M) checks.Finding {
	for _, member := range members {
		finding = finding.CausedBy(check.Ref(member.Node()))
	}
	return finding
}

// UnknownWithoutInventory returns the finding for a cluster whose members are not all known. That is the case if there
// is no inventory, and the discovery was turned off or could not read the cluster's configuration.
func UnknownWithoutInventory(check *checks.Check, basis checks.Basis, target, service string) checks.Finding {
	finding := check.Unknown(basis, target, "an inventory is needed to determine which nodes run %s", service)
	return finding.CausedBy(address.Discovery(finding.Vantage))
}

// ClearRefutedOutages removes the outage mark from each finding whose service demonstrably works. A service works if
// another node passes the same check on the same target, or if isWorking returns true for the check. The function
// modifies the slice findings and returns it.
func ClearRefutedOutages(findings []checks.Finding, isWorking func(*checks.Check) bool) []checks.Finding {
	for i, finding := range findings {
		refutes := func(other checks.Finding) bool {
			return other.Check == finding.Check && other.Target == finding.Target && other.Status == checks.Pass
		}
		findings[i].Stopped = finding.Stopped && !isWorking(finding.Check) && !slices.ContainsFunc(findings, refutes)
	}
	return findings
}

// RunOnMembers returns the remedy followed by the same commands for each member. It returns nil if there are no members,
// so that the check's general remedy applies.
func RunOnMembers[M Member](remedy checks.Remedy, members []M, commands shell.Command) checks.Remedy {
	if len(members) == 0 {
		return nil
	}

	for _, member := range members {
		remedy = remedy.RunOn(member.Node(), "%s", commands)
	}
	return remedy
}
