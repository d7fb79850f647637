package dns_test

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	mdns "github.com/miekg/dns"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/dns"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/fakedns"
	"carbonio-check/platform"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, dns.Module) }

func TestJudge(t *testing.T) { checkstest.RunCases(t, dns.Module) }

// What other subjects need of this one is what they call it.
func TestNeeds(t *testing.T) {
	for _, need := range []checks.FindingRef{checks.DNSForwardRef(core), checks.ResolversRef("10.0.0.53"), checks.ResolversRef(core)} {
		i := slices.IndexFunc(dns.Module.Checks, func(c *checks.Check) bool { return c.ID == need.Check() })
		require.GreaterOrEqual(t, i, 0, need)
		require.Equal(t, need, dns.Module.Checks[i].Ref(need.Target()))
	}
}

// A file that cannot be read names no server to ask.
func TestUnreadableFiles(t *testing.T) {
	pipe := fstest.MapFS{"etc/resolv.conf": {Mode: fs.ModeNamedPipe}, "etc/hosts": {Mode: fs.ModeNamedPipe}}
	for _, look := range dns.Module.Probes() {
		plan, err := look.Plan(scope(), checks.Host{Files: pipe})
		if look.Name() == "resolver" {
			require.ErrorContains(t, err, "not a regular file")
			continue
		}
		require.NoError(t, err)
		if look.Name() == "dkim" || look.Name() == "outgoing" {
			require.Empty(t, plan, "before the installation there is no key, and no mail")
			continue
		}
		_, err = plan[0].Observe(t.Context(), checks.Host{Files: pipe})
		require.ErrorContains(t, err, "not a regular file")
	}
}

// The healthy platform of the tests: two nodes, one of them this machine.
const (
	core   = "core.example.com"
	mbox   = "mbox1.example.com"
	hosts  = "127.0.0.1 localhost\n10.0.0.1 core.example.com core\n10.0.0.7 mbox1.example.com mbox1\n"
	resolv = "search example.com\nnameserver 10.0.0.53\n"
	spf    = `TXT "v=spf1 ip4:203.0.113.0/24 include:_spf.example.net ~all"`
	dmarc  = `TXT "v=DMARC1; p=quarantine; rua=mailto:postmaster@example.com"`
)

// healthy is a zone that answers everything right, changed as a test wants.
func healthy(change map[string]fakedns.Answer) fakedns.Zone {
	zone := fakedns.Records(map[string][]string{
		core:                             {"A 10.0.0.1"},
		mbox:                             {"A 10.0.0.7"},
		"mail.example.com":               {"A 203.0.113.124"},
		"webmail.example.com":            {"A 203.0.113.125"},
		"example.com":                    {"MX 10 mail.example.com.", spf, `TXT "some-verification=1"`},
		"_dmarc.example.com":             {dmarc},
		"_spf.example.net":               {`TXT "v=spf1 ip4:198.51.100.0/24 -all"`},
		fakedns.Reverse("10.0.0.1"):      {"PTR " + core + "."},
		fakedns.Reverse("10.0.0.7"):      {"PTR " + mbox + "."},
		fakedns.Reverse("203.0.113.124"): {"PTR mail.example.com."},
	})
	maps.Copy(zone, change)
	return zone
}

func records(r ...string) fakedns.Answer { return fakedns.Answer{Records: r} }

func rcode(code int) fakedns.Answer { return fakedns.Answer{Rcode: code} }

// A scenario is a machine, its resolvers, and what is to be found besides passes.
type scenario struct {
	zones  map[string]fakedns.Zone // by resolver; one that is not here silently drops everything
	files  map[string]string       // other than the healthy ones
	own    string                  // the address of its interface
	change func(*checks.Scope)
	within time.Duration
	want   []string // "fail dns.forward mbox1.example.com"
}

// nodesUnknown: what DNS has of the nodes was not seen; allUnknown: nor anything else.
var (
	nodesUnknown = []string{
		"unknown dns.forward core.example.com", "unknown dns.hosts-agree core.example.com",
		"unknown dns.forward mbox1.example.com", "unknown dns.hosts-agree mbox1.example.com",
		"unknown dns.reverse core.example.com", "unknown dns.reverse mbox1.example.com",
	}
	allUnknown = append([]string{
		"unknown dns.public webmail.example.com", "unknown dns.mx example.com", "unknown dns.spf example.com", "unknown dns.dmarc example.com",
	}, nodesUnknown...)
)

// stubZone is what systemd-resolved has from /etc/hosts, and the rest as it says.
func stubZone(rest int) fakedns.Zone {
	return fakedns.Zone{
		core: local("A 10.0.0.1"), fakedns.Reverse("10.0.0.1"): local("PTR " + core + "."),
		mbox: local("A 10.0.0.7"), fakedns.Reverse("10.0.0.7"): local("PTR " + mbox + "."), "*": rcode(rest),
	}
}

func local(record string) fakedns.Answer {
	return fakedns.Answer{Records: []string{record}, Local: true}
}

