package journal

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

// These entries have the form in which journalctl of systemd 252 prints them. Newer versions write the offset of the last.
const (
	newest = "2026-12-26T20:11:34+0000 mta1 demo[3103]: first\n                                          second line\n"
	oldest = "2026-12-26T21:01:34+01:00 mta1 demo[3100]: 20\n"
)

func read(t *testing.T, maxEntries int, output string, runErr error) (Excerpt, error) {
	t.Helper()
	run := func(_ context.Context, _ string, args ...string) (string, error) {
		assert.Contains(t, strings.Join(args, " "), "-u demo --since -1h -r -n ")
		return output, runErr
	}
	return Read(t.Context(), checks.Host{Run: run}, Query{Unit: "demo", Period: time.Hour, MaxEntries: maxEntries})
}

func TestReadReturnsTheOldestEntryFirst(t *testing.T) {
	excerpt, err := read(t, 3, newest+oldest, nil)

	require.NoError(t, err)
	assert.Equal(t, oldest+newest, excerpt.Text())
	assert.False(t, excerpt.IsCut, "the second line of a message is no entry")
}

func TestAnExcerptThatReachesALimitKnowsWhatItCovers(t *testing.T) {
	now := time.Date(2026, 12, 26, 20, 13, 34, 0, time.UTC)

	excerpt, err := read(t, 2, newest+oldest, nil)
	require.NoError(t, err)
	assert.True(t, excerpt.IsCut)
	assert.Equal(t, 12*time.Minute, excerpt.Covered(now))

	excerpt, err = read(t, 100, newest+oldest[:30], errors.New("journalctl: output larger than 1048576 bytes"))
	require.NoError(t, err)
	assert.True(t, excerpt.IsCut)
	assert.Equal(t, newest, excerpt.Text())
	assert.Equal(t, 2*time.Minute, excerpt.Covered(now))
}

func TestAFailedCommandIsNoExcerpt(t *testing.T) {
	_, err := read(t, 100, newest, &checks.ExitError{Name: "journalctl", Code: 1})
	assert.Error(t, err)
}
