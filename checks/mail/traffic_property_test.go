package mail

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/traffic/postfixlog"
)

// An office writes the mail log of a small server, in the forms of the logs in testdata/logs.
type office struct {
	random *rand.Rand
	log    strings.Builder
	serial int
}

// An envelope is a message before Postfix has seen it.
type envelope struct{ listener, client, from, to string }

const (
	officeSize = 12
	pipe       = "pipe"
)

func (o *office) write(service, format string, args ...any) {
	o.log.WriteString(logged(time.Minute, service, fmt.Sprintf(format, args...)))
}

func (o *office) next() int {
	o.serial++
	return o.serial
}

func (o *office) pick(choices ...string) string { return choices[o.random.IntN(len(choices))] }

// invent returns a wording that no program has.
func (o *office) invent() string {
	return fmt.Sprint(o.pick("Flux", "Gasket", "Widget"), " ", o.pick("capacitor", "ledger", "spindle"), " ", o.pick("jammed", "melted"))
}

func officeUser(i int) string    { return fmt.Sprintf("u%d@example.com", i%officeSize+1) }
func officePartner(i int) string { return fmt.Sprintf("p@partner%d.test", i%officeSize) }

func fromPartner(i int) envelope {
	return envelope{"smtpd", fmt.Sprintf("mx[198.51.100.%d]", i%officeSize+1), officePartner(i), officeUser(i)}
}

func fromWebmail(i int) envelope { return envelope{"smtpd", webmail, officeUser(i), officePartner(i)} }

func fromMailClient(i int) envelope {
	return envelope{"submission/smtpd", fmt.Sprintf("pc[192.0.2.%d]", i%officeSize+1), officeUser(i), officePartner(i)}
}

func (o *office) fromStranger() envelope {
	n := o.random.IntN(200) + 1
	return envelope{"smtpd", fmt.Sprintf("unknown[203.0.113.%d]", n), fmt.Sprintf("s%d@spam.test", n), officeUser(o.next())}
}

func (o *office) disconnect(mail envelope, counts string) {
	if mail.listener != "smtpd" {
		counts = "auth=1 " + counts
	}
	o.write(mail.listener, "disconnect from %s ehlo=1 %s commands=3", mail.client, counts)
}

func (o *office) refuse(mail envelope, reply string) {
	o.write(mail.listener, "connect from %s", mail.client)
	o.write(mail.listener, "NOQUEUE: reject: RCPT from %s: %s; from=<%s> to=<%s> proto=ESMTP helo=<a>", mail.client, reply, mail.from, mail.to)
	o.disconnect(mail, "mail=1 rcpt=0/1")
}

// attempt logs that Postfix has queued a message, and has tried to deliver it.
func (o *office) attempt(mail envelope, messageID, service, relay, result string) {
	id := fmt.Sprintf("A%d", o.next())
	o.write(mail.listener, "connect from %s", mail.client)
	o.write(mail.listener, "%s: client=%s", id, mail.client)
	o.write("cleanup", "%s: message-id=<%s@a>", id, messageID)
	o.write("qmgr", "%s: from=<%s>, size=300, nrcpt=1 (queue active)", id, mail.from)
	o.disconnect(mail, "mail=1 rcpt=1 data=1")
	o.write(service, "%s: to=<%s>, relay=%s, delay=1, delays=0/0/0/1, dsn=2.0.0, status=%s", id, mail.to, relay, result)
}

func (o *office) store(mail envelope, result string) { o.attempt(mail, "m", "lmtp", ownStore, result) }

func (o *office) filter(mail envelope, result string) {
	o.attempt(mail, "m", "smtp", "127.0.0.1[127.0.0.1]:10024", result)
}

func providerOf(mail envelope) string { return "mx." + delivery.DomainOf(mail.to) + "[192.0.2.200]:25" }

// newOffice returns a log in which every user and every partner has sent and received mail.
func newOffice(seed uint64) *office { return newOfficeKnowing(seed, officeSize) }

