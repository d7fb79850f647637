package streak

import (
	"carbonio-check/checks"
	"carbonio-check/platform"
)

// These are the thresholds of [Streak.Grade]. The module mail registers them.
var (
	RepeatedFailures = NewCountSetting("policy.mail_repeated_failures", 3, 1, "attempts",
		"Fail, and call the service degraded, if this many messages or logins have failed since the last success. With another value, retries count too.")
	FailedAttempts = NewCountSetting("policy.mail_failed_attempts", 10, 1, "attempts",
		"Call the service broken if this many attempts to deliver mail or to log in have failed since the last success. "+
			"With the default, they must be errors for three messages, and five lost messages are enough too.")
	FailedPeople = NewCountSetting("policy.mail_failed_recipients", 3, 1, "recipients",
		"The failed attempts in policy.mail_failed_attempts must be for at least this many recipients or accounts. "+
			"Otherwise the service is only degraded.")
)

// NewCountSetting returns a setting that limits a number of things, such as "messages".
func NewCountSetting(key string, limit, lowest int, things, doc string) *checks.Setting[int] {
	return &checks.Setting[int]{
		Key:     key,
		Default: limit,
		Unit:    "a number of " + things,
		Doc:     doc,
		Sources: []platform.Source{platform.SourcePolicy},
		Within:  checks.Between(lowest, 10_000_000),
	}
}

// HighestThreshold returns the number of failures that it takes to reach each of the thresholds.
func HighestThreshold(scope checks.Scope) int {
	return max(RepeatedFailures.Value(scope), FailedAttempts.Value(scope), FailedPeople.Value(scope))
}

// HasOwnThreshold reports whether the user has changed a threshold. Failures are then graded by their number alone.
func HasOwnThreshold(scope checks.Scope) bool {
	return RepeatedFailures.Given(scope) || FailedAttempts.Given(scope) || FailedPeople.Given(scope)
}
