package dns

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/xslices"
)

const (
	burst           = 128                   // questions sent at once: fewer packets than the smallest usual receive buffer holds
	pause           = 20 * time.Millisecond // until the next burst, at most: a resolver in the same network has responded by then
	tries           = 4                     // a packet may be lost, and one that follows from the answer to the next
	firstWait       = time.Second           // at most, for a packet that was lost; then twice as long each time
	maxStreams      = 4                     // TCP connections open at once to one server
	udpSize         = 1232                  // fits into a packet without fragmentation (DNS flag day 2020)
	maxQuestions    = 10000                 // to one server; there are 65,536 ids
	maxFollow       = 8                     // questions that follow from one answer
	maxSPFQuestions = 64                    // that follow from SPF records
	maxValues       = 64                    // kept of an answer, which may hold thousands
	maxAliases      = 16                    // more than resolvers follow themselves (BIND: 11)
)

// A question is a record type and a name: "MX example.com". The name of a PTR
// question is the address.
type question struct {
	Type string `json:"type"`
	Name string `json:"name"`
}

// An answer is a question and what came back.
type answer struct {
	question
	Rcode     string        `json:"rcode,omitempty"`   // "NOERROR", "NXDOMAIN", …; empty without a reply
	Values    []string      `json:"values,omitempty"`  // sorted: addresses, names, "10 mail.example.com", texts
	More      int           `json:"more,omitempty"`    // how many values were left out
	Aliases   []string      `json:"aliases,omitempty"` // the names in a chain of CNAME records
	Took      time.Duration `json:"-"`
	Truncated bool          `json:"truncated,omitempty"` // it did not fit into a packet, and was asked for over TCP
	// Local: an authoritative answer that may not be kept for a moment, as
	// systemd-resolved and dnsmasq give from /etc/hosts.
	Local bool `json:"local,omitempty"`

	// Why there is no reply. When neither is set, the look was broken off.
	Invalid bool         `json:"invalid,omitempty"` // the name cannot be asked for
	Contact peer.Contact `json:"contact,omitzero"`  // over TCP when the reply was truncated
}

// A lookup is what one server answered. It is the same for all nodes that ask the server, as
// far as their clocks are let out of it.
type lookup struct {
	Waited time.Duration `json:"waited,omitempty"` // for all answers, in tenths of a second
	Median time.Duration `json:"median,omitempty"` // for a useful one, in tenths of a millisecond
	// Records are answers of one record and nothing else: "A svc1.example.com 10.0.0.1". A
	// fourth word, "local", is for [answer.Local].
	Records []string `json:"records,omitempty"`
	Answers []answer `json:"answers,omitempty"` // the others
}

// record is an answer as one line; false where that does not say all.
func (a answer) record() (string, bool) {
	if a.Type != "A" && a.Type != "PTR" || a.Rcode != "NOERROR" || len(a.Values) != 1 || a.More > 0 || len(a.Aliases) > 0 || a.Truncated {
		return "", false
	}
	words := []string{a.Type, a.Name, a.Values[0]}
	if a.Local {
		words = append(words, "local")
	}
	return strings.Join(words, " "), !strings.ContainsAny(a.Name+a.Values[0], " \t\r\n")
}

// recorded are answers as they are kept.
func recorded(answers []answer) lookup {
	var out lookup
	var took []time.Duration
	for _, a := range answers {
		if a.useful() {
			took = append(took, a.Took)
		}
		if line, all := a.record(); all {
			out.Records = append(out.Records, line)
		} else {
			out.Answers = append(out.Answers, a)
		}
	}
	slices.Sort(out.Records)
	slices.SortStableFunc(out.Answers, func(a, b answer) int { return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Name, b.Name)) })
	if slices.Sort(took); len(took) > 0 {
		const tenth = 100 * time.Microsecond
		out.Median = max(tenth, took[len(took)/2].Round(tenth))
	}
	return out
}

// all are the answers again.
func (l lookup) all() []answer {
	out := slices.Clip(l.Answers)
	for _, line := range l.Records {
		if w := strings.Fields(line); len(w) >= 3 {
			out = append(out, answer{question: question{w[0], w[1]}, Rcode: "NOERROR", Values: w[2:3], Local: len(w) > 3})
		}
	}
	return out
}

func observeLookup(ctx context.Context, host checks.Host, t checks.Target[[]question]) (lookup, error) {
	if len(t.Ask) > maxQuestions {
		return lookup{}, fmt.Errorf("%d queries are more than the %d that one server is sent", len(t.Ask), maxQuestions)
	}
	start := time.Now()
	answers, err := ask(ctx, host.Network, t.Address, t.Ask, newFollower(t.Ask).follow)
	seen := recorded(answers)
	seen.Waited = time.Since(start).Round(100 * time.Millisecond)
	return seen, err
}

