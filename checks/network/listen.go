package network

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

// ListenFile is the path of a marker file. While the file exists, the node listens on the ports that other nodes
// must reach and that no service uses yet. Only carbonio-check fleet --listen sets it.
var ListenFile = checks.Input[string]{Name: "listen"}

var listeners = &checks.Probe[listening, heard]{
	Kind:    "listener",
	Timeout: 30 * time.Minute,
	Targets: listenerTargets,
	Observe: observeListener,
}

// A listening is where to listen, and until which file is gone.
type listening struct {
	At    string `json:"at"` // the address of the node
	Ports ports  `json:"ports"`
	While string `json:"while"`
}

// heard is where a node listened, and who came, by address.
type heard struct {
	Ports ports                `json:"ports"`
	From  map[netip.Addr]ports `json:"from,omitempty"`
}

// listenerTargets are the ports of this node that any other must reach. Once Carbonio is
// installed there are none: a service that is down would look well, and could not start.
func listenerTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[listening], error) {
	file, _ := ListenFile.Value(scope)
	self := scope.Node(scope.Self().Node)
	if file == "" {
		return nil, nil
	}
	needed := map[socket]bool{}
	for _, n := range scope.Topology.Nodes {
		if n.Name == self.Name || scope.Self().Phase == checks.Health {
			continue
		}
		for _, e := range platform.Between(n, self, scope.Release) {
			needed[socket{e.Number, e.Port.Protocol}] = true
		}
	}
	return []checks.Target[listening]{{Name: self.Name, Ask: listening{address(self), grouped(needed), file}}}, nil
}

// grouped are sockets by protocol.
func grouped(all map[socket]bool) ports {
	out := ports{}
	for s := range all {
		out[s.protocol] = append(out[s.protocol], s.number)
	}
	for _, numbers := range out {
		slices.Sort(numbers)
	}
	return out
}

// An ear hears on the ports of one address.
type ear struct {
	mu    sync.Mutex
	bound map[socket]bool
	from  map[netip.Addr]map[socket]bool
	all   sync.WaitGroup
}

