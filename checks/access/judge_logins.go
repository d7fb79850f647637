package access

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/traffic/logins"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// maxRestartTime is how long before its start a mailbox may have been down for a restart.
const maxRestartTime = 15 * time.Minute

type loginsResult = checks.ProbeResult[loginsParams, loginsData]

func loginsTarget(node string) string { return checks.ServiceTarget("logins", node) }

// A loginStreak is a record that has failures after its last success.
type loginStreak struct {
	loginRecord
	node string
	// state is NotSeen if the failures make no entry. They still rule out that the service works.
	state userservice.State
	// mayBeRepaired is set if something has changed, or was seen to work, after the last failure.
	mayBeRepaired bool
}

// A loginsJudge judges the logins on all nodes, because one fault shows in the logs of several.
type loginsJudge struct {
	scope        checks.Scope
	observations checks.Observations
	streaks      []loginStreak
	// successes holds when each source of a node last worked.
	successes map[string]mark.Attempts
}

func newLoginsJudge(scope checks.Scope, observations checks.Observations) loginsJudge {
	j := loginsJudge{scope: scope, observations: observations, successes: map[string]mark.Attempts{}}
	isMailboxStarting := findStartingUnits(observations).hasMailbox(scope)

	var ofMailboxes []loginRecord
	for result := range loginsProbe.Results(observations) {
		successes := mark.Attempts{}
		j.successes[result.Vantage] = successes

		data, _ := result.Data()
		hasSuspensions := len(data.listSuspensions()) > 0
		if !hasSuspensions && result.Proof().IsComplete() && scope.Node(result.Vantage).Has(platform.ComponentMailstore) {
			successes[suspensionsKey] = result.At
		}

		for _, record := range listRecords(result) {
			if !record.Success.IsZero() {
				successes[record.Key()] = record.Success
			}
			// The restart of one of several mailboxes lets a share of the logins fail too.
			isOfRestart := isMailboxStarting || j.wasMailboxRestarting(record.Intermittent)
			if record.Intermittent.OutOf > 0 && !isOfRestart && !streak.HasOwnThreshold(scope) {
				// The number of failures in a row is then a matter of chance.
				record.Record = logins.Record{Source: record.Source, Success: record.Success, Failed: record.Intermittent}
			}
			if record.mayBeSOAPFaults(scope.Vantage(result.Vantage).Release) {
				continue
			}
			failed := loginStreak{loginRecord: record, node: result.Vantage, state: record.Failed.Grade(scope)}
			if record.Component == platform.ComponentMailstore && failed.state != userservice.NotSeen {
				ofMailboxes = append(ofMailboxes, record)
			}

			isStale := record.Failed.IsStale(result.At)
			isReachable := record.AreProbed && j.reachesNextHop(failed)
			isOver := isStale && (isReachable || record.AreConnections && j.wasMailboxRestarting(record.Failed))
			if isOver {
				successes[record.Key()] = result.At
			}
			if (record.Failed.Attempts == 0 || isOver) && !record.HasUnexplained && !record.FailsForSeveral {
				continue
			}

			// Our own login to LDAP says little about the mailbox's, and the start of a local server would show the repair.
			isOfLocalLDAP := record.Component == platform.ComponentMailstore && scope.Node(failed.node).Has(platform.ComponentDirectory)
			failed.mayBeRepaired = isReachable && !isOfLocalLDAP || isMailboxStarting || j.wasRestarted(failed)
			switch {
			case isMailboxStarting && record.AreConnections, isOver,
				record.IsSuspended && hasSuspensions && failed.state == userservice.Degraded:
				failed.state = userservice.NotSeen
			case failed.state == userservice.Broken && (isStale || failed.mayBeRepaired || record.MayBeGuesses):
				failed.state = userservice.Degraded
			}
			j.streaks = append(j.streaks, failed)
		}
	}

	// nginx and Postfix only pass on the refusals of a mailbox, whose own log has the reason.
	j.streaks = slices.DeleteFunc(j.streaks, func(s loginStreak) bool {
		return s.Component != platform.ComponentMailstore && s.AreRefusals && slices.ContainsFunc(ofMailboxes, func(r loginRecord) bool {
			return r.Protocol == s.Protocol && r.Failed.Last.After(s.Failed.Last.Add(-time.Minute))
		})
	})
	return j
}

