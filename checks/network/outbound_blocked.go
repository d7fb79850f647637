package network

// A firewall that blocks outgoing connections makes every outside service fail at once, and with them the downloads and
// perhaps DNS and the time service. This file reports that as one problem.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/x/xslices"
)

// minBlockedWebServers is the number of unreachable web servers from which a firewall is likelier than their outage.
const minBlockedWebServers = 2

// A blockedWayOut holds what a node's direct connections to the built-in services show about a firewall. Other services
// do not count, because they may be on the node's own network.
type blockedWayOut struct {
	// blocked are the findings about the services that the firewall seems to block, except the waived ones.
	blocked []*checks.Finding
	// reachesWeb and reachesSMTP are set if a direct connection of that kind was accepted.
	reachesWeb, reachesSMTP bool
	// mayBeOtherEdition is set if the node may not get the edition that needs the license server.
	mayBeOtherEdition bool
}

// groupBlockedServices returns the group finding for a firewall that blocks several outside services, if there is one.
// It makes the findings about those services its members. The default route must work.
func (v *probingNode) groupBlockedServices(observations checks.Observations, outbound []checks.Finding) []checks.Finding {
	attempts := collectOutboundAttempts(observations)
	wayOut := v.examineWayOut(attempts, outbound)
	if len(wayOut.blockedWebServers()) < minBlockedWebServers {
		return nil
	}

	group := wayOut.describe(v.Node)
	outages := findOutagesOfHosts(v.scope, v.Vantage, attempts)
	if xslices.All(wayOut.blocked, func(finding *checks.Finding) bool { return outages[finding.Target] }) {
		group.Message = checks.Textf("%s cannot reach %s, although others respond",
			v.Node, checks.CountOf(len(wayOut.blocked), "external service"))
		group = group.WithRemedy(outageOfHostRemedy)
	}
	isGuess := func(finding *checks.Finding) bool {
		return finding.Status != group.Status || finding.Marks.Guess() != nil
	}
	if xslices.All(wayOut.blocked, isGuess) && soleserver.MayBe(v.scope, v.Node) {
		group = soleserver.WithHowToNameRoles(v.scope, group)
	}
	for _, member := range wayOut.blocked {
		*member = member.InGroup(group)
	}
	return []checks.Finding{group}
}

func (v *probingNode) examineWayOut(attempts outboundAttempts, outbound []checks.Finding) blockedWayOut {
	wayOut := blockedWayOut{mayBeOtherEdition: isEditionOpen(v.scope, v.Vantage)}
	for i := range outbound {
		finding := &outbound[i]
		attempt := attempts[finding.Target]
		isProblem := (finding.Status == checks.Fail || finding.Status == checks.Warn) && !v.isWaived(*finding)

		switch {
		case !isBuiltInService(finding.Target), attempt.Proxy != "" && !attempt.IsOnlyForApt:
		case attempt.IsOnlyForApt:
			if isProblem {
				wayOut.blocked = append(wayOut.blocked, finding)
			}
		case attempt.State == peer.Open && isAboutSMTP(finding):
			wayOut.reachesSMTP = true
		case attempt.State == peer.Open:
			wayOut.reachesWeb = true
		case isProblem && attempt.looksBlocked():
			wayOut.blocked = append(wayOut.blocked, finding)
		}
	}

	// Many providers block port 25 alone. That is a fault of its own, unless nothing else gets out either. It is also one
	// beside mere warnings about the web, as at a site with a proxy, because its fix is then the only one that is needed.
	if wayOut.reachesWeb || !slices.ContainsFunc(wayOut.blockedWebServers(), isFailure) {
		wayOut.blocked = wayOut.blockedWebServers()
	}
	return wayOut
}

// looksBlocked reports whether the connection ended as it does at a firewall, which may drop, reject or reset it.
// The kernel words an ICMP rejection like a missing route, so the caller must know that the default route works.
func (d outboundData) looksBlocked() bool {
	return slices.Contains([]peer.ContactState{peer.NoResponse, peer.Rejected, peer.Refused, peer.Unreachable}, d.State)
}

