package subjects_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/recorded"
)

// The runner relies on what findings declare, so a missing or wrong declaration would change a verdict unnoticed.
func TestSlowFindingsDeclareWhatTheRunnerReads(t *testing.T) {
	suite := programSuite(t)
	for _, module := range suite.Modules() {
		for _, testCase := range recorded.Cases(t, module, testdataDir(module)) {
			for _, finding := range judgeWithRunner(t, suite, module, testCase) {
				assertDeclarations(t, testCase, finding)
			}
		}
	}
}

func assertDeclarations(t *testing.T, testCase checkstest.Case, finding checks.Finding) {
	ref := finding.Check.Ref(finding.Target)

	isDisk := func(cause checks.FindingRef) bool { return cause.Check() == checks.StorageSpaceID }
	if finding.Status == checks.Warn && slices.ContainsFunc(finding.Needs, isDisk) {
		assert.True(t, finding.MayBeConsequence, "%s: a full disk cannot explain the warning %s", testCase.Name, ref)
	}

	// A maintenance window covers the findings whose target names its node, in every release.
	isProblem := finding.Status != checks.Pass && finding.Status != checks.Skip || finding.Original != nil
	for _, node := range testCase.Scope.Topology.Nodes {
		if isProblem && finding.Peer == "" && node.Name != finding.Vantage {
			assert.Equal(t, ref.IsAboutNode(node.Name), finding.Node == node.Name,
				"%s: %s has the node %q", testCase.Name, ref, finding.Node)
		}
	}
}
