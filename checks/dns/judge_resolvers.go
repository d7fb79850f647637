package dns

import (
	"maps"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/managed"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform/text"
)

// judgeResolvConf judges whether the system uses the servers that /etc/resolv.conf lists.
// hasNoResolver is set if none of the servers that the system does use responds.
func judgeResolvConf(result checks.LocalResult[resolvConf], hasNoResolver bool) checks.Finding {
	conf, ok := result.Data()
	switch {
	case !ok:
		return resolversCheck.UnknownFromProbe(result, resolvConfPath)

	case conf.Flaw != text.EncodingProblem{}:
		repair := fix.RepairEncoding{Path: resolvConfPath, Problem: conf.Flaw}
		report := chooseFailOrWarn(resolversCheck, conf.encodingHidesAllServers())
		return report(result, resolvConfPath, "%s", conf.Flaw.DescribeMisreading(resolvConfPath, "the system")).
			Got("DNS queries go to %s", english.List(conf.Servers)).
			WithRemedy(repair.Advice().Do(repair))

	case len(conf.BadLines) > 0:
		remedy := checks.Fixf("Correct the nameserver line. If the file is generated, make the change with %s.",
			networkTool).
			InspectHere("grep -ni nameserver %s", resolvConfPath)
		return resolversCheck.Warn(result, resolvConfPath,
			"%s has a nameserver line that the system ignores", resolvConfPath).
			Got("%s", multiline.Join(conf.BadLines)).
			Want("\"nameserver\" at the start of the line, followed by a space and one address").
			WithRemedy(remedy)

	case conf.NoUpstream:
		remedy := checks.Fixf("Use %s to add the network's DNS servers. The following command shows the current DNS settings.", networkTool).
			InspectHere("resolvectl status")
		return resolversCheck.Fail(result, resolvConfPath,
			"systemd-resolved has no DNS server configured, so it resolves only the names in /etc/hosts").
			Got("%s: %s", upstreamResolvConfPath, resolvedNoServersComment).
			Want("nameserver ADDRESS").
			WithRemedy(remedy)

	case conf.BrokenLink != "":
		return chooseFailOrWarn(resolversCheck, hasNoResolver)(result, resolvConfPath,
			"%s is a link to %s, which does not exist", resolvConfPath, conf.BrokenLink).
			Want("a file with a nameserver line").
			WithRemedy(brokenLinkRemedy(conf.BrokenLink))

	case conf.UsesDefault:
		return chooseFailOrWarn(resolversCheck, hasNoResolver)(result, resolvConfPath,
			"%s lists no name server, so the system queries %s", resolvConfPath, defaultNameserver).
			Want("nameserver ADDRESS")

	case len(conf.TrailingServers) > 0:
		return warnOfExtraAddressesOnLine(result, conf.TrailingServers)

	case len(conf.SurplusServers) > 0:
		return warnOfSurplusServers(result, conf)

	case len(conf.Upstream) > 0:
		return resolversCheck.Pass(result, resolvConfPath, "systemd-resolved forwards queries to %s", english.List(conf.Upstream))
	}
	return resolversCheck.Pass(result, resolvConfPath, "DNS queries go to %s", english.List(conf.Servers))
}

func brokenLinkRemedy(target string) checks.Remedy {
	if strings.Contains(target, "systemd/resolve/") {
		return checks.Fixf("Start systemd-resolved, which creates the file. If it was disabled on purpose, replace the " +
			"link with a file that lists your name servers.").RunHere("systemctl enable --now systemd-resolved")
	}
	return checks.Fixf("Start the program that creates the file, or replace the link with a file that lists your name servers.").
		InspectHere("ls -l %s", resolvConfPath)
}

