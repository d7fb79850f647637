package path

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"carbonio-check/checks"
)

const (
	// firstProbePort is traceroute's first port, which firewalls that allow traces let through.
	firstProbePort = 33434
	// probeHeaderBytes is the combined length of the IPv4 and UDP headers of a probe.
	probeHeaderBytes = 20 + 8

	// defaultProbeTimeout limits a trace or an MTU search whose context has no deadline.
	defaultProbeTimeout = time.Second
	// routerICMPDelay is the extra time that a router may need for an ICMP message. Routers forward packets in
	// hardware, but create ICMP messages in software.
	routerICMPDelay = 10 * time.Millisecond

	// maxReadsAfterDeadline limits the replies that are read after the deadline, because a flood of forged replies
	// might never end.
	maxReadsAfterDeadline = 4 * maxTTL
	// maxSendRetries limits how often a send is repeated after the kernel has reported an earlier ICMP error instead.
	maxSendRetries = 8
)

// A probeSocket sends UDP probes to one target and receives the ICMP messages about them.
type probeSocket struct {
	ctx    context.Context
	conn   *net.UDPConn
	raw    syscall.RawConn
	target netip.Addr
	// source is this machine's address on the route to the target.
	source netip.Addr
	// lateReads counts the reads that were made after a deadline.
	lateReads int

	stopWatchingContext func() bool
}

// openProbeSocket returns a socket for the target, or an error if there is no route to it. Reads end when ctx does.
// With dontFragment, the probes are sent unfragmented, regardless of the path MTU that the kernel has cached.
func openProbeSocket(ctx context.Context, target netip.Addr, dontFragment bool) (*probeSocket, error) {
	source, err := sourceAddressFor(target)
	if err != nil {
		return nil, err
	}

	config := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) error {
		return withDescriptor(raw, func(fd int) error { return setProbeOptions(fd, dontFragment) })
	}}
	packetConn, err := config.ListenPacket(ctx, "udp4", "")
	if err != nil {
		return nil, err
	}

	conn := packetConn.(*net.UDPConn)
	raw, err := conn.SyscallConn()
	if err != nil {
		conn.Close()
		return nil, err
	}

	interruptRead := func() { _ = conn.SetReadDeadline(time.Unix(1, 0)) }
	return &probeSocket{
		ctx:                 ctx,
		conn:                conn,
		raw:                 raw,
		target:              target,
		source:              source,
		stopWatchingContext: context.AfterFunc(ctx, interruptRead),
	}, nil
}

func setProbeOptions(fd int, dontFragment bool) error {
	if dontFragment {
		if err := unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_MTU_DISCOVER, unix.IP_PMTUDISC_PROBE); err != nil {
			return err
		}
	}
	if err := EnableTimestamps(fd); err != nil {
		return err
	}
	return unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_RECVERR, 1)
}

func (s *probeSocket) close() {
	s.stopWatchingContext()
	s.conn.Close()
}

// deadline returns the time by which the socket's work must end.
func (s *probeSocket) deadline() time.Time {
	if deadline, ok := s.ctx.Deadline(); ok {
		return deadline
	}
	return time.Now().Add(defaultProbeTimeout)
}

// send sends a probe of packetBytes, including its headers, to a port of the target.
func (s *probeSocket) send(port, ttl, packetBytes int) error {
	destination := &unix.SockaddrInet4{Port: port, Addr: s.target.As4()}

	return withDescriptor(s.raw, func(fd int) error {
		if err := unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_TTL, ttl); err != nil {
			return err
		}

		// A probe that is too large for the local interface (EMSGSIZE) is reported through the error queue.
		// A probe that the interface drops (ENOBUFS) counts as lost, like one that is dropped on the way.
		err := sendDatagram(fd, make([]byte, packetBytes-probeHeaderBytes), destination)
		if errors.Is(err, unix.EMSGSIZE) || errors.Is(err, unix.ENOBUFS) {
			return nil
		}
		return err
	})
}

