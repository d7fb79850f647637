package postgres

import (
	"context"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/model/programs"
	"carbonio-check/platform"
)

// hostWithoutServer returns a host whose ports refuse connections. Its unit has logged the lines, and perhaps failed.
func hostWithoutServer(unit, state string, files map[string]string, lines ...string) checks.Host {
	lines = slices.Insert(lines, 0, "systemd[1]: Starting "+unit+"...")
	if state == "failed" {
		lines = append(lines, "systemd[1]: "+unit+": Failed with result 'protocol'.")
	}
	const prefix = "2026-01-02T10:00:00+0000 a "
	journal := prefix + strings.Join(lines, "\n"+prefix) + "\n"

	return checks.Host{
		Files:   checkstest.FakeFiles(files),
		Machine: checkstest.FakeMachine{},
		Network: checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
			return nil, syscall.ECONNREFUSED
		}},
		Run: func(_ context.Context, name string, args ...string) (string, error) {
			if name == "journalctl" && (args[1] == unit || args[1]+".service" == unit) {
				return carbonio.NewestFirst(journal), nil
			}
			return "Id=" + unit + "\nLoadState=loaded\nActiveState=" + state + "\n", nil
		},
	}
}

func observeServerFinding(t *testing.T, scope checks.Scope, host checks.Host) checks.Finding {
	module := &checks.Module{Name: Module.Name, Checks: []*checks.Check{serverCheck}, Judge: judgePostgres}
	findings, _ := judgePostgres(scope, checks.NewObservations(checkstest.Observe(t, module, scope, host)))

	i := slices.IndexFunc(findings, func(finding checks.Finding) bool { return finding.Check == serverCheck })
	require.GreaterOrEqual(t, i, 0)
	return findings[i]
}

func TestFailedServerShowsItsError(t *testing.T) {
	const reason = `data directory "/var/lib/postgresql/16/main" has invalid permissions`
	scope := checkstest.Scope(checkstest.Node("a", "10.0.0.1", platform.ComponentDatabase))
	line := "postgresql@16-main[7]: 2026-01-02 10:00:00.101 UTC [12] FATAL:  " + reason

	finding := observeServerFinding(t, scope, hostWithoutServer("postgresql@16-main.service", "failed", nil, line))
	assert.Equal(t, []string{"FATAL: " + reason}, finding.ErrorLines)
	assert.NotContains(t, finding.Remedy.String(), "Start PostgreSQL")

	files := map[string]string{"etc/postgresql/16/main/postgresql.conf": "#port = 5432\nport = 5433 # moved\n"}
	finding = observeServerFinding(t, scope, hostWithoutServer("postgresql@16-main.service", "active", files))
	assert.Contains(t, finding.Message.String(), "the cluster 16/main has port 5433")
}

// The lines are those of Patroni's ha.py and of PostgreSQL 16's walreceiver.c.
func TestPatroniMemberShowsItsError(t *testing.T) {
	for state, want := range map[string]string{
		"failed": "CRITICAL: system ID mismatch, node svc1 belongs to a different cluster: 7710749343399671636 != 7710749343399671701",
		"active": `FATAL: could not connect to the primary server: connection to server at "10.0.0.2", port 5432 failed: ` +
			`FATAL: password authentication failed for user "replicator"`,
	} {
		host := hostWithoutServer(programs.Patroni.UnitFile(), state, nil,
			"patroni[7]: 2026-01-02 10:00:00,101 "+want,
			"patroni[7]: 2026-01-02 10:00:00.101 UTC [12] FATAL:  the database system is starting up")

		finding := observeServerFinding(t, twoDatabaseScope("svc1.example.com", true), host)
		assert.Equal(t, []string{want}, finding.ErrorLines)
		assert.Equal(t, []string{"patroni"}, finding.Units)
	}
}

func TestARestartedPatroniShowsWhyItHasCrashed(t *testing.T) {
	const want = "CRITICAL: system ID mismatch, node svc1 belongs to a different cluster: 7710749343399671636 != 7710749343399671701"
	host := hostWithoutServer(programs.Patroni.UnitFile(), "active\nNRestarts=1", nil,
		"patroni[7]: 2026-01-02 10:00:00,101 "+want,
		"systemd[1]: patroni.service: Failed with result 'exit-code'.",
		"systemd[1]: Starting patroni.service...")

	assert.Equal(t, []string{want}, observeServerFinding(t, twoDatabaseScope("svc1.example.com", true), host).ErrorLines)
}

// The lines are those of Patroni 3.0.2.
func TestRejectedConsulTokenIsExplained(t *testing.T) {
	const node = "svc1.example.com"
	host := hostWithoutServer(programs.Patroni.UnitFile(), "active", nil,
		"patroni[7]: 2026-01-02 10:00:00,101 ERROR: get_cluster",
		"patroni[7]: Traceback (most recent call last):",
		"patroni[7]: consul.base.ACLPermissionDenied: rpc error making call: ACL not found",
		"patroni[7]: 2026-01-02 10:00:00,102 ERROR: Error communicating with DCS")
	data, err := observeInstances(t.Context(), host, parameterlessTarget{})
	require.NoError(t, err)

	testCase := readCase(t, "real-store-lost")
	for _, state := range buildClusterStates(testCase.Scope, checks.NewObservations(testCase.Seen)) {
		state.instances = instancesByNode{node: data}

		finding := state.judgeDCSAccess(state.Members[0])
		assert.Equal(t, []string{"consul.base.ACLPermissionDenied: ACL not found"}, finding.ErrorLines)
		assert.Contains(t, finding.Message.String(), "Consul rejects its token")
		assert.Contains(t, finding.Remedy.String(), "Set consul.token")
		assert.Empty(t, state.judgeDCSAccess(state.Members[1]).ErrorLines)
	}
}
