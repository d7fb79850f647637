package dns

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/fakedns"
	"carbonio-check/fixtures/pipe"
)

func startServer(t testing.TB, zone fakedns.Zone) string {
	t.Helper()
	server, err := fakedns.Start(zone)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, server.Close()) })
	return server.Addr()
}

const resolverAddress = "10.0.0.53:53"

// networkWithZone returns a network in memory, on which every address serves the zone.
func networkWithZone(t *testing.T, zone fakedns.Zone) checks.Network {
	t.Helper()
	server, err := fakedns.New(zone)
	require.NoError(t, err)

	return checkstest.FakeNetwork{DialFunc: pipe.Dialer(func(conn net.Conn) {
		context.AfterFunc(t.Context(), func() { conn.Close() }) // UDP does not tell that the client has gone.
		time.Sleep(time.Microsecond)                            // No reply comes in no time.
		server.ServeConn(conn)
	})}
}

var noResponseContact = peer.Contact{State: peer.NoResponse}

// ampleTimeout is so long that only a failing test waits for it.
const ampleTimeout = 10 * time.Second

// queryOne returns the server's answer to a single question, and checks that the query ends with its context.
func queryOne(t *testing.T, network checks.Network, within time.Duration, recordType, name string) dnsAnswer {
	t.Helper()

	ctx, cancel := context.WithTimeout(t.Context(), within)
	defer cancel()

	start := time.Now()
	answers, err := queryServer(ctx, network, resolverAddress, []dnsQuestion{{recordType, name}}, noFollowUps)
	require.NoError(t, err)
	require.Less(t, time.Since(start), within+ampleTimeout, "the query outlived its context")
	require.Len(t, answers, 1)

	return answers[0]
}

