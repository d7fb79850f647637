package clock

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/beevik/ntp"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// timeServerData is the outcome of querying one time server.
type timeServerData struct {
	// Replies is the number of queries that the server replied to.
	Replies int `json:"answered,omitempty"`
	// Best is the most accurate reply, or nil if the server sent none.
	Best *ntpReply `json:"best,omitempty"`
	// Contact describes how the queries failed. It is set only if there is no reply.
	Contact peer.Contact `json:"contact,omitzero"`
	// ResolveErr is the reason why the server's name could not be resolved.
	ResolveErr string `json:"unresolved,omitempty"`
}

// An ntpReply is one reply packet from a time server.
type ntpReply struct {
	// Address is the IP address and port that sent the reply.
	Address string `json:"address"`
	// Offset is the correction that must be added to the local clock.
	Offset time.Duration `json:"offset"`
	// Delay is the round-trip time.
	Delay time.Duration `json:"delay"`
	// Stratum is normally 1 to 15. It is 0 in a kiss-o'-death packet, and 16 if the server is not synchronised.
	Stratum int `json:"stratum"`
	// Leap is the leap indicator, which is 3 if the server is not synchronised.
	Leap int `json:"leap,omitempty"`
	// Kiss is the code in a kiss-o'-death packet, such as "RATE".
	Kiss string `json:"kiss,omitempty"`
	// FailedTest names the RFC 5905 sanity test that the reply fails. It is empty for a valid reply.
	FailedTest string `json:"refused,omitempty"`
	// RootDistance is the maximum error of the server's own time: half its root delay plus its root dispersion.
	RootDistance time.Duration `json:"distance,omitempty"`
}

const (
	// queriesPerServer is the number of concurrent requests to a time server.
	// With this many, at least one request is likely to meet no network delay, and a public server is not burdened.
	queriesPerServer = 4

	// lateReplyRTTMultiplier limits the wait for further replies to a multiple of the first reply's delay.
	// The limit is needed because a rate-limited server replies only once.
	lateReplyRTTMultiplier = 3
	// minLateReplyWait is the shortest wait for further replies after the first reply has arrived.
	minLateReplyWait = 50 * time.Millisecond
)

// observeTimeServer queries one time server. The queries end before the probe's deadline, so that a silent server is
// recorded as silent and not as a probe timeout.
func observeTimeServer(
	ctx context.Context, host checks.Host, target checks.Target[checks.NoParams],
) (timeServerData, error) {
	queryCtx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()

	addresses, err := resolveServer(queryCtx, host.Network, target.Address)
	switch {
	case err != nil && checks.ClassifyError(err).Code == checks.CodeOther:
		return timeServerData{ResolveErr: err.Error()}, nil
	case err != nil:
		return timeServerData{}, err
	}
	return sampleServer(ctx, queryCtx, host.Network, addresses)
}

// resolveServer returns the "IP:port" addresses for a "name:port" address.
func resolveServer(ctx context.Context, network checks.Network, address string) ([]string, error) {
	name, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	if _, err := netip.ParseAddr(name); err == nil {
		return []string{address}, nil
	}

	ips, err := network.Lookup(ctx, name)
	if err == nil && len(ips) == 0 {
		err = errors.New("it has no address")
	}

	var addresses []string
	for _, ip := range ips {
		addresses = append(addresses, net.JoinHostPort(ip.String(), port))
	}
	return addresses, err
}

// sampleServer sends concurrent queries and returns the best reply. It spreads the queries over the addresses,
// which belong to a pool or are one server's IPv4 and IPv6 addresses. The queries end with queryCtx.
func sampleServer(
	probeCtx, queryCtx context.Context, network checks.Network, addresses []string,
) (timeServerData, error) {
	queryCtx, stopQueries := context.WithCancel(queryCtx)
	defer stopQueries()

	type queryResult struct {
		reply ntpReply
		err   error
	}
	results := make(chan queryResult, queriesPerServer)
	start := time.Now()
	for i := range queriesPerServer {
		go func() {
			reply, err := queryNTP(queryCtx, network, addresses[i%len(addresses)])
			results <- queryResult{reply, err}
		}()
	}

	var data timeServerData
	var localErr error
	for range queriesPerServer {
		result := <-results
		if result.err != nil {
			contact, err := classifyQueryError(probeCtx, result.err)
			data.Contact = cmp.Or(data.Contact, contact)
			localErr = cmp.Or(localErr, err)
			continue
		}

		data.Replies++
		if data.Replies == 1 {
			timer := time.AfterFunc(max(lateReplyRTTMultiplier*time.Since(start), minLateReplyWait), stopQueries)
			defer timer.Stop()
		}
		if data.Best == nil || isBetterReply(result.reply, *data.Best) {
			data.Best = &result.reply
		}
	}

	switch {
	case data.Best != nil:
		data.Contact = peer.Contact{}
	case localErr != nil:
		return timeServerData{}, localErr
	}
	return data, nil
}

// isBetterReply reports whether a is preferable to b. A valid reply beats an invalid one, and otherwise the faster wins.
func isBetterReply(a, b ntpReply) bool {
	if (a.FailedTest == "") != (b.FailedTest == "") {
		return a.FailedTest == ""
	}
	return a.Delay < b.Delay
}

