package mail

import (
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

func judge(scope checks.Scope, r checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var out []checks.Finding
	for s := range queued.Results(r) {
		f := judgeQueue(scope, s)
		if q, got := s.Data(); got {
			f = f.WithMeasurement(deferredNow, float64(q.Waiting[deferred].Messages))
		}
		out = append(out, f)
	}
	for s := range queries.Results(r) {
		out = append(out, judgeQuery(scope, s))
	}
	for s := range chain.Results(r) {
		out = append(out, judgeFilters(s)...)
	}
	for s := range listening.Results(r) {
		out = append(out, judgeSocket(s))
	}
	for s := range scanner.Results(r) {
		out = append(out, judgeScanner(scope, s))
	}
	for s := range screenings.Results(r) {
		out = append(out, judgeBlocklists(s))
	}
	for s := range messages.Results(r) {
		out = append(out, judgeFlow(s))
	}
	return append(out, judgeRelays(r)...), nil
}

// judgeQueue joins what is wrong with the queues of one MTA.
func judgeQueue(scope checks.Scope, s checks.ProbeResult[checks.NoParams, queue]) checks.Finding {
	at := s.Target.Name
	q, got := s.Data()
	if !got {
		return queues.UnknownFromProbe(s, at)
	}
	held, most := q.Waiting[hold].Messages, q.Waiting[deferred].Messages
	worst := queues.Warn
	var problems checks.TextLines
	var fixes []string
	if status, text := q.undelivered(scope, s.Origin); status != checks.Pass {
		problems, fixes = append(problems, text), append(fixes, asZextras(postqueue+" -f")+"     # tries all again at once, when the cause is removed")
		if status == checks.Fail {
			worst = queues.Fail
		}
	}
	if wait, late := q.Waiting[incoming].late(scope, s.At); late {
		problems = append(problems, checks.Textf("new messages have waited for %s, and Postfix has not tried to deliver them", wait))
		fixes = append(fixes, "grep 'postfix/qmgr' /var/log/carbonio.log | tail")
	}
	if wait, late := q.Waiting[maildrop].late(scope, s.At); late {
		problems = append(problems, checks.Textf("messages of this node's own programs have waited in maildrop for %s: Postfix does not pick them up", wait))
		fixes = append(fixes, "grep -E 'postfix/(pickup|cleanup)' /var/log/carbonio.log | tail")
	}
	if held > heldWarn.Value(scope) {
		problems = append(problems, checks.Textf("on hold: %d, which Postfix does not deliver until they are released", held))
		fixes = append(fixes, asZextras(postqueue+" -p")+" | grep '!'     # those on hold", postsuper+" -H ALL     # releases them")
	}
	if q.Corrupt > 0 {
		problems = append(problems, checks.Textf("corrupt: %d, which Postfix cannot read and will never deliver", q.Corrupt))
		fixes = append(fixes, "ls -l "+spool+"/corrupt     # then restore them from a backup, or delete them")
	}
	switch {
	case len(problems) > 0:
		f := worst(s, at, "%s", checks.JoinTexts(problems, "; ")).Got("%s", q.text()).WithRemedy(checks.RunOn(at, strings.Join(fixes, "\n")))
		if q.blocked() {
			f = f.WithRemedy(checks.Advise("have outgoing port 25 opened, in the firewall and by the provider, or send through a relay (zimbraMtaRelayHost)").Then(f.Remedy))
		}
		return f.CausedBy(q.causes(scope, at)...)
	case q.Unread != checks.ProbeError{}:
		return queues.Unknown(s, at, "could not check for corrupt messages: %s", q.Unread)
	}
	return queues.Pass(s, at, "%d messages are deferred, and none is stuck", most)
}

// late is how long the oldest message has waited, and whether that is too long for a new one.
func (w waiting) late(scope checks.Scope, now time.Time) (checks.Amount, bool) {
	wait := now.Sub(w.Oldest).Round(time.Minute)
	return checks.Amount(strings.TrimSuffix(wait.String(), "0s")), w.Messages > 0 && wait > time.Duration(incomingWarn.Value(scope))
}

func asZextras(command string) string { return "su - zextras -c '" + command + "'" }

// deferred is how many messages are, and why.
func (q queue) deferred() checks.Text {
	text := checks.Textf("%d messages are deferred", q.Waiting[deferred].Messages)
	if len(q.Reasons) > 0 {
		share := checks.Amount(strconv.Itoa(q.Reasons[0].Messages))
		if q.Reasons[0].Messages == q.Waiting[deferred].Messages {
			share = "all"
		}
		text = checks.Textf("%s, %s with the reason: %s", text, share, q.Reasons[0].Words)
	}
	return text
}

// text lists the queues and the reasons.
func (q queue) text() checks.TextLines {
	var lines checks.TextLines
	for _, name := range []string{maildrop, incoming, "active", deferred, hold} {
		if w := q.Waiting[name]; w.Messages > 0 {
			lines = append(lines, checks.Textf("%s: %d, the oldest of %s UTC", name, w.Messages, checks.Amount(w.Oldest.Format("2006-01-02 15:04"))))
		}
	}
	for _, r := range q.Reasons {
		lines = append(lines, checks.Textf("%d× %s", r.Messages, r.Words))
	}
	return lines
}

func judgeScanner(scope checks.Scope, s checks.ProbeResult[checks.NoParams, clamd]) checks.Finding {
	at := s.Target.Name
	c, got := s.Data()
	old := s.At.Sub(c.Signatures)
	// It looks for new ones when it starts.
	update := checks.RunHere("systemctl restart carbonio-freshclam     # Ubuntu 22.04, RHEL 8: su - zextras -c 'zmfreshclamctl restart'\ntail /opt/zextras/log/freshclam.log")
	switch {
	case !got:
		return antivirus.UnknownFromProbe(s, at)
	case c.Running:
		return antivirus.Warn(s, at, "clamd runs, but does not listen yet: after a start it loads its signatures for up to a minute").
			WithRemedy(checks.RunHere("tail /opt/zextras/log/clamd.log").Repeatable())
	case c.Disabled:
		return antivirus.Skip(s, at, "the virus scanner is not enabled on this node")
	case c.Unasked != checks.ProbeError{}:
		return antivirus.Unknown(s, at, "nothing listens on port %s, and the virus scanner may or may not be enabled on this node: %s", strconv.Itoa(clamdPort), c.Unasked)
	case c.State != peer.Open:
		return antivirus.Fail(s, at, "the virus scanner %s", c.Contact).Want("PONG")
	case s.ProbeError() != checks.ProbeError{} || c.Version == "":
		return antivirus.Unknown(s, at, "the virus scanner responds, but does not report its version")
	case c.Signatures.IsZero():
		return antivirus.Fail(s, at, "the virus scanner has no daily signatures").Got("%s", c.Version).Want("the date of its signatures after the version").WithRemedy(update)
	case old > time.Duration(signaturesWarn.Value(scope)):
		worst := antivirus.Warn
		if old > time.Duration(signaturesFail.Value(scope)) {
			worst = antivirus.Fail
		}
		return worst(s, at, "the signatures of the virus scanner are %d days old", int(old/day)).
			Got("%s", checks.Amount(c.Signatures.Format(time.DateOnly))).Want("new ones every day").WithRemedy(update)
	}
	return antivirus.Pass(s, at, "%s responds, with signatures dated %s", c.Version, checks.Amount(c.Signatures.Format(time.DateOnly)))
}

func judgeFlow(s checks.ProbeResult[account, delivery]) checks.Finding {
	at, to := s.Target.Name, s.Target.Ask.User
	d, got := s.Data()
	after := d.After.Round(100 * time.Millisecond)
	switch {
	case !got && s.ProbeError().Code == checks.CodeNoAddress:
		return flow.UnknownAddress(s, at, at)
	case !got:
		return flow.UnknownFromProbe(s, at)
	case d.Closed != checks.ProbeError{}:
		return flow.Unknown(s, at, "nothing was sent, because the test mailbox could not be opened: %s", d.Closed)
	case d.Reply != "":
		return flow.Fail(s, at, "%s refuses a message to the test mailbox", at).Got("%s", d.Reply).Want("250 Ok")
	case d.ID != "" && d.After > 0 && d.Left != checks.ProbeError{}:
		return flow.Warn(s, at, "a message through %s arrived, but could not be removed: %s", at, d.Left).
			WithEvidence("message", "%s", checks.Amount(d.ID)).WithRemedy(checks.Advise("delete the message with the subject \"" + subject + "\" from the test mailbox"))
	case s.ProbeError() != checks.ProbeError{}:
		return flow.UnknownFromProbe(s, at).WithEvidence("message", "%s", checks.Amount(d.ID))
	case d.ID == "":
		return flow.Fail(s, at, "%s accepts no mail: it %s", at, d.Contact).CausedBy(checks.PortRef(at, smtpPort, "tcp"), checks.PingRef(at))
	case d.After == 0 && d.Left != checks.ProbeError{}:
		return flow.Unknown(s, at, "could not check whether a message through %s arrived: %s", at, d.Left).WithEvidence("message", "%s", checks.Amount(d.ID))
	case d.After == 0:
		return flow.Fail(s, at, "a message through %s to %s did not arrive within %s", at, to, d.Waited.Round(time.Second)).
			WithEvidence("message", "%s", checks.Amount(d.ID)).Want("it arrives within seconds").CausedBy(queues.Ref(at)).
			WithRemedy(checks.RunOn(at, "for id in $(sed -n 's/.*: \\([0-9A-Za-z]*\\): message-id=<"+d.ID+"@.*/\\1/p' /var/log/carbonio.log); do grep \"$id\" /var/log/carbonio.log; done").Repeatable(), at, d.ID)
	case d.Folder != folders[0]:
		return flow.Warn(s, at, "a message through %s arrived after %s, but in the folder %s", at, after, d.Folder).
			WithRemedy(checks.RunOn(at, "grep 'amavis' /var/log/carbonio.log | tail     # what made it spam").Repeatable())
	}
	return flow.Pass(s, at, "a message through %s arrived after %s, and was removed", at, after)
}
