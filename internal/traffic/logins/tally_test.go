package logins

import (
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/platform"
)

func TestLoginsOfTheTestAccountDoNotCount(t *testing.T) {
	tally := NewTally(Options{testAccounts: testaccount.Names{"check@example.com"}}, time.Now())
	for _, login := range []Attempt{
		{Account: "ann@example.com", Result: ServerError},
		{Account: "check@example.com", Result: ServerError},
		{Account: "ChEck@example.com", Result: Succeeded},
		{Account: "carbonio-check-mbox2@example.com", Result: Succeeded},
	} {
		login.Protocol, login.At = IMAP, time.Now()
		tally.Add(platform.ComponentProxy, login)
	}

	record := tally.Records(t.Context(), checks.Host{Files: fstest.MapFS{}, Machine: checkstest.FakeMachine{}})[0]
	assert.Equal(t, 1, record.Failed.Attempts)
	assert.Zero(t, record.Success)
}
