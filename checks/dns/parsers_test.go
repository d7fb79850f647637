package dns

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/miekg/dns"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/fakedns"
)

func FuzzResolvConf(f *testing.F) {
	f.Add("nameserver 10.0.0.53\n\tnameserver ::1\nnameserver fe80::1%eth0 # x\nnameserver\r\n")

	f.Fuzz(func(t *testing.T, text string) {
		conf := parseResolvConf(text)
		require.LessOrEqual(t, len(conf.Servers)+len(conf.BadLines)+len(conf.SurplusServers),
			strings.Count(strings.ToLower(text), "nameserver"))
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
			question := dnsQuestion{"TXT", "example.com"} // The record may include itself many times.

			matcher := spfMatcher{
				answers: map[dnsQuestion]dnsAnswer{
					question: {dnsQuestion: question, Rcode: "NOERROR", Values: []string{spf}},
				},
			}

			_, _ = matcher.matchRecord("example.com", spf, netip.IPv6Loopback())
		}

		findDMARCProblem(dmarc)
	})
}

// The tests in fixtures/real compare the parser with glibc itself.
func TestParseResolvConf(t *testing.T) {
	tests := map[string]resolvConf{
		"; nameserver 10.0.0.1\n#nameserver 10.0.0.2\nnameserver\t10.0.0.4 # y\n": {Servers: []string{"10.0.0.4"}},
		// This is the scenario resolv-glued-comment.
		"nameserver 127.0.8.53#corp\n": {BadLines: []string{"line 1: nameserver 127.0.8.53#corp"}},
		"nameserver 10.0.0.1#53\nnameserver 10.0.0.3;x\nnameserver 10.0.0.6\r\n": {
			BadLines: []string{
				"line 1: nameserver 10.0.0.1#53",
				"line 2: nameserver 10.0.0.3;x",
				"line 3: nameserver 10.0.0.6\r",
			},
		},
		"nameserver ns.example.com\n nameserver 10.0.0.5\nNameserver 10.0.0.6\nnameservers 10.0.0.7\nnameserver": {
			BadLines: []string{
				"line 1: nameserver ns.example.com",
				"line 2:  nameserver 10.0.0.5",
				"line 3: Nameserver 10.0.0.6",
				"line 4: nameservers 10.0.0.7",
				"line 5: nameserver",
			},
		},
		"nameserver::1 \nnameserver\v10.0.0.1 x": {
			BadLines: []string{"line 1: nameserver::1 ", "line 2: nameserver\v10.0.0.1 x"},
		},
		"nameserver fe80::1%eth0\nnameserver ::1 x": {Servers: []string{"fe80::1%eth0", "::1"}},
		"nameserver 10.1\nnameserver 0xa000003\nnameserver 012.0.0.4": {
			Servers: []string{"10.0.0.1", "10.0.0.3", "10.0.0.4"},
		},
		"nameserver 10.0.0.0.1\nnameserver 10.0.0.256\nnameserver 0b1.0.0.1\nnameserver 1_0.0.0.1": {
			BadLines: []string{
				"line 1: nameserver 10.0.0.0.1",
				"line 2: nameserver 10.0.0.256",
				"line 3: nameserver 0b1.0.0.1",
				"line 4: nameserver 1_0.0.0.1",
			},
		},
		// A repeated server takes up the last slot.
		"nameserver 10.0.0.1\nnameserver 10.0.0.1\nnameserver 10.0.0.2\nnameserver 10.0.0.3\n": {
			Servers:        []string{"10.0.0.1", "10.0.0.2"},
			SurplusServers: []string{"10.0.0.3"},
		},
		"search nameserver 10.0.0.1\noptions x nameserver": {},
	}

	for text, want := range tests {
		require.Equal(t, want, parseResolvConf(text), "%q", text)
	}
}

