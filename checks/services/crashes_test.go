package services

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/read/journal"
)

// These are the messages of systemd 252 about a service.
const (
	startingMessages = "Starting a.service..."
	startedMessages  = "Started a.service."
	stoppingMessages = "Stopping a.service..."
	killedMessages   = "a.service: Main process exited, code=killed, status=9/KILL\na.service: Failed with result 'signal'."
	exitedMessages   = "a.service: Main process exited, code=exited, status=1/FAILURE\na.service: Failed with result 'exit-code'."
	timedOutMessages = "a.service: Main process exited, code=killed, status=9/KILL\na.service: Failed with result 'timeout'."
	restartMessages  = "a.service: Scheduled restart job, restart counter is at 1.\nStopped a.service.\nStarted a.service."
)

// A unitEvent is what systemd logged some time ago.
type unitEvent struct {
	age      time.Duration
	messages string
}

func journalOfEvents(now time.Time, events ...unitEvent) string {
	var text strings.Builder
	for _, event := range events {
		for message := range strings.SplitSeq(event.messages, "\n") {
			fmt.Fprintf(&text, "%s mail systemd[1]: %s\n", now.Add(-event.age).Format(time.RFC3339), message)
		}
	}
	return text.String()
}

func TestOnlyCrashesCount(t *testing.T) {
	const hour, minute = time.Hour, time.Minute
	now := time.Now().UTC().Truncate(time.Second)
	killed := func(age time.Duration, count int) crash {
		return crash{At: now.Add(-age), Result: "signal", Status: "9/KILL", Count: count}
	}

	for name, test := range map[string]struct {
		events []unitEvent
		want   crash
	}{
		"killed just after its start": {
			[]unitEvent{{hour, startedMessages}, {hour, killedMessages}, {hour, restartMessages}}, killed(hour, 1),
		},
		"killed twice": {
			[]unitEvent{{25 * hour, killedMessages}, {25 * hour, restartMessages}, {hour, killedMessages}, {hour, restartMessages}},
			killed(hour, 2),
		},
		"an exit on a settled node": {
			[]unitEvent{{hour + 11*minute, startedMessages}, {hour, exitedMessages}, {hour, restartMessages}},
			crash{At: now.Add(-hour), Result: "exit-code", Status: "1/FAILURE", Count: 1},
		},
		"a crash, and later a failed start": {
			[]unitEvent{{hour, killedMessages}, {hour, restartMessages}, {hour, exitedMessages}, {hour, restartMessages}},
			killed(hour, 1),
		},
		"too long ago":           {events: []unitEvent{{crashPeriod + minute, killedMessages}, {crashPeriod + minute, restartMessages}}},
		"waiting for Consul":     {events: []unitEvent{{hour + minute, startedMessages}, {hour, exitedMessages}, {hour, restartMessages}}},
		"waiting for LDAP":       {events: []unitEvent{{hour + 9*minute, startingMessages}, {hour, exitedMessages}, {hour, restartMessages}}},
		"Consul was stopped":     {events: []unitEvent{{hour, stoppingMessages}, {hour, exitedMessages}, {hour, restartMessages}}},
		"a start that timed out": {events: []unitEvent{{hour, timedOutMessages}, {hour, restartMessages}}},
		"killed by a restart":    {events: []unitEvent{{hour, stoppingMessages}, {hour, killedMessages}, {hour, startedMessages}}},
		"killed by a stop, and later restarted after a clean exit": {
			events: []unitEvent{{2 * hour, killedMessages}, {2 * hour, startedMessages}, {hour, restartMessages}},
		},
	} {
		host := hostWithUnits([]string{"usr/lib/systemd/system/carbonio-files.service"})
		host.Run = func(context.Context, string, ...string) (string, error) {
			return carbonio.NewestFirst(journalOfEvents(now, test.events...)), nil
		}

		crashes, err := observeCrashes(t.Context(), host, targetWithoutParams{})
		require.NoError(t, err)
		assert.Equal(t, test.want, crashes["a"], name)
	}
}

func TestExitAtTheStartOfACutJournalIsNoCrash(t *testing.T) {
	now := time.Now()
	excerpt := journal.Excerpt{IsCut: true}
	for line := range strings.Lines(journalOfEvents(now, unitEvent{0, exitedMessages}, unitEvent{0, restartMessages})) {
		excerpt.Entries = append(excerpt.Entries, journal.Entry{At: now, Text: line})
	}

	assert.Empty(t, findCrashes(excerpt, time.Time{}))
}

func TestCrashesAreNotSoughtAmongTheServicesOfTimers(t *testing.T) {
	const dir = "usr/lib/systemd/system/"
	host := hostWithUnits([]string{
		dir + "carbonio-files.service", dir + "carbonio-certbot.service", dir + "carbonio-certbot.timer", dir + "ssh.service",
	})

	var units []string
	host.Run = func(_ context.Context, _ string, args ...string) (string, error) {
		units = slices.DeleteFunc(args, func(arg string) bool { return !strings.HasPrefix(arg, "UNIT=") })
		return "", nil
	}
	_, err := observeCrashes(t.Context(), host, checks.Target[checks.NoParams]{})

	require.NoError(t, err)
	assert.Equal(t, []string{"UNIT=carbonio-files.service"}, units)
}

func FuzzFindCrashes(f *testing.F) {
	f.Add(journalOfEvents(time.Now(), unitEvent{0, killedMessages}, unitEvent{0, restartMessages}))
	f.Fuzz(func(t *testing.T, text string) {
		var excerpt journal.Excerpt
		for line := range strings.Lines(text) {
			excerpt.Entries = append(excerpt.Entries, journal.Entry{At: time.Unix(1, 0), Text: line})
		}
		for _, crash := range findCrashes(excerpt, time.Time{}) {
			require.Positive(t, crash.Count)
		}
	})
}

func TestACrashKeepsItsOwnFatalLine(t *testing.T) {
	now := time.Now()
	at := now.Add(-time.Hour)
	text := at.Format(time.RFC3339) + " mail a[7]: FATAL: reason\n" +
		journalOfEvents(now, unitEvent{time.Hour, exitedMessages}, unitEvent{time.Hour, restartMessages})
	host := checks.Host{
		Files:   checkstest.FakeFiles(nil),
		Machine: checkstest.FakeMachine{},
		Run:     func(context.Context, string, ...string) (string, error) { return carbonio.NewestFirst(text), nil },
	}

	crashes := crashesByUnit{"a": {At: at}, "earlier": {At: at.Add(-time.Hour)}}
	crashes.addErrorLines(t.Context(), host)
	assert.Equal(t, []string{"FATAL: reason"}, crashes["a"].ErrorLines.Shown())
	assert.Empty(t, crashes["earlier"].ErrorLines)
}
