package services

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/runner"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }
func TestJudge(t *testing.T)     { checkstest.RunCasesInFull(t, Module) }

// If every mail service of a mailstore is down, the report has one root cause and the services as its consequences.
func TestADeadMailstoreIsOneCause(t *testing.T) {
	suite, err := checks.Assemble(Module)
	require.NoError(t, err)

	matched := 0
	for _, testCase := range checkstest.ReadCases(t, Module, "testdata") {
		if !strings.HasPrefix(testCase.Name, "dead-mailstore") {
			continue
		}

		matched++
		var causes []string
		for _, finding := range runner.Judge(suite, runner.MergedRun{Scope: testCase.Scope, Observations: testCase.Seen}).Findings {
			if finding.Status == checks.Fail {
				causes = append(causes, finding.Check.Ref(finding.Target).String())
			}
		}

		require.Equal(t, []string{"services.units mbox1.example.com"}, causes, testCase.Name)
	}

	require.Equal(t, 4, matched)
}
