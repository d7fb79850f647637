package dns_test

import (
	"cmp"
	"net/netip"
	"strings"
	"testing"

	mdns "github.com/miekg/dns"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/dns"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/fakedns"
	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/platform"
)

// signingKey is a public key of 2048 bits, and shortKey one of 512.
const (
	signingKey = "MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAvHhU4Bcg6MeBHxqEQ/TciyjXimxATxhFjEkc2f/5L9rz89OWxyKoLE1ajZ0OufxsBOAb7lLsIFbRTYZY174j4Ov3CF6Q+vOdCBzN3GLTw6zqPM+03OFdebwCcBrp607VZPDylpqINKgY1vlwfzrrsfhnfTjp" +
		"+WRzjibngXE0qDIujTQh883fU3vIydis1kh/l2ILMTH+VvFCGXOeKNnNJObBsqFIa+Q3WBQdUkWboaJDVBnuCAwgPPnIZ2XesxugURcUiHaJcin0p+//rrit+BeI7tnAxK7XvgUBMoRTaaGKttvinWM/q3bohk+Z2zdGzn7taLa0YMw0VaZ1DXg2GQIDAQAB"
	shortKey = "MFwwDQYJKoZIhvcNAQEBBQADSwAwSAJBAK6psM6aAY+MfayIjBKnT2kvRP9iPysoHAIzRcR5QK4p3reHy+9T6dhgibu7NaTUnPCexcjkuqW6KGd8yNcZB9kCAwEAAQ=="
)

type ldapDomains = map[string]provisioningtest.Values

// domainSignedAs returns example.com with a DKIM key for the signing domain. The record has the form that prov prints.
func domainSignedAs(signer string) ldapDomains {
	output := carbonio.Output("prov/domain-with-key", "SELECTOR", "s1", "KEY1", signingKey[:200], "KEY2", signingKey[200:])
	_, record, _ := strings.Cut(output, "DKIMPublicKey: ")
	record, _, _ = strings.Cut(record, "\nDKIMSelector")

	return ldapDomains{"example.com": {
		provisioning.DKIMDomain:    {signer},
		provisioning.DKIMSelector:  {"s1"},
		provisioning.DKIMPublicKey: {record},
	}}
}

func dkimRecord(record string) fakedns.Answer {
	return records(`TXT "` + strings.ReplaceAll(record, ";", `\;`) + `"`)
}

func splitDKIMRecord(tags, p string) fakedns.Answer {
	return records(`TXT "` + tags + `p=` + p[:100] + `" "` + p[100:] + `"`)
}

