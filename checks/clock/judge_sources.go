package clock

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/xslices"
)

// judgeTimeSources returns one finding for the node's time sources as a whole, and one for each server with a problem.
// If the configuration is broken or every server is unusable, it returns only the finding for the node.
func judgeTimeSources(node nodeClock) []checks.Finding {
	serverFindings, usable, reasons := judgeEachServer(node)
	config := node.machine.Config

	summary := judgeSourcesOverall(node, usable, len(reasons))
	if summary.Status == checks.Pass && config.SuspectLine != "" {
		summary = node.judgeUnverifiedConfigLine()
	}

	hasMachineData := node.machineErr == ""
	configApplies := hasMachineData && !node.usesHostClock()
	switch {
	case configApplies && config.FlawedFile != "":
		return []checks.Finding{node.judgeEncodingProblem(len(reasons) < len(node.servers))}
	case configApplies && config.hasErrors():
		return []checks.Finding{node.judgeConfigErrors()}
	case hasMachineData && (node.usesHostClock() || !node.queriesOwnServers()):
		// The node uses its container host's clock, or has no time server configured. So the problems of the individual
		// servers that were queried do not affect it, and are not reported.
		return []checks.Finding{summary}
	case len(reasons) > 0 && len(reasons) == len(node.servers):
		summary = summary.Got("%s", reasons).Want("at least one response")
		if xslices.All(node.servers, func(server timeServerResult) bool { return server.ResolveErr != "" }) {
			summary = summary.CausedBy(checks.ResolversRef(node.name)).
				WithRemedy(node.unusableServerRemedy(node.servers[0]))
		}
		if xslices.All(node.servers, timeServerResult.mayNeedDefaultRoute) {
			summary = summary.CausedBy(checks.DefaultRouteRef(node.name))
		}
		summary = summary.CausedBy(node.firewallCauses()...)
		return []checks.Finding{summary}
	}
	return append([]checks.Finding{summary}, serverFindings...)
}

// judgeEachServer returns a finding for each time server with a problem, the names of the usable servers,
// and one line for each unusable server that gives the reason.
func judgeEachServer(node nodeClock) (findings []checks.Finding, usable []string, reasons checks.TextLines) {
	for _, server := range node.servers {
		name := server.Node()
		_, ok := server.Data()
		reason := server.unusableReason()

		switch {
		case !ok:
			findings = append(findings, timeSourcesCheck.UnknownFromProbe(server, name).CausedBy(lookupCauses(node.name)...))
		case reason.String() != "":
			problem := checks.Textf("is unusable because %s", reason)
			if server.ResolveErr == "" && server.Best == nil {
				problem = checks.Textf("%s", dial.Describe(server.Contact))
			}
			findings = append(findings, timeSourcesCheck.Warn(server, name, "the time server %s %s", name, problem).
				WithRemedy(node.unusableServerRemedy(server)))
			reasons = append(reasons, server.describeFailure())
		default:
			usable = append(usable, name)
		}
	}

	for _, server := range node.outliers {
		name := server.Node()
		remedy := checks.Fixf("Replace the time server %s in %s, or correct that server's clock.", name, node.timeSourcesFilePath())
		findings = append(findings, timeSourcesCheck.Warn(server, name,
			"%s disagrees with most of the other time servers", name).
			Got("a clock that is %s according to %s", formatOffset(server.Best.Offset), name).
			WithRemedy(remedy))
	}
	return findings, usable, reasons
}

