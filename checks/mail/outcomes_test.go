package mail

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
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
	"carbonio-check/checks/peer"
	"carbonio-check/checks/systemd"
	"carbonio-check/fixtures/paste"
	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/read/postqueue"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/platform"
)

// A mailServer is a single server with a mail log. Its domain example.com has the accounts u1 to u12.
type mailServer struct {
	log, queue, relayHost string
	// mailboxUptime is how long the mailbox service has run. Zero stands for a long time.
	mailboxUptime time.Duration
	// responding holds the addresses that send a greeting. All others refuse connections.
	responding []string
	lookupErr  error
	settings   func(checks.Settings)
	moreNodes  []platform.Node
	files      fstest.MapFS
	// tested holds the data of further probes by their kind.
	tested map[string]any
	// domainStatus is that of example.com in LDAP. If it is empty, LDAP cannot be read.
	domainStatus string
}

func (s mailServer) host() checks.Host {
	const uptime = 100 * day
	show := func(unit string, active time.Duration) string {
		return fmt.Sprintf("Id=%s.service\nActiveState=active\nActiveEnterTimestampMonotonic=%d\n\n", unit, (uptime - active).Microseconds())
	}
	if s.mailboxUptime == 0 {
		s.mailboxUptime = 50 * day
	}

	const mailboxUnits = "carbonio-appserver.service carbonio-appserver-db.service"
	units := show("carbonio-appserver", s.mailboxUptime) + show("carbonio-appserver-db", 50*day)

	domains := "virtual_mailbox_domains = example.com example.org\nvirtual_alias_domains =\n"
	host := mtaWithLog(s.log, map[string]string{
		postqueue.Path + " -j":                   s.queue,
		carbonio.PostconfPath + " -x mynetworks": "mynetworks = 127.0.0.0/8 10.0.0.11/32 10.0.0.40/32",
		carbonio.PostconfPath + " -x virtual_mailbox_domains virtual_alias_domains":                                        domains,
		carbonio.PostconfPath + " -x virtual_mailbox_domains virtual_alias_domains mydestination":                          domains + "mydestination =\n",
		carbonio.PostconfPath + " -x virtual_mailbox_maps":                                                                 "virtual_mailbox_maps = " + repeatNumbered(12, "u#@example.com "),
		"systemctl show --property=" + systemd.UnitDetailPropertyNames + " " + mailboxUnits:                                units,
		"systemctl show --property=" + systemd.UnitDetailPropertyNames + " " + mailboxUnits + " carbonio-openldap.service": units,
	})

	files := host.Files.(fstest.MapFS)
	files["proc/uptime"] = &fstest.MapFile{Data: fmt.Appendf(nil, "%.0f 0", uptime.Seconds())}
	files["opt/zextras/common/conf/main.cf"] = &fstest.MapFile{Data: []byte("relayhost = " + s.relayHost)}
	maps.Copy(files, s.files)

	host.Machine = checkstest.FakeMachine{Name: "mta1.example.com", Links: []checks.Interface{
		{Addresses: []netip.Prefix{netip.MustParsePrefix("10.0.0.11/24"), netip.MustParsePrefix("10.0.0.12/24")}},
	}}
	host.Network = checkstest.FakeNetwork{
		LookupFunc: func(context.Context, string) ([]netip.Addr, error) { return nil, s.lookupErr },
		DialFunc: func(_ context.Context, _, address string) (net.Conn, error) {
			if !strings.Contains(strings.Join(s.responding, " "), address) {
				return nil, syscall.ECONNREFUSED
			}
			client, server := net.Pipe()
			go func() {
				defer server.Close()
				_, _ = io.WriteString(server, "220 ready\r\n")
				_, _ = io.Copy(io.Discard, server)
			}()
			return client, nil
		},
	}
	if s.domainStatus == "" {
		return host
	}
	return provisioningtest.Serve(host, "mta1.example.com", provisioningtest.Directory{
		Domains: map[string]provisioningtest.Values{"example.com": {provisioning.DomainStatus: {s.domainStatus}}},
	})
}

// check returns the findings of mail.queue and mail.traffic.
func (s mailServer) check(t *testing.T) []checks.Finding {
	t.Helper()

	node := checkstest.Node("mta1.example.com", "10.0.0.11", platform.ComponentMTA, platform.ComponentMailstore)
	scope := checkstest.Scope(append([]platform.Node{node}, s.moreNodes...)...)
	if s.settings != nil {
		scope.Settings = checks.Settings{}
		s.settings(scope.Settings)
	}

	host := s.host()
	var observations []checks.Observation
	for _, probe := range []checks.AnyProbe{queueProbe, trafficProbe} {
		plan, err := probe.Plan(scope, host)
		require.NoError(t, err)
		data, err := plan[0].Observe(t.Context(), host)
		require.NoError(t, err)
		observations = append(observations, checks.Observation{Kind: plan[0].Kind, Target: plan[0].Target, At: time.Now(), Data: data})
	}

	for kind, value := range s.tested {
		data, err := json.Marshal(value)
		require.NoError(t, err)
		observations = append(observations, checks.Observation{Kind: kind, Target: observations[0].Target, At: time.Now(), Data: data})
	}

	findings, _ := judge(scope, checks.NewObservations(observations))
	return findings
}

