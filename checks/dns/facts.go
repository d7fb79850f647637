package dns

import (
	"net/netip"
	"strings"

	"carbonio-check/checks"
)

// maxResolversForFacts limits the resolver results from which facts are taken. The nodes of a large platform query the
// same few servers, and each result has an answer for every node.
const maxResolversForFacts = 64

// addFacts adds the A and PTR records of the nodes to facts. It ignores the answers that may come from /etc/hosts,
// which include all answers of systemd-resolved. The servers behind it are queried directly.
func addFacts(scope checks.Scope, observations checks.Observations, facts checks.Facts) {
	factsByQuestion := map[dnsQuestion]*checks.NodeFacts{}
	for _, node := range scope.Topology.Nodes {
		factsByQuestion[dnsQuestion{"A", node.Name}.normalized()] = facts.About(node.Name)
		factsByQuestion[dnsQuestion{"PTR", node.Address.String()}] = facts.About(node.Name)
	}

	resolverCount := 0
	for result := range resolverProbe.Results(observations) {
		server := result.Target.Name
		data, hasData := result.Data()
		if !hasData || isSystemdResolvedStub(server) {
			continue
		}

		for _, answer := range data.allAnswers() {
			node := factsByQuestion[answer.normalized()]
			isFromHostsFile := answer.IsLocal && isLoopbackAddress(server)
			if node != nil && answer.isConclusive() && !isFromHostsFile {
				addAnswer(node, answer)
			}
		}

		if resolverCount++; resolverCount == maxResolversForFacts {
			return
		}
	}
}

func addAnswer(node *checks.NodeFacts, answer dnsAnswer) {
	if answer.Type == "PTR" {
		for _, name := range answer.Values {
			node.ReverseNames = append(node.ReverseNames, strings.ToLower(name))
		}
		return
	}

	node.WasLookedUp = true
	for _, value := range answer.Values {
		if address, err := netip.ParseAddr(value); err == nil {
			node.InDNS = append(node.InDNS, address)
		}
	}
}
