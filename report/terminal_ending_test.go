package report

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/screen"
	"carbonio-check/report/terminal"
)

// reportWithFixes returns a report with a failure for each length, whose fix has that many commands of the given width.
func reportWithFixes(commandWidth int, lengths ...int) Report {
	s := scenario{run: newRun("svc1")}
	for i, length := range lengths {
		commands := strings.Repeat(strings.Repeat(fmt.Sprint(i), commandWidth)+"\n", length)
		remedy := checks.Remedy{{Summary: "Repair it.", Run: strings.TrimSpace(commands)}}
		s.add(newFinding(checks.Fail, fmt.Sprint("a.b", i), "", "fault %c", 'A'+i).WithRemedy(remedy))
	}
	return s.report(Options{})
}

// The lengths move each entry, and the first one's fix, across the top of the screen.
func TestEachEntryIsOnTheLastScreenOnce(t *testing.T) {
	for _, size := range []struct{ columns, commandWidth int }{{80, 10}, {80, 100}, {200, 150}} {
		for first := 1; first < 24; first++ {
			for second := 1; second < 16; second++ {
				r := reportWithFixes(size.commandWidth, first, second, 1)
				page := render(t, terminalWriter(terminal.Terminal{Width: size.columns}), r)

				require.Empty(t, screen.Repeats(page, size.columns), page)
				require.ElementsMatch(t, []string{"1", "2", "3"}, screen.Numbers(screen.Last(page, screen.Rows, size.columns)), page)
			}
		}
	}
}

func TestStartHereCountsTheEntriesOnTheScreenToo(t *testing.T) {
	assert.NotContains(t, renderScreen(t, reportWithFixes(10, 1, 1), terminal.Terminal{}), "START HERE")
	assert.Contains(t, renderScreen(t, reportWithFixes(10, 20, 1), terminal.Terminal{}), "START HERE (1 of 2)\n 1. ✗ fault A\n\n")
}

func TestAnEndingAloneListsAllEntries(t *testing.T) {
	r := reportWithFixes(10, 1, 1)

	var ending strings.Builder
	require.NoError(t, WriteEnding(&ending, r, terminal.Terminal{}, nil))
	assert.Regexp(t, `(?s)START HERE\n 1\. .*Repair it.* 2\. `, ending.String())
}

func TestChangesDoNotSendTheReaderToALaterEntryFirst(t *testing.T) {
	r := reportWithFixes(10, 1, 1)
	known := slices.DeleteFunc(r.KnownProblems(), func(problem Known) bool { return problem.Check == "a.b0" })

	var changes strings.Builder
	require.NoError(t, WriteChanges(&changes, r, time.Time{}, Compare(known, r), terminal.Terminal{}))
	assert.Contains(t, changes.String(), "ALSO TO FIX (1 of 2)\n 2. ✗ fault B\n\n")
}
