package network

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/xslices"
)

// A measuredPeer is another node as one probing node measured it with ping, trace and path MTU discovery.
type measuredPeer struct {
	pingTraceMTUResult
	pingTraceMTUData
	from *probingNode
	name string
}

// Node returns the peer's name. Package cluster calls this method to get the name of a cluster member.
func (p measuredPeer) Node() string { return p.Target.Node }

func (p measuredPeer) lifeSigns() lifeSigns { return p.from.lifeSignsOf(p.Target.Node) }

// mayFilterTestPackets reports whether the peer responds on a port, but not to ping. A firewall may rightly allow only
// Carbonio's ports, so what cannot be measured then is no reason for doubt.
func (p measuredPeer) mayFilterTestPackets() bool {
	return p.ProbeError() == checks.ProbeError{} && !p.answeredPing() && p.lifeSigns().hasRespondingPort()
}

// hasNoRoute reports whether the probing node's own kernel found no route to the peer.
func (p measuredPeer) hasNoRoute() bool {
	return p.wasPinged() && p.Ping.Stop == "network unreachable" && !p.Ping.By.IsValid()
}

// judgeIsolation returns a failure, and sets v.isIsolated, if the probing node gets no response from any of several
// peers. The fault is then more likely on this node than on all the others.
func (v *probingNode) judgeIsolation() []checks.Finding {
	if slices.ContainsFunc(v.peers, func(p measuredPeer) bool { return p.lifeSigns().isAlive() }) {
		return nil
	}
	tried := xslices.Filter(v.peers, func(p measuredPeer) bool {
		return p.Target.Address != "" && !v.nodeNamed(p.Node()).isManagementAddress(p.Target.Address)
	})

	var silent []measuredPeer
	for _, p := range tried {
		switch {
		case p.wasPinged(), p.lifeSigns().silentPorts > 0:
			silent = append(silent, p)
		case p.ProbeError().Code != checks.CodeHostUnresponsive:
			return nil // This peer was not really tried, so it might have responded.
		}
	}
	if len(silent) < 2 {
		return nil
	}

	v.isIsolated = true
	conclusion := ", so the problem is probably on this node"
	if areOtherNodesAssumed(v.scope, v.Node) {
		conclusion = "" // Hosts that only /etc/hosts lists may all be switched off.
	}
	finding := pingCheck.Fail(checks.Combine(silent...), v.Node,
		"%s cannot reach the other %d nodes%s", v.Node, len(tried), conclusion).
		Got("no response from %s", strings.Join(cluster.NodeNames(silent), ", ")).
		Want("a response from at least one node").
		WithRemedy(checks.Fixf("Check the addresses, routes and firewall rules of this node.").
			InspectHere("%s", showNetworkCommands))
	finding = headline.MarkIsolatedNode(finding)
	if xslices.All(silent, measuredPeer.hasNoRoute) {
		finding = finding.CausedBy(checks.DefaultRouteRef(v.Node))
	}
	return []checks.Finding{v.groupIsolationUnderCause(finding, v.self)}
}

// judgeInterfaceMTU returns a single warning if the MTU of the probing node's interface limits the packet size to
// several peers, instead of one warning per peer. It then also sets v.smallInterfaceMTU.
func (v *probingNode) judgeInterfaceMTU() []checks.Finding {
	limited := xslices.Filter(v.peers, measuredPeer.isLimitedByLocalMTU)
	if len(limited) < 2 || !xslices.All(limited, func(p measuredPeer) bool { return p.MTU.Bytes == limited[0].MTU.Bytes }) {
		return nil
	}

	v.smallInterfaceMTU = limited[0].MTU.Bytes
	example := limited[0].judgeMTU()
	finding := mtuCheck.Warn(checks.Combine(limited...), v.Node,
		"the interface on %s has an MTU of %d instead of the expected %d",
		v.Node, v.smallInterfaceMTU, minMTUSetting.Value(v.scope)).
		Got("%s", example.Evidence["seen"]).
		Want("%s", example.Evidence["want"]).
		WithRemedy(example.Remedy)
	return []checks.Finding{finding}
}

// isLimitedByLocalMTU reports whether the probing node's own interface keeps full-size packets from reaching the peer.
func (p measuredPeer) isLimitedByLocalMTU() bool {
	mtu := p.MTU
	return mtu != nil && !mtu.BlackHole && !mtu.Hop.IsValid() &&
		mtu.Bytes < minMTUSetting.Value(p.from.scope) && mtu.Bytes < p.Target.Ask.largestSize()
}

