package dns

// This file compares the AAAA records of a node's hostname with its addresses. Each node does so only for itself,
// because no other knows its IPv6 addresses.

import (
	"bytes"
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

type ownIPv6Data struct {
	// InDNS holds the addresses in the AAAA records that any resolver has for the hostname.
	InDNS []string `json:",omitempty"`
	// OnInterfaces holds the node's IPv6 addresses, starting with those in InDNS. It is empty if InDNS is.
	OnInterfaces []string `json:",omitempty"`
}

func ownIPv6Targets(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	node, isNode := scope.Topology.Node(scope.Self().Node)
	if !isNode || !platform.IsValidFQDN(node.Name) {
		return nil, nil
	}
	return []checks.Target[checks.NoParams]{{Name: node.Name}}, nil
}

func observeOwnIPv6(ctx context.Context, host checks.Host, target checks.Target[checks.NoParams]) (ownIPv6Data, error) {
	inDNS, err := lookUpIPv6Addresses(ctx, host, target.Name)
	if len(inDNS) == 0 || host.Machine == nil {
		return ownIPv6Data{}, err
	}

	links, err := host.Machine.Interfaces()
	if err != nil {
		return ownIPv6Data{}, err
	}

	var published, others []string
	for _, link := range links {
		for _, prefix := range link.Addresses {
			switch address := prefix.Addr().Unmap(); {
			case !address.Is6() || !address.IsGlobalUnicast():
			case slices.Contains(inDNS, address.String()):
				published = append(published, address.String())
			case len(others) < maxValuesForFollowUps:
				others = append(others, address.String())
			}
		}
	}
	return ownIPv6Data{InDNS: inDNS, OnInterfaces: append(published, others...)}, nil
}

// lookUpIPv6Addresses returns the addresses that the node's resolvers have for name in DNS. It leaves out what a local
// resolver takes from /etc/hosts or from the interfaces.
func lookUpIPv6Addresses(ctx context.Context, host checks.Host, name string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, externalQueryTimeout)
	defer cancel()

	conf, err := readResolvConf(host)
	servers := slices.DeleteFunc(conf.serversBehindStub(), isSystemdResolvedStub)
	answers, errs := make([][]dnsAnswer, len(servers)), make([]error, len(servers))

	var queries sync.WaitGroup
	for i, server := range servers {
		queries.Go(func() {
			answers[i], errs[i] = queryServer(ctx, host.Network, withDNSPort(server), []dnsQuestion{{"AAAA", name}}, noFollowUps)
		})
	}
	queries.Wait()

	var addresses []string
	for i, server := range servers {
		for _, answer := range answers[i] {
			// dnsmasq can be configured to give its own answers a TTL.
			isLocal := answer.IsLocal || slices.ContainsFunc(answer.Values, isLoopbackAddress)
			if !isLocal || !isLoopbackAddress(server) {
				addresses = append(addresses, answer.Values...)
			}
		}
	}
	return xslices.SortedUnique(addresses), errors.Join(err, errors.Join(errs...))
}

// judgeOwnIPv6 returns no finding if the hostname has no AAAA record, or if the node's addresses were not seen.
func (v probingNode) judgeOwnIPv6(result checks.LocalResult[ownIPv6Data]) []checks.Finding {
	data, _ := result.Data()
	name := result.Target.Name
	target := "AAAA record of " + name

	published := xslices.Filter(data.InDNS, func(address string) bool { return !v.isMadeByDNS64(name, address) })
	if len(published) == 0 {
		return nil
	}

	own := slices.Concat(data.OnInterfaces, v.setup.senders, []string{v.setup.stated.PublicAddress})
	foreign := xslices.Filter(published, func(address string) bool {
		return !slices.ContainsFunc(own, func(other string) bool { return parseAddress(other) == parseAddress(address) })
	})

	finding := forwardLookupCheck.Pass(result, target, "the AAAA record of %s has the node's own address (%s)", name, english.List(published))
	if len(foreign) > 0 {
		finding = forwardLookupCheck.Warn(result, target,
			"the AAAA record of %s points to %s, which this node does not have, and clients try IPv6 first",
			name, english.ListUpTo(foreign, maxValuesForFollowUps)).
			Got("%s", strings.Join(published, ", ")).
			Want("%s", strings.Join(append(slices.Clip(data.OnInterfaces), "no AAAA record"), " or ")).
			WithRemedy(checks.Fixf("On the DNS server, remove the AAAA record of %s, or give it an IPv6 address of this node. "+
				"If the address is forwarded to this node, waive the finding.", name).
				Then(verifyRemedy("AAAA", name)))

		// A web proxy or an old server also has the A record, and whoever has accepted that one has accepted both.
		finding = asConsequenceOf(finding, forwardLookupCheck.Ref(name))
		finding.IsSymptom = true
		if v.setup.isServer(name) {
			finding = v.withServerNameCauses(finding)
		}
	}

	finding.Node = result.Vantage
	return []checks.Finding{finding}
}

// nat64Network holds the prefixes that are reserved for NAT64 (RFC 6052 §2.1, RFC 8215).
var nat64Network = netip.MustParsePrefix("64:ff9b::/47")

// isMadeByDNS64 reports whether a resolver has made the IPv6 address from an A record of name. Under a network's own
// prefix, such an address contains the IPv4 address, which skips the ninth byte (RFC 6052 §2.2).
func (v probingNode) isMadeByDNS64(name, address string) bool {
	octets := parseAddress(address).As16()
	withoutGap := slices.Concat(octets[4:8], octets[9:])

	return nat64Network.Contains(parseAddress(address)) || slices.ContainsFunc(v.addressesInDNS(name), func(ipv4 string) bool {
		return bytes.Contains(withoutGap, parseAddress(ipv4).AsSlice())
	})
}
