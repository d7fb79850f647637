package network

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
)

// These are two values of checks.Path.Stop, which gives the reason why a traceroute ended before its destination.
const (
	traceStopNoReply = "no reply"
	traceStopLoop    = "loop"
)

// unknownConnectionStateFormat is the message for a recorded connection state that this version never writes.
const unknownConnectionStateFormat = "the connection result %q is unknown, so the data file was edited or " +
	"comes from a newer version"

// describePathEnd returns where and why a traceroute ended before it reached its destination.
func describePathEnd(path checks.Path) checks.Text {
	reason := ""
	if path.Stop != "" && path.Stop != traceStopNoReply {
		reason = " (" + path.Stop + ")"
	}

	last := lastHop(path)
	switch {
	case path.Stop == traceStopLoop && len(path.Hops) > 1:
		return checks.Textf("packets are looping between %s and %s", path.Hops[len(path.Hops)-2].Address, last.Address)
	case last.Address.IsValid():
		return checks.Textf("traceroute stops after hop %d at %s%s", last.TTL, last.Address, reason)
	case path.Stop == traceStopLoop:
		return checks.Textf("packets are caught in a routing loop")
	case reason != "":
		return checks.Textf("traceroute fails before the first hop%s", reason)
	}
	return checks.Textf("traceroute gets no replies")
}

// formatHops returns one line for each hop of a trace, like tracepath, and a last line with how the trace ended.
func formatHops(path checks.Path) checks.TextLines {
	var lines checks.TextLines
	for _, hop := range path.Hops {
		reply := checks.Textf("*")
		if hop.Address.IsValid() {
			reply = checks.Textf("%s  %s", hop.Address, formatMillis(hop.RTT))
		}
		lines = append(lines, checks.Textf("%2d  %s", hop.TTL, reply))
	}
	return append(lines, describeTraceStop(path.Stop))
}

// describeTraceStop returns how a trace ended, given the value of checks.Path.Stop.
func describeTraceStop(stop string) checks.Text {
	switch stop {
	case "":
		return checks.Textf("the trace reached its destination")
	case traceStopNoReply:
		return checks.Textf("the trace ended without a reply")
	case traceStopLoop:
		return checks.Textf("the trace ended in a routing loop")
	}
	return checks.Textf("the trace ended with the error \"%s\"", stop)
}

// lastHop returns the last hop of a trace, or the zero value if it has none.
func lastHop(path checks.Path) checks.Hop {
	if len(path.Hops) == 0 {
		return checks.Hop{}
	}
	return path.Hops[len(path.Hops)-1]
}

// describeLostPings returns how many pings were lost, with the ICMP error and its sender if there was one.
func (p *platformIndex) describeLostPings(ping checks.Echo) checks.Text {
	lost := checks.Textf("%d of %d pings lost", ping.Sent-ping.Received, ping.Sent)
	switch {
	case ping.Stop == "":
		return lost
	case !ping.By.IsValid():
		return checks.Textf("%s; this node's kernel reports \"%s\"", lost, ping.Stop)
	}
	return checks.Textf("%s; %s reports \"%s\"", lost, p.icmpSenderName(ping.By), ping.Stop)
}

func formatRoundTrips(ping checks.Echo) checks.Text {
	return checks.Textf("an average of %s, ranging from %s to %s", formatMillis(ping.Avg), formatMillis(ping.Min), formatMillis(ping.Max))
}

func formatMillis(duration time.Duration) checks.Amount {
	return checks.Amount(checks.FormatNumber(float64(duration)/float64(time.Millisecond), 3) + " ms")
}

// describeRouters returns a suffix such as ", through 10.0.0.1" for a path that has reached its end.
func describeRouters(path checks.Path) string {
	var routers []string
	for i, hop := range path.Hops {
		if hop.Address.IsValid() && i < len(path.Hops)-1 {
			routers = append(routers, hop.Address.String())
		}
	}

	if len(routers) == 0 {
		return ""
	}
	return ", through " + english.List(routers)
}
