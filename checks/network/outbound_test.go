package network

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/mailsetup"
	"carbonio-check/platform"
)

func TestServiceTargets(t *testing.T) {
	require.Equal(t, "repo.zextras.io:443 keyserver.ubuntu.com:443 archive.apache.org:443",
		outboundTargetNames(t, threeNodes()),
		"of this system, this release, these components")
}

// outboundTargetNames returns the names of the outside services that are probed, separated by spaces.
func outboundTargetNames(t *testing.T, scope checks.Scope) string {
	t.Helper()

	targets, err := outboundTargets(scope, checks.Host{})
	require.NoError(t, err)

	var out []string
	for _, target := range targets {
		require.Equal(t, target.Name, target.Address)
		out = append(out, target.Name)
	}

	return strings.Join(out, " ")
}

func TestServicesByReleaseAndSystem(t *testing.T) {
	scope := threeNodes()
	scope.Vantages[0].Release = platform.Release25_6
	scope.Vantages[0].OS.ID = "rocky"
	scope.Topology.Nodes[0].Components = []platform.Component{platform.ComponentZooKeeper}
	require.Equal(t, "repo.zextras.io:443 dl.fedoraproject.org:443 dlcdn.apache.org:443", outboundTargetNames(t, scope))
}

// The judge uses its own policy.outbound. A probed service that is not on that list is ignored, and a listed
// service that was not probed is unknown.
func TestJudgeUsesItsOwnServiceList(t *testing.T) {
	allComponents := []platform.Component{platform.ComponentAny}
	scope := threeNodes()

	outboundSetting.Set(scope.Settings, []Outbound{
		{Host: "mirror.example.com", Port: 443, Components: allComponents, Why: "our mirror"},
		{Host: "mirror.example.com", Port: 443, Components: allComponents, Why: "the same once more"},
		{Host: "10.0.0.99", Port: 3128, Components: allComponents, Why: "the proxy"},
	})

	require.Equal(t, "mirror.example.com:443 10.0.0.99:3128", outboundTargetNames(t, scope))

	observations := []checks.Observation{
		{
			Kind:    "outbound",
			Vantage: "svc1.example.com",
			Target:  checks.Target[json.RawMessage]{Name: "repo.zextras.io:443"},
			Data:    json.RawMessage(`{"state":"silent"}`),
		},
		{
			Kind:    "outbound",
			Vantage: "svc1.example.com",
			Target:  checks.Target[json.RawMessage]{Name: "10.0.0.99:3128"},
			Data:    json.RawMessage(`{"state":"open"}`),
		},
	}

	findings, _ := judge(scope, checks.NewObservations(observations))
	require.Len(t, findings, 2)
	require.Equal(t, checks.Unknown, findings[0].Status)
	require.Equal(t, "mirror.example.com:443", findings[0].Target)
	require.Equal(t, checks.Pass, findings[1].Status)
	require.Equal(t, "10.0.0.99:3128", findings[1].Target)
}

func TestSettings(t *testing.T) {
	_, err := checks.Assemble(Module)
	require.NoError(t, err)
	require.Len(t, Module.Settings, 4)
	require.NoError(t, outboundSetting.Check(outboundSetting.Default))

	every := []platform.Component{platform.ComponentAny}

	tests := map[string]Outbound{
		"not a fully qualified name": {Host: "mirror", Port: 443, Components: every},
		"host \"x;y\"":               {Host: "x;y", Port: 443, Components: every},
		"port 0":                     {Host: "mirror.example.com", Components: every},
		"port 65536":                 {Host: "mirror.example.com", Port: 65536, Components: every},
		"must not be empty":          {Host: "mirror.example.com", Port: 443},
		"component \"mail\"":         {Host: "mirror.example.com", Port: 443, Components: []platform.Component{"mail"}},
		"os is \"debian\"":           {Host: "mirror.example.com", Port: 443, Components: every, OS: "debian"},
	}

	for invalid, outbound := range tests {
		require.ErrorContains(t, outboundSetting.Check([]Outbound{outbound}), invalid)
	}

	for _, value := range []string{"-5", "0", "575", "65536"} {
		_, err := minMTUSetting.Decode(checkstest.StrictDecoder([]byte(value)))
		require.Error(t, err, value)
	}

	_, err = maxRTTSetting.Decode(checkstest.StrictDecoder([]byte(`"-1ms"`)))
	require.Error(t, err)
}

func TestObserveOutbound(t *testing.T) {
	open := checkstest.FakeNetwork{
		LookupFunc: lookupSucceeds,
		DialFunc: func(context.Context, string, string) (net.Conn, error) {
			here, there := net.Pipe()
			there.Close()
			return here, nil
		},
	}

	tests := map[string]struct {
		network     checkstest.FakeNetwork
		environment string
		want        string
	}{
		"open": {
			network:     open,
			environment: "https_proxy=proxy.example.com:3128\n",
			want:        `{"state":"open"}`,
		},
		"no such name": {
			network: checkstest.FakeNetwork{},
			want:    `{"unresolved":"lookup repo.zextras.io: no such host"}`,
		},
		"refused": {
			network: checkstest.FakeNetwork{LookupFunc: lookupSucceeds, DialFunc: dialRefused},
			want:    `{"state":"refused"}`,
		},
		"no name server responds": {
			network: checkstest.FakeNetwork{LookupFunc: func(ctx context.Context, _ string) ([]netip.Addr, error) {
				<-ctx.Done()
				return nil, fmt.Errorf("no name server responds: %w", context.DeadlineExceeded)
			}},
			want: `{"unanswered":true}`,
		},
		"a proxy that does not respond": {
			network:     hangingNetwork(),
			environment: "PATH=/usr/bin\nhttps_proxy=user:secret@proxy.example.com:3128\n",
			want:        `{"state":"silent","proxy":"proxy.example.com:3128 (environment)"}`,
		},
		"no proxy": {
			network:     hangingNetwork(),
			environment: "no_proxy=localhost\n",
			want:        `{"state":"silent"}`,
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			host := checks.Host{Run: printingSettings("", test.environment), Network: test.network}
			data, err := connectToService(contextWithTimeout(t, 20*time.Millisecond), host, "repo.zextras.io:443", tryProxyOfEnvironment)
			require.NoError(t, err)
			require.JSONEq(t, test.want, toJSON(t, data))
		})
	}
}

