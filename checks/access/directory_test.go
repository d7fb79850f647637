package access

import (
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

func domainWithDirectory(domain, urls string, replacements ...string) string {
	return carbonio.Output("prov/domain-outside-logins", append([]string{"DOMAIN", domain, "URLS", urls}, replacements...)...)
}

func TestOutsideDirectories(t *testing.T) {
	const up, down = "ldaps://UP.example.com", "ldap://down.example.com:3268"

	for name, test := range map[string]struct{ domains, target, want string }{
		"reachable":        {domainWithDirectory("example.com", up), "example.com", "pass"},
		"default domain":   {domainWithDirectory("example.com", down), "example.com", "fail broken"},
		"another domain":   {domainWithDirectory("example.org", down), "example.org", "fail degraded"},
		"shared":           {domainWithDirectory("a.example", down) + domainWithDirectory("example.com", down), "example.com", "fail broken"},
		"unknown name":     {domainWithDirectory("example.com", "ldap://dc.invalid"), "example.com", "fail broken"},
		"two in one value": {domainWithDirectory("example.com", down+" "+up), "example.com", "warn degraded"},
		"two values":       {domainWithDirectory("example.com", down+"\nzimbraAuthLdapURL: "+up), "example.com", "warn degraded"},
		"leftover URL":     {domainWithDirectory("example.com", down, "Mech: ad", "Mech: zimbra"), nodeName, "skip"},
		"closed domain":    {domainWithDirectory("example.org", down, "active", "closed"), nodeName, "skip"},
		"alias domain":     {domainWithDirectory("example.org", down, "local", "alias"), nodeName, "skip"},
	} {
		t.Run(name, func(t *testing.T) {
			server := newTestServer()
			server.commands[listDomainsCommand] = test.domains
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
		server.commands[listDomainsCommand] += domainWithDirectory(fmt.Sprintf("d%d.example", i), fmt.Sprintf("ldap://dc.d%d.example ldap://dc.shared", i))
	}
	server.commands[listDomainsCommand] += domainWithDirectory("example.com", "ldap://dc.example.com")

	assert.Equal(t, checks.Fail, server.judge(t, directoryCheck, "example.com").Status, "the default domain comes first")

	dialed := xslices.Filter(server.dialed, func(address string) bool { return strings.HasPrefix(address, "dc.") })
	assert.LessOrEqual(t, len(dialed), maxDirectoryServers)
	assert.Len(t, xslices.SortedUnique(dialed), len(dialed))
}