// queryNTP sends one NTP request and returns the reply. The context must have a deadline.
func queryNTP(ctx context.Context, network checks.Network, address string) (ntpReply, error) {
	conn, err := network.Dial(ctx, "udp", address)
	if err != nil {
		return ntpReply{}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	deadline, _ := ctx.Deadline()
	filtered := &replyFilterConn{Conn: conn}
	response, err := ntp.QueryWithOptions(address, ntp.QueryOptions{
		Timeout:       time.Until(deadline),
		Dialer:        func(string, string) (net.Conn, error) { return filtered, nil },
		GetSystemTime: filtered.lastPacketTime,
	})
	if err != nil {
		return ntpReply{}, err
	}

	return ntpReply{
		Address:      address,
		Offset:       response.ClockOffset,
		Delay:        response.RTT,
		Stratum:      int(response.Stratum),
		Leap:         int(response.Leap),
		Kiss:         response.KissCode,
		FailedTest:   failedSanityTest(response),
		RootDistance: response.RootDelay/2 + response.RootDispersion,
	}, nil
}

// These constants name the sanity tests that an NTP reply can fail (RFC 5905, A.5.1.1).
// Packets that do not belong to our request are handled earlier, by replyFilterConn.
const (
	rejectReasonKissOfDeath         = "kiss-o'-death"
	rejectReasonUnsynchronized      = "not synchronised"   // The stratum is 16 or the leap indicator is 3.
	rejectReasonRootDistance        = "root distance"      // The root distance reaches maxRootDistance.
	rejectReasonBeforeReferenceTime = "transmitted before" // The reply is dated before the server's last clock update.
	rejectReasonNegativeDelay       = "negative delay"     // The server's processing time exceeds the whole round trip.
)

const (
	// maxRootDistance is the root distance from which an NTP reply is invalid (MAXDISP in RFC 5905).
	maxRootDistance = 16 * time.Second
	// maxRoundTripDiscrepancy is how much two healthy clocks may disagree about the length of one round trip.
	maxRoundTripDiscrepancy = time.Millisecond
)

// failedSanityTest returns the first sanity test that the response fails, or "" if the response is valid.
// A server whose last clock update is old does not fail for that alone, because its reported error (root dispersion)
// already grows with that age.
func failedSanityTest(response *ntp.Response) string {
	stamps := response.Timestamps
	heldByServer := stamps.ServerXmit.Sub(stamps.ServerRecv)
	waitedByClient := stamps.ClientRecv.Sub(stamps.ClientXmit)

	switch {
	case response.Stratum == 0:
		return rejectReasonKissOfDeath
	case response.Stratum >= 16, response.Leap == ntp.LeapNotInSync:
		return rejectReasonUnsynchronized
	case response.RootDelay/2+response.RootDispersion >= maxRootDistance:
		return rejectReasonRootDistance
	case stamps.ServerXmit.Before(response.ReferenceTime):
		return rejectReasonBeforeReferenceTime
	case heldByServer > waitedByClient+maxRoundTripDiscrepancy:
		return rejectReasonNegativeDelay
	}
	return ""
}

// A replyFilterConn skips packets whose origin timestamp does not match the request (RFC 5905, section 8).
// If no matching packet arrives, Read returns the first stray packet, so that the caller can report it.
type replyFilterConn struct {
	net.Conn
	requestTimestamp []byte
	firstStray       []byte
}

// These constants describe the layout of an NTP packet, in bytes.
const (
	ntpPacketSize               = 48
	originTimestampByteOffset   = 24
	transmitTimestampByteOffset = 40
)

// lastPacketTime returns the kernel's timestamp of the last received packet, or the current time if there is none.
// A busy machine reads a reply milliseconds after its arrival, and half of that lag would count as clock offset.
func (c *replyFilterConn) lastPacketTime() time.Time {
	if stamped, ok := c.Conn.(checks.TimestampedConn); ok && !stamped.Received().IsZero() {
		return stamped.Received()
	}
	return time.Now()
}

func (c *replyFilterConn) Write(request []byte) (int, error) {
	if len(request) >= ntpPacketSize {
		c.requestTimestamp = slices.Clone(request[transmitTimestampByteOffset : transmitTimestampByteOffset+8])
	}
	return c.Conn.Write(request)
}

func (c *replyFilterConn) Read(buffer []byte) (int, error) {
	for {
		n, err := c.Conn.Read(buffer)
		switch {
		case err != nil && c.firstStray != nil:
			return copy(buffer, c.firstStray), nil
		case err != nil, c.matchesRequest(buffer[:n]):
			return n, err
		case c.firstStray == nil:
			c.firstStray = slices.Clone(buffer[:n])
		}
	}
}

func (c *replyFilterConn) matchesRequest(packet []byte) bool {
	return len(packet) >= ntpPacketSize &&
		slices.Equal(packet[originTimestampByteOffset:originTimestampByteOffset+8], c.requestTimestamp)
}

// classifyQueryError returns how the server behaved in a failed query.
// It returns an error instead if the cause lies on this machine.
func classifyQueryError(ctx context.Context, err error) (peer.Contact, error) {
	contact, unclassified := peer.ClassifyDialError(ctx, err)
	_, isSocketError := errors.AsType[*net.OpError](err)

	switch {
	case unclassified == nil, errors.Is(ctx.Err(), context.Canceled):
		return contact, unclassified
	case errors.Is(err, net.ErrClosed):
		// A closed connection means that the server did not reply in time, because queryNTP closes it at the deadline.
		return peer.Contact{State: peer.NoResponse}, nil
	case isSocketError:
		return peer.Contact{}, err
	}
	return peer.Contact{State: peer.WrongProtocol, Words: "time server: " + err.Error()}, nil
}