// firstReleaseWith422 gives a SOAP fault the status 422 (carbonio-mailbox, pull request 531).
var firstReleaseWith422 = platform.Release{Year: 24, Month: 9}

// mayBeSOAPFaults reports whether the failures have the status that an old mailbox also gives an expired session.
func (r loginRecord) mayBeSOAPFaults(release platform.Release) bool {
	return r.Protocol == logins.WebRequest && strings.HasPrefix(r.Failed.Typical(), "HTTP 500") &&
		!release.IsZero() && release.Before(firstReleaseWith422)
}

// frontOf returns the log of the component to which the clients of a protocol connect.
func frontOf(protocol logins.Protocol) logins.Source {
	return logins.Source{Component: protocols[protocol].component, Protocol: protocol}
}

// listRecords returns the records of a node, also from an observation of 0.5.0.
func listRecords(result loginsResult) []loginRecord {
	data, _ := result.Data()
	records := xslices.Map(data.Records, loginRecord.withEstimatedRefusals)

	for _, protocol := range clientProtocols {
		times := data.ByProtocol[protocol]
		record := loginRecord{Source: frontOf(protocol), Success: times.Success}
		if !times.ServerError.IsZero() && !times.ServerError.Before(times.Success) {
			count := max(times.RecentErrors, 1)
			record.Failed = streak.Streak{First: times.ServerError, Last: times.ServerError, Attempts: count, Subjects: count}
			record.AreConnections = true
		}
		records = append(records, record)
	}
	return records
}

// withEstimatedRefusals completes the refused passwords of a few accounts, which 0.6.0 did not tell from errors.
func (r loginRecord) withEstimatedRefusals() loginRecord {
	failed := &r.Failed
	isOfPasswords := r.ArePasswords || logins.ClassifyVerdict(failed.Typical()) == logins.Closed
	if isOfPasswords && failed.Refused.Attempts == 0 && failed.People < logins.FewAccounts {
		failed.Refused = streak.Refusals{Attempts: failed.Attempts, Subjects: failed.Subjects, Cases: failed.People, Reasons: 1}
	}
	return r
}

// reachesNextHop reports whether our own probe has just made the connection that the source's attempts could not.
func (j loginsJudge) reachesNextHop(s loginStreak) bool {
	switch {
	case s.Component == platform.ComponentMailstore:
		return holdsOn(domainsProbe, j.observations, s.node, func(domainsData) bool { return true })
	case s.Protocol == logins.Submission:
		return holdsOn(saslauthdProbe, j.observations, s.node, func(data saslauthdData) bool { return data.State == peer.Open })
	case s.Protocol == logins.IMAP:
		return holdsOn(routesProbe, j.observations, s.node, func(data routesData) bool {
			return len(data.Handlers) > 0 && xslices.All(data.Handlers, func(handler lookupHandler) bool { return handler.Works })
		})
	}
	return holdsOn(webmailProbe, j.observations, s.node, func(data webmailData) bool { return data.Mailbox.Status/100 == 2 })
}

// holdsOn reports whether a probe has a complete result on a node, and its data meets a condition.
func holdsOn[P, D any](probe *checks.Probe[P, D], observations checks.Observations, node string, holds func(D) bool) bool {
	for result := range probe.Results(observations) {
		if data, _ := result.Data(); result.Vantage == node && result.Proof().IsComplete() && holds(data) {
			return true
		}
	}
	return false
}

