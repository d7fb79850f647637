package access

// This file judges the attempts of a round trip, each of which uses one way through one node.

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/imapclient"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/internal/read/maillog"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// maxMessageAge is how long the message of an earlier run shows that its way works.
const maxMessageAge = 2 * roundtrip.SendInterval

// A wayInfo describes one way of the round trip.
type wayInfo struct {
	component platform.Component
	service   userservice.Service
	// origin follows the words "a message".
	origin string
}

var ways = map[roundtrip.Way]wayInfo{
	roundtrip.Webmail:    {platform.ComponentProxy, userservice.Webmail, "from webmail"},
	roundtrip.IMAP:       {platform.ComponentProxy, userservice.MailClients, ""},
	roundtrip.Submission: {platform.ComponentMTA, userservice.MailClients, "through submission"},
	roundtrip.Port25:     {platform.ComponentMTA, userservice.IncomingMail, "to port 25"},
}

func (j tripJudge) judgeAttempt(attempt roundtrip.Attempt) checks.Finding {
	target, way := j.targetOf(attempt), ways[attempt.Way]
	hasLoginFailed := attempt.Login.Outcome == roundtrip.Failed && !j.isHeldBack() || attempt.Login.Outcome == roundtrip.Denied && !j.IsRefused

	switch gap := j.describeGap(attempt); {
	case hasLoginFailed && j.isMailboxStarting:
		return roundTripCheck.Skip(j.result, target, "the mailbox is still starting").
			Shows(way.service.NotSeen("the mailbox is still starting; run the check again").AtFirstHand())
	case hasLoginFailed:
		return j.failForLogin(attempt)
	case j.OnlyLogsIn && (attempt.Way == roundtrip.Port25 || attempt.Send.Outcome == roundtrip.Failed):
		return j.leaveToFullRun(target).Shows(j.listEffects(attempt)...)
	case attempt.Send.Outcome == roundtrip.Failed:
		return j.failForSending(attempt)
	case gap != "":
		finding := roundTripCheck.Skip(j.result, target, "%s", gap).Shows(j.listEffects(attempt)...)
		if step := findUntestedStep(attempt); step.Reply != "" || step.Contact.State != "" {
			finding = finding.Got("%s", cmp.Or(step.Reply, step.Contact.String()))
		}
		return finding
	}

	var finding checks.Finding
	switch {
	case attempt.Way == roundtrip.IMAP:
		finding = roundTripCheck.Pass(j.result, target, "the test account logged in to IMAP, and opened its inbox")
	case j.OnlyLogsIn:
		finding = roundTripCheck.Pass(j.result, target, "the test account logged in to %s", attempt.Way)
	case attempt.Message.Folder != imapclient.Inbox:
		finding = roundTripCheck.Pass(j.result, target, "the test account's message %s arrived in %s", way.origin, attempt.Message.Folder)
	default:
		finding = roundTripCheck.Pass(j.result, target, "the test account's message %s arrived", way.origin)
	}
	if age := j.result.At.Sub(attempt.Send.At); age > 0 && hasArrived(attempt) && !j.OnlyLogsIn {
		finding.Message = checks.Textf("%s (sent %s ago)", finding.Message, amount.Age(age))
	}
	return finding.Shows(j.listEffects(attempt)...)
}

func findUntestedStep(attempt roundtrip.Attempt) roundtrip.Step {
	for _, step := range []roundtrip.Step{attempt.Login, attempt.Send} {
		if step.Outcome == roundtrip.Untested {
			return step
		}
	}
	return roundtrip.Step{}
}

