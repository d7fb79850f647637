package directory

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

// stalledPair returns two servers, of which the second lacks a change that was made 410 ms after its last one. They are
// read when that change has the given age.
func stalledPair(t *testing.T, age time.Duration) directoryState {
	t.Helper()
	const arrived, missing = "20261122004857.000000Z#000000#001#000000", "20261122004857.410000Z#000000#001#000000"

	members := []*serverState{serverWithCSNs("a", missing, csn2), serverWithCSNs("b", arrived, csn2)}
	for _, server := range members {
		server.Last.At = csnTime(missing).Add(age)
		server.First.At = server.Last.At.Add(-maxConvergenceWait)
	}
	return stateWithInventory(t, members...)
}

func TestAgeOfMissingChanges(t *testing.T) {
	for age, want := range map[time.Duration]string{
		-time.Hour:                    "is missing changes",
		minPlausibleAge - time.Second: "is missing changes",
		minPlausibleAge:               "has been missing changes for at least 10 seconds",
		90 * time.Second:              "has been missing changes for at least 1 minute",
		maxPlausibleAge:               "has been missing changes for at least 365 days",
		maxPlausibleAge + time.Second: "is missing changes",
	} {
		state := stalledPair(t, age)
		assert.Equal(t, want, state.statusOf(state.Members[1]).Lag.Predicate(), age)
		assert.Equal(t, "none", state.statusOf(state.Members[0]).Lag.String(), age)
	}
}

func TestLinePromisesOnlyWhatWasSeen(t *testing.T) {
	withLink := func(server *serverState) *serverState {
		server.Last.Links = []replicationLink{{Provider: "ldap://other", Connected: true, Phase: "Persist"}}
		return server
	}
	replica := withLink(serverWithCSNs("b", csn1))
	replica.Replica = true

	for name, test := range map[string]struct {
		members    []*serverState
		isPromised bool
	}{
		"open links":      {[]*serverState{withLink(serverWithCSNs("a", csn1)), withLink(serverWithCSNs("b", csn1))}, true},
		"only equal CSNs": {[]*serverState{serverWithCSNs("a", csn1), serverWithCSNs("b", csn1)}, false},
		"one master":      {[]*serverState{serverWithCSNs("a", csn1), replica}, false},
	} {
		state := stateWithInventory(t, test.members...)
		finding, clusters := state.judgeFailureTolerance()
		line := Module.Summarize(state.scope, []checks.Finding{finding}, clusters)

		assert.Equal(t, checks.Pass, finding.Status, name)
		assert.Contains(t, line, "2 of 2 LDAP servers up", name)
		assert.Equal(t, test.isPromised, strings.Contains(line+finding.Message.String(), "can lose"), name)
	}
}

// The option --changes compares messages and evidence without their amounts.
func TestFurtherMissingChangesAreNoNews(t *testing.T) {
	describe := func(gap csnGap) string { return gap.describe().WithoutAmounts() }
	assert.Equal(t, describe(csnGap{serverID: "002", newestCSN: csn2}), describe(csnGap{serverID: "002", lastCSN: csn2, newestCSN: laterCSN2}))
}

func TestNoRecordedCaseHasAFigureForTheLag(t *testing.T) {
	// The pattern leaves out the recorded output of zmreplchk, which ends with a quote.
	lagFigure := regexp.MustCompile(`\blags?(:| by| \d)|\d ?(m?s|seconds?|minutes?|hours?|days?) behind[^"]`)

	cases, err := filepath.Glob("testdata/*.txtar")
	require.NoError(t, err)
	variants, err := filepath.Glob("testdata/variants/*.txtar")
	require.NoError(t, err)
	require.NotEmpty(t, cases)

	for _, path := range append(cases, variants...) {
		content, err := os.ReadFile(path)
		require.NoError(t, err)

		assert.Empty(t, lagFigure.FindAllString(string(content), -1), path)
	}
}