func TestAton(t *testing.T) {
	tests := map[string]string{
		"10.0.0.1":   "10.0.0.1",
		"10.1":       "10.0.0.1",
		"10.1.2":     "10.1.0.2",
		"167772161":  "10.0.0.1",
		"0X0a.010.1": "10.8.0.1",
		"":           "",
		".":          "",
		"10.0.0.1.":  "",
		"08.0.0.1":   "",
		"256.1":      "",
		"1.16777216": "",
		"4294967296": "",
		"-1":         "",
		"+1":         "",
		"0x":         "",
		"1e3":        "",
		"0o7":        "",
	}

	for text, want := range tests {
		address, ok := parseInetAton(text)
		require.Equal(t, want != "", ok, text)
		if ok {
			require.Equal(t, want, address.String(), text)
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

	tests := map[string]string{
		"v=spf1":                       "",
		"v=spf1 mx:h.example.net -all": "",
		"v=spf1 ip4:203.0.113.124 include:two.example.net -all":               "",
		"v=spf1 a:h.example.net/24 ip6:2001:db8::/32 ~all exp=x.y.zz op=auth": "",
		"v=spf1 redirect=two.example.net":                                     "",
		// A record with "all" ignores its redirect.
		"v=spf1 ip4:203.0.113.1 -all redirect=none.example.net": "",
		"v=spf1 ip4:203.0.113.1 -all include:none.example.net":  "",
		"v=spf1 include:macro.example.net -all":                 "",
		// These macros depend on the sender.
		"v=spf1 exists:%{ir}.%{v}._spf.%{d2} include:%{i}._spf.example.net -all": "",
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
		"v=spf1 -all":                                              "does not allow any server",
		"v=spf1 ~all":                                              "does not allow any server",
		"v=spf1 ip4:203.0.113.0/33 -all":                           "invalid term ip4:203.0.113.0/33",
		"v=spf1 ip4:2001:db8::1 -all":                              "invalid term ip4:2001:db8::1",
		"v=spf1 include: -all":                                     "invalid term include:",
		"v=spf1 include=x.yy -all":                                 "invalid term include=x.yy",
		"v=spf1 ipv4:203.0.113.1 -all":                             "invalid term ipv4:203.0.113.1",
		"v=spf1 mx --all":                                          "invalid term --all",
		"v=spf1 a:localhost -all":                                  "invalid term a:localhost",
		"v=spf1 a:10.0.0.1 -all":                                   "invalid term a:10.0.0.1",
		"v=spf1 a/33 -all":                                         "invalid term a/33",
		"v=spf1 mx//129 -all":                                      "invalid term mx//129",
		"v=spf1 exists:%{x}.example.net -all":                      "invalid term exists:%{x}.example.net",
		"v=spf1 exists:%{i.example.net -all":                       "invalid term",
		"v=spf1 exists:100%.example.net -all":                      "invalid term",
		"v=spf1 redirect=two.example.net redirect=two.example.net": "two redirect terms",
		"v=spf1 " + strings.Repeat("ptr ", 11):                     "needs 11 DNS lookups",
		"v=spf1 " + strings.Repeat("include:two.example.net ", 4) + "-all": "needs 12 DNS lookups",
		"v=spf1 include:chain0.example.net -all":                           "needs 13 DNS lookups",
		"v=spf1 include:loop.example.net -all":                             "includes itself",
		"v=spf1 include:example.com -all":                                  "includes itself",
		"v=spf1 include:none.example.net -all":                             "none.example.net has no SPF record",
		"v=spf1 include:gone.example.net -all":                             "gone.example.net has no SPF record",
		"v=spf1 redirect=none.example.net":                                 "none.example.net has no SPF record",
		"v=spf1 include:twice.example.net -all":                            "2 SPF records",
		"v=spf1 include:bad.example.net -all": "bad.example.net, " +
			"whose record has the invalid term",
		"v=spf1 mx:many.example.net -all":                                                  "more than 10 MX records",
		"v=spf1 a:g1.example.net a:g2.example.net exists:g3.example.net ip4:10.0.0.1 -all": "refers to 3 names that have no address",
		"v=spf1 a:g1.example.net a:g2.example.net a:h.example.net -all":                    "",
		"v=spf1 include:broken.example.net ip4:203.0.113.1 -all":                           "could not: broken.example.net",
	}

	for record, want := range tests {
		t.Run(record, func(t *testing.T) {
			questions := append(spfQuestions("example.com", record), dnsQuestion{"TXT", "example.com"},
				dnsQuestion{"A", "example.com"})
			answers, err := queryServer(t.Context(), checkstest.FakeNetwork{}, server, questions,
				newFollowUpPlanner(nil).followUps)
			require.NoError(t, err)

			answers = append(answers,
				dnsAnswer{dnsQuestion: dnsQuestion{"TXT", "example.com"}, Rcode: "NOERROR", Values: []string{record}},
				dnsAnswer{dnsQuestion: dnsQuestion{"A", "example.com"}, Rcode: "NOERROR", Values: []string{"203.0.113.1"}})
			resolver := resolverState{answerIndex: newAnswerPool().newIndex(resolverData{Answers: answers})}

			problem, unresolved := probingNode{
				Members: []resolverState{resolver},
			}.evaluateSPF("example.com", record)

			got := problem.String()
			if unresolved.Name != "" {
				got = "could not: " + unresolved.Name
			}

			require.Equal(t, want == "", got == "", got)
			require.Contains(t, got, want)
		})
	}
}

// SPF includes cannot cause an unlimited number of queries.
func TestSlowSPFIsBounded(t *testing.T) {
	zone := fakedns.Zone{}
	var record strings.Builder
	for i := range 10 {
		fmt.Fprintf(&record, " include:%%{d}.x%d.example.net", i)
	}

	zone["*"] = fakedns.Answer{
		Records: []string{`TXT "v=spf1` + strings.ReplaceAll(record.String(), "%{d}.", "") + `"`},
	}

	planner := newFollowUpPlanner(nil)
	queries := 0
	for i := range 1000 {
		queries += len(planner.followUps(dnsAnswer{
			dnsQuestion: dnsQuestion{"TXT", fmt.Sprintf("y%d.example.net", i)},
			Values:      []string{"v=spf1" + record.String()},
		}))
	}

	require.Equal(t, maxSPFQuestions, queries)

	answers, err := queryServer(t.Context(), checkstest.FakeNetwork{}, startServer(t, zone),
		[]dnsQuestion{{"TXT", "example.com"}}, newFollowUpPlanner(nil).followUps)
	require.NoError(t, err)
	require.LessOrEqual(t, len(answers), 1+maxSPFQuestions)
	require.Greater(t, len(answers), 10)
}

func FuzzSigning(f *testing.F) {
	f.Add(carbonio.Output("prov/domain-with-key"), "v=DKIM1; k=rsa; p=AA==")

	f.Fuzz(func(t *testing.T, zoneRecord, record string) {
		require.NotContains(t, findDKIMProblem(record, parseZoneFileKey(zoneRecord)), "\n")
	})
}

func TestAligned(t *testing.T) {
	tests := map[[2]string]bool{
		{"mail.example.com", "news.example.com"}: true,
		{"Example.co.uk", "news.example.co.uk"}:  true,
		{"other.co.uk", "example.co.uk"}:         false,
		{"co.uk", "example.co.uk"}:               false,
	}

	for pair, want := range tests {
		require.Equal(t, want, isDKIMAligned(pair[0], pair[1], false), pair)
		require.False(t, isDKIMAligned(pair[0], pair[1], true), pair)
	}
}

func TestDMARCProblem(t *testing.T) {
	tests := map[string]string{
		"v=DMARC1; p=none":   "",
		"v=DMARC1;p=reject;": "",
		"v=DMARC1; p=quarantine; pct=50; adkim=s; aspf=r; sp=none":                                                     "",
		"v=DMARC1; p=none; rua=mailto:a@example.com,mailto:b@example.net!10m; ruf=mailto:c@example.com; fo=1:d:s; x=y": "",
		"v=DMARC1; p=reject; t=y":                      "t=y",
		"v=DMARC1; p=none; t=y":                        "",
		"v=DMARC1; p=reject; t=n; np=reject; psd=n":    "",
		"v=DMARC1; p=reject; t=yes":                    "t=yes",
		"v=DMARC1; p=reject; np=rejct":                 "np=rejct",
		"v=DMARC1; rua=mailto:a@example.com":           "",
		"v=DMARC1":                                     "no valid policy",
		"v=DMARC1; p=":                                 "no valid policy",
		"v=DMARC1; p=block":                            "no valid policy",
		"v=DMARC1; p=none; sp=x":                       "sp=x",
		"v=DMARC1; p=none; rua=postmaster@example.com": "rua=postmaster@example.com",
		"v=DMARC1; p=none; pct=101":                    "pct=101",
		"v=DMARC1; p=none; adkim=strict":               "adkim=strict",
		"v=DMARC1; p=none; p=reject":                   "two p= tags",
		"v=DMARC1; none":                               "invalid tag",
		"v=DMARC1; p=none; rua=mailto:a@example.com mailto:b@example.com": "rua=",
	}

	for record, want := range tests {
		got := findDMARCProblem(record)
		require.Equal(t, want == "", got == "", "%s: %s", record, got)
		require.Contains(t, got, want, record)
	}
}
