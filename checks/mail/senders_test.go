package mail

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/model/programs"
	"carbonio-check/platform"
)

const (
	annsLogin = "unknown[203.0.113.50], sasl_method=PLAIN, sasl_username=ann@example.com"
	amavis    = "127.0.0.1[127.0.0.1]:10026"
)

// mailing returns the lines of one message to n recipients, which passes amavis. "#" stands for a recipient's number.
func mailing(ago time.Duration, client, from, to string, n int, result string) string {
	first, second := fmt.Sprintf("A%d", ago/time.Second), fmt.Sprintf("B%d", ago/time.Second)
	to = strings.Replace(to, " via ", ">, orig_to=<", 1)
	final, _, _ := strings.Cut(to, ">")
	filtered := message{ago: ago, id: first, to: to, relay: amavis, result: "sent (250 2.0.0 Ok: queued as " + second + ")", by: "smtp"}

	return logged(ago, "smtpd", first+": client="+client) +
		logged(ago, "qmgr", first+": from=<"+from+">, size=300, nrcpt=1 (queue active)") +
		logged(ago, "smtpd", second+": client=localhost[127.0.0.1]") +
		logged(ago, "qmgr", second+": from=<"+from+">, size=500, nrcpt=1 (queue active)") +
		repeatNumbered(n, message{ago: ago, id: second, to: final, relay: "mx.example.net[203.0.113.9]:25", result: result, by: "smtp"}.attempt()) +
		repeatNumbered(n, filtered.attempt())
}

func fromAnn(ago time.Duration, to string, n int) string {
	return mailing(ago, annsLogin, "ann@example.com", to, n, accepted)
}

// checkSenders returns the findings of mail.senders with a limit of 100, and the observation.
func checkSenders(t *testing.T, server mailServer) ([]checks.Finding, string) {
	t.Helper()
	scope := checkstest.Scope(checkstest.Node("mta1.example.com", "10.0.0.11", platform.ComponentMTA))
	scope.Settings = checks.Settings{hourlyRecipientsSetting.Name(): 100}
	module := *Module
	module.Checks = []*checks.Check{sendersCheck}

	observations := checkstest.Observe(t, &module, scope, server.host())
	stored, err := json.Marshal(observations)
	require.NoError(t, err)
	return judgeSenders(scope, checks.NewObservations(observations)), string(stored)
}