// judgePeer adds the ping, path and MTU findings about one peer to the report.
// On a large platform, passes are counted instead of being listed one by one.
func (v *probingNode) judgePeer(p *measuredPeer) {
	report := func(finding checks.Finding, traffic trafficSet) {
		if finding.Status == checks.Unknown && p.PingError != nil && p.PingError.Code == checks.CodePermissionDenied {
			finding.Whole = fault.NodesWithoutRootRef()
		}
		v.reportTrafficFinding(finding, p.Target.Node, p.Target.Address, traffic)
	}
	if p.Target.Address == "" {
		noAddress := pingCheck.UnknownAddress(p, p.name, p.name).WithEvidence("address", "none")
		report(withRetirementHint(noAddress, v.nodeNamed(p.name).Node), 0)
		report(tracePathCheck.Skip(p, p.name, "the address of %s is unknown", p.name), 0)
		report(mtuCheck.Skip(p, p.name, "the address of %s is unknown", p.name), 0)
		return
	}

	pingCounted := p.answersPromptly() && v.tally.CountPasses(pingCheck, p.Proof(), 1,
		checks.Measurement{Metric: packetLossMetric}, checks.Measurement{Metric: rttMetric, Value: p.Ping.Min.Seconds()})
	if !pingCounted {
		// Name the kinds of traffic that the ping finding is about. If no ping could be sent, the finding is based on
		// the connections to the node's ports, so it is about that traffic too.
		traffic := trafficAnyPingAnswered | trafficAllPingsAnswered | allPortTraffic.onlyIf(!p.wasPinged())
		address := v.nodeNamed(p.name).formatAddressWithSource(p.Target.Address)
		finding := p.withPingMetrics(p.judgePing()).WithEvidence("address", "%s", address)
		if finding.Status == checks.Fail {
			finding = finding.Between(p.name, v.Node)
		}
		report(finding, traffic)
	}

	if !p.needsNoTrace() {
		report(p.judgePath(), trafficAnyPingAnswered)
	}

	switch {
	case v.smallInterfaceMTU > 0 && p.isLimitedByLocalMTU():
		report(mtuCheck.Skip(p, p.name,
			"the interface of %s limits packets to %d bytes", p.Vantage, v.smallInterfaceMTU), 0)
	case !p.receivesFullSizePackets() || !v.tally.CountPasses(mtuCheck, p.Proof(), 1):
		report(p.judgeMTU(), trafficLargePacket)
	}
}

// answersPromptly reports whether the peer answered every ping, and the fastest reply was within the limit.
// The slower replies do not count, because they may have waited for ARP or for this process.
func (p measuredPeer) answersPromptly() bool {
	maxRTT := time.Duration(maxRTTSetting.Value(p.from.scope))
	return p.wasPinged() && p.Ping.Received >= p.Ping.Sent && (maxRTT <= 0 || p.Ping.Min <= maxRTT)
}

// receivesFullSizePackets reports whether packets of the size that the setting policy.mtu requires reach the peer.
func (p measuredPeer) receivesFullSizePackets() bool {
	return p.MTU != nil && !p.MTU.BlackHole && p.MTU.Bytes >= minMTUSetting.Value(p.from.scope)
}

// needsNoTrace reports whether the path was not traced because the peer responds and --trace was not given.
func (p measuredPeer) needsNoTrace() bool {
	return p.Path == nil && p.answeredPing() && !p.Target.Ask.Trace
}

// skipPathsIfUntraced returns a single "skipped" finding for the check network.path if no route from the probing node
// had to be traced.
func (v *probingNode) skipPathsIfUntraced() []checks.Finding {
	if len(v.peers) == 0 || !xslices.All(v.peers, measuredPeer.needsNoTrace) {
		return nil
	}
	return []checks.Finding{
		tracePathCheck.Skip(checks.Unobserved(v.Node), v.Node,
			"all nodes respond, so no path was traced (use --trace to trace them)"),
	}
}

// missingMeasurementFinding returns a finding with the status unknown for a missing measurement.
// The finding cites the first non-nil error among the arguments, or else the error of the whole probe.
func (p measuredPeer) missingMeasurementFinding(check *checks.Check, reasons ...*checks.ProbeError) checks.Finding {
	if reason := cmp.Or(reasons...); reason != nil {
		return nameUnresponsiveNode(check.CouldNotCheck(p, p.name, "%s", reason), p.name)
	}
	if p.ProbeError() == (checks.ProbeError{}) {
		return check.Unknown(p, p.name, "the connection to %s was not tested", p.name)
	}
	return nameUnresponsiveNode(check.UnknownFromProbe(p, p.name), p.name)
}