// judgeSourcesOverall returns the finding on whether the node has at least one working time source.
func judgeSourcesOverall(node nodeClock, usable []string, unusableCount int) checks.Finding {
	config := node.machine.Config
	refclocks := strings.Join(config.Refclocks, ", ")

	switch {
	case node.machineErr != "":
		return timeSourcesCheck.CouldNotCheck(node.basis, node.name, "%s", errortext.Clause(node.machineErr))
	case node.usesHostClock():
		return timeSourcesCheck.Skip(node.basis, node.name,
			"this container (%s) uses the clock of its host, so the time servers must be configured on the host",
			node.machine.Container)
	case config.ReadErr.Code != "":
		return timeSourcesCheck.CouldNotCheck(node.basis, node.name, "%s", config.ReadErr)

	case len(config.Servers) == 0 && refclocks != "":
		return timeSourcesCheck.Pass(node.basis, node.name,
			"the clock is synchronized to %s, a local reference clock configured in %s", refclocks, config.File)
	case len(config.Servers) == 0 && config.Denied:
		return timeSourcesCheck.Unknown(node.basis, node.name,
			"this user cannot read the configuration of %s", config.Service)
	case len(config.Servers) == 0:
		return timeSourcesCheck.Warn(node.basis, node.name, "no time server is configured").
			Got("no server in chrony.conf, ntp.conf or timesyncd.conf, and none from DHCP").
			Want("at least one time server").
			WithRemedy(node.addServerRemedy())
	case !node.queriesOwnServers():
		return judgeBuiltInServers(node, usable)

	case len(usable) > 0:
		basis := checks.Combine(node.basis, checks.Combine(node.servers...).AcceptPartial())
		if len(node.servers) == 1 {
			return timeSourcesCheck.Pass(basis, node.name, "the time server %s responded", usable[0])
		}
		return timeSourcesCheck.Pass(basis, node.name,
			"%d of %s responded (%s)", len(usable), checks.CountOf(len(node.servers), "time server"),
			strings.Join(usable, ", "))
	case unusableCount < len(node.servers), len(node.servers) == 0:
		return timeSourcesCheck.Unknown(node.basis, node.name,
			"could not determine whether any time server in %s is responding", config.File).
			CausedBy(lookupCauses(node.name)...)
	case refclocks != "":
		return timeSourcesCheck.Warn(node.basis, node.name,
			"no time server is responding, so the clock is synchronized only to %s", refclocks).
			WithRemedy(node.addServerRemedy())
	}

	return timeSourcesCheck.Fail(node.basis, node.name, "no time server in %s is usable (tried %s)",
		config.File, english.List(cluster.NodeNames(node.servers))).
		WithRemedy(node.addServerRemedy())
}

// judgeBuiltInServers returns the finding for a node whose built-in time servers were not queried. The replies of the
// servers in policy.ntp_servers prove nothing about them, so only the state of the clock shows whether they work.
func judgeBuiltInServers(node nodeClock, usable []string) checks.Finding {
	config := node.machine.Config
	if node.isSynchronized() {
		return timeSourcesCheck.Skip(node.basis, node.name,
			"%s has only its built-in time servers, which are not queried if policy.ntp_servers is set", config.Service)
	}

	remedy := checks.Fixf("Configure a working time server in %s.", node.timeSourcesFilePath())
	if i := slices.IndexFunc(usable, isPlainServerName); i >= 0 {
		remedy = node.withServerAdded(checks.Fixf("Add the time server %s from policy.ntp_servers.", usable[i]), usable[i])
	}
	return timeSourcesCheck.Warn(node.basis, node.name, "no time server is configured, so %s has only its built-in ones", config.Service).
		Got("%s", strings.Join(xslices.Map(config.Servers, timeServer.String), ", ")).
		Want("the time servers in policy.ntp_servers").
		WithRemedy(remedy)
}

// lookupCauses returns the findings that can explain why the lookup of a time server's name did not finish.
func lookupCauses(node string) []checks.FindingRef {
	return []checks.FindingRef{checks.ResolversRef(node), checks.DefaultRouteRef(node)}
}

// firewallCauses returns the finding that a firewall lets nothing out, if that can be why no time server is usable.
func (n nodeClock) firewallCauses() []checks.FindingRef {
	if len(n.servers) == 0 || !xslices.All(n.servers, timeServerResult.mayBeBlocked) {
		return nil
	}
	return []checks.FindingRef{fault.NoWayOut.On(n.name).Ref()}
}

// mayBeBlocked reports whether the server gave no reply, and may be on the Internet.
func (s timeServerResult) mayBeBlocked() bool {
	address, err := netip.ParseAddr(s.Node())
	return s.Best == nil && (err != nil || !address.IsPrivate() && !address.IsLoopback())
}

// hasErrors reports whether the time service rejects its configuration or ignores part of it.
func (c *timeServiceConfig) hasErrors() bool {
	return c.SyntaxError != "" || len(c.MissingDevices) > 0 || len(c.IgnoredLines) > 0
}