func TestRecipientsOfAnAccountAreCounted(t *testing.T) {
	const (
		outside = "r#@example.net"
		warning = "ann@example.com wrote to 101 external recipients in an hour"
	)
	sent := func(client, from, to string) string { return mailing(time.Hour, client, from, to, 101, accepted) }
	fromBob := mailing(50*time.Minute, webmail, "bob@example.com", "s#@example.net", 60, accepted)
	inTwoParts := func(pause time.Duration) string {
		return fromAnn(time.Hour+pause, outside, 60) + fromAnn(time.Hour, "r#@example.info", 41)
	}
	amavisIsDown := func(ago time.Duration, to string, n int) string {
		return repeatNumbered(n, message{ago: ago, id: "C1", to: to, relay: "none", result: "deferred (refused)", by: "smtp"}.attempt())
	}

	for name, test := range map[string]struct{ log, want string }{
		"a mail client":           {fromAnn(time.Hour, outside, 101), warning},
		"exactly the limit":       {fromAnn(time.Hour, outside, 100), ""},
		"webmail":                 {sent(webmail, "Ann@example.com", outside), warning},
		"webmail through mesh":    {sent("localhost[127.0.0.1]", "ann@example.com", outside), warning},
		"a forged sender":         {sent(annsLogin, "bob@example.com", outside), warning},
		"an empty sender":         {sent(annsLogin, "", outside), warning},
		"bounces":                 {mailing(time.Hour, annsLogin, "ann@example.com", outside, 101, "bounced (no)"), warning},
		"a login without domain":  {sent(strings.TrimSuffix(annsLogin, "@example.com"), "", outside), "ann@" + "domain.invalid" + " wrote to 101"},
		"within any hour":         {inTwoParts(59 * time.Minute), warning},
		"in more than an hour":    {inTwoParts(61 * time.Minute), ""},
		"the same people again":   {fromAnn(time.Hour, outside, 60) + fromAnn(50*time.Minute, "R#@example.net", 60), ""},
		"two accounts":            {fromAnn(time.Hour, outside, 60) + fromBob, ""},
		"before the last run":     {fromAnn(25*time.Hour, outside, 101), warning},
		"two days ago":            {fromAnn(27*time.Hour, outside, 101) + fromAnn(time.Hour, outside, 1), ""},
		"colleagues":              {fromAnn(time.Hour, "u#@example.com", 101), ""},
		"to a list":               {fromAnn(time.Hour, outside+" via all@example.com", 101), ""},
		"from outside to a list":  {sent(outsider, "ann@example.com", outside+" via all@example.com"), ""},
		"redirected by a mailbox": {sent(webmail, "s@example.net", outside), ""},
		"a gateway":               {sent("gw[10.0.0.40]", "ann@example.com", outside), ""},
		"retries of deferred mail": {
			logged(5*time.Hour, "smtpd", "C1: client="+annsLogin) + amavisIsDown(5*time.Hour, outside, 60) + amavisIsDown(time.Hour, outside, 101),
			warning,
		},
	} {
		findings, stored := checkSenders(t, mailServer{log: test.log, domainStatus: "active"})
		require.Len(t, findings, 1, name)
		assert.NotContains(t, stored, "example.net", name)

		if test.want == "" {
			assert.Equal(t, checks.Pass, findings[0].Status, "%s: %s", name, findings[0].Message)
		} else {
			assert.Contains(t, findings[0].Message.String(), test.want, name)
		}
	}
}

func TestRecipientsOfAClientWithoutLoginAreCounted(t *testing.T) {
	const (
		pc, gateway = "unknown[10.0.0.77]", "gw[10.0.0.40]"
		madeUp      = "s@made-up.test"
		outside     = "r#@example.net"
	)
	sent := func(client, from, to string) string { return mailing(time.Hour, client, from, to, 101, accepted) }
	inTwoParts := func(secondClient, secondSender string) string {
		return mailing(time.Hour, pc, madeUp, outside, 60, accepted) + mailing(50*time.Minute, secondClient, secondSender, "r#@example.info", 41, accepted)
	}
	passedTo := func(relay string) string { return incoming(time.Minute, relay, accepted).times(1) }

	var allDifferent string
	for i := range 101 {
		allDifferent += mailing(time.Hour-time.Duration(i)*time.Second, pc, fmt.Sprintf("s@d%d.test", i), fmt.Sprintf("r%d@example.net", i), 1, accepted)
	}

	for name, test := range map[string]struct{ log, wantClient string }{
		"one made-up sender":          {sent(pc, madeUp, outside), "10.0.0.77"},
		"senders that all differ":     {allDifferent, "10.0.0.77"},
		"a sender without domain":     {sent(pc, "root", outside), "10.0.0.77"},
		"IPv6":                        {sent("unknown[2001:db8::77]", madeUp, outside), "2001:db8::77"},
		"behind a gateway or NAT":     {sent(gateway, madeUp, outside), "10.0.0.40"},
		"bounced mail":                {mailing(time.Hour, pc, madeUp, outside, 101, "bounced (no)"), "10.0.0.77"},
		"beside hosted senders":       {sent(pc, madeUp, outside) + mailing(50*time.Minute, pc, "ann@example.com", "s#@example.net", 60, accepted), "10.0.0.77"},
		"only with hosted senders":    {inTwoParts(pc, "ann@example.com"), ""},
		"two clients":                 {inTwoParts(gateway, madeUp), ""},
		"exactly the limit":           {mailing(time.Hour, pc, madeUp, outside, 100, accepted), ""},
		"bounces of a gateway":        {sent(gateway, "", outside), ""},
		"incoming through a gateway":  {sent(gateway, madeUp, "u#@example.com"), ""},
		"forwarded through a gateway": {sent(gateway, madeUp, outside+" via u#@example.com"), ""},
		"forwarded by an alias table": {sent(outsider, madeUp, outside+" via u#@former.test"), ""},
		"redirected through the mesh": {sent("localhost[127.0.0.1]", madeUp, outside), ""},
		"relayed by a node":           {sent("mta1.example.com[10.0.0.12]", madeUp, outside), ""},
		"an unlisted mailstore":       {sent(gateway, madeUp, outside) + passedTo(gateway+":7025"), ""},
		"a filter on another machine": {sent(gateway, madeUp, outside) + passedTo(gateway+":10024"), ""},
	} {
		findings, stored := checkSenders(t, mailServer{log: test.log, domainStatus: "active"})
		require.Len(t, findings, 1, name)
		assert.NotRegexp(t, `example\.net|\.test`, stored, name)

		if test.wantClient == "" {
			assert.Equal(t, checks.Pass, findings[0].Status, "%s: %s", name, findings[0].Message)
		} else {
			assert.Equal(t, test.wantClient, findings[0].Target, name)
			assert.Contains(t, findings[0].Message.String(), test.wantClient+" wrote to 101 external recipients", name)
		}
	}
}

