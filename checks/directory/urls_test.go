package directory

import (
	"net/netip"
	"testing"

	"github.com/stretchr/testify/assert"
)

func typedServer(name, address string, port uint16, providers ...string) *serverState {
	server := &serverState{Name: name, Address: netip.MustParseAddr(address), Port: port, Config: &replicationConfig{}}
	for _, provider := range providers {
		server.Config.Agreements = append(server.Config.Agreements, syncAgreement{Provider: provider})
	}
	return server
}

func TestServerAtURL(t *testing.T) {
	for name, test := range map[string]struct {
		members []*serverState
		// want maps URLs to the names of their servers.
		want map[string]string
	}{
		"forwarded ports": {
			members: []*serverState{
				typedServer("a", "10.0.0.1", 1389, "ldap://a", "ldap://b"),
				typedServer("b", "10.0.0.2", 2389, "ldap://a", "ldap://b"),
			},
			want: map[string]string{"ldap://a": "a", "ldap://b:389/": "b"},
		},
		"providers with LDAPS": {
			members: []*serverState{typedServer("a", "10.0.0.1", 389, "ldaps://b"), typedServer("b", "10.0.0.2", 389, "ldap://a", "ldaps://a")},
			want:    map[string]string{"ldaps://a": "a", "ldaps://b:636": "b"},
		},
		"one host": {
			members: []*serverState{typedServer("a:389", "10.0.0.1", 389), typedServer("a:390", "10.0.0.1", 390)},
			want:    map[string]string{"ldap://A.": "a:389", "ldap://10.0.0.1:390": "a:390", "ldap://a:391": "", "ldaps://a": "", "ldap://b:390": ""},
		},
		"one host under two names": {
			members: []*serverState{typedServer("::1", "::1", 389), typedServer("localhost", "::1", 390)},
			want:    map[string]string{"ldap://localhost": "::1", "ldap://[::1]:390": "localhost"},
		},
		"a provider on the same host that was not typed": {
			members: []*serverState{typedServer("a", "10.0.0.1", 389, "ldap://a:390")},
			want:    map[string]string{"ldap://a": "a", "ldap://a:390": ""},
		},
		"two providers on another host, of which one was typed": {
			members: []*serverState{typedServer("a", "10.0.0.1", 389), typedServer("b", "10.0.0.2", 389, "ldap://a", "ldap://a:390")},
			want:    map[string]string{"ldap://a": "a", "ldap://a:390": ""},
		},
	} {
		snapshot := directorySnapshot{Members: test.members}
		snapshot.findSharedHosts()

		for ldapURL, want := range test.want {
			var got string
			if server := snapshot.serverAtURL(ldapURL); server != nil {
				got = server.Name
			}
			assert.Equal(t, want, got, "%s: %s", name, ldapURL)
		}
	}
}
