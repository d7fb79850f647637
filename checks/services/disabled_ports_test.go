package services

import (
	"context"
	"io/fs"
	"net"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/platform"
)

// Nothing listens on this node, so every port fails except those that the test case lists.
func TestPortsThatAreSwitchedOff(t *testing.T) {
	const node = "mail.example.com"
	scope := checkstest.Scope(checkstest.Node(node, "10.0.0.1", platform.ComponentProxy, platform.ComponentMailstore, platform.ComponentMTA))
	for name, c := range map[string]struct {
		change []string
		err    error
		ports  []int
		want   checks.Status
	}{
		"all are on":     {},
		"plain POP3":     {[]string{"Pop3Enabled: TRUE", "Pop3Enabled: FALSE", "Pop3ServerEnabled: TRUE", "Pop3ServerEnabled: FALSE"}, nil, []int{110, 7110}, checks.Skip},
		"the mail proxy": {[]string{"MailEnabled: TRUE", "MailEnabled: FALSE"}, nil, []int{110, 143, 993, 995}, checks.Skip},
		"HTTP":           {[]string{"redirect", "https"}, nil, []int{80}, checks.Skip},
		"the scanner":    {[]string{"zimbraServiceEnabled: antivirus\n", ""}, nil, []int{3310}, checks.Skip},
		"without root":   {nil, fs.ErrPermission, []int{80, 110, 143, 993, 995, 3310, 7110, 7143, 7993, 7995}, checks.Unknown},
	} {
		observations := checkstest.Observe(t, &checks.Module{Name: Module.Name, Checks: []*checks.Check{portsCheck}}, scope, checks.Host{
			Files: checkstest.FakeFiles(map[string]string{"opt/zextras/conf/localconfig.xml": carbonio.LocalConfigXML("zimbra_server_hostname", node)}),
			Zextras: func(context.Context, string, ...string) (string, error) {
				return carbonio.Output("prov/gs-switches", c.change...), c.err
			},
			Network: checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED }},
			Machine: checkstest.FakeMachine{},
		})
		findings, _ := judge(scope, checks.NewObservations(observations))

		want, got := map[string]checks.Status{}, map[string]checks.Status{}
		for _, port := range c.ports {
			want[checks.LocalPortRef(node, port).Target()] = c.want
		}
		for _, f := range findings {
			if f.Check == portsCheck && f.Status != checks.Fail {
				got[f.Target] = f.Status
			}
		}
		assert.Equal(t, want, got, name)
	}
}
