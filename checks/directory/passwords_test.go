package directory

import (
	"context"
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/fakeldap"
	"carbonio-check/platform"
)

// In every case the first master is down, so the probe tries the passwords on the second.
func TestPasswords(t *testing.T) {
	for name, c := range map[string]struct {
		node        platform.Component
		certified   string
		noInventory bool
		want        checks.Status
		says        string
	}{
		"old ones that it does not use": {platform.ComponentMailstore, secondMaster, false, checks.Pass, "zimbra_ldap_password"},
		"without an inventory":          {platform.ComponentMailstore, secondMaster, true, checks.Pass, "zimbra_ldap_password"},
		"that of Postfix is old":        {platform.ComponentMTA, secondMaster, false, checks.Fail, "refuses ldap_postfix_password of"},
		"that of nginx is old":          {platform.ComponentProxy, secondMaster, false, checks.Warn, "refuses ldap_nginx_password of"},
		"another server answers":        {platform.ComponentMailstore, "other.example.com", false, checks.Unknown, "could not check"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newTestPlatform(t)
			l.listenAddresses["10.0.0.2:389"] = checkstest.Serve(t, fakeldap.Options{
				TLS:      l.ca.issue(t, time.Now().Add(-time.Hour), time.Now().AddDate(0, 1, 0), c.certified, c.certified),
				Accounts: map[string]string{"uid=zimbra,cn=admins,cn=zimbra": "of-today", "uid=zmamavis,cn=appaccts,cn=zimbra": "of-today"},
			}.ServeConn)
			l.host.Files = checkstest.FakeFiles(map[string]string{"opt/zextras/conf/ca/ca.pem": l.ca.pem, "opt/zextras/conf/localconfig.xml": localConfig(
				"zimbra_ldap_password", "of-today", "ldap_amavis_password", "of-today", "ldap_postfix_password", "of-old", "ldap_nginx_password", "of-old",
				"ldap_master_url", "ldap://"+firstMaster+":389 ldap://"+secondMaster+":389")})
			l.host.Network = checkstest.FakeNetwork{DialFunc: l.host.Network.Dial, LookupFunc: func(_ context.Context, name string) ([]netip.Addr, error) {
				return []netip.Addr{l.scope.Node(name).Address}, nil
			}}
			scope := checkstest.Scope(checkstest.Node("node1.example.com", "10.0.0.9", c.node))
			if !c.noInventory {
				scope.Topology.Nodes = append(scope.Topology.Nodes, l.scope.Topology.Nodes...)
			}
			data := checkstest.Observe(t, &checks.Module{Name: Module.Name, Checks: []*checks.Check{passwordsCheck}}, scope, l.host)
			require.NotContains(t, string(data[0].Data), "of-")
			findings, _ := judgeDirectory(scope, checks.NewObservations(data))
			require.Equal(t, c.want, findings[0].Status)
			require.Contains(t, checkstest.RenderFindings(findings), c.says)
		})
	}
}