func TestAsk(t *testing.T) {
	const short = 300 * time.Millisecond
	manyRecords := make([]string, 3000)

	for i := range manyRecords {
		manyRecords[i] = fmt.Sprintf("A 10.1.%d.%d", i/250, i%250)
	}

	chain := map[string][]string{}
	for i := range 1000 {
		chain[fmt.Sprintf("c%d.example.com", i)] = []string{fmt.Sprintf("CNAME c%d.example.com.", i+1)}
	}

	zone := fakedns.Zone{
		"good.example.com":                 {Records: []string{"A 10.0.0.2", "A 10.0.0.1", "AAAA 2001:db8::1"}},
		"gone.example.com":                 {Rcode: dns.RcodeNameError},
		"empty.example.com":                {},
		"servfail.example.com":             {Rcode: dns.RcodeServerFailure},
		"refused.example.com":              {Rcode: dns.RcodeRefused},
		"silent.example.com":               {Silent: true},
		"late.example.com":                 {Records: []string{"A 10.0.0.1"}, Delay: 20 * time.Millisecond},
		"lost.example.com":                 {Records: []string{"A 10.0.0.1"}, Lose: 1},
		"forged.example.com":               {Records: []string{"A 10.0.0.1"}, Forged: true},
		"onlyforged.example.com":           {Forged: true, Silent: true},
		"garbage.example.com":              {Garbage: true},
		"truncated.example.com":            {Records: []string{"A 10.0.0.1"}, Truncate: true},
		"notcp.example.com":                {Records: []string{"A 10.0.0.1"}, Truncate: true, NoTCP: true},
		"noedns.example.com":               {Records: []string{"A 10.0.0.1"}, NoEDNS: true},
		"dropsedns.example.com":            {Records: []string{"A 10.0.0.1"}, LoseEDNS: true},
		"many.example.com":                 {Records: manyRecords},
		"alias.example.com":                {Records: []string{"CNAME good.example.com."}},
		"loop.example.com":                 {Records: []string{"CNAME pool.example.com."}},
		"pool.example.com":                 {Records: []string{"CNAME loop.example.com."}},
		"text.example.com":                 {Records: []string{`TXT "v=spf1 " "-all"`, `TXT "a\027[31mb\"c"`}},
		"mx.example.com":                   {Records: []string{"MX 10 Mail.example.com.", "MX 0 ."}},
		fakedns.ReverseName("10.0.0.7"):    {Records: []string{"PTR mbox1.example.com."}},
		fakedns.ReverseName("2001:db8::7"): {Records: []string{"CNAME alias7.example.com."}},
		"alias7.example.com":               {Records: []string{"PTR mbox1.example.com."}},
	}

	tests := map[string]struct {
		within   time.Duration
		question dnsQuestion
		want     dnsAnswer
	}{
		"good": {
			within:   ampleTimeout,
			question: dnsQuestion{"A", "good.example.com"},
			want:     dnsAnswer{Rcode: "NOERROR", Values: []string{"10.0.0.1", "10.0.0.2"}},
		},
		"case": {
			within:   ampleTimeout,
			question: dnsQuestion{"A", "GOOD.example.com"},
			want:     dnsAnswer{Rcode: "NOERROR", Values: []string{"10.0.0.1", "10.0.0.2"}},
		},
		"NXDOMAIN": {
			within:   ampleTimeout,
			question: dnsQuestion{"A", "gone.example.com"},
			want:     dnsAnswer{Rcode: "NXDOMAIN"},
		},
		"empty": {
			within:   ampleTimeout,
			question: dnsQuestion{"A", "empty.example.com"},
			want:     dnsAnswer{Rcode: "NOERROR"},
		},
		"other type": {
			within:   ampleTimeout,
			question: dnsQuestion{"MX", "good.example.com"},
			want:     dnsAnswer{Rcode: "NOERROR"},
		},
		"SERVFAIL": {
			within:   ampleTimeout,
			question: dnsQuestion{"A", "servfail.example.com"},
			want:     dnsAnswer{Rcode: "SERVFAIL"},
		},
		"REFUSED": {
			within:   ampleTimeout,
			question: dnsQuestion{"A", "refused.example.com"},
			want:     dnsAnswer{Rcode: "REFUSED"},
		},
		"silence": {
			within:   short,
			question: dnsQuestion{"A", "silent.example.com"},
			want:     dnsAnswer{Contact: noResponseContact},
		},
		"delay": {
			within:   ampleTimeout,
			question: dnsQuestion{"A", "late.example.com"},
			want:     dnsAnswer{Rcode: "NOERROR", Values: []string{"10.0.0.1"}},
		},
		"loss": {
			within:   3 * time.Second,
			question: dnsQuestion{"A", "lost.example.com"},
			want:     dnsAnswer{Rcode: "NOERROR", Values: []string{"10.0.0.1"}},
		},
		"forged": {
			within:   ampleTimeout,
			question: dnsQuestion{"A", "forged.example.com"},
			want:     dnsAnswer{Rcode: "NOERROR", Values: []string{"10.0.0.1"}},
		},
		"only forged": {
			within:   short,
			question: dnsQuestion{"A", "onlyforged.example.com"},
			want:     dnsAnswer{Contact: noResponseContact},
		},
		"garbage": {
			within:   short,
			question: dnsQuestion{"A", "garbage.example.com"},
			want:     dnsAnswer{Contact: malformedReplyOutcome},
		},
		"truncated": {
			within:   ampleTimeout,
			question: dnsQuestion{"A", "truncated.example.com"},
			want:     dnsAnswer{Rcode: "NOERROR", Values: []string{"10.0.0.1"}, Truncated: true},
		},
		"no TCP": {
			within:   ampleTimeout,
			question: dnsQuestion{"A", "notcp.example.com"},
			want:     dnsAnswer{Truncated: true, Contact: peer.Contact{State: peer.HungUp}},
		},
		"no EDNS": {
			within:   ampleTimeout,
			question: dnsQuestion{"A", "noedns.example.com"},
			want:     dnsAnswer{Rcode: "NOERROR", Values: []string{"10.0.0.1"}},
		},
		"EDNS lost": {
			within:   3 * time.Second,
			question: dnsQuestion{"A", "dropsedns.example.com"},
			want:     dnsAnswer{Rcode: "NOERROR", Values: []string{"10.0.0.1"}},
		},
		"alias": {
			within:   ampleTimeout,
			question: dnsQuestion{"A", "alias.example.com"},
			want: dnsAnswer{
				Rcode:   "NOERROR",
				Values:  []string{"10.0.0.1", "10.0.0.2"},
				Aliases: []string{"good.example.com"},
			},
		},
		"alias loop": {
			within:   ampleTimeout,
			question: dnsQuestion{"A", "loop.example.com"},
			want: dnsAnswer{
				Rcode:   "NOERROR",
				Aliases: []string{"pool.example.com", "loop.example.com", "pool.example.com"},
			},
		},
		"texts": {
			within:   ampleTimeout,
			question: dnsQuestion{"TXT", "text.example.com"},
			want:     dnsAnswer{Rcode: "NOERROR", Values: []string{`a\027[31mb\"c`, "v=spf1 -all"}},
		},
		"exchangers": {
			within:   ampleTimeout,
			question: dnsQuestion{"MX", "mx.example.com"},
			want:     dnsAnswer{Rcode: "NOERROR", Values: []string{"0 .", "10 Mail.example.com"}},
		},
		"reverse": {
			within:   ampleTimeout,
			question: dnsQuestion{"PTR", "10.0.0.7"},
			want:     dnsAnswer{Rcode: "NOERROR", Values: []string{"mbox1.example.com"}},
		},
		"reverse v6": {
			within:   ampleTimeout,
			question: dnsQuestion{"PTR", "2001:db8::7"},
			want: dnsAnswer{
				Rcode:   "NOERROR",
				Values:  []string{"mbox1.example.com"},
				Aliases: []string{"alias7.example.com"},
			},
		},
		"no name": {
			within:   ampleTimeout,
			question: dnsQuestion{"A", "a..example.com"},
			want:     dnsAnswer{InvalidName: true},
		},
		"a long label": {
			within:   ampleTimeout,
			question: dnsQuestion{"A", strings.Repeat("x", 64) + ".com"},
			want:     dnsAnswer{InvalidName: true},
		},
		"strange name": {
			within:   ampleTimeout,
			question: dnsQuestion{"A", "$(reboot) -x\x1b\n\x00.example.com"},
			want:     dnsAnswer{Rcode: "NXDOMAIN"},
		},
		"no address": {within: ampleTimeout, question: dnsQuestion{"PTR", "mbox1"}, want: dnsAnswer{InvalidName: true}},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bubble.Run(t, func(t *testing.T) {
				defer time.Sleep(time.Second) // Let the server return.

				got := queryOne(t, networkWithZone(t, zone), test.within, test.question.Type, test.question.Name)
				require.Equal(t, got.Rcode != "", got.Took > 0, "every answer records its latency")
				got.Took = 0
				test.want.dnsQuestion = test.question
				require.Equal(t, test.want, got)
			})
		})
	}

	t.Run("thousands of records", func(t *testing.T) {
		got := queryOne(t, networkWithZone(t, zone), ampleTimeout, "A", "many.example.com")
		require.True(t, got.Truncated)
		require.Len(t, got.Values, maxValuesPerAnswer)
		require.Equal(t, len(manyRecords)-maxValuesPerAnswer, got.OmittedValues)
	})

	t.Run("a chain of a thousand aliases", func(t *testing.T) {
		got := queryOne(t, networkWithZone(t, fakedns.ZoneFromRecords(chain)), ampleTimeout, "A", "c0.example.com")
		require.Equal(t, "NOERROR", got.Rcode)
		require.Len(t, got.Aliases, maxCNAMEChain)
	})
}

