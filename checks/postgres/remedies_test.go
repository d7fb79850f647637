package postgres

import (
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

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

// No recorded case shows that a member's data is worthless, so no pasted command may replace it.
func TestSlowNoCommandReplacesAMembersData(t *testing.T) {
	for _, base := range checkstest.ReadCases(t, Module, "testdata") {
		for _, recorded := range append(base.Variants(t, Module), base) {
			findings, _ := judgePostgres(recorded.Scope, checks.NewObservations(recorded.Seen))
			for _, finding := range findings {
				assert.NotRegexp(t, `(?m)^[^#\n]*(reinit|kv delete|pg_wal_replay_resume)`, finding.Remedy.String())
			}
		}
	}
}

func TestPatroniIsNotStartedOnAFormerLeader(t *testing.T) {
	recorded := checkstest.ReadCase(t, Module, "old-leader-gone")
	findings, _ := judgePostgres(recorded.Scope, checks.NewObservations(recorded.Seen))
	i := slices.IndexFunc(findings, func(f checks.Finding) bool { return strings.Contains(f.Remedy.String(), "systemctl start patroni") })
	require.GreaterOrEqual(t, i, 0)

	for file, wantStart := range map[string]bool{"standby.signal": true, "PG_VERSION": false} {
		disk := checkstest.NewDisk(t, map[string]string{"var/lib/postgresql/16/main/" + file: ""})
		disk.RunRemedy(t, findings[i].Remedy.String(), "set +e", "journalctl() { :; }", "systemctl() { touch /var/started; }")

		_, err := fs.Stat(disk.Files(), "var/started")
		assert.Equal(t, wantStart, err == nil, file)
	}
}
