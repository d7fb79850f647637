package directory

import (
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/fakeldap"
	"carbonio-check/fixtures/pipe"
	"carbonio-check/internal/probe/ldapclient"
)

// The keys, paths and the account are those of package/carbonio-user-management-ldap-credentials in
// zextras/carbonio-user-management.
func TestUserManagementPassword(t *testing.T) {
	const account = "uid=carbonio-user-management,cn=appaccts,cn=zimbra"

	tests := map[string]struct {
		isOlderRelease bool
		stored         string
		consulOwner    string
		want           checks.Status
		wantText       string
		wantRequests   bool
	}{
		"current":       {stored: "of-today", want: checks.Pass, wantText: "management/ldap-password", wantRequests: true},
		"outdated":      {stored: "of-old", want: checks.Fail, wantText: "ldap-credentials", wantRequests: true},
		"not set up":    {want: checks.Pass, wantText: "the one in Consul could not be read", wantRequests: true},
		"older release": {isOlderRelease: true, stored: "of-old", want: checks.Pass},
		"another user has Consul's port": {
			stored: "of-old", consulOwner: "nobody", want: checks.Pass, wantText: "not tried",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var gotRequest atomic.Bool
			consul := pipe.HTTPServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				gotRequest.Store(true)
				value := map[string]string{
					"/v1/kv/carbonio-user-management/ldap-username?raw": account,
					"/v1/kv/carbonio-user-management/ldap-password?raw": test.stored,
				}[r.URL.RequestURI()]
				if value == "" || r.Header.Get("X-Consul-Token") != "of-the-service" {
					w.WriteHeader(http.StatusNotFound)
					return
				}
				_, _ = io.WriteString(w, value)
			}))

			env := newTestPlatform(t)
			env.servers["127.0.0.1:8500"] = consul
			env.servers["10.0.0.1:389"] = fakeldap.Options{
				TLS:      env.certificateFor(t, firstMaster),
				Accounts: map[string]string{ldapclient.AdminDN: "of-today", account: "of-today"},
			}.ServeConn
			env.setLocalConfig("zimbra_ldap_password", "of-today")
			env.writeFile("/etc/carbonio/user-management/service-discover/token", "of-the-service\n")
			if !test.isOlderRelease {
				env.writeFile("/usr/libexec/carbonio-user-management/ldap-credentials", "")
			}
			if test.consulOwner != "" {
				env.host.Owner = func(net.Conn) (string, error) { return test.consulOwner, nil }
			}

			data := checkstest.Observe(t, &checks.Module{Name: Module.Name, Checks: []*checks.Check{passwordsCheck}},
				env.scope, env.host)
			require.NotContains(t, string(data[0].Data), "of-")
			require.Equal(t, test.wantRequests, gotRequest.Load())

			findings, _ := judgeDirectory(env.scope, checks.NewObservations(data))
			require.Equal(t, test.want, findings[0].Status)
			require.Contains(t, checkstest.RenderFindings(findings), test.wantText)
		})
	}
}
