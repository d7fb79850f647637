package subjects_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/services"
	"carbonio-check/report"
	"carbonio-check/runner"
)

// The test of the units is named after the node while it passes, and after the unit when it fails. CI servers have the
// history of both names, so neither may change.
func TestJUnitNamesOfUnits(t *testing.T) {
	suite := programSuite(t)
	selection, err := runner.Select(suite, []string{"services.units"})
	require.NoError(t, err)

	namePattern := regexp.MustCompile(`name="(services\.units[^"]*)"`)
	namesByCase := map[string][]string{}
	for _, testCase := range checkstest.ReadCases(t, services.Module, testdataDir(services.Module)) {
		judgement := runner.Judge(suite, runner.MergedRun{Asked: selection, Scope: testCase.Scope, Observations: testCase.Seen})
		run := report.RunInfo{Vantages: testCase.Scope.Vantages}

		var junit strings.Builder
		require.NoError(t, report.WriteJUnit(&junit, report.New(run, testCase.Scope.Topology.Nodes, judgement, report.Options{})))
		for _, match := range namePattern.FindAllStringSubmatch(junit.String(), -1) {
			namesByCase[testCase.Name] = append(namesByCase[testCase.Name], match[1])
		}
	}

	assert.Equal(t, []string{"services.units[mbox1.example.com]"}, namesByCase["healthy"])
	assert.Contains(t, namesByCase["database-failed"], "services.units[carbonio-appserver-db on mbox1.example.com]")
	assert.NotContains(t, namesByCase["database-failed"], "services.units[mbox1.example.com]")
}
