package mesh

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/platform"
)

// withEnabledServices returns the host as svc1.example.com, with the values of zimbraServiceEnabled in LDAP.
func withEnabledServices(host checks.Host, services ...string) checks.Host {
	const name = "svc1.example.com"
	return provisioningtest.Serve(host, name, provisioningtest.Directory{
		Servers: map[string]provisioningtest.Values{name: {provisioning.ServiceEnabled: services}},
	})
}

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
			}),
		}
		enabled := map[string][]string{"agent": {"stats"}, "server": {"stats", "service-discover"}}
		host = withEnabledServices(host, enabled[test.ldapRole]...)

		findings, _ := judge(scope, checks.NewObservations(checkstest.Observe(t, module, scope, host)))
		require.Len(t, findings, 1, test)
		require.Equal(t, test.want, findings[0].Status, test)
	}
}
