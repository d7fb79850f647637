package access

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/internal/words/amount"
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
	// untestedMailstores are those on which no account has logged in.
	untestedMailstores []string
}

type tripJudges []tripJudge

func newTripJudges(scope checks.Scope, observations checks.Observations, logins loginsJudge) tripJudges {
	isMailboxStarting := findStartingUnits(observations).hasMailbox(scope)

	var judges tripJudges
	untested := listMailstores(scope)
	for result := range tripProbe.Results(observations) {
		data, _ := result.Data()
		data.Attempts = withoutFalsePolicies(data.Attempts)
		judges = append(judges, tripJudge{
			tripData: data, result: result, user: result.Target.Name, logins: logins, isMailboxStarting: isMailboxStarting,
		})

		// An account whose mailstore is unknown may be on any.
		if slices.ContainsFunc(data.Attempts, hasLoggedIn) {
			untested = xslices.Filter(untested, func(mailstore string) bool { return data.Mailstore != "" && mailstore != data.Mailstore })
		}
	}

	for i := range judges {
		judges[i].untestedMailstores = untested
	}
	return judges
}

// withoutFalsePolicies turns a refusal by policy on port 25 into a failure, if the MTA has given the same reply after a login.
// A rule for strangers would have spared that message.
func withoutFalsePolicies(attempts []roundtrip.Attempt) []roundtrip.Attempt {
	return xslices.Map(attempts, func(attempt roundtrip.Attempt) roundtrip.Attempt {
		if attempt.Send.Obstacle == roundtrip.Policy && slices.ContainsFunc(attempts, func(other roundtrip.Attempt) bool {
			return other.Node == attempt.Node && other.Send.Outcome == roundtrip.Failed && other.Send.Reply == attempt.Send.Reply
		}) {
			attempt.Send.Outcome, attempt.Send.Obstacle = roundtrip.Failed, ""
		}
		return attempt
	})
}

func (judges tripJudges) judge() []checks.Finding {
	findings := slices.Concat(xslices.Map(judges, tripJudge.judge)...)

	// Skips and warnings must not let --mail-flow pass without a message.
	isProblem := func(finding checks.Finding) bool {
		harmsUsers := slices.ContainsFunc(finding.Effects, userservice.Effect.HarmsUsers) // The diagnosis makes that a failure.
		return finding.Status == checks.Fail || finding.Status == checks.Unknown || harmsUsers
	}
	hasDelivered := func(j tripJudge) bool { return slices.ContainsFunc(j.Attempts, hasArrived) }
	i := slices.IndexFunc(judges, tripJudge.mustDeliver)
	if i >= 0 && !slices.ContainsFunc(judges, hasDelivered) && !slices.ContainsFunc(findings, isProblem) {
		findings = append(findings, roundTripCheck.Unknown(judges[i].result, testMailTarget, "--mail-flow could not test the delivery of a message"))
	}
	return findings
}

