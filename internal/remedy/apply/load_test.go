package apply

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/paste"
	"carbonio-check/internal/model/programs"
	"carbonio-check/platform"
)

var systems = map[string]checks.OS{"zmcontrol": {ID: "ubuntu", Version: "22.04"}, "systemd": {ID: "ubuntu", Version: "24.04"}}

func nodeWith(system checks.OS) Node { return Node{OS: system} }

// The golden files were read against configd.cf and the scripts of carbonio-core-utils, at 3929a9d3.
func TestStepsOfEachSetting(t *testing.T) {
	for manager, system := range systems {
		var steps strings.Builder
		for _, setting := range table {
			remedy := nodeWith(system).Load(setting)
			require.False(t, remedy.IsRefused())
			fmt.Fprintf(&steps, "-- %s --\n%s\n", cmp.Or(setting.name, setting.parameter, "a template"), paste.Unwrap(remedy.String()))
		}
		checkstest.Golden(t, "testdata/"+manager+".golden", steps.String())
	}
}

func TestAnyTwoSettingsReachEachReaderOnce(t *testing.T) {
	for _, system := range systems {
		for _, first := range table {
			for _, second := range table {
				script := strings.Join(strings.Fields(paste.Unwrap(nodeWith(system).Load(first, second)[0].Run)), " ")
				assert.LessOrEqual(t, strings.Count(script, "configrewrite"), 1, script)

				_, afterPostfix, _ := strings.Cut(script, programs.Postfix.Reload.String())
				_, afterNginx, _ := strings.Cut(script, programs.Nginx.Reload.String())
				for _, reader := range first.readers {
					reload := reader.ReloadCommand(system).String()
					assert.Equal(t, 1, strings.Count(script, reload), script)
					assert.NotContains(t, afterNginx, reload)
					if reader != programs.Nginx {
						assert.NotContains(t, afterPostfix, reload)
					}
				}
			}
		}
	}
}

func TestAParameterBringsItsOtherReadersAndPrintsNoSecret(t *testing.T) {
	script := paste.Unwrap(Node{}.Load(PostfixParameters("mynetworks", "smtp_sasl_password_maps", "myorigin")...).String())

	assert.Contains(t, script, "configrewrite amavis antispam opendkim mta")
	assert.Regexp(t, "postconf mynetworks myorigin$", script)
}

func TestOnlySeveralReadingNodesTakeTurns(t *testing.T) {
	scope := checks.Scope{Topology: platform.Topology{Nodes: []platform.Node{
		{Name: "edge1", Components: []platform.Component{platform.ComponentMTA, platform.ComponentProxy}},
		{Name: "edge2", Components: []platform.Component{platform.ComponentMTA}},
	}}}

	assert.Contains(t, On(scope, "edge1").Load(MyNetworks).String(), "one node at a time")
	assert.NotContains(t, On(scope, "edge1").Load(NginxFiles).String(), "one node at a time")
}
