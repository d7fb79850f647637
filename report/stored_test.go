package report

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/handmade"
	"carbonio-check/runner"
)

func TestStoredTraitsMatchTheCatalogue(t *testing.T) {
	const hint = "update storedModules or storedChecks in stored.go for %s"

	for _, module := range catalogue().Modules() {
		stored := lookUpStoredModuleTraits(module.Name)
		assert.Equal(t, module.Local, stored.Local, hint, module.Name)
		assert.Equal(t, module.SharedFiles, stored.SharedFiles, hint, module.Name)
		assert.Equal(t, module.ChecksPaths, stored.ChecksPaths, hint, module.Name)
		assert.Equal(t, module.BlamesNoNode, stored.BlamesNoNode, hint, module.Name)
		assert.Equal(t, module.UserNamesTargets, stored.UserNamesTargets, hint, module.Name)

		for _, check := range module.Checks {
			stored := lookUpStoredCheckTraits(check.ID)
			assert.Equal(t, check.Local, stored.Local, hint, check.ID)
			assert.Equal(t, check.FixFirst, stored.FixFirst, hint, check.ID)
			assert.Equal(t, check.Clusters, stored.Clusters, hint, check.ID)
		}
	}
}

func TestLiveResultUsesTheTraitsOfItsModule(t *testing.T) {
	finding := newFinding(checks.Fail, "custom.check", "some target", "broken")

	for _, isLocal := range []bool{true, false} {
		judgement := runner.Judgement{
			Findings: []checks.Finding{finding},
			Modules:  []*checks.Module{{Name: "custom", Local: isLocal}},
		}
		assert.Equal(t, isLocal, New(RunInfo{}, nil, handmade.WithIncidents(judgement), Options{}).Findings[0].isAboutProbingNode())
	}
}

func TestStoredGroupMemberKeepsItsOwnVerdict(t *testing.T) {
	stored, err := Read("file", []byte(`{"schema": "carbonio-check/report/v2", "findings": [{
		"check": "network.ping", "status": "skip", "message": "blocked by network.ping mbox1",
		"evidence": {"fail": "no reply"}, "blocked_by": {"check": "network.ping", "target": "mbox1"}}]}`))
	require.NoError(t, err)

	original := stored.Findings[0].beforeGrouping()
	assert.Equal(t, checks.Fail, original.Status)
	assert.Equal(t, "no reply", original.Message)
}
