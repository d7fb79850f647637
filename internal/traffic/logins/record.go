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
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/x/xslices"
)

// minRefusedAccounts is the number of accounts from which refusals are no longer explained by old passwords.
const minRefusedAccounts = 3

// A Record holds the last success of a source, and the failures after it.
type Record struct {
	Source
	Success time.Time     `json:",omitzero"`
	Failed  streak.Streak `json:",omitzero"`

	// Each of these is set if it holds for all the failures. They are refusals, are failed connections, are failed
	// connections that one of our probes makes too, or may be the work of a password guesser.
	AreRefusals, AreConnections, AreProbed, MayBeGuesses bool `json:",omitempty"`
	// ArePasswords is set if all of them are refused like a wrong password.
	ArePasswords bool `json:",omitempty"`
	// HasUnexplained is set if strangers have recently met an unknown error, which does not count.
	HasUnexplained bool `json:",omitempty"`
}

// Records returns a record for each source. It holds no account and no address.
func (t *Tally) Records(ctx context.Context, host checks.Host) []Record {
	return xslices.Map(t.histories, func(h *history) Record { return t.summarize(ctx, host, h) })
}

// summarize returns the record of a source, with the failures that count.
func (t *Tally) summarize(ctx context.Context, host checks.Host, history *history) Record {
	record := Record{Source: history.Source, Success: history.success.UTC()}

	var counted, refusals, ofClosed []*Attempt
	for _, failure := range history.sinceSuccess() {
		isKnown := t.known[user{account: failure.Account}] || t.known[user{client: failure.Client}]

		switch {
		case failure.Result == Closed && t.isFromOwnClient(failure):
			ofClosed = append(ofClosed, failure)
		case failure.Result.IsRefusal():
			refusals = append(refusals, failure)
		case failure.Result < Unexplained, failure.NeedsKnownClient && !isKnown:
		case !isKnown && t.now.Sub(failure.At) > streak.MaxOutageAge:
			// Guessers meet every restart. If no user has that protocol, no success would end their failures.
		case !isKnown && failure.Result == Unexplained:
			record.HasUnexplained = true
		default:
			counted = append(counted, failure)
		}
	}

	counted = slices.Concat(counted, t.selectRefusals(ctx, host, refusals), keepOfActiveDomains(ctx, host, ofClosed, streak.MinClosedAccounts))
	if len(counted) == 0 {
		return record
	}
	slices.SortStableFunc(counted, func(a, b *Attempt) int { return a.At.Compare(b.At) })

	record.Failed = countFailures(ctx, host, counted)
	record.AreRefusals = xslices.All(counted, func(a *Attempt) bool { return a.Result.IsRefusal() })
	record.AreConnections = xslices.All(counted, func(a *Attempt) bool { return a.Result >= Unreachable })
	record.AreProbed = xslices.All(counted, func(a *Attempt) bool { return a.Result == UnreachableByProbedPath })
	record.ArePasswords = xslices.All(counted, func(a *Attempt) bool { return a.Result == WrongPassword })
	record.MayBeGuesses = record.ArePasswords && xslices.All(counted, func(a *Attempt) bool { return a.Client == counted[0].Client })
	return record
}

// selectRefusals returns the refusals of users who have succeeded from the same address, if they are several.
func (t *Tally) selectRefusals(ctx context.Context, host checks.Host, refusals []*Attempt) []*Attempt {
	byClient := map[string][]*Attempt{}
	for _, refusal := range refusals {
		byClient[refusal.Client] = append(byClient[refusal.Client], refusal)
	}
	isGuessing := map[string]bool{}
	for client, ofClient := range byClient {
		isGuessing[client] = client == "" || t.isGuessing(ofClient)
	}

	refusals = xslices.Filter(refusals, func(refusal *Attempt) bool {
		if refusal.Result == Unanswered {
			// No password brings this about, so it does not matter whose it was.
			return t.known[user{client: refusal.Client}]
		}
		return t.isFromOwnClient(refusal) && !isGuessing[refusal.Client] && !t.excused[refusal.Account]
	})
	return keepOfActiveDomains(ctx, host, refusals, minRefusedAccounts)
}

// keepOfActiveDomains returns the refusals of accounts in active domains, if those are at least so many.
func keepOfActiveDomains(ctx context.Context, host checks.Host, refusals []*Attempt, minAccounts int) []*Attempt {
	if countPeople(refusals) < minAccounts {
		return nil
	}

	// access.domains judges the status of domains. If LDAP cannot be read, each counts as active.
	if snapshot, err := provisioning.Read(ctx, host); err == nil {
		isInactive := map[string]bool{}
		for _, domain := range snapshot.Domains {
			isInactive[strings.ToLower(domain.Name)] = domain.Status() != provisioning.Active
		}
		refusals = xslices.Filter(refusals, func(refusal *Attempt) bool {
			_, domain, _ := strings.Cut(refusal.Account, "@")
			return !isInactive[domain]
		})
	}
	if countPeople(refusals) < minAccounts {
		return nil
	}
	return refusals
}

func (t *Tally) isFromOwnClient(login *Attempt) bool {
	return t.known[user{login.Account, login.Client}]
}

// isGuessing reports whether the refusals of one address are those of a stranger who shares it with users, as behind a
// proxy. A guesser tries many names that nobody there uses. And while the mailbox refuses the guessed passwords, it goes
// on accepting the users' own in other protocols.
func (t *Tally) isGuessing(refusals []*Attempt) bool {
	names := countPeople(refusals)
	strangeNames := names - countPeople(xslices.Filter(refusals, t.isFromOwnClient))
	if strangeNames >= minRefusedAccounts && 2*strangeNames >= names {
		return true
	}

	first := refusals[0]
	hasSucceededSince := func(protocol Protocol) bool {
		return t.lastSuccess[clientInProtocol{first.Client, protocol}].After(first.At)
	}
	// A later success in the same protocol is in another log. Then the password was right, and the login still failed.
	return names > 1 && xslices.All(refusals, func(refusal *Attempt) bool { return refusal.Result == WrongPassword }) &&
		!hasSucceededSince(first.Protocol) && slices.ContainsFunc([]Protocol{IMAP, Submission, WebLogin}, hasSucceededSince)
}

func countPeople(attempts []*Attempt) int {
	return len(xslices.SortedUnique(xslices.Map(attempts, (*Attempt).Person)))
}

// countFailures returns the streak of the failures, with reasons that may be stored.
func countFailures(ctx context.Context, host checks.Host, attempts []*Attempt) streak.Streak {
	failures := make([]streak.Failure, len(attempts))
	for i, login := range attempts {
		reason := login.Reason
		if user, _, _ := strings.Cut(login.Account, "@"); user != "" {
			reason = hideWordsWith(reason, user)
		}
		failures[i] = streak.Failure{At: login.At, Subject: strconv.Itoa(i), Person: login.Person(), Reason: reason}
	}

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
