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
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/fakedns"
	"carbonio-check/fixtures/pipe"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, dns.Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, dns.Module) }

// Other subjects refer to these checks through package checks, so the IDs must match.
func TestRefsMatchCheckIDs(t *testing.T) {
	refs := []checks.FindingRef{checks.DNSForwardRef(core), checks.ResolversRef("10.0.0.53"), checks.ResolversRef(core)}

	for _, ref := range refs {
		i := slices.IndexFunc(dns.Module.Checks, func(c *checks.Check) bool { return c.ID == ref.Check() })
		require.GreaterOrEqual(t, i, 0, ref)
		require.Equal(t, ref, dns.Module.Checks[i].Ref(ref.Target()))
	}
}

// If resolv.conf cannot be read, no resolver is probed.
func TestUnreadableFiles(t *testing.T) {
	namedPipes := fstest.MapFS{"etc/resolv.conf": {Mode: fs.ModeNamedPipe}, "etc/hosts": {Mode: fs.ModeNamedPipe}}
	for _, probe := range dns.Module.Probes() {
		plan, err := probe.Plan(healthyScope(), checks.Host{Files: namedPipes})
		if probe.Name() == "resolver" {
			require.ErrorContains(t, err, "not a regular file")
			continue
		}
		require.NoError(t, err)

		if probe.Name() == "external" || probe.Name() == "statement" {
			require.Empty(t, plan, "no resolver is known, and nothing is stated")
			continue
		}
		if probe.Name() == "dkim" || probe.Name() == "outgoing" || probe.Name() == "lmtp" {
			require.Empty(t, plan, "there is no DKIM key, no outgoing mail and no Postfix before the installation")
			continue
		}

		_, err = plan[0].Observe(t.Context(), checks.Host{Files: namedPipes})
		require.ErrorContains(t, err, "not a regular file")
	}
}

// These constants describe the healthy test platform. It has two nodes, and the probes run on core.
const (
	core              = "core.example.com"
	mbox              = "mbox1.example.com"
	hostsContent      = "127.0.0.1 localhost\n10.0.0.1 core.example.com core\n10.0.0.7 mbox1.example.com mbox1\n"
	resolvConfContent = "search example.com\nnameserver 10.0.0.53\n"
	spfCheck          = `TXT "v=spf1 ip4:203.0.113.0/24 include:_spf.example.net ~all"`
	dmarcCheck        = `TXT "v=DMARC1; p=quarantine; rua=mailto:postmaster@example.com"`
)

// healthyZone returns a zone with all the right records, except for the given changes.
func healthyZone(change map[string]fakedns.Answer) fakedns.Zone {
	zone := fakedns.ZoneFromRecords(map[string][]string{
		core:                                 {"A 10.0.0.1"},
		mbox:                                 {"A 10.0.0.7"},
		"mail.example.com":                   {"A 203.0.113.124"},
		"webmail.example.com":                {"A 203.0.113.125"},
		"repo.zextras.io":                    {"A 198.51.100.1"},
		"example.com":                        {"MX 10 mail.example.com.", spfCheck, `TXT "some-verification=1"`},
		"_dmarc.example.com":                 {dmarcCheck},
		"_spf.example.net":                   {`TXT "v=spf1 ip4:198.51.100.0/24 -all"`},
		fakedns.ReverseName("10.0.0.1"):      {"PTR " + core + "."},
		fakedns.ReverseName("10.0.0.7"):      {"PTR " + mbox + "."},
		fakedns.ReverseName("203.0.113.124"): {"PTR mail.example.com."},
	})

	maps.Copy(zone, change)
	return zone
}

func records(r ...string) fakedns.Answer { return fakedns.Answer{Records: r} }

func rcode(code int) fakedns.Answer { return fakedns.Answer{Rcode: code} }

// A scenario describes a node, its resolvers, and the expected findings other than passes.
type scenario struct {
	zones  map[string]fakedns.Zone // A resolver without a zone drops every query.
	files  map[string]string       // These files replace the healthy ones.
	own    string                  // These are the addresses of the node's interface, separated by spaces.
	change func(*checks.Scope)
	within time.Duration
	want   []string // An example is "fail dns.forward mbox1.example.com".
}

