package access

import (
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/x/xslices"
)

// withDirectory returns the values of a domain with an Active Directory. A change is an attribute and its value.
func withDirectory(urls string, change ...string) ldapValues {
	values := ldapValues{provisioning.AuthMech: {"ad"}, provisioning.AuthLdapURL: strings.Split(urls, "\n")}
	if len(change) > 0 {
		values[provisioning.Attribute(change[0])] = change[1:]
	}
	return values
}

func TestOutsideDirectories(t *testing.T) {
	const up, down = "ldaps://UP.example.com", "ldap://down.example.com:3268"
	type domains = map[string]ldapValues

	for name, test := range map[string]struct {
		domains      domains
		target, want string
	}{
		"reachable":        {domains{"example.com": withDirectory(up)}, "example.com", "pass"},
		"default domain":   {domains{"example.com": withDirectory(down)}, "example.com", "fail broken"},
		"another domain":   {domains{"example.org": withDirectory(down)}, "example.org", "fail degraded"},
		"shared":           {domains{"a.example": withDirectory(down), "example.com": withDirectory(down)}, "example.com", "fail broken"},
		"unknown name":     {domains{"example.com": withDirectory("ldap://dc.invalid")}, "example.com", "fail broken"},
		"two in one value": {domains{"example.com": withDirectory(down + " " + up)}, "example.com", "warn not-seen"},
		"two values":       {domains{"example.com": withDirectory(down + "\n" + up)}, "example.com", "warn not-seen"},
		"leftover URL":     {domains{"example.com": withDirectory(down, "zimbraAuthMech", "zimbra")}, nodeName, "skip"},
		"closed domain":    {domains{"example.org": withDirectory(down, "zimbraDomainStatus", "closed")}, nodeName, "skip"},
		"alias domain":     {domains{"example.org": withDirectory(down, "zimbraDomainType", "alias")}, nodeName, "skip"},
	} {
		t.Run(name, func(t *testing.T) {
			server := newTestServer()
			server.ldap.Domains = test.domains
			server.handlers["up.example.com:636"] = func(conn net.Conn) {
				received, _ := io.ReadAll(conn)
				assert.Empty(t, received)
			}

			finding := server.judge(t, directoryCheck, test.target)
			assert.Equal(t, test.want, summarize(finding, userservice.Webmail))
			assert.Equal(t, test.want, summarize(finding, userservice.MailClients))
		})
	}
}

func TestConnectionsToDirectoriesAreBounded(t *testing.T) {
	server := newTestServer()
	for i := range 300 {
		server.ldap.Domains[fmt.Sprintf("d%d.example", i)] = withDirectory(fmt.Sprintf("ldap://dc.d%d.example ldap://dc.shared", i))
	}
	server.ldap.Domains["example.com"] = withDirectory("ldap://dc.example.com")

	assert.Equal(t, checks.Fail, server.judge(t, directoryCheck, "example.com").Status, "the default domain comes first")

	dialed := xslices.Filter(server.dialed, func(address string) bool { return strings.HasPrefix(address, "dc.") })
	assert.LessOrEqual(t, len(dialed), maxDirectoryServers)
	assert.Len(t, xslices.SortedUnique(dialed), len(dialed))
}
