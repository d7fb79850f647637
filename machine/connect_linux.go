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

// Connect tries ports of one machine over TCP, all at once, and closes what is accepted. It
// returns an error for each, as Dial does. A large platform has thousands of ports: one
// goroutine a machine, and half of the system calls of a dial, are half of the time.
func (n Net) Connect(ctx context.Context, address netip.Addr, ports []int) []error {
	if len(ports) == 0 {
		return nil
	}
	if n.Patience > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, n.Patience)
		defer cancel()
	}
	a, err := newAttempts(ctx, len(ports))
	if err != nil {
		return slices.Repeat([]error{err}, len(ports))
	}
	defer a.close()
	for i, port := range ports {
		a.errs[i] = a.begin(i, address, port)
		for checks.IsResourceExhausted(a.errs[i]) && len(a.begun) > 0 { // what ends gives back its descriptor
			a.wait(ctx)
			a.errs[i] = a.begin(i, address, port)
		}
	}
	for len(a.begun) > 0 {
		a.wait(ctx)
	}
	return a.errs
}

// attempts are connections that are being made. They have an epoll instance of their own, so
// that Go's poller knows one descriptor instead of all of theirs.
type attempts struct {
	errs   []error
	begun  map[int32]int // what has not ended: its place among errs, by its socket
	events []unix.EpollEvent
	epoll  int
	file   *os.File // the same
	raw    syscall.RawConn
	unhook func() bool
}

func newAttempts(ctx context.Context, n int) (*attempts, error) {
	epoll, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("epoll_create1", err)
	}
	_ = unix.SetNonblock(epoll, true) // this is how os.NewFile knows that it can be waited for
	file := os.NewFile(uintptr(epoll), "epoll")
	raw, err := file.SyscallConn()
	if err != nil {
		file.Close()
		return nil, err
	}
	unhook := context.AfterFunc(ctx, func() { _ = file.SetReadDeadline(time.Unix(1, 0)) })
	return &attempts{make([]error, n), make(map[int32]int, n), make([]unix.EpollEvent, n), epoll, file, raw, unhook}, nil
}

func (a *attempts) close() {
	a.unhook()
	a.file.Close()
}

// begin sends the first packet of a connection. An error says that it has ended already.
func (a *attempts) begin(i int, address netip.Addr, port int) error {
	family, to := unix.AF_INET6, unix.Sockaddr(&unix.SockaddrInet6{Port: port, Addr: address.As16()})
	if address.Is4() {
		family, to = unix.AF_INET, &unix.SockaddrInet4{Port: port, Addr: address.As4()}
	}
	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return os.NewSyscallError("socket", err)
	}
	_ = unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_RECVERR, 1) // where it cannot be set, an error says less
	if err = unix.Connect(fd, to); err == nil || errors.Is(err, unix.EINPROGRESS) {
		err = unix.EpollCtl(a.epoll, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLOUT, Fd: int32(fd)})
	} else {
		err = rejected(err, fd, netip.Addr{})
	}
	if err != nil {
		unix.Close(fd)
		return os.NewSyscallError("connect", err)
	}
	a.begun[int32(fd)] = i
	return nil
}

// wait waits until one of them ends, all of them at the latest when the context does.
func (a *attempts) wait(ctx context.Context) {
	if err := a.raw.Read(a.end); err != nil {
		a.give(cmp.Or(ctx.Err(), err))
	}
}

// end takes what has ended since, and says whether anything has.
func (a *attempts) end(uintptr) bool {
	n, _ := unix.EpollWait(a.epoll, a.events, 0) // it is there, and does not wait
	for _, event := range a.events[:max(n, 0)] {
		fd := int(event.Fd)
		code, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ERROR)
		if err == nil && code != 0 {
			err = rejected(unix.Errno(code), fd, netip.Addr{})
		}
		a.errs[a.begun[event.Fd]] = os.NewSyscallError("connect", err)
		unix.Close(fd)
		delete(a.begun, event.Fd)
	}
	return n > 0
}

// give ends what is left with an error. What came in time counts, though this process was not
// given the processor to read it.
func (a *attempts) give(err error) {
	a.end(0)
	for fd, i := range a.begun {
		a.errs[i] = err
		unix.Close(int(fd))
	}
	clear(a.begun)
}
