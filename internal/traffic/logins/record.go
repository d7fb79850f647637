package logins

// This file decides which failures count.

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A Record holds the last success of a source, and the failures after it.
type Record struct {
	Source
	Success time.Time     `json:",omitzero"`
	Failed  streak.Streak `json:",omitzero"`
	// Intermittent holds the newest errors, if they alternate with successes.
	Intermittent streak.Streak `json:",omitzero"`

	// Each of these is set if it holds for all the failures. They are refusals, are failed connections, are failed
	// connections that one of our probes makes too, or may be the work of a password guesser.
	AreRefusals, AreConnections, AreProbed, MayBeGuesses bool `json:",omitempty"`
	// ArePasswords is set if all of them are refused like a wrong password.
	ArePasswords bool `json:",omitempty"`
	// HasUnexplained is set if strangers have recently met an unknown error, which does not count.
	HasUnexplained bool `json:",omitempty"`
	// FailsForSeveral is set if webmail has failed several users in the last hour, and not in one outage that has ended.
	FailsForSeveral bool `json:",omitempty"`
}

// Records returns a record for each source. It holds no account and no address.
// The submissions from addresses that the mailbox has suspended are left out, because saslauthd logs those as errors.
func (t *Tally) Records(ctx context.Context, host checks.Host, suspended ...string) []Record {
	return xslices.Map(t.histories, func(h *history) Record { return t.summarize(ctx, host, h, suspended) })
}

// summarize returns the record of a source, with the failures that count.
func (t *Tally) summarize(ctx context.Context, host checks.Host, history *history, suspended []string) Record {
	record := Record{Source: history.Source, Success: history.success.UTC()}

	failures := slices.DeleteFunc(history.listFailures(), func(failure *Attempt) bool {
		return failure.Protocol == Submission && slices.Contains(suspended, failure.Client)
	})
	earlier := xslices.Filter(failures, func(failure *Attempt) bool { return failure.successesBefore < history.successes })
	latest := failures[len(earlier):]

	newestErrors, _ := t.splitErrors(history, xslices.Filter(failures, func(failure *Attempt) bool {
		return history.successes-failure.successesBefore < streak.ShareWindow
	}))
	record.Intermittent = history.findIntermittent(ctx, host, newestErrors)
	record.FailsForSeveral = !history.IsOfLogins() && t.failsForSeveral(history, newestErrors)

	counted, rest := t.splitErrors(history, latest)
	record.HasUnexplained = slices.ContainsFunc(rest, func(failure *Attempt) bool { return failure.Result == Unexplained })
	counted = append(counted, t.confirmRefusals(ctx, host, history, rest)...)
	if len(counted) == 0 {
		return record
	}
	slices.SortStableFunc(counted, func(a, b *Attempt) int { return a.At.Compare(b.At) })

	stale := t.findOldPasswords(history, earlier)
	record.Failed = countFailures(ctx, host, xslices.Map(counted, func(login *Attempt) streak.Failure {
		failure := history.describe(login)
		isKnown := history.served[login.Person()] > 0
		if failure.IsRefusal {
			isKnown = t.isFromOwnClient(login) && !stale[login.Person()]
		}
		if isKnown {
			failure.KnownAs = login.Person()
		}
		return failure
	}))
	record.Failed.OfKnown = len(history.served)

	record.AreRefusals = xslices.All(counted, func(a *Attempt) bool { return a.Result.IsRefusal() })
	record.AreConnections = xslices.All(counted, func(a *Attempt) bool { return a.Result >= Unreachable })
	record.AreProbed = xslices.All(counted, func(a *Attempt) bool { return a.Result == UnreachableByProbedPath })
	record.ArePasswords = xslices.All(counted, func(a *Attempt) bool { return a.Result == WrongPassword })
	record.MayBeGuesses = record.ArePasswords && xslices.All(counted, func(a *Attempt) bool { return a.Client == counted[0].Client })
	return record
}

