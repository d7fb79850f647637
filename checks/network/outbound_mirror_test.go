package network

import (
	"context"
	"fmt"
	"net"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

// The probe connects to the mirror or skips the service, if the node is configured with a mirror or a relay.
func TestOutboundOfAnMTA(t *testing.T) {
	const (
		list, postfix = "etc/apt/sources.list.d/zextras.list", "opt/zextras/common/conf/main.cf"
		own, entry    = "mirror.example.com:80", "deb http://mirror.example.com/zextras/release/ubuntu jammy main\n"
		repo, key     = "repo.zextras.io:443", "keyserver.ubuntu.com:443"
		provider      = platform.PublicMailExchanger + ":25"
	)

	tests := map[string]struct {
		file, text, environment string
		closed, want            []string
	}{
		"port 25 is blocked": {
			file:   postfix,
			text:   "relayhost =\nmyorigin = example.com\n",
			closed: []string{provider},
			want:   []string{"fail " + provider},
		},
		"a proxy takes no mail": {
			file:        postfix,
			environment: "http_proxy=proxy.example.com:3128\nhttps_proxy=proxy.example.com:3128\n",
			closed:      []string{provider},
			want:        []string{"fail " + provider},
		},
		"a relay": {
			file:   postfix,
			text:   "relayhost =\n [relay.example.com]:587\n",
			closed: []string{provider},
			want:   []string{"skip " + provider},
		},
		"a mirror": {
			file:   list,
			text:   entry,
			closed: []string{repo, key},
			want:   []string{"skip " + repo, "skip " + key},
		},
		"a mirror that is down": {
			file:   list,
			text:   entry,
			closed: []string{own},
			want:   []string{"fail " + own, "skip " + repo, "skip " + key},
		},
		"one of two is down": {
			file:   list,
			text:   entry + "deb https://repo.zextras.io/release/ubuntu jammy main\n",
			closed: []string{repo},
			want:   []string{"warn " + repo, "skip " + key},
		},
	}

	for name, test := range tests {
		scope := checkstest.Scope(checkstest.Node("mta1.example.com", "10.0.0.21", platform.ComponentMTA))
		scope.Vantages[0].OS.ID = "ubuntu"

		host := checks.Host{
			Files: checkstest.FakeFiles(map[string]string{test.file: test.text}),
			Run:   printingSettings("", test.environment),
			Network: checkstest.FakeNetwork{
				LookupFunc: lookupSucceeds,
				DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
					if slices.Contains(test.closed, address) {
						return dialRefused(ctx, network, address)
					}
					client, server := net.Pipe()
					return client, server.Close()
				},
			},
		}

		observations := checkstest.Observe(t, &checks.Module{Name: Module.Name, Checks: []*checks.Check{outboundCheck}},
			scope, host)
		var got []string
		for _, finding := range judgeOutboundServices(scope, scope.Self(), checks.NewObservations(observations)) {
			if finding.Status != checks.Pass {
				got = append(got, fmt.Sprintf("%s %s", finding.Status, finding.Target))
			}
		}

		require.Equal(t, test.want, got, name)
	}
}
