package groupnames

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/platform"
)

func TestFindLookalikes(t *testing.T) {
	for groups, want := range map[string]map[string]string{
		"applicationServer":                  {"applicationServers": "applicationServer"},
		"aplicationServers":                  {"applicationServers": "aplicationServers"},
		"mtaServres kakfa":                   {"mtaServers": "mtaServres", "kafka": "kakfa"},
		"mailstores mailstore":               {"applicationServers": "mailstores"},
		"MTA proxy":                          {"mtaServers": "MTA", "proxyServers": "proxy"},
		"ldap_servers dbServers":             {"masterDirectoryServers": "ldap_servers", "postgresServers": "dbServers"},
		"applicationServers mailstore":       {},
		"mtaServers mtaServer":               {},
		"webservers dnsServers ntpservers":   {},
		"loadbalancers backup servers linux": {},
	} {
		text := "[" + strings.ReplaceAll(groups, " ", "]\n[") + "]\nsrv1.example.com\n"
		inventory, err := platform.ParseInventory("inventory", strings.NewReader(text))
		require.NoError(t, err)

		assert.Equal(t, want, FindLookalikes(inventory), groups)
	}
}
