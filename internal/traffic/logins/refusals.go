package logins

// This file tells a server that refuses its users from old passwords, and from the guesses of strangers.

import (
	"context"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// minRefusedAccounts is the number of accounts from which refusals are no longer explained by old passwords.
const minRefusedAccounts = 3

// confirmRefusals returns the refusals that count.
func (t *Tally) confirmRefusals(ctx context.Context, host checks.Host, h *history, failures []*Attempt) []*Attempt {
	refusals := xslices.Filter(failures, func(failure *Attempt) bool { return failure.Result.IsRefusal() })
	ofClosed := xslices.Filter(failures, func(failure *Attempt) bool { return failure.Result == Closed && t.isFromOwnClient(failure) })

	confirmed := slices.Concat(t.selectRefusals(ctx, host, refusals), keepOfActiveDomains(ctx, host, ofClosed, streak.MinClosedAccounts))
	if len(confirmed) > 0 {
		return confirmed
	}
	return keepOfActiveDomains(ctx, host, t.selectUnwitnessed(h, xslices.Filter(failures, (*Attempt).isByRule)), streak.MinRefused)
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

// FewAccounts is the number of refused accounts below which their own passwords are the likely cause.
// Unless such refusals fail the check, or no other account has logged in, they leave the service "not seen".
const FewAccounts = 10

// findOldPasswords returns the accounts that were already refused while others logged in, and have not succeeded since, if they are few.
func (t *Tally) findOldPasswords(h *history, earlier []*Attempt) map[string]bool {
	stale := map[string]bool{}
	for _, failure := range earlier {
		if failure.isByRule() && t.isFromOwnClient(failure) && failure.position > h.served[failure.Person()] {
			stale[failure.Person()] = true
		}
	}

	if len(stale) >= max(FewAccounts, len(h.served)/5) {
		return nil
	}
	return stale
}

// selectUnwitnessed returns the refusals that look like those of users, if no password was accepted for so long that none of them
// is known. A user's program repeats one name, while a guesser also tries names that do not exist. Postfix does not log which do.
func (t *Tally) selectUnwitnessed(h *history, refusals []*Attempt) []*Attempt {
	const minRepeats = 3
	if h.Component == platform.ComponentMTA || !streak.HasLostWitnesses(len(refusals), h.first, t.lastLogin, t.now) {
		return nil
	}

	isGuesser := map[string]bool{}
	repeats := map[user]int{}
	for _, refusal := range refusals {
		isGuesser[refusal.Client] = isGuesser[refusal.Client] || strings.Contains(refusal.Reason, "not found")
		repeats[user{refusal.Account, refusal.Client}]++
	}

	refusals = xslices.Filter(refusals, func(refusal *Attempt) bool { return refusal.Account != "" && !isGuesser[refusal.Client] })
	if countPeople(refusals) >= streak.ManyRefused {
		return refusals
	}
	return xslices.Filter(refusals, func(refusal *Attempt) bool { return repeats[user{refusal.Account, refusal.Client}] >= minRepeats })
}

// An Office is an address from which several accounts have logged in.
type Office struct {
	Accounts int
	// LastWebLogin is zero if there was none.
	LastWebLogin time.Time
}

// ListOffices returns the offices by their addresses.
func (t *Tally) ListOffices() map[string]Office {
	accounts := map[string]int{}
	for known := range t.known {
		// The logs of nginx and Postfix have the name as it was typed, so one without a domain may be the same account again.
		if known.client != "" && strings.Contains(known.account, "@") {
			accounts[known.client]++
		}
	}

	offices := map[string]Office{}
	for client, count := range accounts {
		if count > 1 {
			offices[client] = Office{count, t.lastSuccess[clientInProtocol{client, WebLogin}]}
		}
	}
	return offices
}
