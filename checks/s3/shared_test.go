package s3

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/fakes3"
)

// observeConcurrently runs the shared probe on several mailstores at the same time, each against its own server.
func observeConcurrently(t *testing.T, servers ...*fakes3.Server) (checks.Scope, []checks.Observation) {
	t.Helper()

	names := []string{"mbox1.example.com", "mbox2.example.com", "mbox3.example.com"}[:len(servers)]
	results := make(chan []checks.Observation, len(servers))
	ctx, cancel := context.WithTimeout(t.Context(), 6*time.Second) // The probes wait for markers for half of this time.
	defer cancel()

	var scope checks.Scope
	for i, server := range servers {
		mailstore := newTestMailstore(t, server, names[i], nil, slices.Delete(slices.Clone(names), i, i+1)...)
		go func() { results <- runProbes(ctx, t, mailstore, sharedBucketProbe) }()

		if i == 0 {
			scope = mailstore.scope
			scope.Vantages = nil
		}

		scope.Vantages = append(scope.Vantages, mailstore.scope.Self())
	}

	var observations []checks.Observation
	for range servers {
		observations = append(observations, <-results...)
	}

	return scope, observations
}

func sharedFinding(t *testing.T, scope checks.Scope, observations []checks.Observation) checks.Finding {
	t.Helper()
	findings, _ := judge(scope, checks.NewObservations(observations))
	require.Len(t, findings, 1)
	require.Equal(t, sharedBucketCheck, findings[0].Check)
	return findings[0]
}

// countCertain returns how many of the observations the runner would keep on an overloaded machine.
func countCertain(t *testing.T, observations []checks.Observation) int {
	t.Helper()
	count := 0
	for result := range sharedBucketProbe.Results(checks.NewObservations(observations)) {
		if data, ok := result.Data(); ok && sharedBucketProbe.Certain(data) {
			count++
		}
	}
	return count
}

func TestMailstoresMeet(t *testing.T) {
	t.Parallel()

	bubble.Run(t, func(t *testing.T) {
		server := startFakeS3(t, fakes3.Options{})
		scope, observations := observeConcurrently(t, server, server, server)
		finding := sharedFinding(t, scope, observations)
		require.Equal(t, checks.Pass, finding.Status, checkstest.RenderFindings([]checks.Finding{finding}))
		require.Empty(t, server.Versions(), "the markers must have been deleted")
		require.Equal(t, 3, countCertain(t, observations))
	})
}

func TestMailstoresMissEachOther(t *testing.T) {
	t.Parallel()

	bubble.Run(t, func(t *testing.T) {
		scope, observations := observeConcurrently(t, startFakeS3(t, fakes3.Options{}),
			startFakeS3(t, fakes3.Options{}))
		finding := sharedFinding(t, scope, observations)
		require.Equal(t, checks.Fail, finding.Status, checkstest.RenderFindings([]checks.Finding{finding}))
		require.Contains(t, finding.Evidence["seen"].String(), "neither saw the other's object")
	})
}

// On an overloaded machine, a marker may be missing only because it came late. The markers that were read do not change that.
func TestOneMissingMarkerIsNotCertain(t *testing.T) {
	t.Parallel()

	bubble.Run(t, func(t *testing.T) {
		server := startFakeS3(t, fakes3.Options{})
		_, observations := observeConcurrently(t, server, server, startFakeS3(t, fakes3.Options{}))
		require.Zero(t, countCertain(t, observations))
	})
}
