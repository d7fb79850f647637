package errorlines

import (
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"carbonio-check/internal/model/programs"

	"github.com/stretchr/testify/assert"
)

const failedAttempt = `WARN  [main] [] misc - Retrying in 5 seconds.
a.OuterException: system failure
	at a.B.c(B.java:1)
Caused by: a.MiddleException: no pool
Caused by: a.InnerException: (conn=#) the moon is full
	... 12 more`

// repeatedIn returns the repeated error of a unit that started at the given age, and whose log has an entry at each age.
// The ages are in seconds, and "#" in the entry stands for its age.
func repeatedIn(t *testing.T, started int, entry string, ages ...int) (Lines, time.Duration) {
	now := time.Now()
	ago := func(seconds int) time.Time { return now.Add(-time.Duration(seconds) * time.Second) }

	var log strings.Builder
	for _, age := range ages {
		log.WriteString(ago(age).UTC().Add(5*time.Hour).Format("2006-01-02 15:04:05,000 ") + strings.ReplaceAll(entry, "#", strconv.Itoa(age)) + "\n")
	}
	host := hostWithJournal(ago(started).Format(time.RFC3339)+" mail systemd[1]: Starting a.service...\n",
		fstest.MapFS{"log": {Data: []byte(log.String()), ModTime: ago(ages[len(ages)-1])}})
	return Repeated(t.Context(), host, Source{Unit: "a", Files: []programs.Log{{Path: "/log"}}})
}

func TestRepeatedReturnsTheMessageAndTheInnermostCause(t *testing.T) {
	lines, duration := repeatedIn(t, 20, failedAttempt, 60, 12, 7, 2)

	assert.Equal(t, Lines{"WARN misc - Retrying in 5 seconds.", "Caused by: a.InnerException: (conn=2) the moon is full"}, lines)
	assert.Equal(t, 10*time.Second, duration)
}

func TestRepeatedIgnores(t *testing.T) {
	for name, test := range map[string]struct {
		started int
		entry   string
		ages    []int
	}{
		"an earlier start":        {9, failedAttempt, []int{22, 17, 12, 2}},
		"two attempts":            {20, failedAttempt, []int{12, 2}},
		"a few seconds":           {20, failedAttempt, []int{11, 7, 2}},
		"a burst":                 {20, failedAttempt, []int{12, 12, 2, 2}},
		"an error that has ended": {90, failedAttempt, []int{70, 65, 60}},
		"information":             {20, "INFO  [main] [] misc - cannot hurry", []int{12, 7, 2}},
		"a plain warning":         {20, "WARN  [main] [] misc - option # is deprecated", []int{12, 7, 2}},
		"the mailbox's statistics": {
			200, "WARN  [pool-2-thread-6] [] perf - Exception in stats thread: mailboxd\njava.io.IOException: Read-only file system", []int{122, 62, 2},
		},
	} {
		lines, _ := repeatedIn(t, test.started, test.entry, test.ages...)
		assert.Empty(t, lines, name)
	}
}

func TestRepeatedReadsTheJournal(t *testing.T) {
	now := time.Now()
	entry := func(age time.Duration, text string) string {
		return now.Add(-age*time.Second).Format(time.RFC3339) + " mail " + text + "\n"
	}
	journal := entry(20, "systemd[1]: Starting a.service...")
	for _, age := range []time.Duration{12, 7, 2} {
		journal += entry(age, "a[7]: ERROR no luck") + entry(age, "a[7]: \tat a.B.c(B.java:1)") + entry(age, "a[7]: Caused by: a.InnerException: one")
	}

	lines, _ := Repeated(t.Context(), hostWithJournal(journal, fstest.MapFS{}), Source{Unit: "a"})
	assert.Equal(t, Lines{"ERROR no luck", "Caused by: a.InnerException: one"}, lines)

	for _, end := range []string{"systemd[1]: Started a.service.", "systemd[1]: Stopped a.service."} {
		lines, _ = Repeated(t.Context(), hostWithJournal(journal+entry(1, end), fstest.MapFS{}), Source{Unit: "a"})
		assert.Empty(t, lines, end)
	}
}

func FuzzRepeated(f *testing.F) {
	f.Add(failedAttempt)
	f.Fuzz(func(t *testing.T, entry string) {
		lines, _ := repeatedIn(t, 20, entry, 12, 7, 2)
		assert.LessOrEqual(t, len(lines), 2)
	})
}
