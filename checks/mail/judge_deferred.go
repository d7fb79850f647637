package mail

import (
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/xslices"
)

const (
	// minMessagesForPort25Block helps to decide whether outgoing port 25 is blocked if no test connection was made.
	// Each of the most frequent reasons for deferring mail must then affect at least this many messages.
	// Mail to a mistyped domain is unlikely to reach this number.
	minMessagesForPort25Block = 10
	// stalledDeliveryAge is how long mail may stay deferred before delivery counts as stalled.
	// It is long enough for a service to restart and for Postfix to retry afterwards.
	stalledDeliveryAge = time.Hour
)

// assessDeferredQueue returns the status of the deferred queue and, unless it passes, a description of the problem.
func (q queueData) assessDeferredQueue(scope checks.Scope, origin checks.Origin) (checks.Status, checks.Text) {
	count := q.deferredCount()
	if q.isPort25Blocked() {
		return checks.Fail, checks.Textf(
			"no mail leaves for the Internet: %d messages are deferred, and port 25 of other mail servers cannot be reached",
			count)
	}
	if reason, stalled := q.findStalledDeferralReason(scope, origin.At); stalled {
		return checks.Fail, checks.Textf(
			"mail has not been delivered for more than an hour: %d messages wait because: %s",
			reason.Messages, reason.Text)
	}

	summary := q.summarizeDeferred()
	if !origin.Proof().IsComplete() {
		summary = checks.Textf("at least %s", summary)
	}

	switch {
	case count > deferredFailSetting.Value(scope):
		return checks.Fail, summary
	case count > deferredWarnSetting.Value(scope):
		return checks.Warn, summary
	}
	return checks.Pass, checks.Text{}
}

// summarizeDeferred returns a sentence with the number of deferred messages and the most frequent reason.
func (q queueData) summarizeDeferred() checks.Text {
	summary := checks.Textf("%d messages are deferred", q.deferredCount())
	if len(q.Reasons) == 0 {
		return summary
	}

	top := q.Reasons[0]
	share := checks.Amount(strconv.Itoa(top.Messages))
	if top.Messages == q.deferredCount() {
		share = "all"
	}
	return checks.Textf("%s, %s with the reason: %s", summary, share, top.Text)
}

// hasOnlyPort25Failures reports whether the MTA has no relay host, and each of the most frequent deferral reasons
// is a failed connection to port 25 of a public address.
func (q queueData) hasOnlyPort25Failures() bool {
	return q.Relay == "" && len(q.Reasons) == maxReportedDeferralReasons &&
		xslices.All(q.Reasons, func(reason deferralReason) bool {
			hop := reason.unreachableHop()
			return hop.port == smtpPort && hop.address.IsGlobalUnicast() && !hop.address.IsPrivate()
		})
}

// isPort25Blocked reports whether outgoing connections to port 25 are blocked, so that no mail can leave for the
// Internet.
//
// Failed deliveries alone do not prove a block, because mail to mistyped domains fails in the same way. So the result
// of a test connection to a large mail provider decides. If there is no such result, the number of deferred messages
// decides.
func (q queueData) isPort25Blocked() bool {
	if !q.hasOnlyPort25Failures() {
		return false
	}
	if q.Provider.State == "" {
		return q.Reasons[maxReportedDeferralReasons-1].Messages >= minMessagesForPort25Block
	}
	return q.Provider.State != peer.Open
}

// findStalledDeferralReason returns a reason why Postfix has been deferring mail for over an hour.
// Only a fault of the platform itself counts: in a node, a filter, the relay host or a Postfix service.
// Such a fault affects all mail that takes the same route.
func (q queueData) findStalledDeferralReason(scope checks.Scope, now time.Time) (deferralReason, bool) {
	for _, reason := range q.Reasons {
		hop := reason.unreachableHop()

		// A failed connection to a loopback address or to a platform node is a fault of the platform.
		// Port 25 is an exception, because a foreign domain can point its MX record at such an address.
		isInternalHop := hop.port != smtpPort && (hop.address.IsLoopback() || hop.nodeName(scope) != "")
		isRelayFault := hop.isRelayHost(q.Relay) || strings.HasPrefix(reason.Text, "SASL authentication failed")
		isPostfixFault := reason.Text == "mail transport unavailable"

		isLasting := !reason.Oldest.IsZero() && now.Sub(reason.Oldest) > stalledDeliveryAge
		if isLasting && (isInternalHop || isRelayFault || isPostfixFault) {
			return reason, true
		}
	}
	return deferralReason{}, false
}

// deferralCauses returns the findings that would explain why the MTA defers mail.
func (q queueData) deferralCauses(scope checks.Scope, mta string) []checks.FindingRef {
	if q.isPort25Blocked() {
		return []checks.FindingRef{checks.OutboundSMTPRef()}
	}

	var causes []checks.FindingRef
	for _, reason := range q.Reasons {
		hop := reason.unreachableHop()
		if node := hop.nodeName(scope); node != "" {
			causes = append(causes, checks.PortRef(node, hop.port, "tcp"), checks.PingRef(node))
		} else if hop.address.IsLoopback() {
			filterAddress := net.JoinHostPort(hop.name, strconv.Itoa(hop.port))
			causes = append(causes, filtersCheck.Ref(checks.ServiceTarget(filterAddress, mta)))
		}
	}
	return causes
}

// nextHop is a server to which Postfix tried to deliver a message.
type nextHop struct {
	name    string
	address netip.Addr
	port    int
}

// connectFailurePattern matches a reason such as "connect to mbox1.example.com[10.0.0.7]:7025: Connection refused".
var connectFailurePattern = regexp.MustCompile(`^connect to ([^\[\s]+)\[([^\]\s]+)\]:(\d+): `)

// unreachableHop returns the server that Postfix could not connect to, or the zero value for any other reason.
func (r deferralReason) unreachableHop() nextHop {
	match := connectFailurePattern.FindStringSubmatch(r.Text)
	if match == nil {
		return nextHop{}
	}

	address, _ := netip.ParseAddr(match[2]) // A malformed address is left as the zero value.
	port, _ := strconv.Atoi(match[3])       // The error is ignored, because the pattern captures only digits.
	return nextHop{name: match[1], address: address, port: port}
}

// nodeName returns the platform node with the hop's name or address, or "" if the hop is outside the platform.
func (h nextHop) nodeName(scope checks.Scope) string {
	for _, node := range scope.Topology.Nodes {
		if strings.EqualFold(node.Name, h.name) || h.address.IsValid() && node.Address == h.address {
			return node.Name
		}
	}
	return ""
}

// isRelayHost reports whether the hop is the server in a relayhost value such as "[relay.example.net]:587".
func (h nextHop) isRelayHost(relayHost string) bool {
	if name, _, err := net.SplitHostPort(relayHost); err == nil {
		relayHost = name
	}
	return relayHost != "" && strings.EqualFold(h.name, strings.Trim(relayHost, "[]"))
}