var scenarios = map[string]scenario{
	"healthy": {},
	"node_missing": {
		zones: zones(healthy(map[string]fakedns.Answer{mbox: rcode(mdns.RcodeNameError)})),
		files: map[string]string{"etc/hosts": "127.0.0.1 localhost\n10.0.0.1 core.example.com core\n"},
		want:  []string{"fail dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"node_only_in_hosts": {
		zones: zones(healthy(map[string]fakedns.Answer{mbox: rcode(mdns.RcodeNameError)})),
		want:  []string{"fail dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"node_empty_answer": {
		zones: zones(healthy(map[string]fakedns.Answer{mbox: records("AAAA 2001:db8::7")})),
		want:  []string{"fail dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"node_servfail": {
		zones: zones(healthy(map[string]fakedns.Answer{mbox: rcode(mdns.RcodeServerFailure)})),
		want:  []string{"fail dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"node_refused": {
		zones: zones(healthy(map[string]fakedns.Answer{mbox: rcode(mdns.RcodeRefused)})),
		want:  []string{"fail dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"node_silent": {
		zones:  zones(healthy(map[string]fakedns.Answer{mbox: {Silent: true}})),
		within: 2 * time.Second,
		want:   []string{"fail dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"node_wrong_address": {
		zones: zones(healthy(map[string]fakedns.Answer{mbox: records("A 10.0.0.9")})),
		want:  []string{"fail dns.forward mbox1.example.com", "fail dns.hosts-agree mbox1.example.com"},
	},
	"node_loopback": {
		zones: zones(healthy(map[string]fakedns.Answer{core: records("A 127.0.1.1")})),
		want:  []string{"fail dns.forward core.example.com", "fail dns.hosts-agree core.example.com"},
	},
	"node_second_address": {
		zones: zones(healthy(map[string]fakedns.Answer{mbox: records("A 10.0.0.7", "A 10.0.0.8")})),
		want:  []string{"fail dns.forward mbox1.example.com", "fail dns.hosts-agree mbox1.example.com"},
	},
	"node_alias_loop": {
		zones: zones(healthy(map[string]fakedns.Answer{mbox: records("CNAME a.example.com."), "a.example.com": records("CNAME " + mbox + ".")})),
		want:  []string{"fail dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"one_resolver_of_two_misses_a_node": {
		files: map[string]string{"etc/resolv.conf": "nameserver 10.0.0.53\nnameserver 10.0.0.54\n"},
		zones: map[string]fakedns.Zone{
			"10.0.0.53": healthy(nil),
			"10.0.0.54": healthy(map[string]fakedns.Answer{mbox: rcode(mdns.RcodeNameError)}),
		},
		want: []string{"fail dns.forward mbox1.example.com"},
	},
	"resolvers_disagree_and_nobody_knows_better": {
		files: map[string]string{"etc/resolv.conf": "nameserver 10.0.0.53\nnameserver 10.0.0.54\n", "etc/hosts": "127.0.0.1 localhost\n10.0.0.1 core.example.com\n"},
		zones: map[string]fakedns.Zone{
			"10.0.0.53": healthy(nil),
			"10.0.0.54": healthy(map[string]fakedns.Answer{mbox: records("A 10.0.0.8")}),
		},
		change: func(s *checks.Scope) { s.Topology.Nodes[1].AddressFrom = "DNS" },
		want:   []string{"fail dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"hosts_disagree": {
		files: map[string]string{"etc/hosts": strings.ReplaceAll(hosts, "10.0.0.7", "10.0.0.70")},
		want:  []string{"fail dns.hosts-agree mbox1.example.com"},
	},
	"resolver_silent": {
		files:  map[string]string{"etc/resolv.conf": "nameserver 10.0.0.53\nnameserver 10.0.0.54\n"},
		within: 2 * time.Second,
		want:   []string{"fail dns.resolvers 10.0.0.54"},
	},
	"resolver_refuses": {
		files: map[string]string{"etc/resolv.conf": "nameserver 10.0.0.53\nnameserver 10.0.0.54\n"},
		zones: map[string]fakedns.Zone{"10.0.0.53": healthy(nil), "10.0.0.54": {"*": rcode(mdns.RcodeRefused)}},
		want:  []string{"fail dns.resolvers 10.0.0.54"},
	},
	"no_resolver_answers": {
		files: map[string]string{"etc/resolv.conf": "nameserver 10.0.0.99\n"},
		// A machine without a network: everything is one failure and its consequences.
		within: 300 * time.Millisecond,
		want:   append([]string{"fail dns.resolvers 10.0.0.99", "fail dns.resolvers core.example.com"}, allUnknown...),
	},
	"no_nameserver_in_resolv_conf": {
		files: map[string]string{"etc/resolv.conf": "# nothing\n"},
		zones: map[string]fakedns.Zone{"127.0.0.1": healthy(nil)},
		want:  []string{"warn dns.resolvers /etc/resolv.conf"},
	},
	"four_nameservers": {
		files: map[string]string{"etc/resolv.conf": "nameserver 10.0.0.51\nnameserver 10.0.0.52\nnameserver 10.0.0.53\nnameserver 10.0.0.54\n"},
		zones: map[string]fakedns.Zone{"10.0.0.51": healthy(nil), "10.0.0.52": healthy(nil), "10.0.0.53": healthy(nil)},
		want:  []string{"warn dns.resolvers /etc/resolv.conf"},
	},
	"nameserver_line_unread": {
		files: map[string]string{"etc/resolv.conf": "nameserver 10.0.0.53\n nameserver 10.0.0.54\n"},
		want:  []string{"warn dns.resolvers /etc/resolv.conf"},
	},
	"resolved_stub": {
		files: map[string]string{"etc/resolv.conf": "nameserver 127.0.0.53\noptions edns0 trust-ad\n", "run/systemd/resolve/resolv.conf": "nameserver 10.0.0.53\n"},
		zones: map[string]fakedns.Zone{
			// The stub gives all addresses of its own machine.
			"127.0.0.53": healthy(map[string]fakedns.Answer{core: records("A 10.0.0.1", "A 172.17.0.1")}),
			"10.0.0.53":  healthy(nil),
		},
	},
	"resolved_stub_answers_from_hosts": {
		files: map[string]string{"etc/resolv.conf": "nameserver 127.0.0.53\n", "run/systemd/resolve/resolv.conf": "nameserver 10.0.0.53\n"},
		zones: map[string]fakedns.Zone{
			"127.0.0.53": healthy(nil),
			"10.0.0.53":  healthy(map[string]fakedns.Answer{mbox: rcode(mdns.RcodeNameError)}),
		},
		want: []string{"warn dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"resolved_stub_repeats_loopback_from_hosts": {
		files: map[string]string{
			"etc/hosts":       "127.0.0.1 localhost\n127.0.1.1 core.example.com core\n10.0.0.7 mbox1.example.com mbox1\n",
			"etc/resolv.conf": "nameserver 127.0.0.53\n", "run/systemd/resolve/resolv.conf": "nameserver 10.0.0.53\n",
		},
		zones: map[string]fakedns.Zone{
			"127.0.0.53": healthy(map[string]fakedns.Answer{core: records("A 127.0.1.1")}),
			"10.0.0.53":  healthy(nil),
		},
		want: []string{"fail dns.hosts-agree core.example.com"},
	},
	// What the stub says of nodes is from /etc/hosts: with nobody behind it, DNS was not asked.
	"resolved_alone": {
		files: map[string]string{"etc/resolv.conf": "nameserver 127.0.0.53\n", "run/systemd/resolve/resolv.conf": "# see man:resolved\n\n# No DNS servers known.\nsearch .\n"},
		zones: map[string]fakedns.Zone{"127.0.0.53": stubZone(mdns.RcodeRefused)},
		want:  append([]string{"fail dns.resolvers /etc/resolv.conf", "fail dns.resolvers 127.0.0.53", "fail dns.resolvers core.example.com"}, allUnknown...),
	},
	"resolved_before_a_dead_server": {
		files:  map[string]string{"etc/resolv.conf": "nameserver 127.0.0.53\n", "run/systemd/resolve/resolv.conf": "nameserver 10.0.0.99\n"},
		zones:  map[string]fakedns.Zone{"127.0.0.53": stubZone(mdns.RcodeServerFailure)},
		within: 300 * time.Millisecond,
		want:   append([]string{"fail dns.resolvers 10.0.0.99", "fail dns.resolvers 127.0.0.53", "fail dns.resolvers core.example.com"}, allUnknown...),
	},
	"resolved_before_one_that_refuses": {
		files: map[string]string{"etc/resolv.conf": "nameserver 127.0.0.54\n", "run/systemd/resolve/resolv.conf": "nameserver 10.0.0.53\n"},
		zones: map[string]fakedns.Zone{"127.0.0.54": stubZone(mdns.RcodeRefused), "10.0.0.53": {"*": rcode(mdns.RcodeRefused)}},
		want:  append([]string{"fail dns.resolvers 10.0.0.53", "fail dns.resolvers 127.0.0.54", "fail dns.resolvers core.example.com"}, allUnknown...),
	},
	"resolved_before_a_server_on_another_port": { // it is in no file
		files: map[string]string{"etc/resolv.conf": "nameserver 127.0.0.53\n", "run/systemd/resolve/resolv.conf": "search example.com\n"},
		zones: map[string]fakedns.Zone{"127.0.0.53": healthy(nil)},
		want:  nodesUnknown,
	},
	"a_local_server_reads_hosts": { // dnsmasq
		files: map[string]string{"etc/resolv.conf": "nameserver 127.0.0.1\n"},
		zones: map[string]fakedns.Zone{"127.0.0.1": healthy(map[string]fakedns.Answer{
			core: local("A 10.0.0.1"), fakedns.Reverse("10.0.0.1"): local("PTR " + core + "."),
			mbox: local("A 10.0.0.7"), fakedns.Reverse("10.0.0.7"): local("PTR " + mbox + "."),
		})},
		want: nodesUnknown,
	},
	"resolved_asks_a_public_server_too": { // it may choose by domain
		files: map[string]string{
			"etc/resolv.conf": "nameserver 127.0.0.53\n", "run/systemd/resolve/resolv.conf": "nameserver 10.0.0.53\nnameserver 10.0.0.54\n",
			"etc/hosts": "127.0.0.1 localhost\n10.0.0.1 core.example.com core\n",
		},
		zones: map[string]fakedns.Zone{
			"127.0.0.53": healthy(nil), "10.0.0.53": healthy(nil),
			"10.0.0.54": healthy(map[string]fakedns.Answer{mbox: rcode(mdns.RcodeNameError)}),
		},
		want: []string{"warn dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	// A wrong own line is one mistake, and DNS is not to be changed for it.
	"own_line_wrong": {
		files: map[string]string{"etc/hosts": "127.0.0.1 localhost\n10.0.0.9 core.example.com core\n10.0.0.7 mbox1.example.com mbox1\n"},
		own:   "10.0.0.1/24",
		change: func(s *checks.Scope) {
			s.Topology.Nodes[0].Address, s.Topology.Nodes[0].AddressFrom = netip.MustParseAddr("10.0.0.9"), "/etc/hosts"
		},
		want: []string{"fail dns.hosts-agree core.example.com", "skip dns.reverse core.example.com"},
	},
	"inventory_has_the_administration_address": {
		files: map[string]string{"etc/hosts": "127.0.0.1 localhost\n10.0.0.1 core.example.com core\n10.0.0.7 mbox1.example.com mbox1\n"},
		own:   "10.0.0.1/24",
		change: func(s *checks.Scope) {
			s.Topology.Nodes[0].Address = netip.MustParseAddr("192.168.7.1")
		},
		want: []string{"skip dns.reverse core.example.com"},
	},
	"mx_null_beside_others": {
		zones: zones(healthy(map[string]fakedns.Answer{"MX example.com": records("MX 0 .", "MX 10 mail.example.com.")})),
		want:  []string{"fail dns.mx example.com"},
	},
	"spf_includes_a_domain_without": {
		zones: zones(healthy(map[string]fakedns.Answer{"_spf.example.net": rcode(mdns.RcodeNameError)})),
		want:  []string{"warn dns.spf example.com"},
	},
	"spf_includes_what_cannot_be_looked_up": {
		zones: zones(healthy(map[string]fakedns.Answer{"_spf.example.net": rcode(mdns.RcodeServerFailure)})),
		want:  []string{"unknown dns.spf example.com"},
	},
	"nameserver_with_a_port": { // 10.0.0.53#53 is no address, so the machine asks itself
		files:  map[string]string{"etc/resolv.conf": "nameserver 10.0.0.53#53\n"},
		within: 300 * time.Millisecond,
		want:   append([]string{"warn dns.resolvers /etc/resolv.conf", "fail dns.resolvers 127.0.0.1", "fail dns.resolvers core.example.com"}, allUnknown...),
	},
	"ptr_missing_or_wrong": {
		zones: zones(healthy(map[string]fakedns.Answer{
			fakedns.Reverse("10.0.0.1"):      records("PTR old.example.com."),
			fakedns.Reverse("10.0.0.7"):      rcode(mdns.RcodeServerFailure),
			fakedns.Reverse("203.0.113.124"): rcode(mdns.RcodeNameError),
		})),
		want: []string{"warn dns.reverse core.example.com", "warn dns.reverse mbox1.example.com", "fail dns.reverse mail.example.com"},
	},
	"mx_missing": {
		zones: zones(healthy(map[string]fakedns.Answer{"example.com": records(spf)})),
		want:  []string{"fail dns.mx example.com"},
	},
	"mx_is_an_address": {
		zones: zones(healthy(map[string]fakedns.Answer{"MX example.com": records("MX 10 203.0.113.124.")})),
		want:  []string{"fail dns.mx example.com"},
	},
	"mx_without_address": {
		zones: zones(healthy(map[string]fakedns.Answer{"MX example.com": records("MX 10 mail.example.com.", "MX 20 gone.example.com.")})),
		want:  []string{"fail dns.mx example.com"},
	},
	"mx_null": {
		zones: zones(healthy(map[string]fakedns.Answer{"MX example.com": records("MX 0 .")})),
		want:  []string{"fail dns.mx example.com"},
	},
	"mx_loopback": {
		zones: zones(healthy(map[string]fakedns.Answer{"mail.example.com": records("A 127.0.0.1")})),
		want:  []string{"fail dns.mx example.com"},
	},
	"mx_alias": {
		zones: zones(healthy(map[string]fakedns.Answer{"MX example.com": records("MX 10 mx.example.com."), "mx.example.com": records("CNAME mail.example.com.")})),
		want:  []string{"warn dns.mx example.com"},
	},
	"mx_of_a_provider": {
		zones: zones(healthy(map[string]fakedns.Answer{
			"MX example.com":                records("MX 10 in.provider.net."),
			"in.provider.net":               records("A 198.51.100.1"),
			fakedns.Reverse("198.51.100.1"): records("PTR farm7.provider.net."),
		})),
	},
	"mx_two_wrong": {
		zones: zones(healthy(map[string]fakedns.Answer{
			"MX example.com": records("MX 10 mx.example.com.", "MX 20 gone.example.com."),
			"mx.example.com": records("CNAME mail.example.com."),
		})),
		want: []string{"fail dns.mx example.com"},
	},
	"mx_differs_between_resolvers": {
		files: map[string]string{"etc/resolv.conf": "nameserver 10.0.0.53\nnameserver 10.0.0.54\n"},
		zones: map[string]fakedns.Zone{
			"10.0.0.53": healthy(nil),
			"10.0.0.54": healthy(map[string]fakedns.Answer{"MX example.com": records("MX 10 " + mbox + ".")}),
		},
		want: []string{"warn dns.mx example.com"},
	},
	"mx_inside": {
		zones: zones(healthy(map[string]fakedns.Answer{"MX example.com": records("MX 10 " + mbox + ".")})),
	},
	"webmail_private": {
		zones: zones(healthy(map[string]fakedns.Answer{"webmail.example.com": records("A 10.0.0.80")})),
		want:  []string{"warn dns.public webmail.example.com"},
	},
	"webmail_missing": {
		zones: zones(healthy(map[string]fakedns.Answer{"webmail.example.com": rcode(mdns.RcodeNameError)})),
		want:  []string{"fail dns.public webmail.example.com"},
	},
	"webmail_placeholder": {
		change: func(s *checks.Scope) { s.Topology.Inventory.Groups[0].Vars[0].Value = "webmailPublicHostname" },
		want:   []string{"skip dns.public webmailHostname"},
	},
	"names_that_only_ansible_knows": {
		change: func(s *checks.Scope) {
			for i := range s.Topology.Inventory.Groups {
				s.Topology.Inventory.Groups[i].Vars[0].Opaque = platform.Vaulted
			}
		},
		want: []string{"unknown dns.public webmailHostname", "unknown dns.mx mail domain", "unknown dns.spf mail domain", "unknown dns.dmarc mail domain"},
	},
	"mail_records_missing": {
		zones: zones(healthy(map[string]fakedns.Answer{"TXT example.com": records(`TXT "some-verification=1"`), "_dmarc.example.com": {}})),
		want:  []string{"warn dns.spf example.com", "warn dns.dmarc example.com"},
	},
	"mail_records_twice": {
		zones: zones(healthy(map[string]fakedns.Answer{"TXT example.com": records(spf, `TXT "v=spf1 -all"`), "_dmarc.example.com": records(dmarc, `TXT "v=DMARC1; p=none"`)})),
		want:  []string{"warn dns.spf example.com", "warn dns.dmarc example.com"},
	},
	"mail_records_malformed": {
		zones: zones(healthy(map[string]fakedns.Answer{"TXT example.com": records(`TXT "v=spf1 ip4:10.0.0.300 -all"`), "_dmarc.example.com": records(`TXT "v=DMARC1; p=block"`)})),
		want:  []string{"warn dns.spf example.com", "warn dns.dmarc example.com"},
	},
	"mail_domain_internal": {
		change: func(s *checks.Scope) { s.Topology.Inventory.Groups[1].Vars[0].Value = "company.local" },
		want:   []string{"skip dns.mx mail domain", "skip dns.spf mail domain", "skip dns.dmarc mail domain"},
	},
	"mail_domain_below_the_organisation": {
		change: func(s *checks.Scope) { s.Topology.Inventory.Groups[1].Vars[0].Value = "dept.example.com" },
		zones: zones(healthy(map[string]fakedns.Answer{
			"dept.example.com": records("MX 10 mail.example.com.", `TXT "v=spf1 mx -all"`),
		})),
	},
	"node_named_by_its_address": {
		change: func(s *checks.Scope) {
			s.Topology.Nodes = append(s.Topology.Nodes, platform.Node{Name: "10.0.0.9"})
		},
		want: []string{"skip dns.forward 10.0.0.9", "skip dns.hosts-agree 10.0.0.9", "skip dns.reverse 10.0.0.9"},
	},
}

// signingKey is a public key of 2048 bits, and shortKey one of 512.
const (
	signingKey = "MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAvHhU4Bcg6MeBHxqEQ/TciyjXimxATxhFjEkc2f/5L9rz89OWxyKoLE1ajZ0OufxsBOAb7lLsIFbRTYZY174j4Ov3CF6Q+vOdCBzN3GLTw6zqPM+03OFdebwCcBrp607VZPDylpqINKgY1vlwfzrrsfhnfTjp" +
		"+WRzjibngXE0qDIujTQh883fU3vIydis1kh/l2ILMTH+VvFCGXOeKNnNJObBsqFIa+Q3WBQdUkWboaJDVBnuCAwgPPnIZ2XesxugURcUiHaJcin0p+//rrit+BeI7tnAxK7XvgUBMoRTaaGKttvinWM/q3bohk+Z2zdGzn7taLa0YMw0VaZ1DXg2GQIDAQAB"
	shortKey = "MFwwDQYJKoZIhvcNAQEBBQADSwAwSAJBAK6psM6aAY+MfayIjBKnT2kvRP9iPysoHAIzRcR5QK4p3reHy+9T6dhgibu7NaTUnPCexcjkuqW6KGd8yNcZB9kCAwEAAQ=="
	provLine = "carbonio prov -l gd example.com DKIMSelector DKIMDomain DKIMPublicKey"
)

// prov is what carbonio prov gd prints of a domain with a key.
func prov(d, selector string) string {
	return carbonio.Says("prov/domain-with-key", "SIGNER", d, "SELECTOR", selector, "KEY1", signingKey[:200], "KEY2", signingKey[200:])
}

func key(record string) fakedns.Answer {
	return records(`TXT "` + strings.ReplaceAll(record, ";", `\;`) + `"`)
}

func split(tags, p string) fakedns.Answer {
	return records(`TXT "` + tags + `p=` + p[:100] + `" "` + p[100:] + `"`)
}

func TestSigning(t *testing.T) {
	for name, c := range map[string]struct {
		prov   string
		set    string // the selector in the configuration
		zone   map[string]fakedns.Answer
		status checks.Status
		says   string
	}{
		"right":                 {zone: map[string]fakedns.Answer{"s1._domainkey.example.com": split("v=DKIM1; k=rsa; ", signingKey)}, status: checks.Pass},
		"without v and k":       {zone: map[string]fakedns.Answer{"s1._domainkey.example.com": split("", signingKey)}, status: checks.Pass},
		"an alias":              {zone: map[string]fakedns.Answer{"s1._domainkey.example.com": records("CNAME k.example.net."), "k.example.net": split("", signingKey)}, status: checks.Pass},
		"from the settings":     {set: "s2", zone: map[string]fakedns.Answer{"s2._domainkey.example.com": split("", signingKey)}, status: checks.Pass},
		"not in DNS":            {status: checks.Warn, says: "s1._domainkey.example.com has no TXT record"},
		"empty":                 {zone: map[string]fakedns.Answer{"s1._domainkey.example.com": records("A 10.0.0.1")}, status: checks.Warn, says: "has no TXT record"},
		"two":                   {zone: map[string]fakedns.Answer{"s1._domainkey.example.com": records(`TXT "p=x"`, `TXT "p=y"`)}, status: checks.Warn, says: "2 TXT records"},
		"another key":           {zone: map[string]fakedns.Answer{"s1._domainkey.example.com": key("v=DKIM1; p=" + shortKey)}, status: checks.Warn, says: "a different key"},
		"revoked":               {zone: map[string]fakedns.Answer{"s1._domainkey.example.com": key("v=DKIM1; p=")}, status: checks.Warn, says: "revokes"},
		"no key":                {zone: map[string]fakedns.Answer{"s1._domainkey.example.com": key("v=DKIM1; k=rsa")}, status: checks.Warn, says: "p= is missing"},
		"the wrong version":     {zone: map[string]fakedns.Answer{"s1._domainkey.example.com": split("v=DKIM2; ", signingKey)}, status: checks.Warn, says: "v=DKIM1"},
		"being tested":          {zone: map[string]fakedns.Answer{"s1._domainkey.example.com": split("t=s:y; ", signingKey)}, status: checks.Warn, says: "t=y"},
		"not for mail":          {zone: map[string]fakedns.Answer{"s1._domainkey.example.com": split("s=tlsrpt; ", signingKey)}, status: checks.Warn, says: "not for mail"},
		"short":                 {set: "s1", zone: map[string]fakedns.Answer{"s1._domainkey.example.com": key("p=" + shortKey)}, status: checks.Warn, says: "512 bits"},
		"undecodable":           {set: "s1", zone: map[string]fakedns.Answer{"s1._domainkey.example.com": key("p=AAAA")}, status: checks.Warn, says: "decoded"},
		"base64 that is none":   {set: "s1", zone: map[string]fakedns.Answer{"s1._domainkey.example.com": key("p=%")}, status: checks.Warn, says: "decoded"},
		"of an unknown kind":    {set: "s1", zone: map[string]fakedns.Answer{"s1._domainkey.example.com": key("k=dsa; p=AAAA")}, status: checks.Warn, says: "k=dsa"},
		"ed25519":               {set: "s1", zone: map[string]fakedns.Answer{"s1._domainkey.example.com": key("k=ed25519; p=11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo=")}, status: checks.Pass},
		"cannot be looked up":   {zone: map[string]fakedns.Answer{"s1._domainkey.example.com": rcode(mdns.RcodeServerFailure)}, status: checks.Unknown, says: "could not be looked up"},
		"no key at all":         {prov: carbonio.Says("prov/domain"), status: checks.Warn, says: "no DKIM key is set up"},
		"another domain":        {prov: prov("example.net", "s1"), status: checks.Warn, says: "is signed for example.net"},
		"the domain above":      {prov: prov("com", "s1"), status: checks.Warn, says: "is signed for com"},
		"below, relaxed":        {prov: prov("mail.example.com", "s1"), zone: map[string]fakedns.Answer{"s1._domainkey.mail.example.com": split("", signingKey)}, status: checks.Pass},
		"below, strict":         {prov: prov("mail.example.com", "s1"), zone: map[string]fakedns.Answer{"_dmarc.example.com": records(`TXT "v=DMARC1; p=none; adkim=s"`)}, status: checks.Warn, says: "DMARC does not count"},
		"prov prints something": {prov: "ERROR: service.FAILURE\n", status: checks.Unknown, says: "printed no domain"},
		"no prov":               {prov: "-", status: checks.Unknown, says: "could not check"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := scope()
			s.Vantages[0].Phase = checks.Health
			s.Topology.Nodes[0].Components = []platform.Component{platform.MTA}
			s.Settings["dkim_selector"] = c.set
			host := checks.Host{
				Files: checkstest.FakeFiles(map[string]string{"etc/hosts": hosts, "etc/resolv.conf": resolv}), Machine: checkstest.FakeMachine{},
				Network: network(t, zones(healthy(c.zone))), Zextras: checkstest.FakeCommands(map[string]string{provLine: cmp.Or(c.prov, prov("example.com", "s1"))}),
			}
			if c.prov == "-" {
				host.Run = checkstest.FakeCommands(nil)
			}
			for _, f := range checkstest.ObserveAndJudge(t, dns.Module, s, host) {
				if f.Check.ID == "dns.dkim" {
					require.Equal(t, c.status, f.Status, f.Message)
					require.Contains(t, f.Message.String(), c.says)
					return
				}
			}
			t.Fatal("no finding")
		})
	}
}

// What a receiver makes of the addresses that mail comes from.
func TestSending(t *testing.T) {
	const ptr, name = "203.0.113.124", "mail.example.com"
	record := func(spf string) map[string]fakedns.Answer {
		return map[string]fakedns.Answer{"example.com": records("MX 10 mail.example.com.", `TXT "v=spf1 `+spf+`"`), "other.example.net": records(`TXT "v=spf1 ip4:192.0.2.0/24 mx:example.com -all"`)}
	}
	six := []string{"2001:DB8::25"}
	dual := func(spf, address string) map[string]fakedns.Answer {
		zone := record(spf)
		zone[fakedns.Reverse(six[0])], zone[name] = records("PTR "+name+"."), records("A "+ptr, "AAAA "+address)
		zone["near.example.com"] = records("AAAA 2001:db8::99")
		return zone
	}
	for what, c := range map[string]struct {
		relay, helo string
		addresses   []string // nil: ptr; empty: not set
		own         string
		zone        map[string]fakedns.Answer
		status      checks.Status
		says        string
	}{
		"right":                       {status: checks.Pass, says: "as core.example.com calls itself"},
		"its own public address":      {addresses: []string{}, own: ptr, status: checks.Pass, says: ptr},
		"a private address":           {addresses: []string{}, own: "10.0.0.1", status: checks.Skip, says: "mail_addresses is not set"},
		"through a relay":             {relay: "[relay.example.net]:587", status: checks.Skip, says: "sends through [relay.example.net]:587"},
		"no PTR":                      {zone: map[string]fakedns.Answer{fakedns.Reverse(ptr): rcode(mdns.RcodeNameError)}, status: checks.Fail, says: "has no PTR record"},
		"PTR not answered":            {zone: map[string]fakedns.Answer{fakedns.Reverse(ptr): rcode(mdns.RcodeServerFailure)}, status: checks.Unknown, says: "could not be looked up"},
		"a name that leads away":      {zone: map[string]fakedns.Answer{name: records("A 203.0.113.9")}, status: checks.Fail, says: "does not resolve back"},
		"another HELO":                {helo: "mta1.example.com", status: checks.Warn, says: "calls itself mta1.example.com, but the name"},
		"IPv6":                        {addresses: six, zone: dual("ip6:2001:db8::25 -all", six[0]), status: checks.Pass},
		"IPv6 by mx":                  {addresses: six, zone: dual("mx -all", six[0]), status: checks.Pass},
		"IPv6 by a network of a":      {addresses: six, zone: dual("a:near.example.com/32//64 -all", six[0]), status: checks.Pass},
		"IPv6, a network of IPv4":     {addresses: six, zone: dual("a:near.example.com/24 -all", six[0]), status: checks.Fail, says: "does not allow"},
		"IPv6 that leads away":        {addresses: six, zone: dual("mx -all", "2001:db8::26"), status: checks.Fail, says: "does not resolve back"},
		"by a":                        {zone: record("a:mail.example.com -all"), status: checks.Pass},
		"by a network of a":           {zone: record("a:webmail.example.com/24 -all"), status: checks.Pass},
		"by mx":                       {zone: record("ip4:192.0.2.1 mx -all"), status: checks.Pass},
		"by an include":               {zone: record("include:other.example.net -all"), status: checks.Pass},
		"by a redirect":               {zone: record("redirect=other.example.net"), status: checks.Pass},
		"after what is not known":     {zone: record("ptr ip4:203.0.113.124 -all"), status: checks.Pass},
		"not allowed":                 {zone: record("ip4:192.0.2.1 a:webmail.example.com -all"), status: checks.Fail, says: "does not allow"},
		"not allowed, softly":         {zone: record("ip4:192.0.2.1 ~all"), status: checks.Warn, says: "does not allow"},
		"not mentioned":               {zone: record("ip4:192.0.2.1"), status: checks.Warn, says: "does not allow"},
		"excluded":                    {zone: record("-ip4:203.0.113.124 +ip4:203.0.113.0/24 -all"), status: checks.Fail, says: "does not allow"},
		"who knows":                   {zone: record("exists:%{i}.example.com -all"), status: checks.Unknown, says: "could not check"},
		"an include without a record": {zone: record("include:webmail.example.com -all"), status: checks.Unknown, says: "could not check"},
		"no SPF":                      {zone: map[string]fakedns.Answer{"example.com": records("MX 10 mail.example.com.")}, status: checks.Unknown, says: "could not check"},
	} {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			s := scope()
			s.Vantages[0].Phase = checks.Health
			s.Topology.Nodes[0].Components = []platform.Component{platform.MTA}
			if c.addresses == nil {
				c.addresses = []string{ptr}
			}
			s.Settings["mail_addresses"] = c.addresses
			link := checks.Interface{Addresses: []netip.Prefix{netip.PrefixFrom(netip.MustParseAddr(cmp.Or(c.own, "10.0.0.1")), 24)}}
			host := checks.Host{
				Files:   checkstest.FakeFiles(map[string]string{"etc/hosts": hosts, "etc/resolv.conf": resolv}),
				Machine: checkstest.FakeMachine{Links: []checks.Interface{link}}, Network: network(t, zones(healthy(c.zone))),
				Zextras: checkstest.FakeCommands(map[string]string{
					"/opt/zextras/common/sbin/postconf -x relayhost smtp_helo_name": "relayhost = " + c.relay + "\nsmtp_helo_name = " + cmp.Or(c.helo, name) + "\n",
				}),
			}
			for _, f := range checkstest.ObserveAndJudge(t, dns.Module, s, host) {
				if f.Check.ID == "dns.outgoing" {
					require.Equal(t, c.status, f.Status, f.Message)
					require.Contains(t, f.Message.String(), c.says)
					return
				}
			}
			t.Fatal("no finding")
		})
	}
}

func zones(z fakedns.Zone) map[string]fakedns.Zone { return map[string]fakedns.Zone{"10.0.0.53": z} }

func scope() checks.Scope {
	return checks.Scope{
		Release:  platform.Newest,
		Settings: checks.Settings{"policy.resolver_time": platform.Duration(10 * time.Second)},
		Vantages: []checks.Vantage{{Node: core, Phase: checks.Preinstall}},
		Topology: platform.Topology{
			Nodes: []platform.Node{
				{Name: core, Components: []platform.Component{platform.Directory}, Address: netip.MustParseAddr("10.0.0.1"), AddressFrom: "ansible_host"},
				{Name: mbox, Address: netip.MustParseAddr("10.0.0.7"), AddressFrom: "ansible_host"},
			},
			Inventory: &platform.Inventory{Groups: []platform.Group{
				{Name: string(platform.Proxy), Vars: []platform.Var{{Key: "webmailHostname", Value: "webmail.example.com"}}},
				{Name: string(platform.Directory), Vars: []platform.Var{{Key: "default_domain", Value: "example.com"}}},
			}},
		},
	}
}

func TestScenarios(t *testing.T) {
	for name, sc := range scenarios {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := scope()
			if sc.change != nil {
				sc.change(&s)
			}
			findings, _ := dns.Module.Judge(s, checks.NewObservations(observe(t, s, sc)))
			var got []string
			for _, f := range findings {
				if f.Status == checks.Fail || f.Status == checks.Warn {
					remedy := f.Remedy
					if len(remedy) == 0 {
						remedy = f.Check.Remedy
					}
					require.Regexp(t, `^(# on |# at the provider|dig )`, remedy.ForVantage(f.Vantage).String(), f.Message)
				}
				if f.Status != checks.Pass {
					got = append(got, strings.TrimSpace(fmt.Sprintf("%s %s %s", f.Status, f.Check.ID, f.Target)))
				}
			}
			require.ElementsMatch(t, sc.want, got, "%s", checkstest.RenderFindings(findings))
			checkstest.RequireValidFindings(t, dns.Module, findings, nil)
		})
	}
}

// observe looks at everything that the scenario's machine gives to look at.
func observe(t *testing.T, s checks.Scope, sc scenario) []checks.Observation {
	files := map[string]string{"etc/hosts": hosts, "etc/resolv.conf": resolv}
	maps.Copy(files, sc.files)
	if sc.zones == nil {
		sc.zones = zones(healthy(nil))
	}
	host := checks.Host{Files: checkstest.FakeFiles(files), Network: network(t, sc.zones)}
	if sc.own != "" {
		host.Machine = checkstest.FakeMachine{Links: []checks.Interface{{Name: "eth0", Addresses: []netip.Prefix{netip.MustParsePrefix(sc.own)}}}}
	}
	var seen []checks.Observation
	for _, look := range dns.Module.Probes() {
		plan, err := look.Plan(s, host)
		require.NoError(t, err)
		for _, p := range plan {
			ctx, cancel := context.WithTimeout(t.Context(), cmp.Or(sc.within, 10*time.Second))
			data, err := p.Observe(ctx, host)
			cancel()
			require.NoError(t, err)
			seen = append(seen, checks.Observation{Subject: "dns", Kind: p.Kind, Target: p.Target, Vantage: core, Data: data})
		}
	}
	return seen
}

// network leads "10.0.0.53:53" to a server of its zone; what has none is silent.
func network(t testing.TB, zones map[string]fakedns.Zone) checkstest.FakeNetwork {
	servers := map[string]string{}
	start := func(name string, zone fakedns.Zone) {
		server, err := fakedns.Start(zone)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, server.Close()) })
		servers[name] = server.Addr()
	}
	for name, zone := range zones {
		start(net.JoinHostPort(name, "53"), zone)
	}
	start("", fakedns.Zone{"*": {Silent: true}})
	return checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
		to, ok := servers[address]
		if !ok {
			to = servers[""]
		}
		return (&net.Dialer{}).DialContext(ctx, network, to)
	}}
}
