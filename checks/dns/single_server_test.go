package dns_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	mdns "github.com/miekg/dns"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/dns"
	"carbonio-check/fixtures/fakedns"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

const (
	serverName     = "mail.acme.net"
	publicAddress  = "203.0.113.10"
	privateAddress = "10.0.0.11"
)

var (
	publicPTR    = fakedns.ReverseName(publicAddress)
	noSuchRecord = rcode(mdns.RcodeNameError)
)

// A shape is a way in which a single server is connected to the Internet.
type shape struct {
	own  string
	zone fakedns.Zone
}

var (
	behindNAT = shape{own: privateAddress}
	// splitDNS has an internal zone with only the records that the installer needs.
	splitDNS = shape{own: privateAddress, zone: fakedns.Zone{
		serverName:        records("A " + privateAddress),
		"acme.net":        records("MX 10 mail.acme.net."),
		"_dmarc.acme.net": noSuchRecord,
	}}
)

// A serverCase is a single server with systemd-resolved and without an inventory. By default, it is healthy, has a
// public address, and Carbonio is not installed.
type serverCase struct {
	shape
	hostname     string
	hostsAddress string
	moreHosts    string
	moreOwn      string
	resolver     string
	// fallback is a second resolver, which has only the public zone.
	fallback    string
	hasNoStub   bool
	isInstalled bool
	changes     fakedns.Zone
	settings    checks.Settings

	// problems are the findings that are reported as an entry, such as "fail dns.mx acme.net".
	problems []string
	// shows and omits are parts of the messages, remedies, premises and notes.
	shows, omits []string
}

func (c serverCase) observe(t *testing.T) (checks.Scope, []checks.Observation) {
	t.Helper()
	hostname := cmp.Or(c.hostname, serverName)
	own := cmp.Or(c.own, publicAddress)
	inHosts := cmp.Or(c.hostsAddress, own)
	resolver := cmp.Or(c.resolver, "10.0.0.53")

	zone := fakedns.ZoneFromRecords(map[string][]string{
		serverName:        {"A " + publicAddress},
		publicPTR:         {"PTR mail.acme.net."},
		"acme.net":        {"MX 10 mail.acme.net.", `TXT "v=spf1 mx -all"`},
		"_dmarc.acme.net": {dmarcCheck},
		"mx.filter.org":   {"A 192.0.2.77"},
		"repo.zextras.io": {"A 198.51.100.1"},
	})
	public := maps.Clone(zone)
	maps.Copy(zone, c.zone)
	maps.Copy(zone, c.changes)
	stub := maps.Clone(zone)
	stub[hostname] = localAnswer("A " + inHosts)

	hosts := "127.0.0.1 localhost\n" + inHosts + " " + hostname + "\n" + c.moreHosts
	files := map[string]string{"etc/hosts": hosts, "etc/resolv.conf": "nameserver " + resolver + "\n"}
	if c.fallback != "" {
		files["etc/resolv.conf"] += "nameserver " + c.fallback + "\n"
	}
	if !c.hasNoStub {
		files["run/systemd/resolve/resolv.conf"] = files["etc/resolv.conf"]
		files["etc/resolv.conf"] = "nameserver 127.0.0.53\n"
	}

	scope := checks.Scope{
		Release:  platform.Newest,
		Topology: platform.TopologyWithoutInventory(hostname, nil, platform.ParseHosts(hosts)),
		Vantages: []checks.Vantage{{Node: hostname, Phase: checks.Preinstall}},
		Settings: healthyScope().Settings,
	}
	maps.Copy(scope.Settings, c.settings)

	observations := observeScenario(t, scope, scenario{
		zones: map[string]fakedns.Zone{resolver: zone, cmp.Or(c.fallback, "10.0.0.54"): public, "127.0.0.53": stub},
		files: files,
		own:   own + "/24 " + c.moreOwn,
	})
	if c.isInstalled {
		scope.Vantages[0].Phase = checks.Health
	}
	return scope, observations
}

// judgeServer returns the findings after the runner has attributed them to their causes. It leaves out the checks that
// need Carbonio's commands.
func judgeServer(t *testing.T, scope checks.Scope, observations []checks.Observation) []checks.Finding {
	t.Helper()
	suite, err := checks.Assemble(dns.Module)
	require.NoError(t, err)

	findings := runner.Judge(suite, runner.MergedRun{Scope: scope, Observations: observations}).Findings
	return slices.DeleteFunc(findings, func(f checks.Finding) bool { return len(f.Check.Phases) > 0 })
}

