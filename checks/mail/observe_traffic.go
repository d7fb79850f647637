package mail

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
)

const (
	// trafficWindow is the period of the mail log that is judged.
	trafficWindow = time.Hour
	// maxReportedMailstores limits the mailstores in an observation.
	maxReportedMailstores = 200
)

// trafficData counts what Postfix has logged in the last trafficWindow. It holds no client and no email address.
type trafficData struct {
	Log     logCoverage    `json:"log,omitzero"`
	Inbound inboundTraffic `json:"inbound,omitzero"`
	// Mailstores counts the final deliveries. Handing a message to a filter is not one.
	Mailstores []deliveryCounts `json:"mailstores,omitempty"`
	// Outbound counts the deliveries to all other mail servers together.
	Outbound deliveryCounts `json:"outbound,omitzero"`
}

// inboundTraffic counts the SMTP clients that are outside mynetworks and have not logged in.
type inboundTraffic struct {
	AcceptedMessages int `json:"accepted_messages,omitempty"`
	// RefusedClients is the number of clients that got a reply with the status 4.3.x after the last accepted message.
	RefusedClients int `json:"refused_clients,omitempty"`
	// Refusal is the last of those replies.
	Refusal string `json:"reply,omitempty"`
	// Reloaded is set if Postfix was reloaded or restarted after that reply.
	Reloaded bool `json:"reloaded,omitempty"`
}

// deliveryCounts counts the results of deliveries to one destination.
type deliveryCounts struct {
	Name string `json:"name,omitempty"`
	Sent int    `json:"sent,omitempty"`
	// BouncedRecipients is the number of different recipients whose mail bounced. Full mailboxes are not counted.
	BouncedRecipients int `json:"bounced_recipients,omitempty"`
	// Reason is the reason for the last of those bounces.
	Reason string `json:"reason,omitempty"`
}

// observeTraffic returns the counts of this host's Postfix lines in the last trafficWindow.
func observeTraffic(ctx context.Context, host checks.Host, _ targetWithoutParams) (trafficData, error) {
	mynetworks, err := readMynetworks(ctx, host)
	if err != nil {
		return trafficData{}, err
	}

	counter := newTrafficCounter(func(client netip.Addr) bool {
		return client.IsValid() && !client.IsLoopback() && !slices.Contains(mynetworks.OwnAddresses, client) &&
			mynetworks.includesClient(client) != cluster.Yes
	})

	now := time.Now()
	coverage, err := readMailLog(ctx, host, now, func(line logLine) {
		if now.Sub(line.at) <= trafficWindow {
			counter.add(line)
		}
	})
	if err != nil {
		return trafficData{}, err
	}

	data := counter.summary()
	data.Log = coverage
	return data, nil
}

// trafficCounter builds a trafficData from log lines.
type trafficCounter struct {
	isOutsider func(netip.Addr) bool

	// lines is the number of lines so far. The following fields hold the number of the line with an event.
	lines           int
	acceptedByID    map[string]int
	refusedByClient map[netip.Addr]int
	lastRefusal     int
	lastReload      int

	lastReply string

	mailstores map[string]*deliveryCounter
	outbound   deliveryCounter
}

func newTrafficCounter(isOutsider func(netip.Addr) bool) *trafficCounter {
	return &trafficCounter{
		isOutsider:      isOutsider,
		acceptedByID:    map[string]int{},
		refusedByClient: map[netip.Addr]int{},
		mailstores:      map[string]*deliveryCounter{},
	}
}

func (c *trafficCounter) add(line logLine) {
	c.lines++

	switch line.service {
	case "smtpd":
		c.addSessionLine(line)
	case "cleanup":
		// A milter's verdict on the whole message is logged by cleanup.
		if strings.HasPrefix(line.text, "milter-reject: ") {
			c.addSessionLine(line)
		}
	case "master":
		if strings.HasPrefix(line.text, "reload") || strings.HasPrefix(line.text, "daemon started") {
			c.lastReload = c.lines
		}
	case "smtp", "lmtp":
		c.addDeliveryLine(line)
	}
}

