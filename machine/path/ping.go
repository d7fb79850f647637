package path

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"carbonio-check/checks"
)

const (
	pingInterval = 50 * time.Millisecond // short: the look is as long as its pings

	echoReply   = 0
	echoRequest = 8
	icmpHeader  = 8
	nonceSize   = 8 // so that no reply to another program's request is ours
)

// errPing names both ways to be allowed to ping.
var errPing = errors.New("this user may not send ICMP echo requests: run as root, or sysctl -w net.ipv4.ping_group_range='0 2147483647'")

// Ping sends count echo requests: by a datagram socket, which an ordinary user may
// have where net.ipv4.ping_group_range says so, else by a raw one. Only the target's
// own replies count; what a router says of a request is kept with who said it.
func Ping(ctx context.Context, target netip.Addr, count int) (checks.PingResult, error) {
	_, err := sourceFor(target)
	if stop := noRoute(err); stop != "" {
		return checks.PingResult{Sent: count, Stop: stop}, nil
	}
	if err != nil {
		return checks.PingResult{}, err
	}
	p, err := join()
	if err != nil {
		return checks.PingResult{}, err
	}
	defer p.leave()
	c := &call{target: target, left: count, done: make(chan struct{})}
	defer p.forget(c)
	for n, begun := 0, time.Now(); n < count; n++ {
		if n > 0 { // by when the first was sent: being late once does not make the rest late
			wait(ctx, time.Until(begun.Add(time.Duration(n)*pingInterval)))
		}
		if ctx.Err() != nil { // what could not be answered in time must not count as lost
			break
		}
		if err := p.request(c); errors.Is(err, unix.EPERM) && n == 0 { // of a later one it is a limit of their rate
			return checks.PingResult{Sent: count, Stop: checks.StopLocalFirewall}, nil
		} else if err != nil {
			return p.result(c), err
		}
	}
	select {
	case <-c.done:
	case <-ctx.Done():
		_ = control(p.raw, func(fd int) error { p.take(fd); return nil }) // what came in time counts
	}
	return p.result(c), silence(ctx.Err())
}

func wait(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}

// silence is an answer, not an error.
func silence(err error) error {
	if errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, context.DeadlineExceeded) {
		return nil
	}
	return err
}

// A pinger sends the requests of all who ping at the same time, and hands the replies out. A
// raw socket is given every ICMP message that comes to the machine: with one for each of a
// thousand targets, a million would be read.
type pinger struct {
	conn   *os.File
	raw    syscall.RawConn
	id     uint16 // of a raw socket; the kernel puts in that of a datagram socket
	header bool   // a raw socket gives the header of IP as well
	nonce  [nonceSize]byte
	ended  chan struct{} // closed when nobody reads any more
	users  int           // guarded by that of present

	mu      sync.Mutex
	next    uint16
	waiting map[uint16]sent // by number
}

// A sent request waits for its reply.
type sent struct {
	*call
	at time.Time
}

// A call is somebody who pings a target.
type call struct {
	target netip.Addr
	echo   checks.PingResult
	sum    time.Duration // of all round trips
	left   int           // requests that were not answered yet
	done   chan struct{} // closed when there are none
	by     Answer        // what a router said
}

// present is the pinger of those who ping now.
var present struct {
	sync.Mutex
	*pinger
}

// join makes somebody a user of the present pinger.
func join() (*pinger, error) {
	present.Lock()
	defer present.Unlock()
	if present.pinger == nil {
		p, err := newPinger()
		if err != nil {
			return nil, err
		}
		present.pinger = p
	}
	present.users++
	return present.pinger, nil
}

// leave ends the pinger with its last user.
func (p *pinger) leave() {
	present.Lock()
	p.users--
	last := p.users == 0
	if last {
		present.pinger = nil
	}
	present.Unlock()
	if last {
		p.conn.Close()
		<-p.ended
	}
}

func newPinger() (*pinger, error) {
	p := &pinger{waiting: map[uint16]sent{}, ended: make(chan struct{})}
	if _, err := rand.Read(p.nonce[:]); err != nil {
		return nil, err
	}
	p.id = binary.BigEndian.Uint16(p.nonce[:])
	fd, err := echoSocket(unix.SOCK_DGRAM)
	if errors.Is(err, fs.ErrPermission) {
		p.header = true
		fd, err = echoSocket(unix.SOCK_RAW)
	}
	switch {
	case errors.Is(err, fs.ErrPermission):
		return nil, fmt.Errorf("%w (%w)", errPing, fs.ErrPermission)
	case err != nil:
		return nil, err
	}
	p.conn = os.NewFile(uintptr(fd), "icmp")
	if p.raw, err = p.conn.SyscallConn(); err != nil {
		p.conn.Close()
		return nil, err
	}
	go p.read()
	return p, nil
}

// room is for the replies of all requests that may be under way, in bytes.
const room = 4 << 20