// newOfficeKnowing is like newOffice for only the first so many of them.
func newOfficeKnowing(seed uint64, people int) *office {
	o := &office{random: rand.New(rand.NewPCG(seed, 0))}
	for i := range people {
		o.store(fromPartner(i), accepted)
		o.attempt(fromWebmail(i), "m", "smtp", providerOf(fromWebmail(i)), accepted)
		o.attempt(fromMailClient(i), "m", "smtp", providerOf(fromMailClient(i)), accepted)
	}
	return o
}

// officeNoise lists what happens on a healthy server all day.
var officeNoise = []func(o *office){
	func(o *office) { // Strangers are refused, for any reason but an error of Postfix.
		o.refuse(o.fromStranger(), o.pick("450 4.7.1 ", "554 5.7.1 ", "504 5.5.2 ")+o.invent())
	},
	func(o *office) { // Anybody may mistype a recipient.
		mail := []func(int) envelope{fromPartner, fromWebmail, fromMailClient}[o.random.IntN(3)](o.next())
		mail.to = fmt.Sprintf("typo%d@example.com", o.next())
		o.refuse(mail, "550 5.1.1 <"+mail.to+">: Recipient address rejected: User unknown in virtual mailbox table")
	},
	func(o *office) { // Known clients are listed, greylisted, or refused by a policy.
		o.refuse(fromPartner(o.next()), o.pick("554 5.7.1 Service unavailable; Client host [198.51.100.1] blocked using bl.test",
			"450 4.2.0 <a@b>: Recipient address rejected: Greylisted",
			"550 5.7.23 <a@b>: Recipient address rejected: SPF fail", "552 5.3.4 Message size exceeds fixed limit"))
	},
	func(o *office) { // Known clients try to relay, also to those to whom the users write.
		mail := fromPartner(o.next())
		mail.to = officePartner(o.next())
		o.refuse(mail, "554 5.7.1 <"+mail.to+">: Relay access denied")
	},
	func(o *office) { // Spam comes from the servers of large providers too.
		mail := fromPartner(o.next())
		mail.from = o.fromStranger().from
		o.refuse(mail, o.pick("554 5.7.1 Spam message rejected", "550 5.7.1 Virus found"))
	},
	func(o *office) { // One partner has a broken domain.
		o.refuse(fromPartner(0), "450 4.1.8 <a@b>: Sender address rejected: Domain not found")
	},
	func(o *office) { // Known clients write to addresses that never existed.
		mail := fromPartner(o.next())
		mail.to = fmt.Sprintf("nobody%d@example.com", o.next())
		o.refuse(mail, "554 5.7.1 "+o.invent())
	},
	func(o *office) { // The administrator has blocked one sender, whose servers had delivered mail before.
		mail := fromPartner(o.next())
		mail.from = "news@blocked.test"
		o.write("master", "reload -- version 3.7")
		o.refuse(mail, "554 5.7.1 <"+mail.from+">: Sender address rejected: Access denied")
	},
	func(o *office) { // Everybody writes to somebody who has left.
		mail := fromPartner(o.next())
		mail.to = officeUser(0)
		o.refuse(mail, "554 5.7.1 <"+mail.to+">: Recipient address rejected: Has left")
	},
	func(o *office) { o.filter(fromWebmail(0), "sent (250 2.7.0 Ok, discarded, id=1-01 - BANNED: a.exe)") },
	func(o *office) { // One user has a client with the wrong address.
		mail := fromMailClient(0)
		mail.to = officePartner(o.next())
		o.refuse(mail, "553 5.7.1 <a@b>: Sender address rejected: not owned by user u1")
	},
	func(o *office) { // Strangers try the port for submission, with a user's address.
		mail := o.fromStranger()
		o.write("submission/smtpd", "NOQUEUE: reject: RCPT from %s: 554 5.7.1 <a>: Client host rejected: Access denied; from=<%s> to=<a@b>",
			mail.client, mail.to)
		o.write("submission/smtpd", "disconnect from %s ehlo=1 auth=0/1 mail=1 rcpt=0/1 commands=2/4", mail.client)
	},
	func(o *office) {
		o.disconnect(o.fromStranger(), o.pick("starttls=0/1", "mail=0/1", "data=0/1", "unknown=0/3"))
	},
	func(o *office) {
		o.filter(o.fromStranger(), "sent (250 2.7.0 Ok, discarded, id=1-01 - "+o.pick("spam", "INFECTED: Eicar", "BANNED: a.exe")+")")
	},
	func(o *office) {
		o.filter(o.fromStranger(), replied("127.0.0.1[127.0.0.1]:10024", "554 5.6.0 Reject, id=1-01 - BAD HEADER", "end of DATA"))
	},
	func(o *office) { // A few mailboxes are full, and a tenant is locked.
		o.store(fromPartner(o.random.IntN(3)), replied(ownStore, "452 4.2.2 Over quota", "end of DATA"))
		o.store(fromPartner(o.next()), replied(ownStore, "450 4.2.1 Mailbox disabled, not accepting messages", "RCPT TO"))
	},
	func(o *office) {
		mail := fromWebmail(o.next())
		mail.to = fmt.Sprintf("r@dead%d.test", o.next())
		o.attempt(mail, "m", "smtp", "none", o.pick("deferred (connect to "+providerOf(mail)+": Connection timed out)",
			"bounced (Host or domain name not found. Name service error for name="+delivery.DomainOf(mail.to)+" type=A: Host not found)",
			"bounced (Domain "+delivery.DomainOf(mail.to)+" does not accept mail (nullMX))", "bounced (bad address syntax)"))
	},
	func(o *office) {
		mail := fromMailClient(o.next())
		reply := o.pick("550 5.1.1 No such user", "450 4.7.1 Try again later", "452 4.2.2 Full")
		o.attempt(mail, "m", "smtp", providerOf(mail), replied(providerOf(mail), reply, "RCPT TO"))
	},
	func(o *office) { // Our own probes and test messages fail.
		o.refuse(envelope{"smtpd", webmail, "virus@example.com", "virus@example.com"}, "451 4.3.0 "+o.invent())
		o.refuse(envelope{"smtpd", o.fromStranger().client, "", postfixlog.RelayTestRecipient}, "451 4.3.0 "+o.invent())
		o.attempt(envelope{"smtpd", webmail, "", officeUser(o.next())}, roundtrip.MessageIDPrefix+"a", "lmtp", ownStore,
			replied(ownStore, "554 5.0.0 "+o.invent(), "end of DATA"))
	},
	func(o *office) { // The round trips of several accounts fail, and their messages bounce.
		account := fmt.Sprintf("%s-mbox%d@example.com", testaccount.NamePrefix, o.next())
		o.refuse(envelope{"submission/smtpd", fromMailClient(0).client, account, account}, "451 4.3.0 "+o.invent())
		o.store(envelope{"smtpd", webmail, account, account}, replied(ownStore, "554 5.0.0 "+o.invent(), "end of DATA"))
		o.store(envelope{"smtpd", webmail, "", account}, replied(ownStore, "554 5.0.0 "+o.invent(), "end of DATA"))
	},
}