// An outcomeTest expects the worst status and the states of incoming and outgoing mail, as in "fail broken works".
type outcomeTest struct {
	server mailServer
	want   string
	// words must appear in the message, the fix or the traits.
	words []string
}

func runOutcomeTests(t *testing.T, tests map[string]outcomeTest) {
	t.Helper()

	for name, test := range tests {
		status, text, problems := "ok", "", 0
		states := map[userservice.Service]userservice.State{}

		for _, finding := range test.server.check(t) {
			text += fmt.Sprintln(finding.Message, paste.Unwrap(finding.Remedy.String()), finding.Marks.Traits())
			if finding.Status != checks.Pass && finding.Status != checks.Skip {
				status = string(finding.Status)
				problems++
			}
			for _, effect := range finding.Effects {
				assert.True(t, effect.State != userservice.Broken || finding.Status == checks.Fail, name)
				if known := states[effect.Service]; known != userservice.Broken && known != userservice.Degraded {
					states[effect.Service] = effect.State
				}
			}
		}

		got := fmt.Sprint(status, " ", states[userservice.IncomingMail], " ", states[userservice.OutgoingMail])
		assert.Equal(t, test.want, got, "%s: %s", name, text)
		assert.LessOrEqual(t, problems, 1, "%s: one fault is one problem: %s", name, text)
		assert.NotContains(t, text, "@", name)
		for _, words := range test.words {
			assert.Contains(t, text, words, name)
		}
	}
}

// recordedLog returns a log of testdata/logs, moved in time so that its last line was written just now.
func recordedLog(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join("testdata/logs", name+".log"))
	require.NoError(t, err)

	lines := strings.Split(strings.TrimSpace(string(content)), "\n")
	var end time.Time
	for i, line := range slices.Backward(lines) {
		stamp, rest, _ := strings.Cut(line, " mail ")
		at, err := time.Parse(time.RFC3339, stamp)
		require.NoError(t, err)
		if end.IsZero() {
			end = at
		}
		lines[i] = time.Now().Add(at.Sub(end)).Format(time.RFC3339Nano) + " mta1 " + rest + "\n"
	}
	return strings.Join(lines, "")
}

// Postfix 3.7 wrote these logs, with amavis and OpenDKIM connected as in Carbonio. They keep a part of the messages.
func TestRecordedLogs(t *testing.T) {
	recorded := func(name string) mailServer { return mailServer{log: recordedLog(t, name)} }
	withRelay := recorded("relay_wants_a_login")
	withRelay.relayHost = "[mx.example.net]:587"

	runOutcomeTests(t, map[string]outcomeTest{
		"healthy":      {recorded("healthy"), "ok works works", nil},
		"store":        {recorded("store_owned_by_root"), "fail broken works", []string{"451 4.0.0", "mailbox log"}},
		"NAT":          {recorded("lmtp_times_out"), "fail broken works", []string{"192.0.2.11", "timed out"}},
		"loop":         {recorded("loop"), "fail broken works", []string{"loops back to myself", "zimbraMailTransport"}},
		"relay":        {withRelay, "fail not-seen broken", []string{"530 5.7.0 Authentication required", "log in to the relay host"}},
		"one provider": {recorded("no_ptr_record"), "warn not-seen not-seen", []string{"big.example.net", "550 5.7.25", "for a PTR record"}},
		"table":        {recorded("table_not_built"), "fail broken not-seen", []string{"postmap hash:/opt/zextras/conf/postfix_rbl_override"}},
		"mynetworks":   {recorded("node_not_in_mynetworks"), "fail works broken", []string{"not logged in", "mynetworks"}},
	})
}

// These are the clients and next hops of the following tests.
const (
	outsider   = "mx.example.net[203.0.113.50]"
	webmail    = "mta1.example.com[10.0.0.11]"
	ownStore   = "mta1.example.com[10.0.0.11]:7025"
	otherStore = "mbox2.example.com[10.0.0.22]:7025"
	relayHost  = "relay.example.net[192.0.2.50]:587"
	accepted   = "sent (250 2.0.0 Ok)"
)

// A message is logged with its client, its sender and one attempt. "#" in a field stands for the number of a copy.
type message struct {
	ago                                     time.Duration
	id, client, from, to, relay, result, by string
	delay                                   time.Duration
}

func incoming(ago time.Duration, relay, result string) message {
	return message{ago: ago, client: outsider, from: "s@example.net", to: "u#@example.com", relay: relay, result: result, by: "lmtp"}
}

func outgoing(ago time.Duration, relay, result string) message {
	return message{ago: ago, client: webmail, from: "u#@example.com", to: "r#@d#.test", relay: relay, result: result, by: "smtp"}
}

func (m message) with(change func(*message)) message {
	change(&m)
	return m
}

