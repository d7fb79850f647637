package precondition

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/stage"
)

// A play or a script must accept the packages that were already there, and refuse the step that has followed since.
func TestInstallationMustNotHaveMovedOn(t *testing.T) {
	for name, test := range map[string]struct {
		node checks.Vantage
		want []checks.Precondition
	}{
		"clean":       {checks.Vantage{Phase: checks.Preinstall, Stage: stage.Clean}, []checks.Precondition{noVersionFile, noDebianPackages}},
		"dpkg killed": {checks.Vantage{Phase: checks.Preinstall, Stage: stage.Unfinished}, []checks.Precondition{noBootstrap}},
		"packages":    {checks.Vantage{Phase: checks.Health, Stage: stage.Unfinished}, []checks.Precondition{noBootstrap}},
		"named":       {checks.Vantage{Phase: checks.Health, Stage: stage.Unfinished, IsNamed: true}, nil},
		"remains":     {checks.Vantage{Phase: checks.Health, Stage: stage.Remains}, []checks.Precondition{noCorePackage}},
		"running":     {checks.Vantage{Phase: checks.Health, Stage: stage.Running}, nil},
	} {
		conditions, _ := NotInstalled(test.node)
		assert.Equal(t, test.want, conditions, name)
	}
}
