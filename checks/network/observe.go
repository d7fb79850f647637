package network

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

const (
	pings = 3
	// mtuTime is enough: the node has just responded, so what gets no response
	// within a second will get none.
	mtuTime = time.Second
)

// An extent is how far to look at a node.
type extent struct {
	Pings int  `json:"pings,omitempty"`
	MTU   int  `json:"mtu,omitempty"`   // the largest packet to try
	Trace bool `json:"trace,omitempty"` // follow the path even if the node responds
	// Ports of TCP are tried where nothing else responds, unless they are looked at anyway.
	Ports ports `json:"ports,omitempty"`
}

// A node is what was seen of another node. What is nil was not looked at, or
// could not be seen, and why.
type node struct {
	Echo       *checks.PingResult  `json:"echo,omitempty"`
	EchoUnseen *checks.ProbeError  `json:"echo_unseen,omitempty"`
	Path       *checks.TraceResult `json:"path,omitempty"`
	PathUnseen *checks.ProbeError  `json:"path_unseen,omitempty"`
	MTU        *checks.PathMTU     `json:"mtu,omitempty"`
	MTUUnseen  *checks.ProbeError  `json:"mtu_unseen,omitempty"`
	Ports      []outcome           `json:"ports,omitempty"`
}

// observeNode looks at a node as far as it was asked to, at everything at once. If the node
// does not respond, the rest may tell what is wrong: its path, and its ports.
func observeNode(ctx context.Context, host checks.Host, t checks.Target[extent]) (node, error) {
	address, err := netip.ParseAddr(t.Address)
	if err != nil {
		return node{}, checks.ErrNoAddress
	}
	var seen node
	var together sync.WaitGroup
	echo := func(ctx context.Context, count int) {
		echo, err := host.Network.Ping(ctx, address, count)
		seen.Echo, seen.EchoUnseen = part(echo.Rounded(), err)
	}
	trace := func(ctx context.Context) {
		way, err := host.Network.Trace(ctx, address)
		seen.Path, seen.PathUnseen = part(way, err)
	}
	half, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()
	if t.Ask.Pings > 0 {
		together.Go(func() { echo(half, t.Ask.Pings) })
	}
	if t.Ask.Trace {
		together.Go(func() { trace(half) })
	}
	if t.Ask.MTU > 0 {
		together.Go(func() {
			ctx, cancel := context.WithTimeout(half, mtuTime)
			defer cancel()
			mtu, err := host.Network.PathMTU(ctx, address, t.Ask.MTU)
			seen.MTU, seen.MTUUnseen = part(mtu, err)
		})
	}
	together.Wait()
	if seen.responded() || seen.reached() {
		return seen, nil
	}
	if t.Ask.Pings == 0 {
		together.Go(func() { echo(ctx, 1) })
	}
	if !t.Ask.Trace {
		together.Go(func() { trace(ctx) })
	}
	if len(t.Ask.Ports) > 0 {
		together.Go(func() {
			seen.Ports, _ = observePorts(ctx, host, checks.Target[ports]{Address: t.Address, Ask: t.Ask.Ports}) // what failed is among them
		})
	}
	together.Wait()
	if !seen.responded() && !seen.reached() {
		seen.MTU, seen.MTUUnseen = nil, nil // there is nothing to send packets to
	}
	return seen, nil
}

// part is a part of a look, or why it was not seen.
func part[T any](seen T, err error) (*T, *checks.ProbeError) {
	if err != nil {
		why := checks.ClassifyError(err)
		return nil, &why
	}
	return &seen, nil
}

// pinged says whether pings were sent, and responded whether one was answered.
func (n node) pinged() bool    { return n.Echo != nil && n.Echo.Sent > 0 }
func (n node) responded() bool { return n.pinged() && n.Echo.Received > 0 }

// reached says whether the node responded to the probes of its path.
func (n node) reached() bool { return n.Path != nil && n.Path.Reached }

// The identity of this node is its interfaces, and what its own name resolves to.
type identity struct {
	Interfaces []checks.Interface `json:"interfaces"`
	Resolved   []netip.Addr       `json:"resolved,omitempty"`
	Unresolved string             `json:"unresolved,omitempty"` // why the name does not resolve
}

func observeSelf(ctx context.Context, host checks.Host, t checks.Target[checks.NoParams]) (identity, error) {
	found, err := host.Machine.Interfaces()
	if err != nil {
		return identity{}, err
	}
	seen := identity{Interfaces: found}
	if seen.Resolved, err = host.Network.Lookup(ctx, t.Name); err != nil {
		if ctx.Err() != nil || checks.IsResourceExhausted(err) {
			return seen, cmp.Or(ctx.Err(), err)
		}
		seen.Unresolved = err.Error()
	}
	return seen, nil
}

const (
	tcp = "tcp"
	udp = "udp"

	// A Linux kernel sends each peer six ICMP errors at once, then one a second
	// (icmp_ratelimit of ip-sysctl): a port that did not respond at first is asked again
	// at this pace, which the ports of a node share. pacedEnough such datagrams are more
	// than one that got lost.
	pace        = 1100 * time.Millisecond
	pacedEnough = 2
)

// greetings is how a server begins whose protocol has it speak first, by port.
var greetings = map[int]string{22: peer.SSHGreeting, 25: peer.SMTPGreeting, 7025: peer.LMTPGreeting, 7110: peer.POP3Greeting, 7143: peer.IMAPGreeting}

// ports are numbers, by protocol: "tcp", "udp".
type ports map[string][]int

// A socket is one port.
type socket struct {
	number   int
	protocol string
}

