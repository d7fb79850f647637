package clock

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/x/xslices"
)

// judgeOffset measures the node's clock against the nearest of the time servers that agree with each other.
func (l offsetLimits) judgeOffset(node nodeClock) checks.Finding {
	if len(node.trusted) == 0 {
		return l.judgeOffsetWithoutMajority(node)
	}

	nearest := slices.MinFunc(node.trusted, func(a, b timeServerResult) int {
		return cmp.Compare(a.Best.Delay, b.Best.Delay)
	})
	reply := nearest.Best
	basis := checks.Combine(node.trusted...)
	description := formatOffset(reply.Offset)

	// The request and the reply may take unequal times, so the offset is accurate only to half the round trip.
	uncertainty := reply.Delay / 2
	minOffset := reply.Offset.Abs() - uncertainty
	measured := measuredOffset{reply.Offset, uncertainty}
	if roundDuration(reply.Offset) == 0 {
		description = measured.describe() // The words for no offset claim an accuracy, which the round trip limits.
	}

	var finding checks.Finding
	limit := l.warn
	switch {
	case minOffset > l.fail:
		finding = offsetCheck.Fail(basis, node.name, "the clock is %s, which exceeds the limit of %s",
			description, amount.Period(l.fail))
		finding = headline.Mark(finding, "the clock is far off", "the clock is correct again")
		limit = l.fail
	case minOffset > l.warn:
		finding = offsetCheck.Warn(basis, node.name, "the clock is %s, which exceeds the limit of %s",
			description, amount.Period(l.warn))
	case reply.Offset.Abs() > l.warn:
		return offsetCheck.Unknown(basis, node.name,
			"%s took %v to respond, which is too slow for an accurate measurement",
			nearest.Node(), roundDuration(reply.Delay)).
			Got("a clock that is %s, with an uncertainty of %v", description, roundDuration(uncertainty))
	default:
		finding = offsetCheck.Pass(basis, node.name, "the clock is %s according to %s", measured.describe(), nearest.Node())
	}

	if finding.Status != checks.Pass {
		finding = finding.WithRemedy(node.stepClockRemedy())
	}
	return summary.With(finding, measured).WithMeasurement(offsetMetric, -reply.Offset.Seconds()).
		Got("a clock that is %s according to %s (round-trip time %v)", description, nearest.Node(), roundDuration(reply.Delay)).
		Want("within %s", limit)
}

// judgeOffsetWithoutMajority judges the clock of a node whose time servers disagree or are all unusable.
func (l offsetLimits) judgeOffsetWithoutMajority(node nodeClock) checks.Finding {
	var offsets []time.Duration
	var readings []checks.Text
	for _, server := range xslices.Filter(node.servers, timeServerResult.isUsable) {
		offsets = append(offsets, server.Best.Offset.Abs())
		readings = append(readings, checks.Textf("%s according to %s", formatOffset(server.Best.Offset), server.Node()))
	}

	refclocks := strings.Join(node.machine.Config.Refclocks, ", ")
	basis := checks.Combine(node.servers...)
	switch {
	case len(node.servers) == 0 && refclocks != "":
		return offsetCheck.Skip(node.basis, node.name,
			"the clock is synchronized to %s, and no time server is configured for comparison", refclocks)
	case len(readings) == 0 && node.usesHostClock() && node.isSynchronized():
		// Such a container needs no access to a time server.
		return offsetCheck.Skip(node.basis, node.name,
			"this container (%s) uses the synchronized clock of its host, and no time server responded for comparison",
			node.machine.Container).
			Got("%s", describeFailures(node.servers))
	case len(readings) == 0:
		return judgeFailedQueries(node)
	case slices.Min(offsets) > l.fail:
		return offsetCheck.Fail(basis, node.name, "the time servers disagree, and the clock is wrong according to all of them").
			Got("a clock that is %s", checks.JoinTexts(readings, " and ")).
			Want("within %s", l.fail).
			WithRemedy(node.stepClockRemedy())
	case slices.Max(offsets) <= l.warn:
		return offsetCheck.Pass(basis, node.name, "the clock is within %s of every time server", l.warn).
			Got("a clock that is %s", checks.JoinTexts(readings, " and "))
	}

	return offsetCheck.Warn(basis, node.name, "the clock could not be checked because the time servers disagree").
		Got("a clock that is %s", checks.JoinTexts(readings, " and ")).
		WithRemedy(checks.Fixf("Configure at least three time servers, so that the time service can detect and ignore one that is wrong."))
}

// judgeFailedQueries returns the finding for a node that got no usable time. It lists each server with its error,
// because clock.sources does so only for the servers that the node's time service uses.
func judgeFailedQueries(node nodeClock) checks.Finding {
	finding := offsetCheck.Unknown(node.basis, node.name, "the clock could not be checked because no time server returned a usable time").
		CausedBy(lookupCauses(node.name)...).
		CausedBy(node.firewallCauses()...)
	if len(node.servers) == 0 {
		return finding
	}

	finding = finding.Got("%s", describeFailures(node.servers))
	if !slices.ContainsFunc(node.servers, timeServerResult.wasQueried) {
		// The queries failed on this machine, so another server would not help.
		return finding
	}

	place := "the setting policy.ntp_servers"
	if node.queriesOwnServers() && !node.machine.Config.HasBuiltInServers {
		place = node.timeSourcesFilePath()
	}
	return finding.WithRemedy(checks.Fixf("Name a working time server in %s. The node must be able to resolve its name, "+
		"and to reach it on 123/udp.", place))
}

