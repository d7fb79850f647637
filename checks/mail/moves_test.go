package mail

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/maillog"
	"carbonio-check/internal/read/postqueue"
	"carbonio-check/internal/traffic/delivery"
)

// logged returns a line that a Postfix service wrote on the MTA some time ago.
func logged(ago time.Duration, service, text string) string {
	return fmt.Sprintf("%s mta1 postfix/%s[7]: %s\n", time.Now().Add(-ago).Format(time.RFC3339Nano), service, text)
}

// loggedAttempt returns the line of a delivery attempt.
func loggedAttempt(ago time.Duration, id, relay, status string) string {
	return logged(ago, "lmtp", id+": to=<"+id+"@example.com>, relay="+relay+", delay=1, dsn=4.0.0, status="+status)
}

// repeatNumbered returns n copies of a text, each with its number in place of "#".
func repeatNumbered(n int, text string) string {
	var all strings.Builder
	for i := range n {
		all.WriteString(strings.ReplaceAll(text, "#", fmt.Sprint(i+1)))
	}
	return all.String()
}

// queued returns the listing of n messages with the IDs A1, A2 and so on, which arrived three hours ago.
func queued(n int, queue, reason string) string {
	line := postqueueLine(queue, int(time.Now().Add(-3*time.Hour).Unix()), reason)
	return repeatNumbered(n, strings.Replace(line, "87697A4229F", "A#", 1))
}

func mtaWithLog(log string, commands map[string]string) checks.Host {
	return checks.Host{
		Files:   checkstest.FakeFiles(map[string]string{programs.MailLog[1:]: log}),
		Zextras: checkstest.FakeCommands(commands),
		Run:     checkstest.FakeCommands(commands),
		Machine: checkstest.FakeMachine{Name: "mta1.example.com"},
		Network: checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED }},
	}
}

func TestQueueIsJudgedWithTheLog(t *testing.T) {
	const (
		mailstore    = "mbox1.example.com[10.0.0.11]:7025"
		storeError   = "host mbox1.example.com[10.0.0.11] said: 451 4.0.0 Try again (in reply to end of DATA command)"
		overQuota    = "host mbox1.example.com[10.0.0.11] said: 452 4.2.2 Over quota (in reply to end of DATA command)"
		needsTLS     = "host mbox1.example.com[10.0.0.11] said: 451 4.2.2 Only on TLS (in reply to MAIL FROM command)"
		storeRefused = "connect to mbox1.example.com[10.0.0.11]:7025: Connection refused"
		filterError  = "host 127.0.0.1[127.0.0.1] said: 451 4.5.0 Error, id=# (in reply to end of DATA command)"
	)
	longLog := logged(day, "master", "daemon started")
	storeDefers := loggedAttempt(time.Minute, "A1", mailstore, "deferred ("+storeError+")")
	storeDelivered := loggedAttempt(time.Hour, "B1", mailstore, "sent (250 2.1.5 OK)")
	clientConnects := logged(0, "smtpd", "connect from unknown[192.0.2.7]")

	tests := map[string]struct {
		listing, log string
		want         checks.Status
	}{
		"nothing delivered since one message came": {queued(1, "deferred", storeError), longLog + storeDefers, checks.Fail},
		"one message fails among others":           {queued(1, "deferred", storeError), longLog + storeDelivered + storeDefers, checks.Pass},
		"many fail after a recent delivery":        {queued(10, "deferred", storeError), longLog + storeDelivered + storeDefers, checks.Warn},
		"a short log and few messages":             {queued(9, "deferred", storeError), storeDefers, checks.Pass},
		"a short log and many messages":            {queued(10, "deferred", storeError), storeDefers, checks.Fail},
		"logging has stopped":                      {queued(1, "deferred", storeError), longLog, checks.Pass},
		"full mailboxes on an idle server":         {queued(30, "deferred", overQuota), longLog + clientConnects, checks.Pass},
		"full mailboxes without a status code": {
			queued(30, "deferred", "host mbox1.example.com[10.0.0.11] said: 452 Full (in reply to RCPT TO command)"), "", checks.Pass,
		},
		"a mailbox status for the whole session": {queued(1, "deferred", needsTLS), "", checks.Fail},
		"the mailstore is back":                  {queued(50, "deferred", storeRefused), longLog + storeDelivered, checks.Pass},
		"another host has delivered": {
			queued(50, "deferred", storeRefused), clientConnects + strings.Replace(storeDelivered, " mta1 ", " mta2 ", 1), checks.Fail,
		},
		"another filter on the same host works": {
			queued(10, "deferred", filterError),
			loggedAttempt(time.Hour, "A1", "127.0.0.1[127.0.0.1]:10032", "deferred ("+filterError+")") +
				loggedAttempt(time.Minute, "B1", "127.0.0.1[127.0.0.1]:10030", "sent (250 Ok)"),
			checks.Fail,
		},
		"the active queue stands still": {queued(1, "active", ""), longLog + clientConnects, checks.Fail},
		"the active queue moves slowly": {queued(10, "active", ""), longLog + storeDelivered, checks.Warn},
		"deferred mail is being retried": {
			queued(200, "active", ""),
			longLog + repeatNumbered(200, loggedAttempt(time.Hour, "A#", "none", "deferred (connect to a[192.0.2.1]:25: timed out)")),
			checks.Pass,
		},
		"some mail is being retried, without a log": {queued(99, "active", ""), "", checks.Pass},
		"released mail is being delivered": {
			queued(200, "active", ""), longLog + logged(time.Minute, "postsuper", "Released from hold: 200 messages"), checks.Pass,
		},
		"released mail is deferred again": {
			queued(10, "deferred", storeError), logged(2*time.Minute, "postsuper", "Released from hold: 10 messages") + storeDefers, checks.Fail,
		},
		"the queue manager is dead": {queued(1, "incoming", ""), longLog + clientConnects, checks.Fail},
		"hold never fails":          {queued(40, "hold", storeRefused), longLog + clientConnects, checks.Warn},
	}

	for name, test := range tests {
		finding := findingOnMTA(t, queueCheck, mtaWithLog(test.log, map[string]string{postqueue.Path + " -j": test.listing}))
		assert.Equal(t, test.want, finding.Status, "%s: %s", name, finding.Message)
	}
}