// warnOfExtraAddressesOnLine returns the warning for servers that follow another address on a nameserver line.
func warnOfExtraAddressesOnLine(basis checks.Basis, servers []string) checks.Finding {
	const splitLines = `sed -i --follow-symlinks -E ':a; s/^(nameserver\s+[0-9a-f.:]+)[ \t,]+([0-9a-f]*[.:])/\1\nnameserver \2/IM; ta' %s`
	edits := xslices.Map(servers, func(server string) checks.Edit {
		return checks.Edit{Path: resolvConfPath, New: "nameserver " + server, Remark: "remove this address from its present line"}
	})
	remedy := checks.Fixf("Put each address on a separate nameserver line. If the file is generated, make the change with %s.",
		networkTool).Do(managed.Edit(fixtext.AsEdits(safecmd.Edit(resolvConfPath, splitLines, resolvConfPath), edits...), resolvConfPath))

	return resolversCheck.Warn(basis, resolvConfPath,
		"%s has several addresses on one nameserver line, so the system never queries %s",
		resolvConfPath, english.List(servers)).
		Want("one address on each line").
		WithRemedy(remedy)
}

// warnOfSurplusServers returns the warning for a resolv.conf with more servers than the C library uses.
func warnOfSurplusServers(basis checks.Basis, conf resolvConf) checks.Finding {
	remedy := checks.Fixf("List at most %d name servers. If the file is generated, make the change with %s.", maxNameservers, networkTool).
		InspectHere("grep -n nameserver %s", resolvConfPath)

	return resolversCheck.Warn(basis, resolvConfPath,
		"%s lists more than %d name servers, so the system never queries %s",
		resolvConfPath, maxNameservers, english.List(conf.SurplusServers)).
		Got("%d name servers", len(conf.Servers)+len(conf.SurplusServers)).
		Want("at most %d", maxNameservers).
		WithRemedy(remedy)
}

// judgeResolvers judges each of the node's resolvers. If a firewall seems to block them all, that is one problem.
func (v probingNode) judgeResolvers(maxLatency time.Duration, typicalLatencies map[string]time.Duration) []checks.Finding {
	findings := xslices.Map(v.Members, func(resolver resolverState) checks.Finding {
		return v.judgeResolver(resolver, maxLatency, typicalLatencies[v.resolverIdentityKey(resolver)])
	})
	if len(v.effectiveResolvers()) < 2 || !v.areAllResolversBlocked() {
		return findings
	}

	servers := cluster.NodeNames(v.effectiveResolvers())
	suspect := "a firewall is probably blocking"
	if xslices.All(v.effectiveResolvers(), resolverState.isBlockedByOwnFirewall) {
		suspect = "this node's own firewall is blocking"
	}

	var failures checks.TextLines
	group := resolversCheck.Fail(checks.Combine(v.effectiveResolvers()...), checks.ServiceTarget("all resolvers", v.Vantage),
		"%s %s not responding, so %s DNS or all outgoing traffic",
		english.Named("resolver", servers), english.ByCount(len(servers), "is", "are"), suspect)
	group = headline.Mark(group, "no DNS resolver responds", "DNS works again")
	for i, finding := range findings {
		if slices.Contains(servers, finding.Target) {
			findings[i] = finding.InGroup(group)
			failures = append(failures, finding.Message)
		}
	}

	return append(findings, group.
		Got("%s", failures).
		Want("an answer").
		WithRemedy(blockedResolversRemedy(servers)).
		CausedBy(fault.NoWayOut.On(v.Vantage).Ref()).
		AsGroup())
}

// areAllResolversBlocked reports whether every resolver that the node depends on fails as it does behind a firewall.
func (v probingNode) areAllResolversBlocked() bool {
	return xslices.All(v.effectiveResolvers(), resolverState.looksBlocked)
}

// looksBlocked reports whether the queries to a resolver on another machine were dropped or rejected on the way.
// A closed port counts only for a public resolver, because a server of one's own is more often stopped.
func (r resolverState) looksBlocked() bool {
	server := r.Target.Name
	isBlocked := func(answer *dnsAnswer) bool {
		contact := answer.Contact
		return answer.timedOut() || contact.State == peer.Rejected || contact.Words == checks.StopReasonLocalFirewall ||
			contact.State == peer.Refused && isPublicAddress(server)
	}
	return r.responds == cluster.No && !isLoopbackAddress(server) && xslices.All(r.answers, isBlocked)
}

func (r resolverState) isBlockedByOwnFirewall() bool {
	return r.answers[0].Contact.Words == checks.StopReasonLocalFirewall
}

