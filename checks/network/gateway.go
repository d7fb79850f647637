package network

// A node without a working default route reaches nothing outside its own network. That is no fault by itself: a node
// may use a proxy, a mirror and a relay, or reach the Internet over IPv6. So network.gateway fails only if it explains
// why network.outbound cannot reach a service that the node needs.

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/x/xnetip"
)

// routeLookupAddress stands for any host on the Internet. It is the retired anycast address of 6to4 (RFC 7526), so no
// local network contains it. Nothing is sent to it.
const routeLookupAddress = "192.88.99.1:9"

// These are the kernel's errors for a missing route and for an unanswered ARP request, as a [peer.Contact] has them.
const (
	noRouteWords    = "network is unreachable"
	noARPReplyWords = "no route to host"
)

// defaultRouteData describes a node's IPv4 route to the Internet.
type defaultRouteData struct {
	// IsMissing is set if the kernel finds no route in any table that the routing rules select.
	IsMissing bool `json:"missing,omitempty"`
	// Gateway and Interface are those of the preferred default route in the main table, if there is one.
	Gateway   netip.Addr `json:"gateway,omitzero"`
	Interface string     `json:"interface,omitempty"`
	// GatewayIsSilent is set if the kernel has sent ARP requests for the gateway, and has received no reply.
	GatewayIsSilent bool `json:"silent,omitempty"`
}

// observeDefaultRoute has the kernel look up a route by connecting a UDP socket, which sends no packet.
// Unlike reading the main routing table, that follows the rules of policy routing.
func observeDefaultRoute(
	ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams],
) (defaultRouteData, error) {
	// Other refusals come from a route that blocks only this address, such as a filter for reserved networks.
	contact, err := dial.Once(ctx, host.Network, protocolUDP, routeLookupAddress)
	if err != nil || contact.Words == noRouteWords {
		return defaultRouteData{IsMissing: err == nil}, err
	}

	// The errors are ignored, because the tables only add details. A router's table may exceed the size limit.
	routes, _ := host.ReadFile("/proc/net/route")
	neighbours, _ := host.ReadFile("/proc/net/arp")

	data := parseDefaultRoute(routes)
	data.GatewayIsSilent = data.hasUnresolvedGateway(neighbours)
	return data, nil
}

// parseDefaultRoute returns the preferred default route in /proc/net/route.
func parseDefaultRoute(table string) defaultRouteData {
	gateway, interfaceName := xnetip.ParseDefaultRoute(table)
	return defaultRouteData{Gateway: gateway, Interface: interfaceName}
}

// hasUnresolvedGateway reports whether /proc/net/arp has an entry for the gateway that is incomplete or has failed.
func (d defaultRouteData) hasUnresolvedGateway(table string) bool {
	for line := range strings.Lines(table) {
		// The columns are: IP address, hardware type, flags, MAC address, mask, device.
		fields := strings.Fields(line)
		if len(fields) == 6 && fields[0] == d.Gateway.String() && fields[5] == d.Interface {
			return fields[2] == "0x0"
		}
	}
	return false
}

// explains reports whether the state of the route can be the reason why a connection to an outside service failed.
// A failed lookup counts only if the node reaches no outside service, because it may have routes to single hosts.
func (d defaultRouteData) explains(attempt outboundData, reachesAnyService bool) bool {
	lookupFailed := attempt.LookupError != "" || attempt.LookupTimedOut
	switch {
	case attempt.Proxy != "":
		return false
	case d.IsMissing:
		return attempt.Words == noRouteWords || lookupFailed && !reachesAnyService
	case d.GatewayIsSilent:
		return !reachesAnyService && (lookupFailed || attempt.Words == noARPReplyWords || attempt.State == peer.NoResponse)
	}
	return false
}

// outboundAttempts holds a node's attempts to reach outside services, by the target of their findings.
type outboundAttempts map[string]outboundData

func collectOutboundAttempts(observations checks.Observations) outboundAttempts {
	attempts := outboundAttempts{}
	for result := range outboundProbe.Results(observations) {
		data, _ := result.Data()
		attempts[result.Target.Name] = data

		// A mirror may be on the node's own network, so only a missing route to it says something about the gateway.
		for _, mirror := range data.Mirrors {
			if mirror.Connection.Words == noRouteWords {
				attempts[mirror.Address] = mirror.Connection
			}
		}
	}
	return attempts
}

// reachesAnyService reports whether the node reaches any outside service without a proxy.
func (a outboundAttempts) reachesAnyService() bool {
	for _, attempt := range a {
		if attempt.State == peer.Open && attempt.Proxy == "" {
			return true
		}
	}
	return false
}

