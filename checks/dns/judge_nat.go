package dns

// This file judges a node behind NAT whose name has the router's public address in DNS.

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// An observedRoute is the route to a mailstore as one MTA observed it.
type observedRoute struct {
	checks.Origin
	lmtpRoute
	mta apply.Node
}

// collectLMTPRoutes returns the observed routes by the lower-case name of their mailstore.
func collectLMTPRoutes(scope checks.Scope, observations checks.Observations) map[string][]observedRoute {
	routesByMailstore := map[string][]observedRoute{}
	for result := range lmtpRouteProbe.Results(observations) {
		routes, _ := result.Data()
		for _, route := range routes {
			name := strings.ToLower(route.Mailstore)
			routesByMailstore[name] = append(routesByMailstore[name], observedRoute{result.Origin, route, apply.On(scope, result.Vantage)})
		}
	}
	return routesByMailstore
}

// isInstalledBehindNAT reports whether a node has a public address in DNS that only Postfix would use. That is so once
// carbonio-bootstrap has run, if the probing node has the private address in /etc/hosts.
func (v probingNode) isInstalledBehindNAT(node platform.Node) bool {
	replies, _ := v.repliesTo("A", node.Name)
	listed, _ := v.hostsFileAddresses(node)

	return v.isInstalled[strings.ToLower(v.Vantage)] && v.isInstalled[strings.ToLower(node.Name)] &&
		slices.Equal(listed, []string{node.Address.String()}) && len(replies) > 0 && v.looksTranslated(node, replies)
}

// judgeTranslatedNode judges the A record of a node that seems to be behind NAT, by the address that Postfix uses for it.
// If that address is not known, the finding is a warning, except on a single server.
func (v probingNode) judgeTranslatedNode(node platform.Node, replies []resolverReply, basis checks.Provenance) checks.Finding {
	if route, isBroken := v.findBrokenRoute(node); isBroken {
		return judgeBrokenRoute(node, route)
	}

	routes := v.lmtpRoutes[strings.ToLower(node.Name)]
	withEvidence := func(skip checks.Finding) checks.Finding {
		if slices.ContainsFunc(routes, func(route observedRoute) bool { return route.Vantage == v.Vantage && route.works(node.Address) }) {
			skip.Marks.Add(mark.EndsProblem)
		}
		return skip.Got("%s", formatReplies(replies))
	}
	if v.setup.isOnlyServer(node.Name) {
		return withEvidence(v.skipBehindNAT(forwardLookupCheck, basis, node))
	}

	// Another MTA reports its own broken route.
	isDecided := func(route observedRoute) bool { return route.works(node.Address) || route.isBroken() }
	isRouteKnown := len(routes) > 0 && xslices.All(routes, isDecided)
	if v.isInstalledBehindNAT(node) && (isRouteKnown || !node.Has(platform.ComponentMailstore)) {
		return withEvidence(forwardLookupCheck.Skip(basis, node.Name, behindNATSkipReason, node.Name))
	}

	finding := forwardLookupCheck.Warn(basis, node.Name,
		"%s has a public address in DNS, but its interfaces have only private addresses", node.Name).
		WithRemedy(natRemedy)
	if v.isOnlyInHostsFile(node) {
		finding.Message = checks.Textf("%s has a public address in DNS, but a private one in /etc/hosts", node.Name)
	}
	if v.isInstalled[strings.ToLower(node.Name)] && node.Has(platform.ComponentMailstore) {
		finding = finding.CausedBy(fault.BehindNAT.On(node.Name).Ref())
		finding.MayBeConsequence = true
	}
	if v.setup.isServer(node.Name) {
		return v.withHowToNameRoles(finding)
	}
	return finding
}

const behindNATSkipReason = "%s is behind NAT, so DNS has its public address and /etc/hosts has its private one"

// findBrokenRoute returns the route from the probing node's Postfix to a mailstore, if it is broken.
func (v probingNode) findBrokenRoute(node platform.Node) (observedRoute, bool) {
	for _, route := range v.lmtpRoutes[strings.ToLower(node.Name)] {
		if route.Vantage == v.Vantage && route.isBroken() {
			return route, true
		}
	}
	return observedRoute{}, false
}

// judgeBrokenRoute returns the failure for a mailstore that Postfix tries to reach at the public address.
func judgeBrokenRoute(node platform.Node, route observedRoute) checks.Finding {
	mta := route.Vantage

	remedy := checks.Fixf("Make sure that /etc/hosts on %s has the address %s for %s.", mta, node.Address, node.Name)
	if route.UsesDNS {
		remedy = checks.Fixf("Make sure that /etc/hosts has the address %s for %s, and make Postfix read that file. "+
			"Alternatively, make the resolvers return that address (split DNS).", node.Address, node.Name).
			Then(route.mta.Set(apply.LMTPHostLookup, "native"))
	}

	mailstore := "the mailstore " + node.Name
	if node.Name == mta {
		mailstore = "the local mailstore"
	}
	finding := forwardLookupCheck.Fail(route, node.Name,
		"Postfix on %s cannot deliver mail to %s, whose public address %s %s",
		mta, mailstore, netip.AddrPortFrom(route.Address, lmtpPort), dial.Describe(route.Public)).
		Got("%s", route.Address).
		Want("%s, where the mailstore responds", node.Address).
		WithRemedy(remedy).
		Shows(userservice.IncomingMail.Broken("Postfix cannot reach the mailstore").Through(platform.ComponentMailstore, node.Name))
	return headline.Mark(finding, "DNS gives Postfix an unreachable address", "Postfix reaches the mailstore again")
}