// describeGap returns why an attempt does not show that its way works, or "" if it does. It quotes no server.
func (j tripJudge) describeGap(attempt roundtrip.Attempt) string {
	way := string(attempt.Way)

	switch obstacle := findUntestedStep(attempt).Obstacle; {
	case j.RefusedDuring != "", j.isRefusedByFault():
		return "a fault of the platform may have refused the test account's login" + j.describePause()
	case j.IsRefused:
		return "the test account cannot log in"
	case obstacle == roundtrip.SwitchedOff:
		return j.describeSwitch(attempt)
	case obstacle == roundtrip.SingleSignOn:
		return "webmail leads to another login, as with single sign-on; try it in a browser"
	case obstacle == roundtrip.SecondFactor:
		return "the test account needs a second factor"
	case obstacle == roundtrip.Policy:
		return way + " turns the test away by a rule, which may not apply to others"
	case obstacle == roundtrip.UnknownLogin:
		return "this release of carbonio-check does not know the reply to the login"
	case obstacle == roundtrip.NoSafeLogin:
		return way + " offers no login over TLS to this check"
	case obstacle == roundtrip.UntrustedCertificate:
		return "the password was not sent, because the certificate of " + way + " is not trusted"
	case obstacle == roundtrip.NoPath:
		return way + " on " + attempt.Node + " cannot be reached from " + j.result.Vantage

	case attempt.Way != roundtrip.Port25 && !hasLoggedIn(attempt):
		return "the test account has not logged in to " + way
	case attempt.FailedPath != "":
		return "the test account's request for " + attempt.FailedPath + " failed; try it in a browser"
	case j.OnlyLogsIn && attempt.Send.Outcome == roundtrip.Failed:
		return "the test account's last message " + ways[attempt.Way].origin + " was not accepted; run carbonio-check access"
	case j.OnlyLogsIn:
		return ""
	case hasArrived(attempt) && j.result.At.Sub(attempt.Send.At) > maxMessageAge:
		return "the test account's last message is old, and no new one could be sent"
	case attempt.Way == roundtrip.IMAP, hasArrived(attempt):
		return ""
	case attempt.Send.Outcome == roundtrip.Succeeded:
		return "the test account's message " + ways[attempt.Way].origin + " has not arrived"
	}
	return "the test account has sent no message " + ways[attempt.Way].origin
}

// describePause returns the age of a refusal after which this run has not logged in, as the end of a sentence.
func (j tripJudge) describePause() string {
	if !j.isHeldBack() {
		return ""
	}
	return " " + amount.Age(j.result.At.Sub(j.Refusal().Login.At)).String() + " ago; to try now, add --mail-flow"
}

// describeSwitch returns where the way of an attempt is switched off.
func (j tripJudge) describeSwitch(attempt roundtrip.Attempt) string {
	if attempt.Way == roundtrip.Webmail {
		return "the proxy is not configured for webmail over HTTPS"
	}

	switch attributes := attempt.Switch.Attributes; attempt.Switch.Owner {
	case roundtrip.OfAccount:
		return "IMAP is switched off for the test account (" + attributes + ")"
	case roundtrip.OfDefaultCOS:
		return "IMAP is switched off in the default class of service (" + attributes + ")"
	case roundtrip.OfMailstore:
		return "IMAP is switched off on the mailstore (" + attributes + ")"
	case roundtrip.OfProxy:
		return describeProxySwitch(attributes)
	}

	// An earlier release has not stored the switch.
	for result := range offersProbe.Results(j.logins.observations) {
		if result.Vantage == attempt.Node && lacksIMAP(result) {
			return describeProxySwitch("")
		}
	}
	return "IMAP is switched off for the test account or on a server"
}

// describeUnproven returns why no attempt shows that a way works, or "" if one does.
func (j tripJudge) describeUnproven(way roundtrip.Way) string {
	gaps := xslices.Map(j.attemptsOf(way), j.describeGap)
	switch {
	case len(gaps) == 0:
		return "no node with " + string(way) + " is known"
	case slices.Contains(gaps, ""):
		return ""
	}
	return gaps[0]
}

