package system

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/stage"
	"carbonio-check/platform"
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

func TestMachineThatIsNoCandidate(t *testing.T) {
	debian, ubuntu := checks.OS{ID: "debian", Version: "12"}, checks.OS{ID: "ubuntu", Version: "24.04"}
	container := osData{IsContainerWithoutSystemd: true}
	listed := checks.Scope{Topology: platform.Topology{HostList: &platform.Inventory{}}}

	for name, test := range map[string]struct {
		result pernode.Result[osData]
		want   bool
	}{
		"Debian":           {pernode.Result[osData]{Node: checks.Vantage{OS: debian}}, true},
		"Ubuntu in Docker": {pernode.Result[osData]{Node: checks.Vantage{OS: ubuntu}, Data: container}, true},
		"Ubuntu":           {pernode.Result[osData]{Node: checks.Vantage{OS: ubuntu}}, false},
		"old RHEL":         {pernode.Result[osData]{Node: checks.Vantage{OS: checks.OS{ID: "rhel", Version: "7.9"}}}, false},
		"unknown system":   {pernode.Result[osData]{}, false},
		"installed":        {pernode.Result[osData]{Node: checks.Vantage{OS: debian, Phase: checks.Health}}, false},
		"unfinished":       {pernode.Result[osData]{Node: checks.Vantage{OS: debian, Stage: stage.Unfinished}}, false},
		"image":            {pernode.Result[osData]{Node: checks.Vantage{OS: debian, IsImage: true}}, false},
		"listed":           {pernode.Result[osData]{Node: checks.Vantage{OS: debian}, Scope: listed}, false},
	} {
		assert.Equal(t, test.want, judgeOS(test.result).Marks.Has(mark.NoCandidate), name)
	}
}
