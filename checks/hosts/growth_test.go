package hosts

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// stockRun returns a run on nodes whose /etc/hosts files lack each other.
func stockRun(nodeCount int) runner.MergedRun {
	var nodes []platform.Node
	for i := range nodeCount {
		nodes = append(nodes, checkstest.Node(fmt.Sprintf("mbox%04d.example.com", i), fmt.Sprintf("10.1.%d.%d", i/250, 1+i%250)))
	}

	run := runner.MergedRun{Scope: checkstest.Scope(nodes...)}
	run.Scope.Vantages = nil
	for _, node := range nodes {
		run.Scope.Vantages = append(run.Scope.Vantages, checks.Vantage{Node: node.Name, Phase: checks.Preinstall})
		run.Observations = append(run.Observations, checks.Observation{
			Subject: Module.Name,
			Kind:    hostsFileProbe.Kind,
			Vantage: node.Name,
			Data:    fmt.Appendf(nil, `{"text":"127.0.0.1 localhost\n127.0.1.1 %s\n"}`, node.Name),
		}, checks.Observation{
			Subject: Module.Name,
			Kind:    hostIdentityProbe.Kind,
			Vantage: node.Name,
			Data:    fmt.Appendf(nil, `{"hostname":%q,"addresses":[%q]}`, node.Name, node.Address),
		})
	}
	return run
}

// judgeMissingLines returns all findings of the run, and the summaries about missing lines among them.
func judgeMissingLines(t *testing.T, run runner.MergedRun) (all, summaries []checks.Finding) {
	t.Helper()
	suite, err := checks.Assemble(Module)
	require.NoError(t, err)

	all = runner.Judge(suite, run).Findings
	summaries = xslices.Filter(all, func(f checks.Finding) bool { return f.Check == nodeEntriesCheck && f.Status == checks.Fail })
	require.Equal(t, len(run.Scope.Vantages), len(summaries), "each file has one problem")
	return all, summaries
}

func TestFindingsOfStockMachinesGrowLinearly(t *testing.T) {
	measure := func(nodeCount int) (findingsPerNode, remedyBytesPerNode float64) {
		all, summaries := judgeMissingLines(t, stockRun(nodeCount))
		assert.Contains(t, summaries[0].Aliases, checks.HostsEntryRef("mbox0007.example.com"), "it explains other failures")

		remedyBytes := 0
		for _, finding := range all {
			remedyBytes += len(finding.Remedy.String())
		}
		return float64(len(all)) / float64(nodeCount), float64(remedyBytes) / float64(nodeCount)
	}

	smallFindings, smallBytes := measure(230)
	largeFindings, largeBytes := measure(300)
	assert.InEpsilon(t, smallFindings, largeFindings, 0.05)
	assert.InEpsilon(t, smallBytes, largeBytes, 0.05)
}

func TestSlowWaiverForOneNodeAppliesOnALargePlatform(t *testing.T) {
	const nodeCount = 230
	run := stockRun(nodeCount)
	var until checks.Date
	require.NoError(t, until.UnmarshalText([]byte("2099-01-01")))
	run.Scope.Settings = checks.Settings{checks.Waivers.Key: []checks.Waiver{
		{Check: nodeEntriesCheck.ID, Target: "mbox0007.example.com", Accept: checks.Fail, Reason: "retired", Until: until},
	}}
	suite, err := checks.Assemble(Module)
	require.NoError(t, err)

	waived := xslices.Filter(runner.Judge(suite, run).Findings, func(f checks.Finding) bool { return f.Waived != nil })
	assert.Equal(t, nodeCount-1, len(waived), "the file of each other node lacks that node")
}

// A report drops the tasks of a step whose commands it had to cut.
func TestReportKeepsTheCommandsForFortyMissingNodes(t *testing.T) {
	_, summaries := judgeMissingLines(t, stockRun(40))

	tasks := 0
	for _, step := range summaries[0].Remedy {
		assert.Equal(t, len(step.Run), len(terminal.SanitizeText(step.Run)))
		tasks += len(step.Automation.Tasks)
	}
	assert.Equal(t, 39, tasks, "the node's own line belongs to hosts.self")
}

func TestAFixThatIsTooLongToPasteKeepsItsTasks(t *testing.T) {
	const nodeCount = 90
	run := stockRun(nodeCount)
	run.Scope.Vantages, run.Observations = run.Scope.Vantages[:1], run.Observations[:2]
	for i := range run.Scope.Topology.Nodes {
		run.Scope.Topology.Nodes[i].AddressFrom = "DNS"
	}

	_, summaries := judgeMissingLines(t, run)
	step := summaries[0].Remedy[0]
	assert.Empty(t, step.Run)
	assert.Contains(t, step.Advice, "+ 10.1.0.2 mbox0001.example.com mbox0001")
	assert.Equal(t, []string{hostsPath}, step.Writes())
	assert.Len(t, step.Automation.Tasks, nodeCount-1)
}

func TestPairsOfNodesAreJudgedOnlyIfSelected(t *testing.T) {
	run := stockRun(3)
	scope := run.Scope.WithSelectedChecks(func(id string) bool { return id == syntaxCheck.ID })

	findings, _ := judge(scope, checks.NewObservations(run.Observations))
	for _, finding := range findings {
		require.NotContains(t, []string{nodeEntriesCheck.ID, crossNodeAgreementCheck.ID}, finding.Check.ID)
	}
}
