package machine

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"carbonio-check/checks"
)

// expiredDeadline is a time in the past. Setting it as a read deadline wakes up a blocked read.
var expiredDeadline = time.Unix(1, 0)

// Connect tries the given TCP ports of one machine, all at once, and closes each connection that is accepted. It
// returns one error for each port, as [Net.Dial] would.
//
// Connect exists for speed, because a large platform has thousands of ports. Calling Dial for each of 5,000 ports takes
// 2.6 times as long as nmap does: Go's poller must register every socket, and reading a socket's ICMP errors needs a
// second descriptor. Connect uses one goroutine for each machine. It needs half as many system calls as Dial, and half
// as much time.
func (n Net) Connect(ctx context.Context, address netip.Addr, ports []int) []error {
	started := time.Now()
	errs := n.connectAll(ctx, address, ports)

	if isDebugEnabled(ctx) {
		// Write a debug record for each port.
		// The ports are tried together, so each record has the duration of the whole batch.
		for i, port := range ports {
			logNetworkOperation(ctx, "port probed", netip.AddrPortFrom(address, uint16(port)).String(), started, errs[i])
		}
	}
	return errs
}

func (n Net) connectAll(ctx context.Context, address netip.Addr, ports []int) []error {
	if len(ports) == 0 {
		return nil
	}
	if n.Patience > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, n.Patience)
		defer cancel()
	}

	batch, err := newConnectBatch(ctx, len(ports))
	if err != nil {
		return slices.Repeat([]error{err}, len(ports))
	}
	defer batch.close()

	for i, port := range ports {
		batch.errs[i] = batch.startAttempt(i, address, port)

		// If the process has run out of file descriptors, wait until another connection attempt has closed its socket.
		// Then try this port again.
		for checks.IsResourceExhausted(batch.errs[i]) && len(batch.pending) > 0 {
			batch.waitForAny(ctx)
			batch.errs[i] = batch.startAttempt(i, address, port)
		}
	}

	for len(batch.pending) > 0 {
		batch.waitForAny(ctx)
	}
	return batch.errs
}

// A connectBatch is a set of concurrent TCP connection attempts. The attempts share a separate epoll instance,
// so that Go's poller watches one descriptor instead of all of their sockets.
type connectBatch struct {
	// errs holds the result of each attempt.
	errs []error
	// pending maps the socket of each unfinished attempt to its index in errs.
	pending map[int32]int
	events  []unix.EpollEvent

	epollFD int
	// epollFile wraps epollFD, so that Go's poller can wait for it through epollConn.
	epollFile *os.File
	epollConn syscall.RawConn

	stopWatchingContext func() bool
}

func newConnectBatch(ctx context.Context, size int) (*connectBatch, error) {
	epollFD, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("epoll_create1", err)
	}

	_ = unix.SetNonblock(epollFD, true) // os.NewFile registers only a non-blocking descriptor with Go's poller.
	epollFile := os.NewFile(uintptr(epollFD), "epoll")
	epollConn, err := epollFile.SyscallConn()
	if err != nil {
		epollFile.Close()
		return nil, err
	}

	return &connectBatch{
		errs:                make([]error, size),
		pending:             make(map[int32]int, size),
		events:              make([]unix.EpollEvent, size),
		epollFD:             epollFD,
		epollFile:           epollFile,
		epollConn:           epollConn,
		stopWatchingContext: context.AfterFunc(ctx, func() { _ = epollFile.SetReadDeadline(expiredDeadline) }),
	}, nil
}

func (b *connectBatch) close() {
	b.stopWatchingContext()
	b.epollFile.Close()
}

// startAttempt begins a TCP connection to the port without waiting for the reply. The result will later be stored in
// b.errs[index]. startAttempt returns an error if the connection fails immediately.
func (b *connectBatch) startAttempt(index int, address netip.Addr, port int) error {
	family, sockaddr := toSockaddr(address, port)
	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return os.NewSyscallError("socket", err)
	}
	_ = enableErrorQueue(fd)

	if err = unix.Connect(fd, sockaddr); err == nil || errors.Is(err, unix.EINPROGRESS) {
		// A child process holds a copy of the socket until it has started its program, and epoll would go on reporting the
		// closed descriptor for that long.
		err = unix.EpollCtl(b.epollFD, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLOUT | unix.EPOLLONESHOT, Fd: int32(fd)})
	} else {
		err = withICMPSender(err, fd, netip.Addr{})
	}
	if err != nil {
		unix.Close(fd)
		return os.NewSyscallError("connect", err)
	}

	b.pending[int32(fd)] = index
	return nil
}

// toSockaddr returns the address family and the socket address for an IP address and a port.
func toSockaddr(address netip.Addr, port int) (family int, sockaddr unix.Sockaddr) {
	if address.Is4() {
		return unix.AF_INET, &unix.SockaddrInet4{Port: port, Addr: address.As4()}
	}
	return unix.AF_INET6, &unix.SockaddrInet6{Port: port, Addr: address.As16()}
}

// waitForAny waits until at least one attempt has finished. If ctx ends first, all pending attempts fail.
func (b *connectBatch) waitForAny(ctx context.Context) {
	if err := b.epollConn.Read(func(uintptr) bool { return b.collectFinished() }); err != nil {
		b.failPending(cmp.Or(ctx.Err(), err))
	}
}

// collectFinished stores the results of the finished attempts without blocking, and reports whether there were any.
func (b *connectBatch) collectFinished() bool {
	// The error is ignored, because the descriptor is valid and a timeout of 0 never waits.
	count, _ := unix.EpollWait(b.epollFD, b.events, 0)

	for _, event := range b.events[:max(count, 0)] {
		fd := int(event.Fd)
		errno, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ERROR)
		if err == nil && errno != 0 {
			err = withICMPSender(unix.Errno(errno), fd, netip.Addr{})
		}

		b.errs[b.pending[event.Fd]] = os.NewSyscallError("connect", err)
		unix.Close(fd)
		delete(b.pending, event.Fd)
	}
	return count > 0
}

// failPending ends all unfinished attempts with err.
func (b *connectBatch) failPending(err error) {
	// A reply that arrived in time still counts, even if this process was not scheduled in time to read it.
	b.collectFinished()

	for fd, index := range b.pending {
		b.errs[index] = err
		unix.Close(int(fd))
	}
	clear(b.pending)
}