func TestFailedLookupsNeedABrokenResolver(t *testing.T) {
	listing := queued(3, "deferred", "Host or domain name not found. Name service error for name=d#.example.net type=MX: Host not found, try again")

	for lookupErr, want := range map[error]checks.Status{nil: checks.Pass, &net.DNSError{IsTemporary: true}: checks.Fail} {
		host := mtaWithLog("", map[string]string{postqueue.Path + " -j": listing})
		host.Network = checkstest.FakeNetwork{LookupFunc: func(context.Context, string) ([]netip.Addr, error) { return nil, lookupErr }}
		assert.Equal(t, want, findingOnMTA(t, queueCheck, host).Status)
	}
}

func TestOnlyALocalSenderIsKept(t *testing.T) {
	for domain, want := range map[string]senderCount{"example.com": {"ann@example.com", 50}, "example.net": {}} {
		data, err := observeQueue(t.Context(), mtaWithLog("", map[string]string{
			postqueue.Path + " -j": queued(50, "deferred", "host a[192.0.2.1] said: 450 <bob@example.org> later"),
			carbonio.PostconfPath + " -x virtual_mailbox_domains virtual_alias_domains mydestination": "virtual_mailbox_domains = " +
				domain + "\nvirtual_alias_domains =\nmydestination =\n",
		}), logTarget{})

		require.NoError(t, err)
		assert.Equal(t, want, data.DominantSender)
		assert.NotContains(t, fmt.Sprint(data, data.Progress), "bob")
	}
}

