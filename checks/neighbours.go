package checks

import "net/netip"

// Neighbouring is what a Network has that knows hardware addresses.
type Neighbouring interface {
	// Neighbours are the hardware addresses of this machine, and those that its kernel has
	// learnt for the addresses of others.
	Neighbours() (own []string, others map[netip.Addr]string, err error)
}

// Why this machine's own kernel does not send a packet, as observations have it.
const (
	OwnFirewall    = "blocked by the local firewall"
	BlackholeRoute = "blackhole route"
	ProhibitRoute  = "prohibited by the local kernel"
)
