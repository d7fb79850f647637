package mail

import (
	"cmp"
	"context"
	"io/fs"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

const (
	// trafficWindow is the period of the mail log that is judged.
	trafficWindow = time.Hour
	// maxReportedMailstores limits the mailstores in an observation.
	maxReportedMailstores = 200
)

// trafficParams holds what the probe needs to know about the platform.
type trafficParams struct {
	// Nodes holds the addresses of all nodes. They are not stored, because the topology is.
	Nodes []netip.Addr `json:"-"`
}

// trafficData counts what Postfix has logged in the last trafficWindow. It holds no client and no email address.
type trafficData struct {
	Log     logCoverage    `json:"log,omitzero"`
	Inbound inboundTraffic `json:"inbound,omitzero"`
	// Mailstores counts the final deliveries. Handing a message to a filter is not one.
	Mailstores []deliveryCounts `json:"mailstores,omitempty"`
	// Outbound counts the deliveries to all other mail servers together.
	Outbound deliveryCounts `json:"outbound,omitzero"`
	// Latest is nil if there is no log, and in the observations of 0.4.0.
	Latest *latestOutcomes `json:"latest,omitempty"`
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

	// The observations of 0.4.0 lack the following fields.

	// RefusedAttempts and RefusedRecipients count the refusals of those clients.
	RefusedAttempts   int `json:"refused_attempts,omitempty"`
	RefusedRecipients int `json:"refused_recipients,omitempty"`
	// FailedTable is the lookup table that Postfix could not read for the last refusal.
	FailedTable string `json:"failed_table,omitempty"`
	// Changed is when Postfix was reloaded or that table was built, if that was after the last refusal.
	Changed time.Time `json:"changed,omitzero"`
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

// observeTraffic returns the counts of this host's Postfix lines in the last trafficWindow, and the latest outcomes.
func observeTraffic(ctx context.Context, host checks.Host, target checks.Target[trafficParams]) (trafficData, error) {
	mynetworks, err := readMynetworks(ctx, host)
	if err != nil {
		return trafficData{}, err
	}

	classifyClient := newClientClassifier(mynetworks, target.Ask.Nodes)
	counter := newTrafficCounter(func(client netip.Addr) bool { return classifyClient(client) == outsideClient })
	trace := newMailTrace(classifyClient)

	now := time.Now()
	coverage, err := readMailLog(ctx, host, now, func(line logLine) {
		if now.Sub(line.at) <= trafficWindow {
			counter.add(line)
		}
		if now.Sub(line.at) <= outcomeWindow {
			trace.add(line)
		}
	})
	if err != nil || coverage.Path == "" {
		return trafficData{Log: coverage}, err
	}

	data := counter.summary(host)
	data.Log = coverage
	data.Latest = findLatestOutcomes(ctx, host, trace)

	// A test or a lookup that the deadline has ended would hide a repair or a failure.
	if ctx.Err() != nil {
		return trafficData{}, ctx.Err()
	}
	return data, nil
}

// newClientClassifier returns a function that tells the kind of a client, which has not logged in, from its address.
func newClientClassifier(mynetworks mynetworksData, nodes []netip.Addr) func(netip.Addr) clientKind {
	isNode := map[netip.Addr]bool{}
	for _, address := range slices.Concat(mynetworks.OwnAddresses, nodes) {
		isNode[address] = true
	}

	return func(client netip.Addr) clientKind {
		switch {
		case !client.IsValid():
			return unknownClient
		case client.IsLoopback():
			return loopbackClient
		case isNode[client]:
			return nodeClient
		case mynetworks.includesClient(client) == cluster.Yes:
			return trustedClient
		}
		return outsideClient
	}
}

// trafficCounter builds a trafficData from log lines.
type trafficCounter struct {
	isOutsider func(netip.Addr) bool

	// lines is the number of lines so far. acceptedByID holds the number of the line on which each message was accepted.
	lines        int
	acceptedByID map[string]int
	refusals     []countedRefusal
	// lastTableFailure is the last line in which smtpd could not read a table.
	lastTableFailure struct {
		at    time.Time
		table string
	}
	// reloaded is when Postfix was last reloaded, if that was after the last refusal.
	reloaded time.Time

	mailstores map[string]*deliveryCounter
	outbound   deliveryCounter
}

// countedRefusal is a refusal of an outside client for an error of Postfix.
type countedRefusal struct {
	loggedRefusal
	line   int
	at     time.Time
	client netip.Addr
	table  string
}

func newTrafficCounter(isOutsider func(netip.Addr) bool) *trafficCounter {
	return &trafficCounter{isOutsider: isOutsider, acceptedByID: map[string]int{}, mailstores: map[string]*deliveryCounter{}}
}

func (c *trafficCounter) add(line logLine) {
	c.lines++

	switch {
	case line.isReload():
		c.reloaded = line.at.UTC()
	case line.service == "smtpd":
		c.addSessionLine(line)
	case line.service == "cleanup" && strings.HasPrefix(line.text, "milter-reject: "):
		// A milter's verdict on the whole message is logged by cleanup.
		c.addSessionLine(line)
	case line.service == "smtp", line.service == "lmtp":
		c.addDeliveryLine(line)
	}
}

// tableFailurePattern captures the type and the path of the table in the warning that smtpd logs just before it refuses
// a client. A name that is no plain path is left out, because it may hold a password.
var tableFailurePattern = lazyregexp.New(
	`^warning: (?:proxy:)?(\w+:)(?:(/[\w./-]+)|\S+?)(?: is unavailable| lookup error|: table lookup problem)`)

// maxTableFailureLead is how long before a refusal that warning may be logged.
const maxTableFailureLead = 2 * time.Second

// addSessionLine counts a line such as "client=name[192.0.2.7]" or "reject: RCPT from name[192.0.2.7]: 451 4.3.0 …".
// The lines of postscreen are not counted, because it sends every new client away once with "450 4.3.2".
func (c *trafficCounter) addSessionLine(line logLine) {
	client := findHop(line.text).Address
	if strings.HasPrefix(line.text, "client=") {
		if c.isOutsider(client) && !strings.Contains(line.text, ", sasl_") {
			c.acceptedByID[line.queueID] = c.lines
		}
		return
	}
	if match := tableFailurePattern.FindStringSubmatch(line.text); match != nil {
		c.lastTableFailure.at = line.at
		c.lastTableFailure.table = match[1] + cmp.Or(match[2], "…")
		return
	}

	refusal, isRefusal := line.refusal()
	if !isRefusal {
		return
	}

	// Postfix logs "client=" when it accepts the first recipient, and may still refuse the message itself.
	if refusal.command != "RCPT" {
		delete(c.acceptedByID, line.queueID)
	}
	if !strings.HasPrefix(parseReplyCode(refusal.reply).Status, "4.3.") || !c.isOutsider(client) || isGreylisting(refusal.reply) {
		return
	}

	counted := countedRefusal{loggedRefusal: refusal, line: c.lines, at: line.at, client: client}
	if line.at.Sub(c.lastTableFailure.at) <= maxTableFailureLead {
		counted.table = c.lastTableFailure.table
	}
	c.refusals = append(c.refusals, counted)
	c.reloaded = time.Time{}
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

func (c *trafficCounter) summary(host checks.Host) trafficData {
	data := trafficData{Inbound: c.summarizeInbound(host), Outbound: c.outbound.summary("")}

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

func (c *trafficCounter) summarizeInbound(host checks.Host) inboundTraffic {
	lastAccepted := 0
	for _, line := range c.acceptedByID {
		lastAccepted = max(lastAccepted, line)
	}

	refusals := xslices.Filter(c.refusals, func(refusal countedRefusal) bool { return refusal.line > lastAccepted })
	if len(refusals) == 0 {
		return inboundTraffic{AcceptedMessages: len(c.acceptedByID)}
	}
	last := refusals[len(refusals)-1]

	inbound := inboundTraffic{
		AcceptedMessages:  len(c.acceptedByID),
		RefusedClients:    countDistinct(refusals, func(refusal countedRefusal) netip.Addr { return refusal.client }),
		Refusal:           normalizeDeferralReason(last.reply),
		Reloaded:          !c.reloaded.IsZero(),
		RefusedAttempts:   len(refusals),
		RefusedRecipients: countDistinct(refusals, func(refusal countedRefusal) string { return cmp.Or(refusal.recipient, refusal.sender) }),
		FailedTable:       last.table,
		Changed:           c.reloaded,
	}

	// Postfix needs no reload to use a table that was built since.
	if path, isIndexed := indexFileOf(last.table); isIndexed {
		index, err := fs.Stat(host.Files, strings.TrimPrefix(path, "/"))
		if err == nil && index.ModTime().Sub(last.at) > time.Second && index.ModTime().After(inbound.Changed) {
			inbound.Changed = index.ModTime().UTC()
		}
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