func TestDKIM(t *testing.T) {
	tests := map[string]struct {
		domains   ldapDomains
		lacksLDAP bool
		setting   string // This is the value of the setting dkim_selector.
		zone      map[string]fakedns.Answer
		status    checks.Status
		message   string
	}{
		"right": {
			zone: map[string]fakedns.Answer{
				"s1._domainkey.example.com": splitDKIMRecord("v=DKIM1; k=rsa; ", signingKey),
			},
			status: checks.Pass,
		},
		"without v and k": {
			zone:   map[string]fakedns.Answer{"s1._domainkey.example.com": splitDKIMRecord("", signingKey)},
			status: checks.Pass,
		},
		"an alias": {
			zone: map[string]fakedns.Answer{
				"s1._domainkey.example.com": records("CNAME k.example.net."),
				"k.example.net":             splitDKIMRecord("", signingKey),
			},
			status: checks.Pass,
		},
		"from the settings": {
			setting: "s2",
			zone:    map[string]fakedns.Answer{"s2._domainkey.example.com": splitDKIMRecord("", signingKey)},
			status:  checks.Pass,
		},
		"not in DNS": {status: checks.Warn, message: "s1._domainkey.example.com has no TXT record"},
		"empty": {
			zone:    map[string]fakedns.Answer{"s1._domainkey.example.com": records("A 10.0.0.1")},
			status:  checks.Warn,
			message: "has no TXT record",
		},
		"two": {
			zone:    map[string]fakedns.Answer{"s1._domainkey.example.com": records(`TXT "p=x"`, `TXT "p=y"`)},
			status:  checks.Warn,
			message: "2 TXT records",
		},
		"another key": {
			zone:    map[string]fakedns.Answer{"s1._domainkey.example.com": dkimRecord("v=DKIM1; p=" + shortKey)},
			status:  checks.Warn,
			message: "a different key",
		},
		"revoked": {
			zone:    map[string]fakedns.Answer{"s1._domainkey.example.com": dkimRecord("v=DKIM1; p=")},
			status:  checks.Warn,
			message: "revokes",
		},
		"no key": {
			zone:    map[string]fakedns.Answer{"s1._domainkey.example.com": dkimRecord("v=DKIM1; k=rsa")},
			status:  checks.Warn,
			message: "p= tag is missing",
		},
		"the wrong version": {
			zone:    map[string]fakedns.Answer{"s1._domainkey.example.com": splitDKIMRecord("v=DKIM2; ", signingKey)},
			status:  checks.Warn,
			message: "v=DKIM1",
		},
		"being tested": {
			zone:    map[string]fakedns.Answer{"s1._domainkey.example.com": splitDKIMRecord("t=s:y; ", signingKey)},
			status:  checks.Warn,
			message: "t=y",
		},
		"not for mail": {
			zone:    map[string]fakedns.Answer{"s1._domainkey.example.com": splitDKIMRecord("s=tlsrpt; ", signingKey)},
			status:  checks.Warn,
			message: "not valid for mail",
		},
		"short": {
			setting: "s1",
			zone:    map[string]fakedns.Answer{"s1._domainkey.example.com": dkimRecord("p=" + shortKey)},
			status:  checks.Warn,
			message: "512-bit",
		},
		"undecodable": {
			setting: "s1",
			zone:    map[string]fakedns.Answer{"s1._domainkey.example.com": dkimRecord("p=AAAA")},
			status:  checks.Warn,
			message: "decoded",
		},
		"base64 that is none": {
			setting: "s1",
			zone:    map[string]fakedns.Answer{"s1._domainkey.example.com": dkimRecord("p=%")},
			status:  checks.Warn,
			message: "decoded",
		},
		"of an unknown kind": {
			setting: "s1",
			zone:    map[string]fakedns.Answer{"s1._domainkey.example.com": dkimRecord("k=dsa; p=AAAA")},
			status:  checks.Warn,
			message: "k=dsa",
		},
		"ed25519": {
			setting: "s1",
			zone: map[string]fakedns.Answer{
				"s1._domainkey.example.com": dkimRecord("k=ed25519; p=11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo="),
			},
			status: checks.Pass,
		},
		"cannot be looked up": {
			zone:    map[string]fakedns.Answer{"s1._domainkey.example.com": rcode(mdns.RcodeServerFailure)},
			status:  checks.Unknown,
			message: "could not be looked up",
		},
		"no key at all": {
			domains: ldapDomains{"example.com": nil},
			status:  checks.Warn,
			message: "has no DKIM key",
		},
		"another domain": {
			domains: domainSignedAs("example.net"),
			status:  checks.Warn,
			message: "is signed with the domain example.net",
		},
		"the domain above": {domains: domainSignedAs("com"), status: checks.Warn, message: "is signed with the domain com"},
		"below, relaxed": {
			domains: domainSignedAs("mail.example.com"),
			zone:    map[string]fakedns.Answer{"s1._domainkey.mail.example.com": splitDKIMRecord("", signingKey)},
			status:  checks.Pass,
		},
		"below, strict": {
			domains: domainSignedAs("mail.example.com"),
			zone:    map[string]fakedns.Answer{"_dmarc.example.com": records(`TXT "v=DMARC1; p=none; adkim=s"`)},
			status:  checks.Warn,
			message: "DMARC ignores",
		},
		"LDAP lacks the domain": {
			domains: ldapDomains{"example.org": nil},
			status:  checks.Unknown,
			message: "LDAP has no domain example.com",
		},
		"no LDAP": {lacksLDAP: true, status: checks.Unknown, message: "not checked because"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			scope := healthyScope()
			scope.Vantages[0].Phase = checks.Health
			scope.Topology.Nodes[0].Components = []platform.Component{platform.ComponentMTA}
			scope.Settings["dkim_selector"] = test.setting

			host := checks.Host{
				Files: checkstest.FakeFiles(map[string]string{
					"etc/hosts":       hostsContent,
					"etc/resolv.conf": resolvConfContent,
				}),
				Machine: checkstest.FakeMachine{},
				Network: fakeResolvers(t, onOneResolver(healthyZone(test.zone))),
				Zextras: checkstest.FakeCommands(nil),
			}

			if test.domains == nil {
				test.domains = domainSignedAs("example.com")
			}
			if !test.lacksLDAP {
				host = provisioningtest.Serve(host, scope.Self().Node, provisioningtest.Directory{Domains: test.domains})
			}

			for _, finding := range checkstest.ObserveAndJudge(t, dns.Module, scope, host) {
				if finding.Check.ID == "dns.dkim" {
					require.Equal(t, test.status, finding.Status, finding.Message)
					require.Contains(t, finding.Message.String(), test.message)
					return
				}
			}

			t.Fatal("no finding")
		})
	}
}