// first are the values that further questions are asked about.
func (a answer) first() []string { return a.Values[:min(maxFollow, len(a.Values))] }

// A follower knows the questions that answers raise: the addresses of mail exchangers,
// the names of public addresses of the domain, and what an SPF record refers to.
type follower struct {
	domain string
	spf    int // questions for SPF, which whoever is included may multiply
}

func newFollower(questions []question) *follower {
	f := &follower{}
	if i := slices.IndexFunc(questions, func(q question) bool { return q.Type == "MX" }); i >= 0 {
		f.domain = strings.ToLower(questions[i].Name)
	}
	return f
}

// follow returns the questions that an answer raises.
func (f *follower) follow(a answer) []question {
	var out []question
	for _, v := range a.first() {
		switch a.Type {
		case "MX":
			_, exchanger, _ := strings.Cut(v, " ")
			if !isAddress(exchanger) && exchanger != "." {
				out = append(out, question{"A", exchanger})
			}
		case "A":
			if isPublic(parse(v)) && strings.HasSuffix(strings.ToLower(a.Name), "."+f.domain) {
				out = append(out, question{"PTR", v})
			}
		}
	}
	if a.Type == "TXT" {
		for _, text := range xslices.Filter(a.Values, spfVersion.MatchString) {
			out = append(out, spfQuestions(a.Name, text)...)
		}
		out = out[:max(0, min(len(out), maxSPFQuestions-f.spf))]
		f.spf += len(out)
	}
	return out
}

// unreadable is how an attempt ended when what came back was no DNS reply.
var unreadable = peer.Contact{State: peer.WrongProtocol, Words: "DNS server"}

// A query is a question that is being asked.
type query struct {
	answer
	wire  dns.Question
	id    uint16
	plain bool      // without EDNS
	sent  time.Time // the first time
	sends int
	err   error // our own: it says nothing about the server
}

// An exchange asks one server many questions concurrently over one socket; it
// lives as long as one call of ask. Its state belongs to the goroutine that runs
// it. A query that is repeated over TCP is removed from waiting first, and then
// belongs to its own goroutine.
type exchange struct {
	ctx     context.Context
	network checks.Network
	server  string
	follow  func(answer) []question

	conn    net.Conn
	queries []*query          // in the order of asking
	asked   map[question]bool // the same, so that nothing is asked twice
	waiting map[uint16]*query // not answered, by id
	streams chan struct{}     // limits the TCP connections
	tcp     sync.WaitGroup

	mu       sync.Mutex
	finished []*query // over TCP: what they raise is still to be asked
	open     int      // queries over TCP that have not finished
}

// ask asks a server the questions and, as soon as one is answered, those that
// follow from it. It ends shortly before the context does, and returns an answer
// for every question, in the order of asking: without a reply it says why, unless
// the error does.
func ask(ctx context.Context, network checks.Network, server string, questions []question, follow func(answer) []question) ([]answer, error) {
	ctx, cancel := checks.WithTimeFraction(ctx, 0.95)
	defer cancel()
	x := &exchange{
		ctx: ctx, network: network, server: server, follow: follow,
		asked: map[question]bool{}, waiting: map[uint16]*query{}, streams: make(chan struct{}, maxStreams),
	}
	for _, q := range questions {
		x.add(q)
	}
	contact, err := peer.ClassifyDialError(ctx, x.run())
	if contact.State == peer.Open { // and yet some got no reply
		contact.State = peer.NoResponse
	}
	x.tcp.Wait()
	for _, q := range x.waiting {
		// what another answer raised in the end was not waited for, and that says nothing
		if late := contact.State == peer.NoResponse && q.sends < 2; q.Contact.State != peer.WrongProtocol && !late {
			q.Contact = contact
		}
	}
	answers := make([]answer, len(x.queries))
	for i, q := range x.queries {
		answers[i], err = q.answer, cmp.Or(err, q.err)
	}
	return answers, err
}

// run asks several times what has no answer, the first time only with EDNS, because
// some firewalls drop it. What an answer raises is asked as often as time allows.
func (x *exchange) run() (err error) {
	if x.conn, err = x.network.Dial(x.ctx, "udp", x.server); err != nil {
		return err
	}
	defer x.conn.Close()
	defer context.AfterFunc(x.ctx, func() { x.conn.Close() })()
	end, _ := x.ctx.Deadline()
	part := time.Until(end) / tries
	for try := range tries - 1 {
		_ = x.round(time.Now().Add(min(part, firstWait<<try))) // what stays wrong is seen again
		for _, q := range x.waiting {
			q.plain = true
		}
	}
	return x.round(end)
}