// A closed port is reported as refused, without waiting for a timeout.
func TestAskRefused(t *testing.T) {
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	require.NoError(t, err)

	closed := conn.LocalAddr().String()
	conn.Close()
	dialClosed := func(context.Context, string, string) (net.Conn, error) { return net.Dial("udp", closed) }

	got := queryOne(t, checkstest.FakeNetwork{DialFunc: dialClosed}, time.Minute, "A", "mbox1.example.com")
	require.Equal(t, peer.Contact{State: peer.Refused}, got.Contact)
	require.Equal(t, "the server is refusing connections", got.describe())
}

// A follow-up question that is sent just before the deadline does not count as a timeout of the server.
func TestAskLateQuestion(t *testing.T) {
	t.Parallel()

	bubble.Run(t, func(t *testing.T) {
		network := networkWithZone(t, fakedns.Zone{
			"MX example.com":   {Records: []string{"MX 10 mail.example.com."}, Lose: maxQueryRounds - 1},
			"mail.example.com": {Silent: true},
			"a.example.com":    {Silent: true},
		})

		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()

		questions := []dnsQuestion{{"MX", "example.com"}, {"A", "a.example.com"}}
		answers, err := queryServer(ctx, network, resolverAddress, questions,
			newFollowUpPlanner(questions).followUps)
		require.NoError(t, err)
		require.Len(t, answers, 3)
		require.Equal(t, "NOERROR", answers[0].Rcode)
		require.Equal(t, noResponseContact, answers[1].Contact)
		require.Equal(t, "mail.example.com", answers[2].Name)
		require.False(t, answers[2].gotReplyOrFailure())
		require.Equal(t, "the check ended before a reply arrived", answers[2].describe())
	})
}

