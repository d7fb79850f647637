package directory

import (
	"cmp"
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
	tests := map[string]struct {
		node        platform.Component
		certified   string
		noInventory bool
		masterURL   string
		want        checks.Status
		wantText    string
	}{
		"old ones that it does not use": {
			node:        platform.ComponentMailstore,
			certified:   secondMaster,
			noInventory: false,
			want:        checks.Pass,
			wantText:    "zimbra_ldap_password",
		},
		"without an inventory": {
			node:        platform.ComponentMailstore,
			certified:   secondMaster,
			noInventory: true,
			want:        checks.Pass,
			wantText:    "zimbra_ldap_password",
		},
		"behind HAProxy": {
			node:        platform.ComponentMailstore,
			certified:   secondMaster,
			noInventory: true,
			masterURL:   "ldap://localhost:389",
			want:        checks.Pass,
			wantText:    "zimbra_ldap_password",
		},
		"another server answers behind HAProxy": {
			node:        platform.ComponentMailstore,
			certified:   "other.example.com",
			noInventory: true,
			masterURL:   "ldap://localhost:389",
			want:        checks.Unknown,
			wantText:    "deploy the same certificate on this node and on",
		},
		"that of Postfix is old": {
			node:        platform.ComponentMTA,
			certified:   secondMaster,
			noInventory: false,
			want:        checks.Fail,
			wantText:    "rejects the ldap_postfix_password stored on",
		},
		"that of nginx is old": {
			node:        platform.ComponentProxy,
			certified:   secondMaster,
			noInventory: false,
			want:        checks.Warn,
			wantText:    "rejects the ldap_nginx_password stored on",
		},
		"another server answers": {
			node:        platform.ComponentMailstore,
			certified:   "other.example.com",
			noInventory: false,
			want:        checks.Unknown,
			wantText:    "deploy the same certificate on this node and on",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			env := newTestPlatform(t)

			env.servers["10.0.0.2:389"] = fakeldap.Options{
				TLS: env.ca.issue(t, time.Now().Add(-time.Hour), time.Now().AddDate(0, 1, 0), test.certified,
					test.certified),
				Accounts: map[string]string{
					"uid=zimbra,cn=admins,cn=zimbra":     "of-today",
					"uid=zmamavis,cn=appaccts,cn=zimbra": "of-today",
				},
			}.ServeConn

			env.host.Files = checkstest.FakeFiles(map[string]string{
				"opt/zextras/conf/ca/ca.pem": env.ca.pem,
				"opt/zextras/conf/localconfig.xml": localConfig(
					"zimbra_ldap_password", "of-today", "ldap_amavis_password", "of-today", "ldap_postfix_password",
					"of-old", "ldap_nginx_password", "of-old",
					"ldap_master_url", cmp.Or(test.masterURL, "ldap://"+firstMaster+":389 ldap://"+secondMaster+":389")),
				"etc/haproxy/haproxy.cfg": "server ldap-1 " + firstMaster + ":389\nserver ldap-2 " + secondMaster + ":389 backup\n",
			})

			env.host.Network = checkstest.FakeNetwork{
				DialFunc: env.host.Network.Dial,
				LookupFunc: func(_ context.Context, name string) ([]netip.Addr, error) {
					return []netip.Addr{env.scope.Node(name).Address}, nil
				},
			}

			scope := checkstest.Scope(checkstest.Node("node1.example.com", "10.0.0.9", test.node))
			if !test.noInventory {
				scope.Topology.Nodes = append(scope.Topology.Nodes, env.scope.Topology.Nodes...)
			}

			data := checkstest.Observe(t, &checks.Module{Name: Module.Name, Checks: []*checks.Check{passwordsCheck}},
				scope, env.host)
			require.NotContains(t, string(data[0].Data), "of-")

			findings, _ := judgeDirectory(scope, checks.NewObservations(data))
			require.Equal(t, test.want, findings[0].Status)
			require.Contains(t, checkstest.RenderFindings(findings), test.wantText)
		})
	}
}

func TestRefusedPasswordIsLookedUpWhereItExists(t *testing.T) {
	master := checkstest.Node(firstMaster, "10.0.0.1", platform.ComponentDirectory)
	mailstore := checkstest.Node("mbox1.example.com", "10.0.0.3", platform.ComponentMailstore)
	remedyOn := func(node platform.Node, states []directoryState, nodes ...platform.Node) string {
		target := checks.Target[passwordParams]{Name: node.Name, Ask: passwordParams{Masters: []ldapServer{{Name: firstMaster}}}}
		data := passwordData{Master: firstMaster, Refused: []string{"ldap_postfix_password"}}
		for result := range passwordsProbe.Results(singleObservation(t, passwordsProbe.Kind, target, data, nil)) {
			return judgePasswords(checkstest.Scope(nodes...), result, states).Remedy.String()
		}
		return ""
	}

	singleServer := remedyOn(master, nil, master)
	require.NotContains(t, singleServer, "master")
	require.Contains(t, singleServer, `# su - zextras -c 'zmldappasswd -p "$(zmlocalconfig -s -m nokey ldap_postfix_password)"'`)

	require.Contains(t, remedyOn(master, nil, master, mailstore), lookUpOnOtherNode)
	require.Contains(t, remedyOn(mailstore, nil, master, mailstore), lookUpOnMaster)

	rebuilt := stateWithInventory(t, rebuiltServer(firstMaster), usedMaster(secondMaster, "2", firstMaster))
	require.NotContains(t, remedyOn(mailstore, []directoryState{rebuilt}, master, mailstore), "zmlocalconfig")
}
