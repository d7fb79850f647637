package dns

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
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

	forwarded := findForwardedAddress(scope, observations)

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
				answer.Values = xslices.Filter(answer.Values, func(value string) bool { return value != forwarded })
				addAnswer(node, answer)
			}
		}

		if resolverCount++; resolverCount == maxResolversForFacts {
			return
		}
	}
}

// findForwardedAddress returns the stated public address of a single server that has another public address on its
// interface, as with a provider's floating address. Otherwise it returns "". A record with that address says nothing
// about which machine the node is.
func findForwardedAddress(scope checks.Scope, observations checks.Observations) string {
	setup := observedMailSetup(scope, observations)
	for result := range resolvConfProbe.Results(observations) {
		conf, _ := result.Data()
		if !setup.isServer(result.Vantage) {
			break
		}
		if slices.ContainsFunc(conf.InterfaceAddresses, isPublicAddress) && !slices.Contains(conf.InterfaceAddresses, setup.stated.PublicAddress) {
			return setup.stated.PublicAddress
		}
	}
	return ""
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
