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
	case state == userservice.Degraded && failures.OutOf == 0 && (failures.isBySizeLimit() || failures.isOfFailedProgram()):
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
		return filterOnPort(s.Hop.Port) != otherFilter || s.Hop.Port == delivery.SigningPort
	}
	return s.Route == postfixlog.RouteTransport || delivery.IsTransportFailure(s.Typical())
}

// isBySizeLimit reports whether message_size_limit stops the mail. The probe counts big messages only if the limit is too low for
// ordinary ones.
func (s failureStreak) isBySizeLimit() bool {
	return s.isRefusedByPostfix() && delivery.IsTooBig(s.Typical())
}

// isRefusedByPostfix reports whether the mail has never entered the queue.
func (s failureStreak) isRefusedByPostfix() bool {
	return s.Route == postfixlog.RouteOwnMail || s.Route == postfixlog.RouteSubmission || s.Route == postfixlog.RouteFromOutside
}
