// Package streak grades failures against the traffic. Deliveries and logins share it, so that one rule says when a service is
// degraded or broken. docs/dev/logs.md explains the rule.
//
// The rule reads no wording. A probe leaves out the failures that a healthy server has all day, and tells errors from refusals.
package streak

import (
	"cmp"
	"strings"
	"time"
	"unicode"
)

const (
	// Window is the period of a log in which failures count. A small office needs hours to collect a few attempts, and
	// a nightly run must see the working day.
	Window = 24 * time.Hour
	// MaxSuccessAge is the age up to which a success shows that a service works.
	MaxSuccessAge = time.Hour
	// MaxOutageAge is the age of the last failure up to which a streak can be an outage. Postfix retries each deferred
	// message within that time, and a mail client connects far more often.
	MaxOutageAge = 2 * time.Hour
	// MaxSilence is the time without a success after which the window holds too few to know who belongs to the users.
	MaxSilence = 18 * time.Hour
	// KeptFailures limits how many failures of one kind a probe keeps, unless a threshold needs more.
	KeptFailures = 1000
	// MinLostMessages is the number of lost messages that are an outage. It is low, because they will not be retried.
	MinLostMessages = 5
	// MinClosedAccounts is the number of full, locked or expired accounts from which a setting is suspect. A few are normal.
	MinClosedAccounts = 6
)

// A Failure is one failed attempt to deliver a message or to log in.
type Failure struct {
	At time.Time
	// Subject identifies the message or the login. Its retries have the same subject.
	Subject string
	// Person is the recipient or the account.
	Person string
	// Reason must be free of addresses and secrets, because observations store it.
	Reason string
	// LostBy is the platform's user who has lost the message. It is empty if the attempt can be repeated.
	LostBy string

	// Sender is set for a refused message, unless it cannot be at fault.
	Sender string
	// IsRefusal is set if a server has said no by a rule, or to a password. Otherwise it has had an error.
	IsRefusal bool
	// KnownAs is the sender or the account that has failed, if it has succeeded before.
	KnownAs string
	// LaterSuccesses counts the successes on the same route after the failure. It need not go beyond [ShareWindow].
	LaterSuccesses int
}

// A Streak counts the failures since the last success, or with OutOf those among the newest attempts. It holds no address.
type Streak struct {
	// Reason is that of the last failure. CommonReason is the most frequent one, if that is another.
	Reason       string `json:"reason"`
	CommonReason string `json:"common_reason,omitempty"`

	First time.Time `json:"first"`
	Last  time.Time `json:"last"`

	// Attempts includes retries, and Subjects does not. Two of the keys are those under which 0.5.0 stored them.
	Attempts int `json:"attempts"`
	Subjects int `json:"messages"`
	People   int `json:"recipients"`
	// Lost is the number of messages that will not be retried, and Losers that of the users whose mail they were.
	Lost   int `json:"lost,omitempty"`
	Losers int `json:"losers,omitempty"`

	// Releases up to 0.6.0 lack the following fields.

	// Refused is the part of the failures that are refusals.
	Refused Refusals `json:",omitzero"`
	// Known counts those who have failed although they have succeeded before, and OfKnown all who have succeeded.
	Known, OfKnown int `json:",omitempty"`
	// OutOf is set if the failures alternate with successes. It counts both; see [FindIntermittent].
	OutOf int `json:",omitempty"`
}

// Count returns the streak of failures, which are in the order of the log. It returns the zero value for none.
func Count(failures []Failure) Streak {
	if len(failures) == 0 {
		return Streak{}
	}

	subjects, people, lost, losers, known := set{}, set{}, set{}, set{}, set{}
	for _, failure := range failures {
		subjects[failure.Subject] = true
		people[failure.Person] = true
		if failure.KnownAs != "" {
			known[failure.KnownAs] = true
		}
		if failure.LostBy != "" {
			lost[failure.Subject] = true
			losers[failure.LostBy] = true
		}
	}

	last := failures[len(failures)-1]
	counted := Streak{
		Reason:   last.Reason,
		First:    failures[0].At.UTC(),
		Last:     last.At.UTC(),
		Attempts: len(failures),
		Subjects: len(subjects),
		People:   len(people),
		Lost:     len(lost),
		Losers:   len(losers),
		Refused:  countRefusals(failures),
		Known:    len(known),
	}
	if common := findCommonReason(failures); Gist(common) != Gist(last.Reason) {
		counted.CommonReason = common
	}
	return counted
}

type set map[string]bool

// findCommonReason returns the reason for which most subjects have failed. Of equally frequent ones, it returns the later.
func findCommonReason(failures []Failure) string {
	subjectsByGist := map[string]set{}
	common, most := "", 0

	for _, failure := range failures {
		gist := Gist(failure.Reason)
		if subjectsByGist[gist] == nil {
			subjectsByGist[gist] = set{}
		}
		subjectsByGist[gist][failure.Subject] = true

		if count := len(subjectsByGist[gist]); count >= most {
			common, most = failure.Reason, count
		}
	}
	return common
}

// Gist returns a reason without the words that have a digit, such as IDs and addresses, which differ between attempts.
func Gist(reason string) string {
	var words []string
	for word := range strings.FieldsSeq(reason) {
		if !strings.ContainsFunc(word, unicode.IsDigit) {
			words = append(words, word)
		}
	}
	return strings.Join(words, " ")
}

// Typical returns the most frequent reason.
func (s Streak) Typical() string {
	if s.CommonReason != "" {
		return s.CommonReason
	}
	return s.Reason
}

// IsStale reports whether the last failure is too old to show an outage.
func (s Streak) IsStale(now time.Time) bool { return now.Sub(s.Last) > MaxOutageAge }

// HasLostWitnesses reports whether an outage may have filled a log that begins at start, so that nobody is known to have succeeded.
func HasLostWitnesses(failures int, start, lastSuccess, now time.Time) bool {
	const minFailuresInShortLog = 100
	return now.Sub(cmp.Or(lastSuccess, start)) >= MaxSilence || lastSuccess.IsZero() && failures >= minFailuresInShortLog
}