// String gives "8301/udp".
func (s socket) String() string { return fmt.Sprintf("%d/%s", s.number, s.protocol) }

// sockets are the ports one by one, those of TCP first.
func (p ports) sockets() []socket {
	var out []socket
	for _, protocol := range []string{tcp, udp} {
		for _, number := range p[protocol] {
			out = append(out, socket{number, protocol})
		}
	}
	return out
}

// An end is how the probe of a port ended, or why that is not known.
type end struct {
	peer.Contact
	// Greeted: the server began as its protocol demands.
	Greeted bool `json:"greeted,omitempty"`
	// Paced: silent over UDP, though asked again as slowly as ICMP errors are sent.
	Paced  bool              `json:"paced,omitempty"`
	Unseen checks.ProbeError `json:"unseen,omitzero"`
}

// An outcome is an end, and the ports whose probes ended so.
type outcome struct {
	end
	Ports ports `json:"ports"`
}

// observePorts probes the ports of a node all at once: a dead one costs a single time-out.
// A fault of our own is recorded for the ports that could not be seen because of it, and
// returned too, so that the run may look again.
func observePorts(ctx context.Context, host checks.Host, t checks.Target[ports]) ([]outcome, error) {
	address, err := netip.ParseAddr(t.Address)
	if err != nil {
		return nil, checks.ErrNoAddress
	}
	probing, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()
	sockets := t.Ask.sockets()
	p := prober{network: host.Network, address: t.Address, next: time.Now()}
	ends, errs := make([]end, len(sockets)), make([]error, len(sockets))
	var all sync.WaitGroup
	var plain, numbers []int // a connection is all that there is to see of these
	for i, s := range sockets {
		if s.protocol == tcp && greetings[s.number] == "" {
			plain, numbers = append(plain, i), append(numbers, s.number)
		} else {
			all.Go(func() { ends[i], errs[i] = p.probe(probing, s) })
		}
	}
	for i, err := range host.Network.Connect(probing, address, numbers) {
		ends[plain[i]].Contact, errs[plain[i]] = peer.ClassifyDialError(probing, err)
	}
	all.Wait()
	if _, ok := ctx.Deadline(); ok && probing.Err() != nil && !slices.ContainsFunc(ends, func(e end) bool { return e.ReachedHost() }) {
		<-ctx.Done() // the run takes a node for alive when a look at it ends in time
	}
	return outcomes(sockets, ends, errs), cmp.Or(errs...)
}

// outcomes groups the ports whose probes ended alike.
func outcomes(sockets []socket, ends []end, errs []error) []outcome {
	var out []outcome
	for i, s := range sockets {
		e := ends[i]
		if err := errs[i]; err != nil {
			if op, ok := errors.AsType[*net.OpError](err); ok {
				err = op.Err // without the address, which differs from port to port
			}
			e.Unseen = checks.ClassifyError(err)
		}
		at := slices.IndexFunc(out, func(o outcome) bool { return o.end == e })
		if at < 0 {
			at, out = len(out), append(out, outcome{e, ports{}})
		}
		out[at].Ports[s.protocol] = append(out[at].Ports[s.protocol], s.number)
	}
	return out
}

// A prober probes the ports of one node.
type prober struct {
	network checks.Network
	address string
	mu      sync.Mutex
	next    time.Time // the last turn; at first, when all were asked at once
}

// probe speaks to a port: where the protocol has the server speak first its greeting is
// read, and over UDP, where a connection proves nothing, datagrams are exchanged.
func (p *prober) probe(ctx context.Context, s socket) (end, error) {
	address := net.JoinHostPort(p.address, strconv.Itoa(s.number))
	if s.protocol == tcp {
		line, c, err := peer.FetchGreeting(ctx, p.network, address, greetings[s.number])
		return end{Contact: c, Greeted: line != ""}, err
	}
	conn, err := p.network.Dial(ctx, s.protocol, address)
	if err != nil {
		c, err := peer.ClassifyDialError(ctx, err)
		return end{Contact: c}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	paced, err := p.exchange(ctx, conn)
	c, err := peer.ClassifyDialError(ctx, err)
	return end{Contact: c, Paced: paced >= pacedEnough && c.State == peer.NoResponse}, err
}

// exchange sends what no service minds, an empty datagram, and waits for a response or
// an ICMP error. It says how often it asked again at the pace of ICMP errors; pacedEnough
// times are all that there is to learn.
func (p *prober) exchange(ctx context.Context, conn net.Conn) (int, error) {
	deadline, _ := ctx.Deadline() // whoever probes sets one
	const enough = pace / 2       // to respond
	until := time.Now().Add(enough)
	for paced := 0; ; paced++ {
		_, err := conn.Write(nil)
		if err == nil {
			err = response(conn, until)
		}
		turn := deadline
		if errors.Is(err, os.ErrDeadlineExceeded) && paced < pacedEnough {
			if turn = p.turn(); deadline.Sub(turn) < enough {
				turn = deadline
			}
			err = response(conn, turn)
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) || turn.Equal(deadline) {
			return paced, cmp.Or(ctx.Err(), err) // of a connection that we closed ourselves, err says nothing
		}
		until = turn.Add(enough)
	}
}

// response waits for one until then.
func response(conn net.Conn, until time.Time) error {
	_ = conn.SetReadDeadline(until) // where it fails, so does the read
	_, err := conn.Read(make([]byte, 1))
	return err
}

// turn is when the next port may be asked again.
func (p *prober) turn() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.next = p.next.Add(pace)
	if now := time.Now(); p.next.Before(now) {
		p.next = now
	}
	return p.next
}