// nodesUnknown are the findings when the nodes' records cannot be looked up. allUnknown adds those of the mail domain.
var (
	nodesUnknown = []string{
		"unknown dns.forward core.example.com", "unknown dns.hosts-agree core.example.com",
		"unknown dns.forward mbox1.example.com", "unknown dns.hosts-agree mbox1.example.com",
		"unknown dns.reverse core.example.com", "unknown dns.reverse mbox1.example.com",
	}
	allUnknown = append([]string{
		"unknown dns.public webmail.example.com",
		"unknown dns.mx example.com",
		"unknown dns.spf example.com",
		"unknown dns.dmarc example.com",
	}, nodesUnknown...)
)

// stubZone returns the zone of a systemd-resolved that answers the nodes from /etc/hosts and all else with rcode rest.
func stubZone(rest int) fakedns.Zone {
	return fakedns.Zone{
		core:                            localAnswer("A 10.0.0.1"),
		fakedns.ReverseName("10.0.0.1"): localAnswer("PTR " + core + "."),
		mbox:                            localAnswer("A 10.0.0.7"),
		fakedns.ReverseName("10.0.0.7"): localAnswer("PTR " + mbox + "."),
		"*":                             rcode(rest),
	}
}

func localAnswer(record string) fakedns.Answer {
	return fakedns.Answer{Records: []string{record}, Local: true}
}