func TestAClientIsNotCountedWhileNoHostedDomainIsKnown(t *testing.T) {
	log := mailing(time.Hour, "gw[10.0.0.40]", "s@made-up.test", "r#@example.net", 101, accepted)

	findings, _ := checkSenders(t, mailServer{log: log})
	assert.Equal(t, checks.Pass, findings[0].Status, findings[0].Message)

	findings, _ = checkSenders(t, mailServer{log: log + incoming(time.Minute, ownStore, accepted).times(1)})
	assert.Equal(t, checks.Warn, findings[0].Status, findings[0].Message)
}

func TestWithoutLDAPTheLogShowsTheLocalDomains(t *testing.T) {
	log := mailing(time.Hour, webmail, "ann@example.com", "r#@example.net", 101, accepted) +
		fromAnn(50*time.Minute, "u#@example.com", 101) + incoming(time.Minute, ownStore, accepted).times(1)

	findings, _ := checkSenders(t, mailServer{log: log})
	assert.Equal(t, "ann@example.com wrote to 101 external recipients in an hour", findings[0].Message.String())
}

func TestABurstIsOneEventUntilAnotherDay(t *testing.T) {
	// The start and the end of the first burst must be on one day.
	ago := 25 * time.Hour
	if at := time.Now().Add(-ago); at.Add(time.Minute).UTC().Day() != at.UTC().Day() {
		ago += 10 * time.Minute
	}
	identify := func(server mailServer) string {
		findings, _ := checkSenders(t, server)
		require.Equal(t, checks.Warn, findings[0].Status)
		return findings[0].Message.WithoutAmounts() + findings[0].Evidence["when"].WithoutAmounts()
	}
	start, end := fromAnn(ago, "r#@example.net", 300), fromAnn(ago-time.Second, "s#@example.net", 200)
	rotated := fstest.MapFS{programs.MailLog[1:] + ".1": {Data: []byte(start + end), ModTime: time.Now().Add(-20 * time.Hour)}}

	whole := identify(mailServer{log: start + end})
	assert.Equal(t, whole, identify(mailServer{log: start}), "while it goes on")
	assert.Equal(t, whole, identify(mailServer{log: end}), "when its start has left the log")
	assert.Equal(t, whole, identify(mailServer{log: fromAnn(time.Minute, "r#@example.net", 1), files: rotated}), "after a rotation")
	assert.NotEqual(t, whole, identify(mailServer{log: start + end + fromAnn(time.Minute, "r#@example.net", 101)}), "a smaller one, a day later")
}