func blockedResolversRemedy(servers []string) checks.Remedy {
	return checks.Fixf("Allow outgoing DNS (53/udp and 53/tcp) to %s in the node's firewall, the network's firewall and the "+
		"provider's firewall. If a firewall blocks all outgoing traffic, also allow 80/tcp, 443/tcp, 123/udp and, for mail, 25/tcp.", servers).
		Then(checks.Fixf("If no firewall is in the way, repair the resolver, or set another one in the network configuration.").
			InspectHere("%s", showResolvers))
}

// judgeResolver judges whether one resolver responds, and does so within maxLatency.
// typicalLatency is the resolver's median latency across all nodes that use it.
func (v probingNode) judgeResolver(resolver resolverState, maxLatency, typicalLatency time.Duration) checks.Finding {
	server := resolver.Target.Name
	switch {
	case resolver.responds == cluster.No:
		return v.failUnresponsiveResolver(resolver)
	case resolver.responds == cluster.Unknown && !resolver.probeCompleted():
		return resolversCheck.UnknownFromProbe(resolver, server)
	case resolver.conclusiveCount == 0:
		return resolversCheck.Unknown(resolver, server, "no query was sent to %s", server)
	case resolver.responds == cluster.Unknown && len(v.upstreamResolvers()) == 0:
		return v.withNoUpstreamCause(resolversCheck.Unknown(resolver, server,
			"could not check whether %s can query DNS, because all its answers came from /etc/hosts", server))
	}
	return judgeResolverLatency(resolver, maxLatency, typicalLatency)
}

// failUnresponsiveResolver returns the failure for a resolver that could not answer any query that needs DNS.
func (v probingNode) failUnresponsiveResolver(resolver resolverState) checks.Finding {
	server := resolver.Target.Name
	remedy := checks.Fixf("Repair the resolver %s, or use %s to configure another resolver.", server, networkTool).
		InspectHere("%s", showResolvers)
	finding := resolversCheck.Fail(resolver, server, "the resolver %s %s", server, resolver.describeFailure()).
		Got("%s", checks.JoinTexts(resolver.describeFailureCounts(), ", ")).
		Want("an answer").
		WithRemedy(remedy)

	switch {
	case isLoopbackAddress(server) || slices.Contains(v.conf.InterfaceAddresses, server):
		finding.Message = checks.Textf("the resolver on this machine (%s) %s", server, resolver.describeFailure())
		finding = finding.WithRemedy(v.localResolverRemedy())
	case resolver.looksBlocked() && v.areAllResolversBlocked():
		finding = finding.WithRemedy(blockedResolversRemedy([]string{server}))
		if len(v.effectiveResolvers()) == 1 && !resolver.isBlockedByOwnFirewall() {
			finding.Message = checks.Textf("%s, so either it is down or a firewall is blocking outgoing traffic", finding.Message)
		}
	}

	// The stub of systemd-resolved only forwards queries, so its upstream servers are the likely cause.
	if isSystemdResolvedStub(server) {
		remedy := checks.Fixf("Find out which DNS servers systemd-resolved uses, and repair them.").InspectHere("resolvectl status")
		if resolver.answers[0].Contact.State == peer.Refused {
			remedy = checks.Fixf("Start systemd-resolved. If it or its stub listener was disabled on purpose, put another "+
				"name server into %s instead.", resolvConfPath).RunHere("systemctl enable --now systemd-resolved")
		}
		finding = cluster.CausedByMembers(finding.WithRemedy(remedy), resolversCheck, v.upstreamResolvers())
		finding = v.withNoUpstreamCause(finding)
	}
	if xslices.All(v.effectiveResolvers(), func(other resolverState) bool { return other.responds == cluster.No }) {
		finding = fault.NoResolver.On(v.Vantage).Mark(finding)
	}
	if v.conf.UsesDefault {
		finding = finding.CausedBy(resolversCheck.Ref(resolvConfPath))
	}
	if resolver.mayNeedDefaultRoute() {
		finding = finding.CausedBy(checks.DefaultRouteRef(v.Vantage))
	}
	if resolver.looksBlocked() && isPublicAddress(server) {
		finding = finding.CausedBy(fault.NoWayOut.On(v.Vantage).Ref())
	}
	return finding
}

