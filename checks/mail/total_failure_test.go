package mail

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/traffic/postfixlog"
)

// A stage is a place that all mail of a service passes. Its function lets one message fail there.
type stage struct {
	service userservice.Service
	mail    func(person int) envelope
	fail    func(o *office, mail envelope, words string)
}

func refuseWith(codes ...string) func(*office, envelope, string) {
	return func(o *office, mail envelope, words string) { o.refuse(mail, o.pick(codes...)+words) }
}

func discard(o *office, mail envelope, words string) { o.filter(mail, "sent (250 2.7.0 "+words+")") }

func failIn(service string) func(*office, envelope, string) {
	return func(o *office, mail envelope, words string) {
		o.attempt(mail, "m", service, "none", o.pick("deferred (", "bounced (")+words+")")
	}
}

// replyFrom returns a failure at a server, or with "" at the recipient's provider.
func replyFrom(service, server string, codes ...string) func(*office, envelope, string) {
	return func(o *office, mail envelope, words string) {
		hop := server
		if hop == "" {
			hop = providerOf(mail)
		}
		o.attempt(mail, "m", service, hop, replied(hop, o.pick(codes...)+words, o.pick("MAIL FROM", "RCPT TO", "end of DATA")))
	}
}

const usersFilter = "127.0.0.1[127.0.0.1]:10026"

var stages = map[string]stage{
	"port 25":                  {userservice.IncomingMail, fromPartner, refuseWith("450 4.7.1 ", "554 5.7.1 ", "550 ")},
	"the filter for outsiders": {userservice.IncomingMail, fromPartner, discard},
	"the route to a mailstore": {userservice.IncomingMail, fromPartner, failIn("error")},
	"the mailstore":            {userservice.IncomingMail, fromPartner, replyFrom("lmtp", ownStore, "550 ", "554 5.7.1 ")},
	"webmail's way in":         {userservice.OutgoingMail, fromWebmail, refuseWith("450 4.7.1 ", "553 5.7.1 ")},
	"submission":               {userservice.MailClients, fromMailClient, refuseWith("450 4.7.1 ", "553 5.7.1 ")},
	"the filter for users":     {userservice.OutgoingMail, fromWebmail, replyFrom("smtp", usersFilter, "451 4.7.1 ", "550 ")},
	"a transport":              {userservice.OutgoingMail, fromMailClient, failIn("error")},
	"a script":                 {userservice.OutgoingMail, fromMailClient, failIn(pipe)},
	"the relay host":           {userservice.OutgoingMail, fromMailClient, replyFrom("smtp", relayHost, "554 5.7.1 ", "451 4.3.0 ")},
	"other servers":            {userservice.OutgoingMail, fromMailClient, replyFrom("smtp", "", "554 5.7.1 ", "421 4.7.0 ")},

	"a verdict on users": {userservice.OutgoingMail, fromWebmail, func(o *office, mail envelope, words string) {
		discard(o, mail, "spam "+words)
	}},
	"the list of domains": {userservice.IncomingMail, fromPartner, func(o *office, mail envelope, _ string) {
		o.refuse(mail, "554 5.7.1 <"+mail.to+">: Relay access denied")
	}},
}

// failAll lets so many different messages of three users fail at a stage. Their other ends take turns too.
func (o *office) failAll(at stage, messages int) {
	words := o.invent()
	for i := range messages {
		mail := at.mail(i % postfixlog.MinOutageUsers)
		switch {
		case at.service != userservice.IncomingMail:
			mail.to = fmt.Sprintf("r%d@partner%d.test", i, i/postfixlog.MinOutageUsers%postfixlog.MinDomains)
		case i >= postfixlog.MinOutageUsers:
			mail.from = fmt.Sprintf("new%d@partner%d.test", i, i%postfixlog.MinOutageUsers)
		}
		at.fail(o, mail, words)
		officeNoise[0](o)
	}
}

func (o *office) server() mailServer {
	server := mailServer{log: o.log.String(), responding: []string{checks.OutboundSMTPRef().Target()}}
	if strings.Contains(server.log, relayHost) {
		server.relayHost = "[relay.example.net]:587"
	}
	return server
}

