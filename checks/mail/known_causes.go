package mail

// This file has the causes with which fewer failures prove a fault. Without them, the failures are found by their number.

import (
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/traffic/postfixlog"
)

// raiseForCause returns the state that a streak's numbers show, or the next worse one if its cause is known.
func (j trafficJudge) raiseForCause(state userservice.State, failures failureStreak) userservice.State {
	switch {
	case state == userservice.Degraded && failures.OutOf == 0 && (failures.isByOwnSetting() || failures.isOfFailedProgram()):
		return userservice.Broken
	case state == userservice.NotSeen && (j.isFormerMailstore(failures) || failures.losesMailByContentRule()):
		return userservice.Degraded
	}
	return state
}

// losesMailByContentRule reports whether such a rule has discarded the latest mail of several users. They get no error, so
// that is worth a warning even if they have all written to one recipient.
func (s failureStreak) losesMailByContentRule() bool {
	return s.Route == postfixlog.RouteStoppedOut && s.Losers >= streak.FailedPeople.Default && delivery.IsByContentRule(s.Typical())
}

func (s failureStreak) isDiscardedAsSpam() bool {
	isStopped := s.Route == postfixlog.RouteStoppedIn || s.Route == postfixlog.RouteStoppedOut
	return isStopped && delivery.IsSpamVerdict(s.Typical())
}

// isFormerMailstore reports whether an account's mail goes to a server that is no node, and that does not resolve or respond.
func (j trafficJudge) isFormerMailstore(failures failureStreak) bool {
	isForMailstore := failures.Route == postfixlog.RouteMailstore || failures.Route == postfixlog.RouteHosted
	isGone := failures.Step == delivery.StepLookup || failures.LacksGreeting(failures.Reason) && failures.Retest.State != peer.Open
	return isForMailstore && isGone && findNode(j.scope, failures.Hop).Name == ""
}

// isOfFailedProgram reports whether a milter, a filter or a transport that all mail on the route needs has failed several messages.
func (s failureStreak) isOfFailedProgram() bool {
	switch {
	case s.Errors().Subjects < streak.RepeatedFailures.Default, delivery.IsOfClosedConnection(s.Typical()):
		return false
	case s.isRefusedByPostfix():
		return delivery.IsMilterFailure(s.Typical())
	case s.Route == postfixlog.RouteFilter:
		// An unknown local server may get only some of the mail, as a mailing list manager does.
		isCarbonios := filterOnPort(s.Hop.Port) != otherFilter || s.Hop.Port == delivery.SigningPort
		return isCarbonios || s.SinceAnyDelivery >= streak.RepeatedFailures.Default
	}
	return delivery.IsTransportFailure(s.Typical())
}

// isRefusedByAllProviders reports whether several providers have refused too many messages in a row for chance, or for a rule
// about one sender. Fewer are enough if they are lost, and the replies object to this MTA's address or name.
func (s failureStreak) isRefusedByAllProviders() bool {
	needed := streak.LongRun
	if s.IsBounce && delivery.BlamesServer(s.Typical()) {
		needed = postfixlog.MinBlockedMessages
	}

	senders := max(s.Senders, s.Losers, s.Known)
	return s.Providers >= failedProvidersSetting.Default && senders >= postfixlog.MinUserWitnesses && s.Refused.Subjects >= needed
}

// isByOwnSetting reports whether Postfix has named a setting of its own that stops every message on the route. The cause is
// then known, so a few failures are enough.
func (s failureStreak) isByOwnSetting() bool {
	if s.isRefusedByPostfix() {
		// The probe counts big messages only if the limit is too low for ordinary mail.
		_, lacksIndex := indexFileOf(s.FailedTable)
		return lacksIndex || delivery.IsTooBig(s.Typical())
	}
	return requiresTLS(s.Typical()) && (s.Route == postfixlog.RouteFilter || s.Route == postfixlog.RouteMailstore)
}

// isRefusedByPostfix reports whether the mail has never entered the queue.
func (s failureStreak) isRefusedByPostfix() bool {
	return s.Route == postfixlog.RouteOwnMail || s.Route == postfixlog.RouteSubmission || s.Route == postfixlog.RouteFromOutside
}
