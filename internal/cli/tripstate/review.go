package tripstate

// This file tells a wrong password from a fault of the platform. Both refuse the login, and only the report shows the difference.

import (
	"context"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/report"
)

// maxReviewWait is short, because the run may have reached its deadline.
const maxReviewWait = 2 * time.Second

// A refusal is a login that this run has seen denied, or has held back after.
type refusal struct {
	at time.Time
	// vantage is empty unless several nodes have a result for the account.
	vantage string
}

// HasRefusals reports whether [State.Review] has anything to do.
func (s *State) HasRefusals() bool {
	if s == nil {
		return false
	}

	s.mutex.Lock()
	defer s.mutex.Unlock()
	return len(s.refusals) > 0
}

// Review takes the report of a look, and notes the reason for each refusal. It reports whether a pause has ended with its fault,
// so that another look may log in.
func (s *State) Review(ctx context.Context, result report.Report) (mayRetry bool) {
	if !s.HasRefusals() {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, maxReviewWait)
	defer cancel()

	// After an error, the pause goes on, and the next run reviews it.
	_ = s.update(ctx, func() error {
		defer clear(s.refusals)

		for user, seen := range s.refusals {
			current := s.accounts[user]
			if !current.RefusedAt.Equal(seen.at) {
				continue // Another run has tried since.
			}

			mayRetry = current.review(findFault(result, user, seen.vantage)) || mayRetry
			if err := s.store(user, current); err != nil {
				mayRetry = false
				return err
			}
		}
		return nil
	})
	return mayRetry
}

// findFault returns what the report says in place of a warning about the account, or "" if it blames nothing else.
func findFault(result report.Report, user, vantage string) string {
	for _, finding := range result.Findings {
		isOfAccount := finding.Check == checkid.AccessRoundTrip && finding.Target == user && (vantage == "" || finding.Vantage == vantage)
		if isOfAccount && finding.Status != checks.Warn {
			return finding.Message
		}
	}
	return ""
}

func (a *account) review(fault string) (mayRetry bool) {
	switch {
	case fault == "" && a.Last.RefusedDuring != "":
		return a.AllowEarlyRetry()
	case fault == "":
		a.IsAccepted = false
	case a.IsAccepted && slices.ContainsFunc(a.Last.Attempts, roundtrip.Attempt.HasLoginError):
		// Submission refuses every password while the mailbox fails on logins. Only further logins show how long that outage lasts.
		a.RefusedAt = time.Time{}
	default:
		a.Last.RefusedDuring = fault
	}
	return false
}