// The office knows too few senders, or too many, for a rule about most of them.
func TestTwentyMessagesOfThreeUsersAreAnOutage(t *testing.T) {
	for name, at := range stages {
		for seed := range uint64(6) {
			o := newOfficeKnowing(seed, []int{postfixlog.MinOutageUsers, officeSize}[seed%2])
			o.failAll(at, postfixlog.MinOutageMessages)

			problem, states := o.judge(t)
			assert.Equal(t, checks.Fail, problem.Status, "%s, seed %d: %s", name, seed, problem.Message)
			assert.Contains(t, states[at.service], userservice.Broken, "%s, seed %d: %s", name, seed, problem.Message)
		}
	}
}

func TestTheLimitsOfATotalFailure(t *testing.T) {
	const nonsense = "554 5.7.1 Flux capacitor jammed"

	failing := func(at stage, known, messages int) mailServer {
		o := newOfficeKnowing(0, known)
		o.failAll(at, messages)
		return o.server()
	}
	changed := func(name string, change func(*envelope)) stage {
		at := stages[name]
		at.fail = func(o *office, mail envelope, words string) {
			change(&mail)
			stages[name].fail(o, mail, words)
		}
		return at
	}
	ownThreshold := failing(stages["other servers"], 3, 20)
	ownThreshold.settings = func(settings checks.Settings) { failedProvidersSetting.Set(settings, 5) }
	ownAttempts := failing(stages["a transport"], 3, 20)
	ownAttempts.settings = func(settings checks.Settings) { streak.FailedAttempts.Set(settings, 30) }

	afterReload := newOfficeKnowing(0, 2)
	afterReload.write("master", "reload -- version 3.7")
	afterReload.failAll(stages["port 25"], 30)

	twoUsers := func(mail *envelope) { mail.from = strings.Replace(mail.from, "u3@", "u1@", 1) }
	toFaxGateway := func(mail *envelope) { mail.to = strings.Split(mail.to, "@")[0] + "@fax.test" }
	toOneDomain := func(mail *envelope) { mail.to = strings.Split(mail.to, "@")[0] + "@partner0.test" }
	unknownDomains := stage{userservice.IncomingMail, fromPartner, func(o *office, mail envelope, _ string) {
		mail.from = o.fromStranger().from + fmt.Sprint(o.next())
		o.refuse(mail, "450 4.1.8 <a@b>: Sender address rejected: Domain not found")
	}}
	sameSenders := func(reply string) stage {
		return stage{userservice.IncomingMail, fromPartner, func(o *office, mail envelope, _ string) {
			mail.from = "p@" + delivery.DomainOf(mail.from)
			o.refuse(mail, reply)
		}}
	}
	fullMailboxes := stage{userservice.IncomingMail, fromPartner, func(o *office, mail envelope, _ string) {
		mail.to = officeUser(o.next() / 2)
		o.store(mail, replied(ownStore, "552 5.2.2 Over quota", "end of DATA"))
	}}

	afterRelayTest := newOfficeKnowing(0, 0)
	afterRelayTest.refuse(envelope{"smtpd", outsider, "s@spam.test", "a%b.test@example.com"}, "554 5.7.1 <a@b>: Relay access denied")
	for person := range 3 {
		afterRelayTest.store(fromPartner(person), accepted)
	}
	afterRelayTest.failAll(stages["the list of domains"], 20)

	// Only the users' mail passes the script.
	afterScript := func(mail envelope) mailServer {
		o := newOfficeKnowing(0, 3)
		o.failAll(stages["a script"], 20)
		mail.to = officePartner(0)
		o.attempt(mail, "m", "smtp", providerOf(mail), accepted)
		return o.server()
	}

	// A script that works hands the mail back with sendmail, so the log does not show that the messages have left.
	withScript := newOfficeKnowing(0, 3)
	withScript.failAll(stages["submission"], 30)
	withScript.attempt(fromMailClient(0), "m", pipe, "disclaimer", "sent (delivered via disclaimer service)")

	runOutcomeTests(t, map[string]outcomeTest{
		"one message less":                    {failing(stages["a transport"], 3, 19), "warn works degraded", nil},
		"two users":                           {failing(changed("a transport", twoUsers), 3, 30), "warn works degraded", nil},
		"one provider":                        {failing(changed("other servers", toOneDomain), 3, 30), "warn works works", nil},
		"a domain that is blocked":            {failing(changed("a transport", toOneDomain), 3, 30), "ok works works", nil},
		"a script for its own domain":         {failing(changed("a script", toFaxGateway), 3, 30), "ok works works", nil},
		"a script for an ordinary one":        {failing(changed("a script", toOneDomain), 3, 3), "fail works broken", nil},
		"forwarded mail leaves":               {afterScript(fromPartner(1)), "fail works broken", nil},
		"the script was removed":              {afterScript(fromWebmail(1)), "ok works works", nil},
		"a script takes mail again":           {withScript.server(), "ok works works", nil},
		"full mailboxes":                      {failing(fullMailboxes, 4, 30), "warn degraded works", nil},
		"strangers' domains at known sources": {failing(unknownDomains, 3, 30), "ok works works", nil},
		"three senders keep writing":          {failing(sameSenders(nonsense), 3, 20), "fail broken works", nil},
		"three senders keep retrying":         {failing(sameSenders("450 4.7.1 Flux capacitor jammed"), 3, 20), "warn degraded works", nil},
		"two known sources":                   {afterReload.server(), "warn degraded works", nil},
		"the user's number of servers":        {ownThreshold, "warn works degraded", nil},
		"the user's number of attempts":       {ownAttempts, "warn works degraded", nil},
		"the domain is named":                 {afterRelayTest.server(), "fail broken not-seen", []string{"does not find example.com", "zimbraMailStatus"}},
	})

	for _, name := range []string{"submission", "webmail's way in"} {
		o := newOfficeKnowing(0, 3)
		for i := range 30 {
			mail := stages[name].mail(i)
			mail.from, mail.to = fmt.Sprintf("user%d@example.com", i), "blocked@example.net"
			o.refuse(mail, nonsense)
		}
		problem, _ := o.judge(t)
		assert.Empty(t, problem.Status, "%s refuses one recipient", name)
	}
}