func describeFailures(servers []timeServerResult) checks.TextLines {
	return xslices.Map(servers, timeServerResult.describeFailure)
}

// wasQueried reports whether the probe got a result for the server, or waited for one until its deadline.
func (s timeServerResult) wasQueried() bool {
	_, hasData := s.Data()
	return hasData || s.ProbeError().Code == checks.CodeTimeout
}

// hasAccurateClock reports whether the node's clock agrees with its trusted time servers.
func (l offsetLimits) hasAccurateClock(node nodeClock) bool {
	return len(node.trusted) > 0 && node.trusted[0].Best.Offset.Abs() <= l.warn
}

// reliesOnUnconfirmedServer reports whether the node has only one trusted time server, and no other node confirms that
// server's time. A second node confirms the time if its own clock, or another of its time servers, agrees with that
// server. The result is false if no other node has a trusted time server, because no confirmation is then possible.
func (l offsetLimits) reliesOnUnconfirmedServer(node nodeClock, nodes []nodeClock) bool {
	witnesses := xslices.Filter(nodes, func(other nodeClock) bool {
		return other.name != node.name && len(other.trusted) > 0
	})
	if len(node.trusted) != 1 || len(witnesses) == 0 {
		return false
	}

	confirms := func(witness nodeClock) bool {
		accurate := l.hasAccurateClock(witness)
		if accurate && witness.isTimeServerOf(node) {
			return true
		}
		trustsSameServer := slices.ContainsFunc(witness.trusted, node.trusted[0].isSameServer)
		return trustsSameServer && (accurate || len(witness.trusted) > 1)
	}
	return !slices.ContainsFunc(witnesses, confirms)
}

// withCrossCheckRemedy rewrites a finding about a clock that differs from its only time server. Either the clock or the
// server may be wrong, and setting a correct clock from a wrong server would do harm. So the new remedy first compares
// the clock with a second time source.
func (l offsetLimits) withCrossCheckRemedy(finding checks.Finding, node nodeClock, nodes []nodeClock) checks.Finding {
	server := node.trusted[0]
	finding.Message = checks.Textf("the clock and its only time server, %s, are %v apart, and either one may be wrong",
		server.Node(), amount.Period(roundDuration(server.Best.Offset.Abs())))

	compare := checks.Fixf("Compare the clock with a reliable time source.").InspectHere("date -u")
	if i := slices.IndexFunc(nodes, l.hasAccurateClock); i >= 0 {
		otherServer := nodes[i].trusted[0].Node()
		finding = finding.WithEvidence("others", "%s agrees with another server, %s", nodes[i].name, otherServer)

		if node.timeService() == "chronyd" && node.isTimeServiceRunning() && isPlainServerName(otherServer) {
			compare = checks.Fixf("Compare the clock with %s. This command does not change the clock.", otherServer).
				InspectHere("chronyd -Q 'server %s iburst'", otherServer)
		}
	}

	return finding.WithRemedy(compare.Then(
		checks.Fixf("If the clock is correct, fix the time server, or replace it in %s.", node.timeSourcesFilePath()),
		checks.Fixf("Only if the clock is wrong, %srun the following command without the leading #.", node.stopCarbonioClause()).
			RunHere("# %s", node.stepClockCommand()),
	))
}

// isSameServer reports whether two usable results come from the same time server, by name or by address.
// Equal loopback addresses do not count, because they denote a different machine on each node.
func (s timeServerResult) isSameServer(other timeServerResult) bool {
	return s.Node() == other.Node() || s.Best.Address == other.Best.Address && s.replyIP().IsGlobalUnicast()
}

func (s timeServerResult) replyIP() netip.Addr {
	address, _ := netip.ParseAddrPort(s.Best.Address)
	return address.Addr()
}

// isTimeServerOf reports whether n is one of the client's trusted time servers.
func (n nodeClock) isTimeServerOf(client nodeClock) bool {
	return slices.ContainsFunc(client.trusted, func(server timeServerResult) bool {
		return strings.EqualFold(server.Node(), n.name) || n.address.IsValid() && server.replyIP() == n.address
	})
}

// formatOffset returns a phrase such as "3s slow". The offset is the correction that must be added to the clock.
func formatOffset(offset time.Duration) checks.Amount {
	magnitude := roundDuration(offset.Abs())
	switch {
	case magnitude == 0:
		return "accurate to 0.1ms"
	case offset > 0:
		return checks.Amount(fmt.Sprintf("%v slow", amount.Period(magnitude)))
	}
	return checks.Amount(fmt.Sprintf("%v fast", amount.Period(magnitude)))
}

// smallestShownOffset is the resolution of the durations in messages.
const smallestShownOffset = 100 * time.Microsecond

// roundDuration returns the duration rounded to about three significant digits, for use in messages.
func roundDuration(d time.Duration) time.Duration {
	switch {
	case d.Abs() >= time.Second:
		return d.Round(10 * time.Millisecond)
	case d.Abs() >= 10*time.Millisecond:
		return d.Round(time.Millisecond)
	}
	return d.Round(smallestShownOffset)
}
