package mail

import (
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// A hop is a server to which Postfix could not connect.
type hop struct {
	name    string
	address netip.Addr
	port    int
}

// unconnected is Postfix's reason then: "connect to mbox1.example.com[10.0.0.7]:7025:
// Connection refused".
var unconnected = regexp.MustCompile(`^connect to ([^\[\s]+)\[([^\]\s]+)\]:(\d+): `)

// hop is the zero value for another kind of reason.
func (r reason) hop() hop {
	m := unconnected.FindStringSubmatch(r.Words)
	if m == nil {
		return hop{}
	}
	address, _ := netip.ParseAddr(m[2]) // or none
	port, _ := strconv.Atoi(m[3])       // of digits
	return hop{m[1], address, port}
}

// node is the name of the node that it is; empty for another machine.
func (h hop) node(scope checks.Scope) string {
	for _, n := range scope.Topology.Nodes {
		if strings.EqualFold(n.Name, h.name) || h.address.IsValid() && n.Address == h.address {
			return n.Name
		}
	}
	return ""
}

// is says whether it is the one that a relayhost names: "[relay.example.net]:587".
func (h hop) is(relay string) bool {
	if name, _, err := net.SplitHostPort(relay); err == nil {
		relay = name
	}
	return relay != "" && strings.EqualFold(h.name, strings.Trim(relay, "[]"))
}

// reachesNobody says whether all of the most frequent reasons are servers on the Internet
// whose port 25 could not be reached.
func (q queue) reachesNobody() bool {
	return q.Relay == "" && len(q.Reasons) == keptReasons && !slices.ContainsFunc(q.Reasons, func(r reason) bool {
		h := r.hop()
		return h.port != smtpPort || !h.address.IsGlobalUnicast() || h.address.IsPrivate()
	})
}

// manyEach is more messages than wait for a domain that was mistyped.
const manyEach = 10

// blocked says whether no mail leaves for the Internet. Mistyped domains leave the same reasons
// in a healthy queue: a provider decides, or, where none was tried, how many they are.
func (q queue) blocked() bool {
	if q.Provider.State == "" {
		return q.reachesNobody() && q.Reasons[keptReasons-1].Messages >= manyEach
	}
	return q.reachesNobody() && q.Provider.State != peer.Open
}

// stalledAfter is long enough for a restart, and for Postfix to try again after it.
const stalledAfter = time.Hour

// stalled finds a lasting reason that is the platform's own, and so holds for all mail that
// goes the same way: a node, a filter, the relay, or a service of Postfix.
func (q queue) stalled(scope checks.Scope, now time.Time) (reason, bool) {
	for _, r := range q.Reasons {
		h := r.hop()
		// On port 25 it may be what the MX record of anybody's domain leads to.
		own := h.port != smtpPort && (h.address.IsLoopback() || h.node(scope) != "") || h.is(q.Relay) ||
			strings.HasPrefix(r.Words, "SASL authentication failed") || r.Words == "mail transport unavailable"
		if own && !r.Oldest.IsZero() && now.Sub(r.Oldest) > stalledAfter {
			return r, true
		}
	}
	return reason{}, false
}

// causes are what would explain that mail waits.
func (q queue) causes(scope checks.Scope, mta string) []checks.FindingRef {
	if q.blocked() {
		return []checks.FindingRef{checks.OutboundSMTPRef()}
	}
	var out []checks.FindingRef
	for _, r := range q.Reasons {
		h := r.hop()
		if name := h.node(scope); name != "" {
			out = append(out, checks.PortRef(name, h.port, "tcp"), checks.PingRef(name))
		} else if h.address.IsLoopback() {
			out = append(out, filters.Ref(checks.ServiceTarget(net.JoinHostPort(h.name, strconv.Itoa(h.port)), mta)))
		}
	}
	return out
}

// undelivered is what is wrong with the deferred messages, and how bad; a pass has no text.
func (q queue) undelivered(scope checks.Scope, s checks.Origin) (checks.Status, checks.Text) {
	text, count := q.deferred(), q.Waiting[deferred].Messages
	if !s.Proof().IsComplete() {
		text = checks.Textf("at least %s", text)
	}
	switch r, stalled := q.stalled(scope, s.At); {
	case q.blocked():
		return checks.Fail, checks.Textf("no mail leaves for the Internet: %d messages are deferred, and port 25 of other mail servers cannot be reached", count)
	case stalled:
		return checks.Fail, checks.Textf("mail has not been delivered for more than an hour: %d messages wait because: %s", r.Messages, r.Words)
	case count > deferredFail.Value(scope):
		return checks.Fail, text
	case count > deferredWarn.Value(scope):
		return checks.Warn, text
	}
	return checks.Pass, checks.Text{}
}