// wasRestarted reports whether a unit that the source needs has started after the last failure. Logs count in seconds.
func (j loginsJudge) wasRestarted(s loginStreak) bool {
	ownUnits := map[platform.Component][]string{
		platform.ComponentProxy: {programs.Nginx.Unit},
		platform.ComponentMTA:   {programs.Postfix.Unit, programs.Saslauthd.Unit},
	}[s.Component]

	for result := range loginsProbe.Results(j.observations) {
		units := []string{programs.Mailbox.Unit, programs.LDAP.Unit, runstate.InitScript.Unit}
		if result.Vantage == s.node {
			units = append(units, ownUnits...)
		}

		data, _ := result.Data()
		if slices.ContainsFunc(units, func(unit string) bool { return data.Started[unit].After(s.Failed.Last.Add(time.Second)) }) {
			return true
		}
	}
	return false
}

// wasMailboxRestarting reports whether the failures all came during a restart of a mailbox.
func (j loginsJudge) wasMailboxRestarting(failed streak.Streak) bool {
	for result := range loginsProbe.Results(j.observations) {
		data, _ := result.Data()
		for _, started := range []time.Time{data.Started[programs.Mailbox.Unit], data.Started[runstate.InitScript.Unit]} {
			if failed.First.After(started.Add(-maxRestartTime)) && failed.Last.Before(started.Add(warmUpTime)) {
				return true
			}
		}
	}
	return false
}

// describeFewFailures returns why a success does not show that a service works, or "" if no such failures have followed.
func (j loginsJudge) describeFewFailures(service userservice.Service) string {
	for _, s := range j.streaks {
		switch {
		case s.Service() != service, s.state != userservice.NotSeen:
		case s.FailsForSeveral:
			return "recent " + s.Noun() + "s of several users failed; try it in a browser"
		default:
			return "the last " + s.Noun() + " failed; log in, and run the check again"
		}
	}
	return ""
}

// judge returns a finding on the last logins in the logs of each node. The lack of a login is no problem.
func (j loginsJudge) judge() []checks.Finding {
	doubt := cmp.Or(j.describeMissingOffer(), j.describeFewFailures(userservice.MailClients))

	var findings []checks.Finding
	for result := range loginsProbe.Results(j.observations) {
		findings = append(findings, judgeSuspensions(result)...)

		streaks := xslices.Filter(j.streaks, func(s loginStreak) bool { return s.node == result.Vantage && s.state != userservice.NotSeen })
		if slices.ContainsFunc(streaks, func(s loginStreak) bool { return s.Service() == userservice.MailClients }) {
			findings = append(findings, j.markSuccesses(j.judgeStreaks(clientsCheck, result, streaks)))
			continue
		}

		findings = append(findings, j.markSuccesses(j.judgeLastLogin(result, doubt)))
		if len(streaks) > 0 {
			findings = append(findings, j.judgeStreaks(webmailCheck, result, streaks))
		}
	}
	return findings
}

// markSuccesses returns the finding with what its node's logs show about the repair of earlier problems.
func (j loginsJudge) markSuccesses(finding checks.Finding) checks.Finding {
	successes := j.successes[finding.Vantage]
	finding.Marks.AddSuccesses(successes)
	if j.hasNoLoginSucceeded() {
		finding.Marks.Add(mark.NoLoginSucceeds)
	}

	lacksProtocol := slices.ContainsFunc(clientProtocols, func(protocol logins.Protocol) bool {
		source := frontOf(protocol)
		return j.scope.Node(finding.Vantage).Has(source.Component) && successes[source.Key()].IsZero()
	})
	if finding.Status == checks.Skip || finding.Status == checks.Pass && lacksProtocol {
		finding.Marks.Add(mark.SawNothing)
	}
	return finding
}

// hasNoLoginSucceeded reports whether a recent login has failed, and no log has a login that succeeded after the failures began.
// Requests do not count, because the mailbox serves its open sessions without LDAP.
func (j loginsJudge) hasNoLoginSucceeded() bool {
	for result := range tripProbe.Results(j.observations) {
		// The logs of logins are read without those of the test account.
		if data, _ := result.Data(); slices.ContainsFunc(data.Attempts, hasLoggedIn) {
			return false
		}
	}

	var lastSuccess, now time.Time
	for result := range loginsProbe.Results(j.observations) {
		now = result.At
		for _, record := range listRecords(result) {
			if record.IsOfLogins() && record.Success.After(lastSuccess) {
				lastSuccess = record.Success
			}
		}
	}

	return slices.ContainsFunc(j.streaks, func(s loginStreak) bool {
		return s.IsOfLogins() && s.Failed.First.After(lastSuccess) && !s.Failed.IsStale(now)
	})
}

