package access

import (
	"slices"
	"strconv"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/internal/read/maillog"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A tripJudge judges the round trip of one account.
type tripJudge struct {
	tripData
	result checks.ProbeResult[tripParams, tripData]
	user   string

	logins            loginsJudge
	isMailboxStarting bool
}

type tripJudges []tripJudge

func newTripJudges(scope checks.Scope, observations checks.Observations, logins loginsJudge) tripJudges {
	isMailboxStarting := findStartingUnits(observations).hasMailbox(scope)

	var judges tripJudges
	for result := range tripProbe.Results(observations) {
		data, _ := result.Data()
		judges = append(judges, tripJudge{data, result, result.Target.Name, logins, isMailboxStarting})
	}
	return judges
}

func (judges tripJudges) judge() []checks.Finding {
	return slices.Concat(xslices.Map(judges, tripJudge.judge)...)
}

// describeUnprovenWebmail returns why no account has shown that webmail works, or "" if one has, or none has tried.
// A page that loads without a login then proves too little.
func (judges tripJudges) describeUnprovenWebmail() string {
	var reason string
	for _, j := range judges {
		if len(j.attemptsOf(roundtrip.Webmail)) == 0 || !j.result.Proof().IsComplete() {
			continue
		}
		if reason = j.describeUnproven(roundtrip.Webmail); reason == "" {
			break
		}
	}
	return reason
}

func (j tripJudge) judge() []checks.Finding {
	switch {
	case !j.result.Proof().IsComplete():
		return []checks.Finding{roundTripCheck.UnknownFromProbe(j.result, j.user)}
	case j.LeftTo != "":
		return []checks.Finding{roundTripCheck.Skip(j.result, j.user, "in a fleet run, %s makes the round trip", j.LeftTo)}
	case len(j.Attempts) == 0:
		return []checks.Finding{roundTripCheck.Skip(j.result, j.user, "no proxy and no MTA is known")}
	}

	findings := xslices.Map(j.Attempts, j.judgeAttempt)
	if finding, isNeeded := j.judgeAccount(); isNeeded {
		findings = append(findings, finding)
	}
	if late := xslices.Filter(j.Attempts, roundtrip.Attempt.IsLate); len(late) > 0 {
		findings = append(findings, j.warnOfLateMail(late))
	}
	return findings
}

func (j tripJudge) attemptsOf(way roundtrip.Way) []roundtrip.Attempt {
	return xslices.Filter(j.Attempts, func(attempt roundtrip.Attempt) bool { return attempt.Way == way })
}

func (j tripJudge) targetOf(attempt roundtrip.Attempt) string {
	return checks.ServiceTarget(j.qualify(string(attempt.Way)), attempt.Node)
}

// qualify returns a target that differs from those of the other accounts. Most platforms have only the first.
func (j tripJudge) qualify(target string) string {
	if j.result.Target.Ask.Position == 0 {
		return target
	}
	return target + " for " + j.user
}

// mailstores returns the account's mailstore, or all of them if that is unknown.
func (j tripJudge) mailstores() []string {
	if j.Mailstore != "" {
		return []string{j.Mailstore}
	}
	return xslices.Map(j.logins.scope.Topology.NodesWith(platform.ComponentMailstore), func(node platform.Node) string { return node.Name })
}

// onMailstore returns a fix with a command for the account's mailstore.
func (j tripJudge) onMailstore(remedy checks.Remedy, format shell.Format, args ...any) checks.Remedy {
	for _, mailstore := range j.mailstores() {
		remedy = remedy.InspectOn(mailstore, format, args...)
	}
	return remedy
}

// withAge returns the finding with the age of a step that an earlier scheduled run has made.
func (j tripJudge) withAge(finding checks.Finding, step roundtrip.Step, interval time.Duration) checks.Finding {
	if !step.At.Before(j.result.At) {
		return finding
	}
	return finding.WithEvidence("tried", "%s ago; scheduled runs wait at least %s, but a run without --changes tries at once",
		amount.Age(j.result.At.Sub(step.At)), amount.Period(interval))
}

// judgeAccount returns the finding on the account itself, if it has a problem.
func (j tripJudge) judgeAccount() (_ checks.Finding, isNeeded bool) {
	switch {
	case j.IsRefused:
		return j.judgeRefusal(), true
	case j.IsFull:
		remedy := checks.Fixf("Log in to webmail with the test account and delete its mail, or raise its zimbraMailQuota.")
		return roundTripCheck.Warn(j.result, j.user, "the test account's mailbox is full, so no test message was sent").
			WithRemedy(j.onMailstore(remedy, "%s", fix.AsZextras("carbonio prov gmi %s", j.user))), true
	case j.MailboxError != nil:
		remedy := checks.Fixf("Look for the reason in mailbox.log. A later run removes the messages that are left.")
		finding := roundTripCheck.Warn(j.result, j.user, "the test messages could not be found and removed because %s",
			errortext.Clause(j.MailboxError.String())).
			WithRemedy(j.onMailstore(remedy, "grep -iF -- %s %s | tail", j.user, mailboxLogPath)).
			Shows(
				userservice.Webmail.MayBeAffectedBy("the test account's mailbox returns an error"),
				userservice.MailClients.MayBeAffectedBy("the test account's mailbox returns an error"),
			)
		return asResult(finding), true
	}
	return checks.Finding{}, false
}

// judgeRefusal returns the finding for a first login that was denied. A wrong password, a locked account, a stopped LDAP
// server and a closed domain all get the same reply.
func (j tripJudge) judgeRefusal() checks.Finding {
	refusal, domain := j.Refusal(), j.InactiveDomain

	var finding checks.Finding
	switch {
	case j.LDAPError != nil:
		finding = roundTripCheck.Unknown(j.result, j.user, "the test account's login was refused, perhaps because %s", *j.LDAPError)
	case domain.isTemporary() && j.isDomainWarnedOf():
		return roundTripCheck.Skip(j.result, j.user, "the domain %s has the status %s", domain.Name, domain.Status)
	case domain.Name != "":
		finding = roundTripCheck.Warn(j.result, j.user, "the test account cannot log in because the domain %s has the status %s",
			domain.Name, domain.Status).
			WithRemedy(domain.remedy(j.result.Vantage))
	default:
		remedy := checks.Fixf("The last line of audit.log has the reason. If the account is missing, locked or expired, or has another "+
			"password than %s, repair it, or remove it and run carbonio-check test-account again.", j.result.Target.Ask.Password)
		finding = roundTripCheck.Warn(j.result, j.user, "the test account %s cannot log in because %s", j.user, describeFailure(refusal, refusal.Login)).
			WithRemedy(j.onMailstore(remedy, "grep -iF -- %s %s | tail -n 1", j.user, auditLogPath))
	}

	finding.MayBeConsequence = finding.Status == checks.Warn
	if domain.Name != "" {
		finding = finding.CausedBy(domainsCheck.Ref(allDomainsTarget))
	}
	for _, node := range xslices.SortedUnique(append(j.mailstores(), j.result.Vantage)) {
		finding = finding.CausedBy(address.LDAP(node))
	}
	if refusal.Way != roundtrip.Webmail {
		finding = finding.CausedBy(j.listLoginCauses(refusal)...)
	}
	return j.withAge(finding, refusal.Login, roundtrip.RetryInterval)
}

// isDomainWarnedOf reports whether access.domains has a warning of its own for the account's domain.
func (j tripJudge) isDomainWarnedOf() bool {
	for result := range domainsProbe.Results(j.logins.observations) {
		if data, _ := result.Data(); data.Active != "" && slices.Contains(data.Inactive, j.InactiveDomain) {
			return true
		}
	}
	return false
}

// asResult marks a problem that any other failure of its service may explain.
func asResult(finding checks.Finding) checks.Finding {
	finding.Marks.Add(mark.OnlyShowsResult)
	finding.MayBeConsequence = finding.Status == checks.Warn
	return finding
}

func hasArrived(attempt roundtrip.Attempt) bool { return attempt.Message.Folder != "" }

// warnOfLateMail returns one finding for all messages that have not arrived. If others have, the fault lies on their own ways.
func (j tripJudge) warnOfLateMail(late []roundtrip.Attempt) checks.Finding {
	const evidence = "a test message has not arrived"
	isPartial := slices.ContainsFunc(j.Attempts, hasArrived)

	affected := []userservice.Service{userservice.IncomingMail}
	if isPartial {
		affected = xslices.SortedUnique(xslices.Map(late, func(attempt roundtrip.Attempt) userservice.Service { return ways[attempt.Way].service }))
	}
	effects := xslices.Map(affected, func(service userservice.Service) userservice.Effect { return service.Degraded(evidence) })
	if slices.ContainsFunc(late, func(attempt roundtrip.Attempt) bool { return attempt.Way != roundtrip.Port25 }) {
		effects = append(effects, userservice.OutgoingMail.MayBeAffectedBy(evidence))
	}

	subject := "test mail"
	if isPartial {
		origins := xslices.SortedUnique(xslices.Map(late, func(attempt roundtrip.Attempt) string { return ways[attempt.Way].origin }))
		subject += " " + english.List(origins)
	}
	message := checks.Textf("%s was accepted, but has not arrived within %s", subject, amount.Period(roundtrip.MaxTransitTime))
	if deferral := late[0].Message.Deferral; deferral != "" {
		message = checks.Textf("%s has not arrived because Postfix has deferred it with %s", subject, strconv.Quote(deferral))
	}

	remedy := checks.Fixf("Find the test account's messages in the mail log. The text after status= shows where they wait, or why they were lost.")
	for _, mta := range j.logins.scope.Topology.NodesWith(platform.ComponentMTA) {
		remedy = remedy.InspectOn(mta.Name, "grep -iF -- %s %s | grep status= | tail", j.user, maillog.Path)
	}

	nodes := xslices.Map(late, func(attempt roundtrip.Attempt) string { return string(attempt.Way) + " on " + attempt.Node })
	finding := roundTripCheck.Warn(j.result, j.qualify("test mail"), "%s", message).
		WithEvidence("sent through", "%s", english.ListUpTo(nodes, maxListed)).
		WithRemedy(remedy).
		Shows(effects...)
	for _, attempt := range j.Attempts {
		if attempt.Send.Outcome == roundtrip.Failed {
			finding = finding.CausedBy(roundTripCheck.Ref(j.targetOf(attempt)))
		}
	}
	return j.withAge(asResult(finding), late[0].Send, roundtrip.SendInterval)
}