// times returns the lines of n copies of the message.
func (m message) times(n int) string {
	if m.id == "" {
		m.id = "A#"
	}
	return repeatNumbered(n, logged(m.ago, "smtpd", m.id+": client="+m.client)+
		logged(m.ago, "qmgr", m.id+": from=<"+m.from+">, size=300, nrcpt=1 (queue active)")+m.attempt())
}

func (m message) attempt() string {
	return logged(m.ago, m.by, fmt.Sprintf("%s: to=<%s>, relay=%s, delay=%.0f, delays=0/0/0/0, dsn=4.0.0, status=%s",
		m.id, m.to, m.relay, m.delay.Seconds(), m.result))
}

// replied returns the result of an attempt to which a server has replied.
func replied(relay, reply, command string) string {
	status := "bounced"
	if reply[0] == '4' {
		status = "deferred"
	}
	return fmt.Sprintf("%s (host %s said: %s (in reply to %s command))", status, relay[:strings.LastIndexByte(relay, ':')], reply, command)
}

// normalMorning returns mail in both directions, half an hour ago.
func normalMorning() string {
	return incoming(30*time.Minute, ownStore, accepted).times(3) + outgoing(30*time.Minute, "mx.d#.test[192.0.2.#]:25", accepted).times(3)
}

func TestLatestOutcomesOfAMailstore(t *testing.T) {
	const refused = "deferred (connect to " + ownStore + ": Connection refused)"
	store := func(ago time.Duration, reply string) message {
		return incoming(ago, ownStore, replied(ownStore, reply, "end of DATA"))
	}
	after := func(lines ...string) mailServer { return mailServer{log: normalMorning() + strings.Join(lines, "")} }
	restarted := func(uptime time.Duration, lines ...string) mailServer {
		server := after(lines...)
		server.mailboxUptime = uptime
		return server
	}
	configured := func(server mailServer, set func(checks.Settings)) mailServer {
		server.settings = set
		return server
	}
	waitAnHour := func(settings checks.Settings) { stalledAgeSetting.Set(settings, platform.Duration(time.Hour)) }
	setGrace := func(settings checks.Settings) { restartGraceSetting.Set(settings, restartGraceSetting.Default) }

	errors := store(20*time.Minute, "451 4.0.0 Try again")
	down := incoming(4*time.Minute, "none", refused).times(12)
	suspended := incoming(0, "none", strings.Replace(refused, "(", "("+delivery.SuspendedPrefix, 1)).with(func(m *message) { m.by = "error" })
	alternately := strings.Repeat(errors.times(1)+errors.with(func(m *message) { m.id, m.to = "B#", "u#0@example.com" }).times(3)+
		incoming(0, ownStore, accepted).with(func(m *message) { m.to = "u9@example.com" }).times(1), 4)
	ofOtherDomain := errors.with(func(m *message) { m.to = "u#@example.org" }).times(2) + incoming(0, ownStore, accepted).times(60)
	poison := errors.with(func(m *message) { m.id = "P#" })
	toLocalUser := func(m *message) { m.to = "u12@example.com" }
	toSix := incoming(25*time.Minute, ownStore, accepted).times(6)
	locked := normalMorning() + toSix + incoming(0, ownStore, replied(ownStore, "450 4.2.1 Mailbox disabled", "RCPT TO")).times(12)
	circular := store(0, "554 No").with(func(m *message) { m.id = "L1" })
	second := incoming(0, otherStore, replied(otherStore, "451 4.0.0 Try again", "end of DATA")).times(10)
	oldQueue := queued(12, deferredQueueName, "host mta1.example.com[10.0.0.11] said: 451 4.0.0 Try again (in reply to end of DATA command)")

	runOutcomeTests(t, map[string]outcomeTest{
		"no traffic":                        {mailServer{log: logged(0, "smtpd", "connect from "+webmail)}, "ok not-seen not-seen", nil},
		"ten deferrals":                     {after(errors.times(10)), "fail broken works", []string{"451 4.0.0 Try again"}},
		"ten bounces":                       {after(store(0, "554 5.7.1 Whatever").times(10)), "fail broken works", []string{"does not retry"}},
		"nine deferrals":                    {after(errors.times(9)), "warn degraded works", nil},
		"two deferrals":                     {after(errors.times(2)), "ok not-seen works", nil},
		"one recipient":                     {after(errors.with(func(m *message) { m.to = "u1@example.com" }).times(30)), "warn not-seen works", nil},
		"a later success":                   {after(errors.times(30), incoming(0, ownStore, accepted).times(1)), "ok works works", nil},
		"successes in between":              {after(alternately), "warn degraded works", []string{"16 of the last 23 messages to the mailstore"}},
		"the same with a limit that is set": {configured(after(alternately), func(s checks.Settings) { streak.FailedAttempts.Set(s, 20) }), "ok works works", nil},
		"one domain fails there":            {after(strings.Repeat(ofOtherDomain, 3)), "warn degraded works", []string{"took no mail for example.org"}},
		"it only had no mail since":         {after(strings.Repeat(ofOtherDomain, 2)), "ok works works", nil},
		"full mailboxes":                    {after(store(0, "452 4.2.2 Over quota").times(4), store(0, "552 5.2.2 Over quota").times(5)), "ok works works", nil},
		"unknown and locked":                {after(store(0, "550 5.1.1 No such user").times(4), store(0, "450 4.2.1 Disabled").times(5)), "ok works works", nil},
		"many full mailboxes":               {after(toSix, store(0, "552 5.2.2 Over quota").times(30)), "fail broken works", []string{"quotas of the class of service"}},
		"three of them are known":           {after(store(0, "552 5.2.2 Over quota").times(30)), "warn degraded works", nil},
		"many locked mailboxes":             {mailServer{log: locked, domainStatus: "active"}, "fail broken works", []string{"zimbraAccountStatus"}},
		"a locked tenant":                   {mailServer{log: locked, domainStatus: "maintenance"}, "ok not-seen works", nil},
		"many abandoned ones":               {after(store(0, "552 5.2.2 Over quota").with(func(m *message) { m.to = "old#@example.com" }).times(30)), "ok not-seen works", nil},
		"one message, many recipients":      {after(circular.times(1), repeatNumbered(12, circular.attempt())), "ok not-seen works", nil},
		"hours without attempt":             {mailServer{log: store(3*time.Hour, "554 No").times(10) + logged(0, "smtpd", "connect")}, "warn degraded not-seen", nil},
		"retries of bad messages": {
			after(poison.times(12), incoming(15*time.Minute, ownStore, accepted).times(1), repeatNumbered(12, poison.attempt())),
			"ok works works", nil,
		},

		"a restart under traffic":     {restarted(5*time.Minute-time.Second*30, down, suspended.times(12)), "warn not-seen works", nil},
		"just restarted":              {restarted(time.Minute, errors.times(12)), "warn not-seen works", []string{"a restart may have fixed that", "451 4.0.0", string(mark.HasWaitingMail)}},
		"a grace period that is set":  {configured(restarted(time.Minute, errors.times(12)), setGrace), "ok not-seen works", nil},
		"restarted, and no attempt":   {restarted(10*time.Minute, errors.times(12)), "warn not-seen works", []string{string(mark.HasWaitingMail)}},
		"restarted, and a new error":  {restarted(time.Minute, errors.times(12), store(0, "451 4.0.0 No").times(1)), "fail broken works", nil},
		"it had started well":         {restarted(3*time.Minute, incoming(2*time.Minute, ownStore, accepted).times(1), store(0, "421 4.3.2 Closing").times(12)), "fail broken works", nil},
		"restarted, and never up":     {restarted(15*time.Minute, down), "fail broken works", nil},
		"a reload repairs no storage": {after(errors.times(12), logged(0, "master", "reload -- version 3.7")), "fail broken works", nil},
		"it responds again":           {mailServer{log: down, responding: []string{"10.0.0.11:7025"}}, "warn not-seen not-seen", []string{"is responding again"}},

		"old mail in the queue":           {mailServer{log: errors.times(12), queue: oldQueue}, "fail broken not-seen", nil},
		"old mail after the repair":       {mailServer{log: errors.times(12), queue: oldQueue, mailboxUptime: time.Minute}, "warn not-seen not-seen", nil},
		"mail may wait for an hour":       {configured(after(errors.times(12)), waitAnHour), "warn not-seen works", nil},
		"bounced mail does not wait":      {configured(after(store(0, "554 No").times(12)), waitAnHour), "fail broken works", nil},
		"nothing but bounces for an hour": {mailServer{log: store(0, "554 No").times(5)}, "fail broken not-seen", nil},
		"released from hold": {
			after(errors.times(12), logged(0, "postsuper", "Released from hold: 12 messages")), "warn not-seen works", []string{string(mark.HasWaitingMail)},
		},
		"failed after a release": {after(logged(time.Hour, "postsuper", "Requeued: 12 messages"), errors.times(12)), "fail broken works", nil},
		"the released limit of bounces": {
			configured(after(store(0, "554 No").times(4)), func(s checks.Settings) { bouncedRecipientsSetting.Set(s, 4) }),
			"fail broken works", nil,
		},

		"another mailstore works": {after(second, incoming(0, ownStore, accepted).with(toLocalUser).times(1)), "fail degraded works", nil},
		"another mailstore works after a reload": {
			mailServer{
				log:       second + logged(0, "master", "reload -- version 3.7") + incoming(0, ownStore, accepted).with(toLocalUser).times(1),
				moreNodes: []platform.Node{checkstest.Node("mbox2.example.com", "10.0.0.22", platform.ComponentMailstore)},
			},
			"fail degraded not-seen", nil,
		},
		"the only mailstore has a wrong name": {after(second), "fail broken works", nil},
		"the accounts were moved":             {after(second, incoming(0, ownStore, accepted).times(10)), "ok works works", nil},
		"another mailstore is idle": {
			mailServer{log: second, moreNodes: []platform.Node{checkstest.Node("mbox2.example.com", "10.0.0.22", platform.ComponentMailstore)}},
			"fail degraded not-seen", nil,
		},
	})
}

