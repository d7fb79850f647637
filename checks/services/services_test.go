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
func TestJudge(t *testing.T)     { checkstest.RunCases(t, Module) }

// If every mail service of a mailstore is down, the report has one root cause and the services as its consequences.
func TestADeadMailstoreIsOneCause(t *testing.T) {
	suite, err := checks.Assemble(Module)
	require.NoError(t, err)
	found := 0
	for _, c := range checkstest.ReadCases(t, Module, "testdata") {
		if !strings.HasPrefix(c.Name, "dead-mailstore") {
			continue
		}
		found++
		var causes []string
		for _, f := range runner.Judge(suite, runner.MergedRun{Scope: c.Scope, Observations: c.Seen}).Findings {
			if f.Status == checks.Fail {
				causes = append(causes, f.Check.Ref(f.Target).String())
			}
		}
		require.Equal(t, []string{"services.units mbox1.example.com"}, causes, c.Name)
	}
	require.Equal(t, 4, found)
}