func (o *office) judge(t *testing.T) (problem checks.Finding, states map[userservice.Service][]userservice.State) {
	t.Helper()

	states = map[userservice.Service][]userservice.State{}
	for _, finding := range o.server().check(t) {
		if finding.Status != checks.Pass && finding.Status != checks.Skip {
			problem = finding
		}
		for _, effect := range finding.Effects {
			states[effect.Service] = append(states[effect.Service], effect.State)
		}
	}
	return problem, states
}

func TestNoiseOfAHealthyServerIsNoProblem(t *testing.T) {
	for seed := range uint64(150) {
		o := newOffice(seed)

		// Some mixes have few kinds, so that no success of one kind ends the failures of another.
		kinds := o.random.Perm(len(officeNoise))[:o.random.IntN(len(officeNoise))+1]
		for range o.random.IntN(60) {
			officeNoise[kinds[o.random.IntN(len(kinds))]](o)
		}

		problem, _ := o.judge(t)
		assert.Empty(t, problem.Status, "seed %d, kinds %v: %s", seed, kinds, problem.Message)
	}
}

// officeFaults lists the places at which mail can fail. Each function lets the mail of one person fail there.
var officeFaults = map[string]struct {
	service userservice.Service
	fail    func(o *office, person int, words string)
}{
	"port 25": {userservice.IncomingMail, func(o *office, i int, words string) {
		o.refuse(fromPartner(i), o.pick("450 4.7.1 ", "451 4.3.0 ", "554 5.7.1 ", "550 ")+words)
	}},
	"a spam filter at port 25": {userservice.IncomingMail, func(o *office, i int, words string) {
		o.refuse(fromPartner(i), "554 5.7.1 Spam: "+words)
	}},
	"postscreen": {userservice.IncomingMail, func(o *office, i int, _ string) {
		o.write("postscreen", "DENYLISTED %s:4000", strings.TrimPrefix(fromPartner(i).client, "mx"))
	}},
	"the queue file": {userservice.IncomingMail, func(o *office, i int, words string) {
		o.write("smtpd", "B%d: client=%s", i, fromPartner(i).client)
		o.write("cleanup", "warning: B%d: %s", i, words)
		o.disconnect(fromPartner(i), "mail=1 rcpt=1 data=0/1")
	}},
	"the session": {userservice.IncomingMail, func(o *office, i int, _ string) {
		o.disconnect(fromPartner(i), o.pick("starttls=0/1", "mail=0/1", "mail=1 rcpt=1 data=0/1"))
	}},
	"the filter for outsiders": {userservice.IncomingMail, func(o *office, i int, words string) {
		o.filter(fromPartner(i), o.pick("sent (250 2.7.0 "+words+")", replied("127.0.0.1[127.0.0.1]:10024", "550 5.7.0 "+words, "end of DATA")))
	}},
	"the mailstore": {userservice.IncomingMail, func(o *office, i int, words string) {
		o.store(fromPartner(i), replied(ownStore, o.pick("451 4.0.0 ", "554 5.0.0 ")+words, "end of DATA"))
	}},
	"the route to it": {userservice.IncomingMail, func(o *office, i int, words string) {
		o.attempt(fromPartner(i), "m", "error", "none", o.pick("deferred (", "bounced (")+words+")")
	}},
	"webmail":    {userservice.OutgoingMail, func(o *office, i int, words string) { o.refuse(fromWebmail(i), "554 5.7.1 "+words) }},
	"submission": {userservice.MailClients, func(o *office, i int, words string) { o.refuse(fromMailClient(i), "450 4.7.1 "+words) }},
	"the filter for users": {userservice.OutgoingMail, func(o *office, i int, words string) {
		o.filter(fromWebmail(i), "sent (250 2.7.0 "+words+")")
	}},
	"the transport": {userservice.OutgoingMail, func(o *office, i int, words string) {
		o.attempt(fromWebmail(i), "m", "error", "none", o.pick("deferred (", "bounced (")+words+")")
	}},
	"a script": {userservice.OutgoingMail, func(o *office, i int, words string) {
		o.attempt(fromWebmail(i), "m", pipe, "disclaimer", o.pick("deferred (", "bounced (")+words+")")
	}},
	"Postfix's list of domains": {userservice.IncomingMail, func(o *office, i int, _ string) {
		o.refuse(fromPartner(i), o.pick("454 4", "554 5")+".7.1 <"+officeUser(i)+">: Relay access denied")
	}},
	"other servers": {userservice.OutgoingMail, func(o *office, i int, words string) {
		mail := fromMailClient(i)
		o.attempt(mail, "m", "smtp", providerOf(mail), replied(providerOf(mail), o.pick("554 5.7.1 ", "550 ")+words, o.pick("MAIL FROM", "RCPT TO", "end of DATA")))
	}},
}

