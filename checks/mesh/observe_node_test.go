package mesh

import (
	"io/fs"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestObserveNode(t *testing.T) {
	journal := "journalctl -u service-discover --since -1h -r -n 3000 -o short-iso -q --no-pager"

	host := checks.Host{
		Machine: checkstest.FakeMachine{},
		Files: checkstest.FakeFiles(map[string]string{
			"etc/zextras/pending-setups.d/carbonio-files.sh":        "",
			"etc/zextras/pending-setups.d/carbonio-tasks.sh.rpmnew": "",
			"etc/zextras/pending-setups.d/done/carbonio-mta.sh":     "",
		}),
		Run: checkstest.FakeCommands(map[string]string{
			journal: "2026-11-22T00:10:00.000Z [INFO]  agent.server.serf.lan: serf: EventMemberFailed: agent-mbox1-example-com 172.16.0.21\n" +
				"2026-11-22T00:10:00.000Z [INFO]  agent.server.serf.wan: serf: EventMemberFailed: server-svc2-example-com.dc1 172.16.0.12\n" +
				"2026-11-22T00:20:00.000Z [INFO]  agent.client.serf.lan: serf: EventMemberFailed: agent-mbox1-example-com 172.16.0.21\n",
		}),
	}

	scope := checkstest.Scope(checkstest.Node("svc1.example.com", "", platform.ComponentMesh))

	failures, err := observeOnlyTarget(t, memberFailuresProbe, scope, host)
	require.NoError(t, err)
	require.Equal(t, memberFailureCounts{"agent-mbox1-example-com": 2}, failures)

	got, err := observeOnlyTarget(t, ldapProbe, scope, withEnabledServices(host, "stats", "service-discover"))
	require.NoError(t, err)
	require.Equal(t, []string{"stats", "service-discover"}, got)

	got, err = observeOnlyTarget(t, pendingSetupsProbe, scope, host)
	require.NoError(t, err)
	require.Equal(t, []string{"carbonio-files.sh"}, got)

	host.Machine = checkstest.FakeMachine{User: 1000}
	host.Files = checkstest.FakeFiles(nil)

	_, err = observeOnlyTarget(t, memberFailuresProbe, scope, host)
	require.ErrorIs(t, err, fs.ErrPermission)

	_, err = observeOnlyTarget(t, ldapProbe, scope, host)
	require.ErrorIs(t, err, fs.ErrNotExist, "no local configuration")

	got, err = observeOnlyTarget(t, pendingSetupsProbe, scope, host)
	require.NoError(t, err)
	require.Empty(t, got, "without the directory no setup is pending")
}

// observeOnlyTarget runs a probe that must have exactly one target, and returns its data.
func observeOnlyTarget[Params, T any](
	t *testing.T, probe *checks.Probe[Params, T], scope checks.Scope, host checks.Host,
) (T, error) {
	t.Helper()
	targets, err := probe.Targets(scope, host)
	require.NoError(t, err)
	require.Len(t, targets, 1)
	require.Equal(t, "svc1.example.com", targets[0].Node)
	return probe.Observe(t.Context(), host, targets[0])
}