// If a reply is truncated and the server refuses TCP, the answer reports both facts.
func TestAskTruncatedRefused(t *testing.T) {
	server := startServer(t, fakedns.Zone{"*": {Truncate: true}})

	network := checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
		if network == "tcp" {
			address = "127.0.0.1:1"
		}
		return (&net.Dialer{}).DialContext(ctx, network, address)
	}}

	answers, err := queryServer(t.Context(), network, server, []dnsQuestion{{"A", "a.example.com"}}, noFollowUps)
	require.NoError(t, err)
	require.Equal(t,
		"the reply was truncated and the retry over TCP failed (the server is refusing connections)",
		answers[0].describe())
}

// An unanswered question delays neither the other questions nor their follow-ups. A cancelled probe ends at once.
func TestAskFollowsAndEnds(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		network := networkWithZone(t, fakedns.Zone{
			"silent.example.com": {Silent: true},
			"example.com":        {Records: []string{"MX 10 mail.example.com."}},
			"mail.example.com":   {Records: []string{"A 203.0.113.124"}},
		})

		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()

		followUps := func(answer dnsAnswer) []dnsQuestion {
			if answer.Type == "PTR" {
				cancel()
			}
			return newFollowUpPlanner([]dnsQuestion{{"MX", "example.com"}}).followUps(answer)
		}

		start := time.Now()
		answers, err := queryServer(ctx, network, resolverAddress,
			[]dnsQuestion{{"A", "silent.example.com"}, {"MX", "example.com"}}, followUps)
		require.ErrorIs(t, err, context.Canceled)
		require.Less(t, time.Since(start), 5*time.Second/2)

		var got []string
		for _, a := range answers {
			got = append(got, a.Type+" "+a.Name+": "+a.describe())
		}

		require.Equal(t, []string{
			"A silent.example.com: the check ended before a reply arrived",
			"MX example.com: 10 mail.example.com",
			"A mail.example.com: 203.0.113.124",
			"PTR 203.0.113.124: NXDOMAIN",
		}, got)
	})
}

// A smallBufferConn loses a datagram while the server has as many to answer as Linux's default receive buffer holds.
type smallBufferConn struct {
	pipe.PacketConn
	unanswered int
}

func (c *smallBufferConn) Write(query []byte) (int, error) {
	const capacity = 256
	if c.unanswered == capacity {
		return len(query), nil
	}
	c.unanswered++
	return c.PacketConn.Write(query)
}

func (c *smallBufferConn) Read(reply []byte) (int, error) {
	n, err := c.PacketConn.Read(reply)
	if err == nil {
		c.unanswered--
	}
	return n, err
}

// Every question is answered, even if there are more than fit into a burst or a receive buffer.
func TestAskThousands(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		network := networkWithZone(t, fakedns.Zone{"*": {Records: []string{"A 10.0.0.1"}}})
		var questions []dnsQuestion
		for i := range 2000 {
			questions = append(questions, dnsQuestion{"A", fmt.Sprintf("n%d.example.com", i)})
		}

		dial := func(ctx context.Context, protocol, address string) (net.Conn, error) {
			conn, err := network.Dial(ctx, protocol, address)
			return &smallBufferConn{PacketConn: conn.(pipe.PacketConn)}, err
		}

		answers, err := queryServer(t.Context(), checkstest.FakeNetwork{DialFunc: dial}, resolverAddress, questions, noFollowUps)
		require.NoError(t, err)
		for _, a := range answers {
			require.Equal(t, []string{"10.0.0.1"}, a.Values, a.describe())
		}
	})
}

