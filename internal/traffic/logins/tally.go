package logins

// This file records the attempts during the pass over a log.

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/x/recent"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	// maxOpenConnections limits the failed connections whose further lines are recognized.
	maxOpenConnections = 1000
	// maxServedBrowsers covers the clients that load a page within an hour on a large platform.
	maxServedBrowsers = 20_000
)

// Options holds what a [Tally] needs to know about the run.
type Options struct {
	// The logins of testAccounts count neither as failures nor as successes.
	testAccounts testaccount.Names
	keptFailures int
}

// OptionsOf returns the options of a run.
func OptionsOf(scope checks.Scope) Options {
	return Options{testaccount.Setting.Value(scope).Names(), streak.HighestThreshold(scope)}
}

// A Tally holds the successes in a node's logs, and the newest failures.
type Tally struct {
	options Options
	now     time.Time
	// lastLogin is the time of the last accepted password.
	lastLogin time.Time
	histories []*history
	// known holds who has succeeded in any protocol: each account, each client, and each pair of them.
	known map[user]bool
	// lastSuccess holds the last login from each client in each protocol.
	lastSuccess map[clientInProtocol]time.Time
	// excused holds the accounts that are locked. nginx and saslauthd log those like a wrong password.
	excused map[string]bool
}

type user struct{ account, client string }

type clientInProtocol struct {
	client   string
	protocol Protocol
}

// A history holds the attempts of one source.
type history struct {
	Source
	attempts, successes int
	// first is the time of the first attempt, and success that of the last success.
	first, success time.Time
	// served holds the position of the last success of each person.
	served map[string]int
	// servedPaths holds the position of the last success for each [Attempt.AnonymousPath], and servedBrowsers that of each client's last page.
	servedPaths, servedBrowsers recent.Map[string, int]

	failures     map[failureClass][]*Attempt
	byConnection recent.Map[[2]string, *Attempt]
}

// A failureClass groups similar failures. Each has its own limit, so that a flood of guesses displaces no user's failure.
type failureClass struct {
	result   Result
	isOfUser bool
}

// NewTally returns a tally for the attempts in the [streak.Window] before now.
func NewTally(options Options, now time.Time) *Tally {
	return &Tally{options: options, now: now, known: map[user]bool{}, lastSuccess: map[clientInProtocol]time.Time{}, excused: map[string]bool{}}
}

// Include adds the tally of another component's log, and leaves that unchanged.
func (t *Tally) Include(other *Tally) {
	t.histories = append(t.histories, other.histories...)
	maps.Copy(t.known, other.known)
	maps.Copy(t.excused, other.excused)
	for key, at := range other.lastSuccess {
		t.noteSuccess(key, at)
	}
}

func (t *Tally) noteSuccess(key clientInProtocol, at time.Time) {
	if at.After(t.lastSuccess[key]) {
		t.lastSuccess[key] = at
	}
	if key.protocol != WebRequest && at.After(t.lastLogin) {
		t.lastLogin = at
	}
}

// Add adds the next attempt of a component's log.
func (t *Tally) Add(component platform.Component, login Attempt) {
	if login.Result == Harmless || t.now.Sub(login.At) > streak.Window || t.options.testAccounts.Has(login.Account) {
		return
	}

	// The maps must not keep a name's whole line in memory.
	login.Account = strings.Clone(strings.ToLower(login.Account))
	login.Client = strings.Clone(login.Client)

	switch {
	case login.Result == Excused, login.Result == Closed:
		t.excused[login.Account] = true
	case login.Result == Succeeded && login.Protocol != WebScript: // Anybody can load a script.
		t.known[user{login.Account, login.Client}] = true
		t.known[user{account: login.Account}] = true
		t.known[user{client: login.Client}] = true
		delete(t.known, user{})
		t.noteSuccess(clientInProtocol{login.Client, login.Protocol}, login.At)
	}
	if login.Protocol == "" {
		return
	}

	history := t.historyOf(Source{component, login.Protocol})
	history.attempts++
	history.first = cmp.Or(history.first, login.At)
	if login.Result == Succeeded {
		history.addSuccess(login)
		return
	}
	history.addFailure(login, t.isFromOwnClient(&login), max(streak.KeptFailures, t.options.keptFailures))
}

func (t *Tally) historyOf(source Source) *history {
	if i := slices.IndexFunc(t.histories, func(h *history) bool { return h.Source == source }); i >= 0 {
		return t.histories[i]
	}

	added := &history{Source: source, served: map[string]int{}, failures: map[failureClass][]*Attempt{}}
	added.servedPaths.Limit = maxOpenConnections
	added.servedBrowsers.Limit = maxServedBrowsers
	added.byConnection.Limit = maxOpenConnections
	t.histories = append(t.histories, added)
	return added
}

func (h *history) addSuccess(login Attempt) {
	if login.AnonymousPath != "" {
		h.servedPaths.Put(login.AnonymousPath, h.attempts)
		if h.Protocol == WebScript {
			// A browser may have the scripts in its cache, so the page must be enough to end an alert.
			h.success = login.At
			h.servedBrowsers.Put(login.Client, h.attempts)
		}
		return
	}

	// saslauthd logs a login without the client, and Postfix logs it again with each message.
	isRepeated := h.Component == platform.ComponentMTA && login.Client != "" && h.served[login.Person()] == h.attempts-1 && h.successes > 0
	if !isRepeated {
		h.successes++
	}
	h.served[login.Person()] = h.attempts
	h.success = login.At
}

func (h *history) addFailure(login Attempt, isOfUser bool, limit int) {
	if login.Connection != "" {
		connection := [2]string{login.Connection, login.Account}
		if first, isOpen := h.byConnection.Get(connection); isOpen && first.successesBefore == h.successes {
			first.At = login.At
			return
		}
		h.byConnection.Put(connection, &login)
	}

	login.position = h.attempts
	login.successesBefore = h.successes
	class := failureClass{login.Result, isOfUser}
	h.failures[class] = recent.Append(h.failures[class], &login, limit)
}

// listFailures returns the kept failures in the order of the log.
func (h *history) listFailures() []*Attempt {
	failures := xslices.Filter(slices.Concat(slices.Collect(maps.Values(h.failures))...), func(failure *Attempt) bool {
		served, _ := h.servedPaths.Get(failure.AnonymousPath)
		return failure.position > served
	})
	slices.SortFunc(failures, func(a, b *Attempt) int { return a.position - b.position })
	return failures
}
