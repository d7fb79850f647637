package observe

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/cli/records"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// observeListedNodes runs all checks on each of the nodes, as fleet does with a list of their names.
func observeListedNodes(t *testing.T, p *demo.Platform, names []string) runner.MergedRun {
	t.Helper()
	list, err := platform.ReadInventory(strings.Join(names, ","))
	require.NoError(t, err)
	request := &fleetproto.Request{Inventory: list, ControlNodeTestsLogins: true}

	env := newTestEnv(t)
	var runs []runner.Node
	for _, name := range names {
		env.NewHost = func(string, time.Duration) (checks.Host, error) { return p.Host(name), nil }
		observer, err := NewObserver(t.Context(), env, Options{NodeName: name, FleetRequest: request}, nil)
		require.NoError(t, err)

		run := observer.ObserveWithProgress(t.Context(), observer.Selection, nil)
		require.True(t, request.MatchesTopology(run.Scope.Topology))
		runs = append(runs, run)
	}

	merged, err := runner.Merge(runs)
	require.NoError(t, err)
	return merged
}

func TestNamesAreEnoughBeforeTheInstallation(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		p := demotest.Start(t, demo.Options{})
		run := observeListedNodes(t, p, platform.NodeNames(p.Topology().Nodes))
		judgement := runner.Judge(newTestEnv(t).Suite, run)

		assert.Equal(t, checks.MultiServer, run.Scope.Scenario())
		assert.Equal(t, runner.VerdictReady, judgement.Verdict)
		assert.Empty(t, judgement.Incidents.Open)
	})
}

// The demo's nodes lack some files that a discovery reads, so they disagree about the members of LDAP and PostgreSQL.
func TestListedNodesThatDiscoverDifferentRolesRaiseNoAlarm(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		p := demotest.Start(t, demo.Options{Installed: true})
		run := observeListedNodes(t, p, platform.NodeNames(p.Topology().Nodes))
		judgement := runner.Judge(newTestEnv(t).Suite, run)

		var entries []string
		for _, entry := range judgement.Incidents.Open {
			entries = append(entries, string(entry.Status)+" "+entry.Head.Check)
		}
		assert.Equal(t, checks.HA, run.Scope.Scenario())
		assert.Equal(t, []string{"unknown directory.serverid"}, entries)
	})
}

func TestAListedNodeTriesTheBucketThatTheCommandLineNames(t *testing.T) {
	configPath := filepath.Join(t.TempDir(), "config.yaml")
	const bucket = "s3: [{endpoint: 'https://absent.example.com', bucket: mail, access_key: {env: A}, secret_key: {env: B}}]"
	require.NoError(t, os.WriteFile(configPath, []byte(bucket), 0o600))

	for name, want := range map[string]checks.Status{"": checks.Skip, "mail": checks.Unknown} {
		bubble.Run(t, func(t *testing.T) {
			p := demotest.Start(t, demo.Options{})
			names := platform.NodeNames(p.Topology().Nodes)[:2]

			env := newTestEnv(t)
			env.NewHost = func(string, time.Duration) (checks.Host, error) { return p.Host(names[0]), nil }
			opts := Options{NodeName: names[0], InventoryPaths: []string{strings.Join(names, ",")}, ConfigPaths: []string{configPath}}
			opts.Bucket.Name = name
			observer, err := NewObserver(t.Context(), env, opts, nil)
			require.NoError(t, err)

			run, err := mergedRunForNode(records.Merger{}, observer.Observe(t.Context(), observer.Selection))
			require.NoError(t, err)
			findings := xslices.Filter(runner.Judge(env.Suite, run).Findings, func(f checks.Finding) bool { return f.Check.ID == "s3.endpoint" })
			require.Len(t, findings, 1)
			assert.Equal(t, want, findings[0].Status, findings[0].Message)
		})
	}
}