func TestTraffic(t *testing.T) {
	const mailstore = "mbox1.example.com[10.0.0.11]:7025"
	refusal := func(reply string) string {
		return logged(time.Minute, "smtpd", "NOQUEUE: reject: RCPT from unknown[192.0.2.#]: "+reply+"; from=<a@example.org> to=<b@example.com>")
	}
	bounces := func(reply string) string {
		return repeatNumbered(10, loggedAttempt(time.Minute, "A#", mailstore,
			"bounced (host mbox1.example.com[10.0.0.11] said: "+reply+" (in reply to end of DATA command))"))
	}
	refused := refusal("451 4.3.0 <b@example.com>: Temporary lookup failure")
	accepted := func(client string) string {
		return logged(time.Minute, "smtpd", "B1: client="+client) + logged(time.Minute, "qmgr", "B1: from=<a@example.org>, size=1")
	}

	tests := map[string]struct {
		log  string
		want checks.Status
	}{
		"no log":                       {"", checks.Skip},
		"five clients are refused":     {repeatNumbered(5, refused), checks.Fail},
		"four clients are refused":     {repeatNumbered(4, refused), checks.Warn},
		"two clients are refused":      {repeatNumbered(2, refused), checks.Skip},
		"one client is refused often":  {strings.Repeat(repeatNumbered(1, refused), 19), checks.Skip},
		"an outsider is accepted":      {repeatNumbered(5, refused) + accepted("a[192.0.2.99]"), checks.Skip},
		"refusals have just begun":     {accepted("a[192.0.2.99]") + repeatNumbered(5, refused), checks.Fail},
		"only mynetworks is accepted":  {repeatNumbered(5, refused) + accepted("a[10.0.0.5]"), checks.Fail},
		"only a user is accepted":      {repeatNumbered(5, refused) + accepted("a[192.0.2.99], sasl_method=PLAIN"), checks.Fail},
		"Postfix was reloaded since":   {repeatNumbered(5, refused) + logged(0, "master", "reload -- version 3.8"), checks.Warn},
		"greylisting":                  {repeatNumbered(5, refusal("451 4.3.2 Greylisted")), checks.Skip},
		"spam is refused":              {repeatNumbered(5, refusal("554 5.7.1 Blocked")), checks.Skip},
		"postscreen tests new clients": {repeatNumbered(5, strings.Replace(refusal("450 4.3.2 Service currently unavailable"), "smtpd", "postscreen", 1)), checks.Skip},
		"refusals at the end of data": {
			repeatNumbered(5, logged(0, "smtpd", "A#: client=a[192.0.2.#]")+
				logged(0, "smtpd", "A#: reject: END-OF-MESSAGE from a[192.0.2.#]: 451 4.3.5 Server configuration problem; from=<>")),
			checks.Fail,
		},
		"refusals over an hour ago": {
			repeatNumbered(5, logged(61*time.Minute, "smtpd", "NOQUEUE: reject: MAIL from a[192.0.2.#]: 452 4.3.1 Full")), checks.Warn,
		},
		"a mailstore bounces, behind a filter that accepts": {
			bounces("554 5.0.0 Failure") + loggedAttempt(0, "B1", "127.0.0.1[127.0.0.1]:10024", "sent (250 Ok)"), checks.Fail,
		},
		"a mailstore also delivers": {bounces("550 5.1.1 No such user") + loggedAttempt(0, "B1", mailstore, "sent (250 Ok)"), checks.Pass},
		"full mailboxes bounce":     {bounces("552 5.2.2 Over quota"), checks.Skip},
	}

	for name, test := range tests {
		host := mtaWithLog(test.log, map[string]string{carbonio.PostconfPath + " -x mynetworks": "mynetworks = 10.0.0.0/24"})
		finding := findingOnMTA(t, trafficCheck, host)
		assert.Equal(t, test.want, finding.Status, "%s: %s", name, finding.Message)
		assert.NotContains(t, finding.Message.String(), "@")
	}
}

func TestLogIsReadAcrossARotation(t *testing.T) {
	var rotated bytes.Buffer
	writer := gzip.NewWriter(&rotated)
	_, err := writer.Write([]byte(logged(time.Hour, "qmgr", "first")))
	require.NoError(t, err)
	require.NoError(t, writer.Close())

	host := mtaWithLog(logged(0, "submission/smtpd", "second"), nil)
	host.Files.(fstest.MapFS)["var/log/carbonio.log-20260101.gz"] = &fstest.MapFile{Data: rotated.Bytes(), ModTime: time.Now()}

	var lines []string
	_, err = maillog.Read(t.Context(), host, time.Now(), day, maillog.MaxBytes, func(line maillog.Line) { lines = append(lines, line.Message) })
	require.NoError(t, err)
	assert.Equal(t, []string{"first", "second"}, lines)
}

