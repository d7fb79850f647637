package path

import (
	"context"
	"errors"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xtime"
)

// pingInterval is the time between two echo requests. It is short because it determines the duration of the check.
const pingInterval = 50 * time.Millisecond

// Ping sends count ICMP echo requests to target, and waits for the replies until ctx ends.
// It uses a datagram socket if net.ipv4.ping_group_range allows that, and otherwise a raw socket.
//
// Only replies from the target count. If a router reports a request as undeliverable, the result names the router
// and the reason. The library pro-bing is not used here because it can do neither: it accepts a reply from any
// address, and hides ICMP errors, so that "host unreachable" would look like silence.
func Ping(ctx context.Context, target netip.Addr, count int) (checks.Echo, error) {
	_, err := sourceAddressFor(target)
	if reason := routeFailureReason(err); reason != "" {
		return checks.Echo{Sent: count, Stop: reason}, nil
	}
	if err != nil {
		return checks.Echo{}, err
	}

	socket, err := acquireEchoSocket()
	if err != nil {
		return checks.Echo{}, err
	}
	defer socket.release()

	session := &pingSession{target: target, unanswered: count, allAnswered: make(chan struct{})}
	defer socket.dropPendingRequests(session)

	start := time.Now()
	for i := range count {
		if i > 0 {
			// The send time is computed from the start of the ping, so that one late request does not delay the others.
			xtime.Sleep(ctx, time.Until(start.Add(time.Duration(i)*pingInterval)))
		}
		if deadline, hasDeadline := ctx.Deadline(); ctx.Err() != nil || hasDeadline && time.Now().After(deadline) {
			// Stop sending, because a further request could not be answered in time and would wrongly count as lost.
			// On a busy machine, the context ends some time after its deadline.
			break
		}

		// EPERM for the first request means that the local firewall blocks pings.
		// EPERM for a later request means a rate limit.
		err := socket.sendRequest(session)
		if errors.Is(err, unix.EPERM) && i == 0 {
			return checks.Echo{Sent: count, Stop: checks.StopReasonLocalFirewall}, nil
		}
		if err != nil {
			return socket.pingResultFor(session), err
		}
	}

	select {
	case <-session.allAnswered:
	case <-ctx.Done():
		// A reply that arrived in time still counts, even if the socket's reader has not been scheduled yet.
		_ = socket.raw.Control(func(fd uintptr) { socket.processIncoming(int(fd)) })
	}
	return socket.pingResultFor(session), ignoreTimeout(ctx.Err())
}

// A pingSession is the state of one call of [Ping]. The mutex of the echoSocket guards it.
type pingSession struct {
	target   netip.Addr
	stats    checks.Echo
	totalRTT time.Duration
	// rejection is the latest ICMP error about one of the session's requests.
	rejection ICMPMessage

	// unanswered counts the requests, including unsent ones, that have had neither a reply nor an ICMP error.
	unanswered int
	// allAnswered is closed when unanswered reaches zero.
	allAnswered chan struct{}
}

// addReply adds the round-trip time of a reply to the session's statistics.
func (s *pingSession) addReply(rtt time.Duration) {
	if s.stats.Received == 0 || rtt < s.stats.Min {
		s.stats.Min = rtt
	}
	s.stats.Max = max(s.stats.Max, rtt)
	s.stats.Received++
	s.totalRTT += rtt
}

// result returns the session's statistics, and the reason for lost requests if a router gave one.
func (s *pingSession) result() checks.Echo {
	result := s.stats
	if result.Received > 0 {
		result.Avg = s.totalRTT / time.Duration(result.Received)
	}

	if result.Received < result.Sent && s.rejection != (ICMPMessage{}) {
		result.Stop = s.rejection.Reason()
		result.By = s.rejection.From
	}
	return result
}
