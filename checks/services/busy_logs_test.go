package services

import (
	"context"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/logtail"
)

func TestABusyLogReportsThePeriodThatWasRead(t *testing.T) {
	at := time.Now().Add(-10 * time.Minute)
	line := at.Format(logTimeLayout) + ",000 INFO  [main] [] misc - " + strings.Repeat("x", 1000) + "\n"
	entry := at.Format(time.RFC3339) + " svc1 consul[812]: [INFO]  agent: Synced check\n"

	for count, isCut := range map[int]bool{10: false, maxJournalEntries: true} {
		host := checks.Host{
			Files:   fstest.MapFS{programs.MailboxLog[1:]: {Data: []byte(strings.Repeat(line, count)), ModTime: at}},
			Run:     func(context.Context, string, ...string) (string, error) { return strings.Repeat(entry, count), nil },
			Machine: checkstest.FakeMachine{},
		}

		for _, source := range []logSource{{File: programs.MailboxLog}, {Unit: programs.Consul.Unit}} {
			matches, err := observeLog(t.Context(), host, checks.Target[logSource]{Ask: source})
			require.NoError(t, err)

			if !isCut {
				assert.Empty(t, matches, source)
			} else if assert.Len(t, matches, 1, source) {
				assert.InDelta(t, 10, matches[0].Covered.Minutes(), 5, source)
			}
		}
	}
}

func TestARotatedLogThatWasNotReadIsNamed(t *testing.T) {
	files := fstest.MapFS{programs.MailboxLog[1:]: {ModTime: time.Now()}, programs.MailboxLog[1:] + ".1.xz": {ModTime: time.Now()}}
	host := checks.Host{Files: files, Machine: checkstest.FakeMachine{}}

	matches, err := observeLog(t.Context(), host, checks.Target[logSource]{Ask: logSource{File: programs.MailboxLog}})
	require.NoError(t, err)
	require.Len(t, matches, 1)
	assert.Equal(t, logtail.Unreadable, matches[0].Omission)
}