func TestFailuresAfterASuccessNeverWork(t *testing.T) {
	for name, fault := range officeFaults {
		for seed := range uint64(10) {
			o := newOffice(seed)
			count := 3 + o.random.IntN(officeSize-2)
			for person := range count {
				fault.fail(o, person, o.invent())
				officeNoise[0](o)
			}

			// A test message that gets through is no success either.
			o.attempt(envelope{"smtpd", webmail, "", officeUser(0)}, roundtrip.MessageIDPrefix+"a", "lmtp", ownStore, accepted)
			account := testaccount.NamePrefix + "@example.com"
			o.store(envelope{"smtpd", webmail, account, account}, accepted)
			o.store(envelope{"submission/smtpd", fromMailClient(0).client, account, account}, accepted)

			problem, states := o.judge(t)
			context := fmt.Sprintf("%s, seed %d, %d failures: %s", name, seed, count, problem.Message)
			if count >= 10 {
				assert.Contains(t, states[fault.service], userservice.Broken, context)
			}
			assert.Contains(t, []checks.Status{checks.Warn, checks.Fail}, problem.Status, context)
			assert.Subset(t, []userservice.State{userservice.Degraded, userservice.Broken}, states[fault.service], context)
			assert.NotEmpty(t, states[fault.service], context)
			assert.NotContains(t, problem.Message.String(), "@", context)
		}
	}
}