// Once a provider accepts mail again, the others' refusals were part of an outage exactly if the judge had called it one.
func TestAnOutageEndsForAllProviders(t *testing.T) {
	for messages, want := range map[int]string{19: "warn works degraded", 20: "ok works works"} {
		o := newOfficeKnowing(0, 3)
		o.failAll(stages["other servers"], messages)
		o.attempt(fromWebmail(7), "m", "smtp", providerOf(fromWebmail(7)), accepted)

		runOutcomeTests(t, map[string]outcomeTest{fmt.Sprint(messages, " messages"): {o.server(), want, nil}})
	}
}

func TestANightWithNothingButSpam(t *testing.T) {
	verdicts := []string{
		"554 5.7.1 Service unavailable; Client host [198.51.100.1] blocked using bl.test", "550 5.7.23 SPF fail",
		"550 5.7.1 rejected by DMARC policy", "554 5.7.1 Spam message rejected", "550 5.7.1 Virus found",
	}

	for seed := range uint64(10) {
		o := newOfficeKnowing(seed, 3+int(seed))
		for i := range 300 {
			mail := o.fromStranger()
			switch o.random.IntN(4) {
			case 0:
				o.refuse(mail, "554 5.7.1 "+o.invent())
			case 1:
				mail.to = officePartner(i)
				o.refuse(mail, "554 5.7.1 <"+mail.to+">: Relay access denied")
			case 2: // The large providers have delivered before, and pass on spam too.
				mail.client = fromPartner(i).client
				o.refuse(mail, o.pick(verdicts...))
			case 3:
				if mail.client = fromPartner(i).client; seed%2 == 0 {
					o.filter(mail, "sent (250 2.7.0 Ok, discarded, id=1-01 - "+o.pick("spam", "INFECTED: Eicar")+")")
				}
			}
		}

		problem, _ := o.judge(t)
		assert.Empty(t, problem.Status, "seed %d: %s", seed, problem.Message)
	}
}

func TestTheFixForAnUnknownReplyIsShort(t *testing.T) {
	for name, at := range stages {
		o := newOffice(0)
		o.failAll(at, postfixlog.MinOutageMessages)

		problem, _ := o.judge(t)
		if delivery.IsSpamVerdict(problem.Message.String()) {
			continue // That reply is known.
		}
		for _, step := range problem.Remedy {
			assert.True(t, step.Run == "" || step.ReadOnly, "%s changes something: %s", name, step.Run)
		}
	}
}

