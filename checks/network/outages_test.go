package network

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// findOutages judges a case in which each of the given nodes, and no other, is a mailstore.
// It returns the targets of the outages.
func findOutages(t *testing.T, caseName string, phase checks.Phase, isMailstore func(node string) bool) []string {
	t.Helper()
	recorded := checkstest.ReadCase(t, Module, caseName)
	scope := recorded.Scope
	scope.Topology.Inventory = &platform.Inventory{}
	for i := range scope.Vantages {
		scope.Vantages[i].Phase = phase
	}
	for i, node := range scope.Topology.Nodes {
		scope.Topology.Nodes[i].Components = nil
		if isMailstore(node.Name) {
			scope.Topology.Nodes[i].Components = []platform.Component{platform.ComponentMailstore}
		}
	}

	findings, _ := checkstest.RunJudge(Module, scope, recorded.Seen)
	outages := xslices.Filter(findings, func(finding checks.Finding) bool { return finding.Stopped && finding.Waivable })
	return xslices.SortedUnique(xslices.Map(outages, func(finding checks.Finding) string { return finding.Target }))
}

func TestLosingTheOnlyMailstoreIsAnOutage(t *testing.T) {
	const dead = "svc2.example.com"
	isDead := func(node string) bool { return node == dead }

	assert.Equal(t, []string{dead}, findOutages(t, "dead-node", checks.Health, isDead))
	assert.Empty(t, findOutages(t, "dead-node", checks.Preinstall, isDead), "before the installation")
	assert.Empty(t, findOutages(t, "dead-node", checks.Health, func(string) bool { return true }), "one of several")
	assert.Empty(t, findOutages(t, "node-alone", checks.Health, isDead), "seen from a node that reaches nobody")
}