// observeListener listens where nobody does, accepts connections and closes them, and returns
// each datagram to its sender: nothing else is ever answered.
func observeListener(ctx context.Context, host checks.Host, t checks.Target[listening]) (heard, error) {
	local, ok := host.Network.(checks.ListeningNetwork)
	switch {
	case !ok:
		return heard{}, errors.New("nothing can listen here")
	case t.Ask.At == "":
		return heard{}, checks.ErrNoAddress
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	e := &ear{bound: map[socket]bool{}, from: map[netip.Addr]map[socket]bool{}}
	for _, s := range t.Ask.Ports.sockets() {
		at := net.JoinHostPort(t.Ask.At, strconv.Itoa(s.number))
		if s.protocol == tcp {
			if l, err := local.Listen(at); err == nil {
				e.bound[s] = true
				e.all.Go(func() { e.accept(ctx, s, l) })
			}
		} else if c, err := local.ListenPacket(at); err == nil {
			e.bound[s] = true
			e.all.Go(func() { e.echo(ctx, s, c) })
		}
	}
	for there(host, t.Ask.While) && ctx.Err() == nil {
		pause(ctx)
	}
	cancel()
	e.all.Wait()
	out := heard{grouped(e.bound), map[netip.Addr]ports{}}
	for from, at := range e.from {
		out.From[from] = grouped(at)
	}
	return out, nil
}

func pause(ctx context.Context) {
	select {
	case <-time.After(100 * time.Millisecond):
	case <-ctx.Done():
	}
}

func there(host checks.Host, file string) bool {
	_, err := fs.Stat(host.Files, file[1:])
	return err == nil
}

func (e *ear) accept(ctx context.Context, s socket, l net.Listener) {
	defer context.AfterFunc(ctx, func() { l.Close() })()
	for ctx.Err() == nil {
		conn, err := l.Accept()
		if err != nil { // too many open files, or the end
			pause(ctx)
			continue
		}
		e.hear(s, conn.RemoteAddr())
		conn.Close()
	}
}

func (e *ear) echo(ctx context.Context, s socket, c net.PacketConn) {
	defer context.AfterFunc(ctx, func() { c.Close() })()
	for ctx.Err() == nil {
		if _, from, err := c.ReadFrom(make([]byte, 1)); err == nil {
			e.hear(s, from)
			_, _ = c.WriteTo([]byte{0}, from) // whoever asked sees whether it arrives
		}
	}
}

// mostHeard bounds the addresses that are kept.
const mostHeard = 10000

func (e *ear) hear(s socket, from net.Addr) {
	at, err := netip.ParseAddrPort(from.String())
	if err != nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	who := at.Addr().Unmap()
	if e.from[who] == nil && len(e.from) < mostHeard {
		e.from[who] = map[socket]bool{}
	}
	if e.from[who] != nil {
		e.from[who][s] = true
	}
}

// A listener is a node that listened, and who came.
type listener struct {
	checks.Basis
	bound map[socket]bool
	from  map[socket][]netip.Addr
	// unheard are the nodes that were answered, and whose address did not come.
	unheard []string
}

func newListeners(seen checks.Observations) map[string]*listener {
	out := map[string]*listener{}
	for s := range listeners.Results(seen) {
		h, got := s.Data()
		if !got {
			continue
		}
		l := &listener{Basis: s, bound: map[socket]bool{}, from: map[socket][]netip.Addr{}}
		for _, at := range h.Ports.sockets() {
			l.bound[at] = true
		}
		for _, from := range slices.SortedStableFunc(maps.Keys(h.From), netip.Addr.Compare) {
			for _, at := range h.From[from].sockets() {
				l.from[at] = append(l.from[at], from)
			}
		}
		out[s.Vantage] = l
	}
	return out
}

// binds says whether the node listened on a port for this run; one that did not listen is nil.
func (l *listener) binds(s socket) bool { return l != nil && l.bound[s] }

func (l *listener) came(s socket, from netip.Addr) bool {
	_, found := slices.BinarySearchFunc(l.from[s], from, netip.Addr.Compare)
	return found
}

// missed says whether the answer to a probe was not the node's, from whatever address it came.
func (l *listener) missed(r result, from netip.Addr) bool {
	return !l.came(r.socket, from) && (r.State == peer.Refused || len(l.from[r.socket]) == 0)
}

// judgeHeard judges the probe of a port on which the node listened for this run, and of which the
// two ends did not see the same.
func (p probed) judgeHeard() checks.Finding {
	switch {
	case p.To.heard.came(p.socket, p.own.Address):
		return port.Fail(p.Basis, p.name, "packets to %s arrive, but its replies are lost (%s)", p.name, p.Port.Purpose).
			Got("no response").Want("a response").WithRemedy(checks.RunOn(p.To.Name, "ip route get "+p.own.Address.String()+"; nft list ruleset").Repeatable())
	case p.State == peer.Refused:
		return port.Fail(p.Basis, p.name, "a firewall refuses connections to %s, on which the node listens (%s)", p.name, p.Port.Purpose).
			Got("refused").Want("open").WithRemedy(p.openFirewall())
	case p.State == peer.NoResponse && p.alive.any():
		return port.Fail(p.Basis, p.name, "%s does not respond: a firewall drops the packets (%s)", p.name, p.Port.Purpose).
			Got("no response").Want("a response").WithRemedy(p.openFirewall())
	case !p.ReachedHost():
		return p.judgeBlocked().CausedBy(checks.PingRef(p.To.Name))
	}
	p.To.heard.unheard = append(p.To.heard.unheard, p.Node)
	if !p.To.heard.missed(*p.result, p.own.Address) {
		return port.Pass(p.Basis, p.name, "%s is reachable, from another address (%s)", p.name, p.Port.Purpose)
	}
	return port.Fail(p.Basis, p.name, "another machine answers in place of %s (%s)", p.name, p.Port.Purpose).
		Got("the node listened, and nothing came").Want("the node itself").WithRemedy(checks.RunHere("ip route get " + p.at + "; arping -c3 " + p.at).Repeatable())
}

// judge says whether the addresses of connections are changed on their way to the node.
func (l *listener) judge(scope checks.Scope, node string) checks.Finding {
	if len(l.bound) == 0 {
		return Translation.Skip(l, node, "%s listened on no port: Carbonio is installed, or none is free", node)
	}
	var strangers []string
	for _, at := range slices.SortedStableFunc(maps.Keys(l.from), socket.compare) {
		for _, from := range l.from[at] {
			isNode := slices.ContainsFunc(scope.Topology.Nodes, func(n platform.Node) bool { return n.Address == from })
			if !isNode && !slices.Contains(strangers, from.String()) {
				strangers = append(strangers, from.String())
			}
		}
	}
	slices.Sort(l.unheard)
	from := slices.Compact(l.unheard)
	if len(from) == 0 || len(strangers) == 0 {
		return Translation.Pass(l, node, "connections to %s arrive from the addresses of the nodes", node)
	}
	return Translation.Warn(l, node, "a router changes the address of connections to %s", node).
		Got("%s came as %s", strings.Join(from, ", "), strings.Join(strangers, ", ")).Want("the addresses of the nodes")
}
