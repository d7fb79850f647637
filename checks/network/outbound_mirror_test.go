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
	for name, c := range map[string]struct {
		file, text   string
		closed, want []string
	}{
		"port 25 is blocked":    {postfix, "relayhost =\nmyorigin = example.com\n", []string{provider}, []string{"fail " + provider}},
		"a proxy takes no mail": {"etc/environment", "https_proxy=proxy.example.com:3128\n", []string{provider}, []string{"fail " + provider}},
		"a relay":               {postfix, "relayhost =\n [relay.example.com]:587\n", []string{provider}, []string{"skip " + provider}},
		"a mirror":              {list, entry, []string{repo, key}, []string{"skip " + repo, "skip " + key}},
		"a mirror that is down": {list, entry, []string{own}, []string{"fail " + own, "skip " + repo, "skip " + key}},
		"one of two is down":    {list, entry + "deb https://repo.zextras.io/release/ubuntu jammy main\n", []string{repo}, []string{"warn " + repo, "skip " + key}},
	} {
		scope := checkstest.Scope(checkstest.Node("mta1.example.com", "10.0.0.21", platform.ComponentMTA))
		scope.Vantages[0].OS.ID = "ubuntu"
		host := checks.Host{Files: checkstest.FakeFiles(map[string]string{c.file: c.text}), Network: checkstest.FakeNetwork{
			LookupFunc: lookupSucceeds,
			DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
				if slices.Contains(c.closed, address) {
					return dialRefused(ctx, network, address)
				}
				here, there := net.Pipe()
				return here, there.Close()
			},
		}}
		observations := checkstest.Observe(t, &checks.Module{Name: Module.Name, Checks: []*checks.Check{outboundCheck}}, scope, host)
		var got []string
		for _, f := range judgeOutboundServices(scope, scope.Self(), checks.NewObservations(observations)) {
			if f.Status != checks.Pass {
				got = append(got, fmt.Sprintf("%s %s", f.Status, f.Target))
			}
		}
		require.Equal(t, c.want, got, name)
	}
}
