package postgres

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/x/xslices"
)

func readCase(t *testing.T, name string) checkstest.Case {
	t.Helper()
	cases := checkstest.ReadCases(t, Module, "testdata")
	i := slices.IndexFunc(cases, func(testCase checkstest.Case) bool { return testCase.Name == name })
	require.GreaterOrEqual(t, i, 0)
	return cases[i]
}

func TestHangingCommitsAreOneOutage(t *testing.T) {
	testCase := readCase(t, "synchronous-strict-without-standby")

	for isWritesSelected, want := range map[bool]*checks.Check{true: writesCheck, false: replicasCheck} {
		scope := testCase.Scope.WithSelectedChecks(func(id string) bool { return isWritesSelected || id != writesCheck.ID })
		findings, _ := judgePostgres(scope, checks.NewObservations(testCase.Seen))
		findings = append(findings, checks.Finding{Check: writesCheck, Status: checks.Fail, Stopped: true})
		leaveOutageToWritesCheck(scope, findings)

		outages := xslices.Filter(findings, func(f checks.Finding) bool { return f.Stopped && scope.IsSelected(f.Check.ID) })
		require.Len(t, outages, 1)
		assert.Equal(t, want.ID, outages[0].Check.ID)
	}
}