func TestMailWithoutANextHop(t *testing.T) {
	unrouted := func(by, to, result string) string {
		return incoming(time.Minute, "none", result).with(func(m *message) { m.by, m.to = by, to }).times(12)
	}
	after := func(lines ...string) mailServer { return mailServer{log: normalMorning() + strings.Join(lines, "")} }
	const (
		loop     = "bounced (mail for mta1.example.com loops back to myself)"
		notFound = "bounced (Host or domain name not found. Name service error for name=mta1.example.com type=A: Host not found)"
	)
	delivered := incoming(0, ownStore, accepted).times(1)

	runOutcomeTests(t, map[string]outcomeTest{
		"existing accounts bounce":  {after(unrouted("error", "u#@example.com", "bounced (example.com)")), "fail broken works", nil},
		"the mailstore has no name": {after(unrouted("lmtp", "u#@example.com", notFound)), "fail broken works", []string{"resolves in DNS"}},
		"the transport is paused":   {after(unrouted("error", "u#@example.com", "deferred (deferred transport)")), "fail broken works", nil},
		"one domain loops":          {after(unrouted("smtp", "u#@example.org", loop), delivered), "warn degraded works", []string{"example.org"}},
		"a loop was repaired":       {after(unrouted("smtp", "u#@example.com", loop), delivered), "ok works works", nil},
		"stale members of a list":   {after(unrouted("error", "gone#@example.com", "bounced (example.com)"), ""), "ok not-seen works", nil},
		"cron's mail loops": {
			after(message{client: "localhost[127.0.0.1]", from: "root@mta1.example.com", to: "root@mta1.example.com", relay: "none", result: loop, by: "smtp"}.times(30)),
			"ok works works", nil,
		},
		"outgoing mail is paused": {
			after(outgoing(0, "none", "deferred (deferred transport)").with(func(m *message) { m.by = "error" }).times(10)), "fail works broken", nil,
		},
	})
}