// The addresses that mail is sent from are judged as a receiver would judge them.
func TestOutgoing(t *testing.T) {
	const (
		ptr  = "203.0.113.124"
		name = "mail.example.com"
	)

	record := func(spf string) map[string]fakedns.Answer {
		return map[string]fakedns.Answer{
			"example.com":       records("MX 10 mail.example.com.", `TXT "v=spf1 `+spf+`"`),
			"other.example.net": records(`TXT "v=spf1 ip4:192.0.2.0/24 mx:example.com -all"`),
		}
	}

	ipv6Addresses := []string{"2001:DB8::25"}

	dualStack := func(spf, address string) map[string]fakedns.Answer {
		zone := record(spf)
		zone[fakedns.ReverseName(ipv6Addresses[0])] = records("PTR " + name + ".")
		zone[name] = records("A "+ptr, "AAAA "+address)
		zone["near.example.com"] = records("AAAA 2001:db8::99")
		return zone
	}

	tests := map[string]struct {
		relay, helo string
		addresses   []string // nil stands for ptr, and an empty list leaves the setting unset.
		ownAddress  string
		zone        map[string]fakedns.Answer
		status      checks.Status
		message     string
	}{
		"right":                  {status: checks.Pass, message: "matches the HELO name"},
		"its own public address": {addresses: []string{}, ownAddress: ptr, status: checks.Pass, message: ptr},
		"a private address": {
			addresses:  []string{},
			ownAddress: "10.0.0.1",
			status:     checks.Skip,
			message:    "mail_addresses is not set",
		},
		"through a relay": {
			relay:   "[relay.example.net]:587",
			status:  checks.Skip,
			message: "sends mail through the relay [relay.example.net]:587",
		},
		"no PTR": {
			zone:    map[string]fakedns.Answer{fakedns.ReverseName(ptr): rcode(mdns.RcodeNameError)},
			status:  checks.Fail,
			message: "has no PTR record",
		},
		"PTR not answered": {
			zone:    map[string]fakedns.Answer{fakedns.ReverseName(ptr): rcode(mdns.RcodeServerFailure)},
			status:  checks.Unknown,
			message: "could not be looked up",
		},
		"a name that leads away": {
			zone:    map[string]fakedns.Answer{name: records("A 203.0.113.9")},
			status:  checks.Fail,
			message: "does not resolve to the address",
		},
		"split DNS": {
			zone:    map[string]fakedns.Answer{name: records("A 10.0.0.1")},
			status:  checks.Skip,
			message: "hidden by an internal zone",
		},
		"an internal zone without SPF": {
			zone:    map[string]fakedns.Answer{"example.com": records("MX 10 " + core + ".")},
			status:  checks.Skip,
			message: "hides the public SPF record",
		},
		"another HELO": {
			helo:    "mta1.example.com",
			status:  checks.Warn,
			message: "uses the HELO name mta1.example.com, but the PTR record",
		},
		"IPv6": {
			addresses: ipv6Addresses,
			zone:      dualStack("ip6:2001:db8::25 -all", ipv6Addresses[0]),
			status:    checks.Pass,
		},
		"IPv6 by mx": {addresses: ipv6Addresses, zone: dualStack("mx -all", ipv6Addresses[0]), status: checks.Pass},
		"IPv6 by a network of a": {
			addresses: ipv6Addresses,
			zone:      dualStack("a:near.example.com/32//64 -all", ipv6Addresses[0]),
			status:    checks.Pass,
		},
		"IPv6, a network of IPv4": {
			addresses: ipv6Addresses,
			zone:      dualStack("a:near.example.com/24 -all", ipv6Addresses[0]),
			status:    checks.Fail,
			message:   "does not allow",
		},
		"IPv6 that leads away": {
			addresses: ipv6Addresses,
			zone:      dualStack("mx -all", "2001:db8::26"),
			status:    checks.Fail,
			message:   "does not resolve to the address",
		},
		"by a":                    {zone: record("a:mail.example.com -all"), status: checks.Pass},
		"by a network of a":       {zone: record("a:webmail.example.com/24 -all"), status: checks.Pass},
		"by mx":                   {zone: record("ip4:192.0.2.1 mx -all"), status: checks.Pass},
		"by an include":           {zone: record("include:other.example.net -all"), status: checks.Pass},
		"by a redirect":           {zone: record("redirect=other.example.net"), status: checks.Pass},
		"after what is not known": {zone: record("ptr ip4:203.0.113.124 -all"), status: checks.Pass},
		"not allowed": {
			zone:    record("ip4:192.0.2.1 a:webmail.example.com -all"),
			status:  checks.Fail,
			message: "does not allow",
		},
		"not allowed, softly": {zone: record("ip4:192.0.2.1 ~all"), status: checks.Warn, message: "does not allow"},
		"not mentioned":       {zone: record("ip4:192.0.2.1"), status: checks.Warn, message: "does not allow"},
		"excluded": {
			zone:    record("-ip4:203.0.113.124 +ip4:203.0.113.0/24 -all"),
			status:  checks.Fail,
			message: "does not allow",
		},
		"who knows": {zone: record("exists:%{i}.example.com -all"), status: checks.Unknown, message: "could not check"},
		"an include without a record": {
			zone:    record("include:webmail.example.com -all"),
			status:  checks.Unknown,
			message: "could not check",
		},
		"no SPF": {
			zone:    map[string]fakedns.Answer{"example.com": records("MX 10 mail.example.com.")},
			status:  checks.Unknown,
			message: "could not check",
		},
	}

	for what, test := range tests {
		t.Run(what, func(t *testing.T) {
			t.Parallel()

			scope := healthyScope()
			scope.Vantages[0].Phase = checks.Health
			scope.Topology.Nodes[0].Components = []platform.Component{platform.ComponentMTA}

			if test.addresses == nil {
				test.addresses = []string{ptr}
			}

			scope.Settings["mail_addresses"] = test.addresses
			link := checks.Interface{
				Addresses: []netip.Prefix{
					netip.PrefixFrom(netip.MustParseAddr(cmp.Or(test.ownAddress, "10.0.0.1")), 24),
				},
			}

			host := checks.Host{
				Files: checkstest.FakeFiles(map[string]string{
					"etc/hosts":       hostsContent,
					"etc/resolv.conf": resolvConfContent,
				}),
				Machine: checkstest.FakeMachine{Links: []checks.Interface{link}},
				Network: fakeResolvers(t, onOneResolver(healthyZone(test.zone))),
				Zextras: checkstest.FakeCommands(map[string]string{
					"/opt/zextras/common/sbin/postconf -x relayhost smtp_helo_name": "relayhost = " + test.relay +
						"\nsmtp_helo_name = " + cmp.Or(test.helo, name) + "\n",
				}),
			}

			for _, finding := range checkstest.ObserveAndJudge(t, dns.Module, scope, host) {
				if finding.Check.ID == "dns.outgoing" {
					require.Equal(t, test.status, finding.Status, finding.Message)
					require.Contains(t, finding.Message.String(), test.message)
					return
				}
			}

			t.Fatal("no finding")
		})
	}
}
