package observe

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/kafka"
	"carbonio-check/checks/mesh"
	"carbonio-check/checks/postgres"
	"carbonio-check/checks/zookeeper"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/outages"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

func listAllClusterChecks() []string {
	return outages.ClusterChecks(checkstest.Scope(
		checkstest.Node("svc1", "10.0.0.1", platform.ComponentMesh, platform.ComponentDatabase, platform.ComponentKafka, platform.ComponentZooKeeper),
		checkstest.Node("mbox1", "10.0.0.2", platform.ComponentMailstore)))
}

// The golden file lists the recorded cases of the clusters in which "outages" fails on a member.
func TestOnlyAStoppedOrSplitClusterFailsOutages(t *testing.T) {
	suite := newTestEnv(t).Suite
	selection, err := runner.Select(suite, slices.Concat(outages.Checks(), listAllClusterChecks()))
	require.NoError(t, err)

	var failing strings.Builder
	for _, module := range []*checks.Module{kafka.Module, mesh.Module, postgres.Module, zookeeper.Module} {
		for _, recorded := range checkstest.ReadCases(t, module, "../../../checks/"+module.Name+"/testdata") {
			judgement := runner.Judge(suite, runner.MergedRun{Scope: recorded.Scope, Observations: recorded.Seen, Asked: selection.WithKind(runkind.Outages)})

			problems := xslices.Filter(judgement.Findings, func(finding checks.Finding) bool {
				status := judged.OwnStatus(&finding)
				return outages.IsClusterCheck(finding.Check.ID) && (status == checks.Fail || status == checks.Warn)
			})
			if len(problems) == 0 {
				continue
			}

			i := slices.IndexFunc(problems, func(finding checks.Finding) bool { return finding.Stopped || finding.Marks.Has(mark.SeveralLeaders) })
			if assert.GreaterOrEqual(t, i, 0, "%s: %s", recorded.Name, problems[0].Message) {
				fmt.Fprintf(&failing, "%s %s: %s\n", module.Name, recorded.Name, problems[i].Message)
			}
		}
	}
	checkstest.Golden(t, "testdata/stopped_clusters.golden", failing.String())
}
