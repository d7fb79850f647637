package kafka

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/xslices"
)

// judgeAdvertisedAddress checks that the address that a broker advertises to clients leads to that broker.
func (c clusterState) judgeAdvertisedAddress(broker brokerState) checks.Finding {
	node := broker.Node()
	endpoint := broker.advertisedEndpoint(broker.Target)
	switch {
	case broker.isDown(), broker.IsTooLarge:
		return advertisedAddressCheck.CouldNotCheck(broker, node, "the broker %s", broker.describeProblem())
	case !broker.hasResponded():
		return advertisedAddressCheck.UnknownFromProbe(broker, node)
	case endpoint == nil:
		return advertisedAddressCheck.Unknown(broker, node, "the Kafka broker on %s is missing from its own broker list", node)
	}

	finding := c.judgeEndpoint(broker, *endpoint)
	if finding.Status == checks.Pass || finding.Status == checks.Unknown {
		return finding
	}

	if remote.HasTypedServers(c.scope) {
		return finding.WithRemedy(checks.Fixf("Set advertised.listeners to an address at which the clients and the other brokers "+
			"reach this broker, and restart it.").InspectOn(node, "%s", showPropertiesCommand("listeners|advertised.listeners")))
	}

	// If the broker advertises the right name, the fault lies in how the probing node resolves it.
	if endpoint.matchesNodeAndPort(node) {
		return finding.
			Got("%s", cmp.Or(strings.Join(broker.ResolvedAddresses, ", "), "no address")).
			Want("the broker's address").
			WithRemedy(showNameResolutionRemedy(node))
	}
	return finding.
		Got("%s:%s", endpoint.Host, strconv.Itoa(int(endpoint.Port))).
		Want("%s:%s", node, strconv.Itoa(brokerPort)).
		WithRemedy(advertiseOwnNameRemedy(node))
}

// judgeEndpoint returns the verdict on a broker's advertised host and port, without a remedy.
func (c clusterState) judgeEndpoint(broker brokerState, endpoint brokerEndpoint) checks.Finding {
	node := broker.Node()
	namedNode, namesNode := c.scope.Topology.Node(endpoint.Host)
	if !namesNode {
		namedNode, namesNode = c.scope.Topology.Node(endpoint.server().String())
	}
	advertised := endpoint.Host
	if advertised == node {
		advertised = "its own name"
	}

	// A cluster that is not Carbonio's may have any port, and may run on this machine.
	isCarbonio := !remote.HasTypedServers(c.scope)

	switch {
	case isLocalhost(endpoint.Host) && (isCarbonio || broker.resolvesElsewhere()):
		return advertisedAddressCheck.Fail(broker, node,
			"the Kafka broker on %s advertises %s, so clients try to connect to themselves", node, endpoint.Host)
	case namesNode && !strings.EqualFold(namedNode.Name, node) && (isCarbonio || c.isMember(namedNode.Name)):
		return advertisedAddressCheck.Fail(broker, node,
			"the Kafka broker on %s advertises %s, which is a different node", node, namedNode.Name)
	case endpoint.Port != brokerPort && isCarbonio:
		return advertisedAddressCheck.Fail(broker, node,
			"the Kafka broker on %s advertises port %s, but Carbonio uses port 9092", node, strconv.Itoa(int(endpoint.Port)))
	case remote.IsRun(c.scope):
		return c.judgeEndpointRemotely(broker, endpoint)
	case broker.ResolveError != nil && broker.ResolveError.Code != checks.CodeOther:
		return advertisedAddressCheck.Unknown(broker, node,
			"could not check whether %s resolves on this node because %s", endpoint.Host, broker.ResolveError)
	case broker.ResolveError != nil:
		return advertisedAddressCheck.Fail(broker, node,
			"the Kafka broker on %s advertises %s, which does not resolve on this node%s",
			node, advertised, errortext.LookupSuffix(broker.ResolveError.String())).
			CausedBy(checks.DNSForwardRef(node), checks.HostsEntryRef(node))
	case !strings.EqualFold(broker.Vantage, node) && c.resolvesToLoopback(broker):
		return advertisedAddressCheck.Fail(broker, node,
			"the Kafka broker on %s advertises %s, which this node resolves to a loopback address", node, advertised).
			WithEvidence("resolves to", "%s", strings.Join(broker.ResolvedAddresses, ", ")).
			CausedBy(checks.DNSForwardRef(node), checks.HostsEntryRef(node))
	}
	return c.judgeResolvedAddresses(broker, endpoint)
}

