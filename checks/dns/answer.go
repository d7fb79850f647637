package dns

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/words/english"
)

// A dnsAnswer is a question together with the server's reply, or with the reason why there was no reply.
// If it holds neither a reply nor a reason, the check ended before the server had time to reply.
type dnsAnswer struct {
	dnsQuestion
	// Rcode is the reply's response code, such as "NOERROR" or "NXDOMAIN". It is empty if there was no reply.
	Rcode string `json:"rcode,omitempty"`
	// Values holds the sorted record contents: addresses, names, texts, or MX values like "10 mail.example.com".
	Values []string `json:"values,omitempty"`
	// OmittedValues counts the reply's records that were left out of Values because of the limit maxValuesPerAnswer.
	OmittedValues int `json:"more,omitempty"`
	// Aliases holds, in order, the names that the CNAME records in the reply point to.
	Aliases []string      `json:"aliases,omitempty"`
	Took    time.Duration `json:"-"`
	// Truncated is set if the reply did not fit into a UDP packet, so that the query was repeated over TCP.
	Truncated bool `json:"truncated,omitempty"`
	// IsLocal is set for an authoritative reply with a TTL of 0, which is how systemd-resolved and dnsmasq answer
	// from /etc/hosts.
	IsLocal bool `json:"local,omitempty"`

	// InvalidName is set if the question was not sent because its name does not fit into a DNS packet.
	InvalidName bool `json:"invalid,omitempty"`
	// Contact is the connection outcome that explains why the server did not reply, such as a timeout.
	// For a query that was repeated over TCP, it describes the TCP attempt.
	Contact peer.Contact `json:"contact,omitzero"`
}

// isConclusive reports whether the server returned the records, or stated that there are none.
func (a dnsAnswer) isConclusive() bool { return a.Rcode == "NOERROR" || a.Rcode == "NXDOMAIN" }

// hasValues reports whether the server returned at least one record.
func (a dnsAnswer) hasValues() bool { return len(a.Values) > 0 }

// hasNoRecord reports whether the server stated that the record does not exist.
func (a dnsAnswer) hasNoRecord() bool { return a.isConclusive() && len(a.Values) == 0 }

// gotReplyOrFailure reports whether the query ended with a reply or a definite failure, rather than being interrupted
// by the end of the probe.
func (a dnsAnswer) gotReplyOrFailure() bool {
	return a.Rcode != "" || a.InvalidName || a.Contact != peer.Contact{}
}

// timedOut reports whether the server sent nothing at all, not even a truncated reply.
func (a dnsAnswer) timedOut() bool { return a.Contact.State == peer.NoResponse && !a.Truncated }

// valuesForFollowUps returns the answer's first few values.
// Only these get follow-up queries, such as the address lookup for a mail exchanger.
func (a dnsAnswer) valuesForFollowUps() []string {
	return a.Values[:min(maxValuesForFollowUps, len(a.Values))]
}

// describe returns the answer's values, or a short reason why it has none.
func (a dnsAnswer) describe() string {
	switch {
	case a.InvalidName:
		return "the name is not valid in DNS"
	case a.Rcode == "NOERROR":
		return a.describeValues()
	case a.Rcode != "":
		return a.Rcode
	case !a.gotReplyOrFailure():
		return "the check ended before a reply arrived"
	}

	failure := "the server " + dial.Describe(a.Contact)
	if a.Contact.State == peer.NoResponse {
		failure = "timeout"
	}
	if a.Truncated {
		return "the reply was truncated and the retry over TCP failed (" + failure + ")"
	}
	return failure
}

// describeFrom is like describe, but also names the server, as in "NXDOMAIN from 10.0.0.53".
func (a dnsAnswer) describeFrom(server string) string {
	switch {
	case a.Rcode != "" && !a.InvalidName:
		return a.describe() + " from " + server
	case a.Contact.State == peer.NoResponse && !a.Truncated:
		return "no reply from " + server + " in time"
	}
	return "no answer from " + server + ", because " + a.describe()
}

func (a dnsAnswer) describeValues() string {
	text := cmp.Or(strings.Join(a.Values, ", "), "an empty answer")
	if a.OmittedValues > 0 {
		text += " " + english.AndMore(a.OmittedValues)
	}
	if len(a.Aliases) > 0 {
		text += " (alias of " + strings.Join(a.Aliases, ", ") + ")"
	}
	return text
}

// failureReason returns why the answer is not conclusive, such as "REFUSED" or "timeout", or "" if it is conclusive.
func (a dnsAnswer) failureReason() string {
	if a.isConclusive() {
		return ""
	}
	return cmp.Or(a.Rcode, a.describe())
}

// addressProblem returns why the answer to an A question contains no usable address, or "" if it contains one.
func (a dnsAnswer) addressProblem() string {
	loopback := slices.IndexFunc(a.Values, isLoopbackAddress)
	switch {
	case a.Rcode == "NXDOMAIN":
		return "does not exist in DNS (NXDOMAIN)"
	case len(a.Values) == 0 && len(a.Aliases) > 0:
		return "is an alias that does not resolve to an address"
	case len(a.Values) == 0:
		return "has no A record in DNS"
	case loopback >= 0:
		return "resolves to the loopback address " + a.Values[loopback]
	}
	return ""
}