// judgeStreaks returns one finding for all protocols of a node, because they mostly fail for one reason.
func (j loginsJudge) judgeStreaks(check *checks.Check, result loginsResult, streaks []loginStreak) checks.Finding {
	// The mailbox has the better reason, because the other programs depend on it.
	weigh := func(s loginStreak) int {
		weight := 2 * slices.Index(userservice.States, s.state)
		if s.Component == platform.ComponentMailstore {
			weight++
		}
		return weight
	}
	slices.SortStableFunc(streaks, func(a, b loginStreak) int { return cmp.Or(weigh(b)-weigh(a), b.Failed.Attempts-a.Failed.Attempts) })
	worst := streaks[0]

	var counts []checks.Text
	var nouns []string
	var effects []userservice.Effect
	var causes []checks.FindingRef
	for _, s := range streaks {
		if !slices.Contains(nouns, s.Noun()) {
			nouns = append(nouns, s.Noun())
			counts = append(counts, s.formatCount(len(counts) == 0 || worst.Failed.OutOf > 0))
		}
		effects = append(effects, j.effectOf(s, result.At))
		causes = append(causes, j.listCauses(s)...)
	}

	failed := counts[0]
	for i, count := range counts[1:] {
		if i < len(counts)-2 {
			failed = checks.Textf("%s, %s", failed, count)
		} else {
			failed = checks.Textf("%s and %s", failed, count)
		}
	}
	reason := checks.Textf("an error of the server")
	if typical := worst.Failed.Typical(); typical != "" {
		reason = checks.Textf("%s", strconv.Quote(typical))
	}
	switch {
	case worst.IsSuspended:
		reason = checks.Textf("%s, because the mailbox has suspended their address after wrong passwords", reason)
	case worst.ArePasswords:
		reason = checks.Textf("%s, as if the passwords of %s were wrong", reason, checks.CountOf(worst.Failed.People, "account"))
	}
	if len(counts) > 1 {
		failed = checks.Textf("%s failed, the %ss", failed, worst.Noun())
	} else {
		failed = checks.Textf("%s failed", failed)
	}

	finding := check.Warn(result, result.Target.Name, "%s with %s", failed, reason)
	if worst.state == userservice.Broken {
		finding = check.Fail(result, result.Target.Name, "%s with %s", failed, reason)
	}
	finding = finding.WithEvidence("last failure", "%s ago", amount.Age(max(result.At.Sub(worst.Failed.Last), 0))).
		WithRemedy(j.remedy(worst, nouns)).
		Shows(effects...)
	for _, cause := range causes {
		if !slices.Contains(finding.Needs, cause) {
			finding = finding.CausedBy(cause)
		}
	}
	finding = worst.withHeadline(finding)
	for _, s := range streaks {
		finding.Marks.AddFailures(mark.Attempts{s.Key(): s.Failed.Last})
	}
	finding.ErrorLines = worst.ErrorLines.Shown()
	finding.MayBeConsequence = finding.Status == checks.Warn
	return finding
}

// formatCount returns words such as "the last 3 IMAP logins". Within a list, "the last" need not be repeated.
func (s loginStreak) formatCount(needsArticle bool) checks.Text {
	switch {
	case s.Failed.OutOf > 0:
		return checks.Textf("%s of the last %s", checks.Amount(strconv.Itoa(s.Failed.Attempts)), checks.CountOf(s.Failed.OutOf, s.Noun()))
	case needsArticle:
		return checks.Textf("the last %s", checks.CountOf(s.Failed.Attempts, s.Noun()))
	}
	return checks.Textf("%s", checks.CountOf(s.Failed.Attempts, s.Noun()))
}