// receive returns the next reply. It returns os.ErrDeadlineExceeded if none has arrived by the deadline,
// and may return the context's error if the context has ended.
func (s *probeSocket) receive(deadline time.Time) (ICMPMessage, error) {
	if err := s.conn.SetReadDeadline(deadline); err != nil {
		return ICMPMessage{}, err
	}

	var reply ICMPMessage
	var readErr error
	tryRead := func(fd uintptr) (isDone bool) {
		reply, readErr = s.readReply(int(fd))
		return !errors.Is(readErr, unix.EAGAIN)
	}

	// Do not start to read if the context has ended. An ending context interrupts reads by setting a read deadline in
	// the past, but this function may just have overwritten that deadline.
	waitErr := s.ctx.Err()
	if waitErr == nil {
		waitErr = s.raw.Read(tryRead)
	}
	if waitErr == nil {
		return reply, readErr
	}

	s.lateReads++
	if s.lateReads > maxReadsAfterDeadline || errors.Is(waitErr, context.Canceled) {
		return ICMPMessage{}, waitErr
	}

	// A reply that arrived in time still counts, even if this process was not scheduled in time to read it.
	var isDone bool
	if err := s.raw.Control(func(fd uintptr) { isDone = tryRead(fd) }); err != nil || !isDone {
		return ICMPMessage{}, waitErr
	}
	return reply, readErr
}

// readReply returns the next message of the error queue without blocking, or EAGAIN if there is none.
// If a service on the target replies to a probe with a datagram, the probe has arrived too, so readReply reports
// that datagram as "port unreachable" from the target.
func (s *probeSocket) readReply(fd int) (ICMPMessage, error) {
	for {
		if message, err := ReadICMPError(fd); !errors.Is(err, unix.EAGAIN) {
			return message, err
		}

		_, _, _, from, err := syscall.Recvmsg(fd, nil, nil, unix.MSG_DONTWAIT)
		if mayBeEarlierICMPError(err) {
			continue
		}
		if err != nil {
			return ICMPMessage{}, err
		}

		// Datagrams from any other sender are dropped.
		if sender, ok := from.(*syscall.SockaddrInet4); ok && netip.AddrFrom4(sender.Addr) == s.target {
			return ICMPMessage{
				To:   s.target,
				Port: sender.Port,
				From: s.target,
				Type: icmpTypeUnreachable,
				Code: icmpCodePortUnreachable,
			}, nil
		}
	}
}

// sendDatagram sends a datagram without blocking. If an ICMP error about an earlier datagram has arrived, the kernel
// returns that error from the next send and sends nothing. sendDatagram retries in that case.
func sendDatagram(fd int, datagram []byte, destination unix.Sockaddr) error {
	err := unix.Sendto(fd, datagram, unix.MSG_DONTWAIT, destination)
	for retries := 0; mayBeEarlierICMPError(err) && retries < maxSendRetries; retries++ {
		err = unix.Sendto(fd, datagram, unix.MSG_DONTWAIT, destination)
	}
	return err
}

// sourceAddressFor returns this machine's address on the route to target, or an error if there is no route.
// It connects a UDP socket, which looks up the route but sends nothing.
func sourceAddressFor(target netip.Addr) (netip.Addr, error) {
	if !target.Is4() {
		return netip.Addr{}, fmt.Errorf("cannot trace the path to %s because only IPv4 is supported", target)
	}

	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return netip.Addr{}, os.NewSyscallError("socket", err)
	}
	defer unix.Close(fd)

	if err := unix.Connect(fd, &unix.SockaddrInet4{Port: firstProbePort, Addr: target.As4()}); err != nil {
		return netip.Addr{}, os.NewSyscallError("connect", err)
	}
	local, err := unix.Getsockname(fd)
	if err != nil {
		return netip.Addr{}, os.NewSyscallError("getsockname", err)
	}
	return netip.AddrFrom4(local.(*unix.SockaddrInet4).Addr), nil
}

// routeFailureReason returns the reason why the local routing table refuses a destination.
// It returns "" if err is not such a refusal.
func routeFailureReason(err error) string {
	switch {
	case errors.Is(err, unix.ENETUNREACH):
		return reasonNetworkUnreachable
	case errors.Is(err, unix.EHOSTUNREACH):
		return reasonHostUnreachable
	case errors.Is(err, fs.ErrPermission):
		// A route that was added with "ip route add prohibit" causes a permission error.
		return reasonProhibited
	case errors.Is(err, unix.EINVAL):
		return checks.StopReasonBlackholeRoute
	}
	return ""
}

// isTimeout reports whether err means that a read deadline or the context's deadline has passed.
func isTimeout(err error) bool {
	return errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, context.DeadlineExceeded)
}

// ignoreTimeout returns nil for a timeout, because a missing reply is a result and not an error.
func ignoreTimeout(err error) error {
	if isTimeout(err) {
		return nil
	}
	return err
}

// withDescriptor calls use with the connection's file descriptor, and returns the errors of both.
func withDescriptor(raw syscall.RawConn, use func(fd int) error) error {
	var useErr error
	controlErr := raw.Control(func(fd uintptr) { useErr = use(int(fd)) })
	return errors.Join(controlErr, useErr)
}

// earlierOf returns the earlier of two times.
func earlierOf(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