func isFailure(finding *checks.Finding) bool { return finding.Status == checks.Fail }

func isAboutSMTP(finding *checks.Finding) bool {
	return fault.RefOf(finding) == checks.OutboundSMTPRef()
}

func isAboutLicenseServer(finding *checks.Finding) bool { return hostOf(finding) == licenseServerHost }

// hostOf returns the host of the built-in service that a finding is about.
func hostOf(finding *checks.Finding) string {
	host, _, _ := strings.Cut(finding.Target, ":")
	return host
}

func (w blockedWayOut) blockedWebServers() []*checks.Finding {
	return xslices.Filter(w.blocked, func(finding *checks.Finding) bool { return !isAboutSMTP(finding) })
}

func (w blockedWayOut) reachesNothing() bool { return !w.reachesWeb && !w.reachesSMTP }

func (w blockedWayOut) blocksSMTP() bool { return slices.ContainsFunc(w.blocked, isAboutSMTP) }

// describe returns the group finding. It is a failure if one of its members is.
func (w blockedWayOut) describe(node string) checks.Finding {
	report := outboundCheck.Warn
	if slices.ContainsFunc(w.blocked, isFailure) {
		report = outboundCheck.Fail
	}

	traffic := "outgoing HTTPS (443/tcp)"
	switch {
	case w.reachesWeb:
		traffic += " to some servers"
	case w.blocksSMTP():
		traffic += " and SMTP (25/tcp)"
	}

	messages := xslices.Map(w.blocked, func(finding *checks.Finding) checks.Text { return finding.Message })
	group := report(checks.Inferred(node), checks.ServiceTarget("outgoing connections", node),
		"a firewall seems to be blocking %s, so %s cannot reach %s",
		traffic, node, checks.CountOf(len(w.blocked), "required service")).
		Got("%s", checks.TextLines(messages)).
		Want("a TCP connection to each service").
		WithRemedy(w.remedy()).
		AsGroup()
	group = headline.Mark(group, "outgoing HTTPS seems to be blocked", "outgoing HTTPS works again")

	if !w.reachesWeb {
		group = fault.NoWebAccess.On(node).Mark(group)
	}
	if w.reachesNothing() {
		group = fault.NoWayOut.On(node).Mark(group)
	}
	return group
}

func (w blockedWayOut) remedy() checks.Remedy {
	remedy := checks.Fixf("Allow outgoing connections on 443/tcp to %s in the node's firewall, the network's "+
		"firewall and the provider's firewall.", xslices.Map(w.blockedWebServers(), hostOf))

	blocksRepository := slices.ContainsFunc(w.blocked, func(finding *checks.Finding) bool {
		return slices.Contains(builtInRepositories, finding.Target)
	})
	if blocksRepository && !w.reachesWeb {
		remedy = remedy.Then(checks.Fixf("Also allow 80/tcp and 443/tcp to the distribution's repositories."))
	}
	if w.reachesNothing() {
		remedy = remedy.Then(checks.Fixf("If the firewall blocks everything, also allow DNS (port 53) and NTP (123/udp)."))
	}

	remedy = remedy.Then(checks.Fixf("If the network has a proxy instead, add https_proxy=http://HOST:PORT to /etc/environment."))
	if blocksRepository {
		remedy = remedy.Then(checks.Fixf("To download packages through the proxy, also add a line like this to %s.", packageProxyFile).
			RunHere("%s", packageProxyLine).AsText())
	}

	if w.mayBeOtherEdition && slices.ContainsFunc(w.blocked, isAboutLicenseServer) {
		remedy = remedy.Then(checks.Fixf(`Only Advanced needs %s. If you are installing a different edition, set "edition" `+
			"in the configuration file.", licenseServerHost))
	}
	if w.blocksSMTP() {
		remedy = remedy.Then(blockedSMTPRemedy)
	}
	return remedy
}