// describeUnprovenWebmail returns why no account has shown that webmail works, or "" if one has, or none has tried.
// A page that loads without a login then proves too little. A message that is late, or lost with all others, has left
// webmail, and has its own finding.
func (judges tripJudges) describeUnprovenWebmail() string {
	var reason string
	for _, j := range judges {
		if len(j.attemptsOf(roundtrip.Webmail)) == 0 || !j.result.Proof().IsComplete() || j.isAccountUnusable() {
			continue
		}

		reason = j.describeUnproven(roundtrip.Webmail)
		hasLeft := func(attempt roundtrip.Attempt) bool {
			return hasLoggedIn(attempt) && attempt.IsLate() && (!attempt.Message.IsLost || j.isAllMailLost())
		}
		if reason == "" || slices.ContainsFunc(j.attemptsOf(roundtrip.Webmail), hasLeft) {
			return ""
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
	switch late := xslices.Filter(j.Attempts, roundtrip.Attempt.IsLate); {
	case j.OnlyLogsIn:
		findings = append(findings, j.leaveToFullRun(j.qualify(testMailTarget)))
	case len(late) > 0:
		findings = append(findings, j.judgeMissingMail(late))
	}
	return findings
}

func (j tripJudge) mustDeliver() bool { return j.result.Target.Ask.MustDeliver }

// isHeldBack reports whether this run has not logged in, because the account was refused before. That shows nothing about now.
func (j tripJudge) isHeldBack() bool { return j.IsRefused && j.Refusal().Login.At.Before(j.result.At) }

// isAccountUnusable reports whether the account is held back for a fault of its own, which puts no service in doubt.
func (j tripJudge) isAccountUnusable() bool { return j.isHeldBack() && j.RefusedDuring == "" }

// leaveToFullRun returns the skip for what only messages can show. It keeps a full run's problem from counting as fixed.
func (j tripJudge) leaveToFullRun(target string) checks.Finding {
	finding := roundTripCheck.Skip(j.result, target, "only a full run sends test mail")
	finding.Marks.Add(mark.SawNothing)
	return finding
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
	return listMailstores(j.logins.scope)
}

// onMailstore returns a fix with a command for the account's mailstore.
func (j tripJudge) onMailstore(remedy checks.Remedy, format shell.Format, args ...any) checks.Remedy {
	for _, mailstore := range j.mailstores() {
		remedy = remedy.InspectOn(mailstore, format, args...)
	}
	return remedy
}

// withAge returns the finding with the age of a step that an earlier run has made. That is a part of the fix,
// because new evidence would report the problem as changed.
func (j tripJudge) withAge(finding checks.Finding, step roundtrip.Step) checks.Finding {
	if !step.At.Before(j.result.At) {
		return finding
	}

	age := checks.Fixf("This was tried %s ago. To try now, add the option --mail-flow.", amount.Age(j.result.At.Sub(step.At)))
	return finding.WithRemedy(age.Then(finding.Remedy))
}

// afterFailedSends returns the finding with the messages that could not be sent as its possible causes.
func (j tripJudge) afterFailedSends(finding checks.Finding) checks.Finding {
	for _, attempt := range j.Attempts {
		if attempt.Send.Outcome == roundtrip.Failed {
			finding = finding.CausedBy(roundTripCheck.Ref(j.targetOf(attempt)))
		}
	}
	return finding
}

// judgeAccount returns the finding on the account itself, if it has a problem.
func (j tripJudge) judgeAccount() (_ checks.Finding, isNeeded bool) {
	switch {
	case j.IsRefused:
		return j.judgeRefusal(), true
	case j.OnlyLogsIn:
		return j.leaveToFullRun(j.user), true
	case j.IsFull:
		remedy := checks.Fixf("Log in to webmail with the test account, and delete its mail.")
		return roundTripCheck.Warn(j.result, j.user, "the test account's mailbox is full, so no test message was sent").
			WithRemedy(j.onMailstore(remedy, "%s", fix.AsZextras("carbonio prov gmi %s", j.user))), true
	case j.Mailbox.Outcome == roundtrip.Failed:
		remedy := checks.Fixf("Look for the reason in mailbox.log. A later run removes the messages that are left.")
		finding := roundTripCheck.Warn(j.result, j.user, "the test messages could not be found and removed because %s", describeReply(j.Mailbox)).
			WithRemedy(j.onMailstore(remedy, "grep -iF -- %s %s | tail", j.user, programs.MailboxLog)).
			Shows(
				userservice.Webmail.MayBeAffectedBy("a request to the test account's mailbox failed"),
				userservice.MailClients.MayBeAffectedBy("a request to the test account's mailbox failed"),
			)
		return asResult(j.afterFailedSends(finding)), true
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
	case j.isRefusedByFault():
		finding = roundTripCheck.Skip(j.result, j.user, "the test account's login was refused while %s", j.describeLoginFault())
		finding.Marks.Add(mark.SawNothing)
		return finding
	case domain.isTemporary() && j.isDomainWarnedOf():
		return roundTripCheck.Skip(j.result, j.user, "the domain %s has the status %s", domain.Name, domain.Status)
	case domain.Name != "":
		finding = roundTripCheck.Warn(j.result, j.user, "the test account cannot log in because the domain %s has the status %s",
			domain.Name, domain.Status).
			WithRemedy(domain.remedy(j.result.Vantage))
	case j.RefusedDuring != "":
		finding = roundTripCheck.Warn(j.result, j.user,
			"the logins of the test account %s are paused because one was refused, perhaps through a fault that has ended", j.user).
			WithEvidence("fault", "%s", j.RefusedDuring).
			WithRemedy(checks.Fixf("If the login is refused again, check the password in %s.", j.result.Target.Ask.Password))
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

	// A proxy passes a login without a session to any mailstore.
	finding = finding.CausedBy(j.listLoginCauses(refusal)...)
	for _, other := range cluster.Difference(listMailstores(j.logins.scope), j.mailstores()) {
		finding = finding.CausedBy(address.Program(other, mailboxHTTPPort))
	}
	return j.withAge(finding, refusal.Login)
}

// isRefusedByFault reports whether [tripJudge.describeLoginFault] explains the refusal. It cannot explain an earlier one that had
// no such reason.
func (j tripJudge) isRefusedByFault() bool {
	return j.IsRefused && j.describeLoginFault() != "" && j.InactiveDomain.Name == "" && !j.isAccountUnusable()
}

// describeLoginFault returns what may have refused the right password, and is no failure of another check, or "". The
// runs hold the account back only while it lasts.
func (j tripJudge) describeLoginFault() string {
	failsOthers := func(s loginStreak) bool {
		return s.Component == platform.ComponentMailstore && slices.Contains(j.mailstores(), s.node) &&
			s.state != userservice.NotSeen && !s.AreRefusals && !s.Failed.IsStale(j.result.At)
	}

	switch {
	case j.UnsteadyProgram != "":
		return j.UnsteadyProgram + " was starting"
	case j.isMailboxStarting:
		return "the mailbox was starting"
	case slices.ContainsFunc(j.logins.streaks, failsOthers):
		return "the logins of other users failed with server errors"
	}

	// One failing handler of several is only a warning.
	for result := range routesProbe.Results(j.logins.observations) {
		data, _ := result.Data()
		for _, handler := range data.Handlers {
			if mailstore := handler.mailstore(j.logins.scope); mailstore != "" && handler.returnsError() && len(data.Handlers) > 1 {
				return "the mailbox on " + mailstore + " failed route lookups"
			}
		}
	}
	return ""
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

func hasLoggedIn(attempt roundtrip.Attempt) bool { return attempt.Login.Outcome == roundtrip.Succeeded }

func hasArrived(attempt roundtrip.Attempt) bool { return attempt.Message.Folder != "" }
