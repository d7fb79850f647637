package path

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"time"

	"carbonio-check/checks"
)

const (
	// maxTTL is the largest number of hops that a trace follows.
	maxTTL = 30
	// unknownTTL stands for a distance that the trace has not determined. It is larger than every real TTL.
	unknownTTL = maxTTL + 1

	// traceRounds is how often a trace sends a packet to a router that does not reply. The second packet is sent when
	// half of the trace's time has passed. It is needed because packets get lost, and because Linux sends each address
	// only one ICMP error a second after the first six (icmp_ratelimit). If the destination replies to the first round,
	// the trace ends without a second round.
	traceRounds = 2

	// maxUsualTargetTTL is the number of hops within which the destination of a trace usually lies. Packets with a
	// larger TTL are sent later, and only if needed. With thousands of traces at once, they would otherwise fill the
	// network interface's queue.
	maxUsualTargetTTL = 10
	// nearTargetReplyTimeout is how long a trace waits for a target within maxUsualTargetTTL before it probes larger
	// distances.
	nearTargetReplyTimeout = 50 * time.Millisecond

	// traceProbeBytes is the size of a probe including its headers, the same as traceroute's.
	traceProbeBytes = 60
)

// Trace returns the routers on the way to target. It sends the packets for the nearest hops all at once, and the
// packets for more distant hops a moment later. The trace ends as soon as one of these conditions holds:
//   - The target and every router before it have replied.
//   - The target has replied, and the silent routers have had 1.5 times the target's round-trip time to reply.
//   - ctx has ended.
func Trace(ctx context.Context, target netip.Addr) (checks.Path, error) {
	socket, err := openProbeSocket(ctx, target, false)
	if reason := routeFailureReason(err); reason != "" {
		return checks.Path{Stop: reason}, nil
	}
	if err != nil {
		return checks.Path{}, err
	}
	defer socket.close()

	trace := traceState{socket: socket, targetTTL: unknownTTL, rejectTTL: unknownTTL}
	err = trace.run()
	return trace.result(), ignoreTimeout(err)
}

// A traceState holds the probes that a trace has sent and the hops that it has found so far.
type traceState struct {
	socket *probeSocket
	// sentAt holds the time at which each probe was sent, by round and by TTL minus one.
	sentAt [traceRounds][maxTTL]time.Time
	// hops is indexed by TTL. A hop without an address has not replied yet.
	hops [maxTTL + 1]checks.Hop

	// targetTTL is the smallest TTL at which the target replied, or unknownTTL.
	targetTTL int
	// rejectTTL is the smallest TTL at which a router reported the target as unreachable, or unknownTTL.
	rejectTTL    int
	rejectReason string
	// lateHopDeadline is the time until which the trace waits for silent routers after the last hop has replied.
	lateHopDeadline time.Time
}

// run performs the trace, until the last hop is known or time is up. It sends up to three batches of packets: to the
// near hops, to the distant hops, and again to all hops that have not replied.
func (t *traceState) run() error {
	start := time.Now()
	deadline := t.socket.deadline()
	waves := []struct {
		round, firstTTL, lastTTL int
		waitUntil                time.Time
	}{
		{round: 0, firstTTL: 1, lastTTL: maxUsualTargetTTL, waitUntil: start.Add(nearTargetReplyTimeout)},
		{round: 0, firstTTL: maxUsualTargetTTL + 1, lastTTL: maxTTL, waitUntil: start.Add(deadline.Sub(start) / traceRounds)},
		{round: 1, firstTTL: 1, lastTTL: maxTTL, waitUntil: deadline},
	}

	var err error
	for _, wave := range waves {
		if err = t.sendProbes(wave.round, wave.firstTTL, wave.lastTTL); err != nil {
			return err
		}

		err = t.collectReplies(wave.waitUntil, deadline)
		if !errors.Is(err, os.ErrDeadlineExceeded) || t.isLastHopKnown() {
			return err
		}
	}
	return err
}

// sendProbes sends a probe for each TTL in the range whose hop has not replied yet.
func (t *traceState) sendProbes(round, firstTTL, lastTTL int) error {
	for ttl := firstTTL; ttl <= lastTTL && ttl < t.lastHopTTL(); ttl++ {
		if t.hasHopReplied(ttl) {
			continue
		}

		t.sentAt[round][ttl-1] = time.Now()
		port := firstProbePort + round*maxTTL + ttl - 1
		if err := t.socket.send(port, ttl, traceProbeBytes); err != nil {
			return err
		}
	}
	return nil
}

// collectReplies records replies until every hop has replied or the time waitUntil has passed. Once the last hop is
// known, the time limit changes to the earlier of t.lateHopDeadline and the parameter deadline.
func (t *traceState) collectReplies(waitUntil, deadline time.Time) error {
	for !t.haveAllHopsReplied() {
		if t.isLastHopKnown() {
			waitUntil = earlierOf(t.lateHopDeadline, deadline)
		}

		reply, err := t.socket.receive(waitUntil)
		if err != nil {
			return err
		}
		t.recordReply(reply, time.Now())
	}
	return nil
}

