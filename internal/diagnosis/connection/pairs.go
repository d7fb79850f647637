package connection

// Suppose that svc1 and svc2 cannot reach each other. A mailstore, which reaches both, finds that LDAP has diverged, that
// the PostgreSQL replica does not stream, and that a broker has lost its controller. Each module would send the
// administrator to another log. On svc1, svc2 looks dead, although the other nodes use it.

import (
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/platform"
)

// minBrokenServices is the number of services that must fail between two nodes before their connection is blamed. One
// service alone may have a reason of its own that no probe can see, such as a wrong password.
const minBrokenServices = 2

// consulServerPort carries Raft, and the agents' requests to the servers.
const consulServerPort = 8300

// explainBrokenPairs gives the failures between two running nodes one cause. That is the failed ping, if one of the two
// nodes tried to ping the other. Otherwise it is a new group, which the function returns.
func (r Run) explainBrokenPairs(evidence runEvidence, states map[string]*nodeState) []checks.Finding {
	var groups []checks.Finding
	pairs := slices.SortedFunc(maps.Keys(evidence.failuresByPair), func(a, b nodePair) int { return slices.Compare(a[:], b[:]) })
	for _, pair := range pairs {
		isAtFault := func(node string) bool {
			return !evidence.isRunning[node] || evidence.isolated[node] || states[node].breaksConnections()
		}
		if slices.ContainsFunc(pair[:], isAtFault) {
			continue
		}

		var pings, serviceFailures []*checks.Finding
		for _, failure := range evidence.failuresByPair[pair] {
			switch {
			case !r.IsSelected(failure.Check.ID):
			case failure.Check.ID == checks.NetworkPortID:
				// A blocked port has a more precise fix than any that this function could give.
				if fault.Blocked.OnPort(failure.Node, consulServerPort).IsShownBy(failure) {
					*failure = fault.NoPathToConsul.On(failure.Vantage).Mark(*failure)
				}
			case failure.Check.ID == checks.NetworkPingID:
				pings = append(pings, failure)
			default:
				serviceFailures = append(serviceFailures, failure)
			}
		}

		switch {
		case len(pings) > 0:
			r.attributeToPings(pair, pings, serviceFailures, evidence)
		case len(subjectsOf(serviceFailures)) >= minBrokenServices:
			group := r.markConsulPaths(r.describeBrokenPair(pair, serviceFailures), pair)
			addToGroup(group, serviceFailures)
			groups = append(groups, group)
		}
	}
	return groups
}

// attributeToPings makes the failed pings between two running nodes the cause of the failures of their services.
func (r Run) attributeToPings(pair nodePair, pings, serviceFailures []*checks.Finding, evidence runEvidence) {
	for _, ping := range pings {
		if evidence.isAliveInConsul[ping.Node] && fault.Silent.On(ping.Node).IsShownBy(ping) {
			ping.Message = checks.Textf(
				"%s cannot reach %s, although Consul lists that node as alive, so the connection between the two is probably broken",
				ping.Vantage, ping.Node)
			ping.Remedy = findBlockageRemedy(pair)
		}

		path := fault.BrokenPath.Of(ping.Node, ping.Vantage)
		*ping = r.markConsulPaths(path.Mark(*ping), pair)
		for _, failure := range serviceFailures {
			*failure = failure.CausedBy(path.Ref())
		}
	}
}

// markConsulPaths returns the failure of a connection as the reason why one of its ends cannot reach a Consul server on
// the other. If that end therefore finds Consul stopped, the function withdraws the verdict.
func (r Run) markConsulPaths(failure checks.Finding, pair nodePair) checks.Finding {
	for i, node := range pair {
		server := pair[1-i]
		if !r.Scope.Node(server).Has(platform.ComponentMesh) {
			continue
		}

		cause := fault.NoPathToConsul.On(node).Ref()
		failure = fault.NoPathToConsul.On(node).Mark(failure)
		for _, output := range r.Outputs {
			if reportsClusters(output) && hasOutageCausedBy(output, node, cause) {
				withdrawClusterVerdicts(output, node, checks.Textf("%s cannot reach the Consul server %s", node, server), cause)
			}
		}
	}
	return failure
}

func hasOutageCausedBy(output judged.Output, vantage string, cause checks.FindingRef) bool {
	return slices.ContainsFunc(output.Findings, func(finding checks.Finding) bool {
		return finding.Stopped && finding.Vantage == vantage && causes.IsNamedBy(&finding, cause)
	})
}

// describeBrokenPair returns the group for the failures of several services between two nodes.
func (r Run) describeBrokenPair(pair nodePair, failures []*checks.Finding) checks.Finding {
	group := r.checkOr(checks.NetworkPingID, failures[0].Check).Fail(commonVantageOf(failures), pair[0]+" and "+pair[1],
		"%s and %s probably cannot reach each other (both are up, but %d services cannot connect between them)",
		pair[0], pair[1], len(subjectsOf(failures))).
		Got("%s", listSymptoms(failures)).
		Want("a working connection in both directions").
		WithRemedy(findBlockageRemedy(pair)).
		Between(pair[0], pair[1]).
		AsGroup()
	return headline.Mark(group, "two nodes cannot reach each other", "the two nodes reach each other again")
}

// findBlockageRemedy returns the commands that show the path and the firewall on both ends of a connection.
func findBlockageRemedy(pair nodePair) checks.Remedy {
	remedy := checks.Fixf("Find the route or the firewall rule that blocks the traffic between the two nodes.")
	for i, node := range pair {
		remedy = remedy.InspectOn(node, "tracepath -n %s\nip route\nnft list ruleset", pair[1-i])
	}
	return remedy
}
