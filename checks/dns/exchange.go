package dns

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/x/xslices"
)

const (
	// maxBurstSize is the number of queries sent at once.
	// It is small enough for a burst to fit into the smallest common socket receive buffer.
	maxBurstSize = 128
	// burstInterval is the longest wait between two bursts of queries.
	// A resolver on the same network has replied by then.
	burstInterval = 20 * time.Millisecond
	// maxQueryRounds is the maximum number of times that an unanswered query is sent. It is high enough for two losses
	// in a row, such as a lost MX query and then a lost query for the address of the mail exchanger.
	maxQueryRounds = 4
	// firstRetryDelay is the longest wait before an unanswered query is first sent again. The longest wait doubles for
	// each further retry.
	firstRetryDelay = time.Second
	// maxTCPConnections limits the connections that are open to one server at the same time.
	maxTCPConnections = 4
)

// malformedReplyOutcome is the outcome of a query to which the server sent something other than a DNS reply.
var malformedReplyOutcome = peer.Contact{State: peer.WrongProtocol, Words: "DNS server"}

// A serverExchange sends many questions to one DNS server concurrently over one UDP socket. It lasts for one call of
// queryServer. Only the goroutine of that call uses the struct's fields, except for the fields that the mutex mu
// guards. A query that is repeated over TCP is first removed from the map of pending queries. From then on, the
// goroutine of the TCP connection owns that query.
type serverExchange struct {
	ctx       context.Context
	network   checks.Network
	server    string
	followUps followUpFunc

	conn net.Conn
	// queries holds all queries in the order in which they were added.
	queries []*dnsQuery
	// added is the set of questions that already have a query. It keeps a question from being added twice.
	added map[dnsQuestion]bool
	// pending holds the unanswered queries by their DNS message ID.
	pending map[uint16]*dnsQuery
	// tcpSlots is a semaphore that limits the number of TCP connections.
	tcpSlots   chan struct{}
	tcpWorkers sync.WaitGroup

	mu sync.Mutex
	// tcpFinished holds the queries that have ended over TCP and whose follow-up questions are not yet sent.
	tcpFinished []*dnsQuery
	// tcpRunning counts the queries that are still in progress over TCP.
	tcpRunning int
}

// queryServer sends the questions to a DNS server. When an answer arrives, it also sends any questions that the
// function followUps derives from that answer. It returns shortly before ctx ends, with one dnsAnswer per question, in
// the order of sending. If the server did not reply to a question, either that dnsAnswer or the returned error gives
// the reason.
func queryServer(
	ctx context.Context, network checks.Network, server string, questions []dnsQuestion, followUps followUpFunc,
) ([]dnsAnswer, error) {
	ctx, cancel := checks.WithTimeFraction(ctx, 0.95)
	defer cancel()

	exchange := &serverExchange{
		ctx:       ctx,
		network:   network,
		server:    server,
		followUps: followUps,
		added:     map[dnsQuestion]bool{},
		pending:   map[uint16]*dnsQuery{},
		tcpSlots:  make(chan struct{}, maxTCPConnections),
	}
	for _, question := range questions {
		exchange.addQuery(question)
	}

	contact, err := peer.ClassifyDialError(ctx, exchange.run())
	exchange.tcpWorkers.Wait()
	exchange.markUnanswered(contact)

	answers := make([]dnsAnswer, len(exchange.queries))
	for i, query := range exchange.queries {
		answers[i] = query.dnsAnswer
		err = cmp.Or(err, query.localErr)
	}
	return answers, err
}

// markUnanswered records in each pending query why it got no reply.
// The contact argument is the connection outcome of the UDP socket.
func (x *serverExchange) markUnanswered(contact peer.Contact) {
	if contact.State == peer.Open {
		contact.State = peer.NoResponse // The socket worked, so the server ignored the queries that are still pending.
	}

	for _, query := range x.pending {
		// A query that was sent only once had too little time for a reply, so its timeout is not the server's fault.
		sentTooLate := contact.State == peer.NoResponse && query.sendCount < 2
		if query.Contact.State != peer.WrongProtocol && !sentTooLate {
			query.Contact = contact
		}
	}
}

// run sends the pending queries, and resends the unanswered ones, in up to maxQueryRounds rounds. Retries are sent
// without EDNS, because some firewalls drop EDNS packets. A query that is added along the way is retried only in the
// remaining rounds.
func (x *serverExchange) run() (err error) {
	if x.conn, err = x.network.Dial(x.ctx, "udp", x.server); err != nil {
		return err
	}
	defer x.conn.Close()
	stopWatching := context.AfterFunc(x.ctx, func() { x.conn.Close() })
	defer stopWatching()

	deadline, _ := x.ctx.Deadline()
	timePerRound := time.Until(deadline) / maxQueryRounds
	for round := range maxQueryRounds - 1 {
		// The error is ignored, because a persistent error occurs again in the last round and is returned then.
		_ = x.runRound(time.Now().Add(min(timePerRound, firstRetryDelay<<round)))
		for _, query := range x.pending {
			query.withoutEDNS = true
		}
	}
	return x.runRound(deadline)
}

// addQuery adds a pending query for question and returns it.
// It returns nil if the question was added before, or if its name is invalid.
func (x *serverExchange) addQuery(question dnsQuestion) *dnsQuery {
	if x.added[question] {
		return nil
	}
	x.added[question] = true

	wireQuestion, valid := toWireQuestion(question)
	query := &dnsQuery{dnsQuestion: question, InvalidName: !valid, wireQuestion: wireQuestion}
	x.queries = append(x.queries, query)
	if !valid {
		return nil
	}

	query.id = x.unusedMessageID()
	x.pending[query.id] = query
	return query
}

