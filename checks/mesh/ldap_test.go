package mesh

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/platform"
)

// service-discover starts only if LDAP agrees with the role in its systemd unit.
func TestLDAPMustMatchDaemonRole(t *testing.T) {
	module := &checks.Module{Name: Module.Name, Checks: []*checks.Check{ldapServerEntryCheck}, Judge: judge}

	tests := []struct {
		component          platform.Component
		unitRole, ldapRole string
		want               checks.Status
	}{
		{component: platform.ComponentMTA, unitRole: "agent", ldapRole: "server", want: checks.Fail},
		{component: platform.ComponentMTA, unitRole: "agent", ldapRole: "agent", want: checks.Pass},
		{component: platform.ComponentMesh, unitRole: "server", ldapRole: "server", want: checks.Pass},
		{component: platform.ComponentMesh, unitRole: "server", ldapRole: "agent", want: checks.Fail},
		// The inventory does not know this server.
		{component: platform.ComponentMTA, unitRole: "server", ldapRole: "server", want: checks.Pass},
	}

	for _, test := range tests {
		scope := checkstest.Scope(checkstest.Node("svc1.example.com", "", test.component))

		host := checks.Host{
			Files: checkstest.FakeFiles(map[string]string{
				"lib/systemd/system/service-discover.service": carbonio.Output("service-discoverd/agent-unit", "agent",
					test.unitRole),
				"opt/zextras/conf/localconfig.xml": carbonio.LocalConfigXML("zimbra_server_hostname",
					"svc1.example.com"),
			}),
			Zextras: checkstest.FakeCommands(map[string]string{
				"carbonio prov -l gs svc1.example.com zimbraServiceEnabled": carbonio.Output(
					"prov/mesh-" + test.ldapRole,
				),
			}),
		}

		findings, _ := judge(scope, checks.NewObservations(checkstest.Observe(t, module, scope, host)))
		require.Len(t, findings, 1, test)
		require.Equal(t, test.want, findings[0].Status, test)
	}
}
