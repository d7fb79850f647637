package runner_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/runner"
	"carbonio-check/subjects"
)

func TestOffPlatformModuleNamesMatchTheModules(t *testing.T) {
	suite, err := subjects.Assemble()
	require.NoError(t, err)

	for _, module := range suite.Modules() {
		assert.Equal(t, module.RunsAnywhere, slices.Contains(runner.OffPlatformModuleNames, module.Name),
			"offPlatformModuleNames in released.go disagrees with RunsAnywhere of %s", module.Name)
	}
}