func TestLatestOutcomesOutside(t *testing.T) {
	const provider = "mx.d#.test[192.0.2.#]:25"
	refusedBy := func(relay, reply, command string) message {
		return outgoing(time.Minute, relay, replied(relay, reply, command))
	}
	after := func(lines ...string) mailServer { return mailServer{log: normalMorning() + strings.Join(lines, "")} }
	viaRelay := func(lines ...string) mailServer {
		server := after(lines...)
		server.relayHost = "[relay.example.net]:587"
		return server
	}

	blocked := refusedBy(provider, "554 5.7.1 Blocked using bl.example.net", "RCPT TO")
	unrouteable := refusedBy(provider, "550 Unrouteable address", "RCPT TO")
	sentBy := func(users int) string { return outgoing(20*time.Minute, provider, accepted).times(users) }
	fromOne := func(m *message) { m.from = "u1@example.com" }
	withLimit := after(blocked.times(4))
	withLimit.settings = func(s checks.Settings) { failedProvidersSetting.Set(s, 4) }
	toTypos := func(m *message) { m.to = "typo#@d#.test" }
	timedOut := outgoing(0, "none", "deferred (connect to "+provider+": Connection timed out)").times(20)
	unresolved := outgoing(0, "none",
		"deferred (Host or domain name not found. Name service error for name=d#.test type=MX: Host not found, try again)").times(5)
	knownDomains := after(timedOut)
	knownDomains.responding = []string{checks.OutboundSMTPRef().Target()}
	deadDomains := after(strings.NewReplacer("@d", "@typo", "mx.d", "mx.typo").Replace(timedOut + unresolved))
	deadDomains.responding = knownDomains.responding
	deadResolver := after(unresolved)
	deadResolver.lookupErr = &net.DNSError{IsTemporary: true}

	denied := refusedBy(relayHost, "554 5.7.1 <r@d.test>: Relay access denied", "RCPT TO").with(func(m *message) { m.to = "r#@d.test" })
	reload := logged(0, "master", "reload -- version 3.7")

	runOutcomeTests(t, map[string]outcomeTest{
		"three providers":                    {after(blocked.times(3)), "warn works degraded", []string{"554 5.7.1 Blocked", "blocklist"}},
		"the HELO name":                      {after(refusedBy(provider, "450 4.7.1 <mta1>: Helo command rejected: Host not found", "RCPT TO").times(3)), "warn works degraded", []string{"smtp_helo_name"}},
		"one provider throttles":             {after(refusedBy("mx#.big.test[192.0.2.#]:25", "421 4.7.28 Slow down", "RCPT TO").times(25)), "warn works works", nil},
		"five of nine senders":               {after(sentBy(9), blocked.times(5)), "fail works broken", nil},
		"five of ten senders":                {after(sentBy(10), blocked.times(5)), "warn works degraded", nil},
		"fifty of many senders":              {after(sentBy(200), blocked.times(50)), "fail works broken", nil},
		"a limit that is set":                {withLimit, "fail works broken", nil},
		"one sender, for the server's fault": {after(blocked.with(fromOne).times(20)), "warn works degraded", nil},
		"one sender, for its own":            {after(refusedBy(provider, "550 5.7.1 No", "MAIL FROM").with(fromOne).times(20)), "ok works not-seen", nil},
		"the relay refuses one sender":       {viaRelay(refusedBy(relayHost, "550 5.7.1 No", "MAIL FROM").with(fromOne).times(20)), "ok works not-seen", nil},
		"all refuse, and nobody is known":    {mailServer{log: blocked.times(9) + refusedBy("mx.d1.test[192.0.2.1]:25", "554 5.7.1 No", "RCPT TO").times(9)}, "warn not-seen degraded", []string{"9 providers"}},
		"two providers":                      {after(blocked.times(2)), "ok works works", nil},
		"a later success":                    {after(blocked.times(9), outgoing(0, provider, accepted).times(1)), "ok works works", nil},
		"one provider":                       {after(refusedBy("mx#.big.test[192.0.2.#]:25", "550 5.7.26 SPF", "end of DATA").times(9)), "warn works works", []string{"SPF"}},

		"another provider works after a reload": {
			after(refusedBy("mx#.big.test[192.0.2.#]:25", "550 5.7.26 SPF", "end of DATA").with(toTypos).times(3), reload, outgoing(0, provider, accepted).times(1)),
			"warn works works", nil,
		},

		"the relay throttles": {
			viaRelay(refusedBy(relayHost, "421 4.7.0 Too many messages", "MAIL FROM").times(20)), "fail works broken", []string{string(mark.ForbidsFlush)},
		},

		"bounce messages":               {after(blocked.with(func(m *message) { m.from = "" }).times(20)), "ok works works", nil},
		"forwarded spam":                {after(blocked.with(func(m *message) { m.client = outsider }).times(9)), "ok works works", nil},
		"a night of retries":            {after(refusedBy(provider, "421 Busy", "MAIL FROM").with(func(m *message) { m.delay = day }).times(20)), "ok works works", nil},
		"greylisting":                   {after(refusedBy(provider, "450 4.7.1 Greylisted", "RCPT TO").times(20)), "ok works works", nil},
		"greylisting, unnamed":          {after(refusedBy(provider, "451 4.7.1 Try again later", "RCPT TO").times(20)), "ok works not-seen", nil},
		"unknown recipients":            {after(refusedBy(provider, "550 5.1.1 No", "RCPT TO").times(20)), "ok works works", nil},
		"unknown, with no status":       {after(unrouteable.with(toTypos).times(20)), "ok works works", nil},
		"the same for known recipients": {after(sentBy(5), unrouteable.times(20)), "fail works broken", nil},
		"unknown at Microsoft": {
			after(refusedBy(provider, "550 5.4.1 Recipient address rejected: Access denied", "RCPT TO").with(toTypos).times(20)), "ok works works", nil,
		},
		"a message is too big":        {after(refusedBy(provider, "552 5.3.4 Too big", "MAIL FROM").times(20)), "ok works works", nil},
		"dead and mistyped":           {deadDomains, "ok works works", nil},
		"only Postfix cannot connect": {knownDomains, "warn works not-seen", []string{string(mark.HasWaitingMail), "smtp_bind_address"}},
		"two messages to each of two providers": {
			after(blocked.times(2), blocked.with(func(m *message) { m.id = "B#" }).times(2)), "warn works degraded", []string{"2 providers"},
		},
		"port 25 is blocked":       {after(timedOut), "fail works broken", []string{"Open outgoing port 25"}},
		"the resolver has stopped": {deadResolver, "fail works broken", []string{"resolv.conf"}},

		"the relay denies one domain": {viaRelay(denied.times(10)), "fail works broken", []string{"log in to the relay host"}},
		"the relay is down":           {viaRelay(outgoing(0, "none", "deferred (connect to "+relayHost+": Connection refused)").times(10)), "fail works broken", nil},
		"the relay was corrected":     {viaRelay(denied.times(10), reload), "warn works not-seen", nil},
		"the relay was removed":       {after(denied.times(10), reload, outgoing(0, provider, accepted).times(1)), "ok works works", nil},
		"the relay refuses bounces":   {viaRelay(denied.with(func(m *message) { m.from = "" }).times(10)), "ok works works", nil},
		"the relay cannot reach one domain": {
			viaRelay(refusedBy(relayHost, "451 4.4.1 No answer", "RCPT TO").with(func(m *message) { m.to = "r#@d.test" }).times(20)),
			"ok works works", nil,
		},
	})
}

