package upgrade

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestEveryManualStepHasItsRemedy(t *testing.T) {
	for _, change := range platform.Newest.ChangesSince(platform.Release{}) {
		for _, step := range change.Steps {
			scope := checks.Scope{Topology: platform.Topology{Nodes: []platform.Node{checkstest.Node("n1", "", step.With)}}}

			remedy := manualStepRemedy(step, scope)

			require.Len(t, remedy, 1, step.Name)
			assert.Regexp(t, `^[A-Z].*\.$`, remedy[0].Summary+remedy[0].Advice, step.Name)
			assert.Equal(t, step.Run, remedy[0].Run, step.Name)
		}
	}
}