// FuzzReply parses arbitrary bytes as the reply to a question.
func FuzzReply(f *testing.F) {
	wire, _ := toWireQuestion(dnsQuestion{"A", "a.example.com"})
	reply := new(dns.Msg)
	reply.Question = []dns.Question{wire}
	reply.Response = true

	records := []string{
		"A 10.0.0.1", "CNAME a.example.com.", "MX 10 mail.example.com.", `TXT "v=spf1"`,
		"PTR x.example.com.",
	}

	for _, record := range records {
		rr, err := dns.NewRR("a.example.com. 60 IN " + record)
		require.NoError(f, err)
		reply.Answer = append(reply.Answer, rr)
		packet, err := reply.Pack()
		require.NoError(f, err)
		f.Add(packet)
	}

	f.Fuzz(func(t *testing.T, packet []byte) {
		for _, recordType := range []string{"A", "MX", "TXT", "CNAME"} {
			query := &dnsQuery{
				wireQuestion: dns.Question{
					Name:   "a.example.com.",
					Qtype:  dns.StringToType[recordType],
					Qclass: dns.ClassINET,
				},
			}

			query.Type = recordType
			message, err := unpackReply(packet)
			if err != nil {
				continue
			}

			query.id = message.Id
			if !query.isAnsweredBy(message) {
				continue
			}

			query.readReply(message)
			require.NotEmpty(t, query.Rcode)
			require.LessOrEqual(t, len(query.Values), maxValuesPerAnswer)
			require.LessOrEqual(t, len(query.Aliases), maxCNAMEChain)

			newFollowUpPlanner(nil).followUps(query.dnsAnswer)
		}
	})
}

// A reply whose header announces more records than it holds is malformed.
func TestUnpackCounts(t *testing.T) {
	message := new(dns.Msg).SetQuestion("a.example.com.", dns.TypeA)
	message.Response = true

	rr, err := dns.NewRR("a.example.com. 60 IN A 10.0.0.1")
	require.NoError(t, err)

	for _, answers := range [][]dns.RR{nil, {rr}} {
		message.Answer = answers
		packet, err := message.Pack()
		require.NoError(t, err)

		_, err = unpackReply(packet)
		require.NoError(t, err)

		for section := 6; section < 12; section += 2 { // These are the answer, authority and additional counts.
			forged := slices.Clone(packet)
			forged[section] = 0xff
			forged[section+1] = 0xff
			_, err = unpackReply(forged)
			require.Error(t, err, "%d answers, section at %d", len(answers), section)
		}
	}
}

// BenchmarkDNS56 sends 56 questions to a server with a latency of 20 ms.
func BenchmarkDNS56(b *testing.B) {
	server := startServer(b, fakedns.Zone{"*": {Records: []string{"A 10.0.0.1"}, Delay: 20 * time.Millisecond}})
	var questions []dnsQuestion
	for i := range 56 {
		questions = append(questions, dnsQuestion{"A", fmt.Sprintf("n%d.example.com", i)})
	}

	for b.Loop() {
		answers, err := queryServer(b.Context(), checkstest.FakeNetwork{}, server, questions, noFollowUps)
		require.NoError(b, err)

		for _, a := range answers {
			if len(a.Values) != 1 {
				b.Fatal(a)
			}
		}
	}
}

// A local failure, or too many questions, is a probe error and not a fault of the server.
func TestAskWithoutDescriptors(t *testing.T) {
	for _, protocol := range []string{"udp", "tcp"} {
		server := startServer(t, fakedns.Zone{"*": {Records: []string{"A 10.0.0.1"}, Truncate: true}})

		network := checkstest.FakeNetwork{
			DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
				if network == protocol {
					return nil, syscall.EMFILE
				}
				return (&net.Dialer{}).DialContext(ctx, network, address)
			},
		}

		answers, err := queryServer(t.Context(), network, server, []dnsQuestion{{"A", "a.example.com"}}, noFollowUps)
		require.ErrorIs(t, err, syscall.EMFILE, protocol)
		require.Zero(t, answers[0].Contact, protocol)
	}

	_, err := observeResolver(t.Context(), checks.Host{},
		checks.Target[[]dnsQuestion]{Ask: make([]dnsQuestion, maxQuestionsPerServer+1)})
	require.ErrorContains(t, err, "10001 queries")
}
