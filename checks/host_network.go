package checks

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"time"
)

// A Network gives probes access to other machines. Every method returns when its context ends.
type Network interface {
	// Dial opens a connection. If an ICMP message ends the attempt, the error is a *[RejectedError].
	Dial(ctx context.Context, network, address string) (net.Conn, error)
	// Connect tries several TCP ports of one machine at once and closes the connections again.
	// It returns an error for each port, as Dial would.
	Connect(ctx context.Context, address netip.Addr, ports []int) []error
	// Lookup resolves a name with the system's resolver, as any other program on the machine would.
	// If no name server responds, the error is context.DeadlineExceeded, which says nothing about the name.
	Lookup(ctx context.Context, name string) ([]netip.Addr, error)
	// Ping sends count ICMP echo requests.
	Ping(ctx context.Context, address netip.Addr, count int) (Echo, error)
	// Trace lists the routers on the way to an address. It needs no privileges.
	Trace(ctx context.Context, address netip.Addr) (Path, error)
	// PathMTU finds the largest packet, up to limit, that reaches an address without fragmentation.
	PathMTU(ctx context.Context, address netip.Addr, limit int) (MTU, error)
}

// ListeningNetwork is an optional interface of a [Network] that can also accept traffic.
type ListeningNetwork interface {
	// Listen opens a TCP listener.
	Listen(address string) (net.Listener, error)
	// ListenPacket opens a UDP socket.
	ListenPacket(address string) (net.PacketConn, error)
}

// NeighbourTable is an optional interface of a [Network] that knows hardware addresses.
type NeighbourTable interface {
	// Neighbours returns the hardware addresses of this machine, and those in the kernel's ARP table.
	Neighbours() (own []string, others map[netip.Addr]string, err error)
}

// TimestampedConn is an optional interface of a UDP connection.
type TimestampedConn interface {
	// Received returns the wall-clock time at which the kernel received the datagram that was read last.
	// It returns the zero time if nothing was read or the time is unknown.
	Received() time.Time
}

// A RejectedError reports that an ICMP message from a router, a firewall or our own kernel ended a dial.
type RejectedError struct {
	// By is the sender of the ICMP message.
	By netip.Addr
	// Reason is "port unreachable", "host unreachable", "network unreachable" or "administratively prohibited".
	Reason string
	// Err is the error that the dial itself returned.
	Err error
}

func (e *RejectedError) Error() string {
	return fmt.Sprintf("%v: %s, according to %s", e.Err, e.Reason, e.By)
}

func (e *RejectedError) Unwrap() error { return e.Err }

// These are the reasons why the local kernel refuses to send a packet.
// Observations store these strings, so they must not change.
const (
	StopReasonLocalFirewall  = "blocked by the local firewall"
	StopReasonBlackholeRoute = "blackhole route"
	StopReasonProhibitRoute  = "prohibited by the local kernel"
)

// Echo summarises the replies to a few ICMP echo requests (pings).
type Echo struct {
	Sent     int           `json:"sent"`
	Received int           `json:"received"`
	Min      time.Duration `json:"min,omitempty"`
	Avg      time.Duration `json:"avg,omitempty"`
	Max      time.Duration `json:"max,omitempty"`
	// Stop is the reason that a router or the local kernel reported for not delivering a ping.
	Stop string `json:"stop,omitempty"`
	// By is the machine that reported a ping as undeliverable. It is the zero address if the local kernel did.
	By netip.Addr `json:"by,omitzero"`
}

// Rounded returns the result with its round-trip times rounded to 0.1 ms, and at least 0.1 ms. Finer differences are
// only noise. After rounding, many nodes have identical results, which are stored only once.
func (r Echo) Rounded() Echo {
	if r.Received <= 0 {
		return r
	}

	const resolution = 100 * time.Microsecond
	r.Min = max(resolution, r.Min.Round(resolution))
	r.Avg = max(resolution, r.Avg.Round(resolution))
	r.Max = max(resolution, r.Max.Round(resolution))
	return r
}

// A Path is the route to an address, as far as the routers reveal it.
type Path struct {
	// Hops lists the routers by distance, up to the last one that answered. It includes silent routers.
	Hops []Hop `json:"hops"`
	// Reached is set if the destination itself answered.
	Reached bool `json:"reached"`
	// Stop is the reason why the route ends early: "no reply", "host unreachable", "network unreachable",
	// "administratively prohibited" or "loop".
	Stop string `json:"stop,omitempty"`
}

// A Hop is one router on a route. Its address is zero if it did not answer.
type Hop struct {
	TTL     int           `json:"ttl"`
	Address netip.Addr    `json:"address,omitzero"`
	RTT     time.Duration `json:"rtt,omitempty"`
}

// MTU is the size of the largest packet that crosses a path without fragmentation, headers included.
type MTU struct {
	Bytes int `json:"bytes"`
	// Hop is the router that reported the maximum packet size.
	// It is the zero address if larger packets were dropped silently, or if the largest size tried got through.
	Hop netip.Addr `json:"hop,omitzero"`
	// BlackHole is set if larger packets are dropped without an ICMP message.
	BlackHole bool `json:"black_hole,omitempty"`
}