// judgeConfigErrors returns the finding for a configuration with a syntax error, a missing device or ignored lines.
func (n nodeClock) judgeConfigErrors() checks.Finding {
	config := n.machine.Config
	missing := strings.Join(config.MissingDevices, ", ")

	verdict, consequence := timeSourcesCheck.Fail, "cannot start"
	if slices.Contains(n.machine.Services, config.Service) {
		verdict, consequence = timeSourcesCheck.Warn, "will fail to restart"
	}

	switch {
	case config.SyntaxError != "":
		return verdict(n.basis, n.name, "%s %s because its configuration is invalid", config.Service, consequence).
			Got("%s", config.SyntaxError).
			WithRemedy(n.correctSyntaxRemedy())
	case len(config.MissingDevices) > 0 && config.NoDevices:
		return timeSourcesCheck.Unknown(n.basis, n.name,
			"could not check whether the device %s in %s exists, because this root directory has no device files",
			missing, config.File)
	case len(config.MissingDevices) > 0:
		return verdict(n.basis, n.name, "%s %s because its reference clock %s does not exist", config.Service, consequence,
			missing).
			Got("%s in %s", strings.Join(config.Refclocks, ", "), config.File).
			Want("an existing PTP or PPS device, or time servers").
			WithRemedy(n.replaceMissingRefclocksRemedy())
	}

	return timeSourcesCheck.Warn(n.basis, n.name,
		"%s %s outside the [Time] section and therefore ignored",
		english.List(config.IgnoredLines), english.ByCount(len(config.IgnoredLines), "is", "are")).
		Got("time servers before [Time] or in another section").
		Want("time servers in the [Time] section").
		WithRemedy(n.addTimeSectionRemedy())
}

// judgeEncodingProblem returns the finding for a configuration file with an invisible or look-alike character.
// The finding is only a warning if the service can run and may still have a working time source.
func (n nodeClock) judgeEncodingProblem(serverMayRespond bool) checks.Finding {
	config := n.machine.Config

	verdict := timeSourcesCheck.Fail
	canRun := config.SyntaxError == "" || slices.Contains(n.machine.Services, config.Service)
	if canRun && (serverMayRespond || len(config.Refclocks) > 0) {
		verdict = timeSourcesCheck.Warn
	}

	finding := verdict(n.basis, n.name, "%s", config.Flaw.DescribeMisreading(config.FlawedFile, config.Service))
	if config.SyntaxError != "" {
		finding = finding.Got("%s rejects the file: %s", config.Service, config.SyntaxError)
	}

	repair := fix.RepairEncoding{Path: config.FlawedFile, Problem: config.Flaw}
	return finding.WithRemedy(repair.Advice().Automate(repair).Then(n.restartServiceRemedy()))
}

// judgeUnverifiedConfigLine returns a finding with the status unknown for a line of chrony.conf that may be invalid.
// The finding replaces a pass if chronyd could not be run to validate the line.
func (n nodeClock) judgeUnverifiedConfigLine() checks.Finding {
	_, file := n.serviceUnitAndFile()
	remedy := checks.Fixf("Validate the chronyd configuration. The command prints nothing if the file is valid.").
		InspectHere("chronyd -p -f %s >/dev/null", file)

	return timeSourcesCheck.Unknown(n.basis, n.name,
		"%s may be invalid, but chronyd could not be run to validate it", n.machine.Config.SuspectLine).
		Want("a chrony.conf(5) directive without a trailing comment").
		WithRemedy(remedy)
}

// mayNeedDefaultRoute reports whether a missing route or a dead gateway can be the reason why the server is unusable.
func (s timeServerResult) mayNeedDefaultRoute() bool {
	return s.Best == nil && s.Contact.State != peer.Refused
}

// describeFailure returns the name of a server that is not usable, followed by the reason.
func (s timeServerResult) describeFailure() checks.Text {
	if _, hasData := s.Data(); !hasData {
		return checks.Textf("%s, which could not be queried because %s", s.Node(), errortext.Clause(s.ProbeError().String()))
	}
	return checks.Textf("%s, which is unusable because %s", s.Node(), s.unusableReason())
}

// unusableReason returns why the time server cannot be used, or an empty text if it can.
func (s timeServerResult) unusableReason() checks.Text {
	reply := s.Best

	switch {
	case s.ResolveErr != "":
		return checks.Textf("its name does not resolve%s", errortext.LookupSuffix(s.ResolveErr))
	case reply == nil:
		return checks.Textf("it %s", s.Contact)
	case reply.Stratum == 0:
		return checks.Textf("it is refusing requests (kiss-o'-death code %q)", reply.Kiss)
	case reply.Stratum >= 16 || reply.Leap == 3:
		return checks.Textf("its own clock is not synchronized (stratum %d, leap indicator %d)", reply.Stratum, reply.Leap)
	case reply.FailedTest == rejectReasonNegativeDelay:
		return checks.Textf("its timestamps show a processing time longer than the whole round trip")
	case reply.FailedTest == rejectReasonBeforeReferenceTime:
		return checks.Textf("the time in its reply is earlier than its last synchronization")
	case reply.RootDistance >= s.maxDistance:
		return checks.Textf("its own time may be off by %v", roundDuration(reply.RootDistance))
	case reply.FailedTest != "":
		return checks.Textf("its reply fails an NTP sanity test (%s)", reply.FailedTest)
	}
	return checks.Text{}
}