// listEffects returns what an attempt shows that has not failed. A success cancels no failure of another user.
func (j tripJudge) listEffects(attempt roundtrip.Attempt) []userservice.Effect {
	if j.isAccountUnusable() {
		return nil
	}

	way, gap := ways[attempt.Way], j.describeGap(attempt)
	evidence, needed := "the test account logged in and sent a message", roundtrip.Webmail
	if way.service == userservice.MailClients {
		gap = cmp.Or(gap, j.describeUnproven(roundtrip.IMAP), j.describeUnproven(roundtrip.Submission))
		evidence, needed = "the test account used IMAP and submission", roundtrip.Submission
	}
	if j.OnlyLogsIn {
		evidence = "the test account logged in"
	}

	var effects []userservice.Effect
	switch {
	case attempt.Way == roundtrip.Port25:
	case gap != "":
		effects = append(effects, way.service.NotSeen("%s", gap))
	case j.logins.describeFewFailures(way.service) != "":
		effects = append(effects, way.service.NotSeen("the test account succeeds, but the last attempt of another user failed"))
	default:
		works := way.service.Works(attempt.Login.At, "%s%s", evidence, j.describeLimits(needed))
		effects = append(effects, works.Through(way.component, attempt.Node))
	}

	if hasArrived(attempt) && !j.OnlyLogsIn && j.describeGap(attempt) == "" {
		effects = append(effects,
			userservice.IncomingMail.NotSeen("test mail arrives, but mail from the Internet was not tested"),
			userservice.OutgoingMail.NotSeen("test mail stays inside, so mail to the Internet was not tested"),
		)
	}
	return xslices.Map(effects, userservice.Effect.AtFirstHand)
}

// describeLimits returns what a success through a way does not show, as the end of a service's line.
func (j tripJudge) describeLimits(way roundtrip.Way) string {
	var limits string
	if i := slices.IndexFunc(j.attemptsOf(way), hasArrived); i >= 0 && !j.OnlyLogsIn {
		if age := j.result.At.Sub(j.attemptsOf(way)[i].Send.At); age > 0 {
			limits += " (last message " + amount.Age(age).String() + " ago)"
		}
	}
	if len(j.untestedMailstores) > 0 {
		limits += "; the users of " + english.ListUpTo(j.untestedMailstores, maxListed) + " were not tested"
	}
	if j.HasOutsideDirectory {
		limits += "; logins through the external directory were not tested"
	}
	return limits
}

// describeFailure returns what went wrong in a step of an attempt, as a clause that can follow "because".
func describeFailure(attempt roundtrip.Attempt, step roundtrip.Step) checks.Text {
	switch port := strconv.Itoa(attempt.Port); {
	case step.Request != "":
		return describeReply(step)
	case step.Reply != "":
		return checks.Textf("port %s greeted with %s", port, strconv.Quote(step.Reply))
	default:
		return checks.Textf("port %s %s", port, step.Contact)
	}
}

func describeReply(step roundtrip.Step) checks.Text {
	switch {
	case step.Request == "":
		return checks.Textf("the server %s", step.Contact)
	case step.Reply != "":
		return checks.Textf("the reply to %s was %s", step.Request, strconv.Quote(step.Reply))
	case step.Contact.State == peer.AcceptsButSilent:
		return checks.Textf("there was no reply to %s", step.Request)
	case step.Contact.State == peer.HungUp:
		return checks.Textf("the server closed the connection after %s", step.Request)
	}
	return checks.Textf("after %s, the server %s", step.Request, step.Contact)
}

