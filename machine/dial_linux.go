package machine

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"carbonio-check/checks"
	"carbonio-check/machine/path"
)

// dialTCP connects over TCP, and can tell a closed port from a firewall's REJECT, although both give the same errno.
// After a failure, dialTCP reads the socket's error queue. If a firewall rejected the connection with an ICMP message,
// the queue holds the firewall's address.
func dialTCP(ctx context.Context, dialer net.Dialer, network, address string) (net.Conn, error) {
	queueFD := -1
	dialer.Control = func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) { queueFD = openErrorQueue(int(fd)) })
	}

	conn, err := dialer.DialContext(ctx, network, address)
	if queueFD < 0 {
		return conn, err
	}
	defer unix.Close(queueFD)
	if err != nil {
		return nil, withICMPSender(err, queueFD, netip.Addr{})
	}

	// Switch IP_RECVERR off again, because with that option any ICMP error would end the established connection. The
	// call cannot fail, because switching the option on has succeeded.
	_ = unix.SetsockoptInt(queueFD, unix.IPPROTO_IP, unix.IP_RECVERR, 0)
	return conn, nil
}

// enableErrorQueue makes the kernel keep the ICMP errors of a socket (IP_RECVERR, ip(7)).
// If it fails, the socket still works, but its errors do not name the sender of an ICMP message.
func enableErrorQueue(fd int) error {
	return unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_RECVERR, 1)
}

// openErrorQueue enables a socket's error queue and returns a duplicate of its descriptor, through which the queue
// can be read after the dialer has closed the original. It returns -1 if the queue is not available.
func openErrorQueue(fd int) int {
	if enableErrorQueue(fd) != nil {
		return -1
	}

	duplicate, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return -1
	}
	return duplicate
}

// withICMPSender adds the sender of an ICMP message to err, by wrapping err in a *checks.RejectedError. It returns err
// unchanged if the socket's error queue holds no ICMP message. It also does so if udpTarget itself sent "port
// unreachable", because that message only means that the UDP port is closed.
func withICMPSender(err error, fd int, udpTarget netip.Addr) error {
	message, readErr := path.ReadICMPError(fd)
	if readErr != nil || !message.From.IsValid() {
		return err
	}
	if message.From == udpTarget && message.IsPortUnreachable() {
		return err
	}
	return &checks.RejectedError{By: message.From, Reason: message.Reason(), Err: err}
}

// dialUDP returns a connected UDP socket that can distinguish a firewall's REJECT from a closed port.
func dialUDP(ctx context.Context, dialer net.Dialer, network string, target netip.AddrPort) (net.Conn, error) {
	dialer.Control = func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) {
			_ = enableErrorQueue(int(fd))
			// The error is ignored, because without timestamps the connection's Received method just returns the zero
			// time.
			_ = path.EnableTimestamps(int(fd))
		})
	}

	conn, err := dialer.DialContext(ctx, network, target.String())
	if err != nil {
		return nil, err
	}

	udpConn := conn.(*net.UDPConn)
	raw, err := udpConn.SyscallConn()
	if err != nil {
		udpConn.Close()
		return nil, err
	}
	return &timestampedUDPConn{UDPConn: udpConn, raw: raw, target: target.Addr()}, nil
}

// A timestampedUDPConn is a UDP connection that records when the kernel received each datagram,
// and whose errors name the sender of an ICMP message.
type timestampedUDPConn struct {
	*net.UDPConn
	raw          syscall.RawConn
	target       netip.Addr
	lastReceived time.Time
}

func (c *timestampedUDPConn) Read(b []byte) (int, error) {
	// A small buffer is enough for the ancillary data of recvmsg(2), which holds only a timestamp.
	var control [64]byte
	n, controlLen, _, _, err := c.ReadMsgUDP(b, control[:])
	c.lastReceived = path.ParseTimestamp(control[:controlLen])
	return n, c.explainError(err)
}

func (c *timestampedUDPConn) Write(b []byte) (int, error) {
	n, err := c.UDPConn.Write(b)
	return n, c.explainError(err)
}

// Received implements [checks.TimestampedConn].
func (c *timestampedUDPConn) Received() time.Time { return c.lastReceived }

// explainError adds the sender of the ICMP message that caused err, if there is one.
func (c *timestampedUDPConn) explainError(err error) error {
	if err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	}

	// The error of Control is ignored. It fails only for a closed socket, which err already reports.
	_ = c.raw.Control(func(fd uintptr) { err = withICMPSender(err, int(fd), c.target) })
	return err
}
