package machine

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/machine/path"
)

// Net is the checks.Network of this machine.
type Net struct {
	// Patience limits how long a peer may take to accept a connection. Zero leaves the limit to the context.
	// It keeps a probe with a long timeout from spending all of that time on a dead peer.
	Patience time.Duration
}

// Dial connects to address. If an ICMP message from a router or firewall ends the attempt, the error is
// a *checks.RejectedError. That distinction is only made for an IP address, and not for a host name.
func (n Net) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	started := time.Now()
	conn, err := n.dial(ctx, network, address)
	logNetworkOperation(ctx, "dial ended", address, started, err, "network", network)
	return conn, err
}

func (n Net) dial(ctx context.Context, network, address string) (net.Conn, error) {
	dialer := net.Dialer{Resolver: systemResolver, Timeout: n.Patience}
	target, err := netip.ParseAddrPort(address)
	isIPAddress := err == nil

	switch {
	case isIPAddress && strings.HasPrefix(network, "tcp"):
		return dialTCP(ctx, dialer, network, address)
	case isIPAddress && strings.HasPrefix(network, "udp"):
		return dialUDP(ctx, dialer, network, target)
	}

	name, port, err := net.SplitHostPort(address)
	if network != "tcp" || err != nil || name == "" {
		return dialer.DialContext(ctx, network, address)
	}

	if n.Patience > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, n.Patience)
		defer cancel()
	}
	return systemNameDialer.dial(ctx, name, port)
}

// Listen listens for TCP connections on an address of this machine.
func (Net) Listen(address string) (net.Listener, error) { return net.Listen("tcp", address) }

// ListenPacket listens for UDP datagrams on an address of this machine.
func (Net) ListenPacket(address string) (net.PacketConn, error) {
	return net.ListenPacket("udp", address)
}

// Lookup returns the addresses of name. It consults /etc/hosts and DNS in the order of nsswitch.conf.
func (Net) Lookup(ctx context.Context, name string) ([]netip.Addr, error) {
	started := time.Now()
	addresses, err := lookupAddresses(ctx, systemResolver, name)
	logNetworkOperation(ctx, "lookup ended", name, started, err, "found", addresses)
	return addresses, err
}

// Ping sends count ICMP echo requests and waits for the replies until ctx ends. A missing reply is not an error.
func (Net) Ping(ctx context.Context, address netip.Addr, count int) (checks.Echo, error) {
	started := time.Now()
	ping, err := path.Ping(ctx, address, count)
	logNetworkOperation(ctx, "ping ended", address.String(), started, err,
		"sent", ping.Sent, "received", ping.Received, "stop", ping.Stop)
	return ping, err
}

// Trace returns the routers on the way to address.
func (Net) Trace(ctx context.Context, address netip.Addr) (checks.Path, error) {
	started := time.Now()
	trace, err := path.Trace(ctx, address)
	logNetworkOperation(ctx, "trace ended", address.String(), started, err,
		"hops", len(trace.Hops), "reached", trace.Reached, "stop", trace.Stop)
	return trace, err
}

// PathMTU returns the size of the largest packet, up to limit bytes, that reaches address without fragmentation.
func (Net) PathMTU(ctx context.Context, address netip.Addr, limit int) (checks.MTU, error) {
	started := time.Now()
	mtu, err := path.DiscoverMTU(ctx, address, limit)

	// The MTU search relies on ICMP errors with which the remote machine answers UDP packets. Those errors are missing
	// if the machine drops UDP silently or has reached its rate limit for ICMP errors. Ping replies have no such limit,
	// so a reply to a ping of the full size still proves that large packets arrive.
	isInconclusive := errors.Is(err, path.ErrNoReply) || mtu.BlackHole
	if isInconclusive && isLargePingAnswered(ctx, address, limit) {
		mtu, err = checks.MTU{Bytes: limit}, nil
	}

	logNetworkOperation(ctx, "path MTU search ended", address.String(), started, err,
		"bytes", mtu.Bytes, "black_hole", mtu.BlackHole)
	return mtu, err
}