func TestPostfixsNeighbouringLineIsQuoted(t *testing.T) {
	const (
		relay    = "relay.example.net[192.0.2.50]:465"
		wrapper  = `SMTPS wrappermode (TCP port 465) requires setting "smtp_tls_wrappermode = yes"`
		noPolicy = "warning: connect to 127.0.0.1:10023: Connection refused"
	)
	lost := outgoing(0, relay, "deferred (lost connection with relay.example.net[192.0.2.50] while receiving the initial server greeting)")
	refused := repeatNumbered(12, logged(0, "smtpd", "NOQUEUE: reject: RCPT from "+outsider+
		": 451 4.3.5 Zorp; from=<s#@example.net> to=<u#@example.com> proto=ESMTP helo=<a>"))

	retriedAfter := func(line string) string {
		retry := lost.with(func(m *message) { m.id = "A#" })
		return lost.times(12) + line + repeatNumbered(1, retry.attempt())
	}

	check := func(lines string) checks.Finding {
		return mailServer{log: normalMorning() + lines, relayHost: "[relay.example.net]:465"}.check(t)[1]
	}
	for name, test := range map[string]struct{ lines, want string }{
		"a delivery":       {retriedAfter(logged(0, "smtp", wrapper)), wrapper},
		"an address":       {retriedAfter(logged(0, "smtp", "warning: no login for ann@example.com")), "warning: no login for …"},
		"another process":  {retriedAfter(strings.Replace(logged(0, "smtp", wrapper), "[", "[9", 1)), ""},
		"an earlier one":   {retriedAfter(logged(10*time.Minute, "smtp", wrapper)), ""},
		"a routine line":   {retriedAfter(logged(0, "smtp", "Untrusted TLS connection established to "+relay)), ""},
		"a table":          {retriedAfter(logged(0, "smtp", "warning: inline:{relay=user:secret} is unavailable. bad syntax")), ""},
		"a refusal":        {logged(0, "smtpd", noPolicy) + refused, noPolicy},
		"an earlier visit": {logged(0, "smtpd", noPolicy) + logged(0, "smtpd", "connect from "+outsider) + refused, ""},
	} {
		finding := check(test.lines)
		assert.Equal(t, checks.Fail, finding.Status, name)
		assert.Equal(t, test.want, strings.Join(finding.ErrorLines, "\n"), name)
	}

	assert.Regexp(t, "port 587.*wrapper mode", check(lost.times(12)).Remedy.String())
}

func TestARuleNamesItsSetting(t *testing.T) {
	for reply, setting := range map[string]string{
		"554 5.7.1 <a>: Client host rejected: Access denied":                 "zimbraMtaSmtpdClientRestrictions",
		"450 4.7.25 Client host rejected: cannot find your hostname":         "zimbraMtaSmtpdClientRestrictions",
		"553 5.7.1 <a@b>: Sender address rejected: not owned by user ann":    "zimbraMtaSmtpdSenderLoginMaps",
		"504 5.5.2 <a>: Helo command rejected: need fully-qualified address": "zimbraMtaRestriction",
	} {
		o := newOffice(0)
		for person := range officeSize {
			o.refuse(fromMailClient(person), reply)
		}
		problem, _ := o.judge(t)
		assert.Contains(t, problem.Remedy.String(), setting, reply)
	}
}

func TestTheQueueDoesNotDenyMailThatHasLeft(t *testing.T) {
	var queue, deferrals string
	for i := range maxReportedDeferralReasons {
		reason := fmt.Sprintf("connect to mx.dead%d.test[198.51.100.%[1]d]:25: Connection timed out", i+1)
		queue += queued(minMessagesForPort25Block, deferredQueueName, reason)
		deferrals += outgoing(time.Minute, "none", "deferred ("+reason+")").with(func(m *message) { m.delay = day }).times(1)
	}
	sent := outgoing(0, "mx.d.test[192.0.2.1]:25", accepted).with(func(m *message) { m.id = "B#" }).times(1)

	for log, want := range map[string]string{deferrals: "^no mail can be sent", deferrals + sent: "^some mail to the Internet waits"} {
		assert.Regexp(t, want, mailServer{log: log, queue: queue}.check(t)[0].Message.String())
	}
}