// nameUnresponsiveNode returns the unknown finding with the node's name in its reason, if the probe was left out because
// that node had stopped responding. The probe's error does not know the name.
func nameUnresponsiveNode(unknown checks.Finding, node string) checks.Finding {
	if unknown.ErrorCode == checks.CodeHostUnresponsive {
		unknown.Reason = checks.Textf("%s did not respond to earlier tests", node)
		unknown.Message = checks.Textf("not checked because %s", unknown.Reason)
	}
	return unknown
}

// withPingMetrics returns finding with the packet loss and the round-trip time, as far as they were measured.
func (p measuredPeer) withPingMetrics(finding checks.Finding) checks.Finding {
	if !p.wasPinged() {
		return finding
	}

	finding = finding.WithMeasurement(packetLossMetric, float64(p.Ping.Sent-p.Ping.Received)/float64(p.Ping.Sent))
	if p.Ping.Received > 0 {
		finding = finding.WithMeasurement(rttMetric, p.Ping.Min.Seconds())
	}
	return finding
}

// judgePing judges whether the peer responds quickly and without loss.
func (p measuredPeer) judgePing() checks.Finding {
	if !p.wasPinged() {
		return p.judgeWithoutPing()
	}

	ping := *p.Ping
	switch {
	case ping.Received == 0:
		return p.judgeUnansweredPings()

	case ping.Received < ping.Sent:
		finding := pingCheck.Warn(p, p.name, "some pings to %s are being lost", p.name).
			Got("%s", p.from.describeLostPings(ping)).
			Want("a response to every ping").
			WithRemedy(measureLinkRemedy(p.Target.Address))
		if ping.Sent-ping.Received > 1 { // A single ping may be lost while the node's address is resolved.
			finding = markBadLink(finding, p.name)
		}
		return withPacketLossHeadline(finding)

	case !p.answersPromptly():
		maxRTT := formatMillis(time.Duration(maxRTTSetting.Value(p.from.scope)))
		warning := pingCheck.Warn(p, p.name, "the round-trip time to %s is %s, above the limit of %s",
			p.name, formatMillis(ping.Min), maxRTT).
			Got("%s", formatRoundTrips(ping)).
			Want("at most %s (%s)", maxRTT, maxRTTSetting.Key).
			WithRemedy(measureLinkRemedy(p.Target.Address))
		warning = headline.Mark(warning, "the network to the node is slow", "the network to the node is fast again")
		return fault.Slow.On(p.name).Mark(warning)
	}
	return pingCheck.Pass(p, p.name, "%s responds in %s", p.name, formatMillis(ping.Min)).
		Got("%s", formatRoundTrips(ping))
}

// judgeWithoutPing judges a peer that could not be pinged, from its trace and its ports.
// If no port responds either, this one failure explains the failures of all its ports.
func (p measuredPeer) judgeWithoutPing() checks.Finding {
	if p.answeredTrace() {
		return pingCheck.Pass(p, p.name,
			"%s responds to traceroute in %s (the current user is not allowed to ping)",
			p.name, formatMillis(lastHop(*p.Path).RTT))
	}
	signs := p.lifeSigns()
	if signs.silentPorts == 0 {
		return p.missingMeasurementFinding(pingCheck, p.PingError)
	}

	reason := errortext.Clause(p.ProbeError().String())
	if p.PingError != nil {
		reason = errortext.Clause(p.PingError.String())
	}
	finding := pingCheck.Fail(signs.basis, p.name,
		"%s is not responding on the %s tested (ping was skipped because %s)",
		p.name, checks.CountOf(signs.silentPorts, "port"), reason).
		Got("no response").
		Want("a response").
		WithRemedy(unreachableNodeRemedy(p.name, p.Target.Address))
	finding = headline.MarkSilentNode(fault.Silent.On(p.name).Mark(finding))
	return withRetirementHint(finding, p.from.nodeNamed(p.name).Node)
}

