package services

import (
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/read/meshdef"
	"carbonio-check/platform"
)

func TestHAProxyIsNeededWhereItIsUsed(t *testing.T) {
	const (
		local         = "ldap://localhost:389"
		remote        = "ldap://svc1.example.com:389"
		toLDAP        = "backend ldap\n  server ldap-1 svc1.example.com:389 check\n"
		toPostgres    = "listen db\n  server svc1 svc1.example.com:5432 check\n"
		disabledState = stoppedUnitState + "\nWantedBy="
	)

	node := func(ldapURL, config, haproxyState, carbonioState string, meshServices ...string) checks.Host {
		var definitions []string
		for _, service := range meshServices {
			definitions = append(definitions, meshdef.Dir+"/"+service+".hcl")
		}

		host := hostWithUnits(definitions,
			carbonio.RunningUnit("haproxy.service", "multi-user.target", haproxyState),
			carbonio.RunningUnit("carbonio-files.service", "multi-user.target", carbonioState),
			carbonio.RunningUnit("service-discover.service", "multi-user.target", carbonioState))
		files := host.Files.(fstest.MapFS)
		files["opt/zextras/conf/localconfig.xml"] = &fstest.MapFile{Data: []byte(carbonio.LocalConfigXML("ldap_url", ldapURL))}
		files["etc/haproxy/haproxy.cfg"] = &fstest.MapFile{Data: []byte(config)}
		return host
	}

	tests := map[string]struct {
		host checks.Host
		want string
	}{
		"running": {node(local, toLDAP, "", ""), `pass .* \(3 units\)`},
		"LDAP goes through it": {
			node(local, toLDAP+toPostgres, stoppedUnitState, ""),
			"fail haproxy on a is stopped, so the node's services cannot reach LDAP",
		},
		"both go through it": {
			node(local, toLDAP+toPostgres, failedUnitState, "", "carbonio-files-db"),
			"fail haproxy on a has failed, so the node's services cannot reach LDAP and PostgreSQL",
		},
		"LDAP needs it although it is disabled": {
			node(local, toLDAP, disabledState, ""),
			"fail haproxy on a is not running and is not enabled at boot, .*",
		},
		"another program may forward PostgreSQL": {node(remote, toPostgres, disabledState, "", "carbonio-files-db"), "pass .*"},
		"nothing uses it":                        {node(remote, toLDAP+toPostgres, stoppedUnitState, ""), `pass .* \(2 units\)`},
		"it serves somebody else":                {node(local, "server web web1:443\n", failedUnitState, ""), "pass .*"},
		"it alone is running": {
			node(local, toLDAP, "", stoppedUnitState),
			`(?s)fail no Carbonio services are running on a \(2 units are down\).*`,
		},
	}

	scope := checkstest.Scope(checkstest.Node("a", "", platform.ComponentFiles))
	for name, test := range tests {
		_, got := runCheck(t, unitsCheck, scope, test.host)
		assert.Regexp(t, "^"+test.want+"$", got, name)
	}
}