// splitErrors returns the errors of the server that count. The rest holds the refusals, and the unknown errors that strangers have met.
func (t *Tally) splitErrors(h *history, failures []*Attempt) (errors, rest []*Attempt) {
	isUnavailable := func(failure *Attempt) bool { return failure.Protocol == WebRequest && failure.Result == Denied }
	unavailableTo := xslices.SortedUnique(xslices.Map(xslices.Filter(failures, isUnavailable), (*Attempt).address))

	// Without a success, nobody can be known. Postfix alone does not log whether an account exists.
	unexplained := xslices.Filter(failures, func(failure *Attempt) bool { return failure.Result == Unexplained && !failure.NeedsKnownClient })
	hasNoWitnesses := t.now.Sub(h.success) >= streak.MaxSilence && h.Component != platform.ComponentMTA &&
		countPeople(unexplained) >= minRefusedAccounts

	isLasting := slices.ContainsFunc(failures, func(failure *Attempt) bool { return failure.Result == ServerError && !t.isStale(failure) })

	for _, failure := range failures {
		isKnown := t.known[user{account: failure.Account}] || t.known[user{client: failure.Client}]

		switch {
		case failure.Result == Excused, failure.NeedsKnownClient && !isKnown:
		case isUnavailable(failure) && len(unavailableTo) >= minRefusedAccounts:
			// The mailbox throttles single addresses with that status, but not all at once.
			asError := *failure
			asError.Result = ServerError
			errors = append(errors, &asError)
		case failure.Result < Unexplained:
			rest = append(rest, failure)
		case !isKnown && t.isStale(failure) && (failure.Result != ServerError || !isLasting):
			// Guessers meet every restart. If no user has that protocol, no success would end their failures.
		case !isKnown && failure.Result == Unexplained && !hasNoWitnesses:
			rest = append(rest, failure)
		default:
			errors = append(errors, failure)
		}
	}
	return errors, rest
}

func (t *Tally) isStale(failure *Attempt) bool { return t.now.Sub(failure.At) > streak.MaxOutageAge }

// findIntermittent returns the newest errors if they alternate with successes, or the zero value.
func (h *history) findIntermittent(ctx context.Context, host checks.Host, errors []*Attempt) streak.Streak {
	newest, outOf := streak.FindIntermittent(errors, h.successes, h.describe)
	if outOf == 0 {
		return streak.Streak{}
	}
	counted := countFailures(ctx, host, xslices.Map(newest, h.describe))
	counted.OutOf = outOf
	return counted
}

// failsForSeveral reports whether the errors are a large share of the requests, or several users have not got past a refused page.
// Others may succeed meanwhile, because they use another name for the server.
func (t *Tally) failsForSeveral(h *history, errors []*Attempt) bool {
	isRecent := func(failure *Attempt) bool { return t.now.Sub(failure.At) <= streak.MaxSuccessAge }

	refused := xslices.Filter(h.failures[failureClass{result: Denied, isOfUser: true}], func(failure *Attempt) bool {
		served, _ := h.servedBrowsers.Get(failure.Client)
		return h.Protocol == WebScript && failure.position > served && isRecent(failure)
	})
	return countPeople(refused) >= minRefusedAccounts || streak.IsLargeShare(xslices.Map(xslices.Filter(errors, isRecent), h.describe), h.successes)
}

// NeedsEarlierLines reports whether the successes before start could change the grade of the records.
func (t *Tally) NeedsEarlierLines(records []Record, start time.Time) bool {
	hasManyErrors := func(record Record) bool { return record.Failed.Errors().Attempts >= streak.ManyRefused }
	if slices.ContainsFunc(records, hasManyErrors) {
		return false
	}

	middle := t.now.Add(-t.now.Sub(start) / 2)
	isFilledByFailures := t.lastLogin.Before(middle) && slices.ContainsFunc(t.histories, func(h *history) bool {
		return h.attempts-h.successes >= max(streak.KeptFailures, h.successes)
	})

	return isFilledByFailures || slices.ContainsFunc(records, func(record Record) bool {
		return record.Failed.Refused.Attempts > 0 && record.Failed.Known >= streak.MinRefused && record.Failed.Known < streak.ManyRefused
	})
}

func countPeople(attempts []*Attempt) int {
	return len(xslices.SortedUnique(xslices.Map(attempts, (*Attempt).Person)))
}

func (h *history) describe(login *Attempt) streak.Failure {
	reason := login.Reason
	if name, _, _ := strings.Cut(login.Account, "@"); name != "" {
		reason = hideWordsWith(reason, name)
	}

	return streak.Failure{
		At:             login.At,
		Subject:        strconv.Itoa(login.position),
		Person:         login.Person(),
		Reason:         reason,
		IsRefusal:      login.isByRule(),
		LaterSuccesses: h.successes - login.successesBefore,
	}
}

// countFailures returns the streak of the failures, with reasons that may be stored.
func countFailures(ctx context.Context, host checks.Host, failures []streak.Failure) streak.Streak {
	counted := streak.Count(failures)
	for _, reason := range []*string{&counted.Reason, &counted.CommonReason} {
		*reason = strings.Join(errorlines.Last(ctx, host, []string{*reason}), "")
	}
	return counted
}

// hideWordsWith replaces the words of a text that hold a user's name, with or without a domain.
func hideWordsWith(text, user string) string {
	isSeparator := func(r rune) bool { return strings.ContainsRune(`@:=,;[]()<>"'\`, r) }

	words := strings.Fields(text)
	for i, word := range words {
		if slices.Contains(strings.FieldsFunc(strings.ToLower(word), isSeparator), user) {
			words[i] = "…"
		}
	}
	return strings.Join(words, " ")
}
