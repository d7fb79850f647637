package dns

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/fakedns"
)

func startServer(t testing.TB, zone fakedns.Zone) string {
	t.Helper()
	server, err := fakedns.Start(zone)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, server.Close()) })
	return server.Addr()
}

var noResponseContact = peer.Contact{State: peer.NoResponse}

// ampleTimeout is so long that only a failing test waits for it.
const ampleTimeout = 10 * time.Second

// queryOne returns the server's answer to a single question, and checks that the query ends with its context.
func queryOne(t *testing.T, server string, within time.Duration, recordType, name string) dnsAnswer {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), within)
	defer cancel()
	start := time.Now()
	answers, err := queryServer(ctx, checkstest.FakeNetwork{}, server, []dnsQuestion{{recordType, name}}, noFollowUps)
	require.NoError(t, err)
	require.Less(t, time.Since(start), within+ampleTimeout, "ask outlived its context")
	require.Len(t, answers, 1)
	return answers[0]
}

func TestAsk(t *testing.T) {
	const short = 300 * time.Millisecond
	many := make([]string, 3000)
	for i := range many {
		many[i] = fmt.Sprintf("A 10.1.%d.%d", i/250, i%250)
	}
	chain := map[string][]string{}
	for i := range 1000 {
		chain[fmt.Sprintf("c%d.example.com", i)] = []string{fmt.Sprintf("CNAME c%d.example.com.", i+1)}
	}
	server := startServer(t, fakedns.Zone{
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
		"many.example.com":                 {Records: many},
		"alias.example.com":                {Records: []string{"CNAME good.example.com."}},
		"loop.example.com":                 {Records: []string{"CNAME pool.example.com."}},
		"pool.example.com":                 {Records: []string{"CNAME loop.example.com."}},
		"text.example.com":                 {Records: []string{`TXT "v=spf1 " "-all"`, `TXT "a\027[31mb\"c"`}},
		"mx.example.com":                   {Records: []string{"MX 10 Mail.example.com.", "MX 0 ."}},
		fakedns.ReverseName("10.0.0.7"):    {Records: []string{"PTR mbox1.example.com."}},
		fakedns.ReverseName("2001:db8::7"): {Records: []string{"CNAME alias7.example.com."}},
		"alias7.example.com":               {Records: []string{"PTR mbox1.example.com."}},
	})
	for name, c := range map[string]struct {
		within time.Duration
		q      dnsQuestion
		want   dnsAnswer
	}{
		"good":         {ampleTimeout, dnsQuestion{"A", "good.example.com"}, dnsAnswer{Rcode: "NOERROR", Values: []string{"10.0.0.1", "10.0.0.2"}}},
		"case":         {ampleTimeout, dnsQuestion{"A", "GOOD.example.com"}, dnsAnswer{Rcode: "NOERROR", Values: []string{"10.0.0.1", "10.0.0.2"}}},
		"NXDOMAIN":     {ampleTimeout, dnsQuestion{"A", "gone.example.com"}, dnsAnswer{Rcode: "NXDOMAIN"}},
		"empty":        {ampleTimeout, dnsQuestion{"A", "empty.example.com"}, dnsAnswer{Rcode: "NOERROR"}},
		"other type":   {ampleTimeout, dnsQuestion{"MX", "good.example.com"}, dnsAnswer{Rcode: "NOERROR"}},
		"SERVFAIL":     {ampleTimeout, dnsQuestion{"A", "servfail.example.com"}, dnsAnswer{Rcode: "SERVFAIL"}},
		"REFUSED":      {ampleTimeout, dnsQuestion{"A", "refused.example.com"}, dnsAnswer{Rcode: "REFUSED"}},
		"silence":      {short, dnsQuestion{"A", "silent.example.com"}, dnsAnswer{Contact: noResponseContact}},
		"delay":        {ampleTimeout, dnsQuestion{"A", "late.example.com"}, dnsAnswer{Rcode: "NOERROR", Values: []string{"10.0.0.1"}}},
		"loss":         {3 * time.Second, dnsQuestion{"A", "lost.example.com"}, dnsAnswer{Rcode: "NOERROR", Values: []string{"10.0.0.1"}}},
		"forged":       {ampleTimeout, dnsQuestion{"A", "forged.example.com"}, dnsAnswer{Rcode: "NOERROR", Values: []string{"10.0.0.1"}}},
		"only forged":  {short, dnsQuestion{"A", "onlyforged.example.com"}, dnsAnswer{Contact: noResponseContact}},
		"garbage":      {short, dnsQuestion{"A", "garbage.example.com"}, dnsAnswer{Contact: malformedReplyOutcome}},
		"truncated":    {ampleTimeout, dnsQuestion{"A", "truncated.example.com"}, dnsAnswer{Rcode: "NOERROR", Values: []string{"10.0.0.1"}, Truncated: true}},
		"no TCP":       {ampleTimeout, dnsQuestion{"A", "notcp.example.com"}, dnsAnswer{Truncated: true, Contact: peer.Contact{State: peer.HungUp}}},
		"no EDNS":      {ampleTimeout, dnsQuestion{"A", "noedns.example.com"}, dnsAnswer{Rcode: "NOERROR", Values: []string{"10.0.0.1"}}},
		"EDNS lost":    {3 * time.Second, dnsQuestion{"A", "dropsedns.example.com"}, dnsAnswer{Rcode: "NOERROR", Values: []string{"10.0.0.1"}}},
		"alias":        {ampleTimeout, dnsQuestion{"A", "alias.example.com"}, dnsAnswer{Rcode: "NOERROR", Values: []string{"10.0.0.1", "10.0.0.2"}, Aliases: []string{"good.example.com"}}},
		"alias loop":   {ampleTimeout, dnsQuestion{"A", "loop.example.com"}, dnsAnswer{Rcode: "NOERROR", Aliases: []string{"pool.example.com", "loop.example.com", "pool.example.com"}}},
		"texts":        {ampleTimeout, dnsQuestion{"TXT", "text.example.com"}, dnsAnswer{Rcode: "NOERROR", Values: []string{`a\027[31mb\"c`, "v=spf1 -all"}}},
		"exchangers":   {ampleTimeout, dnsQuestion{"MX", "mx.example.com"}, dnsAnswer{Rcode: "NOERROR", Values: []string{"0 .", "10 Mail.example.com"}}},
		"reverse":      {ampleTimeout, dnsQuestion{"PTR", "10.0.0.7"}, dnsAnswer{Rcode: "NOERROR", Values: []string{"mbox1.example.com"}}},
		"reverse v6":   {ampleTimeout, dnsQuestion{"PTR", "2001:db8::7"}, dnsAnswer{Rcode: "NOERROR", Values: []string{"mbox1.example.com"}, Aliases: []string{"alias7.example.com"}}},
		"no name":      {ampleTimeout, dnsQuestion{"A", "a..example.com"}, dnsAnswer{InvalidName: true}},
		"a long label": {ampleTimeout, dnsQuestion{"A", strings.Repeat("x", 64) + ".com"}, dnsAnswer{InvalidName: true}},
		"strange name": {ampleTimeout, dnsQuestion{"A", "$(reboot) -x\x1b\n\x00.example.com"}, dnsAnswer{Rcode: "NXDOMAIN"}},
		"no address":   {ampleTimeout, dnsQuestion{"PTR", "mbox1"}, dnsAnswer{InvalidName: true}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := queryOne(t, server, c.within, c.q.Type, c.q.Name)
			require.Equal(t, got.Rcode != "", got.Took > 0, "an answer has its time")
			got.Took, c.want.dnsQuestion = 0, c.q
			require.Equal(t, c.want, got)
		})
	}
	t.Run("thousands of records", func(t *testing.T) {
		got := queryOne(t, server, ampleTimeout, "A", "many.example.com")
		require.True(t, got.Truncated)
		require.Len(t, got.Values, maxValuesPerAnswer)
		require.Equal(t, len(many)-maxValuesPerAnswer, got.OmittedValues)
	})
	t.Run("a chain of a thousand aliases", func(t *testing.T) {
		got := queryOne(t, startServer(t, fakedns.ZoneFromRecords(chain)), ampleTimeout, "A", "c0.example.com")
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
	got := queryOne(t, closed, time.Minute, "A", "mbox1.example.com")
	require.Equal(t, peer.Contact{State: peer.Refused}, got.Contact)
	require.Equal(t, "the server refuses connections: nothing listens on the port", got.describe())
}

// A follow-up question that is sent just before the deadline does not count as a timeout of the server.
func TestAskLateQuestion(t *testing.T) {
	t.Parallel()
	server := startServer(t, fakedns.Zone{
		"MX example.com":   {Records: []string{"MX 10 mail.example.com."}, Lose: maxQueryRounds - 1},
		"mail.example.com": {Silent: true},
		"a.example.com":    {Silent: true},
	})
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	questions := []dnsQuestion{{"MX", "example.com"}, {"A", "a.example.com"}}
	answers, err := queryServer(ctx, checkstest.FakeNetwork{}, server, questions, newFollowUpPlanner(questions).followUps)
	require.NoError(t, err)
	require.Len(t, answers, 3)
	require.Equal(t, "NOERROR", answers[0].Rcode)
	require.Equal(t, noResponseContact, answers[1].Contact)
	require.Equal(t, "mail.example.com", answers[2].Name)
	require.False(t, answers[2].gotReplyOrFailure())
	require.Equal(t, "not waited for", answers[2].describe())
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
	require.Equal(t, "the reply is truncated, and over TCP: the server refuses connections: nothing listens on the port", answers[0].describe())
}

// An unanswered question delays neither the other questions nor their follow-ups. A cancelled probe ends at once.
func TestAskFollowsAndEnds(t *testing.T) {
	server := startServer(t, fakedns.Zone{
		"silent.example.com": {Silent: true},
		"example.com":        {Records: []string{"MX 10 mail.example.com."}},
		"mail.example.com":   {Records: []string{"A 203.0.113.124"}},
	})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	then := func(a dnsAnswer) []dnsQuestion {
		if a.Type == "PTR" {
			cancel()
		}
		return newFollowUpPlanner([]dnsQuestion{{"MX", "example.com"}}).followUps(a)
	}
	start := time.Now()
	answers, err := queryServer(ctx, checkstest.FakeNetwork{}, server, []dnsQuestion{{"A", "silent.example.com"}, {"MX", "example.com"}}, then)
	require.ErrorIs(t, err, context.Canceled)
	require.Less(t, time.Since(start), 5*time.Second/2)
	var got []string
	for _, a := range answers {
		got = append(got, a.Type+" "+a.Name+": "+a.describe())
	}
	require.Equal(t, []string{
		"A silent.example.com: not waited for",
		"MX example.com: 10 mail.example.com",
		"A mail.example.com: 203.0.113.124",
		"PTR 203.0.113.124: NXDOMAIN",
	}, got)
}

// Every question is answered, even if there are more than fit into a burst or a receive buffer.
func TestAskThousands(t *testing.T) {
	server := startServer(t, fakedns.Zone{"*": {Records: []string{"A 10.0.0.1"}}})
	var questions []dnsQuestion
	for i := range 2000 {
		questions = append(questions, dnsQuestion{"A", fmt.Sprintf("n%d.example.com", i)})
	}
	checkstest.RetryIfOverloaded(t, 100*time.Millisecond, func(t *checkstest.Attempt) {
		answers, err := queryServer(context.Background(), checkstest.FakeNetwork{}, server, questions, noFollowUps)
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
	for _, record := range []string{"A 10.0.0.1", "CNAME a.example.com.", "MX 10 mail.example.com.", `TXT "v=spf1"`, "PTR x.example.com."} {
		rr, err := dns.NewRR("a.example.com. 60 IN " + record)
		require.NoError(f, err)
		reply.Answer = append(reply.Answer, rr)
		packet, err := reply.Pack()
		require.NoError(f, err)
		f.Add(packet)
	}
	f.Fuzz(func(t *testing.T, packet []byte) {
		for _, recordType := range []string{"A", "MX", "TXT", "CNAME"} {
			q := &dnsQuery{wireQuestion: dns.Question{Name: "a.example.com.", Qtype: dns.StringToType[recordType], Qclass: dns.ClassINET}}
			q.Type = recordType
			m, err := unpackReply(packet)
			if err != nil {
				continue
			}
			q.id = m.Id
			if !q.isAnsweredBy(m) {
				continue
			}
			q.readReply(m)
			require.NotEmpty(t, q.Rcode)
			require.LessOrEqual(t, len(q.Values), maxValuesPerAnswer)
			require.LessOrEqual(t, len(q.Aliases), maxCNAMEChain)
			newFollowUpPlanner(nil).followUps(q.dnsAnswer)
		}
	})
}

func FuzzResolvConf(f *testing.F) {
	f.Add("nameserver 10.0.0.53\n\tnameserver ::1\nnameserver fe80::1%eth0 # x\nnameserver\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		conf := parseResolvConf(text)
		require.LessOrEqual(t, len(conf.Servers)+len(conf.BadLines)+len(conf.SurplusServers), strings.Count(strings.ToLower(text), "nameserver"))
		require.LessOrEqual(t, len(conf.Servers), maxNameservers)
		for _, s := range conf.Servers {
			require.True(t, isAddress(s), s)
		}
	})
}

func FuzzMailRecords(f *testing.F) {
	f.Add("v=spf1 "+strings.Repeat("include:example.com ", 30), "")
	f.Add("v=spf1 +a:x/24//64 ip4:10.0.0.1 ?all redirect=", "v=DMARC1; p=none;;=")
	f.Fuzz(func(t *testing.T, spf, dmarc string) {
		if spfVersionPattern.MatchString(spf) {
			require.LessOrEqual(t, len(spfQuestions("example.com", spf)), maxSPFLookups+1)
			probingNode{}.evaluateSPF("example.com", spf)
			of := dnsQuestion{"TXT", "example.com"} // The record may include itself many times.
			k := spfMatcher{answers: map[dnsQuestion]dnsAnswer{of: {dnsQuestion: of, Rcode: "NOERROR", Values: []string{spf}}}}
			_, _ = k.matchRecord("example.com", spf, netip.IPv6Loopback())
		}
		findDMARCProblem(dmarc)
	})
}

// The tests in fixtures/real compare the parser with glibc itself.
func TestParseResolvConf(t *testing.T) {
	for text, want := range map[string]resolvConf{
		"; nameserver 10.0.0.1\n#nameserver 10.0.0.2\nnameserver\t10.0.0.4 # y\n": {Servers: []string{"10.0.0.4"}},
		"nameserver 127.0.8.53#corp\n":                                            {BadLines: []string{"line 1: nameserver 127.0.8.53#corp"}}, // This is the scenario resolv-glued-comment.
		"nameserver 10.0.0.1#53\nnameserver 10.0.0.3;x\nnameserver 10.0.0.6\r\n": {
			BadLines: []string{"line 1: nameserver 10.0.0.1#53", "line 2: nameserver 10.0.0.3;x", "line 3: nameserver 10.0.0.6\r"},
		},
		"nameserver ns.example.com\n nameserver 10.0.0.5\nNameserver 10.0.0.6\nnameservers 10.0.0.7\nnameserver": {
			BadLines: []string{"line 1: nameserver ns.example.com", "line 2:  nameserver 10.0.0.5", "line 3: Nameserver 10.0.0.6", "line 4: nameservers 10.0.0.7", "line 5: nameserver"},
		},
		"nameserver::1 \nnameserver\v10.0.0.1 x":                      {BadLines: []string{"line 1: nameserver::1 ", "line 2: nameserver\v10.0.0.1 x"}},
		"nameserver fe80::1%eth0\nnameserver ::1 x":                   {Servers: []string{"fe80::1%eth0", "::1"}},
		"nameserver 10.1\nnameserver 0xa000003\nnameserver 012.0.0.4": {Servers: []string{"10.0.0.1", "10.0.0.3", "10.0.0.4"}},
		"nameserver 10.0.0.0.1\nnameserver 10.0.0.256\nnameserver 0b1.0.0.1\nnameserver 1_0.0.0.1": {
			BadLines: []string{"line 1: nameserver 10.0.0.0.1", "line 2: nameserver 10.0.0.256", "line 3: nameserver 0b1.0.0.1", "line 4: nameserver 1_0.0.0.1"},
		},
		"nameserver 10.0.0.1\nnameserver 10.0.0.1\nnameserver 10.0.0.2\nnameserver 10.0.0.3\n": { // A repeated server takes up the last slot.
			Servers: []string{"10.0.0.1", "10.0.0.2"}, SurplusServers: []string{"10.0.0.3"},
		},
		"search nameserver 10.0.0.1\noptions x nameserver": {},
	} {
		require.Equal(t, want, parseResolvConf(text), "%q", text)
	}
}

func TestAton(t *testing.T) {
	for s, want := range map[string]string{
		"10.0.0.1": "10.0.0.1", "10.1": "10.0.0.1", "10.1.2": "10.1.0.2", "167772161": "10.0.0.1", "0X0a.010.1": "10.8.0.1",
		"": "", ".": "", "10.0.0.1.": "", "08.0.0.1": "", "256.1": "", "1.16777216": "", "4294967296": "", "-1": "", "+1": "", "0x": "", "1e3": "", "0o7": "",
	} {
		a, ok := parseInetAton(s)
		require.Equal(t, want != "", ok, s)
		if ok {
			require.Equal(t, want, a.String(), s)
		}
	}
}

// spfZone returns the zone with the records that TestSPF includes.
func spfZone() fakedns.Zone {
	zone := fakedns.Zone{}
	txt := func(name, record string) {
		zone["TXT "+name] = fakedns.Answer{Records: []string{`TXT "` + record + `"`}}
	}
	for i := range 12 {
		txt(fmt.Sprintf("chain%d.example.net", i), fmt.Sprintf("v=spf1 include:chain%d.example.net -all", i+1))
	}
	txt("chain12.example.net", "v=spf1 -all")
	txt("two.example.net", "v=spf1 a:h.example.net mx:h.example.net -all")
	txt("loop.example.net", "v=spf1 include:back.example.net -all")
	txt("back.example.net", "v=spf1 include:loop.example.net -all")
	txt("open.example.net", "v=spf1 +all")
	txt("macro.example.net", "v=spf1 include:_%{d} -all")
	txt("_macro.example.net", "v=spf1 ip4:203.0.113.0/24 -all")
	txt("bad.example.net", "v=spf1 ip4:203.0.113.0/33 -all")
	txt("none.example.net", "some-verification=1")
	zone["TXT twice.example.net"] = fakedns.Answer{Records: []string{`TXT "v=spf1 -all"`, `TXT "v=spf1 ~all"`}}
	zone["TXT broken.example.net"] = fakedns.Answer{Rcode: dns.RcodeServerFailure}
	zone["A h.example.net"] = fakedns.Answer{Records: []string{"A 203.0.113.1"}}
	zone["MX h.example.net"] = fakedns.Answer{Records: []string{"MX 10 h.example.net."}}
	var many []string
	for i := range 11 {
		many = append(many, fmt.Sprintf("MX %d m%d.example.net.", i, i))
	}
	zone["MX many.example.net"] = fakedns.Answer{Records: many}

	// These records do not fit into a UDP packet, and their include must still be followed.
	long := []string{`TXT "v=spf1 include:chain5.example.net -all"`}
	for i := range 30 {
		long = append(long, fmt.Sprintf(`TXT "verification-%d=%s"`, i, strings.Repeat("x", 60)))
	}
	zone["TXT long.example.net"] = fakedns.Answer{Records: long}
	return zone
}

// SPF is evaluated as a receiver does it (RFC 7208), including the records that it refers to.
func TestSPF(t *testing.T) {
	server := startServer(t, spfZone())
	for record, want := range map[string]string{
		"v=spf1":                       "",
		"v=spf1 mx:h.example.net -all": "",
		"v=spf1 ip4:203.0.113.124 include:two.example.net -all":                  "",
		"v=spf1 a:h.example.net/24 ip6:2001:db8::/32 ~all exp=x.y.zz op=auth":    "",
		"v=spf1 redirect=two.example.net":                                        "",
		"v=spf1 ip4:203.0.113.1 -all redirect=none.example.net":                  "", // A record with "all" ignores its redirect.
		"v=spf1 ip4:203.0.113.1 -all include:none.example.net":                   "",
		"v=spf1 include:macro.example.net -all":                                  "",
		"v=spf1 exists:%{ir}.%{v}._spf.%{d2} include:%{i}._spf.example.net -all": "", // These macros depend on the sender.
		"v=spf1 a:%{d} -all": "",
		"v=spf1 -include:open.example.net a:h.example.net -all":  "",
		"v=spf1 include:chain4.example.net ip4:203.0.113.1 -all": "",
		"v=spf1 include:long.example.net ip4:203.0.113.1 -all":   "",
		"v=spf1 all":                                               "allows anyone",
		"v=spf1 +all":                                              "allows anyone",
		"v=spf1 ip4:0.0.0.0/0 -all":                                "allows anyone",
		"v=spf1 a:h.example.net/0 -all":                            "allows anyone",
		"v=spf1 include:open.example.net -all":                     "allows anyone",
		"v=spf1 redirect=open.example.net":                         "allows anyone",
		"v=spf1 -all":                                              "allows nobody",
		"v=spf1 ~all":                                              "allows nobody",
		"v=spf1 ip4:203.0.113.0/33 -all":                           "invalid term: ip4:203.0.113.0/33",
		"v=spf1 ip4:2001:db8::1 -all":                              "invalid term: ip4:2001:db8::1",
		"v=spf1 include: -all":                                     "invalid term: include:",
		"v=spf1 include=x.yy -all":                                 "invalid term: include=x.yy",
		"v=spf1 ipv4:203.0.113.1 -all":                             "invalid term: ipv4:203.0.113.1",
		"v=spf1 mx --all":                                          "invalid term: --all",
		"v=spf1 a:localhost -all":                                  "invalid term: a:localhost",
		"v=spf1 a:10.0.0.1 -all":                                   "invalid term: a:10.0.0.1",
		"v=spf1 a/33 -all":                                         "invalid term: a/33",
		"v=spf1 mx//129 -all":                                      "invalid term: mx//129",
		"v=spf1 exists:%{x}.example.net -all":                      "invalid term: exists:%{x}.example.net",
		"v=spf1 exists:%{i.example.net -all":                       "invalid term",
		"v=spf1 exists:100%.example.net -all":                      "invalid term",
		"v=spf1 redirect=two.example.net redirect=two.example.net": "two redirect terms",
		"v=spf1 " + strings.Repeat("ptr ", 11):                     "needs 11 lookups",
		"v=spf1 " + strings.Repeat("include:two.example.net ", 4) + "-all":                 "needs 12 lookups",
		"v=spf1 include:chain0.example.net -all":                                           "needs 13 lookups",
		"v=spf1 include:loop.example.net -all":                                             "includes itself",
		"v=spf1 include:example.com -all":                                                  "includes itself",
		"v=spf1 include:none.example.net -all":                                             "none.example.net has no SPF record",
		"v=spf1 include:gone.example.net -all":                                             "gone.example.net has no SPF record",
		"v=spf1 redirect=none.example.net":                                                 "none.example.net has no SPF record",
		"v=spf1 include:twice.example.net -all":                                            "2 SPF records",
		"v=spf1 include:bad.example.net -all":                                              "bad.example.net, whose record has an invalid term",
		"v=spf1 mx:many.example.net -all":                                                  "more than 10 MX records",
		"v=spf1 a:g1.example.net a:g2.example.net exists:g3.example.net ip4:10.0.0.1 -all": "looks up 3 names that have no address",
		"v=spf1 a:g1.example.net a:g2.example.net a:h.example.net -all":                    "",
		"v=spf1 include:broken.example.net ip4:203.0.113.1 -all":                           "could not: broken.example.net",
	} {
		t.Run(record, func(t *testing.T) {
			questions := append(spfQuestions("example.com", record), dnsQuestion{"TXT", "example.com"}, dnsQuestion{"A", "example.com"})
			answers, err := queryServer(t.Context(), checkstest.FakeNetwork{}, server, questions, newFollowUpPlanner(nil).followUps)
			require.NoError(t, err)
			r := resolverState{answerIndex: &answerIndex{byQuestion: map[dnsQuestion]dnsAnswer{}, conclusiveCount: 1, answers: answers}}
			for _, a := range answers {
				r.byQuestion[a.dnsQuestion] = a
			}
			r.byQuestion[dnsQuestion{"TXT", "example.com"}] = dnsAnswer{Rcode: "NOERROR", Values: []string{record}}
			r.byQuestion[dnsQuestion{"A", "example.com"}] = dnsAnswer{Rcode: "NOERROR", Values: []string{"203.0.113.1"}}
			problem, unresolved := probingNode{View: cluster.View[resolverState]{Members: []resolverState{r}}}.evaluateSPF("example.com", record)
			got := problem.String()
			if unresolved != "" {
				got = "could not: " + unresolved
			}
			require.Equal(t, want == "", got == "", got)
			require.Contains(t, got, want)
		})
	}
}

// SPF includes cannot cause an unlimited number of queries.
func TestSlowSPFIsBounded(t *testing.T) {
	zone := fakedns.Zone{}
	var b strings.Builder
	for i := range 10 {
		fmt.Fprintf(&b, " include:%%{d}.x%d.example.net", i)
	}
	zone["*"] = fakedns.Answer{Records: []string{`TXT "v=spf1` + strings.ReplaceAll(b.String(), "%{d}.", "") + `"`}}
	f := newFollowUpPlanner(nil)
	asked := 0
	for i := range 1000 {
		asked += len(f.followUps(dnsAnswer{dnsQuestion: dnsQuestion{"TXT", fmt.Sprintf("y%d.example.net", i)}, Values: []string{"v=spf1" + b.String()}}))
	}
	require.Equal(t, maxSPFQuestions, asked)
	answers, err := queryServer(t.Context(), checkstest.FakeNetwork{}, startServer(t, zone), []dnsQuestion{{"TXT", "example.com"}}, newFollowUpPlanner(nil).followUps)
	require.NoError(t, err)
	require.LessOrEqual(t, len(answers), 1+maxSPFQuestions)
	require.Greater(t, len(answers), 10)
}

func FuzzSigning(f *testing.F) {
	f.Add(carbonio.Output("prov/domain-with-key"), "v=DKIM1; k=rsa; p=AA==")
	f.Fuzz(func(t *testing.T, prov, record string) {
		s, err := parseProvDKIM(prov, "example.com")
		if err == nil {
			require.LessOrEqual(t, len(s.recordName()), maxDomainLength+len("._domainkey."))
		}
		require.NotContains(t, findDKIMProblem(record, s.PublicKey), "\n")
	})
}

func TestAligned(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"mail.example.com", "news.example.com"}: true,
		{"Example.co.uk", "news.example.co.uk"}:  true,
		{"other.co.uk", "example.co.uk"}:         false,
		{"co.uk", "example.co.uk"}:               false,
	} {
		require.Equal(t, want, isDKIMAligned(pair[0], pair[1], false), pair)
		require.False(t, isDKIMAligned(pair[0], pair[1], true), pair)
	}
}

