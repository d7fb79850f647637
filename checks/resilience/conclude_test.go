package resilience

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/judge/impact"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// findingOn returns the finding of resilience.tolerance for the target.
func findingOn(t *testing.T, findings []checks.Finding, target string) checks.Finding {
	t.Helper()
	i := slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Target == target })
	require.GreaterOrEqual(t, i, 0, "no finding for %s", target)
	return findings[i]
}

func TestPlaceholderClusters(t *testing.T) {
	scope := checks.Scope{Topology: platform.Topology{Nodes: []platform.Node{
		checkstest.Node(svc1, "", platform.ComponentKafka),
		checkstest.Node(mbox1, "", platform.ComponentMailstore),
	}}}

	tests := map[string]struct {
		findings    []checks.Finding
		wantMembers [][]string
	}{
		"a check with components": {findingsWithStatus(kafkaTolerance, checks.Unknown), [][]string{{svc1}}},
		"a check for all nodes":   {findingsWithStatus(meshTolerance, checks.Fail), [][]string{{svc1, mbox1}}},
		"a skipped check":         {findingsWithStatus(meshTolerance, checks.Skip), nil},
		"not a tolerance check":   {findingsWithStatus(&checks.Check{ID: "hosts.self"}, checks.Fail), nil},
		"one check, twice": {
			slices.Repeat(findingsWithStatus(kafkaTolerance, checks.Unknown), 2),
			[][]string{{svc1}},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			placeholders := placeholdersForMissingClusters(scope, test.findings, nil)
			require.Equal(t, test.wantMembers,
				xslices.Map(placeholders, func(c checks.Cluster) []string { return c.Unseen }))
		})
	}
}

// An unchecked member is explained by its module's failures and by its tolerance check, each named once.
func TestCausesOfUncheckedMembers(t *testing.T) {
	clusters := clustersWithUnobserved("Kafka")
	clusters[1].Able = nil
	clusters[1].Unseen = clusters[1].Members

	brokers := &checks.Check{ID: "kafka.brokers"}

	findings := []checks.Finding{
		{Check: kafkaTolerance, Target: "unknown", Status: checks.Unknown},
		{Check: kafkaTolerance, Target: "passed", Status: checks.Pass},
		{Check: brokers, Target: svc1, Status: checks.Fail},
		{Check: brokers, Target: svc2, Status: checks.Warn},
		{Check: meshTolerance, Target: "mesh", Status: checks.Fail},
	}

	summary := findingOn(t, toleranceFindings(checks.Scope{}, findings, clusters), platformTarget)
	require.Equal(t, []checks.FindingRef{kafkaTolerance.Ref("unknown"), brokers.Ref(svc1)}, summary.Needs)
}

// A stopped service only warns if its module has warnings and no failure from the node that observed the cluster.
func TestStoppedServiceWithMixedFindings(t *testing.T) {
	for failingVantage, want := range map[string]checks.Status{mbox1: checks.Fail, svc1: checks.Warn} {
		findings := append(findingsWithStatus(kafkaTolerance, checks.Warn),
			checks.Finding{Check: kafkaTolerance, Target: "kafka", Vantage: failingVantage, Status: checks.Fail})

		summary := findingOn(t, toleranceFindings(checks.Scope{}, findings, stoppedServiceClusters()), platformTarget)
		require.Equal(t, want, summary.Status, "failure from %s", failingVantage)
	}
}

// The remedy names the failed members and only their modules. It does not depend on the node at risk.
func TestRemedyNamesTheFailedMembers(t *testing.T) {
	clusters := referenceClusters()
	clusters[0].Together = [][]string{{svc1}, {svc2, svc3}}
	clusters[4].Able = []string{svc2}

	findings := toleranceFindings(checks.Scope{}, nil, clusters)
	remedy := findingOn(t, findings, svc1).Remedy.String()
	require.Contains(t, remedy, "from taking over: "+svc1+" (LDAP).")
	require.Equal(t, remedy, findingOn(t, findings, svc2).Remedy.String())
	require.True(t, strings.HasSuffix(remedy, "\ncarbonio-check directory"), remedy)
}

func TestClusterOfTheMaximumSizeIsJudged(t *testing.T) {
	var members []string
	for i := range impact.MaxClusterMembers {
		members = append(members, fmt.Sprint("node", i))
	}

	clusters := []checks.Cluster{{Check: meshTolerance, Service: "mesh", Members: members, Able: members, Needs: 1}}

	require.Equal(t, checks.Pass, findingOn(t, toleranceFindings(checks.Scope{}, nil, clusters), platformTarget).Status)
}

func TestTwoOfThreeNodesWithAComponentRestartTogether(t *testing.T) {
	nodes := []platform.Node{
		checkstest.Node("mta1", "", platform.ComponentMTA),
		checkstest.Node("mta2", "", platform.ComponentMTA),
		checkstest.Node("mta3", "", platform.ComponentMTA),
	}

	rounds := platformState{model: impact.For(checks.Scope{Topology: platform.Topology{Nodes: nodes}}, nil, nil)}.planRestartRounds(nodes)
	require.Equal(t, [][]string{{"mta1", "mta2"}, {"mta3"}}, xslices.Map(rounds, platform.NodeNames))
}

func TestOneUncheckedDependencyMakesTheToleranceUnknown(t *testing.T) {
	node := []string{svc1}
	services := serviceSet{
		{Service: "app", Members: node, Able: node, Needs: 1, Rests: []string{"unchecked", "healthy"}},
		{Service: "unchecked", Members: node, Unseen: node, Needs: 1},
		{Service: "healthy", Members: node, Able: node, Needs: 1},
	}

	require.Equal(t, "app: unknown, because it depends on unchecked, healthy",
		services.describeTolerances(nil)[0].String())
}

// A cluster whose members all work may still have no spare, and then no order of restarts is safe.
func TestNoRestartOrderBesideAFailedTolerance(t *testing.T) {
	scope := checks.Scope{Topology: platform.Topology{Inventory: &platform.Inventory{}}}
	orderBeside := func(status checks.Status) checks.Status {
		findings := concludeResilience(scope, findingsWithStatus(kafkaTolerance, status), referenceClusters())
		return findings[len(findings)-1].Status
	}

	require.Equal(t, checks.Pass, orderBeside(checks.Pass))
	require.Equal(t, checks.Skip, orderBeside(checks.Fail))
}
