package dns

// This file finds the address at which Postfix connects to each mailstore. Behind NAT without split DNS, that may be the
// public address, which many routers do not forward for the machines behind them.

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/x/xnetip"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	lmtpPort = 7025
	// lmtpTimeout limits each step of the probe: the lookup of a mailstore, and the wait for its greeting.
	lmtpTimeout = 5 * time.Second
)

// An lmtpRoute describes how Postfix on one MTA reaches one mailstore.
type lmtpRoute struct {
	Mailstore string `json:"mailstore"`
	// UsesDNS is set if Postfix queries DNS itself. Otherwise it calls the C library, which also reads /etc/hosts.
	UsesDNS bool `json:"uses_dns,omitempty"`
	// Address is the result of that lookup. It is zero if the lookup failed.
	Address netip.Addr `json:"address,omitzero"`
	// Public is the outcome of a connection to Address. That connection is made only to a public address.
	Public peer.Contact `json:"public,omitzero"`
	// Private is the outcome of a connection to the mailstore's own address, if the public one failed.
	Private peer.Contact `json:"private,omitzero"`
}

// A mailstoreAddress is a mailstore with its address in the topology.
type mailstoreAddress struct {
	Name    string     `json:"name"`
	Address netip.Addr `json:"address"`
}

// lmtpRouteTargets returns the local node if it is an installed MTA, with the mailstores that have a private address.
func lmtpRouteTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[[]mailstoreAddress], error) {
	var mailstores []mailstoreAddress
	for _, node := range scope.Topology.NodesWith(platform.ComponentMailstore) {
		if node.Address.Is4() && node.Address.IsGlobalUnicast() && !xnetip.IsPublic(node.Address) {
			mailstores = append(mailstores, mailstoreAddress{Name: node.Name, Address: node.Address})
		}
	}

	self := scope.Self()
	if self.Phase != checks.Health || !scope.Node(self.Node).Has(platform.ComponentMTA) || len(mailstores) == 0 {
		return nil, nil
	}
	return []checks.Target[[]mailstoreAddress]{{Name: self.Node, Node: self.Node, Ask: mailstores}}, nil
}

// observeLMTPRoutes returns the routes to the mailstores that have a public address in DNS.
func observeLMTPRoutes(ctx context.Context, host checks.Host, target checks.Target[[]mailstoreAddress]) ([]lmtpRoute, error) {
	conf, err := readResolvConf(host)
	if err != nil {
		return nil, err
	}

	// Postfix's settings are read only behind NAT, so that no other installation needs root for this probe.
	behindStub := queryAddresses(ctx, host, conf.serversBehindStub(), target.Ask)
	mailstores := xslices.Filter(target.Ask, func(m mailstoreAddress) bool { return xnetip.IsPublic(behindStub[m.Name]) })
	if len(mailstores) == 0 {
		return []lmtpRoute{}, nil
	}

	usesDNS, err := postfixUsesDNSForLMTP(ctx, host)
	if err != nil {
		return nil, err
	}

	// Postfix queries the servers in resolv.conf. If that is systemd-resolved, the answer may come from /etc/hosts.
	inDNS := queryAddresses(ctx, host, conf.Servers, mailstores)

	routes := make([]lmtpRoute, len(mailstores))
	var tests sync.WaitGroup
	for i, mailstore := range mailstores {
		tests.Go(func() {
			routes[i] = lmtpRoute{Mailstore: mailstore.Name, UsesDNS: usesDNS, Address: inDNS[mailstore.Name]}
			if !usesDNS {
				routes[i].Address = lookUpNatively(ctx, host, mailstore.Name)
			}
			routes[i].testPublicAddress(ctx, host, mailstore.Address)
		})
	}
	tests.Wait()

	// If the probe ran out of time, a silent address did not get its full timeout and must not be blamed.
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return routes, nil
}