// The source is src/postqueue/showq_json.c of Postfix 3.11.
func TestFieldsThatPostfix311AddsAreIgnored(t *testing.T) {
	plain := queued(1, "deferred", "deferred transport")
	want, err := countListing(plain)
	require.NoError(t, err)
	got, err := countListing(strings.ReplaceAll(plain, `{"address"`, `{"orig_address": "a@example.com", "bounce_reason": "x", "address"`))
	require.NoError(t, err)
	assert.Equal(t, want, got)
}

func TestTraditionalTimestampAtNewYear(t *testing.T) {
	now := time.Date(2027, 1, 1, 0, 5, 0, 0, time.FixedZone("CET", 3600))
	host := mtaWithLog("Dec 31 23:55:00 MTA1 postfix/qmgr[7]: A1: removed\n", nil)
	coverage, err := maillog.Read(t.Context(), host, now, day, maillog.MaxBytes, func(maillog.Line) {})
	require.NoError(t, err)
	assert.Equal(t, 10*time.Minute, now.Sub(coverage.Start))

	// The year has ended for the writer, who is further east than the node.
	host = mtaWithLog("Jan  1 00:04:00 mta1 postfix/qmgr[7]: A1: removed\n", nil)
	host.Files.(fstest.MapFS)[programs.MailLog[1:]].ModTime = now.Add(-time.Minute)
	coverage, err = maillog.Read(t.Context(), host, now.UTC(), day, maillog.MaxBytes, func(maillog.Line) {})
	require.NoError(t, err)
	assert.Equal(t, time.Minute, now.Sub(coverage.Start))
}

func TestOnlyFaultsOfTheServerFailAcceptance(t *testing.T) {
	for reply, want := range map[string]bool{
		"421 4.3.2 All server ports are busy":     true,
		"452 4.3.1 Insufficient system storage":   true,
		"451 4.3.5 Server configuration problem":  true,
		"450 4.3.2 Service currently unavailable": false,
		"421 4.7.0 Too many connections":          false,
		"451 4.7.1 Try again later":               false,
		"451 4.3.0 Greylisted":                    false,
		"452 4.2.2 Over quota":                    false,
		"530 5.7.0 Must issue a STARTTLS command": false,
		"553 5.7.1 Sender address: not logged in": false,
	} {
		assert.Equal(t, want, isServerFault(reply), reply)
	}
}

func TestParsePolicyServices(t *testing.T) {
	services := parsePolicyServices(map[string]string{
		policyDefaultActionParameter: "451 4.3.5 Server configuration problem",
		"smtpd_sender_restrictions":  "warn_if_reject check_policy_service inet:a:1, warn_if_reject check_policy_service inet:b:2",
		"smtpd_recipient_restrictions": "check_policy_service inet:a:1,check_policy_service { unix:private/c, default_action = DUNNO }, " +
			"permit, check_policy_service inet:unreached:3",
	})

	assert.Equal(t, []policyService{
		{Endpoint: "inet:a:1"}, {Endpoint: "inet:b:2", Optional: true}, {Endpoint: "unix:private/c", Optional: true},
	}, services)
}

func TestOwnAddressIsLookedUpInBlocklists(t *testing.T) {
	own := []netip.Addr{netip.MustParseAddr("192.0.2.7")}

	for _, test := range []struct {
		entry, reply string
		isListed     bool
	}{
		{"bl.example.net", "127.0.0.2", true},
		{"bl.example.net=127.0.0.[3..4]", "127.0.0.2", false},
		{"bl.example.net", "127.255.255.254", false},
		{"bl.example.net", "198.51.100.1", false},
	} {
		network := checkstest.FakeNetwork{LookupFunc: func(_ context.Context, name string) ([]netip.Addr, error) {
			assert.Equal(t, "7.2.0.192.bl.example.net.", name)
			return []netip.Addr{netip.MustParseAddr(test.reply)}, nil
		}}
		assert.Equal(t, test.isListed, len(blocklist{Entry: test.entry}.findListed(t.Context(), network, own)) > 0, test)
	}
}