func TestDMARCProblem(t *testing.T) {
	for record, want := range map[string]string{
		"v=DMARC1; p=none": "", "v=DMARC1;p=reject;": "", "v=DMARC1; p=quarantine; pct=50; adkim=s; aspf=r; sp=none": "",
		"v=DMARC1; p=none; rua=mailto:a@example.com,mailto:b@example.net!10m; ruf=mailto:c@example.com; fo=1:d:s; x=y": "",
		"v=DMARC1; p=reject; t=y": "t=y", "v=DMARC1; p=none; t=y": "", "v=DMARC1; p=reject; t=n; np=reject; psd=n": "", "v=DMARC1; p=reject; t=yes": "t=yes",
		"v=DMARC1; p=reject; np=rejct": "np=rejct", "v=DMARC1; rua=mailto:a@example.com": "",
		"v=DMARC1": "no valid policy", "v=DMARC1; p=": "no valid policy", "v=DMARC1; p=block": "no valid policy", "v=DMARC1; p=none; sp=x": "sp=x",
		"v=DMARC1; p=none; rua=postmaster@example.com": "rua=postmaster@example.com", "v=DMARC1; p=none; pct=101": "pct=101",
		"v=DMARC1; p=none; adkim=strict": "adkim=strict", "v=DMARC1; p=none; p=reject": "two tags p=", "v=DMARC1; none": "invalid tag",
		"v=DMARC1; p=none; rua=mailto:a@example.com mailto:b@example.com": "rua=",
	} {
		got := findDMARCProblem(record)
		require.Equal(t, want == "", got == "", "%s: %s", record, got)
		require.Contains(t, got, want, record)
	}
}

