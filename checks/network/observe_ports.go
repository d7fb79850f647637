package network

import (
	"cmp"
	"context"
	"errors"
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
	// udpRetryInterval is the time between two retries to the silent UDP ports of one node. Linux sends a peer six
	// ICMP errors at once and then one a second (icmp_ratelimit in ip-sysctl), so a faster retry could get no reply.
	udpRetryInterval = 1100 * time.Millisecond
	// maxUDPRetries is the number of unanswered retries that rules out the loss of a single packet.
	maxUDPRetries = 2
)

// expectedGreetings maps each port on which the server speaks first to the start of its greeting. On any other port,
// the probe only learns that something listens. Other modules test the protocols of LDAP, HTTP, PostgreSQL and Consul.
var expectedGreetings = map[int]string{
	22:   peer.SSHGreeting,
	25:   peer.SMTPGreeting,
	7025: peer.LMTPGreeting,
	7110: peer.POP3Greeting,
	7143: peer.IMAPGreeting,
}

// portTargets returns the other nodes, each with the ports that this node must reach on it.
func portTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[portsByProtocol], error) {
	self := scope.Self()

	var targets []checks.Target[portsByProtocol]
	for _, edge := range scope.Topology.EdgesFrom(scope.Node(self.Node), self.Release) {
		// The loop visits the connections in the order of their destination nodes. Add one probe target per
		// destination, whenever the node name changes.
		if len(targets) == 0 || targets[len(targets)-1].Node != edge.To.Name {
			targets = append(targets, checks.Target[portsByProtocol]{
				Name:    edge.To.Name,
				Node:    edge.To.Name,
				Address: nodeAddress(*edge.To),
				Ask:     portsByProtocol{},
			})
		}
		ports := targets[len(targets)-1].Ask
		ports[edge.Port.Protocol] = append(ports[edge.Port.Protocol], edge.Number)
	}
	return targets, nil
}

// A portOutcome is how the attempt to reach one port ended.
type portOutcome struct {
	peer.Contact
	// Greeted is set if the server sent the greeting that its protocol requires.
	Greeted bool `json:"greeted,omitempty"`
	// SilentAfterRetries is set if a UDP port stayed silent even when retried slowly enough for ICMP rate limiting.
	SilentAfterRetries bool `json:"paced,omitempty"`
	// ProbeError is the local failure that kept the port from being tried, if there was one.
	ProbeError checks.ProbeError `json:"unseen,omitzero"`
}

// hasNoRoute reports whether a router, or the local kernel, knows no way to the node.
func (o portOutcome) hasNoRoute() bool {
	return o.State == peer.Unreachable ||
		o.State == peer.Rejected && (o.Words == "host unreachable" || o.Words == "network unreachable")
}

// portsWithSameOutcome lists the ports of a node that had the same outcome.
type portsWithSameOutcome struct {
	portOutcome
	Ports portsByProtocol `json:"ports"`
}

// observePorts tries all ports of a node concurrently, so that a dead node costs a single timeout.
// A local failure is recorded for the ports that it affects. It is also returned, so that the runner can retry.
func observePorts(
	ctx context.Context, host checks.Host, target checks.Target[portsByProtocol],
) ([]portsWithSameOutcome, error) {
	address, err := netip.ParseAddr(target.Address)
	if err != nil {
		return nil, checks.ErrNoAddress
	}
	probeCtx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()

	ports := target.Ask.flatten()
	outcomes := make([]portOutcome, len(ports))
	errs := make([]error, len(ports))
	prober := portProber{network: host.Network, address: target.Address, lastRetryAt: time.Now()}

	// TCP ports without a greeting need only a connection, and Connect tries them all from one goroutine.
	var workers sync.WaitGroup
	var connectIndexes, connectNumbers []int
	for i, port := range ports {
		if port.protocol == protocolTCP && expectedGreetings[port.number] == "" {
			connectIndexes = append(connectIndexes, i)
			connectNumbers = append(connectNumbers, port.number)
		} else {
			workers.Go(func() { outcomes[i], errs[i] = prober.probePort(probeCtx, port) })
		}
	}
	for n, err := range host.Network.Connect(probeCtx, address, connectNumbers) {
		i := connectIndexes[n]
		outcomes[i].Contact, errs[i] = peer.ClassifyDialError(probeCtx, err)
	}
	workers.Wait()

	// If no port replied, wait for the deadline before returning. The probe runner treats a probe that returns before
	// its deadline as a sign that the destination node is alive.
	_, hasDeadline := ctx.Deadline()
	if hasDeadline && probeCtx.Err() != nil && !slices.ContainsFunc(outcomes, portOutcome.ReachedHost) {
		<-ctx.Done()
	}
	return groupByOutcome(ports, outcomes, errs), cmp.Or(errs...)
}