var scenarios = map[string]scenario{
	"each domain from LDAP is checked, and only the default domain can fail": {
		zones: onOneResolver(healthyZone(nil)),
		change: func(scope *checks.Scope) {
			scope.Topology.Inventory = nil
			scope.Topology.Discovery = &platform.Discovery{
				MailDomains:     []string{"example.net", "example.com", "example.org", "example.lan"},
				WebmailHostname: "webmail.example.com",
			}
		},
		want: []string{
			"fail dns.mx example.net", "skip dns.spf example.net", "skip dns.dmarc example.net",
			"warn dns.mx example.org", "skip dns.spf example.org", "skip dns.dmarc example.org",
		},
	},
	"healthy": {},
	"node_missing": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{mbox: rcode(mdns.RcodeNameError)})),
		files: map[string]string{"etc/hosts": "127.0.0.1 localhost\n10.0.0.1 core.example.com core\n"},
		want:  []string{"fail dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"node_only_in_hosts": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{mbox: rcode(mdns.RcodeNameError)})),
		want:  []string{"fail dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"node_empty_answer": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{mbox: records("AAAA 2001:db8::7")})),
		want:  []string{"fail dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"node_servfail": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{mbox: rcode(mdns.RcodeServerFailure)})),
		want:  []string{"fail dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"node_refused": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{mbox: rcode(mdns.RcodeRefused)})),
		want:  []string{"fail dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"node_silent": {
		zones:  onOneResolver(healthyZone(map[string]fakedns.Answer{mbox: {Silent: true}})),
		within: 2 * time.Second,
		want:   []string{"fail dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"node_wrong_address": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{mbox: records("A 10.0.0.9")})),
		want:  []string{"fail dns.forward mbox1.example.com", "fail dns.hosts-agree mbox1.example.com"},
	},
	"node_loopback": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{core: records("A 127.0.1.1")})),
		want:  []string{"fail dns.forward core.example.com", "fail dns.hosts-agree core.example.com"},
	},
	"node_second_address": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{mbox: records("A 10.0.0.7", "A 10.0.0.8")})),
		want:  []string{"fail dns.forward mbox1.example.com", "fail dns.hosts-agree mbox1.example.com"},
	},
	"node_alias_loop": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{
			mbox:            records("CNAME a.example.com."),
			"a.example.com": records("CNAME " + mbox + "."),
		})),
		want: []string{"fail dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"one_resolver_of_two_misses_a_node": {
		files: map[string]string{"etc/resolv.conf": "nameserver 10.0.0.53\nnameserver 10.0.0.54\n"},
		zones: map[string]fakedns.Zone{
			"10.0.0.53": healthyZone(nil),
			"10.0.0.54": healthyZone(map[string]fakedns.Answer{mbox: rcode(mdns.RcodeNameError)}),
		},
		want: []string{"fail dns.forward mbox1.example.com"},
	},
	"resolvers_disagree_and_nobody_knows_better": {
		files: map[string]string{
			"etc/resolv.conf": "nameserver 10.0.0.53\nnameserver 10.0.0.54\n",
			"etc/hosts":       "127.0.0.1 localhost\n10.0.0.1 core.example.com\n",
		},
		zones: map[string]fakedns.Zone{
			"10.0.0.53": healthyZone(nil),
			"10.0.0.54": healthyZone(map[string]fakedns.Answer{mbox: records("A 10.0.0.8")}),
		},
		change: func(s *checks.Scope) { s.Topology.Nodes[1].AddressFrom = "DNS" },
		want:   []string{"fail dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"hosts_disagree": {
		files: map[string]string{"etc/hosts": strings.ReplaceAll(hostsContent, "10.0.0.7", "10.0.0.70")},
		want:  []string{"fail dns.hosts-agree mbox1.example.com"},
	},
	"resolver_silent": {
		files:  map[string]string{"etc/resolv.conf": "nameserver 10.0.0.53\nnameserver 10.0.0.54\n"},
		within: 2 * time.Second,
		want:   []string{"fail dns.resolvers 10.0.0.54"},
	},
	"resolver_refuses": {
		files: map[string]string{"etc/resolv.conf": "nameserver 10.0.0.53\nnameserver 10.0.0.54\n"},
		zones: map[string]fakedns.Zone{"10.0.0.53": healthyZone(nil), "10.0.0.54": {"*": rcode(mdns.RcodeRefused)}},
		want:  []string{"fail dns.resolvers 10.0.0.54"},
	},
	"no_resolver_answers": {
		files: map[string]string{"etc/resolv.conf": "nameserver 10.0.0.99\n"},
		// A machine without a network yields one failure, and everything else is its consequence.
		within: 300 * time.Millisecond,
		want:   append([]string{"fail dns.resolvers 10.0.0.99", "fail dns.resolvers core.example.com"}, allUnknown...),
	},
	"no_nameserver_in_resolv_conf": {
		files: map[string]string{"etc/resolv.conf": "# nothing\n"},
		zones: map[string]fakedns.Zone{"127.0.0.1": healthyZone(nil)},
		want:  []string{"warn dns.resolvers /etc/resolv.conf"},
	},
	"four_nameservers": {
		files: map[string]string{
			"etc/resolv.conf": "nameserver 10.0.0.51\nnameserver 10.0.0.52\nnameserver 10.0.0.53\nnameserver 10.0.0.54\n",
		},
		zones: map[string]fakedns.Zone{
			"10.0.0.51": healthyZone(nil),
			"10.0.0.52": healthyZone(nil),
			"10.0.0.53": healthyZone(nil),
		},
		want: []string{"warn dns.resolvers /etc/resolv.conf"},
	},
	"nameserver_line_unread": {
		files: map[string]string{"etc/resolv.conf": "nameserver 10.0.0.53\n nameserver 10.0.0.54\n"},
		want:  []string{"warn dns.resolvers /etc/resolv.conf"},
	},
	"resolved_stub": {
		files: map[string]string{
			"etc/resolv.conf":                 "nameserver 127.0.0.53\noptions edns0 trust-ad\n",
			"run/systemd/resolve/resolv.conf": "nameserver 10.0.0.53\n",
		},
		zones: map[string]fakedns.Zone{
			// The stub gives all addresses of its own machine.
			"127.0.0.53": healthyZone(map[string]fakedns.Answer{core: records("A 10.0.0.1", "A 172.17.0.1")}),
			"10.0.0.53":  healthyZone(nil),
		},
	},
	"resolved_stub_answers_from_hosts": {
		files: map[string]string{
			"etc/resolv.conf":                 "nameserver 127.0.0.53\n",
			"run/systemd/resolve/resolv.conf": "nameserver 10.0.0.53\n",
		},
		zones: map[string]fakedns.Zone{
			"127.0.0.53": healthyZone(nil),
			"10.0.0.53":  healthyZone(map[string]fakedns.Answer{mbox: rcode(mdns.RcodeNameError)}),
		},
		want: []string{"warn dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	"resolved_stub_repeats_loopback_from_hosts": {
		files: map[string]string{
			"etc/hosts": "127.0.0.1 localhost\n" +
				"127.0.1.1 core.example.com core\n" +
				"10.0.0.7 mbox1.example.com mbox1\n",
			"etc/resolv.conf":                 "nameserver 127.0.0.53\n",
			"run/systemd/resolve/resolv.conf": "nameserver 10.0.0.53\n",
		},
		zones: map[string]fakedns.Zone{
			"127.0.0.53": healthyZone(map[string]fakedns.Answer{core: records("A 127.0.1.1")}),
			"10.0.0.53":  healthyZone(nil),
		},
		want: []string{"fail dns.hosts-agree core.example.com"},
	},
	// The stub answers for the nodes from /etc/hosts. Without an upstream server, DNS itself is never queried.
	"resolved_alone": {
		files: map[string]string{
			"etc/resolv.conf":                 "nameserver 127.0.0.53\n",
			"run/systemd/resolve/resolv.conf": "# see man:resolved\n\n# No DNS servers known.\nsearch .\n",
		},
		zones: map[string]fakedns.Zone{"127.0.0.53": stubZone(mdns.RcodeRefused)},
		want: append([]string{
			"fail dns.resolvers /etc/resolv.conf",
			"fail dns.resolvers 127.0.0.53",
			"fail dns.resolvers core.example.com",
		}, allUnknown...),
	},
	"resolved_before_a_dead_server": {
		files: map[string]string{
			"etc/resolv.conf":                 "nameserver 127.0.0.53\n",
			"run/systemd/resolve/resolv.conf": "nameserver 10.0.0.99\n",
		},
		zones:  map[string]fakedns.Zone{"127.0.0.53": stubZone(mdns.RcodeServerFailure)},
		within: 300 * time.Millisecond,
		want: append([]string{
			"fail dns.resolvers 10.0.0.99",
			"fail dns.resolvers 127.0.0.53",
			"fail dns.resolvers core.example.com",
		}, allUnknown...),
	},
	"resolved_before_one_that_refuses": {
		files: map[string]string{
			"etc/resolv.conf":                 "nameserver 127.0.0.54\n",
			"run/systemd/resolve/resolv.conf": "nameserver 10.0.0.53\n",
		},
		zones: map[string]fakedns.Zone{
			"127.0.0.54": stubZone(mdns.RcodeRefused),
			"10.0.0.53":  {"*": rcode(mdns.RcodeRefused)},
		},
		want: append([]string{
			"fail dns.resolvers 10.0.0.53",
			"fail dns.resolvers 127.0.0.54",
			"fail dns.resolvers core.example.com",
		}, allUnknown...),
	},
	"resolved_before_a_server_on_another_port": { // No file lists such a server.
		files: map[string]string{
			"etc/resolv.conf":                 "nameserver 127.0.0.53\n",
			"run/systemd/resolve/resolv.conf": "search example.com\n",
		},
		zones: map[string]fakedns.Zone{"127.0.0.53": healthyZone(nil)},
		want:  nodesUnknown,
	},
	"a_local_server_reads_hosts": { // dnsmasq behaves like this.
		files: map[string]string{"etc/resolv.conf": "nameserver 127.0.0.1\n"},
		zones: map[string]fakedns.Zone{"127.0.0.1": healthyZone(map[string]fakedns.Answer{
			core:                            localAnswer("A 10.0.0.1"),
			fakedns.ReverseName("10.0.0.1"): localAnswer("PTR " + core + "."),
			mbox:                            localAnswer("A 10.0.0.7"),
			fakedns.ReverseName("10.0.0.7"): localAnswer("PTR " + mbox + "."),
		})},
		want: nodesUnknown,
	},
	"resolved_asks_a_public_server_too": { // systemd-resolved may choose a server by domain.
		files: map[string]string{
			"etc/resolv.conf":                 "nameserver 127.0.0.53\n",
			"run/systemd/resolve/resolv.conf": "nameserver 10.0.0.53\nnameserver 10.0.0.54\n",
			"etc/hosts":                       "127.0.0.1 localhost\n10.0.0.1 core.example.com core\n",
		},
		zones: map[string]fakedns.Zone{
			"127.0.0.53": healthyZone(nil),
			"10.0.0.53":  healthyZone(nil),
			"10.0.0.54":  healthyZone(map[string]fakedns.Answer{mbox: rcode(mdns.RcodeNameError)}),
		},
		want: []string{"warn dns.forward mbox1.example.com", "skip dns.hosts-agree mbox1.example.com"},
	},
	// A wrong line for the node itself is a single mistake, and the remedy must not change DNS.
	"own_line_wrong": {
		files: map[string]string{
			"etc/hosts": "127.0.0.1 localhost\n10.0.0.9 core.example.com core\n10.0.0.7 mbox1.example.com mbox1\n",
		},
		own: "10.0.0.1/24",
		change: func(s *checks.Scope) {
			s.Topology.Nodes[0].Address = netip.MustParseAddr("10.0.0.9")
			s.Topology.Nodes[0].AddressFrom = "/etc/hosts"
		},
		want: []string{"fail dns.hosts-agree core.example.com", "skip dns.reverse core.example.com"},
	},
	"inventory_has_the_administration_address": {
		files: map[string]string{
			"etc/hosts": "127.0.0.1 localhost\n10.0.0.1 core.example.com core\n10.0.0.7 mbox1.example.com mbox1\n",
		},
		own: "10.0.0.1/24",
		change: func(s *checks.Scope) {
			s.Topology.Nodes[0].Address = netip.MustParseAddr("192.168.7.1")
		},
		want: []string{"skip dns.reverse core.example.com"},
	},
	"mx_null_beside_others": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{
			"MX example.com": records("MX 0 .", "MX 10 mail.example.com."),
		})),
		want: []string{"fail dns.mx example.com"},
	},
	"spf_includes_a_domain_without": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{"_spf.example.net": rcode(mdns.RcodeNameError)})),
		want:  []string{"warn dns.spf example.com"},
	},
	"spf_includes_what_cannot_be_looked_up": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{
			"_spf.example.net": rcode(mdns.RcodeServerFailure),
		})),
		want: []string{"unknown dns.spf example.com"},
	},
	"nameserver_with_a_port": { // 10.0.0.53#53 is not an address, so the system queries 127.0.0.1.
		files:  map[string]string{"etc/resolv.conf": "nameserver 10.0.0.53#53\n"},
		within: 300 * time.Millisecond,
		want: append([]string{
			"warn dns.resolvers /etc/resolv.conf",
			"fail dns.resolvers 127.0.0.1",
			"fail dns.resolvers core.example.com",
		}, allUnknown...),
	},
	"ptr_missing_or_wrong": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{
			fakedns.ReverseName("10.0.0.1"):      records("PTR old.example.com."),
			fakedns.ReverseName("10.0.0.7"):      rcode(mdns.RcodeServerFailure),
			fakedns.ReverseName("203.0.113.124"): rcode(mdns.RcodeNameError),
		})),
		want: []string{
			"warn dns.reverse core.example.com",
			"warn dns.reverse mbox1.example.com",
			"fail dns.reverse mail.example.com",
		},
	},
	"mx_missing": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{"example.com": records(spfCheck)})),
		want:  []string{"fail dns.mx example.com"},
	},
	"mx_is_an_address": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{"MX example.com": records("MX 10 203.0.113.124.")})),
		want:  []string{"fail dns.mx example.com"},
	},
	"mx_without_address": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{
			"MX example.com": records("MX 10 mail.example.com.", "MX 20 gone.example.com."),
		})),
		want: []string{"fail dns.mx example.com"},
	},
	"mx_null": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{"MX example.com": records("MX 0 .")})),
		want:  []string{"fail dns.mx example.com"},
	},
	"mx_loopback": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{"mail.example.com": records("A 127.0.0.1")})),
		want:  []string{"fail dns.mx example.com"},
	},
	"mx_alias": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{
			"MX example.com": records("MX 10 mx.example.com."),
			"mx.example.com": records("CNAME mail.example.com."),
		})),
		want: []string{"warn dns.mx example.com"},
	},
	"mx_of_a_provider": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{
			"MX example.com":                    records("MX 10 in.provider.net."),
			"in.provider.net":                   records("A 198.51.100.1"),
			fakedns.ReverseName("198.51.100.1"): records("PTR farm7.provider.net."),
		})),
		want: []string{"warn dns.mx example.com"},
	},
	"mx_two_wrong": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{
			"MX example.com": records("MX 10 mx.example.com.", "MX 20 gone.example.com."),
			"mx.example.com": records("CNAME mail.example.com."),
		})),
		want: []string{"fail dns.mx example.com"},
	},
	"mx_differs_between_resolvers": {
		files: map[string]string{"etc/resolv.conf": "nameserver 10.0.0.53\nnameserver 10.0.0.54\n"},
		zones: map[string]fakedns.Zone{
			"10.0.0.53": healthyZone(nil),
			"10.0.0.54": healthyZone(map[string]fakedns.Answer{"MX example.com": records("MX 10 " + mbox + ".")}),
		},
		want: []string{"warn dns.mx example.com"},
	},
	"mx_inside": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{"MX example.com": records("MX 10 " + mbox + ".")})),
	},
	"webmail_private": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{"webmail.example.com": records("A 10.0.0.80")})),
		want:  []string{"warn dns.public webmail.example.com"},
	},
	"webmail_missing": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{"webmail.example.com": rcode(mdns.RcodeNameError)})),
		want:  []string{"fail dns.public webmail.example.com"},
	},
	"webmail_placeholder": {
		change: func(s *checks.Scope) { s.Topology.Inventory.Groups[0].Vars[0].Value = "webmailPublicHostname" },
		want:   []string{"skip dns.public webmailHostname"},
	},
	"names_that_only_ansible_knows": {
		change: func(s *checks.Scope) {
			for i := range s.Topology.Inventory.Groups {
				s.Topology.Inventory.Groups[i].Vars[0].Opaque = platform.OpaqueVaulted
			}
		},
		want: []string{
			"unknown dns.public webmailHostname",
			"unknown dns.mx mail domain",
			"unknown dns.spf mail domain",
			"unknown dns.dmarc mail domain",
		},
	},
	"mail_records_missing": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{
			"TXT example.com":    records(`TXT "some-verification=1"`),
			"_dmarc.example.com": {},
		})),
		want: []string{"warn dns.spf example.com", "warn dns.dmarc example.com"},
	},
	"mail_records_twice": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{
			"TXT example.com":    records(spfCheck, `TXT "v=spf1 -all"`),
			"_dmarc.example.com": records(dmarcCheck, `TXT "v=DMARC1; p=none"`),
		})),
		want: []string{"warn dns.spf example.com", "warn dns.dmarc example.com"},
	},
	"mail_records_malformed": {
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{
			"TXT example.com":    records(`TXT "v=spf1 ip4:10.0.0.300 -all"`),
			"_dmarc.example.com": records(`TXT "v=DMARC1; p=block"`),
		})),
		want: []string{"warn dns.spf example.com", "warn dns.dmarc example.com"},
	},
	"mail_domain_internal": {
		change: func(s *checks.Scope) { s.Topology.Inventory.Groups[1].Vars[0].Value = "company.local" },
		want:   []string{"skip dns.mx mail domain", "skip dns.spf mail domain", "skip dns.dmarc mail domain"},
	},
	"mail_domain_below_the_organisation": {
		change: func(s *checks.Scope) { s.Topology.Inventory.Groups[1].Vars[0].Value = "dept.example.com" },
		zones: onOneResolver(healthyZone(map[string]fakedns.Answer{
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

func onOneResolver(z fakedns.Zone) map[string]fakedns.Zone {
	return map[string]fakedns.Zone{"10.0.0.53": z}
}

func healthyScope() checks.Scope {
	return checks.Scope{
		Release:  platform.Newest,
		Settings: checks.Settings{"policy.resolver_time": platform.Duration(10 * time.Second)},
		Vantages: []checks.Vantage{{Node: core, Phase: checks.Preinstall}},
		Topology: platform.Topology{
			Nodes: []platform.Node{
				{
					Name:        core,
					Components:  []platform.Component{platform.ComponentDirectory},
					Address:     netip.MustParseAddr("10.0.0.1"),
					AddressFrom: "ansible_host",
				},
				{Name: mbox, Address: netip.MustParseAddr("10.0.0.7"), AddressFrom: "ansible_host"},
			},
			Inventory: &platform.Inventory{Groups: []platform.InventoryGroup{
				{
					Name: string(platform.ComponentProxy),
					Vars: []platform.InventoryVar{{Key: "webmailHostname", Value: "webmail.example.com"}},
				},
				{
					Name: string(platform.ComponentDirectory),
					Vars: []platform.InventoryVar{{Key: "default_domain", Value: "example.com"}},
				},
			}},
		},
	}
}

func TestScenarios(t *testing.T) {
	for name, test := range scenarios {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			bubble.Run(t, func(t *testing.T) {
				scope := healthyScope()
				scope.Settings["public_address"] = "203.0.113.124"
				if test.change != nil {
					test.change(&scope)
				}

				findings, _ := dns.Module.Judge(scope, checks.NewObservations(observeScenario(t, scope, test)))

				var got []string
				for _, finding := range findings {
					if finding.Status == checks.Fail || finding.Status == checks.Warn {
						remedy := finding.Remedy
						if len(remedy) == 0 {
							remedy = finding.Check.Remedy
						}
						require.Regexp(t, `^# [A-Z].*[.:]\n`, remedy.ForVantage(finding.Vantage).String(),
							finding.Message)
					}

					if finding.Status != checks.Pass {
						got = append(got,
							strings.TrimSpace(fmt.Sprintf("%s %s %s", finding.Status, finding.Check.ID, finding.Target)))
					}
				}

				require.ElementsMatch(t, test.want, got, "%s", checkstest.RenderFindings(findings))
				checkstest.RequireValidFindings(t, dns.Module, findings, nil)
			})
		})
	}
}

// observeScenario runs every probe on the scenario's node and returns the observations.
func observeScenario(t *testing.T, scope checks.Scope, test scenario) []checks.Observation {
	files := map[string]string{"etc/hosts": hostsContent, "etc/resolv.conf": resolvConfContent}
	maps.Copy(files, test.files)

	if test.zones == nil {
		test.zones = onOneResolver(healthyZone(nil))
	}

	host := checks.Host{Files: checkstest.FakeFiles(files), Network: fakeResolvers(t, test.zones)}
	if test.own != "" {
		addresses := xslices.Map(strings.Fields(test.own), netip.MustParsePrefix)
		host.Machine = checkstest.FakeMachine{Links: []checks.Interface{{Name: "eth0", Addresses: addresses}}}
	}

	var observations []checks.Observation
	for _, probe := range dns.Module.Probes() {
		plan, err := probe.Plan(scope, host)
		require.NoError(t, err)

		for _, planned := range plan {
			ctx, cancel := context.WithTimeout(t.Context(), cmp.Or(test.within, 10*time.Second))
			data, err := planned.Observe(ctx, host)
			cancel()
			require.NoError(t, err)

			observations = append(observations, checks.Observation{
				Subject: "dns",
				Kind:    planned.Kind,
				Target:  planned.Target,
				Vantage: scope.Self().Node,
				Data:    data,
			})
		}
	}

	return observations
}

// fakeResolvers returns a network with a fake server for each zone. Any other address does not respond.
func fakeResolvers(t testing.TB, zones map[string]fakedns.Zone) checkstest.FakeNetwork {
	servers := map[string]*fakedns.Server{}

	start := func(name string, zone fakedns.Zone) {
		server, err := fakedns.New(zone)
		require.NoError(t, err)
		servers[name] = server
	}

	for name, zone := range zones {
		start(net.JoinHostPort(name, "53"), zone)
	}

	start("", fakedns.Zone{"*": {Silent: true}})

	return checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
		return pipe.Dialer(func(conn net.Conn) {
			context.AfterFunc(t.Context(), func() { conn.Close() }) // UDP does not tell that the client has gone.
			cmp.Or(servers[address], servers[""]).ServeConn(conn)
		})(ctx, network, address)
	}}
}
