package services

import (
	"context"
	"io/fs"
	"maps"
	"net"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/platform"
)

// Nothing listens on this node, so every port fails except those that the test case lists.
func TestPortsThatAreSwitchedOff(t *testing.T) {
	const node = "mail.example.com"
	scope := checkstest.Scope(checkstest.Node(node, "10.0.0.1", platform.ComponentProxy, platform.ComponentMailstore,
		platform.ComponentMTA))

	type values = provisioningtest.Values
	off := []string{"FALSE"}

	tests := map[string]struct {
		// server is nil if LDAP cannot be read.
		server values
		ports  []int
		want   checks.Status
	}{
		"all are on": {server: values{provisioning.ReverseProxyMailEnabled: {"TRUE"}, provisioning.ReverseProxyMailMode: {"redirect"}}},
		"plain POP3": {
			server: values{provisioning.ReverseProxyMailPop3Enabled: off, provisioning.Pop3ServerEnabled: off},
			ports:  []int{110, 7110},
			want:   checks.Skip,
		},
		"plain POP3 on another port": {
			server: values{provisioning.ReverseProxyMailPop3Enabled: off, provisioning.Pop3ProxyBindPort: {"1110"}},
			ports:  []int{1110},
			want:   checks.Skip,
		},
		"the mail proxy": {server: values{provisioning.ReverseProxyMailEnabled: off}, ports: []int{110, 143, 993, 995}, want: checks.Skip},
		"HTTP":           {server: values{provisioning.ReverseProxyMailMode: {"https"}}, ports: []int{80}, want: checks.Skip},
		"the scanner":    {server: values{provisioning.ServiceEnabled: {"memcached"}}, ports: []int{3310}, want: checks.Skip},
		"memcached":      {server: values{provisioning.ServiceEnabled: {"antivirus"}}, ports: []int{11211}, want: checks.Skip},
		"without root":   {ports: []int{80, 110, 143, 993, 995, 3310, 7110, 7143, 7993, 7995, 11211}, want: checks.Unknown},
	}

	for name, test := range tests {
		host := checks.Host{
			Files: checkstest.FakeFiles(map[string]string{
				"opt/zextras/conf/localconfig.xml": carbonio.LocalConfigXML("zimbra_server_hostname", node),
				"opt/zextras/common/bin/memcached": "",
			}),
			Zextras: func(context.Context, string, ...string) (string, error) { return "", fs.ErrPermission },
			Network: checkstest.FakeNetwork{
				DialFunc: func(context.Context, string, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED },
			},
			Machine: checkstest.FakeMachine{},
		}
		if test.server != nil {
			server := values{provisioning.ServiceEnabled: {"antivirus", "memcached"}}
			maps.Copy(server, test.server)
			host = provisioningtest.Serve(host, node, provisioningtest.Directory{Servers: map[string]values{node: server}})
		}
		observations := checkstest.Observe(t, &checks.Module{Name: Module.Name, Checks: []*checks.Check{portsCheck}}, scope, host)

		findings, _ := judge(scope, checks.NewObservations(observations))

		want := map[string]checks.Status{}
		got := map[string]checks.Status{}
		for _, port := range test.ports {
			want[checks.LocalPortRef(node, port).Target()] = test.want
		}

		for _, finding := range findings {
			if finding.Check == portsCheck && finding.Status != checks.Fail {
				got[finding.Target] = finding.Status
			}
		}

		assert.Equal(t, want, got, name)
	}
}

func TestProbeConnectsToThePortThatLDAPNames(t *testing.T) {
	var mutex sync.Mutex
	var dialed []string
	host := checks.Host{Files: checkstest.FakeFiles(nil), Machine: checkstest.FakeMachine{}}
	host.Network = checkstest.FakeNetwork{DialFunc: func(_ context.Context, _, address string) (net.Conn, error) {
		mutex.Lock()
		defer mutex.Unlock()
		dialed = append(dialed, address)
		return nil, syscall.ECONNREFUSED
	}}
	host = provisioningtest.Serve(host, "a", provisioningtest.Directory{
		Global: provisioningtest.Values{provisioning.MailSSLProxyPort: {"8443"}, provisioning.MailProxyPort: {"0"}},
	})

	scope := checkstest.Scope(checkstest.Node("a", "10.0.0.1", platform.ComponentProxy))
	checkstest.Observe(t, &checks.Module{Name: Module.Name, Checks: []*checks.Check{portsCheck}}, scope, host)

	assert.Subset(t, dialed, []string{"10.0.0.1:8443", "10.0.0.1:80"})
	assert.NotContains(t, dialed, "10.0.0.1:443")
}
