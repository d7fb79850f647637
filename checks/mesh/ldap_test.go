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
	only := &checks.Module{Name: Module.Name, Checks: []*checks.Check{ldapCheck}, Judge: judge}
	for _, c := range []struct {
		in           platform.Component
		unit, listed string
		want         checks.Status
	}{
		{platform.ComponentMTA, "agent", "server", checks.Fail},
		{platform.ComponentMTA, "agent", "agent", checks.Pass},
		{platform.ComponentMesh, "server", "server", checks.Pass},
		{platform.ComponentMesh, "server", "agent", checks.Fail},
		{platform.ComponentMTA, "server", "server", checks.Pass}, // The inventory does not know this server.
	} {
		scope := checkstest.Scope(checkstest.Node("svc1.example.com", "", c.in))
		host := checks.Host{
			Files: checkstest.FakeFiles(map[string]string{
				"lib/systemd/system/service-discover.service": carbonio.Output("service-discoverd/agent-unit", "agent", c.unit),
				"opt/zextras/conf/localconfig.xml":            carbonio.LocalConfigXML("zimbra_server_hostname", "svc1.example.com"),
			}),
			Zextras: checkstest.FakeCommands(map[string]string{"carbonio prov -l gs svc1.example.com zimbraServiceEnabled": carbonio.Output("prov/mesh-" + c.listed)}),
		}

		found, _ := judge(scope, checks.NewObservations(checkstest.Observe(t, only, scope, host)))
		require.Len(t, found, 1, c)
		require.Equal(t, c.want, found[0].Status, c)
	}
}
