package machine

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"time"
)

// connectionAttemptDelay is how long an address may take before the next one is tried too (RFC 8305 §5).
const connectionAttemptDelay = 250 * time.Millisecond

var systemNameDialer = &nameDialer{lookUp: systemResolver.LookupNetIP, connect: (&net.Dialer{}).DialContext}

// A nameDialer opens TCP connections to host names. Unlike net.Dialer, it overlaps its attempts on addresses of the
// same family, and remembers a silent address. Otherwise that address would add seconds to every connection, and the
// working ones would seem slow.
type nameDialer struct {
	lookUp  func(ctx context.Context, network, name string) ([]netip.Addr, error)
	connect func(ctx context.Context, network, address string) (net.Conn, error)

	// overtaken holds as keys the "address:port" that had not connected when a later attempt did. They are tried last.
	overtaken sync.Map
}

// dial returns the first connection that an address of the name accepts. If all fail, it returns the first one's error.
func (d *nameDialer) dial(ctx context.Context, name, port string) (net.Conn, error) {
	ips, err := d.lookUp(ctx, "ip", name)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}

	var first, last []string
	for _, ip := range alternateFamilies(ips) {
		address := net.JoinHostPort(ip.String(), port)
		if _, wasOvertaken := d.overtaken.Load(address); wasOvertaken {
			last = append(last, address)
		} else {
			first = append(first, address)
		}
	}
	return d.race(ctx, append(first, last...))
}

// alternateFamilies returns IPv4 and IPv6 addresses in turn, so that a broken family costs one delay (RFC 8305 §4).
func alternateFamilies(ips []netip.Addr) []netip.Addr {
	var preferred, others, alternating []netip.Addr
	for _, ip := range ips {
		if ip = ip.Unmap(); ip.Is4() == ips[0].Unmap().Is4() {
			preferred = append(preferred, ip)
		} else {
			others = append(others, ip)
		}
	}

	for i := range ips {
		if i < len(preferred) {
			alternating = append(alternating, preferred[i])
		}
		if i < len(others) {
			alternating = append(alternating, others[i])
		}
	}
	return alternating
}

// race starts an attempt on the next address after each failure or delay, and leaves the earlier attempts running.
func (d *nameDialer) race(ctx context.Context, addresses []string) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	type attempt struct {
		index int
		conn  net.Conn
		err   error
	}
	attempts := make(chan attempt)
	decided := make(chan struct{})
	defer close(decided)

	try := func(index int) {
		conn, err := d.connect(ctx, "tcp", addresses[index])
		select {
		case attempts <- attempt{index, conn, err}:
		case <-decided:
			if err == nil {
				conn.Close()
			}
		}
	}

	var firstErr error
	for started, failed := 0, 0; failed < len(addresses); {
		var tryNext <-chan time.Time
		if started < len(addresses) {
			go try(started)
			started++
			tryNext = time.After(connectionAttemptDelay)
		}

		select {
		case <-tryNext:
		case ended := <-attempts:
			if ended.err == nil {
				d.recordWinner(addresses, ended.index)
				return ended.conn, nil
			}
			if ended.index == 0 {
				firstErr = ended.err
			}
			failed++
		}
	}
	return nil, firstErr
}

func (d *nameDialer) recordWinner(addresses []string, winner int) {
	for _, address := range addresses[:winner] {
		d.overtaken.Store(address, true)
	}
	d.overtaken.Delete(addresses[winner])
}
