package postgres

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/member"
	"carbonio-check/platform"
)

// judgeRecording judges a file of testdata/remote, which is the output of "observe postgres --servers" for Patroni 4.1.6,
// unless its name says otherwise. It leaves out the observations of one node, unless that name is empty. The edits are pairs of an
// old and a new text.
func judgeRecording(t *testing.T, name, without string, edits ...string) ([]checks.Finding, []checks.Cluster) {
	t.Helper()
	content, err := os.ReadFile("testdata/remote/" + name + ".json")
	require.NoError(t, err)

	var scope checks.Scope
	var observations []checks.Observation
	for text := range strings.Lines(strings.NewReplacer(edits...).Replace(string(content))) {
		var observation checks.Observation
		require.NoError(t, json.Unmarshal([]byte(text), &observation))
		if observation.Subject != "" && observation.Target.Node != without {
			observations = append(observations, observation)
		}

		header := struct {
			Scope    *checks.Scope
			Topology *platform.Topology
		}{&scope, &scope.Topology}
		require.NoError(t, json.Unmarshal([]byte(text), &header))
	}
	scope.Topology.Nodes = slices.DeleteFunc(scope.Topology.Nodes, func(node platform.Node) bool { return node.Name == without })

	return judgePostgres(scope, checks.NewObservations(observations))
}

// problemsOf returns the status, the check and the target of each finding that neither passes nor is skipped.
func problemsOf(findings []checks.Finding) []string {
	var problems []string
	for _, finding := range findings {
		if finding.Status != checks.Pass && finding.Status != checks.Skip {
			problems = append(problems, fmt.Sprint(finding.Status, " ", finding.Check.ID, " ", finding.Target))
		}
	}
	return problems
}

func hasOutage(findings []checks.Finding) bool {
	return slices.ContainsFunc(findings, func(finding checks.Finding) bool { return finding.Stopped })
}

// The lost member must not be taken for another one that Patroni lists on its host.
func TestLostMemberOnASharedHost(t *testing.T) {
	findings, _ := judgeRecording(t, "one-host-member-lost", "", `{"name":"postgresql2","postgres_port":5434}`, `{}`)
	require.Equal(t, []string{"fail postgres.replicas 127.0.0.1:8010"}, problemsOf(findings))

	findings, _ = judgeRecording(t, "one-host-member-lost", "", `{"name":"postgresql2","postgres_port":5434}`, `{}`, ":8010/", ":8011/")
	require.Contains(t, problemsOf(findings), "fail postgres.agreement 127.0.0.1:8010")
}

// The PostgreSQL of a killed Patroni keeps running, and a remote run does not know its port.
func TestPostgresOfALostMemberIsNotCalledDown(t *testing.T) {
	findings, clusters := judgeRecording(t, "one-host-member-lost", "", `{"name":"postgresql2","postgres_port":5434}`, `{}`, ":8010/", ":8011/")

	require.Contains(t, checkstest.RenderFindings(findings), "even as a second primary")
	require.Equal(t, "not listed by Patroni", clusters[0].Statuses[2].State())
}

func TestLostDCSWithTypedServers(t *testing.T) {
	const unlocked = `"cluster_unlocked":true`
	tests := map[string]struct {
		recording, without string
		edits              []string
		isOutage           bool
	}{
		"all members":                       {recording: "store-lost", isOutage: true},
		"all members, as 0.8.0 saw them":    {recording: "store-lost-0.8.0", isOutage: true},
		"the former leader and a replica":   {recording: "store-lost", without: "127.0.0.1:8010", isOutage: true},
		"Patroni 3.0.2, one member stopped": {recording: "store-lost-3.0.2", isOutage: true},
		"only the replicas":                 {recording: "store-lost", without: "127.0.0.1:8008"},
		"failsafe mode":                     {recording: "store-lost", edits: []string{unlocked, `"failsafe_mode_is_active":true`}},
		"a replica follows another server":  {recording: "store-lost", edits: []string{`"application_name":"postgresql2"`, `"application_name":"x"`}},
		"the sender is a replica too":       {recording: "store-lost", edits: []string{`"replication":`, `"replication_state":"streaming","replication":`}},
		"the leader has not stepped down":   {recording: "store-lost", edits: []string{`"replication":`, `"role":"primary","replication":`}},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			findings, clusters := judgeRecording(t, test.recording, test.without, test.edits...)

			require.Equal(t, test.isOutage, hasOutage(findings))
			require.Contains(t, problemsOf(findings), "unknown postgres.paused postgres")
			require.Contains(t, problemsOf(findings), "unknown postgres.pending postgres")
			require.Len(t, clusters, 1)
			require.Empty(t, clusters[0].Able)
		})
	}
}

func TestStandbyClusterWithTypedServers(t *testing.T) {
	findings, _ := judgeRecording(t, "standby-cluster", "")
	require.Equal(t, []string{"warn postgres.leader postgres"}, problemsOf(findings))

	findings, _ = judgeRecording(t, "standby-without-source", "")
	require.Equal(t, []string{"fail postgres.leader postgres"}, problemsOf(findings))
	require.False(t, hasOutage(findings))
}

// These runs had one look at a cluster that had just lost a member or its replication. They have Patroni 3.0.2 or 5.0.0.
func TestOneLookAtAFreshLossPromisesNothing(t *testing.T) {
	for recording, want := range map[string]string{
		"leader-off":             "unknown postgres.agreement svc1.example.com",
		"leader-off-after-a-lag": "unknown postgres.agreement svc2.example.com",
		"leader-killed-3.0.2":    "unknown postgres.agreement svc1.example.com",
		"short-member-name":      "unknown postgres.agreement svc2.example.com",
		"replication-cut":        "unknown postgres.tolerance postgres",
	} {
		findings, clusters := judgeRecording(t, recording, "")

		assert.Contains(t, problemsOf(findings), want, recording)
		assert.NotContains(t, strings.Join(problemsOf(findings), "\n"), "fail", recording)
		assert.NotContains(t, checkstest.RenderFindings(findings), "the inventory does not", recording)
		assert.Equal(t, cluster.Unknown, cluster.Survives(clusters[0], 1), recording)
	}
}

func TestUnfinishedPromotionNamesTheLockHolder(t *testing.T) {
	findings, _ := judgeRecording(t, "promoting-5.0.0", "")

	assert.Contains(t, checkstest.RenderFindings(findings), "127.0.0.22 holds the leader lock, but its promotion has not finished")
	assert.NotContains(t, strings.Join(problemsOf(findings), "\n"), "postgres.unlocked")
	assert.True(t, hasOutage(findings))
}

func TestServerThatAnsweredIsNotDown(t *testing.T) {
	for recording, want := range map[string]string{
		"without-patroni": "a remote run needs Patroni",
		"postgres-port":   "Use --servers 127.0.0.1:8008",
	} {
		findings, _ := judgeRecording(t, recording, "")
		require.Contains(t, checkstest.RenderFindings(findings), want)
		require.NotContains(t, checkstest.RenderFindings(findings), "down")
	}

	_, clusters := judgeRecording(t, "one-host-member-lost", "",
		`"name":"postgresql2","role"`, `"name":"other","role"`, ":8010/", ":8011/", `"database":{"state":"refused"}`, `"database":{"state":"open"}`)
	require.Equal(t, member.Silent, clusters[0].Statuses[2].Presence)
}
