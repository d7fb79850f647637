package directory

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

// stateAfterFullAccessLog returns two connected masters, of which b lacks the last changes of a.
func stateAfterFullAccessLog(t *testing.T) directoryState {
	a, b := usedMaster("a", "1", "b"), usedMaster("b", "2", "a")
	b.Last.Entries = new(int64(109))
	b.Last.CSNs = []string{oldCSN, csn2}
	b.Last.Links = []replicationLink{{Provider: "ldap://a:389/", Connected: true, Phase: "Persist"}}
	b.First.CSNs, b.First.Links = b.Last.CSNs, b.Last.Links

	state := stateWithInventory(t, a, b)
	state.comparisons = []contentsComparison{{Masters: []masterContents{
		{Name: "a", Scanned: 216, Behind: new(0)},
		{Name: "b", Scanned: 108, Behind: new(108)},
	}}}
	return state
}

var fullAccessLog = databaseUsage{Suffix: "cn=accesslog", Max: 64, Used: 63, Free: 24}

func TestCopyNeedsProof(t *testing.T) {
	const proven = "proven"

	for name, change := range map[string]func(*directoryState){
		proven:                   func(*directoryState) {},
		"nothing was compared":   func(d *directoryState) { d.comparisons = nil },
		"a scan was cut short":   func(d *directoryState) { d.comparisons[0].Masters[1].ReadError = nothingReadError },
		"only b has an entry":    func(d *directoryState) { d.comparisons[0].Masters[0].Behind = new(1) },
		"only b has a change":    func(d *directoryState) { d.Members[0].Last.CSNs = []string{csn1, newerCSN} },
		"b is not connected":     func(d *directoryState) { d.Members[1].Last.Links = nil },
		"b is full too":          func(d *directoryState) { d.Members[1].Last.Databases = []databaseUsage{fullAccessLog} },
		"servers may be unknown": func(d *directoryState) { d.knowsAllServers = false },
		"an old, unsettled comparison": func(d *directoryState) {
			d.comparisons[0].Masters[0].Behind = nil
			d.comparisons[0].Unsettled = true
		},
	} {
		t.Run(name, func(t *testing.T) {
			state := stateAfterFullAccessLog(t)
			change(&state)

			afterEnlarging := state.judgeCSN(state.Members[1], state.newestCSNsAtFirstRead())
			state.Members[0].Last.Databases = []databaseUsage{fullAccessLog}

			for _, finding := range []checks.Finding{state.judgeDatabaseSpace(state.Members[0]), afterEnlarging} {
				require.Equal(t, checks.Fail, finding.Status)
				if name != proven {
					assert.NotContains(t, finding.Remedy.String(), mainDatabaseFile)
					continue
				}

				assertExportsBothFirst(t, finding.Remedy)
				last := finding.Remedy[len(finding.Remedy)-2:]
				assert.Equal(t, []string{"b", "a"}, []string{last[0].Node, last[1].Node})
				assert.Contains(t, last[0].Run, mainDatabaseFile)
				assert.Contains(t, last[1].Run, "dn: cn=zimbra")
			}
		})
	}
}

func assertExportsBothFirst(t *testing.T, remedy checks.Remedy) {
	t.Helper()
	steps := slices.DeleteFunc(slices.Clone(remedy), func(step checks.Step) bool { return step.ReadOnly })
	require.GreaterOrEqual(t, len(steps), 2)

	assert.ElementsMatch(t, []string{"a", "b"}, []string{steps[0].Node, steps[1].Node})
	for _, step := range steps[:2] {
		assert.Contains(t, step.Run, "zmslapcat")
	}
}

func TestJoiningBeginsWithBothExports(t *testing.T) {
	state := stateWithInventory(t, usedMaster("a", "1", "b"), rebuiltServer("b"))
	assertExportsBothFirst(t, state.separationRemedy(state.separations[0]))

	state = stateWithInventory(t, usedMaster("a", "1", "b"), usedMaster("b", "2"))
	assertExportsBothFirst(t, state.judgeAgreements(state.Members[1]).Remedy)
}

func TestRecentEntriesCountAgainstACopy(t *testing.T) {
	first := []entryVersion{{uuid: entryUUID{1}, changedAt: 1}, {uuid: entryUUID{2}, changedAt: 1}}

	for changedAt, want := range map[int64]bool{1: true, 2: false} {
		var comparer contentsComparer
		comparer.Masters = []masterContents{{Name: "a"}, {Name: "b"}}
		comparer.findDifferingEntries([][]entryVersion{slices.Clone(first), {{uuid: entryUUID{1}, changedAt: changedAt}}}, time.UnixMicro(0))

		assert.Equal(t, want, comparer.hasNewestEntries("a"))
		assert.False(t, comparer.hasNewestEntries("b"))
	}
}