// judgeUnansweredPings judges a peer that answered no ping. That is only a warning if it responds to something else.
func (p measuredPeer) judgeUnansweredPings() checks.Finding {
	ping := *p.Ping
	address := p.Target.Address
	lost := p.from.describeLostPings(ping)
	blocker := pingBlocker(ping, p.from.self.Address, p.from.nodeNamed(p.name).Address)

	signs := p.lifeSigns()
	signOfLife := "it responds to traceroute"
	if signs.hasRespondingPort() {
		signOfLife = fmt.Sprintf("it responds on %s", signs.respondingPort)
	}

	var finding checks.Finding
	switch {
	case blocker.isOnSender() && signs.isAlive():
		finding = pingCheck.Warn(p, p.name,
			"this node cannot send pings to %s, although %s", p.name, signOfLife).
			WithRemedy(senderBlockRemedy(blocker, address))
	case blocker.isOnSender():
		finding = pingCheck.Fail(p, p.name, "this node cannot send packets to %s (%s)", p.name, ping.Stop).
			WithRemedy(senderBlockRemedy(blocker, address))
		if p.hasNoRoute() {
			finding = finding.CausedBy(checks.DefaultRouteRef(p.Vantage))
		}
	case signs.isAlive() && ping.Stop != "":
		finding = pingCheck.Warn(p, p.name,
			"pings to %s are rejected by %s (%s), although %s",
			p.name, p.from.icmpSenderName(ping.By), ping.Stop, signOfLife).
			WithRemedy(checks.Fixf("In the firewall on %s, allow ICMP to %s. Path MTU discovery also needs ICMP.",
				p.from.icmpSenderName(ping.By), address))
	case signs.isAlive():
		finding = pingCheck.Warn(p, p.name, "%s does not reply to pings, although %s", p.name, signOfLife).
			WithRemedy(allowPingRemedy().OnNode(p.name))
		if len(p.Ports) > 0 && signs.respondingPort.protocol != "tcp" { // No setting for pings would block TCP too.
			finding = finding.WithRemedy(checks.Fixf("Find the firewall rule that drops packets to %s.", p.name))
		}
	default:
		// pathEnd describes where the trace ended. It stays empty if the trace got the same ICMP error as the pings,
		// because the message then already names that router.
		var pathEnd checks.Text
		if p.Path != nil && p.Path.Stop != ping.Stop {
			pathEnd = checks.Textf(", and %s", describePathEnd(*p.Path))
		}
		finding = pingCheck.Fail(p, p.name, "%s is not responding (%s)%s", p.name, lost, pathEnd).
			WithRemedy(unreachableNodeRemedy(p.name, address))
		finding = headline.MarkSilentNode(fault.Silent.On(p.name).Mark(finding))
		finding = withRetirementHint(finding, p.from.nodeNamed(p.name).Node)
		if p.from.Phase == checks.Preinstall {
			finding = finding.CausedBy(fault.DisputedAddress.On(p.name).Ref())
		}
	}

	if p.Path != nil {
		finding = finding.WithEvidence("path", "%s", formatHops(*p.Path))
	}
	return finding.Got("%s", lost).Want("a response to every ping")
}

// judgePath judges the trace to the peer. For an unreachable peer, the ping finding also reports where the path ends.
func (p measuredPeer) judgePath() checks.Finding {
	if p.Path == nil {
		return p.missingMeasurementFinding(tracePathCheck, p.PathError, p.PingError)
	}

	path := *p.Path
	hops := checks.CountOf(len(path.Hops), "hop")
	var finding checks.Finding
	switch {
	case path.Reached:
		finding = tracePathCheck.Pass(p, p.name, "%s is %s away%s", p.name, hops, describeRouters(path))
	case p.answeredPing() && path.Stop == traceStopLoop:
		finding = tracePathCheck.Warn(p, p.name, "%s responds, but %s", p.name, describePathEnd(path)).
			WithRemedy(tracePathRemedy(p.Target.Address))
	case p.answeredPing():
		finding = tracePathCheck.Pass(p, p.name, "%s responds to ping, but only the first part of the path (%s) could be traced", p.name, hops)
	case p.lifeSigns().hasRespondingPort():
		return tracePathCheck.Skip(p, p.name,
			"%s responds on %s but not to traceroute, so its path cannot be traced to the end",
			p.name, p.lifeSigns().respondingPort)
	case !p.wasPinged() && path.Stop == traceStopNoReply:
		finding = tracePathCheck.Unknown(p, p.name,
			"%s does not respond to traceroute, and the current user is not allowed to ping", p.name)
	default:
		finding = tracePathCheck.Fail(p, p.name, "%s is unreachable, and %s", p.name, describePathEnd(path)).
			WithRemedy(tracePathRemedy(p.Target.Address))
	}
	if p.Target.Ask.Trace && finding.Status == checks.Pass {
		finding.Marks.Add(mark.HasRequestedEvidence)
	}
	return finding.WithEvidence("path", "%s", formatHops(path))
}