// addSessionLine counts a line such as "client=name[192.0.2.7]" or "reject: RCPT from name[192.0.2.7]: 451 4.3.0 …".
// The lines of postscreen are not counted, because it sends every new client away once with "450 4.3.2".
func (c *trafficCounter) addSessionLine(line logLine) {
	if strings.HasPrefix(line.text, "client=") {
		if c.isOutsider(findHop(line.text).Address) && !strings.Contains(line.text, ", sasl_") {
			c.acceptedByID[line.queueID] = c.lines
		}
		return
	}
	refusal, isRefusal := strings.CutPrefix(strings.TrimPrefix(line.text, "milter-"), "reject: ")
	if !isRefusal {
		return
	}

	// Postfix logs "client=" when it accepts the first recipient, and may still refuse the message itself.
	if !strings.HasPrefix(refusal, "RCPT ") {
		delete(c.acceptedByID, line.queueID)
	}

	client := findHop(line.text).Address
	_, afterAddress, _ := strings.Cut(line.text, "]")
	_, reply, _ := strings.Cut(afterAddress, ": ")
	if !strings.HasPrefix(parseReplyCode(reply).Status, "4.3.") || !c.isOutsider(client) {
		return
	}

	if reply = ownWordsOfRefusal(reply); !isGreylisting(reply) {
		c.refusedByClient[client] = c.lines
		c.lastRefusal = c.lines
		c.lastReply = normalizeDeferralReason(reply)
	}
}

func (c *trafficCounter) addDeliveryLine(line logLine) {
	attempt, ok := line.deliveryAttempt()
	if !ok || attempt.status == statusDeferred {
		return
	}

	var failure deliveryFailure
	if attempt.status == statusBounced {
		failure = parseDeliveryFailure(attempt.reason)
	}
	hop := cmp.Or(attempt.hop, failure.Hop)
	_, isFilterPort := filterDaemonsByPort[strconv.Itoa(hop.Port)]

	switch {
	case hop.Port == lmtpPort, line.service == "lmtp" && hop.Name != "" && !hop.Address.IsLoopback() && !isFilterPort:
		if c.mailstores[hop.Name] == nil {
			c.mailstores[hop.Name] = &deliveryCounter{}
		}
		if !failure.Reply.hasSubject(subjectMailbox) {
			c.mailstores[hop.Name].add(attempt)
		}
	case slices.Contains(submissionPorts, hop.Port) && !hop.Address.IsLoopback():
		if !failure.isAboutMailbox() {
			c.outbound.add(attempt)
		}
	}
}

func (c *trafficCounter) summary() trafficData {
	data := trafficData{Inbound: c.summarizeInbound(), Outbound: c.outbound.summary("")}

	// The mailstores that delivered least come first, so that the limit cannot hide one that delivered nothing.
	names := slices.Sorted(maps.Keys(c.mailstores))
	if len(names) > maxReportedMailstores {
		slices.SortStableFunc(names, func(a, b string) int { return c.mailstores[a].sent - c.mailstores[b].sent })
	}
	for _, name := range names[:min(len(names), maxReportedMailstores)] {
		data.Mailstores = append(data.Mailstores, c.mailstores[name].summary(name))
	}
	return data
}

func (c *trafficCounter) summarizeInbound() inboundTraffic {
	lastAccepted := 0
	for _, line := range c.acceptedByID {
		lastAccepted = max(lastAccepted, line)
	}

	inbound := inboundTraffic{AcceptedMessages: len(c.acceptedByID)}
	for _, line := range c.refusedByClient {
		if line > lastAccepted {
			inbound.RefusedClients++
		}
	}
	if inbound.RefusedClients > 0 {
		inbound.Refusal = c.lastReply
		inbound.Reloaded = c.lastReload > c.lastRefusal
	}
	return inbound
}

// deliveryCounter builds a deliveryCounts from the attempts that ended in a delivery or a bounce.
type deliveryCounter struct {
	sent              int
	bouncedRecipients []string
	lastReason        string
}

func (c *deliveryCounter) add(attempt deliveryAttempt) {
	if attempt.status == statusSent {
		c.sent++
		return
	}
	c.bouncedRecipients = append(c.bouncedRecipients, strings.Clone(strings.ToLower(attempt.recipient)))
	c.lastReason = attempt.reason
}

func (c *deliveryCounter) summary(name string) deliveryCounts {
	return deliveryCounts{
		Name:              name,
		Sent:              c.sent,
		BouncedRecipients: len(xslices.SortedUnique(c.bouncedRecipients)),
		Reason:            normalizeDeferralReason(c.lastReason),
	}
}
