package machine

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"carbonio-check/checks"
	"carbonio-check/machine/path"
)

// Net is the real checks.Network: the network as this machine sees it.
type Net struct {
	// Patience is how long a connection may take to be accepted; zero: as long as the context
	// lasts. A look that takes longer has reasons of its own, and none to wait for the dead.
	Patience time.Duration
}

// system is the resolver of this machine.
var system = dialer((&net.Dialer{}).DialContext).resolver(nameServers)

// Dial connects. A TCP port may be refused by the machine that was dialled, or
// by a firewall in its name: errno is the same, the socket's error queue says which.
func (n Net) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	dialer := net.Dialer{Resolver: system, Timeout: n.Patience}
	to, err := netip.ParseAddrPort(address)
	switch {
	case err == nil && strings.HasPrefix(network, "tcp"):
	case err == nil && strings.HasPrefix(network, "udp"):
		return dialUDP(ctx, dialer, network, to)
	default:
		return dialer.DialContext(ctx, network, address)
	}
	queue := -1
	dialer.Control = func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) { queue = openQueue(int(fd)) })
	}
	conn, err := dialer.DialContext(ctx, network, address)
	if queue < 0 {
		return conn, err
	}
	defer unix.Close(queue)
	if err == nil {
		// An established connection must not end with the first ICMP message.
		_ = unix.SetsockoptInt(queue, unix.IPPROTO_IP, unix.IP_RECVERR, 0) // it can be set, so it can be reset
		return conn, nil
	}
	return nil, rejected(err, queue, netip.Addr{})
}

// rejected is an error with what the error queue says of it, unless that is the
// target's own "port unreachable": over UDP this is how a machine refuses.
func rejected(err error, queue int, target netip.Addr) error {
	a, none := path.ReadAnswer(queue)
	if none != nil || !a.From.IsValid() || a.From == target && a.Refused() {
		return err
	}
	return &checks.RejectedError{By: a.From, Reason: a.Reason(), Err: err}
}

// dialUDP connects, and names who sent an ICMP message in place of a response: the
// errno of a firewall's is that of a closed port.
func dialUDP(ctx context.Context, dialer net.Dialer, network string, to netip.AddrPort) (net.Conn, error) {
	dialer.Control = func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_RECVERR, 1) // where it cannot be set, an error says less
			_ = path.Stamped(int(fd))                                            // and Received nothing
		})
	}
	conn, err := dialer.DialContext(ctx, network, to.String())
	if err != nil {
		return nil, err
	}
	udp := conn.(*net.UDPConn)
	raw, err := udp.SyscallConn()
	if err != nil {
		udp.Close()
		return nil, err
	}
	return &datagrams{UDPConn: udp, raw: raw, target: to.Addr()}, nil
}

// datagrams is a UDP socket whose errors name who sent the ICMP message, and which knows when
// the kernel took in what was read last.
type datagrams struct {
	*net.UDPConn
	raw      syscall.RawConn
	target   netip.Addr
	received time.Time
}

func (d *datagrams) Read(b []byte) (int, error) {
	var control [64]byte // room for a time stamp
	n, size, _, _, err := d.ReadMsgUDP(b, control[:])
	d.received = path.TimeStamp(control[:size])
	return n, d.explained(err)
}

// Received makes it a [checks.Stamped].
func (d *datagrams) Received() time.Time { return d.received }

func (d *datagrams) Write(b []byte) (int, error) {
	n, err := d.UDPConn.Write(b)
	return n, d.explained(err)
}

func (d *datagrams) explained(err error) error {
	if err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	}
	_ = d.raw.Control(func(fd uintptr) { err = rejected(err, int(fd), d.target) }) // of a closed socket, err says so
	return err
}

// openQueue is a second descriptor of a socket: its error queue can be read when
// the dialer has closed the first. Negative: the queue is not to be had, and the
// dial says less.
func openQueue(fd int) int {
	if unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_RECVERR, 1) != nil {
		return -1
	}
	queue, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return -1
	}
	return queue
}

// Listen waits for connections at an address of this machine.
func (Net) Listen(address string) (net.Listener, error) { return net.Listen("tcp", address) }

// ListenPacket waits for datagrams.
func (Net) ListenPacket(address string) (net.PacketConn, error) {
	return net.ListenPacket("udp", address)
}

// Lookup asks the system's resolver: /etc/hosts and DNS in the order of nsswitch.conf.
func (Net) Lookup(ctx context.Context, name string) ([]netip.Addr, error) {
	return lookup(ctx, system, name)
}

// Ping sends ICMP echo requests. Silence is no error; ctx ends the wait for it.
func (Net) Ping(ctx context.Context, address netip.Addr, count int) (checks.PingResult, error) {
	return path.Ping(ctx, address, count)
}

// Trace finds the routers on the way.
func (Net) Trace(ctx context.Context, address netip.Addr) (checks.TraceResult, error) {
	return path.Trace(ctx, address)
}

// PathMTU finds the largest packet that crosses whole. Where the target drops
// UDP in silence, or may send no more ICMP errors (which looks like a black hole), an
// echo request of that size may still come back: replies are not limited.
func (Net) PathMTU(ctx context.Context, address netip.Addr, limit int) (checks.PathMTU, error) {
	mtu, err := path.MTU(ctx, address, limit)
	if (errors.Is(err, path.ErrSilent) || mtu.BlackHole) && crosses(ctx, address, limit) {
		return checks.PathMTU{Bytes: limit}, nil
	}
	return mtu, err
}