func (j tripJudge) failForLogin(attempt roundtrip.Attempt) checks.Finding {
	way, login := ways[attempt.Way], attempt.Login

	reason := describeFailure(attempt, login)
	if login.Outcome == roundtrip.Denied {
		reason = checks.Textf("%s, although its password is right", reason)
	}
	finding := roundTripCheck.Fail(j.result, j.targetOf(attempt), "the test account could not log in to %s because %s", attempt.Way, reason)
	finding = headline.Mark(finding, "the test account cannot log in", "the test account logs in again")

	// nginx only passes a login on. If it fails through each proxy, the fault may concern just one mailstore.
	effect := way.service.Broken("the test account cannot log in to %s", attempt.Way)
	worksElsewhere := slices.ContainsFunc(j.attemptsOf(attempt.Way), hasLoggedIn)
	if way.component == platform.ComponentMTA || login.Request == "" || login.Request == roundtrip.LoginPageRequest || worksElsewhere {
		effect = effect.Through(way.component, attempt.Node)
		effect.TurnsClientsAway = login.Contact.State == peer.Refused
	} else {
		effect = j.atMailstore(effect)
	}

	return asResult(finding.WithRemedy(j.loginRemedy(attempt)).CausedBy(j.listLoginCauses(attempt)...).Shows(effect))
}

// atMailstore limits a broken service to the users of the account's mailstore.
func (j tripJudge) atMailstore(effect userservice.Effect) userservice.Effect {
	if j.Mailstore == "" {
		return effect.Service.Degraded("%s", effect.Evidence)
	}
	return effect.Through(platform.ComponentMailstore, j.Mailstore)
}

// listLoginCauses returns where a login goes, and the earlier logins that have failed behind the proxy.
func (j tripJudge) listLoginCauses(attempt roundtrip.Attempt) []checks.FindingRef {
	causes := []checks.FindingRef{address.Port(attempt.Node, attempt.Port)}
	if attempt.Login.Request == "" || attempt.Login.Request == roundtrip.LoginPageRequest {
		return causes
	}

	switch attempt.Way {
	case roundtrip.Submission:
		causes = append(causes, programs.Saslauthd.Ref(attempt.Node), clientsCheck.Ref(saslauthdTarget(attempt.Node)))
		causes = append(causes, mailboxAddresses(j.logins.scope, mailboxLoginPort)...)
	case roundtrip.IMAP:
		causes = append(causes, clientsCheck.Ref(routesTarget(attempt.Node)))
		causes = append(causes, portAddresses(j.mailstores(), mailboxIMAPPort, mailboxIMAPSPort)...)
	case roundtrip.Webmail, roundtrip.Port25:
		causes = append(causes, portAddresses(j.mailstores(), mailboxHTTPPort)...)
	}

	for _, earlier := range j.Attempts[:slices.Index(j.Attempts, attempt)] {
		if earlier.Way == roundtrip.Webmail && earlier.HasLoginError() {
			causes = append(causes, roundTripCheck.Ref(j.targetOf(earlier)))
		}
	}
	return causes
}

func (j tripJudge) loginRemedy(attempt roundtrip.Attempt) checks.Remedy {
	if attempt.Way == roundtrip.Submission {
		return saslauthdRemedy(j.logins.scope, attempt.Node)
	}
	if strings.Contains(attempt.Login.Reply, cleartextRefusal) {
		return allowCleartextRemedy(j.logins.scope)
	}

	remedy := checks.Fixf("Look for the reason in nginx's error log, and then in mailbox.log.").
		InspectOn(attempt.Node, "grep -E 'error|crit|upstream (sent|timed)' %s | tail -n 5", programs.NginxLog)
	return j.onMailstore(remedy, "grep -E -A 2 ' (WARN|ERROR|FATAL) ' %s | tail -n 30", programs.MailboxLog)
}