// groupByOutcome returns the ports grouped by their outcome.
// The three slices have one element per port, in the same order.
func groupByOutcome(ports []transportPort, outcomes []portOutcome, errs []error) []portsWithSameOutcome {
	var groups []portsWithSameOutcome
	for i, port := range ports {
		outcome := outcomes[i]
		if err := errs[i]; err != nil {
			if opErr, ok := errors.AsType[*net.OpError](err); ok {
				// Unwrap the error, because its text includes the port number, which would keep equal outcomes from
				// being merged.
				err = opErr.Err
			}
			outcome.ProbeError = checks.ClassifyError(err)
		}

		g := slices.IndexFunc(groups, func(group portsWithSameOutcome) bool { return group.portOutcome == outcome })
		if g < 0 {
			g = len(groups)
			groups = append(groups, portsWithSameOutcome{outcome, portsByProtocol{}})
		}
		groups[g].Ports[port.protocol] = append(groups[g].Ports[port.protocol], port.number)
	}
	return groups
}

// A portProber reads the greetings and tries the UDP ports of one node. It spaces out the UDP retries of all ports.
type portProber struct {
	network checks.Network
	address string

	mu sync.Mutex
	// lastRetryAt is the latest time reserved for a UDP retry. At first it is the time of the initial datagrams.
	lastRetryAt time.Time
}

// probePort reads the greeting of a TCP port. For a UDP port it sends datagrams, because connecting proves nothing.
func (p *portProber) probePort(ctx context.Context, port transportPort) (portOutcome, error) {
	address := net.JoinHostPort(p.address, strconv.Itoa(port.number))
	if port.protocol == protocolTCP {
		greeting, contact, err := peer.FetchGreeting(ctx, p.network, address, expectedGreetings[port.number])
		return portOutcome{Contact: contact, Greeted: greeting != ""}, err
	}

	conn, err := p.network.Dial(ctx, port.protocol, address)
	if err != nil {
		contact, err := peer.ClassifyDialError(ctx, err)
		return portOutcome{Contact: contact}, err
	}
	defer conn.Close()
	stopWatching := context.AfterFunc(ctx, func() { conn.Close() })
	defer stopWatching()

	retries, err := p.sendEmptyDatagrams(ctx, conn)
	contact, err := peer.ClassifyDialError(ctx, err)
	silentAfterRetries := retries >= maxUDPRetries && contact.State == peer.NoResponse
	return portOutcome{Contact: contact, SilentAfterRetries: silentAfterRetries}, err
}

// sendEmptyDatagrams sends an empty datagram, which harms no service, and waits for a reply or an ICMP error.
// It retries up to maxUDPRetries times as far as ctx allows, and returns the number of retries.
// ctx must have a deadline.
func (p *portProber) sendEmptyDatagrams(ctx context.Context, conn net.Conn) (retries int, err error) {
	const replyTimeout = udpRetryInterval / 2
	deadline, _ := ctx.Deadline()

	sentAt := time.Now()
	for ; ; retries++ {
		if _, err = conn.Write(nil); err == nil {
			err = awaitDatagram(conn, sentAt.Add(replyTimeout))
		}

		// Keep listening until the next retry is due, or until the deadline if there is no time for another.
		nextRetry := deadline
		if errors.Is(err, os.ErrDeadlineExceeded) && retries < maxUDPRetries {
			if slot := p.reserveRetrySlot(); deadline.Sub(slot) >= replyTimeout {
				nextRetry = slot
			}
			err = awaitDatagram(conn, nextRetry)
		}

		if !errors.Is(err, os.ErrDeadlineExceeded) || nextRetry.Equal(deadline) {
			// If ctx has ended, err only reports that the socket was closed because of it.
			return retries, cmp.Or(ctx.Err(), err)
		}
		sentAt = nextRetry
	}
}

// awaitDatagram waits until deadline for a datagram or an ICMP error on conn. It returns nil if a datagram arrives.
func awaitDatagram(conn net.Conn, deadline time.Time) error {
	_ = conn.SetReadDeadline(deadline) // If setting the deadline fails, the read fails too.
	_, err := conn.Read(make([]byte, 1))
	return err
}

// reserveRetrySlot returns the next free time at which a UDP port of the node may be retried.
func (p *portProber) reserveRetrySlot() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.lastRetryAt = p.lastRetryAt.Add(udpRetryInterval)
	if now := time.Now(); p.lastRetryAt.Before(now) {
		p.lastRetryAt = now
	}
	return p.lastRetryAt
}