// add adds a question; nil when it was asked before, or cannot be asked.
func (x *exchange) add(q question) *query {
	if x.asked[q] {
		return nil
	}
	x.asked[q] = true
	wire, ok := wireQuestion(q)
	out := &query{answer: answer{question: q, Invalid: !ok}, wire: wire}
	x.queries = append(x.queries, out)
	if !ok {
		return nil
	}
	for taken := true; taken; _, taken = x.waiting[out.id] {
		out.id = uint16(rand.Uint32())
	}
	x.waiting[out.id] = out
	return out
}

// wireQuestion is a question as a packet holds it; false when none can hold it.
func wireQuestion(q question) (dns.Question, bool) {
	name := dns.Fqdn(q.Name)
	if q.Type == "PTR" {
		var err error
		if name, err = dns.ReverseAddr(q.Name); err != nil {
			return dns.Question{}, false
		}
	}
	m := new(dns.Msg).SetQuestion(name, dns.StringToType[q.Type])
	packet, err := m.Pack()
	if err != nil || m.Unpack(packet) != nil { // spells the name as replies will
		return dns.Question{}, false
	}
	return m.Question[0], true
}

// round sends every query that waits and receives answers until all are answered,
// or the time is over.
func (x *exchange) round(until time.Time) error {
	answered := func(q *query) bool { return x.waiting[q.id] != q }
	unsent := slices.DeleteFunc(slices.Clone(x.queries), answered)
	for len(unsent) > 0 {
		now := unsent[:min(burst, len(unsent))]
		unsent = unsent[len(now):]
		for _, q := range now {
			if answered(q) { // what an earlier round asked, and late
				continue
			}
			if err := x.send(q); err != nil {
				return err
			}
		}
		if len(unsent) > 0 {
			if err := x.receive(time.Now().Add(pause), len(unsent)); err != nil {
				return err
			}
		}
	}
	return x.receive(until, 0)
}

func (x *exchange) send(q *query) error {
	if q.sends++; q.sends == 1 {
		q.sent = time.Now()
	}
	packet, err := q.message().Pack()
	if err != nil {
		return err
	}
	_, err = x.conn.Write(packet)
	return err
}

func (q *query) message() *dns.Msg {
	m := new(dns.Msg).SetQuestion(q.wire.Name, q.wire.Qtype)
	m.Id = q.id
	if !q.plain {
		m.SetEdns0(udpSize, false)
	}
	return m
}

// receive receives answers until only so many queries wait, or the time is over. An error
// is the socket's: nothing listens, no route, the context has ended.
func (x *exchange) receive(until time.Time, left int) error {
	buffer := make([]byte, dns.MaxMsgSize)
	for {
		_ = x.conn.SetReadDeadline(until) // before finished is read: whoever adds to it ends the read
		streaming, err := x.takeFinished()
		if err != nil || len(x.waiting) <= left && !streaming {
			return err
		}
		n, err := x.conn.Read(buffer)
		if err == nil {
			err = x.accept(buffer[:n])
		}
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded): // or a query over TCP has finished
			if !until.IsZero() && !time.Now().Before(until) {
				return nil
			}
		case err != nil:
			return err
		}
	}
}

// takeFinished asks what the answers over TCP raise, and says whether any are to come.
func (x *exchange) takeFinished() (streaming bool, err error) {
	x.mu.Lock()
	finished := x.finished
	x.finished, streaming = nil, x.open > 0
	x.mu.Unlock()
	for _, q := range finished {
		err = cmp.Or(err, x.further(q))
	}
	return streaming, err
}

// further asks what an answer raises.
func (x *exchange) further(q *query) error {
	for _, further := range x.follow(q.answer) {
		if next := x.add(further); next != nil {
			if err := x.send(next); err != nil {
				return err
			}
		}
	}
	return nil
}

// accept handles one packet. One that answers none of our questions is ignored:
// a forged reply may arrive before the real one.
func (x *exchange) accept(packet []byte) error {
	m, err := unpack(packet)
	q := x.waiting[m.Id]
	switch {
	case q == nil:
		return nil
	case err != nil && !m.Truncated:
		q.Contact = unreadable // unless a better one follows
		return nil
	case !q.answeredBy(m):
		return nil
	case !q.plain && slices.Contains([]int{dns.RcodeFormatError, dns.RcodeNotImplemented, dns.RcodeBadVers}, m.Rcode):
		q.plain = true // a server that does not know EDNS
		return x.send(q)
	}
	delete(x.waiting, q.id)
	if m.Truncated {
		q.Truncated = true
		x.mu.Lock()
		x.open++
		x.mu.Unlock()
		x.tcp.Go(func() {
			x.askTCP(q)
			x.mu.Lock()
			x.open--
			x.finished = append(x.finished, q)
			x.mu.Unlock()
			_ = x.conn.SetReadDeadline(time.Now()) // where it is closed, nobody reads
		})
		return nil
	}
	q.take(m)
	return x.further(q)
}