func listProblems(findings []checks.Finding) []string {
	var problems []string
	for _, finding := range findings {
		if finding.Status != checks.Pass && finding.Status != checks.Skip {
			problems = append(problems, fmt.Sprintf("%s %s %s", finding.Status, finding.Check.ID, finding.Target))
		}
	}
	return problems
}

// renderWithPremises returns the findings, followed by their distinct premises and notes.
func renderWithPremises(findings []checks.Finding) string {
	var lines []string
	for _, finding := range findings {
		for _, p := range finding.Premises {
			lines = append(lines, fmt.Sprintf("%s=%s from %s, inferred=%t", p.Name, p.Value, p.Origin, p.IsInferred))
		}
		for _, note := range finding.Notes {
			lines = append(lines, "note: "+note)
		}
	}
	return checkstest.RenderFindings(findings) + "\n" + strings.Join(xslices.SortedUnique(lines), "\n")
}

func withAAAA(addresses ...string) fakedns.Zone {
	return fakedns.Zone{"AAAA " + serverName: records(xslices.Map(addresses, func(address string) string { return "AAAA " + address })...)}
}

var serverCases = map[string]serverCase{
	"healthy with a public address": {
		shows: []string{
			"mail domain=acme.net from the hostname, inferred=true",
			"public name=mail.acme.net from the hostname, inferred=true",
			"public address=203.0.113.10 from a network interface, inferred=true",
		},
		omits: []string{"note:"},
	},
	"an MX record waits for the A record": {
		changes:  fakedns.Zone{serverName: noSuchRecord, "acme.net": records(`TXT "v=spf1 mx -all"`)},
		problems: []string{"warn dns.forward mail.acme.net", "fail dns.mx acme.net"},
		shows:    []string{"Publish it only after mail.acme.net has got its A record."},
	},
	"the MX host is an alias": {
		changes:  fakedns.Zone{serverName: records("CNAME vm.hoster.org."), "vm.hoster.org": records("A " + publicAddress)},
		problems: []string{"warn dns.mx acme.net"},
		shows:    []string{"replace the CNAME record of mail.acme.net", "# mail.acme.net. IN A 203.0.113.10"},
		omits:    []string{"IN MX", "not yours"},
	},
	"the MX host is an alias of another machine": {
		changes:  fakedns.Zone{serverName: records("CNAME old.hoster.org."), "old.hoster.org": records("A 192.0.2.1")},
		problems: []string{"fail dns.forward mail.acme.net"},
		omits:    []string{"IN A 192.0.2.1"},
	},
	"the MX host is an alias in another domain": {
		changes: fakedns.Zone{
			"MX acme.net": records("MX 10 in.filter.org."), "in.filter.org": records("CNAME mx.filter.org."),
			"TXT acme.net": records(`TXT "v=spf1 a:mail.acme.net -all"`),
		},
		problems: []string{"warn dns.mx acme.net"},
		shows:    []string{"# in.filter.org. IN A 192.0.2.77", "If in.filter.org is not yours, point the MX record to mx.filter.org"},
	},
	"healthy behind NAT": {
		shape: behindNAT,
		shows: []string{
			"public address=203.0.113.10 from DNS, inferred=true", "note: this server seems to be behind NAT",
			"skip dns.forward [mail.acme.net]", "skip dns.hosts-agree [mail.acme.net]", "skip dns.reverse [mail.acme.net]",
			"pass dns.reverse [203.0.113.10]",
		},
	},
	"an AAAA record of another machine": {
		moreOwn:  "2001:db8::10/64",
		changes:  withAAAA("2001:db8::10", "2001:db8::99"),
		problems: []string{"warn dns.forward AAAA record of mail.acme.net"},
		shows:    []string{"points to 2001:db8::99, which", "want: 2001:db8::10 or no AAAA record"},
	},
	"an AAAA record without IPv6, after the installation": {
		isInstalled: true,
		changes:     withAAAA("2001:db8::99"),
		problems:    []string{"warn dns.forward AAAA record of mail.acme.net"},
	},
	"healthy with several IPv6 addresses": {
		moreOwn: "fd00::1/64 2001:db8::10/64 2001:db8::11/64",
		changes: withAAAA("2001:db8::10", "2001:db8::11"),
		shows:   []string{"pass dns.forward [AAAA record of mail.acme.net]"},
	},
	"healthy with a forwarded IPv6 address": {
		settings: checks.Settings{"mail_addresses": []string{publicAddress, "2001:DB8::99"}, "relay_host": "relay.acme.net"},
		changes:  withAAAA("2001:db8::99"),
	},
	"healthy with DNS64": {
		changes: withAAAA("64:ff9b::c000:201", "2001:db8:64::cb00:710a", "2001:db8:64:cb:0:710a::"),
		omits:   []string{"AAAA"},
	},
	"a local resolver takes an IPv6 address from /etc/hosts": {
		resolver: "127.0.0.1", hasNoStub: true,
		changes: fakedns.Zone{"AAAA " + serverName: localAnswer("AAAA 2001:db8::99")},
	},
	"a web proxy has both kinds of records": {
		changes:  fakedns.Zone{serverName: records("A 192.0.2.1", "A 192.0.2.2", "AAAA 2001:db8::99")},
		problems: []string{"fail dns.forward mail.acme.net"},
	},
	"a web proxy in front of NAT": {
		shape:    behindNAT,
		changes:  fakedns.Zone{serverName: records("A 192.0.2.1", "A 192.0.2.2", "AAAA 2001:db8::99")},
		problems: []string{"fail dns.forward mail.acme.net"},
	},
	"SPF refers to a local answer": {
		resolver: "127.0.0.1", hasNoStub: true,
		changes: fakedns.Zone{"MX acme.net": localAnswer("MX 10 mail.acme.net.")},
		shows:   []string{"skip dns.mx [acme.net]", "skip dns.spf [acme.net]"},
	},
	"a local answer hides no failed lookup of SPF": {
		resolver: "127.0.0.1", hasNoStub: true,
		changes: fakedns.Zone{
			"MX acme.net":  localAnswer("MX 10 mail.acme.net."),
			"TXT acme.net": records(`TXT "v=spf1 include:relay.org mx -all"`),
			"relay.org":    rcode(mdns.RcodeServerFailure),
		},
		problems: []string{"unknown dns.spf acme.net"},
	},
	"healthy behind NAT without systemd-resolved": {shape: behindNAT, hasNoStub: true},
	"healthy behind NAT with a VPN":               {shape: behindNAT, moreOwn: "100.101.1.2/32 172.17.0.1/16"},
	"healthy with split DNS": {
		shape: splitDNS,
		shows: []string{"public DNS was not seen", "set public_address", "skip dns.spf [acme.net]", "skip dns.dmarc [acme.net]"},
		omits: []string{"NAT"},
	},
	"healthy with split DNS and everything stated": {
		shape:    splitDNS,
		settings: checks.Settings{"mail_domain": "ACME.net.", "public_name": "Mail.acme.net", "public_address": publicAddress},
		changes:  fakedns.Zone{"TXT acme.net": records(`TXT "v=spf1 mx -all"`)},
		shows: []string{
			"mail domain=acme.net from the configuration, inferred=false", "pass dns.reverse [203.0.113.10]",
			"public name=mail.acme.net from the configuration", "public address=203.0.113.10 from the configuration",
		},
	},
	"an internal resolver beside a public one": {
		shape: splitDNS, fallback: "10.0.0.54",
		problems: []string{"warn dns.mx acme.net"},
		shows:    []string{"resolvers disagree", "pass dns.spf [acme.net]", "pass dns.dmarc [acme.net]"},
	},
	"a new public address has not reached all resolvers after the installation": {
		shape: behindNAT, isInstalled: true, fallback: "10.0.0.54", changes: fakedns.Zone{serverName: records("A 203.0.113.11")},
		problems: []string{"warn dns.mx acme.net"},
	},
	"two lines to the Internet": {
		shape: behindNAT, settings: checks.Settings{"mail_addresses": []string{publicAddress, "192.0.2.10"}},
		changes: fakedns.Zone{
			serverName: records("A "+publicAddress, "A 192.0.2.10"), fakedns.ReverseName("192.0.2.10"): records("PTR mail.acme.net."),
		},
	},
	"an internal zone without an MX record": {shape: splitDNS, changes: fakedns.Zone{"acme.net": {}}},
	"an internal zone whose MX is the old server": {
		shape:    splitDNS,
		changes:  fakedns.Zone{"acme.net": records("MX 10 old.acme.net."), "old.acme.net": records("A 10.0.0.5")},
		problems: []string{"warn dns.mx acme.net"},
	},
	"a private address in public DNS": {
		shape:    behindNAT,
		resolver: "8.8.8.8", // The fake network answers at this address.
		changes:  fakedns.Zone{serverName: records("A " + privateAddress)},
		problems: []string{"warn dns.mx acme.net"},
		omits:    []string{"internal"},
	},
	"the private interface is in /etc/hosts": {
		moreOwn: privateAddress + "/24", hostsAddress: privateAddress,
		shows: []string{"pass dns.reverse [203.0.113.10]"},
	},
	"a floating address": {
		shape: shape{own: "198.51.100.9"}, settings: checks.Settings{"public_address": publicAddress},
		shows: []string{"pass dns.reverse [203.0.113.10]"},
	},
	"an IPv6 address is stated": {
		shape:    behindNAT,
		settings: checks.Settings{"public_address": "2001:db8::10"},
		changes: fakedns.Zone{
			fakedns.ReverseName("2001:db8::10"): records("PTR mail.acme.net."),
			"TXT acme.net":                      records(`TXT "v=spf1 ip6:2001:db8::10 -all"`),
		},
	},

	"no PTR behind NAT": {
		shape: behindNAT, changes: fakedns.Zone{publicPTR: noSuchRecord},
		problems: []string{"warn dns.reverse 203.0.113.10"},
		shows:    []string{"set the PTR record of 203.0.113.10 to mail.acme.net"},
		omits:    []string{"PTR record of 10.0.0.11"},
	},
	"the provider's PTR behind NAT": {
		shape: behindNAT, changes: fakedns.Zone{publicPTR: records("PTR static-10.provider.org.")},
		problems: []string{"warn dns.reverse 203.0.113.10"},
	},
	"no PTR for the stated address": {
		shape: behindNAT, changes: fakedns.Zone{publicPTR: noSuchRecord}, settings: checks.Settings{"public_address": publicAddress},
		problems: []string{"fail dns.reverse 203.0.113.10"},
	},
	"the provider's PTR for mail_addresses": {
		shape: splitDNS, changes: fakedns.Zone{publicPTR: records("PTR static-10.provider.org.")},
		settings: checks.Settings{"mail_addresses": []string{publicAddress}},
		problems: []string{"fail dns.reverse 203.0.113.10"},
		shows:    []string{"public address=203.0.113.10 from mail_addresses, inferred=false"},
	},
	"mail leaves from another address than it arrives at": {
		shape: behindNAT, settings: checks.Settings{"mail_addresses": []string{"203.0.113.11"}},
		changes: fakedns.Zone{
			publicPTR:                           noSuchRecord,
			fakedns.ReverseName("203.0.113.11"): records("PTR mail.acme.net."),
			"TXT acme.net":                      records(`TXT "v=spf1 ip4:203.0.113.11 -all"`),
		},
	},
	"no PTR on a public address": {changes: fakedns.Zone{publicPTR: noSuchRecord}, problems: []string{"fail dns.reverse mail.acme.net"}},
	"no PTR with a relay host": {
		changes:  fakedns.Zone{publicPTR: noSuchRecord, "TXT acme.net": records(`TXT "v=spf1 ip4:192.0.2.1 -all"`)},
		settings: checks.Settings{"relay_host": "smtp.filter.org"},
		shows:    []string{"through the relay host smtp.filter.org"},
	},
	"no PTR behind NAT after the installation": {
		shape: behindNAT, isInstalled: true, changes: fakedns.Zone{publicPTR: noSuchRecord},
		problems: []string{"warn dns.reverse 203.0.113.10"},
	},
	"no PTR, and the MX has another name": {
		changes: fakedns.Zone{
			publicPTR: noSuchRecord, "MX acme.net": records("MX 10 mx.acme.net."), "mx.acme.net": records("A " + publicAddress),
		},
		problems: []string{"fail dns.reverse mail.acme.net"},
	},

	"the MX has another name, and a backup elsewhere": {
		shape: behindNAT,
		changes: fakedns.Zone{
			"MX acme.net":     records("MX 5 mx.acme.net.", "MX 20 backup.acme.net."),
			"mx.acme.net":     records("A " + publicAddress),
			"backup.acme.net": records("A 192.0.2.78"),
		},
	},
	"the MX points elsewhere": {
		changes:  fakedns.Zone{"acme.net": records("MX 10 mx.filter.org.", `TXT "v=spf1 a:mail.acme.net -all"`)},
		problems: []string{"warn dns.mx acme.net"},
		shows:    []string{"not to this server", "migration", "mail_gateway", "guess", "acme.net. IN MX 10 mail.acme.net."},
	},
	"the MX points elsewhere, and SPF allows the MX hosts": {
		changes: fakedns.Zone{"MX acme.net": records("MX 10 mx.filter.org.")}, problems: []string{"warn dns.mx acme.net"},
	},
	"SPF allows only the gateway": {
		changes:  fakedns.Zone{"MX acme.net": records("MX 10 mx.filter.org.")},
		settings: checks.Settings{"mail_gateway": "mx.filter.org"},
		problems: []string{"warn dns.spf acme.net"},
	},
	"this server is only the backup MX": {
		changes:  fakedns.Zone{"MX acme.net": records("MX 5 mx.filter.org.", "MX 10 mail.acme.net.")},
		problems: []string{"warn dns.mx acme.net"},
	},
	"the MX is the stated gateway": {
		changes:  fakedns.Zone{"acme.net": records("MX 10 mx.filter.org.", `TXT "v=spf1 a:mail.acme.net -all"`)},
		settings: checks.Settings{"mail_gateway": "Filter.org."},
	},
	"the MX is not the stated gateway": {
		changes:  fakedns.Zone{"acme.net": records("MX 10 mx.filter.org.", `TXT "v=spf1 a:mail.acme.net -all"`)},
		settings: checks.Settings{"mail_gateway": "ilter.org"},
		problems: []string{"warn dns.mx acme.net"},
	},
	"the MX points elsewhere after the installation": {
		isInstalled: true, changes: fakedns.Zone{"MX acme.net": records("MX 10 mx.filter.org.")},
		problems: []string{"warn dns.mx acme.net"},
	},
	"the MX points to the gateway after the installation": {
		isInstalled: true, changes: fakedns.Zone{"MX acme.net": records("MX 10 mx.filter.org.")},
		settings: checks.Settings{"mail_gateway": "filter.org"},
		shows:    []string{"pass dns.mx [acme.net]"},
	},
	"the MX points elsewhere after the installation, and the public address is unknown": {
		isInstalled: true, shape: splitDNS, changes: fakedns.Zone{"MX acme.net": records("MX 10 mx.filter.org.")},
		shows: []string{"skip dns.mx [acme.net]"},
	},
	"SPF does not allow this server": {
		shape: behindNAT, changes: fakedns.Zone{"TXT acme.net": records(`TXT "v=spf1 ip4:192.0.2.1 -all"`)},
		problems: []string{"warn dns.spf acme.net"},
		shows:    []string{"ip4:203.0.113.10"},
	},
	"no SPF and DMARC records": {
		changes:  fakedns.Zone{"TXT acme.net": {}, "_dmarc.acme.net": noSuchRecord},
		problems: []string{"warn dns.spf acme.net", "warn dns.dmarc acme.net"},
		shows:    []string{`"v=spf1 mx ip4:203.0.113.10 -all"`, "guess"},
	},

	"the A record is missing": {
		changes:  fakedns.Zone{serverName: noSuchRecord},
		problems: []string{"fail dns.mx acme.net"},
		shows:    []string{"mail.acme.net. IN A 203.0.113.10"},
		omits:    []string{"IN MX", "STOPPED", "Confirm"},
	},
	"the A record is missing without systemd-resolved": {
		hasNoStub: true, changes: fakedns.Zone{serverName: noSuchRecord},
		problems: []string{"fail dns.forward mail.acme.net"},
		shows:    []string{"mail.acme.net. IN A 203.0.113.10"},
	},
	"the A record is missing behind NAT": {
		shape: behindNAT, changes: fakedns.Zone{serverName: noSuchRecord},
		problems: []string{"fail dns.mx acme.net"},
		shows:    []string{"public address"},
		omits:    []string{"IN A 10.0.0.11"},
	},
	"the A record points elsewhere": {
		changes:  fakedns.Zone{serverName: records("A 192.0.2.80")},
		problems: []string{"fail dns.forward mail.acme.net"},
		shows:    []string{"resolves to 192.0.2.80", "mail.acme.net. IN A 203.0.113.10"},
		omits:    []string{"the platform uses", "Do not run"},
	},
	"the A record is not the stated address": {
		shape: behindNAT, changes: fakedns.Zone{serverName: records("A 192.0.2.80")}, settings: checks.Settings{"public_address": publicAddress},
		problems: []string{"fail dns.forward mail.acme.net"},
		shows:    []string{"mail.acme.net. IN A 203.0.113.10"},
	},
	"the A record is behind a web proxy": {
		shape: behindNAT, changes: fakedns.Zone{serverName: records("A 104.21.1.1", "A 172.67.1.1")},
		problems: []string{"fail dns.forward mail.acme.net"},
		shows:    []string{"Cloudflare"},
		omits:    []string{"IN A 10.0.0.11", "note:"},
	},
	"the MX has a typo": {
		changes:  fakedns.Zone{"MX acme.net": records("MX 10 mail.acme.net.acme.net.")},
		problems: []string{"fail dns.mx acme.net"},
		shows:    []string{"acme.net. IN MX 10 mail.acme.net."},
	},
	"only /etc/hosts is wrong behind NAT": {
		shape: behindNAT, hostsAddress: "127.0.1.1", problems: []string{"fail dns.hosts-agree mail.acme.net"},
	},

	"the provider's hostname": {
		hostname: "vm1.provider.org",
		changes:  fakedns.Zone{"vm1.provider.org": records("A " + publicAddress), publicPTR: records("PTR vm1.provider.org."), "provider.org": {}},
		problems: []string{"fail dns.mx provider.org"},
		shows:    []string{"guess", "--domain", "a name in your domain"},
		omits:    []string{"mail.provider.org"},
	},
	"a domain without any mail records gets them in one round": {
		changes:  fakedns.Zone{"acme.net": {}, "_dmarc.acme.net": noSuchRecord},
		problems: []string{"fail dns.mx acme.net"},
		shows:    []string{"guess", "acme.net. IN MX 10 mail.acme.net.", `acme.net. IN TXT "v=spf1`, `_dmarc.acme.net. IN TXT`},
	},
	"the A record is missing behind NAT, and /etc/hosts lacks the address": {
		shape: behindNAT, hostsAddress: "127.0.1.1", changes: fakedns.Zone{serverName: noSuchRecord},
		problems: []string{"fail dns.mx acme.net"},
		shows:    []string{"with this server's public address", "use 10.0.0.11 in that zone", "until mail.acme.net has an A record"},
	},
	"the provider's hostname without an A record": {
		hostname: "vm1.provider.org", changes: fakedns.Zone{publicPTR: records("PTR vm1.provider.org."), "provider.org": {}},
		problems: []string{"fail dns.mx provider.org", "warn dns.forward vm1.provider.org"},
		shows:    []string{"If it is your provider's"},
	},
	"an internal hostname without an internal DNS server": {
		hostname: "mail.acme.lan", shape: behindNAT,
		problems: []string{"warn dns.forward mail.acme.lan"},
		shows:    []string{"unless you have an internal DNS server for acme.lan", "mail.acme.lan. IN A 10.0.0.11"},
	},
	"the provider's hostname after the installation": {
		hostname: "vm1.provider.org", isInstalled: true,
		changes:  fakedns.Zone{"vm1.provider.org": records("A " + publicAddress), publicPTR: records("PTR vm1.provider.org."), "provider.org": {}},
		problems: []string{"fail dns.mx provider.org"},
		shows:    []string{"guess", "--domain"},
		omits:    []string{"a name in your domain"},
	},
	"a hostname in another domain than the stated one": {
		hostname: "srv.hosting.org", shape: behindNAT, settings: checks.Settings{"mail_domain": "acme.net"},
		changes: fakedns.Zone{"srv.hosting.org": records("A " + publicAddress), publicPTR: records("PTR srv.hosting.org.")},
		shows:   []string{"pass dns.mx [acme.net]"},
		omits:   []string{"[hosting.org]"},
	},
	"a hostname in a subdomain": {
		hostname: "mx1.dc.acme.net", changes: fakedns.Zone{"mx1.dc.acme.net": records("A " + publicAddress), "dc.acme.net": {}},
		shows: []string{"mail domain=acme.net from DNS", "pass dns.mx [acme.net]", "skip dns.mx [dc.acme.net]"},
	},
	"a subdomain whose parent's mail goes elsewhere": {
		hostname: "mx1.dc.acme.net",
		changes: fakedns.Zone{
			"mx1.dc.acme.net": records("A " + publicAddress), publicPTR: records("PTR mx1.dc.acme.net."),
			"dc.acme.net": {}, "MX acme.net": records("MX 10 mx.filter.org."),
		},
		problems: []string{"fail dns.mx dc.acme.net"},
	},
	"the domain does not exist": {
		hostname: "mail.acne.net",
		problems: []string{"fail dns.mx acne.net"},
		omits:    []string{" IN ", "set the PTR"},
	},
	"the hostname is the bare domain": {
		hostname: "acme.co.uk", changes: fakedns.Zone{"acme.co.uk": records("A " + publicAddress), publicPTR: records("PTR acme.co.uk.")},
		shows: []string{"skip dns.mx [co.uk]", "--domain", "mail domain= from"},
	},
	"an internal hostname": {
		hostname: "mail.acme.lan", shape: behindNAT, changes: fakedns.Zone{"mail.acme.lan": records("A " + privateAddress)},
		shows: []string{"acme.lan is for internal use only", "--domain"},
	},
	"an internal hostname with a stated domain": {
		hostname: "mail.acme.lan", shape: behindNAT, changes: fakedns.Zone{"mail.acme.lan": records("A " + privateAddress)},
		settings: checks.Settings{"mail_domain": "acme.net"},
		shows:    []string{"skip dns.mx [acme.net]", "whether mail.acme.net leads to this server is unknown"},
	},
	"a short hostname with the provider's PTR": {
		hostname: "ubuntu-fsn1", changes: fakedns.Zone{publicPTR: records("PTR static-10.provider.org.")},
		omits: []string{"to ubuntu-fsn1", "public_name", "--domain"},
	},
	"a short hostname without a PTR": {
		hostname: "ubuntu-fsn1", changes: fakedns.Zone{publicPTR: noSuchRecord},
		problems: []string{"fail dns.reverse ubuntu-fsn1"},
		omits:    []string{"to ubuntu-fsn1"},
	},

	"a neighbour in /etc/hosts switches nothing off": {
		shape: behindNAT, moreHosts: "10.0.0.5 old.acme.net\n",
		changes: fakedns.Zone{
			"old.acme.net": records("A 10.0.0.5"), fakedns.ReverseName("10.0.0.5"): records("PTR old.acme.net."),
			publicPTR: noSuchRecord, "MX acme.net": records("MX 10 mx.filter.org."), "TXT acme.net": records(`TXT "v=spf1 a:mail.acme.net -all"`),
		},
		problems: []string{
			"warn dns.forward mail.acme.net", "warn dns.hosts-agree mail.acme.net", "warn dns.reverse mail.acme.net",
			"warn dns.reverse 203.0.113.10", "warn dns.mx acme.net",
		},
		shows: []string{"--scenario single-server", "public address=203.0.113.10"},
	},
	"a neighbour, and the public address is not known": {
		hostname: "mail.acme.lan", shape: behindNAT, moreHosts: "10.0.0.5 dc.acme.lan\n",
		changes: fakedns.Zone{
			"mail.acme.lan": records("A " + privateAddress), fakedns.ReverseName(privateAddress): records("PTR mail.acme.lan."),
			"dc.acme.lan": records("A 10.0.0.5"), fakedns.ReverseName("10.0.0.5"): records("PTR dc.acme.lan."),
		},
		shows: []string{"note: the PTR record of the public address was not checked"},
	},
	"a neighbour that is not in DNS": {
		hasNoStub: true, moreHosts: "10.0.0.5 old.acme.net\n",
		problems: []string{"unknown dns.forward old.acme.net", "warn dns.reverse old.acme.net"},
		shows:    []string{"-i NAME,NAME"},
	},
	"a node of a stated platform that is not in DNS": {
		hasNoStub: true, moreHosts: "10.0.0.5 mbox1.acme.net\n", settings: checks.Settings{"scenario": "multi-server"},
		problems: []string{"fail dns.forward mbox1.acme.net", "warn dns.reverse mbox1.acme.net"},
		omits:    []string{"--scenario single-server"},
	},
}