func (j loginsJudge) effectOf(s loginStreak, now time.Time) userservice.Effect {
	if s.Failed.OutOf > 0 {
		return s.Service().Degraded("a part of the %ss fail", s.Noun())
	}

	effect := s.Service().Degraded("the last %ss failed", s.Noun())
	effect.State = s.state
	if j.mayBeOutage(s, now) {
		effect.IfConfirmed = effect.Evidence
	}
	if s.state == userservice.Degraded && (s.mayBeRepaired || s.isAboutFewAccounts() && !streak.HasOwnThreshold(j.scope)) {
		effect.State = userservice.NotSeen
	}
	return effect.Through(s.Component, s.node)
}

// isAboutFewAccounts reports whether a few old passwords, or one damaged mailbox, would explain the failures.
func (s loginStreak) isAboutFewAccounts() bool {
	if s.Failed.Errors().Attempts < streak.RepeatedFailures.Default {
		return s.Failed.Known == 0 || s.Failed.Known < min(logins.FewAccounts, s.Failed.OfKnown)
	}
	return s.Failed.People == 1 && s.Failed.OfKnown > 1 && !s.AreConnections
}

// mayBeOutage reports whether a short streak shows that everybody fails, once its cause is found. With several mailstores, a
// proxy's last users may just have had the same one.
func (j loginsJudge) mayBeOutage(s loginStreak, now time.Time) bool {
	isOfOneMailstore := s.Component == platform.ComponentMailstore || len(listMailstores(j.scope)) == 1
	return s.state == userservice.Degraded && isOfOneMailstore && !s.MayBeGuesses && !s.mayBeRepaired && !s.Failed.IsStale(now)
}

// listCauses returns the findings that may explain a streak, from the log's own program to what the mailbox needs.
func (j loginsJudge) listCauses(s loginStreak) []checks.FindingRef {
	offers := clientsCheck.Ref(checks.ServiceTarget(string(s.Protocol), s.node))

	var causes []checks.FindingRef
	switch {
	case s.Component == platform.ComponentMailstore:
		causes = []checks.FindingRef{address.LDAP(s.node), address.Program(s.node, mailboxHTTPPort)}
	case s.Protocol == logins.Submission:
		causes = append(causes, programs.Saslauthd.Ref(s.node), clientsCheck.Ref(saslauthdTarget(s.node)))
		causes = slices.Concat(causes, mailboxAddresses(j.scope, mailboxLoginPort), []checks.FindingRef{programs.Postfix.Ref(s.node), offers})
	case s.Protocol == logins.IMAP:
		causes = append(mailboxAddresses(j.scope, routeLookupPort, mailboxIMAPPort, mailboxIMAPSPort),
			clientsCheck.Ref(routesTarget(s.node)), programs.Nginx.Ref(s.node), offers)
	default:
		causes = append(mailboxAddresses(j.scope, mailboxHTTPPort), webmailCheck.Ref(s.node), clientsCheck.Ref(routesTarget(s.node)))
		if slices.ContainsFunc(s.ErrorLines, func(line string) bool { return strings.Contains(line, nginxTempDir) }) {
			causes = append(causes, fault.Ref("services.logs", nginxTempDir))
		}
	}

	causes = append(causes, domainsCheck.Ref(allDomainsTarget))
	for result := range directoryProbe.Results(j.observations) {
		data, _ := result.Data()
		for _, directory := range data.Directories {
			if s.IsOfLogins() && !s.AreProbed {
				causes = append(causes, directoryCheck.Ref(directory.Domain))
			}
		}
	}
	for _, other := range j.streaks {
		isBehind := other.Component == platform.ComponentMailstore && s.Component != other.Component
		if isBehind && other.node != s.node && other.Service() == s.Service() {
			causes = append(causes, clientsCheck.Ref(loginsTarget(other.node)), webmailCheck.Ref(loginsTarget(other.node)))
		}
	}
	return causes
}

