package postgres

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

// Root can paste every remedy on either system, without editing it.
func TestRemediesFitTheSystem(t *testing.T) {
	var remedies []checks.Remedy
	for _, check := range allChecks {
		remedies = append(remedies, check.Remedy)
		assert.NotRegexp(t, `(?m)^psql`, check.Manual)
	}
	for _, recorded := range checkstest.ReadCases(t, Module, "testdata") {
		findings, _ := judgePostgres(recorded.Scope, checks.NewObservations(recorded.Seen))
		for _, finding := range findings {
			remedies = append(remedies, finding.Remedy)
		}
	}

	for _, remedy := range remedies {
		onRHEL := remedy.ForSystems(func(string) checks.OS { return checks.OS{ID: "rocky"} })
		assert.NotRegexp(t, `apt-get|/config\.yml|/lib/postgresql|pg_\w+cluster|RHEL`, onRHEL.String())
		assert.NotRegexp(t, `dnf|/patroni\.yml|pgsql|RHEL|(?m)^(psql|pg_)`, remedy.String())
	}
}