// A reply whose header announces more records than it holds is malformed.
func TestUnpackCounts(t *testing.T) {
	m := new(dns.Msg).SetQuestion("a.example.com.", dns.TypeA)
	m.Response = true
	rr, err := dns.NewRR("a.example.com. 60 IN A 10.0.0.1")
	require.NoError(t, err)
	for _, answers := range [][]dns.RR{nil, {rr}} {
		m.Answer = answers
		packet, err := m.Pack()
		require.NoError(t, err)
		_, err = unpackReply(packet)
		require.NoError(t, err)
		for section := 6; section < 12; section += 2 { // These are the answer, authority and additional counts.
			lying := slices.Clone(packet)
			lying[section], lying[section+1] = 0xff, 0xff
			_, err = unpackReply(lying)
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
		network := checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			if network == protocol {
				return nil, syscall.EMFILE
			}
			return (&net.Dialer{}).DialContext(ctx, network, address)
		}}
		answers, err := queryServer(t.Context(), network, server, []dnsQuestion{{"A", "a.example.com"}}, noFollowUps)
		require.ErrorIs(t, err, syscall.EMFILE, protocol)
		require.Zero(t, answers[0].Contact, protocol)
	}
	_, err := observeResolver(t.Context(), checks.Host{}, checks.Target[[]dnsQuestion]{Ask: make([]dnsQuestion, maxQuestionsPerServer+1)})
	require.ErrorContains(t, err, "10001 queries")
}