func (j tripJudge) failForSending(attempt roundtrip.Attempt) checks.Finding {
	way, step := ways[attempt.Way], attempt.Send
	finding := roundTripCheck.Fail(j.result, j.targetOf(attempt), "the test account could not send a message %s because %s",
		way.origin, describeFailure(attempt, step)).
		WithRemedy(j.sendingRemedy(attempt))
	finding = headline.Mark(finding, "the test account cannot send mail", "the test account sends mail again")
	effect := way.service.Broken("a test message %s was not accepted", way.origin)

	if attempt.Way == roundtrip.Webmail {
		finding = finding.CausedBy(portAddresses(j.mailstores(), mailboxHTTPPort)...).Shows(j.atMailstore(effect))
	} else {
		finding = finding.CausedBy(address.Port(attempt.Node, attempt.Port)).Shows(j.listEffectsOfMTA(attempt, effect)...)
	}

	// Webmail hands its message to port 25, and one fault of Postfix mostly fails both of its ports.
	for _, later := range slices.Backward(j.Attempts[slices.Index(j.Attempts, attempt)+1:]) {
		if later.Way != attempt.Way && later.Send.Outcome == roundtrip.Failed && (attempt.Way == roundtrip.Webmail || later.Node == attempt.Node) {
			finding = finding.CausedBy(roundTripCheck.Ref(j.targetOf(later)))
		}
	}
	return j.withAge(asResult(finding), step)
}

// listEffectsOfMTA returns what it means that an MTA has not accepted a message, given the effect on the way's own service.
func (j tripJudge) listEffectsOfMTA(attempt roundtrip.Attempt, broken userservice.Effect) []userservice.Effect {
	isPermanent := strings.HasPrefix(attempt.Send.Reply, "5")

	// A mail server tries the next MX after any other failure.
	broken.TurnsClientsAway = attempt.Way == roundtrip.Port25 && !isPermanent
	effects := []userservice.Effect{broken.Through(platform.ComponentMTA, attempt.Node)}

	isRefusedOnPort25 := func(other roundtrip.Attempt) bool {
		return other.Node == attempt.Node && other.Send.Outcome == roundtrip.Failed
	}
	switch {
	case attempt.Way == roundtrip.Port25 && isPermanent && attempt.Send.Request == roundtrip.RecipientRequest:
		effects[0] = broken.Service.Degraded("%s", broken.Evidence) // That may concern only some recipients.
	case attempt.Way == roundtrip.Submission && slices.ContainsFunc(j.attemptsOf(roundtrip.Port25), isRefusedOnPort25):
		effects = append(effects, userservice.OutgoingMail.Broken("Postfix accepts no test message").Through(platform.ComponentMTA, attempt.Node))
	}

	// The mailbox picks any MTA, so its own message may have missed this one. After a temporary error, a user tries again.
	if isPermanent && len(j.logins.scope.Topology.NodesWith(platform.ComponentMTA)) > 1 {
		effects = append(effects, userservice.Webmail.MayBeAffectedBy("the MTA %s refuses test mail", attempt.Node))
	}
	return effects
}

func (j tripJudge) sendingRemedy(attempt roundtrip.Attempt) checks.Remedy {
	switch reply := attempt.Send.Reply; {
	case strings.HasPrefix(reply, roundtrip.HTTPReplyPrefix):
		return j.loginRemedy(attempt)
	case attempt.Way == roundtrip.Webmail:
		remedy := checks.Fixf("Look for the reason in mailbox.log. The mailbox needs its store, and the MTA at zimbraSmtpHostname " +
			"and zimbraSmtpPort. After a failure, it avoids that MTA for a minute.")
		return j.onMailstore(remedy, "grep -iF -A 2 -- %s %s | tail -n 30", j.user, programs.MailboxLog)
	case strings.Contains(reply, " 5.3.4 "):
		return checks.Fixf("Raise zimbraMtaMaxMessageSize (message_size_limit). Its unit is bytes, and the test message has about 500.").
			InspectOn(attempt.Node, "%s", fix.AsZextras("postconf message_size_limit")).
			Then(apply.On(j.logins.scope, attempt.Node).Edit(apply.MaxMessageSize).OnNode(attempt.Node))
	}
	return checks.Fixf("Look for the reason in the mail log. Postfix logs a warning before it refuses a message for an error of its own.").
		InspectOn(attempt.Node, "grep -E 'warning:|fatal:|reject' %s | tail", maillog.Path)
}