func TestEvidenceIsFollowedThroughTheFilter(t *testing.T) {
	// filtered returns a message that passes a filter, and is then delivered under a new queue ID.
	filtered := func(first message, port, reply string) string {
		second := first.with(func(m *message) { m.id, m.client = "B#", "localhost[127.0.0.1]" })
		first.id, first.relay, first.result, first.by = "A#", "127.0.0.1[127.0.0.1]:"+port, "sent ("+reply+")", "smtp"

		arrival, handover, _ := strings.Cut(first.times(1), "(queue active)\n")
		return arrival + "\n" + second.times(1) + handover
	}
	delivered := incoming(time.Minute, ownStore, accepted)
	from := func(client, sender string) mailServer {
		return mailServer{log: filtered(delivered.with(func(m *message) { m.client, m.from = client, sender }), "10024", "250 Ok: queued as B1")}
	}
	atFilter := func(m message, port, reply string) string {
		m.relay, m.by = "127.0.0.1[127.0.0.1]:"+port, "smtp"
		m.result = replied(m.relay, reply, "end of DATA")
		return m.times(12)
	}
	const filter = "127.0.0.1[127.0.0.1]:10024"
	lapse := incoming(2*time.Minute, filter, replied(filter, "451 4.5.0 Error", "end of DATA")).times(3) + filtered(delivered, "10024", "250 Ok: queued as B1")
	otherNode := from("mbox2.example.com[10.0.0.22]", "root@mbox2.test")
	otherNode.moreNodes = []platform.Node{checkstest.Node("mbox2.example.com", "10.0.0.22", platform.ComponentMailstore)}
	sent := outgoing(time.Minute, "mx.d.test[192.0.2.1]:25", accepted)

	runOutcomeTests(t, map[string]outcomeTest{
		"from outside":                {from(outsider, "s@example.net"), "ok works not-seen", nil},
		"from the gateway":            {from("gateway[10.0.0.40]", "s@example.net"), "ok works not-seen", nil},
		"a filter that quotes no ID":  {mailServer{log: filtered(delivered, "10024", "250 Ok")}, "ok works not-seen", nil},
		"from a printer":              {from("printer[10.0.0.40]", "scan@example.org"), "ok not-seen not-seen", nil},
		"from a user":                 {from(outsider+", sasl_method=PLAIN", "u1@example.com"), "ok not-seen not-seen", nil},
		"from webmail":                {from(webmail, "u1@example.com"), "ok not-seen not-seen", nil},
		"from another node's cron":    {otherNode, "ok not-seen not-seen", nil},
		"only the filter accepted it": {mailServer{log: incoming(0, "127.0.0.1[127.0.0.1]:10024", accepted).times(3)}, "ok not-seen not-seen", nil},
		"two hours ago":               {mailServer{log: incoming(2*time.Hour, ownStore, accepted).times(1) + logged(0, "smtpd", "connect")}, "ok not-seen not-seen", nil},
		"sent through the filter":     {mailServer{log: filtered(sent, "10026", "250 Ok: queued as B1")}, "ok not-seen works", nil},

		"the filter keeps lapsing":       {mailServer{log: strings.Repeat(lapse, 5)}, "warn degraded not-seen", nil},
		"it lapses after each restart":   {mailServer{log: strings.Repeat(logged(0, "master", "daemon started")+lapse, 5)}, "ok works not-seen", nil},
		"the filter for outsiders fails": {mailServer{log: normalMorning() + atFilter(incoming(0, "", ""), "10024", "451 4.5.0 Error")}, "fail broken works", nil},
		"the filter for users fails":     {mailServer{log: normalMorning() + atFilter(outgoing(0, "", ""), "10026", "451 4.5.0 Error")}, "fail works broken", nil},
		"the only filter fails": {
			mailServer{log: filtered(sent, "10024", "250 Ok: queued as B1") + atFilter(incoming(0, "", ""), "10024", "451 4.5.0 Error")},
			"fail broken broken", nil,
		},
		"the filter rejects a spam wave": {
			mailServer{log: normalMorning() + atFilter(incoming(0, "", ""), "10024", "554 5.7.0 Reject, id=1-01 - spam")}, "ok not-seen works", nil,
		},
	})
}