// judgeGateway returns the finding on the probing node's default route, if there is one. It modifies the node's
// findings about outside services, so that those which the route explains become its consequences.
func (v *probingNode) judgeGateway(observations checks.Observations, outbound []checks.Finding) []checks.Finding {
	attempts := collectOutboundAttempts(observations)
	reachesAnyService := attempts.reachesAnyService()

	// Observations of 0.3.0 have no route, so there the kernel's errors alone must show that it is missing.
	route := defaultRouteData{IsMissing: !reachesAnyService && attempts.anyLacksRoute()}
	basis := checks.Inferred(v.Node)
	wasProbed := false
	for result := range defaultRouteProbe.Results(observations) {
		if !result.Proof().IsComplete() {
			return []checks.Finding{gatewayCheck.UnknownFromProbe(result, v.Node)}
		}
		route, _ = result.Data()
		basis, wasProbed = result.Proof(), true
	}

	var explained []*checks.Finding
	var needed []string
	for i := range outbound {
		finding := &outbound[i]
		if route.explains(attempts[finding.Target], reachesAnyService) {
			explained = append(explained, finding)
			if v.isRequiredAndNotWaived(*finding) {
				needed = append(needed, finding.Target)
			}
		}
	}

	switch {
	case len(needed) > 0:
		for _, finding := range explained {
			*finding = asConsequenceOfGateway(*finding)
		}
		return []checks.Finding{v.failGateway(basis, route, needed)}
	case !wasProbed:
		return nil
	case (route.IsMissing || route.GatewayIsSilent) && v.hasUntestedService(observations, outbound):
		return []checks.Finding{gatewayCheck.Unknown(basis, v.Node,
			"%s has no working IPv4 default route, and a service that may require one could not be tested", v.Node)}
	}

	finding := judgeUnneededOrWorkingRoute(basis, v.Node, route)
	if route.IsMissing || route.GatewayIsSilent {
		finding.Marks.SetDecidingChecks(checks.NetworkOutboundID)
	}
	return []checks.Finding{finding}
}

// hasUntestedService reports whether the probe of an outside service failed, and its finding is not waived.
func (v *probingNode) hasUntestedService(observations checks.Observations, outbound []checks.Finding) bool {
	isUntested := map[string]bool{}
	for result := range outboundProbe.Results(observations) {
		isUntested[result.Target.Name] = !result.Proof().IsComplete()
	}

	return slices.ContainsFunc(outbound, func(finding checks.Finding) bool {
		return finding.Status == checks.Unknown && isUntested[finding.Target] && !v.isWaived(finding)
	})
}

func (a outboundAttempts) anyLacksRoute() bool {
	for _, attempt := range a {
		if attempt.Words == noRouteWords {
			return true
		}
	}
	return false
}

// isRequiredAndNotWaived reports whether a finding shows that the node cannot reach an outside service that it needs.
// The administrator of an air-gapped platform may have waived such findings.
func (v *probingNode) isRequiredAndNotWaived(finding checks.Finding) bool {
	// A lookup that timed out is unknown, and joins the group of external names only if the service is required.
	isRequired := finding.Status == checks.Fail ||
		finding.Status == checks.Unknown && finding.Whole == checks.ExternalNamesRef(v.Node)

	return isRequired && !v.isWaived(finding)
}

func (v *probingNode) isWaived(finding checks.Finding) bool {
	return slices.ContainsFunc(checks.Waivers.Value(v.scope), func(waiver checks.Waiver) bool { return waiver.Matches(finding) })
}

// asConsequenceOfGateway returns a finding about an outside service with the default route as its first cause.
// A warning cannot be a consequence, so it is skipped instead.
func asConsequenceOfGateway(finding checks.Finding) checks.Finding {
	if finding.Status == checks.Warn {
		return outboundCheck.Skip(checks.Unobserved(finding.Vantage), finding.Target,
			"%s cannot be reached until the default route works", finding.Target)
	}

	finding.Needs = append([]checks.FindingRef{checks.DefaultRouteRef(finding.Vantage)}, finding.Needs...)
	return finding
}

func (v *probingNode) failGateway(basis checks.Provenance, route defaultRouteData, unreachable []string) checks.Finding {
	interfaces, areKnown := v.interfacesByNode[v.Node]

	var finding checks.Finding
	switch {
	case route.IsMissing && areKnown && interfaces.isOffline():
		finding = gatewayCheck.Fail(basis, v.Node,
			"%s has no network address and no default route, so it cannot reach the Internet", v.Node).
			Want("an address, and a default route through a gateway").
			WithRemedy(checks.Fixf("Connect the node to a network, and configure its address, gateway and name servers.").
				InspectHere("ip -br link\nip -br addr"))
	case route.IsMissing:
		finding = gatewayCheck.Fail(basis, v.Node, "%s has no default route, so it cannot reach the Internet", v.Node).
			Want("a default route through a gateway")
	default:
		finding = gatewayCheck.Fail(basis, v.Node,
			"the default gateway %s is not responding on %s, so %s cannot reach the Internet",
			route.Gateway, route.Interface, v.Node).
			Want("an ARP reply from the gateway").
			WithRemedy(checks.Fixf("Check that the router is running, or correct the gateway's address in the network configuration.").
				InspectHere("ip route\nip neigh show %s", route.Gateway))
	}

	if cause := v.netmaskCauseByNode[v.self.index]; cause != nil {
		finding = finding.CausedBy(cause.finding.Check.Ref(cause.finding.Target))
	}

	// A host whose probe had no result is missing from the list, which is no change of the problem.
	return finding.Got("no route to %s", checks.Amount(strings.Join(unreachable, ", ")))
}

func judgeUnneededOrWorkingRoute(basis checks.Provenance, node string, route defaultRouteData) checks.Finding {
	switch {
	case route.IsMissing:
		return gatewayCheck.Skip(basis, node, "%s has no IPv4 default route, but none of the checked services requires one", node)
	case route.GatewayIsSilent:
		return gatewayCheck.Skip(basis, node,
			"the default gateway %s has not responded, but none of the checked services requires it", route.Gateway)
	case route.Gateway.IsValid():
		return gatewayCheck.Pass(basis, node, "%s has a default route through %s on %s", node, route.Gateway, route.Interface)
	}
	return gatewayCheck.Pass(basis, node, "%s has a default route", node)
}
