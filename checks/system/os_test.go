package system

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/judge/pernode"
)

func TestContainerWithoutSystemdGetsANote(t *testing.T) {
	docker := map[string]string{".dockerenv": ""}
	fresh := checks.Vantage{Phase: checks.Preinstall}

	for name, test := range map[string]struct {
		files     map[string]string
		node      checks.Vantage
		wantNotes int
	}{
		"without systemd": {docker, fresh, 1},
		"with systemd":    {map[string]string{".dockerenv": "", "run/systemd/system/a.service": ""}, fresh, 0},
		"no container":    {nil, fresh, 0},
		"image":           {docker, checks.Vantage{Phase: checks.Preinstall, IsImage: true}, 0},
		"installed":       {docker, checks.Vantage{Phase: checks.Health}, 0},
	} {
		data, err := observeOS(t.Context(), checks.Host{Files: checkstest.FakeFiles(test.files), Machine: checkstest.FakeMachine{}})
		require.NoError(t, err)

		assert.Len(t, judgeOS(pernode.Result[osData]{Node: test.node, Data: data}).Notes, test.wantNotes, name)
	}
}