// Dialling resolves the name again. A DNS timeout at that point is a probe error and not a fault of the service.
func TestObserveOutboundDNSTimeoutWhileDialling(t *testing.T) {
	network := hangingNetwork()

	network.DialFunc = func(context.Context, string, string) (net.Conn, error) {
		return nil, &net.OpError{
			Op:  "dial",
			Net: "tcp",
			Err: &net.DNSError{Err: "i/o timeout", Name: "repo.zextras.io", IsTimeout: true},
		}
	}

	data, err := connectToService(contextWithTimeout(t, time.Minute), checks.Host{Files: checkstest.FakeFiles(nil), Network: network},
		"repo.zextras.io:443", tryNoProxy)
	require.ErrorContains(t, err, "lookup repo.zextras.io: i/o timeout")
	require.Zero(t, data)
}

// Running out of file descriptors is a probe error, and not a fault of the service or of its name.
func TestObserveOutboundLocalFailure(t *testing.T) {
	network := hangingNetwork()
	network.LookupFunc = func(_ context.Context, name string) ([]netip.Addr, error) {
		return nil, os.NewSyscallError("socket", syscall.EMFILE)
	}

	host := checks.Host{Files: checkstest.FakeFiles(nil), Network: network, Machine: checkstest.FakeMachine{}}
	data, err := connectToService(t.Context(), host, "repo.zextras.io:443", tryNoProxy)
	require.ErrorIs(t, err, syscall.EMFILE)
	require.Zero(t, data)

	self, err := observeInterfaces(t.Context(), host, checks.Target[checks.NoParams]{Name: "svc1.example.com"})
	require.ErrorIs(t, err, syscall.EMFILE)
	require.Empty(t, self.LookupError)
}

func TestRelayHostReplacesPort25(t *testing.T) {
	scope := checkstest.Scope(checkstest.Node("mail.example.com", "10.0.0.11", platform.ComponentMTA))
	mailsetup.RelayHost.Set(scope.Settings, "smtp.example.net")
	require.NotContains(t, outboundTargetNames(t, scope), platform.PublicMailExchanger)

	host := checks.Host{
		Files:   checkstest.FakeFiles(nil),
		Run:     printingSettings("", ""),
		Network: checkstest.FakeNetwork{LookupFunc: lookupSucceeds, DialFunc: dialRefused},
	}
	observations := checkstest.Observe(t, &checks.Module{Name: Module.Name, Checks: []*checks.Check{outboundCheck}}, scope, host)
	findings := judgeOutboundServices(scope, scope.Self(), checks.NewObservations(observations))
	require.Contains(t, checkstest.RenderFindings(findings), "skip network.outbound ["+platform.PublicMailExchanger+
		":25] from \"mail.example.com\"\n  mail is sent through the relay host smtp.example.net\n")
}

// The node got its roles only from the settings of the judge, so its probes left out port 25.
func TestServiceThatUnknownRolesLeftOutIsSkipped(t *testing.T) {
	scope := checkstest.Scope(checkstest.Node("mail.example.com", "10.0.0.11", platform.ComponentMTA))
	scope.Vantages[0].Phase = checks.Preinstall
	observations := checks.NewObservations([]checks.Observation{{
		Kind:    outboundProbe.Kind,
		Vantage: "mail.example.com",
		Target:  checks.Target[json.RawMessage]{Name: zextrasRepositoryAddress},
		Data:    json.RawMessage(`{"state": "open"}`),
	}})
	smtp := " network.outbound [" + checks.OutboundSMTPRef().Target() + "]"

	require.Contains(t, checkstest.RenderFindings(judgeOutboundServices(scope, scope.Self(), observations)), "unknown"+smtp)
	checks.ScenarioSetting.Set(scope.Settings, "single-server")
	require.Contains(t, checkstest.RenderFindings(judgeOutboundServices(scope, scope.Self(), observations)), "skip"+smtp)
}

// At a site with a proxy, the key servers only warn, so the fix for port 25 is the only one that is needed.
func TestBlockedPort25StandsApartFromWarnings(t *testing.T) {
	basis := checks.Inferred("a")
	findings := []checks.Finding{outboundCheck.Fail(basis, checks.OutboundSMTPRef().Target(), "blocked")}
	attempts := outboundAttempts{findings[0].Target: {Contact: peer.Contact{State: peer.NoResponse}}}
	for _, server := range keyServers {
		findings = append(findings, outboundCheck.Warn(basis, server, "only through the proxy"))
		attempts[server] = outboundData{Proxy: "proxy:3128", IsOnlyForApt: true}
	}

	node := probingNode{networkDiagnosis: &networkDiagnosis{platformIndex: &platformIndex{}}}
	wayOut := node.examineWayOut(attempts, findings)
	require.Len(t, wayOut.blocked, len(keyServers))
	require.False(t, wayOut.blocksSMTP())
}
