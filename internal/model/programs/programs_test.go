package programs

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

func TestEachKeyLeadsToItsProgram(t *testing.T) {
	for i, program := range All {
		assert.Same(t, program, ByUnit(program.UnitFile()))
		assert.Less(t, slices.Index(All, program.Requires), i, "%s comes before what it requires", program.Unit)

		for _, service := range program.ConsulServices {
			assert.Same(t, program, ByConsulService(service))
		}
		for _, name := range program.zmcontrolNames {
			assert.Same(t, program, ByZmcontrolName(name))
		}
		for _, port := range program.Ports {
			assert.Same(t, program, ByPort(platform.Port{Number: port}))
		}
	}
}

func TestCommandFitsTheSystem(t *testing.T) {
	jammy, noble := checks.OS{ID: "ubuntu", Version: "22.04"}, checks.OS{ID: "ubuntu", Version: "24.04"}

	assert.Equal(t, "su - zextras -c 'zmmtactl stop && zmmtactl start'", Postfix.Command(jammy, Restart).String())
	assert.Equal(t, "systemctl restart carbonio-postfix", Postfix.Command(noble, Restart).String())
	assert.Equal(t, "systemctl start service-discover", Consul.Command(jammy, Start).String())
}