// localResolverRemedy returns the remedy for a resolver that should run on the node itself.
func (v probingNode) localResolverRemedy() checks.Remedy {
	place := shell.Sentencef(resolvConfPath)
	if len(v.conf.Upstream) > 0 {
		place = shell.Sentencef("the settings of systemd-resolved")
	}

	return checks.Fixf("Start or repair the DNS service on this machine, such as dnsmasq, unbound or BIND, and check the "+
		"servers to which it forwards. If it is no longer wanted, put another name server into %s.", place).
		InspectHere("systemctl --failed\nss -lunp 'sport = :53'")
}

// mayNeedDefaultRoute reports whether a missing route or a dead gateway can be the reason why the resolver fails.
// A resolver on the node itself needs the route to forward queries, but that does not explain a closed port.
func (r resolverState) mayNeedDefaultRoute() bool {
	server, state := r.Target.Name, r.answers[0].Contact.State
	return state == peer.Unreachable || isPublicAddress(server) || isLoopbackAddress(server) && state != peer.Refused
}

// judgeResolverLatency judges the median response time of a resolver that responds.
func judgeResolverLatency(resolver resolverState, maxLatency, typicalLatency time.Duration) checks.Finding {
	server := resolver.Target.Name
	latency := resolver.medianLatency
	evidence := checks.Textf("a median of %s for %s", latency, checks.CountOf(resolver.conclusiveCount, "answer"))
	if failures := resolver.describeFailureCounts(); len(failures) > 0 {
		evidence = checks.Textf("%s, and %s", evidence, checks.JoinTexts(failures, ", "))
	}

	basis := resolver.Proof().AcceptPartial()
	if latency <= maxLatency {
		return resolversCheck.Pass(basis, server, "the resolver %s responded in %s", server, latency).Got("%s", evidence)
	}

	// All queries are sent at once, so one busy moment on the probing node delays them all.
	// A slow resolver therefore still passes if it is fast for most nodes and no query had to be sent again.
	if latency < firstRetryDelay && typicalLatency <= maxLatency {
		return resolversCheck.Pass(basis, server, "%s responds to most nodes in %s", server, typicalLatency).
			Got("on this node, %s", evidence)
	}

	if times := resolver.responseTimes; len(times) > 0 && !times.AreSlow(maxLatency) {
		if fastest := times.Fastest(); fastest <= maxLatency {
			return resolversCheck.Pass(basis, server, "the resolver %s responded in %s", server, fastest).
				Got("at first, %s", evidence)
		}
		if times.SawBusyMachine() {
			return resolversCheck.Pass(basis, server, "%s responds, but this node was too busy to measure how quickly", server).
				Got("%s", evidence)
		}
	}

	remedy := checks.Fixf("Measure the round-trip time to the resolver. If it is far away, use %s to "+
		"put a closer one first in the list.", networkTool).
		InspectHere("ping -c 3 %s", server)
	if isLoopbackAddress(server) {
		remedy = checks.Fixf("This resolver runs on the node and forwards the queries. Find out which servers it uses, and "+
			"whether the first one is slow or does not respond.").InspectHere("%s", showResolvers)
	}
	finding := resolversCheck.Warn(resolver, server,
		"the resolver %s took %s to respond (the limit is %s)", server, latency, maxLatency).
		Got("%s", evidence).
		Want("at most %s", maxLatency).
		WithRemedy(remedy)
	return headline.Mark(finding, "a DNS resolver is slow", "the DNS resolver is fast again")
}

// resolverIdentityKey returns a key that is equal on all nodes that use the same resolver. A resolver on a loopback
// address gets a different key on each node. The exception is systemd-resolved, which gets the same key on all nodes
// where it forwards to the same upstream servers.
func (v probingNode) resolverIdentityKey(resolver resolverState) string {
	server := resolver.Target.Name
	switch {
	case isSystemdResolvedStub(server) && len(v.conf.Upstream) > 0:
		return server + " to " + strings.Join(v.conf.Upstream, " ")
	case isLoopbackAddress(server):
		return server + " on " + v.Vantage
	}
	return server
}

