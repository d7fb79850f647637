package mail

// This file holds what only older observations of the mail log have, and brings it into today's form.

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/internal/x/xslices"
)

// oldRefusals describes the refusals of outside clients up to 0.5.0. Release 0.4.0 has only the first two fields.
type oldRefusals struct {
	Refusal           string    `json:"reply,omitempty"`
	Reloaded          bool      `json:"reloaded,omitempty"`
	RefusedAttempts   int       `json:"refused_attempts,omitempty"`
	RefusedRecipients int       `json:"refused_recipients,omitempty"`
	FailedTable       string    `json:"failed_table,omitempty"`
	Changed           time.Time `json:"changed,omitzero"`
}

// oldDeliveryCounts counts the deliveries of the last hour up to 0.5.0.
type oldDeliveryCounts struct {
	Mailstores []deliveryCounts `json:"mailstores,omitempty"`
	Outbound   deliveryCounts   `json:"outbound,omitzero"`
}

type deliveryCounts struct {
	Name              string `json:"name,omitempty"`
	Sent              int    `json:"sent,omitempty"`
	BouncedRecipients int    `json:"bounced_recipients,omitempty"`
	Reason            string `json:"reason,omitempty"`
}

// upgrade adds the deliveries and the streak that older observations store in another form.
func (j *trafficJudge) upgrade() {
	for _, mailstore := range j.Mailstores {
		j.Delivered += mailstore.Sent
	}

	for failures := range xslices.Pointers(j.streaks) {
		failures.estimateRefusals()
		failures.estimateToll()
	}

	old := j.Inbound
	if old.Refusal == "" {
		return
	}
	refusals := postfixlog.Failures{
		Route:       postfixlog.RouteFromOutside,
		Reason:      old.Refusal,
		First:       j.now,
		Last:        j.now,
		IsBounce:    true,
		Clients:     old.RefusedClients,
		FailedTable: old.FailedTable,
		Reloaded:    old.Changed,
	}
	refusals.Attempts, refusals.Subjects, refusals.People = old.RefusedAttempts, old.RefusedAttempts, old.RefusedRecipients
	if old.Reloaded && old.Changed.IsZero() {
		// The time of the reload is unknown, so it gets no grace period.
		refusals.Reloaded = j.now.Add(-day)
	}
	j.streaks = append([]failureStreak{{Failures: refusals}}, j.streaks...)
}

// estimateRefusals completes the refusals of other servers and of a list of senders, which releases up to 0.6.0 did not tell
// from errors. It takes each message to another server for that of another known sender.
func (s *failureStreak) estimateRefusals() {
	refused := streak.Refusals{Attempts: s.Attempts, Subjects: s.Subjects, Lost: s.Lost, Cases: 1, Reasons: 1}

	switch {
	case s.Refused.Attempts > 0:
	case (s.Route == postfixlog.RouteInternet || s.Route == postfixlog.RouteProvider) && s.Reply.Code != 0:
		refused.Cases = min(s.Subjects, s.People)
		s.Refused, s.Known = refused, s.Subjects
	case s.Route == postfixlog.RouteFromOutside && delivery.IsBySenderTable(s.Typical()) && s.Clients < streak.MinRefused:
		s.Refused = refused
	}
}

// estimateToll completes the general refusals of the users' own mail, for which releases up to 0.8.0 counted no users.
func (s *failureStreak) estimateToll() {
	isOfSenders := s.Route != postfixlog.RouteMailstore && s.Route != postfixlog.RouteFromOutside && s.Route != postfixlog.RouteStoppedIn
	if s.Toll != (postfixlog.Toll{}) || !isOfSenders || !s.Refused.AreGeneral() {
		return
	}

	s.Toll = postfixlog.Toll{Messages: s.Subjects, Users: max(s.Senders, s.Losers, s.Known)}
	if !delivery.BlamesServer(s.Typical()) { // Otherwise the cases may have one sender.
		s.Toll.Users = max(s.Toll.Users, s.Refused.Cases)
	}
}

// isOld reports whether the observation has a log, but only the counts that release 0.4.0 took from it.
func (j trafficJudge) isOld() bool { return j.Log.Path != "" && j.Latest == nil }

func (j trafficJudge) hasOnlyBounces(counts deliveryCounts) bool {
	return counts.Sent == 0 && counts.BouncedRecipients >= bouncedRecipientsSetting.Value(j.scope)
}

// findBouncesInCounts returns the problems that the counts of an old observation show.
func (j trafficJudge) findBouncesInCounts() []mailProblem {
	period := j.formatPeriod()

	var problems []mailProblem
	bouncing := xslices.Filter(j.Mailstores, j.hasOnlyBounces)
	for _, mailstore := range bouncing {
		hop := failingHop{role: roleMailstore, isBounce: true}
		hop.Hop.Name = mailstore.Name

		problems = append(problems, mailProblem{
			status: checks.Fail,
			text: checks.Textf("mail to the mailstore %s bounced for %s in the last %s, and none was delivered (%s)",
				mailstore.Name, checks.CountOf(mailstore.BouncedRecipients, "recipient"), period, quoteReason(mailstore.Reason)),
			remedy:  hop.remedy(j.scope, j.mta),
			causes:  hop.causes(j.scope, j.mta),
			effects: hop.effects(j.scope, j.mta, len(bouncing)),
		})
	}

	if j.hasOnlyBounces(j.Outbound) {
		problems = append(problems, mailProblem{
			status: checks.Warn,
			text: checks.Textf("other mail servers rejected mail for %s in the last %s and accepted none (%s)",
				checks.CountOf(j.Outbound.BouncedRecipients, "recipient"), period, quoteReason(j.Outbound.Reason)),
			remedy:  refusedByProviderRemedy(j.scope, j.mta, j.Log.Path, j.Outbound.Reason),
			effects: outgoingMail.degraded("other mail servers reject mail"),
		})
	}
	return problems
}
