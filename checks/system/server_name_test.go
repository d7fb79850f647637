package system

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/platform"
)

func TestHostnameMustBeCarboniosServerName(t *testing.T) {
	const installed, renamed = "mail.example.com", "mx1.example.com"

	tests := map[string]struct {
		node, kernel, fqdn, serverName string
		wantRestore                    bool
	}{
		"unchanged":               {installed, installed, installed, installed, false},
		"in another case":         {installed, installed, installed + ".", "Mail.Example.COM", false},
		"before the bootstrap":    {renamed, renamed, renamed, "localhost", false},
		"without the key":         {renamed, renamed, renamed, "", false},
		"renamed":                 {renamed, renamed, renamed, installed, true},
		"renamed, with inventory": {installed, renamed, renamed, installed, true},
		"only the kernel renamed": {renamed, renamed, installed, installed, true},
		"moved to another domain": {"mail.example.org", "mail", "mail.example.org", installed, true},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			scope := checkstest.Scope(checkstest.Node(test.node, "10.0.0.1", platform.ComponentDirectory))
			host := checks.Host{
				Machine: checkstest.FakeMachine{Name: test.kernel},
				Run:     checkstest.FakeCommands(map[string]string{"hostname -f": test.fqdn + "\n"}),
				Files: checkstest.FakeFiles(map[string]string{
					"etc/hostname":                     test.kernel,
					"opt/zextras/conf/localconfig.xml": carbonio.LocalConfigXML("zimbra_server_hostname", test.serverName),
				}),
			}

			observations := checkstest.Observe(t, &checks.Module{Name: Module.Name, Checks: []*checks.Check{hostnameCheck}}, scope, host)
			findings := pernode.Judge(scope, checks.NewObservations(observations), hostnameCheck, hostnameProbe, judgeHostname)
			rendered := checkstest.RenderFindings(findings)

			if !test.wantRestore {
				require.Equal(t, checks.Pass, findings[0].Status, rendered)
				return
			}
			require.Equal(t, checks.Fail, findings[0].Status, rendered)
			require.Contains(t, rendered, "hostnamectl set-hostname "+installed)
			require.Contains(t, findings[0].Aliases, checks.LDAPReachableRef(test.node))
		})
	}
}
