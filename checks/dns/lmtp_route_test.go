package dns_test

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/dns"
	"carbonio-check/fixtures/fakedns"
	"carbonio-check/platform"
)

func TestSingleServerBehindNAT(t *testing.T) {
	const (
		name, private, public = "mail.example.com", "10.0.0.11", "192.0.2.11"

		// These are the statuses of dns.forward, dns.hosts-agree and dns.reverse.
		healthy, broken = "skip skip skip", "fail skip skip"
	)

	tests := map[string]struct {
		lookup, dnsSupport string // lookup is "" if postconf cannot run.
		usesStub           bool
		phase              checks.Phase
		responding         []string
		want               string
	}{
		"native lookups":                   {lookup: "native", responding: []string{private}, want: healthy},
		"DNS lookups":                      {lookup: "dns", responding: []string{private}, want: broken},
		"DNS comes first in any order":     {lookup: "native, dns", responding: []string{private}, want: broken},
		"DNS is disabled":                  {lookup: "dns", dnsSupport: "disabled", responding: []string{private}, want: healthy},
		"the router forwards from inside":  {lookup: "dns", responding: []string{private, public}, want: healthy},
		"systemd-resolved reads the hosts": {lookup: "dns", usesStub: true, responding: []string{private}, want: healthy},
		"the mailstore is stopped":         {lookup: "dns", want: healthy},
		"the setting cannot be read":       {responding: []string{private}, want: healthy},
		"before the installation":          {phase: checks.Preinstall, want: healthy},
	}

	for title, test := range tests {
		t.Run(title, func(t *testing.T) {
			node := checkstest.Node(name, private, platform.ComponentMTA, platform.ComponentMailstore)
			node.AddressFrom = "/etc/hosts"
			scope := checkstest.Scope(node)
			scope.Vantages = []checks.Vantage{{Node: name, Phase: cmp.Or(test.phase, checks.Health)}}

			files := map[string]string{"etc/hosts": private + " " + name + "\n", "etc/resolv.conf": "nameserver 10.0.0.53\n"}
			if test.usesStub {
				files["run/systemd/resolve/resolv.conf"] = files["etc/resolv.conf"]
				files["etc/resolv.conf"] = "nameserver 127.0.0.53\n"
			}

			commands := map[string]string{}
			if test.lookup != "" {
				commands["/opt/zextras/common/sbin/postconf -x lmtp_host_lookup lmtp_dns_support_level disable_dns_lookups"] = fmt.Sprintf(
					"lmtp_host_lookup = %s\nlmtp_dns_support_level = %s\ndisable_dns_lookups = no\n", test.lookup, test.dnsSupport)
			}

			resolvers := fakeResolvers(t, map[string]fakedns.Zone{
				"10.0.0.53":  {name: records("A " + public)},
				"127.0.0.53": {name: localAnswer("A " + private)},
			})
			mailstore := checkstest.Serve(t, func(conn net.Conn) { fmt.Fprint(conn, "220 LMTP\r\n") })
			network := checkstest.FakeNetwork{
				DialFunc: func(ctx context.Context, protocol, address string) (net.Conn, error) {
					ip, isLMTP := strings.CutSuffix(address, ":7025")
					if !isLMTP {
						return resolvers.Dial(ctx, protocol, address)
					}
					if !slices.Contains(test.responding, ip) {
						return nil, syscall.ECONNREFUSED
					}
					return (&net.Dialer{}).DialContext(ctx, protocol, mailstore)
				},
				LookupFunc: func(context.Context, string) ([]netip.Addr, error) { return []netip.Addr{node.Address}, nil },
			}

			findings, _ := checkstest.RunJudge(dns.Module, scope, checkstest.Observe(t, dns.Module, scope, checks.Host{
				Files:   checkstest.FakeFiles(files),
				Zextras: checkstest.FakeCommands(commands),
				Network: network,
				Machine: checkstest.FakeMachine{Links: []checks.Interface{{Addresses: []netip.Prefix{netip.PrefixFrom(node.Address, 24)}}}},
			}))

			status := map[string]checks.Status{}
			for _, finding := range findings {
				if finding.Target == name {
					status[finding.Check.ID] = finding.Status
				}
			}
			assert.Equal(t, test.want, fmt.Sprint(status["dns.forward"], " ", status["dns.hosts-agree"], " ", status["dns.reverse"]))
		})
	}
}
