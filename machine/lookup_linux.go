package machine

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform/text"
)

// queryAgain is when a query that got no response is sent again. Resolvers wait five
// seconds for a packet that was lost (resolv.conf(5)), as long as most looks take.
const queryAgain = time.Second

// lookup asks for a name. That no name server responds is context.DeadlineExceeded:
// it says nothing of the name.
func lookup(ctx context.Context, resolver *net.Resolver, name string) ([]netip.Addr, error) {
	addresses, err := resolver.LookupNetIP(ctx, "ip", name)
	// Of the error that it had itself the resolver keeps only the text.
	if dns, ok := errors.AsType[*net.DNSError](err); ok && (dns.IsTimeout || strings.HasSuffix(dns.Err, syscall.ECONNREFUSED.Error())) {
		return nil, fmt.Errorf("lookup %s: no name server responds: %w", name, context.DeadlineExceeded)
	}
	for i, a := range addresses {
		addresses[i] = a.Unmap()
	}
	return addresses, err
}

// A dialer connects to a name server.
type dialer func(ctx context.Context, network, address string) (net.Conn, error)

// resolver is the system's, but for how long it waits for a lost packet or a dead server.
func (dial dialer) resolver(servers func() []string) *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		datagrams, ok := conn.(*net.UDPConn)
		if err != nil || !ok {
			return conn, err
		}
		// The resolver itself would wait on, though nobody waits for it any more.
		context.AfterFunc(ctx, func() { _ = datagrams.SetReadDeadline(time.Unix(1, 0)) })
		others := func() []string { return slices.DeleteFunc(servers(), func(s string) bool { return s == address }) }
		return &exchange{UDPConn: datagrams, ctx: ctx, dial: dial, others: others}, nil
	}}
}

// An exchange is one query, which is sent again until there is a response.
type exchange struct {
	*net.UDPConn
	ctx    context.Context
	dial   dialer
	others func() []string // the other name servers
	query  []byte
	until  time.Time
}

func (e *exchange) SetDeadline(t time.Time) error {
	e.until = t
	return e.UDPConn.SetDeadline(t)
}

func (e *exchange) Write(query []byte) (int, error) {
	e.query = slices.Clone(query)
	return e.UDPConn.Write(query)
}

func (e *exchange) Read(response []byte) (int, error) {
	for try := 0; ; try++ {
		next := time.Now().Add(queryAgain)
		if !e.until.IsZero() && e.until.Before(next) {
			next = e.until
		}
		if err := e.SetReadDeadline(next); err != nil {
			return 0, err
		}
		if e.ctx.Err() != nil { // it may have ended before we set the deadline
			return 0, os.ErrDeadlineExceeded
		}
		n, err := e.UDPConn.Read(response)
		if !errors.Is(err, os.ErrDeadlineExceeded) || e.ctx.Err() != nil || next.Equal(e.until) {
			return n, err
		}
		if _, err := e.UDPConn.Write(e.query); err != nil {
			return 0, err
		}
		if others := e.others(); len(others) > 0 {
			if n := e.askAnother(others[try%len(others)], response); n > 0 {
				return n, nil
			}
		}
	}
}

// askAnother is the length of another server's response; 0 without one. That it does not know a
// name does not count: the first one may be slow, and the only one with the zone.
func (e *exchange) askAnother(server string, response []byte) int {
	const header, rcode = 12, 0x0f // RFC 1035 §4.1.1
	ctx, cancel := context.WithTimeout(e.ctx, queryAgain)
	defer cancel()
	conn, err := e.dial(ctx, "udp", server)
	if err != nil {
		return 0
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if _, err := conn.Write(e.query); err != nil {
		return 0
	}
	n, err := conn.Read(response)
	if err != nil || n < header || response[3]&rcode != 0 {
		return 0
	}
	return n
}

// nameServers are those that the system asks: resolv.conf(5).
func nameServers() []string {
	const most = 3                                                      // MAXNS
	content, _ := text.ReadFile("/etc/resolv.conf", checks.MaxFileSize) // without it there is no other
	var out []string
	for line := range strings.Lines(content) {
		if words := text.Fields(line); len(words) > 1 && words[0] == "nameserver" && len(out) < most {
			if _, err := netip.ParseAddr(words[1]); err == nil {
				out = append(out, net.JoinHostPort(words[1], "53"))
			}
		}
	}
	return out
}