func (j loginsJudge) remedy(s loginStreak, nouns []string) checks.Remedy {
	if s.Failed.OutOf > 0 {
		return j.findSetting(s).Then(checks.Fixf("After a repair, this warning ends within %d %ss.", streak.ShareWindow, s.Noun()))
	}

	attempts := english.List(xslices.Map(nouns, func(noun string) string { return "one successful " + noun }))
	if s.mayBeRepaired {
		return checks.Fixf("Log in, and run the check again, because the fault may be repaired. The check needs %s. "+
			"If that fails, look for the cause.", attempts).Then(j.findSetting(s))
	}
	return j.findSetting(s).Then(checks.Fixf("Then log in, and run the check again, which needs %s.", attempts))
}

// findSetting returns the fix that names the setting to which the reason points, or else the log with the details.
func (j loginsJudge) findSetting(s loginStreak) checks.Remedy {
	switch reason := s.Failed.Typical(); {
	case s.IsSuspended:
		return checks.Fixf("If that address is a load balancer or a reverse proxy, add it to zimbraMailTrustedIP and restart the mailbox, "+
			"so that the mailbox sees the address of each user. Otherwise the suspension ends by itself.").
			InspectHere("grep 'suspended, for repeated' %s | tail -n 5", programs.MailboxLog)
	case strings.Contains(reason, "maintenance"):
		return checks.Fixf("Find out why the accounts or their domain are in maintenance (zimbraAccountStatus, zimbraDomainStatus).").
			InspectHere("%s", fix.AsZextras("carbonio prov -l sa zimbraAccountStatus=maintenance")).
			Then(apply.HowToActivate)
	case strings.Contains(reason, "status is "):
		return checks.Fixf("Find out why so many accounts are not active (zimbraAccountStatus).").
			InspectHere("%s", fix.AsZextras("carbonio prov -l sa %s", "(!(zimbraAccountStatus=active))")).
			Then(apply.HowToActivate)
	case strings.Contains(reason, "must change"), strings.Contains(reason, "must be changed"):
		return checks.Fixf("The passwords have expired. Correct zimbraPasswordMaxAge or zimbraPasswordMustChange, or let the users change them in webmail.").
			InspectHere("%s", fix.AsZextras("carbonio prov gc default zimbraPasswordMaxAge"))
	case strings.Contains(reason, cleartextRefusal):
		return allowCleartextRemedy(j.scope)
	case strings.Contains(reason, "external LDAP"):
		return checks.Fixf("Check the external directory, and the domain's zimbraAuthLdapURL and zimbraAuthLdapSearchBindDn.").
			InspectHere("%s", fix.AsZextras("carbonio prov -l gad -v zimbraAuthLdapURL zimbraAuthLdapSearchBindDn"))
	case s.ArePasswords && s.Protocol != logins.Submission && !j.isIMAPOffByDefault():
		return checks.Fixf("Log in with a password that you know. If it is refused, find what has changed the passwords, such as a "+
			"synchronization or a restore, and check the domain's zimbraAuthMech. Otherwise somebody at the users' address is guessing.").
			InspectHere("%s", fix.AsZextras("carbonio prov -l gad -v zimbraAuthMech"))
	case s.Component == platform.ComponentMailstore:
		return checks.Fixf("Look for the reason in the mailbox's logs.").InspectHere("grep error= %s | tail -n 5", auditLogPath)

	case strings.Contains(reason, "connect to saslauthd"):
		return checks.Fixf("Check that saslauthd is running, and that the user postfix may use its socket (saslauthd_path).").
			InspectHere("cat %s", saslConfigPath)
	case s.Protocol == logins.Submission:
		return saslauthdRemedy(j.scope, s.node)

	case s.Protocol == logins.WebScript && strings.HasPrefix(reason, "HTTP 400"):
		// The source is nginx.conf.web.https.default.template in carbonio-proxy.
		return checks.Fixf("Make nginx serve the name that the users type. While zimbraReverseProxyStrictServerNameEnabled is TRUE, "+
			"it returns this status for any name but the server's own, and a domain's zimbraVirtualHostname. This shows the requests.").
			InspectHere(`grep -F '" 400 ' %s | tail -n 5`, accessLogPath).
			Then(apply.On(j.scope, s.node).Edit(apply.StrictServerName))
	case s.Protocol == logins.WebScript:
		return checks.Fixf("Make webmail's pages and scripts readable for the user zextras, or remove the rule of nginx that denies them.").
			InspectHere("grep 'GET /static/' %s | tail -n 5", programs.NginxLog)
	case strings.Contains(reason, "lookup handler"):
		return lookupHandler{}.remedy(apply.On(j.scope, s.node))
	case s.Protocol == logins.IMAP && s.AreRefusals && j.isIMAPOffByDefault():
		return checks.Fixf("IMAP is switched off in the default class of service. Switch it on, unless that is intended.").
			RunHere("%s", fix.AsZextras("carbonio prov mc default zimbraImapEnabled TRUE"))
	}

	remedy := checks.Fixf("Look for the reason in nginx's error log, and then in mailbox.log on the mailstores.").
		InspectHere("grep -E 'error|crit|upstream (sent|timed)' %s | tail -n 5", programs.NginxLog)
	if j.scope.Node(s.node).Has(platform.ComponentMailstore) {
		return remedy.InspectHere("grep -E -A 2 ' (WARN|ERROR|FATAL) ' %s | tail -n 30", programs.MailboxLog)
	}
	return remedy
}