// unusedMessageID returns a random message ID that no pending query has.
func (x *serverExchange) unusedMessageID() uint16 {
	for {
		if id := uint16(rand.Uint32()); x.pending[id] == nil {
			return id
		}
	}
}

// runRound sends every pending query, and receives replies until all are answered or the deadline has passed.
func (x *serverExchange) runRound(deadline time.Time) error {
	isPending := func(query *dnsQuery) bool { return x.pending[query.id] == query }

	unsent := xslices.Filter(x.queries, isPending)
	for len(unsent) > 0 {
		burst := unsent[:min(maxBurstSize, len(unsent))]
		unsent = unsent[len(burst):]

		for _, query := range burst {
			if !isPending(query) { // A reply to an earlier copy of this query has arrived in the meantime.
				continue
			}
			if err := x.send(query); err != nil {
				return err
			}
		}
		if len(unsent) > 0 {
			if err := x.receive(time.Now().Add(burstInterval), len(unsent)); err != nil {
				return err
			}
		}
	}
	return x.receive(deadline, 0)
}

func (x *serverExchange) send(query *dnsQuery) error {
	query.sendCount++
	if query.sendCount == 1 {
		query.firstSentAt = time.Now()
	}

	packet, err := query.message().Pack()
	if err != nil {
		return err
	}
	_, err = x.conn.Write(packet)
	return err
}

// receive handles replies until at most maxPending queries are pending, or the deadline has passed.
// It returns the socket's error if nothing listens on the port, there is no route, or the context has ended.
func (x *serverExchange) receive(deadline time.Time, maxPending int) error {
	buffer := make([]byte, maxPacketBytes)
	for {
		// Set the read deadline before looking for finished TCP queries. A TCP goroutine signals that it has finished
		// by resetting the deadline, and that signal must not be overwritten.
		_ = x.conn.SetReadDeadline(deadline)
		tcpInProgress, err := x.followUpTCPReplies()
		if err != nil || len(x.pending) <= maxPending && !tcpInProgress {
			return err
		}

		n, err := x.conn.Read(buffer)
		if err == nil {
			err = x.handlePacket(buffer[:n])
		}
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded):
			// Check that the deadline has really passed, because a finished TCP query also makes the read time out.
			if !deadline.IsZero() && !time.Now().Before(deadline) {
				return nil
			}
		case err != nil:
			return err
		}
	}
}

// followUpTCPReplies sends the follow-up questions of the replies that have arrived over TCP.
// It reports whether other TCP queries are still in progress.
func (x *serverExchange) followUpTCPReplies() (inProgress bool, err error) {
	x.mu.Lock()
	finished := x.tcpFinished
	x.tcpFinished = nil
	inProgress = x.tcpRunning > 0
	x.mu.Unlock()

	for _, query := range finished {
		err = cmp.Or(err, x.sendFollowUps(query))
	}
	return inProgress, err
}

func (x *serverExchange) sendFollowUps(answered *dnsQuery) error {
	for _, question := range x.followUps(answered.dnsAnswer) {
		if query := x.addQuery(question); query != nil {
			if err := x.send(query); err != nil {
				return err
			}
		}
	}
	return nil
}

// handlePacket processes one UDP packet from the server.
// It ignores a packet that answers no pending query, because a forged reply may arrive before the real one.
func (x *serverExchange) handlePacket(packet []byte) error {
	reply, err := unpackReply(packet)
	query := x.pending[reply.Id]
	switch {
	case query == nil:
		return nil
	case err != nil && !reply.Truncated:
		// Record the malformed reply, but keep the query pending, because a valid reply may still arrive.
		query.Contact = malformedReplyOutcome
		return nil
	case !query.isAnsweredBy(reply):
		return nil
	case !query.withoutEDNS && slices.Contains(ednsUnsupportedRcodes, reply.Rcode):
		query.withoutEDNS = true
		return x.send(query)
	}

	delete(x.pending, query.id)
	if reply.Truncated {
		query.Truncated = true
		x.startTCPQuery(query)
		return nil
	}
	query.readReply(reply)
	return x.sendFollowUps(query)
}

// startTCPQuery repeats query over TCP in a new goroutine, which wakes the receive loop when it is done.
func (x *serverExchange) startTCPQuery(query *dnsQuery) {
	x.mu.Lock()
	x.tcpRunning++
	x.mu.Unlock()

	x.tcpWorkers.Go(func() {
		x.queryOverTCP(query)

		x.mu.Lock()
		x.tcpRunning--
		x.tcpFinished = append(x.tcpFinished, query)
		x.mu.Unlock()
		// Wake the receive loop. Setting the deadline fails only if the socket is closed, and then nobody is reading.
		_ = x.conn.SetReadDeadline(time.Now())
	})
}

// queryOverTCP repeats a query whose reply did not fit into a UDP packet, and stores the outcome in query.
func (x *serverExchange) queryOverTCP(query *dnsQuery) {
	x.tcpSlots <- struct{}{}
	defer func() { <-x.tcpSlots }()

	conn, err := x.network.Dial(x.ctx, "tcp", x.server)
	if err != nil {
		query.Contact, query.localErr = peer.ClassifyDialError(x.ctx, err)
		return
	}
	defer conn.Close()
	stopWatching := context.AfterFunc(x.ctx, func() { conn.Close() })
	defer stopWatching()

	packet, err := query.roundTripTCP(conn)
	if packet == nil {
		query.Contact, query.localErr = peer.ClassifyIOError(x.ctx, err)
		return
	}

	reply, err := unpackReply(packet)
	if err != nil || !query.isAnsweredBy(reply) {
		query.Contact = malformedReplyOutcome
		return
	}
	query.readReply(reply)
}