func FuzzPostfixTexts(f *testing.F) {
	f.Add("Jan  1 12:00:00 mta1 postfix/lmtp[7]: A1: to=<a>, relay=b[10.0.0.1]:7025, status=bounced (host b[10.0.0.1] said: 550 5.1.1)")
	f.Add("check_policy_service { inet:a:1, { default_action = 451 x } }")

	f.Fuzz(func(t *testing.T, text string) {
		_, _ = observeTraffic(t.Context(), mtaWithTraffic(text, 0), logTarget{})
		delivery.ParseFailure(text).Hop.Provider()
		parsePolicyServices(map[string]string{smtpdRestrictionParameters[0]: text})
	})
}

func TestMailForHostedDomainsWaitsWithoutAHop(t *testing.T) {
	longLog := logged(day, "master", "daemon started")
	delivered := loggedAttempt(time.Minute, "B1", "mbox1.example.com[10.0.0.11]:7025", "sent (250 2.1.5 OK)")
	filtered := loggedAttempt(time.Minute, "B1", "127.0.0.1[127.0.0.1]:10024", "sent (250 Ok)")
	released := logged(time.Minute, "postsuper", "Released from hold: 13 messages")

	for _, reason := range []string{
		"deferred transport", "unknown mail transport error", "mail transport unavailable", "user lookup error",
		"unable to look up host mbox1.example.com: Temporary failure in name resolution", "closed for maintenance",
	} {
		deferred := loggedAttempt(time.Hour, "A1", "none", "deferred ("+reason+")")
		outgoing := repeatNumbered(20, strings.Replace(queued(1, "deferred", reason), "@example.org", "@d#.example.net", 1))

		for name, test := range map[string]struct {
			listing, log string
			want         checks.Status
		}{
			"many messages and no log": {queued(13, "deferred", reason), "", checks.Fail},
			"only the filter works":    {queued(1, "deferred", reason), longLog + deferred + filtered, checks.Fail},
			"outgoing mail waits too":  {outgoing + queued(2, "deferred", reason), longLog + deferred, checks.Fail},
			"the backlog drains":       {queued(13, "deferred", reason), longLog + deferred + delivered, checks.Pass},
			"mail was just released":   {queued(13, "deferred", reason), longLog + deferred + released, checks.Pass},
		} {
			finding := findingOnMTA(t, queueCheck, mtaWithLog(test.log, map[string]string{
				postqueue.Path + " -j": test.listing,
				carbonio.PostconfPath + " -x virtual_mailbox_domains virtual_alias_domains": "virtual_mailbox_domains = " +
					"example.org\nvirtual_alias_domains =\n",
			}))
			assert.Equal(t, test.want, finding.Status, "%s, %s: %s", reason, name, finding.Message)
		}
	}

	// Mail to a mistyped domain can have such a reason too.
	listing := queued(13, "deferred", "unable to look up host example.org: Temporary failure in name resolution")
	finding := findingOnMTA(t, queueCheck, mtaWithLog("", map[string]string{postqueue.Path + " -j": listing}))
	assert.Equal(t, checks.Pass, finding.Status)
}

func TestFixPointsToTheStalledHop(t *testing.T) {
	for reason, want := range map[string]string{
		"connect to mbox1.example.com[10.0.0.11]:7025: Connection refused":      "/opt/zextras/log/mailbox.log",
		"connect to 127.0.0.1[127.0.0.1]:10024: Connection refused":             "amavis",
		"SASL authentication failed; server a.example.net[192.0.2.1] said: 535": "smtp_sasl_password_maps",
		"mail transport unavailable":                                            "transport_maps",
	} {
		host := mtaWithLog("", map[string]string{postqueue.Path + " -j": queued(12, "deferred", reason)})
		assert.Contains(t, findingOnMTA(t, queueCheck, host).Remedy.String(), want)
	}
}

func TestFixForADominantSenderCountsSenders(t *testing.T) {
	finding := findingOnMTA(t, queueCheck, mtaWithLog("", map[string]string{
		postqueue.Path + " -j": queued(501, "deferred", "host a[192.0.2.1] said: 451 4.2.0 Greylisted"),
		carbonio.PostconfPath + " -x virtual_mailbox_domains virtual_alias_domains mydestination": "virtual_mailbox_domains = " +
			"example.com\nvirtual_alias_domains =\nmydestination =\n",
	}))

	assert.Contains(t, finding.Remedy.String(), `"sender"`)
	assert.NotContains(t, finding.Remedy.String(), "status=deferred")
}