// postfixUsesDNSForLMTP reports whether Postfix's LMTP client queries DNS itself. If lmtp_host_lookup lists both "dns"
// and "native", DNS comes first, whatever the order (smtp_addr_one in Postfix's src/smtp/smtp_addr.c).
func postfixUsesDNSForLMTP(ctx context.Context, host checks.Host) (bool, error) {
	postfix, err := carbonio.PostfixParameters(ctx, host, "lmtp_host_lookup", "lmtp_dns_support_level", "disable_dns_lookups")
	if err != nil {
		return false, err
	}

	level := postfix["lmtp_dns_support_level"]
	isDisabled := level == "disabled" || level == "" && strings.EqualFold(postfix["disable_dns_lookups"], "yes")
	return !isDisabled && strings.Contains(postfix["lmtp_host_lookup"], "dns"), nil
}

// queryAddresses returns the first address of each mailstore by name, from the first of the servers that responds.
func queryAddresses(ctx context.Context, host checks.Host, servers []string, mailstores []mailstoreAddress) map[string]netip.Addr {
	questions := xslices.Map(mailstores, func(m mailstoreAddress) dnsQuestion { return dnsQuestion{"A", m.Name}.normalized() })

	answers := answersByQuestion{}
	for _, server := range servers {
		serverCtx, cancel := context.WithTimeout(ctx, lmtpTimeout/maxNameservers)
		// The error is ignored, because dns.resolvers reports a server that fails.
		replies, _ := queryServer(serverCtx, host.Network, withDNSPort(server), questions, noFollowUps)
		cancel()

		for _, reply := range replies {
			answers[reply.normalized()] = reply
		}
		if slices.ContainsFunc(replies, dnsAnswer.isConclusive) {
			break
		}
	}

	addresses := map[string]netip.Addr{}
	for _, mailstore := range mailstores {
		if values, _ := answers.values("A", mailstore.Name); len(values) > 0 {
			addresses[mailstore.Name] = parseAddress(values[0])
		}
	}
	return addresses
}

// lookUpNatively returns the first IPv4 address that /etc/hosts or DNS has for a name, or the zero value.
func lookUpNatively(ctx context.Context, host checks.Host, name string) netip.Addr {
	ctx, cancel := context.WithTimeout(ctx, lmtpTimeout)
	defer cancel()

	addresses, _ := host.Network.Lookup(ctx, name)
	if i := slices.IndexFunc(addresses, netip.Addr.Is4); i >= 0 {
		return addresses[i]
	}
	return netip.Addr{}
}

// testPublicAddress connects to the route's address if that is public. If it gets no greeting, it also connects to the
// mailstore's own address, which tells a wrong route from a stopped mailstore.
func (r *lmtpRoute) testPublicAddress(ctx context.Context, host checks.Host, private netip.Addr) {
	if !xnetip.IsPublic(r.Address) {
		return
	}

	confine.Admit(host, r.Mailstore, r.Address)
	r.Public = greetLMTP(ctx, host, r.Address)
	if r.Public.State != peer.Open {
		r.Private = greetLMTP(ctx, host, private)
	}
}

// greetLMTP returns the outcome of a connection to an LMTP server, or the zero value if this machine was at fault.
func greetLMTP(ctx context.Context, host checks.Host, address netip.Addr) peer.Contact {
	ctx, cancel := context.WithTimeout(ctx, lmtpTimeout)
	defer cancel()

	_, contact, err := peer.FetchGreeting(ctx, host.Network, netip.AddrPortFrom(address, lmtpPort).String(), peer.LMTPGreeting)
	if err != nil {
		return peer.Contact{}
	}
	return contact
}

// works reports whether Postfix uses the mailstore's own address, or gets a greeting at the public one.
func (r lmtpRoute) works(own netip.Addr) bool { return r.Address == own || r.Public.State == peer.Open }

// isBroken reports whether the mailstore responds, but not at the address that Postfix uses.
func (r lmtpRoute) isBroken() bool {
	return r.Public.State != "" && r.Public.State != peer.Open && r.Private.State == peer.Open
}
