package streak

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/userservice"
)

const (
	// MinRefused is the number of known senders or accounts from which refusals are an outage, if they are most of the known ones.
	MinRefused = 5
	// ManyRefused is the number from which they are an outage in any case.
	ManyRefused = 50
	// several is the number of unrelated cases that rules out chance.
	several = 3
)

// Refusals counts the failures in which a server has said no.
type Refusals struct {
	Attempts, Subjects int
	Lost               int `json:",omitempty"`
	// Cases counts the streak's failures that have no message, sender or recipient in common. Reasons counts their different wordings.
	Cases, Reasons int
}

func countRefusals(failures []Failure) Refusals {
	var attempts, cases int
	subjects, lost, reasons, inCase := set{}, set{}, set{}, set{}

	for _, failure := range failures {
		if failure.IsRefusal {
			attempts++
			subjects[failure.Subject] = true
		}
		if failure.IsRefusal && failure.LostBy != "" {
			lost[failure.Subject] = true
		}

		parties := append(failure.parties(), "about "+failure.Subject)
		if !slices.ContainsFunc(parties, func(party string) bool { return inCase[party] }) {
			cases++
			reasons[Gist(failure.Reason)] = true
			for _, party := range parties {
				inCase[party] = true
			}
		}
	}

	if attempts == 0 {
		return Refusals{}
	}
	return Refusals{Attempts: attempts, Subjects: len(subjects), Lost: len(lost), Cases: cases, Reasons: len(reasons)}
}

// parties returns the names of those who may be at fault themselves.
func (f Failure) parties() []string {
	if f.Sender == "" {
		return []string{"to " + f.Person}
	}
	return []string{"to " + f.Person, "from " + f.Sender}
}

// AreGeneral reports whether no single message, sender or recipient explains the refusals, nor two that have met different rules.
func (r Refusals) AreGeneral() bool { return r.Cases >= several || r.Cases > r.Reasons }

// Errors returns the streak without its refusals.
func (s Streak) Errors() Streak {
	s.Attempts -= s.Refused.Attempts
	s.Subjects -= s.Refused.Subjects
	s.Lost -= s.Refused.Lost
	s.Refused = Refusals{}
	return s
}

// Grade returns the state that the streak shows: Broken, Degraded, or NotSeen if the failures show too little.
func (s Streak) Grade(scope checks.Scope) userservice.State {
	if HasOwnThreshold(scope) {
		return s.GradeByCount(scope)
	}

	ofErrors := s.Errors().GradeByCount(scope)
	switch {
	case s.OutOf > 0:
		return userservice.Degraded
	case ofErrors == userservice.Broken, s.HasHitEverybody():
		return userservice.Broken
	case s.Refused.AreGeneral() && s.Subjects >= RepeatedFailures.Default:
		return userservice.Degraded
	}
	return ofErrors
}

// HasHitEverybody reports whether the failures are an outage because of their share among those who have succeeded before.
func (s Streak) HasHitEverybody() bool {
	if s.Refused.Attempts == 0 {
		return s.Known >= max(several, s.OfKnown)
	}
	return s.Refused.Cases >= several && (s.Known >= ManyRefused || s.Known >= MinRefused && 2*s.Known > s.OfKnown)
}

// GradeByCount returns the state that the number of failures shows, as if all were errors.
// A threshold that the user has set counts attempts, as it always has.
func (s Streak) GradeByCount(scope checks.Scope) userservice.State {
	failed := s.Subjects
	if RepeatedFailures.Given(scope) {
		failed = s.Attempts
	}
	areSeveral := failed >= RepeatedFailures.Value(scope)

	// Once several messages have failed, their retries are no longer explained by one bad message.
	isLong := s.Attempts >= FailedAttempts.Value(scope) && s.People >= FailedPeople.Value(scope) &&
		(s.Subjects >= RepeatedFailures.Default || FailedAttempts.Given(scope))
	hasLostMail := s.Lost >= MinLostMessages && s.Losers >= FailedPeople.Value(scope) && !FailedAttempts.Given(scope)

	switch {
	case isLong, hasLostMail:
		return userservice.Broken
	case areSeveral:
		return userservice.Degraded
	}
	return userservice.NotSeen
}
