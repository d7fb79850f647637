package dns

import (
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"math/big"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestParseSPFRecordValidity(t *testing.T) {
	longestSpec := strings.Repeat("a", 4*maxDomainLength-len(".net")) + ".net"

	tests := map[string]bool{
		"exp=a.example.net":                   true,
		"exp=a.example.net exp=b.example.net": false,
		"note=two\nlines":                     true,
		"no\nvalue":                           false,
		"1note=x":                             false,
		"-note=x":                             false,
		"a=example.net":                       false,
		"all:example.net":                     false,
		"all/24":                              false,
		"ip4=192.0.2.1":                       false,
		"ip6:fe80::1%eth0":                    false,
		"ptr:example.net":                     true,
		"ptr/24":                              false,
		"ptr:localhost":                       false,
		"redirect:example.net":                false,
		"redirect=localhost":                  false,
		"a/32//128":                           true,
		"a/024":                               false,
		"exists:example.net%":                 false,
		"exists:%i}.example.net":              false,
		"exists:example.%{i":                  false,
		"exists:!~.example.net":               true,
		"exists:a\tb.example.net":             false,
		"exists:é.example.net":                false,
		"exists:" + longestSpec:               true,
		"exists:a" + longestSpec:              false,
	}

	for terms, wantValid := range tests {
		_, problem := parseSPFRecord("v=spf1 " + terms)
		assert.Equal(t, wantValid, problem == "", "%.60q: %.80s", terms, problem)
	}
}

func TestSPFQuestions(t *testing.T) {
	longestName := strings.Repeat("a", maxDomainLength-len(".net")) + ".net"

	tests := map[string][]dnsQuestion{
		"all a:example.net":   nil,
		"a:" + longestName:    {{"A", longestName}},
		"a:a" + longestName:   nil,
		"mx ptr include:%{i}": {{"MX", "example.com"}},
	}

	for terms, want := range tests {
		assert.Equal(t, want, spfQuestions("example.com", "v=spf1 "+terms), "%.60q", terms)
	}
}

// recordedAnswers returns conclusive answers for questions of the form "TYPE NAME".
func recordedAnswers(valuesByQuestion map[string][]string) answersByQuestion {
	answers := answersByQuestion{}
	for text, values := range valuesByQuestion {
		recordType, name, _ := strings.Cut(text, " ")
		question := dnsQuestion{recordType, name}
		answers[question] = dnsAnswer{dnsQuestion: question, Rcode: "NOERROR", Values: values}
	}

	return answers
}

func TestSPFLimits(t *testing.T) {
	answers := recordedAnswers(map[string][]string{
		"A one.example.net":   {"192.0.2.1"},
		"A many.example.net":  slices.Repeat([]string{"192.0.2.1"}, maxSPFExchangers+1),
		"MX ten.example.net":  slices.Repeat([]string{"10 one.example.net"}, maxSPFExchangers),
		"TXT bad.example.net": {"v=spf1 ipv4"},
	})

	var data resolverData
	for question, answer := range answers {
		answer.dnsQuestion = question
		data.Answers = append(data.Answers, answer)
	}

	resolver := resolverState{answerIndex: newAnswerPool().newIndex(data)}
	vantage := probingNode{Members: []resolverState{resolver}}

	lookups := func(n int) string { return strings.Repeat("a:one.example.net ", n) }

	tests := map[string]string{
		lookups(maxSPFLookups) + "-all":               "",
		lookups(maxSPFLookups+1) + "-all":             "needs 11 DNS lookups, but the limit is 10",
		"mx:ten.example.net -all":                     "",
		"a:many.example.net -all":                     "",
		"ptr -all":                                    "",
		"ip4:192.0.2.1 ~ip4:192.0.2.2 -all":           "",
		"ip4:192.0.2.1 note=x exp=a.example.net -all": "",
		"ip4:192.0.2.1 ?a:one.example.net +all":       "allows anyone to send mail for the domain: +all",
		"ip4:0.0.0.0/0 +all":                          "allows anyone to send mail for the domain: ip4:0.0.0.0/0",
		"a:one.example.net//0 -all":                   "allows anyone to send mail for the domain: a:one.example.net//0",

		// Terms are followed up to twice the limit, and only counted after that.
		lookups(2*maxSPFLookups-1) + "include:bad.example.net": "includes bad.example.net, " +
			"whose record has the invalid term ipv4",
		lookups(2*maxSPFLookups) + "include:bad.example.net": "needs 21 DNS lookups, but the limit is 10",
	}

	for terms, want := range tests {
		problem, unresolved := vantage.evaluateSPF("example.com", "v=spf1 "+terms)
		assert.Equal(t, want, problem.String(), terms)
		assert.Empty(t, unresolved, terms)
	}
}

func TestSPFMatcher(t *testing.T) {
	records := map[string][]string{
		"A near.example.net":   {"192.0.2.99"},
		"TXT %{i}.example.net": {"v=spf1 +all"},
		"TXT r0.example.net":   {"v=spf1 +all"},
	}

	for i := 1; i <= maxSPFLookups; i++ {
		records[fmt.Sprintf("TXT r%d.example.net", i)] = []string{fmt.Sprintf("v=spf1 redirect=r%d.example.net", i-1)}
	}

	const unevaluable = "error"

	tests := map[string]string{
		"a:near.example.net/24//64 -all": "+",
		"a:near.example.net/32//8 -all":  "-",
		"+all ipv4":                      unevaluable,
		"include:%{i}.example.net":       unevaluable,
		"redirect=r9.example.net":        "+", // 10 lookups; the record itself does not count
		"redirect=r10.example.net":       unevaluable,
	}

	for terms, want := range tests {
		matcher := spfMatcher{answers: recordedAnswers(records)}
		got, err := matcher.matchRecord("example.com", "v=spf1 "+terms, netip.MustParseAddr("192.0.2.1"))
		if err != nil {
			got = unevaluable
		}
		assert.Equal(t, want, got, terms)
	}
}

func TestFindDKIMProblem(t *testing.T) {
	encode := func(key any) string {
		der, err := x509.MarshalPKIXPublicKey(key)
		require.NoError(t, err)
		return base64.StdEncoding.EncodeToString(der)
	}

	rsaKey := func(bits uint) string {
		modulus := new(big.Int).Lsh(big.NewInt(1), bits-1)
		return encode(&rsa.PublicKey{N: modulus.Add(modulus, big.NewInt(1)), E: 65537})
	}

	tests := map[string]string{
		"p=" + rsaKey(minRSAKeyBits):               "",
		"p=" + rsaKey(minRSAKeyBits-1):             "has a 1023-bit key, but receivers require at least 1024 bits",
		"s=email; p=" + rsaKey(2048):               "",
		"s=other:*; p=" + rsaKey(2048):             "",
		"k=rsa; v=DKIM1; p=" + rsaKey(2048):        "does not begin with v=DKIM1",
		"p=" + encode(make(ed25519.PublicKey, 32)): undecodableKeyMessage,
	}

	for record, want := range tests {
		assert.Equal(t, want, findDKIMProblem(record, ""), "%.30s", record)
	}
}

func TestPublicSuffixesAreNotAligned(t *testing.T) {
	assert.False(t, isDKIMAligned("co.uk", "org.uk", false))
}

func TestDMARCProblemMessages(t *testing.T) {
	tests := map[string]string{
		"v=DMARC1; p=none; pct=101":                     "has the invalid value pct=101, which receivers ignore",
		"v=DMARC1; p=none; sp=x":                        "has the invalid policy sp=x, so receivers apply no policy",
		"v=DMARC1; sp=reject; rua=mailto:a@example.com": "has no valid policy (p= must be none, quarantine or reject)",
	}

	for record, want := range tests {
		assert.Equal(t, want, findDMARCProblem(record), record)
	}
}

func TestAnswerOutcomes(t *testing.T) {
	assert.True(t, dnsAnswer{Rcode: "SERVFAIL"}.gotReplyOrFailure())
	assert.True(t, dnsAnswer{InvalidName: true}.gotReplyOrFailure())
	assert.False(t, dnsAnswer{}.gotReplyOrFailure())

	assert.True(t, dnsAnswer{Contact: noResponseContact}.timedOut())
	assert.False(t, dnsAnswer{Contact: noResponseContact, Truncated: true}.timedOut(), "the server replied over UDP")
}

func TestIsQualified(t *testing.T) {
	assert.True(t, dnsQuestion{"A", "core.example.com"}.isQualified())
	assert.False(t, dnsQuestion{"A", "core"}.isQualified())
	assert.False(t, dnsQuestion{"PTR", "10.0.0.1"}.isQualified())
}

func TestCarrierNATAddressIsNotPublic(t *testing.T) {
	assert.False(t, isPublicAddress("100.64.0.1"))
	assert.True(t, isPublicAddress("100.128.0.1"))
}