func (j loginsJudge) judgeLastLogin(result loginsResult, doubt string) checks.Finding {
	target := result.Target.Name
	if !result.Proof().IsComplete() {
		return clientsCheck.UnknownFromProbe(result, target)
	}

	var last loginRecord
	for _, record := range listRecords(result) {
		if record.Service() == userservice.MailClients && record.Success.After(last.Success) {
			last = record
		}
	}
	age := max(result.At.Sub(last.Success), 0)
	data, _ := result.Data()
	period := data.Coverage.FormatPeriod(result.At, streak.MaxSuccessAge)

	finding := clientsCheck.Pass(result, target, "a mail client has logged in within the last hour")
	effect := userservice.MailClients.Works(last.Success, "last %s %s ago", last.Noun(), amount.Age(age))
	switch {
	case age > streak.MaxSuccessAge && data.Coverage.Omission != "" && result.At.Sub(data.Coverage.Start) < streak.MaxSuccessAge:
		const format = "no login of a mail client was logged since a log was rotated, and %s"
		finding = clientsCheck.Skip(result, target, format, data.Coverage.Omission.Describe())
		effect = userservice.MailClients.NotSeen(format, data.Coverage.Omission.Describe())
	case age > streak.MaxSuccessAge:
		finding = clientsCheck.Skip(result, target, "the logs show no login of a mail client in the last %s", period)
		effect = userservice.MailClients.NotSeen("no login in the last %s; log in with a mail client, and run the check again", period)
	case doubt != "":
		effect = userservice.MailClients.NotSeen("%s", doubt)
	}

	if j.isIMAPOffByDefault() {
		effect = userservice.MailClients.NotSeen("IMAP is switched off in the default class of service")
	}
	return finding.Shows(effect)
}

func (j loginsJudge) isIMAPOffByDefault() bool {
	for result := range offersProbe.Results(j.observations) {
		if data, _ := result.Data(); data.IsOffByDefault {
			return true
		}
	}
	return false
}

// describeMissingOffer returns why a login does not show that both protocols work, or "" if it does.
// IMAP and submission may run on other nodes than the one that has logged it.
func (j loginsJudge) describeMissingOffer() string {
	isProbed := map[logins.Protocol]bool{}
	isOffered := map[logins.Protocol]bool{}
	for result := range offersProbe.Results(j.observations) {
		data, _ := result.Data()
		protocol := result.Target.Ask.Protocol
		isProbed[protocol] = true
		isOffered[protocol] = isOffered[protocol] || slices.ContainsFunc(data.Ports, portOffer.isComplete)
	}

	for _, protocol := range clientProtocols {
		switch {
		case !isProbed[protocol]:
			return string(protocol) + " runs on another node; use fleet"
		case !isOffered[protocol]:
			return string(protocol) + " does not offer TLS and a login to this check; try it with a mail client"
		}
	}
	return ""
}
