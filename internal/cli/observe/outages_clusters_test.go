package observe

import (
	"cmp"
	"fmt"
	"regexp"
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
	"carbonio-check/fixtures/alone"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/fault"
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

			// The cause of another check's failure only takes the place of that failure.
			isCause := map[checks.FindingRef]bool{}
			for _, finding := range judgement.Findings {
				if finding.Cause != nil && judged.OwnStatus(&finding) == checks.Fail && !outages.IsClusterCheck(finding.Check.ID) {
					isCause[*finding.Cause] = true
				}
			}

			problems := xslices.Filter(judgement.Findings, func(finding checks.Finding) bool {
				status := judged.OwnStatus(&finding)
				standsIn := !finding.Stopped && isCause[*cmp.Or(finding.Cause, new(fault.RefOf(&finding)))]
				return outages.IsClusterCheck(finding.Check.ID) && (status == checks.Fail || status == checks.Warn) && !standsIn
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

// In the recorded case, a stopped broker has left replicas out of sync, and the transaction log unwritable.
func TestKafkasPartitionsFailOutagesOnlyIfTheyRefuseWrites(t *testing.T) {
	suite := newTestEnv(t).Suite
	cases := checkstest.ReadCases(t, kafka.Module, "../../../checks/kafka/testdata")
	recorded := cases[slices.IndexFunc(cases, func(c checkstest.Case) bool { return c.Name == "broker_down" })]

	for minISR, want := range map[string]checks.Status{"1": checks.Skip, "2": checks.Fail} {
		observations := xslices.Map(recorded.Seen, func(o checks.Observation) checks.Observation {
			o.Data = regexp.MustCompile(`("min_isr": ?)1`).ReplaceAll(o.Data, []byte("${1}"+minISR))
			return o
		})
		run := alone.Cut(t, suite, runner.MergedRun{Scope: recorded.Scope, Observations: observations}, listAllClusterChecks()...)
		run.Asked = run.Asked.WithKind(runkind.Outages)

		findings := runner.Judge(suite, run).Findings
		i := slices.IndexFunc(findings, func(finding checks.Finding) bool { return finding.Check.ID == "kafka.partitions" })
		require.GreaterOrEqual(t, i, 0)
		assert.Equal(t, want, findings[i].Status, "min.insync.replicas=%s", minISR)
	}
}