func TestSingleServer(t *testing.T) {
	for name, test := range serverCases {
		t.Run(name, func(t *testing.T) {
			scope, observations := test.observe(t)
			findings := judgeServer(t, scope, observations)
			rendered := renderWithPremises(findings)

			assert.ElementsMatch(t, test.problems, listProblems(findings), rendered)
			for _, text := range test.shows {
				assert.Contains(t, rendered, text)
			}
			for _, text := range test.omits {
				assert.NotContains(t, rendered, text)
			}
			assert.LessOrEqual(t, strings.Count(rendered, "note:"), 1, rendered)
		})
	}
}

// Each case gets a healthy neighbour in /etc/hosts, so that the server may be one of two nodes.
func TestAGuessedScenarioNeitherFailsNorHidesAFailure(t *testing.T) {
	for name, test := range serverCases {
		_, domain, hasDomain := strings.Cut(cmp.Or(test.hostname, serverName), ".")
		if test.isInstalled || test.moreHosts != "" || !hasDomain {
			continue
		}

		t.Run(name, func(t *testing.T) {
			neighbour := "old." + domain
			changes := fakedns.Zone{neighbour: records("A 10.0.0.5"), fakedns.ReverseName("10.0.0.5"): records("PTR " + neighbour + ".")}
			maps.Copy(changes, test.changes)
			test.changes, test.moreHosts = changes, "10.0.0.5 "+neighbour+"\n"

			statusesAs := func(scenario checks.Scenario) []checks.Status {
				stated := test
				stated.settings = checks.Settings{"scenario": string(scenario)}
				maps.Copy(stated.settings, test.settings)
				if scenario == checks.SingleServer {
					stated.moreHosts = ""
				}

				scope, observations := stated.observe(t)
				return xslices.Map(judgeServer(t, scope, observations), func(finding checks.Finding) checks.Status { return finding.Status })
			}

			failsAlone := slices.Contains(statusesAs(checks.SingleServer), checks.Fail)
			failsAmongOthers := slices.Contains(statusesAs(checks.MultiServer), checks.Fail)
			guessed := statusesAs("")

			assert.Equal(t, failsAlone && failsAmongOthers, slices.Contains(guessed, checks.Fail))
			if failsAlone != failsAmongOthers {
				assert.Contains(t, guessed, checks.Unknown)
			}
		})
	}
}

