package path

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"time"

	"carbonio-check/checks"
)

// ErrNoReply means that [DiscoverMTU] got no reply to a probe of any size.
var ErrNoReply = errors.New("the other node does not reply to UDP test packets")

const (
	// universallySafePacketBytes is a packet size that every healthy path carries.
	universallySafePacketBytes = 1280
	// minMTU is the smallest valid MTU (RFC 791). A router that reports a smaller one is ignored.
	minMTU = 68
	// maxPacketBytes is the largest size of an IPv4 packet.
	maxPacketBytes = 1<<16 - 1

	// maxMTUReductions limits how often the search lowers its estimate because of a router's reply.
	maxMTUReductions = 8
	// blackHoleProbes is how often a large packet that has vanished is sent again. On a link that loses 30 % in each
	// direction, all of them are lost in one of 800 searches. A black hole returns no ICMP error, so they cost none.
	blackHoleProbes = 10
	// mtuProbeTTL is the TTL of the MTU probes, which is large enough for them to reach the target.
	mtuProbeTTL = 64
)

// commonMTUs are the usual MTUs above universallySafePacketBytes: those of Ethernet, and of links with a tunnel, PPPoE,
// VXLAN or WireGuard.
var commonMTUs = []int{1500, 1450, 1400}

// DiscoverMTU returns the size of the largest packet, up to limit bytes, that reaches target without fragmentation.
//
// On a healthy path it sends only two UDP packets, and takes one round trip. It sends so few because the target answers
// each packet with an ICMP error, and Linux limits those to six at once and then one a second (icmp_ratelimit). The
// checks of UDP ports depend on the same limited ICMP errors.
func DiscoverMTU(ctx context.Context, target netip.Addr, limit int) (checks.MTU, error) {
	socket, err := openProbeSocket(ctx, target, true)
	if err != nil {
		return checks.MTU{}, err
	}
	defer socket.close()

	search := mtuSearch{socket: socket, nextPort: firstProbePort + traceRounds*maxTTL, sizeByPort: map[int]int{}}
	return search.run(min(max(limit, minMTU), maxPacketBytes))
}

// An mtuSearch sends probes of several sizes, each to its own port.
type mtuSearch struct {
	socket   *probeSocket
	nextPort int
	// sizeByPort holds the size of the probe that was sent to each port.
	sizeByPort map[int]int
}

// A mtuBurstResult summarises the replies to a burst of probes.
type mtuBurstResult struct {
	// largestArrived is the size of the largest probe that reached the target, or 0 if none did.
	largestArrived int
	// reportedMTU is the MTU from a "fragmentation needed" message, or 0 if there was no such message.
	reportedMTU int
	// reportedBy is the router that sent reportedMTU. It is the zero value for this machine's own interface.
	reportedBy netip.Addr
}

// run starts with an estimate of limit bytes, and lowers it until a probe of that size arrives.
func (s *mtuSearch) run(limit int) (checks.MTU, error) {
	estimate := checks.MTU{Bytes: limit}

	for range maxMTUReductions {
		sizes := []int{estimate.Bytes, min(universallySafePacketBytes, estimate.Bytes)}
		burst, err := s.sendBurst(slices.Compact(sizes)...)
		switch {
		case err != nil:
			return checks.MTU{}, err
		case burst.largestArrived == estimate.Bytes:
			return estimate, nil
		case burst.reportedMTU > 0:
			estimate = checks.MTU{Bytes: burst.reportedMTU, Hop: burst.reportedBy}
		case burst.largestArrived > 0:
			return s.confirmBlackHole(estimate, burst.largestArrived)
		case estimate.Bytes < limit:
			// No packet reached the target, but an earlier "fragmentation needed" message reported an MTU. Use that
			// MTU.
			return estimate, nil
		default:
			return checks.MTU{}, ErrNoReply
		}
	}
	return estimate, nil
}

// confirmBlackHole tests whether the path silently drops large packets. It is called after a small packet arrived and a
// large packet vanished without an ICMP message. That loss may have been chance, so the large packet is sent again.
// Packets of common smaller sizes are sent too, to find the largest size that arrives.
func (s *mtuSearch) confirmBlackHole(estimate checks.MTU, largestArrived int) (checks.MTU, error) {
	sizes := slices.Repeat([]int{estimate.Bytes}, blackHoleProbes)
	for _, size := range commonMTUs {
		if size < estimate.Bytes && size > largestArrived {
			sizes = append(sizes, size)
		}
	}

	burst, err := s.sendBurst(sizes...)
	switch {
	case err != nil:
		return checks.MTU{}, err
	case burst.largestArrived == estimate.Bytes:
		return estimate, nil
	case burst.reportedMTU > 0:
		return checks.MTU{Bytes: burst.reportedMTU, Hop: burst.reportedBy}, nil
	}
	return checks.MTU{Bytes: max(largestArrived, burst.largestArrived), BlackHole: true}, nil
}

// sendBurst sends one UDP packet of each size, and returns a summary of the replies. The sizes must be in descending
// order. It waits until the largest packet has arrived or a router has reported an MTU, but at most for half of the
// remaining time. Once a smaller packet has arrived, it waits only about twice that packet's round-trip time.
func (s *mtuSearch) sendBurst(sizes ...int) (mtuBurstResult, error) {
	var burst mtuBurstResult
	largestSent := sizes[0]
	start := time.Now()
	waitUntil := start.Add(time.Until(s.socket.deadline()) / 2)

	for _, size := range sizes {
		s.sizeByPort[s.nextPort] = size
		if err := s.socket.send(s.nextPort, mtuProbeTTL, size); err != nil {
			return burst, err
		}
		s.nextPort++
	}

	for burst.largestArrived < largestSent && burst.reportedMTU == 0 {
		reply, err := s.socket.receive(waitUntil)
		if err != nil {
			return burst, ignoreTimeout(err)
		}

		if hasArrived := s.recordReply(&burst, reply, largestSent); hasArrived {
			waitUntil = earlierOf(waitUntil, start.Add(2*time.Since(start)+5*routerICMPDelay))
		}
	}
	return burst, nil
}

// recordReply adds a reply to burst, and reports whether the reply shows that a probe reached the target.
func (s *mtuSearch) recordReply(burst *mtuBurstResult, reply ICMPMessage, largestSent int) bool {
	size, isOurProbe := s.sizeByPort[reply.Port]
	if !reply.From.IsValid() {
		// An error from the local kernel names no port, so it is attributed to the largest probe that was sent.
		size, isOurProbe = largestSent, true
	}
	if !isOurProbe || reply.To != s.socket.target {
		return false
	}

	if reply.isFragmentationNeeded() {
		if reply.MTU >= minMTU && reply.MTU < size {
			burst.reportedMTU = reply.MTU
			burst.reportedBy = reply.From
		}
		return false
	}

	if reply.From != s.socket.target {
		return false
	}
	burst.largestArrived = max(burst.largestArrived, size)
	return true
}
