package network

// Large packets that vanish without an ICMP error make TCP connections hang. The exception is a destination whose own
// interface has a smaller MTU, because it announces a smaller segment size when a connection opens. Only the
// measurement in the opposite direction tells the two apart.

import "carbonio-check/checks"

// A largePacketLoss is the silent loss of large packets from one node to another.
type largePacketLoss struct {
	// triedBytes is the size of the packets that were lost.
	triedBytes int
	// arrivedBytes is the size of the largest packet that arrived.
	arrivedBytes int
	// reverse is the measurement from the destination to the source, or nil if there is none.
	reverse *checks.MTU
}

// collectLargePacketLosses returns the losses of large packets, by source and destination.
func (p *platformIndex) collectLargePacketLosses(observations checks.Observations) map[trafficEdge]*largePacketLoss {
	losses := map[trafficEdge]*largePacketLoss{}
	forEachMeasurement := func(visit func(trafficEdge, pingTraceMTUParams, *checks.MTU)) {
		for result := range pingTraceMTUProbe.Results(observations) {
			data, _ := result.Data()
			if from, to := p.nodesByName[result.Vantage], p.nodesByName[result.Target.Node]; from != nil && to != nil && data.MTU != nil {
				visit(trafficEdge{from: from.index, to: to.index}, result.Target.Ask, data.MTU)
			}
		}
	}

	forEachMeasurement(func(edge trafficEdge, params pingTraceMTUParams, mtu *checks.MTU) {
		if mtu.BlackHole {
			losses[edge] = &largePacketLoss{triedBytes: params.largestSize(), arrivedBytes: mtu.Bytes}
		}
	})
	if len(losses) > 0 {
		forEachMeasurement(func(edge trafficEdge, _ pingTraceMTUParams, mtu *checks.MTU) {
			if loss := losses[edge.reversed()]; loss != nil {
				loss.reverse = mtu
			}
		})
	}
	return losses
}

// isDueToDestinationMTU reports whether the destination's own interface is too small for the lost packets, while the
// network carries the largest packets that this interface can send.
func (l *largePacketLoss) isDueToDestinationMTU() bool {
	return l != nil && l.reverse != nil && !l.reverse.BlackHole && !l.reverse.Hop.IsValid() && l.reverse.Bytes < l.triedBytes
}

// isFailure reports whether the loss is known to break connections. If packets of the required size arrive, the larger
// ones must be lost in both directions. A required size below Ethernet's shows that the administrator knows the path.
func (l *largePacketLoss) isFailure(arrivedBytes, requiredBytes int) bool {
	if arrivedBytes < requiredBytes {
		return !l.isDueToDestinationMTU()
	}
	return l != nil && l.reverse != nil && l.reverse.BlackHole && requiredBytes >= minMTUSetting.Default
}