// unpack reads a packet. It is malformed when it does not hold what its header
// counts, which the library is content with (RFC 1035 §4.1.1).
func unpack(packet []byte) (*dns.Msg, error) {
	m := new(dns.Msg)
	if err := m.Unpack(packet); err != nil || m.Truncated {
		return m, err
	}
	for i, held := range []int{len(m.Question), len(m.Answer), len(m.Ns), len(m.Extra)} {
		if counted := int(binary.BigEndian.Uint16(packet[4+2*i:])); counted != held {
			return m, fmt.Errorf("the header counts %d records where there are %d", counted, held)
		}
	}
	return m, nil
}

// answeredBy says whether m answers q. A server may omit the question from an
// error.
func (q *query) answeredBy(m *dns.Msg) bool {
	if !m.Response || m.Id != q.id {
		return false
	}
	if len(m.Question) == 0 {
		return m.Rcode != dns.RcodeSuccess && m.Rcode != dns.RcodeNameError
	}
	asked := m.Question[0]
	return len(m.Question) == 1 && asked.Qtype == q.wire.Qtype && asked.Qclass == q.wire.Qclass &&
		strings.EqualFold(asked.Name, q.wire.Name)
}

// askTCP asks again for an answer that did not fit into a packet.
func (x *exchange) askTCP(q *query) {
	x.streams <- struct{}{}
	defer func() { <-x.streams }()
	conn, err := x.network.Dial(x.ctx, "tcp", x.server)
	if err != nil {
		q.Contact, q.err = peer.ClassifyDialError(x.ctx, err)
		return
	}
	defer conn.Close()
	defer context.AfterFunc(x.ctx, func() { conn.Close() })()
	stream := &dns.Conn{Conn: conn}
	var packet []byte
	if err = stream.WriteMsg(q.message()); err == nil {
		packet, err = stream.ReadMsgHeader(nil)
	}
	if packet == nil {
		q.Contact, q.err = peer.ClassifyIOError(x.ctx, err)
	} else if m, err := unpack(packet); err != nil || !q.answeredBy(m) {
		q.Contact = unreadable
	} else {
		q.take(m)
	}
}

// take reads the answer to q from m: the records of the requested type of the
// name, or of the end of its chain of aliases.
func (q *query) take(m *dns.Msg) {
	q.Took = time.Since(q.sent)
	q.Contact = peer.Contact{}
	q.Rcode = cmp.Or(dns.RcodeToString[m.Rcode], fmt.Sprintf("RCODE%d", m.Rcode))
	q.Local = m.Authoritative && len(m.Answer) > 0 && m.Answer[0] != nil && m.Answer[0].Header().Ttl == 0
	name := q.wire.Name
	for len(q.Aliases) < maxAliases {
		alias := ""
		for _, rr := range m.Answer {
			if rr == nil || !strings.EqualFold(rr.Header().Name, name) {
				continue
			}
			if cname, ok := rr.(*dns.CNAME); ok {
				alias = cname.Target
			} else if v := value(rr); v != "" && rr.Header().Rrtype == q.wire.Qtype {
				q.Values = append(q.Values, v)
			}
		}
		if alias == "" || len(q.Values) > 0 {
			break
		}
		looped := slices.Contains(q.Aliases, unrooted(alias))
		q.Aliases = append(q.Aliases, unrooted(alias))
		if name = alias; looped {
			break
		}
	}
	q.Values = distinct(q.Values)
	q.More = max(0, len(q.Values)-maxValues)
	q.Values = q.Values[:len(q.Values)-q.More]
}

// value is the content of a record; empty for other types.
func value(rr dns.RR) string {
	switch rr := rr.(type) {
	case *dns.A:
		if address, ok := netip.AddrFromSlice(rr.A); ok {
			return address.Unmap().String()
		}
	case *dns.AAAA:
		if address, ok := netip.AddrFromSlice(rr.AAAA); ok {
			return address.String()
		}
	case *dns.PTR:
		return unrooted(rr.Ptr)
	case *dns.MX:
		if rr.Mx != "" {
			return fmt.Sprintf("%d %s", rr.Preference, unrooted(rr.Mx))
		}
	case *dns.TXT:
		return strings.Join(rr.Txt, "")
	}
	return ""
}

// unrooted removes the dot at the end of a name, but not from the root.
func unrooted(name string) string { return cmp.Or(strings.TrimSuffix(name, "."), ".") }