// judgeResolvedAddresses checks that the host name that a broker advertises resolves to the IP address at which the
// broker responded.
//
// The probe never connects to the advertised name. An unexpected advertised address may be a second address of the same
// node, which is only a warning. Other brokers replicate through the advertised address, so a follower that stays in
// sync proves that the address works.
func (c clusterState) judgeResolvedAddresses(broker brokerState, endpoint brokerEndpoint) checks.Finding {
	node := broker.Node()
	resolved := english.List(broker.ResolvedAddresses)
	addressIsGuess := c.scope.Node(node).HasGuessedAddress()

	if endpoint.matchesNodeAndPort(node) {
		switch {
		case !broker.resolvesElsewhere():
			return advertisedAddressCheck.Pass(broker, node,
				"the Kafka broker on %s advertises its own name, which resolves to %s", node, resolved)
		case addressIsGuess:
			return advertisedAddressCheck.Unknown(broker, node,
				"this node resolves %s to %s, but the broker was checked only at its ansible_host address, %s",
				node, resolved, broker.Target.Address)
		}
		return advertisedAddressCheck.Fail(broker, node,
			"this node resolves %s to %s, but the Kafka broker is at %s", node, resolved, broker.Target.Address).
			CausedBy(checks.AddressRefs(node)...)
	}

	led, followersInSync := c.countLedPartitions(node)
	if broker.resolvesElsewhere() && !followersInSync && (led > 0 || !addressIsGuess) {
		return advertisedAddressCheck.Fail(broker, node,
			"the Kafka broker on %s directs clients to %s, but its address is %s", node, resolved, broker.Target.Address)
	}
	return warnOfUnqualifiedName(broker, endpoint)
}

// countLedPartitions returns how many replicated partitions the node leads, and whether one has a follower in sync.
func (c clusterState) countLedPartitions(node string) (count int, followersInSync bool) {
	led := xslices.Filter(c.partitions, func(p partitionState) bool { return p.leaderNode == node && len(p.replicaNodes) > 1 })
	return len(led), slices.ContainsFunc(led, func(p partitionState) bool { return len(p.reportedISR) > 1 })
}

func warnOfUnqualifiedName(broker brokerState, endpoint brokerEndpoint) checks.Finding {
	node := broker.Node()
	finding := advertisedAddressCheck.Warn(broker, node, "the Kafka broker on %s advertises %s instead of its fully qualified name", node, endpoint.Host)
	return headline.Mark(finding, "Kafka does not advertise its FQDN", "Kafka now advertises its FQDN")
}

// isLocalhost reports whether host is "localhost", a loopback address or an unspecified address.
func isLocalhost(host string) bool {
	address, err := netip.ParseAddr(host)
	return strings.EqualFold(host, "localhost") || err == nil && (address.IsLoopback() || address.IsUnspecified())
}

// matchesNodeAndPort reports whether the endpoint is the node's full name with the standard broker port.
func (e brokerEndpoint) matchesNodeAndPort(node string) bool {
	return strings.EqualFold(strings.TrimSuffix(e.Host, "."), node) && e.Port == brokerPort
}

// resolvesToLoopback reports whether the advertised name resolves only to loopback addresses that are not the broker's.
func (c clusterState) resolvesToLoopback(broker brokerState) bool {
	nodeAddress := c.scope.Node(broker.Node()).Address
	return len(broker.ResolvedAddresses) > 0 && !slices.ContainsFunc(broker.ResolvedAddresses, func(text string) bool {
		address, err := netip.ParseAddr(text)
		return err == nil && (!address.IsLoopback() || address == nodeAddress)
	})
}

// resolvesElsewhere reports whether the broker's advertised name resolves only to addresses other than the one that the
// probe connected to. If the probe ran on the broker's own node, a loopback address also counts as the broker's
// address.
func (b brokerState) resolvesElsewhere() bool {
	probed, err := netip.ParseAddrPort(b.Target.Address)
	if err != nil || len(b.ResolvedAddresses) == 0 {
		return false
	}

	return !slices.ContainsFunc(b.ResolvedAddresses, func(text string) bool {
		address, _ := netip.ParseAddr(text)
		return address == probed.Addr() || address.IsLoopback() && strings.EqualFold(b.Vantage, b.Node())
	})
}

// wrongEndpointFailures returns a failure for each broker that advertises a wrong address to every client, keyed by
// node. Other brokers cannot fetch from such a broker. In every partition that this broker leads, the followers
// therefore fall out of sync.
func (c clusterState) wrongEndpointFailures() map[string]checks.Finding {
	failures := map[string]checks.Finding{}
	for _, broker := range c.responding {
		finding := c.judgeAdvertisedAddress(broker)
		if finding.Status == checks.Fail && !broker.advertisedEndpoint(broker.Target).matchesNodeAndPort(broker.Node()) {
			failures[broker.Node()] = finding
		}
	}
	return failures
}