func TestOneWayInDoesNotCoverAnother(t *testing.T) {
	o := newOffice(0)
	for person := range officeSize {
		o.refuse(fromMailClient(person), "554 5.7.1 <a@b>: Relay access denied")
		o.attempt(fromWebmail(person), "m", "smtp", providerOf(fromWebmail(person)), accepted)
	}

	problem, states := o.judge(t)
	assert.Contains(t, problem.Remedy.String(), "permit_sasl_authenticated")
	assert.Equal(t, []userservice.State{userservice.Broken}, states[userservice.MailClients])

	o.attempt(fromMailClient(0), "m", "smtp", providerOf(fromMailClient(0)), accepted)
	problem, _ = o.judge(t)
	assert.Empty(t, problem.Status)
}

func TestMailThatARuleHoldsIsOneProblem(t *testing.T) {
	o := newOffice(0)
	held := fstest.MapFS{}
	for person := range officeSize {
		held[fmt.Sprintf("%s/H%d", queueDirPath(holdQueueName), person)] = &fstest.MapFile{}
		mail := fromWebmail(person)
		o.write("smtpd", "H%d: client=%s", person, mail.client)
		o.write("cleanup", "H%d: hold: header Subject: secret from %s; from=<%s> to=<%s> proto=ESMTP helo=<a>", person, mail.client, mail.from, mail.to)
	}

	runOutcomeTests(t, map[string]outcomeTest{
		"held": {
			mailServer{log: o.log.String(), queue: queued(officeSize, holdQueueName, ""), files: held},
			"fail works broken",
			[]string{"put the last 12 messages that users sent on hold (\"a rule in header_checks matched\")", "until a person releases it"},
		},
		"a filter has taken them": {mailServer{log: o.log.String()}, "ok works works", nil},
	})
}

func TestAFilterBeforeTheQueueAcceptsMailToo(t *testing.T) {
	o := newOffice(0)
	o.write("smtpd", "NOQUEUE: client=%s", webmail)
	for person := range officeSize {
		o.refuse(fromPartner(person), "451 4.3.0 Error")
	}
	problem, _ := o.judge(t)
	assert.Contains(t, problem.Message.String(), "12 external clients")

	o.write("smtpd", "NOQUEUE: client=%s", fromPartner(0).client)
	o.write("smtpd", "proxy-accept: END-OF-MESSAGE: 250 2.0.0 Ok: queued as B1; from=<a@b> to=<c@d> proto=ESMTP helo=<a>")
	problem, _ = o.judge(t)
	assert.Empty(t, problem.Status)
}
