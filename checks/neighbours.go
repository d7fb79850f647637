package checks

import "net/netip"

// NeighbourTable is what a Network has that knows hardware addresses.
type NeighbourTable interface {
	// Neighbours are the hardware addresses of this machine, and those that its kernel has
	// learnt for the addresses of others.
	Neighbours() (own []string, others map[netip.Addr]string, err error)
}

// Why this machine's own kernel does not send a packet, as observations have it.
const (
	StopLocalFirewall  = "blocked by the local firewall"
	StopBlackholeRoute = "blackhole route"
	StopProhibitRoute  = "prohibited by the local kernel"
)