func TestRefusalsOfPostfix(t *testing.T) {
	const table = "/opt/zextras/conf/senders"
	refusal := func(client, reply, sender string) string {
		return repeatNumbered(10, logged(time.Minute, "smtpd",
			"NOQUEUE: reject: RCPT from "+client+": "+reply+"; from=<"+sender+"> to=<r#@example.net> proto=ESMTP helo=<a>"))
	}
	after := func(lines string) mailServer { return mailServer{log: normalMorning() + lines} }
	const denied = "554 5.7.1 <r#@example.net>: Relay access denied"

	unreadable := logged(time.Minute, "smtpd", "warning: hash:"+table+" is unavailable. open database "+table+".db: No such file") +
		refusal(outsider, "451 4.3.5 Server configuration error", "s@example.net")
	built := after(unreadable)
	built.files = fstest.MapFS{table[1:] + ".db": {ModTime: time.Now()}}

	lookupFailures := refusal(outsider, "451 4.3.0 <r#@example.net>: Temporary lookup failure", "s@example.net")
	whileLDAPWorks := func(lines string) mailServer {
		server := after(lines)
		server.tested = map[string]any{
			acceptanceProbe.Kind: acceptanceData{Address: netip.MustParseAddr("10.0.0.11"), Contact: peer.Contact{State: peer.Open}},
			ldapLookupProbe.Kind: ldapLookupData{FoundIn: []string{domainsParameter}},
		}
		return server
	}
	otherTable := logged(time.Minute, "smtpd", `warning: tcp:user:secret@db:9 lookup error for "unknown"`)

	alternating := func(period, interval time.Duration) (lines string) {
		for age := period; age > 0; age -= interval {
			lines += repeatNumbered(3, logged(age, "smtpd", "NOQUEUE: reject: RCPT from "+outsider+
				": 451 4.3.0 <u#@example.com>: Temporary lookup failure; from=<s#@example.net> to=<u#@example.com> proto=ESMTP helo=<a>"))
			lines += incoming(age, ownStore, accepted).times(1)
		}
		return lines
	}

	runOutcomeTests(t, map[string]outcomeTest{
		"Postfix has needed a minute":     {whileLDAPWorks(alternating(time.Minute, 10*time.Second)), "ok works works", nil},
		"LDAP keeps coming and going":     {whileLDAPWorks(alternating(12*time.Minute, 2*time.Minute)), "warn degraded works", []string{"of the last"}},
		"the same on a busy server":       {whileLDAPWorks(alternating(10*time.Minute, 5*time.Second)), "warn degraded works", []string{"of the last"}},
		"LDAP is back":                    {whileLDAPWorks(lookupFailures), "warn not-seen works", []string{"no longer"}},
		"LDAP is not the failed table":    {whileLDAPWorks(otherTable + lookupFailures), "fail broken works", []string{"table tcp:…"}},
		"one client, for many recipients": {after(unreadable), "fail broken works", []string{"cannot read the table hash:" + table}},
		"the table was built since":       {built, "warn not-seen works", nil},
		"webmail may not relay":           {after(refusal(webmail, denied, "u1@example.com")), "fail works broken", nil},
		"strangers may not relay":         {after(refusal(outsider, denied, "u1@example.com")), "ok works works", nil},
		"strangers behind a local proxy":  {after(refusal(webmail, denied, "s@example.net")), "ok works works", nil},
		"the test of mail.accepts":        {after(strings.ReplaceAll(refusal(webmail, denied, "r#@example.net"), ".net", ".com")), "ok works works", nil},
		"the test of mail.relay":          {after(refusal(webmail, denied, "")), "ok works works", nil},
	})
}

