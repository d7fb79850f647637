package mail

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/streak"
)

func TestAKnownCauseNeedsFewerFailures(t *testing.T) {
	const (
		paused   = "deferred (deferred transport)"
		needsTLS = "deferred (TLS is required, but was not offered by host mta1.example.com[10.0.0.11])"
		oldStore = "deferred (connect to old.example.com[10.0.0.9]:7025: Connection refused)"
	)
	failing := func(count int, relay, result string) mailServer {
		return mailServer{log: normalMorning() + incoming(time.Minute, relay, result).times(count)}
	}

	withOwnThreshold := failing(3, "none", paused)
	withOwnThreshold.settings = func(settings checks.Settings) { streak.FailedAttempts.Set(settings, 20) }
	backAgain := failing(1, "none", oldStore)
	backAgain.responding = []string{"10.0.0.9:7025"}

	runOutcomeTests(t, map[string]outcomeTest{
		"delivery is paused":      {failing(3, "none", paused), "fail broken works", []string{"defer_transports"}},
		"for only two messages":   {failing(2, "none", paused), "ok not-seen works", nil},
		"the user has a number":   {withOwnThreshold, "warn degraded works", nil},
		"another cause":           {failing(3, ownStore, needsTLS), "warn degraded works", []string{"zimbraMtaLmtpTlsSecurityLevel may"}},
		"it needs ten attempts":   {failing(10, ownStore, needsTLS), "fail broken works", nil},
		"a former mailstore":      {failing(1, "none", oldStore), "warn degraded works", []string{"no known node"}},
		"it responds to this run": {backAgain, "ok not-seen works", nil},
	})
}

func afterMorning(lines ...string) mailServer {
	return mailServer{log: normalMorning() + strings.Join(lines, "")}
}

func TestProvidersThatRefuseFewUsers(t *testing.T) {
	// refusals returns so many messages, which take turns at the providers and the users.
	refusals := func(count, providers, users int, reply string) mailServer {
		var lines []string
		for i := range count {
			relay := fmt.Sprintf("mx.p%d.test[192.0.2.9]:25", i%providers)
			lines = append(lines, outgoing(time.Minute, relay, replied(relay, reply, "end of DATA")).with(func(m *message) {
				m.id = fmt.Sprintf("B%d", i)
				m.from = fmt.Sprintf("u%d@example.com", 7+i%users)
				m.to = fmt.Sprintf("r%d@p%d.test", i, i%providers)
			}).times(1))
		}
		return afterMorning(lines...)
	}
	const listed, spam = "554 5.7.1 Client host [192.0.2.11] blocked using zen.spamhaus.org", "550 5.7.1 Message rejected as spam"

	runOutcomeTests(t, map[string]outcomeTest{
		"a blocklist":          {refusals(10, 3, 2, listed), "fail works broken", []string{"3 providers"}},
		"one message less":     {refusals(9, 3, 2, listed), "warn works degraded", []string{"3 providers"}},
		"another reason":       {refusals(20, 2, 3, spam), "fail works broken", nil},
		"and one less":         {refusals(19, 3, 3, spam), "warn works degraded", []string{"3 providers"}},
		"deferrals":            {refusals(20, 3, 3, "421 4.7.28 Unusual rate of mail from your IP address"), "fail works broken", nil},
		"one user":             {refusals(30, 3, 1, listed), "warn works degraded", nil},
		"two users' redirects": {refusals(30, 3, 2, spam), "warn works degraded", nil},
		"one provider":         {refusals(30, 1, 3, listed), "warn works works", nil},
		"two providers":        {refusals(30, 2, 2, listed), "warn works degraded", nil},
		"unknown recipients":   {refusals(30, 3, 2, "550 5.1.1 User unknown"), "ok works works", nil},
		"full mailboxes":       {refusals(30, 3, 2, "552 5.2.2 Over quota"), "ok works works", nil},
		"greylisting of mail":  {refusals(30, 3, 2, "450 4.2.0 Greylisted"), "ok works works", nil},
	})

	effects := refusals(8, 2, 2, listed).check(t)[1].Effects
	assert.Equal(t, "several providers take no mail", effects[0].Evidence)
}

func TestAProgramThatFailsThreeMessages(t *testing.T) {
	const (
		amavis, listManager = "127.0.0.1[127.0.0.1]:10026", "127.0.0.1[127.0.0.1]:8024"
		// amavis 2.13 and Postfix 3.7 gave these replies.
		unsigned = "451 4.7.1 id=19735-18 - Temporary MTA failure on relaying, from MTA(smtp:[127.0.0.1]:10030): " +
			"451 4.7.1 Service unavailable - try again later"
		closedConnection = "451 4.5.0 id=04180-04 - Temporary MTA failure on relaying, From MTA(smtp:[127.0.0.1]:10030) " +
			"during fwd-mail-pip (No response to MAIL (pip), dt: 0.000 s): id=04180-04"
	)
	failed := func(filter, reply string) message {
		return outgoing(time.Minute, filter, replied(filter, reply, "end of DATA"))
	}
	delivered := outgoing(0, "mx.d1.test[192.0.2.1]:25", accepted).with(func(m *message) { m.id = "C#" })
	noTransport := outgoing(time.Minute, "none", "deferred (mail transport unavailable)")

	starting := afterMorning(failed(amavis, unsigned).times(3))
	starting.tested = map[string]any{filtersProbe.Kind: []mailFilter{{Address: "localhost:8465", Milter: true, Starting: true}}}
	traffic := starting.check(t)[1]
	assert.Equal(t, checks.Warn, traffic.Status)
	assert.Contains(t, traffic.Message.String(), "but a mail filter is still starting")

	runOutcomeTests(t, map[string]outcomeTest{
		"OpenDKIM":                   {afterMorning(failed(amavis, unsigned).times(3)), "fail works broken", []string{"OpenDKIM", "restart carbonio-opendkim"}},
		"for only two messages":      {afterMorning(failed(amavis, unsigned).times(2)), "ok works not-seen", nil},
		"amavis":                     {afterMorning(failed(amavis, "451 4.5.0 Error in processing").times(3)), "fail works broken", []string{"amavis at"}},
		"after a restart of Postfix": {afterMorning(failed(amavis, closedConnection).times(3)), "warn works degraded", nil},
		"a server for some mail":     {afterMorning(failed(listManager, "451 4.3.0 Busy").times(3), delivered.times(1)), "warn works degraded", nil},
		"a transport":                {afterMorning(noTransport.times(3)), "fail works broken", []string{"mail transport unavailable"}},
	})
}

func TestAMailstoreWhoseNameIsGone(t *testing.T) {
	bounce := incoming(time.Minute, "none", "bounced (unable to look up host old.example.com: Name or service not known)")
	delivery := func(to string) string {
		return incoming(0, ownStore, accepted).with(func(m *message) { m.id, m.to = "C#", to }).times(1)
	}

	runOutcomeTests(t, map[string]outcomeTest{
		"the first bounce":          {afterMorning(bounce.times(1)), "warn degraded works", []string{"old.example.com", "no known node"}},
		"others get their mail":     {afterMorning(bounce.times(1), delivery("u2@example.com")), "warn degraded works", []string{"old.example.com"}},
		"the account was corrected": {afterMorning(bounce.times(1), delivery("u1@example.com")), "ok works works", nil},
	})
}