func TestProblemsOfAGuessFollowFromAWrongHostname(t *testing.T) {
	for name, test := range serverCases {
		if test.isInstalled || len(test.settings) > 0 || test.moreHosts != "" {
			continue
		}

		scope, observations := test.observe(t)
		findings, _ := checkstest.RunJudge(dns.Module, scope, observations)
		for _, finding := range findings {
			if finding.Status == checks.Fail || finding.Status == checks.Warn {
				assert.Contains(t, finding.Needs, fault.WrongHostname.On(scope.Self().Node).Ref(), "%s: %s", name, finding.Message)
				assert.True(t, finding.Status == checks.Fail || finding.MayBeConsequence, "%s: %s", name, finding.Message)
			}
		}
	}
}

func TestStatementsOfObserveReachTheJudge(t *testing.T) {
	test := serverCases["a hostname in another domain than the stated one"]
	scope, observations := test.observe(t)
	want := renderWithPremises(judgeServer(t, scope, observations))

	delete(scope.Settings, "mail_domain")
	assert.Equal(t, want, renderWithPremises(judgeServer(t, scope, observations)))
	assert.Contains(t, want, "pass dns.mx [acme.net]")
}

func TestRecordsThatWereNotQueriedAreUnknown(t *testing.T) {
	scope, observations := serverCase{shape: splitDNS}.observe(t)
	maps.Copy(scope.Settings, checks.Settings{"mail_domain": "other.org", "public_address": "192.0.2.9"})

	findings := judgeServer(t, scope, observations)
	assert.ElementsMatch(t, []string{
		"unknown dns.mx other.org", "unknown dns.spf other.org", "unknown dns.dmarc other.org", "unknown dns.reverse 192.0.2.9",
	}, listProblems(findings))
	assert.Contains(t, renderWithPremises(findings), "did not query the MX record of other.org")
	assert.NotContains(t, renderWithPremises(findings), "no resolver answered")
}