// lastHopTTL returns the TTL at which the path ends, at the target or at a rejecting router, or unknownTTL.
func (t *traceState) lastHopTTL() int {
	if t.hasReachedTarget() {
		return t.targetTTL
	}
	return t.rejectTTL
}

func (t *traceState) hasReachedTarget() bool { return t.targetTTL < unknownTTL }

func (t *traceState) isLastHopKnown() bool { return t.lastHopTTL() < unknownTTL }

func (t *traceState) hasHopReplied(ttl int) bool { return t.hops[ttl].Address.IsValid() }

func (t *traceState) haveAllHopsReplied() bool {
	for ttl := 1; ttl < t.lastHopTTL(); ttl++ {
		if !t.hasHopReplied(ttl) {
			return false
		}
	}
	return true
}

// recordReply stores the hop that sent a reply. It ignores duplicates, and messages that are not about this trace.
func (t *traceState) recordReply(reply ICMPMessage, now time.Time) {
	probeIndex := reply.Port - firstProbePort
	if reply.To != t.socket.target || probeIndex < 0 || probeIndex >= traceRounds*maxTTL || !reply.From.IsValid() {
		return
	}

	round, ttl := probeIndex/maxTTL, probeIndex%maxTTL+1
	sentAt := t.sentAt[round][ttl-1]
	if sentAt.IsZero() || t.hasHopReplied(ttl) {
		return
	}

	switch {
	case reply.From == t.socket.target:
		// The target normally sends "port unreachable", but any message from its own firewall also proves arrival.
		t.targetTTL = min(t.targetTTL, ttl)
	case reply.Type == icmpTypeUnreachable:
		t.recordRejection(reply, ttl)
	case reply.Type != icmpTypeTimeExceeded:
		return
	}

	rtt := roundTripTime(sentAt, reply.At)
	t.hops[ttl] = checks.Hop{Address: reply.From, RTT: rtt}
	if t.isLastHopKnown() && t.lateHopDeadline.IsZero() {
		t.lateHopDeadline = now.Add(rtt/2 + routerICMPDelay)
	}
}

// recordRejection notes that a router reported the target as unreachable, unless a nearer router already has.
func (t *traceState) recordRejection(reply ICMPMessage, ttl int) {
	if ttl >= t.rejectTTL {
		return
	}

	t.rejectTTL = ttl
	t.rejectReason = reply.Reason()
	if reply.Code == icmpCodePortUnreachable {
		// "Port unreachable" from another machine than the target is a firewall's REJECT.
		t.rejectReason = reasonProhibited
	}
}

// result returns the hops up to the end of the path, and the reason if the path does not reach the target.
func (t *traceState) result() checks.Path {
	var hops []checks.Hop
	for ttl := 1; ttl <= min(t.lastHopTTL(), maxTTL); ttl++ {
		hop := t.hops[ttl]
		hop.TTL = ttl
		hops = append(hops, hop)
	}
	if t.hasReachedTarget() {
		return checks.Path{Hops: hops, Reached: true}
	}

	hops = trimTrailingHops(hops, t.socket.source)
	if t.rejectReason != "" {
		return checks.Path{Hops: hops, Stop: t.rejectReason}
	}
	if count := hopsUntilLoop(hops); count > 0 {
		return checks.Path{Hops: hops[:count], Stop: "loop"}
	}
	return checks.Path{Hops: hops, Stop: "no reply"}
}

// trimTrailingHops removes the uninformative hops from the end of a path that does not reach its target:
//
//   - silent hops;
//   - a router that appears twice, because it sent both "time exceeded" and "unreachable";
//   - this machine itself, whose kernel replies when no neighbour answers the ARP request for the next hop.
func trimTrailingHops(hops []checks.Hop, source netip.Addr) []checks.Hop {
	for len(hops) > 0 {
		last := len(hops) - 1
		address := hops[last].Address
		isRepeated := last > 0 && address == hops[last-1].Address
		if address.IsValid() && address != source && !isRepeated {
			break
		}
		hops = hops[:last]
	}
	return hops
}

// hopsUntilLoop returns the number of hops after which the path has visited one router three times,
// or 0 if it never does. Two visits are no proof of a loop, because they also occur when two routes share the load.
func hopsUntilLoop(hops []checks.Hop) int {
	visits := map[netip.Addr]int{}
	var previous netip.Addr

	for i, hop := range hops {
		if !hop.Address.IsValid() || hop.Address == previous {
			continue
		}

		previous = hop.Address
		visits[hop.Address]++
		if visits[hop.Address] == 3 {
			return i + 1
		}
	}
	return 0
}
