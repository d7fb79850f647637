package mail

// This file parses the reasons that Postfix gives for a deferred or bounced message.

import (
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

// nextHop is a server to which Postfix tried to deliver a message.
type nextHop struct {
	Name    string     `json:"name,omitempty"`
	Address netip.Addr `json:"address,omitzero"`
	// Port is 0 if it is unknown. The queue shows the port only for a failed connection, but the log always does.
	Port int `json:"port,omitempty"`
}

// findHop returns the first server in a text, which Postfix writes as "name[address]" or "name[address]:port".
// It returns the zero value if there is none.
func findHop(text string) nextHop {
	before, rest, _ := strings.Cut(text, "[")
	addressText, after, _ := strings.Cut(rest, "]")
	address, err := netip.ParseAddr(addressText)
	if err != nil {
		return nextHop{}
	}

	hop := nextHop{Name: strings.ToLower(before[strings.LastIndexByte(before, ' ')+1:]), Address: address}
	if portText, found := strings.CutPrefix(after, ":"); found {
		portText, _, _ = strings.Cut(portText, ":")
		hop.Port, _ = strconv.Atoi(portText) // If no number follows the colon, the port stays unknown.
	}
	return hop
}

// endpoint returns the hop as "name:port", or its name if the port is unknown.
func (h nextHop) endpoint() string {
	if h.Port == 0 {
		return h.Name
	}
	return net.JoinHostPort(h.Name, strconv.Itoa(h.Port))
}

// mayBeFilter reports whether the hop is a local server on another port than those of mail servers and mailstores.
func (h nextHop) mayBeFilter() bool {
	isFilterPort := filterOnPort(h.Port) != otherFilter
	isLocal := h.Address.IsLoopback() || h.Address.IsPrivate()
	return isFilterPort || isLocal && h.Port != lmtpPort && !slices.Contains(submissionPorts, h.Port)
}

// isRelayHost reports whether the hop is the server in a relayhost value such as "[relay.example.net]:587".
// Postfix looks up the MX records of a name without brackets, so a server in that domain counts too.
func (h nextHop) isRelayHost(relayHost string) bool {
	if name, port, err := net.SplitHostPort(relayHost); err == nil {
		if number, err := strconv.Atoi(port); err == nil && h.Port != 0 && h.Port != number {
			return false
		}
		relayHost = name
	}

	name := strings.ToLower(strings.Trim(relayHost, "[]"))
	return name != "" && (h.Name == name || strings.HasSuffix(h.Name, "."+name))
}

// genericSecondLevelLabels are the labels under which countries commonly register domains, as in co.uk.
var genericSecondLevelLabels = []string{"ac", "co", "com", "edu", "gov", "ne", "net", "or", "org"}

// provider returns the domain of the hop's operator, such as "google.com" for "alt1.aspmx.l.google.com".
func (h nextHop) provider() string {
	if h.Name == h.Address.String() {
		return h.Name
	}

	labels := strings.Split(h.Name, ".")
	keep := 2
	if len(labels) > keep && slices.Contains(genericSecondLevelLabels, labels[len(labels)-2]) {
		keep = 3
	}
	return strings.Join(labels[max(len(labels)-keep, 0):], ".")
}

// A deliveryStep is the step at which a delivery failed. Observations store the values, so they must not change.
type deliveryStep string

const (
	stepTransport deliveryStep = "transport" // Postfix could not start its own delivery program
	stepLookup    deliveryStep = "lookup"    // the name of the next hop could not be resolved
	stepConnect   deliveryStep = "connect"
	stepSession   deliveryStep = "session"   // the greeting, TLS, the login or MAIL FROM
	stepRecipient deliveryStep = "recipient" // RCPT TO
	stepMessage   deliveryStep = "message"   // DATA, or the end of the message
	stepUnknown   deliveryStep = ""
)

// deliveryFailure is what a reason says about a failed delivery, without the wording.
type deliveryFailure struct {
	Hop   nextHop      `json:"hop,omitzero"`
	Step  deliveryStep `json:"step,omitempty"`
	Reply replyCode    `json:"reply,omitzero"`
	// IsForMailstore is set if the reason names no server, and the recipient is in one of the platform's domains.
	IsForMailstore bool `json:"for_mailstore,omitempty"`
}

// parseDeliveryFailure parses a reason such as
// "host mx.example.org[203.0.113.9] said: 450 4.2.0 Greylisted (in reply to RCPT TO command)".
// It relies only on Postfix's own words around the reply of the other server.
func parseDeliveryFailure(reason string) deliveryFailure {
	reason = strings.TrimPrefix(reason, suspendedPrefix)

	ownWords, reply, hasReply := strings.Cut(reason, " said: ")
	if before, greeting, found := strings.Cut(reason, " refused to talk to me: "); found && len(before) < len(ownWords) {
		return deliveryFailure{Hop: findHop(before), Step: stepSession, Reply: parseReplyCode(greeting)}
	}
	if _, rest, found := strings.Cut(ownWords, "Name service error for name="); found {
		name, _, _ := strings.Cut(rest, " ")
		return deliveryFailure{Hop: nextHop{Name: strings.ToLower(name)}, Step: stepLookup}
	}
	failure := deliveryFailure{Hop: findHop(ownWords), Reply: parseReplyCode(reply)}

	switch {
	case reason == "mail transport unavailable", reason == "address resolver failure":
		failure.Step = stepTransport
	case strings.HasPrefix(reason, "connect to "):
		failure.Step = stepConnect
	case strings.HasPrefix(reason, "SASL "):
		// Such a reason ends with the server's words, and not with the command that it replied to.
		failure.Step = stepSession
	case strings.HasSuffix(reason, "RCPT TO command)"), strings.HasSuffix(ownWords, "sending RCPT TO"):
		failure.Step = stepRecipient
	case strings.HasSuffix(reason, "DATA command)"), strings.Contains(ownWords, "sending end of data"),
		strings.HasSuffix(ownWords, "sending message body"):
		failure.Step = stepMessage
	case hasReply, failure.Hop.Name != "", strings.Contains(ownWords, "TLS"), strings.Contains(ownWords, "certificate"):
		failure.Step = stepSession
	}
	return failure
}

// affectsWholeHop reports whether the failure would be the same for any message and any recipient.
func (f deliveryFailure) affectsWholeHop() bool {
	return f.Reply.Code == replyServiceUnavailable ||
		slices.Contains([]deliveryStep{stepTransport, stepLookup, stepConnect, stepSession}, f.Step)
}

// isAboutMailbox reports whether the reply concerns one mailbox, which may be full, locked or unknown.
func (f deliveryFailure) isAboutMailbox() bool {
	if f.affectsWholeHop() {
		return false
	}

	// In reply to a recipient, the plain codes 450 and 452 mean that the mailbox is unavailable or full.
	if f.Reply.Status == "" {
		return f.Step == stepRecipient && (f.Reply.Code == replyMailboxUnavailable || f.Reply.Code == replyInsufficientStorage)
	}
	// Some servers give the unspecific status X.2.0 for their own errors once they have the message.
	if f.Reply.hasSubject(subjectMailbox) {
		return f.Step == stepRecipient || !strings.HasSuffix(f.Reply.Status, ".0")
	}
	return f.Reply.hasSubject(subjectAddress)
}

// These are the SMTP reply codes (RFC 5321) for temporary failures, the first permanent one, and the first one that
// rejects a mailbox.
const (
	replyServiceUnavailable  = 421
	replyMailboxUnavailable  = 450
	replyLocalError          = 451
	replyInsufficientStorage = 452
	replyPermanent           = 500
	replyRejected            = 550
)

// These are the subjects of enhanced status codes (RFC 3463). The subject is the middle number of "4.3.0".
const (
	subjectAddress    = "1"
	subjectMailbox    = "2"
	subjectMailSystem = "3"
	subjectRouting    = "4"
	subjectContent    = "6"
	subjectPolicy     = "7"
)

// replyCode holds the codes at the start of an SMTP reply.
type replyCode struct {
	Code   int    `json:"code"`
	Status string `json:"status,omitempty"` // Status is the enhanced status code, such as "4.7.28".
}

var replyCodePattern = lazyregexp.New(`^([2-5]\d\d)(?:[ -]([245]\.\d{1,3}\.\d{1,3}))?`)

// parseReplyCode returns the codes of a reply, or the zero value if it starts with none.
func parseReplyCode(reply string) replyCode {
	match := replyCodePattern.FindStringSubmatch(reply)
	if match == nil {
		return replyCode{}
	}

	code, _ := strconv.Atoi(match[1]) // The error is ignored, because the pattern captures only digits.
	return replyCode{Code: code, Status: match[2]}
}

func (c replyCode) hasSubject(subject string) bool {
	return len(c.Status) > 2 && strings.HasPrefix(c.Status[2:], subject+".")
}

// String returns the codes as in a reply: "421 4.7.28".
func (c replyCode) String() string {
	return strings.TrimSpace(strconv.Itoa(c.Code) + " " + c.Status)
}

var greylistingPattern = lazyregexp.New(`(?i)gr[ae]y-? ?list`)

// isGreylisting reports whether a reply says that it is greylisting, for which servers use many different codes.
func isGreylisting(reply string) bool { return greylistingPattern.MatchString(reply) }
