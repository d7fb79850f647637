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

const (
	// dnsResendInterval is the time after which an unanswered DNS query is sent again. By default a resolver waits
	// five seconds for a lost packet (resolv.conf(5)), which is the whole timeout of most probes.
	dnsResendInterval = time.Second
	// maxNameServers is the number of name servers in /etc/resolv.conf that the system uses (MAXNS, resolv.conf(5)).
	maxNameServers = 3

	// dnsHeaderBytes is the length of a DNS message's header (RFC 1035 §4.1.1).
	dnsHeaderBytes = 12
	// dnsRcodeMask selects the response code in the fourth byte of a DNS header (RFC 1035 §4.1.1).
	dnsRcodeMask = 0x0f
)

// systemResolver resolves names as configured on this machine, but recovers quickly from lost packets.
var systemResolver = dnsDialFunc((&net.Dialer{}).DialContext).newResolver(configuredNameServers)

// lookupAddresses returns the addresses of name. If no name server responds, the error wraps
// context.DeadlineExceeded, because that outcome does not show whether the name exists.
func lookupAddresses(ctx context.Context, resolver *net.Resolver, name string) ([]netip.Addr, error) {
	addresses, err := resolver.LookupNetIP(ctx, "ip", name)
	if isNameServerUnreachable(err) {
		return nil, fmt.Errorf("lookup %s: no name server responds: %w", name, context.DeadlineExceeded)
	}

	for i, address := range addresses {
		addresses[i] = address.Unmap()
	}
	return addresses, err
}

// isNameServerUnreachable reports whether a lookup failed because the name servers timed out or refused the
// connection. It compares text, because net.DNSError keeps only the text of the underlying error.
func isNameServerUnreachable(err error) bool {
	dnsErr, ok := errors.AsType[*net.DNSError](err)
	return ok && (dnsErr.IsTimeout || strings.HasSuffix(dnsErr.Err, syscall.ECONNREFUSED.Error()))
}

// A dnsDialFunc connects to a name server.
type dnsDialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// newResolver returns Go's resolver with a shorter wait for a lost packet or a dead server.
// listServers returns the addresses of all name servers, to which an unanswered query is also sent.
func (dial dnsDialFunc) newResolver(listServers func() []string) *net.Resolver {
	dialResending := func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		udpConn, isUDP := conn.(*net.UDPConn)
		if err != nil || !isUDP {
			return conn, err
		}

		// Without this deadline, the resolver's goroutine would keep waiting after its caller has given up.
		context.AfterFunc(ctx, func() { _ = udpConn.SetReadDeadline(expiredDeadline) })

		otherServers := func() []string {
			return slices.DeleteFunc(listServers(), func(server string) bool { return server == address })
		}
		return &resendingDNSConn{UDPConn: udpConn, ctx: ctx, dial: dial, otherServers: otherServers}, nil
	}
	return &net.Resolver{PreferGo: true, Dial: dialResending}
}

// A resendingDNSConn carries one DNS query over UDP, and sends it again until there is a response.
type resendingDNSConn struct {
	*net.UDPConn
	ctx  context.Context
	dial dnsDialFunc
	// otherServers returns the name servers other than the one to which this connection leads.
	otherServers func() []string
	query        []byte
	// deadline is the resolver's own deadline for the query. It is zero if there is none.
	deadline time.Time
}

func (c *resendingDNSConn) SetDeadline(deadline time.Time) error {
	c.deadline = deadline
	return c.UDPConn.SetDeadline(deadline)
}

func (c *resendingDNSConn) Write(query []byte) (int, error) {
	c.query = slices.Clone(query)
	return c.UDPConn.Write(query)
}

// Read waits for the response. After each dnsResendInterval it resends the query, and also tries another server.
func (c *resendingDNSConn) Read(response []byte) (int, error) {
	for attempt := 0; ; attempt++ {
		waitUntil := time.Now().Add(dnsResendInterval)
		if !c.deadline.IsZero() && c.deadline.Before(waitUntil) {
			waitUntil = c.deadline
		}
		if err := c.SetReadDeadline(waitUntil); err != nil {
			return 0, err
		}
		if c.ctx.Err() != nil {
			// The context has ended, so do not start to read. An ending context interrupts reads by setting a read
			// deadline in the past, but this loop may just have overwritten that deadline.
			return 0, os.ErrDeadlineExceeded
		}

		n, err := c.UDPConn.Read(response)
		isOutOfTime := c.ctx.Err() != nil || waitUntil.Equal(c.deadline)
		if !errors.Is(err, os.ErrDeadlineExceeded) || isOutOfTime {
			return n, err
		}

		if _, err := c.UDPConn.Write(c.query); err != nil {
			return 0, err
		}
		if servers := c.otherServers(); len(servers) > 0 {
			if n := c.queryOtherServer(servers[attempt%len(servers)], response); n > 0 {
				return n, nil
			}
		}
	}
}

// queryOtherServer repeats a DNS query to a second name server while the first server has not responded yet. It returns
// the length of the response, or 0 if there is none. A negative response, such as "no such name", also yields 0,
// because the slow first server may be the only one that knows the name.
func (c *resendingDNSConn) queryOtherServer(server string, response []byte) int {
	ctx, cancel := context.WithTimeout(c.ctx, dnsResendInterval)
	defer cancel()

	conn, err := c.dial(ctx, "udp", server)
	if err != nil {
		return 0
	}
	defer conn.Close()
	stopWatchingContext := context.AfterFunc(ctx, func() { conn.Close() })
	defer stopWatchingContext()

	if _, err := conn.Write(c.query); err != nil {
		return 0
	}
	n, err := conn.Read(response)
	if err != nil || n < dnsHeaderBytes || response[3]&dnsRcodeMask != 0 {
		return 0
	}
	return n
}

// configuredNameServers returns the addresses and ports of the name servers in /etc/resolv.conf.
// It returns nil if that file cannot be read.
func configuredNameServers() []string {
	content, _ := text.ReadFile("/etc/resolv.conf", checks.MaxFileSize)

	var servers []string
	for line := range strings.Lines(content) {
		fields := text.Fields(line)
		if len(fields) < 2 || fields[0] != "nameserver" || len(servers) == maxNameServers {
			continue
		}
		if _, err := netip.ParseAddr(fields[1]); err == nil {
			servers = append(servers, net.JoinHostPort(fields[1], "53"))
		}
	}
	return servers
}
