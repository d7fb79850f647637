package mail

import (
	"testing"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/streak"
)

func TestAKnownCauseNeedsFewerFailures(t *testing.T) {
	const (
		needsTLS = "deferred (TLS is required, but was not offered by host mta1.example.com[10.0.0.11])"
		oldStore = "deferred (connect to old.example.com[10.0.0.9]:7025: Connection refused)"
	)
	failing := func(count int, relay, result string) mailServer {
		return mailServer{log: normalMorning() + incoming(time.Minute, relay, result).times(count)}
	}

	withOwnThreshold := failing(3, ownStore, needsTLS)
	withOwnThreshold.settings = func(settings checks.Settings) { streak.FailedAttempts.Set(settings, 20) }
	backAgain := failing(1, "none", oldStore)
	backAgain.responding = []string{"10.0.0.9:7025"}

	runOutcomeTests(t, map[string]outcomeTest{
		"Postfix demands TLS":     {failing(3, ownStore, needsTLS), "fail broken works", []string{"zimbraMtaLmtpTlsSecurityLevel may"}},
		"for only two messages":   {failing(2, ownStore, needsTLS), "ok not-seen works", nil},
		"the user has a number":   {withOwnThreshold, "warn degraded works", nil},
		"the cause is unknown":    {failing(3, ownStore, "deferred (host mta1.example.com[10.0.0.11] refused to talk to me: 421 4.3.2 Busy)"), "warn degraded works", nil},
		"a former mailstore":      {failing(1, "none", oldStore), "warn degraded works", []string{"no known node"}},
		"it responds to this run": {backAgain, "ok not-seen works", nil},
	})
}