func echoSocket(kind int) (int, error) {
	fd, err := unix.Socket(unix.AF_INET, kind|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, unix.IPPROTO_ICMP)
	if err != nil {
		return -1, os.NewSyscallError("socket", err)
	}
	if unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, room) != nil {
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, room) // as much as this user may have
	}
	if err := errors.Join(unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_RECVERR, 1), Stamped(fd)); err != nil {
		unix.Close(fd)
		return -1, os.NewSyscallError("setsockopt", err)
	}
	return fd, nil
}

// request sends an echo request.
func (p *pinger) request(c *call) error {
	p.mu.Lock()
	number := p.next
	for _, busy := p.waiting[number]; busy; _, busy = p.waiting[number] {
		number++
	}
	p.next = number + 1
	p.waiting[number] = sent{c, time.Now()}
	c.echo.Sent++
	p.mu.Unlock()
	m := p.message(p.id, number)
	return control(p.raw, func(fd int) error {
		return os.NewSyscallError("sendto", sendto(fd, m, &unix.SockaddrInet4{Addr: c.target.As4()}))
	})
}

// message is an echo request.
func (p *pinger) message(id, number uint16) []byte {
	m := make([]byte, icmpHeader+nonceSize)
	m[0] = echoRequest
	binary.BigEndian.PutUint16(m[4:], id)
	binary.BigEndian.PutUint16(m[6:], number)
	copy(m[icmpHeader:], p.nonce[:])
	binary.BigEndian.PutUint16(m[2:], checksum(m))
	return m
}

// read hands out what comes back, until the socket is closed.
func (p *pinger) read() {
	defer close(p.ended)
	_ = p.raw.Read(func(fd uintptr) bool { p.take(int(fd)); return false }) // it ends with the socket alone
}

// most is how many messages are taken at once: forged ones may never end.
const most = 1 << 12

// take takes in what has come: replies, and what somebody says of a request.
func (p *pinger) take(fd int) {
	packet, control := make([]byte, 256), make([]byte, 64) // a reply is told by its beginning
	for range most {
		var quoted [icmpHeader]byte
		a, err := readAnswer(fd, quoted[:])
		if err == nil {
			p.refused(a, quoted)
			continue
		}
		n, m, _, from, err := syscall.Recvmsg(fd, packet, control, unix.MSG_DONTWAIT)
		switch from, ok := from.(*syscall.SockaddrInet4); {
		case err == nil && ok:
			p.replied(netip.AddrFrom4(from.Addr), packet[:n], control[:m])
		case err != nil && !aboutEarlier(err):
			return
		}
	}
}

// refused notes what somebody says of a request, if it quotes the header of one, with its
// checksum over the nonce. The id of a datagram socket is the kernel's, which has looked at it.
func (p *pinger) refused(a Answer, quoted [icmpHeader]byte) {
	id, number := binary.BigEndian.Uint16(quoted[4:]), binary.BigEndian.Uint16(quoted[6:])
	p.mu.Lock()
	defer p.mu.Unlock()
	s, waits := p.waiting[number]
	ours := waits && a.To == s.target && (id == p.id || !p.header) && quoted == [icmpHeader]byte(p.message(id, number))
	if ours && a.Type == unreachable && a.Code != fragNeeded {
		s.by = a
		p.answered(number)
	}
}

// replied notes the reply of a target to a request.
func (p *pinger) replied(from netip.Addr, m, control []byte) {
	if p.header && len(m) > 0 {
		m = m[min(int(m[0]&0xf)*4, len(m)):]
	}
	if len(m) < icmpHeader+nonceSize || m[0] != echoReply || [nonceSize]byte(m[icmpHeader:]) != p.nonce {
		return
	}
	number := binary.BigEndian.Uint16(m[6:])
	p.mu.Lock()
	defer p.mu.Unlock()
	s, waits := p.waiting[number]
	if !waits || s.target != from {
		return
	}
	rtt := roundTrip(s.at, TimeStamp(control))
	e := &s.echo
	if e.Received == 0 || rtt < e.Min {
		e.Min = rtt
	}
	e.Max, e.Received, s.sum = max(e.Max, rtt), e.Received+1, s.sum+rtt
	p.answered(number)
}

// answered ends the wait for the answer to a request.
func (p *pinger) answered(number uint16) {
	c := p.waiting[number]
	delete(p.waiting, number)
	if c.left--; c.left == 0 {
		close(c.done)
	}
}

// forget drops the requests of a call that will not be answered.
func (p *pinger) forget(c *call) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for number, s := range p.waiting {
		if s.call == c {
			delete(p.waiting, number)
		}
	}
}

// result is what came of all requests.
func (p *pinger) result(c *call) checks.PingResult {
	p.mu.Lock()
	defer p.mu.Unlock()
	e := c.echo
	if e.Received > 0 {
		e.Avg = c.sum / time.Duration(e.Received)
	}
	if e.Received < e.Sent && c.by != (Answer{}) {
		e.Stop, e.By = c.by.Reason(), c.by.From
	}
	return e
}

// checksum is that of RFC 1071.
func checksum(b []byte) uint16 {
	var sum uint32
	for i, octet := range b {
		sum += uint32(octet) << (8 * (1 - i%2))
	}
	for sum > 0xffff {
		sum = sum>>16 + sum&0xffff
	}
	return ^uint16(sum)
}