// judgeMTU judges the size of the largest packet that reaches the peer.
// The result is unknown if the setting policy.mtu is now larger than the largest size that the probe tried.
func (p measuredPeer) judgeMTU() checks.Finding {
	mtu := p.MTU
	minBytes := minMTUSetting.Value(p.from.scope)
	want := checks.Textf("%d bytes (%s)", minBytes, minMTUSetting.Key)

	switch {
	case mtu == nil && p.mayFilterTestPackets():
		finding := mtuCheck.Skip(p, p.name, "%s responds on its ports, but not to the packets that measure the MTU", p.name)
		finding.Marks.SetOmission(mark.Omission{Name: "the MTU", Reason: "ping and traceroute got no reply"})
		return finding

	case mtu == nil && (p.MTUError != nil || !p.wasPinged()):
		return p.missingMeasurementFinding(mtuCheck, p.MTUError, p.PingError)

	case mtu == nil:
		return mtuCheck.Unknown(p, p.name,
			"the MTU could not be measured because %s does not respond to ping or traceroute", p.name)

	case mtu.BlackHole:
		return p.judgeLargePacketLoss()

	case p.receivesFullSizePackets():
		return mtuCheck.Pass(p, p.name, "packets of %d bytes reach %s", mtu.Bytes, p.name)

	case mtu.Bytes >= p.Target.Ask.largestSize():
		return mtuCheck.Unknown(p, p.name,
			"packets of %d bytes reach %s, but larger ones were not tested", mtu.Bytes, p.name).
			Want("%s", want)
	}

	var message checks.Text
	var remedy checks.Remedy
	if mtu.Hop.IsValid() {
		message = checks.Textf(
			"the path MTU to %s drops to %d at router %s, below the expected %d", p.name, mtu.Bytes, mtu.Hop, minBytes)
		remedy = checks.Fixf("On %s, set the MTU of the interface toward %s to %d. If the smaller MTU is intended, "+
			"set policy.mtu to %d instead.", p.from.icmpSenderName(mtu.Hop), p.Target.Address, minBytes, mtu.Bytes)
	} else {
		message = checks.Textf("the interface used to reach %s has an MTU of %d instead of the expected %d",
			p.name, mtu.Bytes, minBytes)
		// No command raises the MTU, because a network that cannot carry larger packets would drop them silently.
		remedy = checks.Fixf("If an MTU of %d is intended, set policy.mtu to that value. Otherwise set the MTU to %d "+
			"on the interface that this command shows.", mtu.Bytes, minBytes).
			InspectHere("ip route get %s", p.Target.Address)
	}
	return mtuCheck.Warn(p, p.name, "%s", message).Got("%d bytes", mtu.Bytes).Want("%s", want).WithRemedy(remedy)
}

// judgeLargePacketLoss judges a peer to which large packets are dropped without an ICMP error.
func (p measuredPeer) judgeLargePacketLoss() checks.Finding {
	arrivedBytes := p.MTU.Bytes
	loss := p.from.largePacketLosses[trafficEdge{from: p.from.self.index, to: p.from.nodeNamed(p.name).index}]
	if loss.isDueToDestinationMTU() {
		return mtuCheck.Skip(p, p.name, "the interface of %s limits packets to %d bytes, and TCP adapts to that limit",
			p.name, loss.reverse.Bytes)
	}

	report := mtuCheck.Warn
	if loss.isFailure(arrivedBytes, minMTUSetting.Value(p.from.scope)) {
		report = mtuCheck.Fail
	}

	lowerMTU := checks.Fixf(`Use the same MTU on both nodes and on the switches between them, and allow ICMP `+
		`"fragmentation needed" in every firewall. As a workaround, set the MTU of this node's interface to %d.`, arrivedBytes).
		InspectHere("ip route get %s\nip link", p.Target.Address)
	finding := report(p, p.name, "packets to %s are silently dropped if they exceed %d bytes", p.name, arrivedBytes).
		Got("packet loss above %d bytes, with no ICMP error", arrivedBytes).
		Want("packets of %d bytes to arrive", p.Target.Ask.largestSize()).
		WithRemedy(lowerMTU)
	return markBadLink(finding, p.name)
}
