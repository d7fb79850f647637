package directory

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/bubble"
)

func (l *testPlatform) runCanary(t *testing.T, timeout time.Duration) []checks.Finding {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	data, err := observeCanary(ctx, l.host, l.target(t))
	require.NoError(t, err)
	return judgeObservation(t, l.scope, canaryProbe, l.target(t), data, nil)
}

func TestCanary(t *testing.T) {
	l := newTestPlatform(t)
	shared := &entryStore{entries: map[string]bool{}}
	l.serve(0, l.healthyServer(t, 0, shared))
	l.serve(1, l.healthyServer(t, 1, shared))

	findings := l.runCanary(t, generousTimeout)
	require.Empty(t, problemStatuses(findings), checkstest.RenderFindings(findings))
	require.Len(t, renderFindingsOf(findings, canaryCheck), 2)
	require.Empty(t, shared.entries, "nothing is left")
	require.Equal(t, 2, shared.deleted)
}

// A canary entry that is not replicated is still deleted.
func TestCanaryDoesNotArrive(t *testing.T) {
	t.Parallel()

	bubble.Run(t, func(t *testing.T) {
		l := newTestPlatform(t)
		firstStore := &entryStore{entries: map[string]bool{}}
		secondStore := &entryStore{entries: map[string]bool{}}
		l.serve(0, l.healthyServer(t, 0, firstStore))
		l.serve(1, l.healthyServer(t, 1, secondStore))

		findings := l.runCanary(t, 5*time.Second)
		require.Equal(t,
			map[string]checks.Status{"canary " + firstMaster: checks.Fail, "canary " + secondMaster: checks.Fail},
			problemStatuses(findings))
		require.Empty(t, firstStore.entries)
		require.Empty(t, secondStore.entries)
	})
}

// An interrupted canary probe yields unknown findings and leaves no entry behind.
func TestCanaryInterrupted(t *testing.T) {
	env := newTestPlatform(t)
	here := &entryStore{entries: map[string]bool{}}
	there := &entryStore{entries: map[string]bool{}}
	env.serve(0, env.healthyServer(t, 0, here))
	env.serve(1, env.healthyServer(t, 1, there))
	ctx, cancel := context.WithTimeout(t.Context(), canaryProbe.Timeout)
	defer cancel()

	here.onAdd = cancel
	data, err := observeCanary(ctx, env.host, env.target(t))
	require.ErrorIs(t, err, context.Canceled)
	require.Empty(t, here.entries)
	require.Empty(t, there.entries)
	require.Positive(t, here.deleted)

	for target, status := range problemStatuses(judgeObservation(t, env.scope, canaryProbe, env.target(t), data, err)) {
		require.Equal(t, checks.Unknown, status, target)
	}
}

// A canary entry that cannot be deleted is a failure, with the command that deletes it.
func TestCanaryStays(t *testing.T) {
	l := newTestPlatform(t)
	shared := &entryStore{entries: map[string]bool{}, refusesDeletes: true}
	l.serve(0, l.healthyServer(t, 0, shared))
	l.serve(1, l.healthyServer(t, 1, shared))

	findings := l.runCanary(t, generousTimeout)
	require.Equal(t, map[string]checks.Status{
		"canary " + firstMaster:  checks.Fail,
		"canary " + secondMaster: checks.Fail,
	}, problemStatuses(findings))

	for dn := range shared.entries {
		require.Contains(t, checkstest.RenderFindings(findings), "-W "+dn)
	}
}

// If the master that wrote the canary entry cannot delete it, another master does.
func TestCanaryRemovedElsewhere(t *testing.T) {
	env := newTestPlatform(t)
	shared := &entryStore{entries: map[string]bool{}}
	stubborn := env.healthyServer(t, 0, shared)
	stubborn.refusesDeletes = true
	env.serve(0, stubborn)
	env.serve(1, env.healthyServer(t, 1, shared))

	findings := env.runCanary(t, generousTimeout)
	require.Empty(t, problemStatuses(findings), checkstest.RenderFindings(findings))
	require.Empty(t, shared.entries)
}

func TestCanaryAlone(t *testing.T) {
	l := newTestPlatform(t)
	shared := &entryStore{entries: map[string]bool{}}
	l.scope.Topology.Nodes = l.scope.Topology.Nodes[:1]
	l.serve(0, l.healthyServer(t, 0, shared))

	findings := l.runCanary(t, generousTimeout)
	require.Contains(t, renderFindingsOf(findings, canaryCheck)[0], "skip "+firstMaster)
	require.Empty(t, shared.entries)
}

// A server that cannot be queried makes the canary check unknown, not failed.
func TestCanaryNotEverybodyAsked(t *testing.T) {
	l := newTestPlatform(t)
	shared := &entryStore{entries: map[string]bool{}}
	l.serve(0, l.healthyServer(t, 0, shared))

	findings := l.runCanary(t, generousTimeout)
	require.Contains(t, renderFindingsOf(findings, canaryCheck)[0],
		"unknown "+firstMaster+": could not check whether the test entry written on "+firstMaster+" reached "+secondMaster+
			" because the server refuses connections")
	require.Contains(t, renderFindingsOf(findings, canaryCheck)[1], "unknown "+secondMaster+": the test entry could not be written")
}

func TestCanaryWithoutLogin(t *testing.T) {
	env := newTestPlatform(t)
	shared := &entryStore{entries: map[string]bool{}}
	env.host.Files = checkstest.FakeFiles(nil)
	env.serve(0, env.healthyServer(t, 0, shared))
	env.serve(1, env.healthyServer(t, 1, shared))

	findings := env.runCanary(t, generousTimeout)
	require.Equal(t, map[string]checks.Status{
		"canary " + firstMaster:  checks.Unknown,
		"canary " + secondMaster: checks.Unknown,
	}, problemStatuses(findings))
}