// typicalLatencies returns the time within which each resolver responds to most of the nodes that use it.
// The map's keys come from resolverIdentityKey.
func typicalLatencies(vantages []probingNode) map[string]time.Duration {
	measured := map[string][]time.Duration{}
	for _, vantage := range vantages {
		for _, resolver := range vantage.Members {
			if resolver.conclusiveCount > 0 {
				key := vantage.resolverIdentityKey(resolver)
				measured[key] = append(measured[key], resolver.medianLatency)
			}
		}
	}

	medians := map[string]time.Duration{}
	for key, latencies := range measured {
		slices.Sort(latencies)
		medians[key] = latencies[len(latencies)/2]
	}
	return medians
}

// judgeAnyResolverResponds judges whether the node can look up names at all. Other checks cite the returned finding as
// a cause of their own problems. If no resolver responds, the returned finding cites the failure of each resolver as a
// cause.
func (v probingNode) judgeAnyResolverResponds() checks.Finding {
	resolvers := v.effectiveResolvers()
	poll := cluster.Poll(resolvers, func(r resolverState) cluster.Tristate { return r.responds })
	basis := checks.Combine(resolvers...).AcceptPartial()

	switch poll.AtLeast(1) {
	case cluster.Yes:
		if len(resolvers) == 1 {
			return resolversCheck.Pass(basis, v.Vantage, "the only resolver, %s, responded", resolvers[0].Target.Name)
		}
		return resolversCheck.Pass(basis, v.Vantage, "%d of %s responded",
			len(poll.Yes), checks.CountOf(len(resolvers), "resolver"))
	case cluster.No:
		finding := resolversCheck.Fail(basis, v.Vantage, "no resolver is responding, so %s cannot look up names", v.Vantage)
		finding = headline.Mark(finding, "no DNS resolver responds", "DNS works again")
		return v.withNoUpstreamCause(cluster.CausedByMembers(finding, resolversCheck, resolvers))
	}
	return v.withNoUpstreamCause(resolversCheck.Unknown(basis, v.Vantage, "could not check whether any resolver is responding"))
}

// exampleQueriedName returns one of the queried names for use in a message. It prefers a name with a
// domain.
func (r resolverState) exampleQueriedName() string {
	return r.answers[max(slices.IndexFunc(r.answers, (*dnsAnswer).isQualified), 0)].Name
}

// describeFailure returns how a server failed to give a conclusive answer, as text that follows the server's name in a
// message.
func (r resolverState) describeFailure() checks.Text {
	first := r.answers[0]
	allFailAlike := xslices.All(r.answers, func(answer *dnsAnswer) bool { return answer.describe() == first.describe() })

	switch {
	case !allFailAlike:
		return checks.Textf("is not answering any queries")
	case first.timedOut():
		return checks.Textf("%s (waited %s)", dial.Describe(first.Contact), r.waited)
	case first.Rcode == "" && first.Contact.String() != "" && !first.Truncated:
		return checks.Textf("%s", first.Contact)
	case first.Rcode == "":
		return checks.Textf("cannot be queried because %s", first.describe())
	case first.Rcode == "REFUSED":
		return checks.Textf("refuses every query, including the one for %s", r.exampleQueriedName())
	}
	return checks.Textf("returns %s for every query", first.Rcode)
}

// describeFailureCounts returns how many queries failed for each reason, in texts such as
// `the error "timeout" for 3 of 36 queries`.
func (r resolverState) describeFailureCounts() []checks.Text {
	counts := map[string]int{}
	for _, answer := range r.answers {
		if !answer.isConclusive() && (answer.Rcode != "" || r.probeCompleted()) {
			counts[answer.failureReason()]++
		}
	}

	return xslices.Map(slices.Sorted(maps.Keys(counts)), func(reason string) checks.Text {
		return checks.Textf("the error \"%s\" for %d of %d queries", reason, counts[reason], len(r.answers))
	})
}
