package cluster_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/directory"
	"carbonio-check/checks/kafka"
	"carbonio-check/checks/postgres"
	"carbonio-check/checks/zookeeper"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// forEachCaseWithInventory calls test for the recorded cases of all cluster modules that have an inventory.
func forEachCaseWithInventory(t *testing.T, test func(module *checks.Module, recorded checkstest.Case)) {
	for _, module := range []*checks.Module{postgres.Module, kafka.Module, zookeeper.Module, directory.Module} {
		for _, recorded := range checkstest.ReadCases(t, module, filepath.Join("..", module.Name, "testdata")) {
			if recorded.Scope.Topology.Inventory != nil {
				test(module, recorded)
			}
		}
	}
}

// judgeAsDiscovered judges a case as if its nodes had been discovered.
func judgeAsDiscovered(
	module *checks.Module, recorded checkstest.Case, discovery platform.Discovery,
) ([]checks.Finding, []checks.Cluster) {
	discovery.BrokerIDs = recorded.Scope.Topology.BrokerIDs()
	recorded.Scope.Topology.Discovery = &discovery
	recorded.Scope.Topology.Inventory = nil
	return module.Judge(recorded.Scope, checks.NewObservations(recorded.Seen))
}

func TestCompleteDiscoveryEqualsInventory(t *testing.T) {
	complete := platform.Discovery{
		KnownComponents: xslices.Map(platform.Components, func(info platform.ComponentInfo) platform.Component {
			return info.Component
		}),
	}
	summarize := func(finding checks.Finding) string {
		return fmt.Sprint(finding.Status, finding.Check.Ref(finding.Target), finding.Vantage, finding.Stopped, finding.Needs)
	}

	forEachCaseWithInventory(t, func(module *checks.Module, recorded checkstest.Case) {
		want, wantClusters := module.Judge(recorded.Scope, checks.NewObservations(recorded.Seen))
		got, gotClusters := judgeAsDiscovered(module, recorded, complete)

		assert.Equal(t, xslices.Map(want, summarize), xslices.Map(got, summarize), "%s %s", module.Name, recorded.Name)
		assert.Equal(t, wantClusters, gotClusters, "%s %s", module.Name, recorded.Name)
	})
}

func TestPartialDiscoveryLeavesRedundancyUnknown(t *testing.T) {
	partial := platform.Discovery{Gaps: []platform.DiscoveryGap{{Source: platform.DiscoveredInLDAP, Reason: "it is down"}}}

	forEachCaseWithInventory(t, func(module *checks.Module, recorded checkstest.Case) {
		findings, clusters := judgeAsDiscovered(module, recorded, partial)
		assert.Empty(t, clusters, "%s %s", module.Name, recorded.Name)

		for _, finding := range findings {
			// ZooKeeper's checks are skipped without a target on a release that has none.
			if finding.Check.Clusters && finding.Target != "" {
				assert.Equal(t, checks.Unknown, finding.Status, "%s %s", finding.Check.ID, recorded.Name)
			}
		}
	})
}