func TestAStoppedFilterBreaksOnlyTheMailThatPassesIt(t *testing.T) {
	assert.Equal(t, outgoingMail, servicesOfFilter(8465, true))
	assert.Equal(t, outgoingMail, servicesOfFilter(originatingFilterPort, true))
	assert.Equal(t, incomingMail, servicesOfFilter(foreignFilterPort, true))
	assert.Equal(t, allMail, servicesOfFilter(foreignFilterPort, false))
	assert.Equal(t, allMail, servicesOfFilter(7026, true))

	assert.False(t, isMilterOptional("smtpd_milters = inet:a:1\n", "a:1"))
	assert.True(t, isMilterOptional("milter_default_action = accept\n", "a:1"))
	assert.True(t, isMilterOptional("smtpd_milters = { inet:a:1, default_action=accept }, inet:b:2\n", "a:1"))
	assert.False(t, isMilterOptional("smtpd_milters = { inet:a:1, default_action=accept }, inet:b:2\n", "b:2"))
}

func TestTheFailingFilterIsNamedAndQuoted(t *testing.T) {
	const filter = "127.0.0.1[127.0.0.1]:10026"
	other := func(program, text string) string {
		return time.Now().Format(time.RFC3339) + " mta1 " + program + "[7]: " + text + "\n"
	}
	errors := other("opendkim", "can't load key from /keys/new.key: Permission denied") +
		other("amavis", "(7-01) (!!)TROUBLE in process_request: Permission denied") +
		other("amavis", "(7-01) Passed CLEAN, Message-ID: <(!!)error>")

	for reply, want := range map[string][2]string{
		"451 4.7.1 id=7-01 - from MTA(smtp:[127.0.0.1]:10030): 451 4.7.1 Service unavailable": {"OpenDKIM, behind", "can't load key"},
		"421 4.3.2 Service shutting down": {"the mail filter", "TROUBLE"},
	} {
		log := errors + outgoing(0, filter, replied(filter, reply, "end of DATA")).times(12)
		finding := mailServer{files: fstest.MapFS{programs.MailLog[1:]: {Data: []byte(log), ModTime: time.Now()}}}.check(t)[1]
		assert.Contains(t, finding.Message.String(), want[0])
		require.Len(t, finding.ErrorLines, 1)
		assert.Contains(t, finding.ErrorLines[0], want[1])
	}
}

func TestQuotaAdviceFitsTheEdition(t *testing.T) {
	assert.Contains(t, quotaRemedy(checks.EditionCommunity).String(), "zimbraMailQuota")
	assert.NotContains(t, quotaRemedy(checks.EditionAdvanced).String(), "zimbraMailQuota")
}
