package access

// This file counts the logins that have failed since the last success. It stores no account and no address.
//
// Each log is counted apart, so a login that is in several counts once. The mailbox may also accept a password, and the
// login still fail at the proxy.

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/read/logtail"
	"carbonio-check/internal/traffic/logins"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	accessLogPath = "/opt/zextras/log/nginx.access.log"
	auditLogPath  = "/opt/zextras/log/audit.log"
	nginxTempDir  = "/opt/zextras/data/tmp/nginx"

	// maxLoginLogBytes limits how much is read from the end of each log, including its rotated files.
	maxLoginLogBytes = 8 << 20
	// minRefusedAccounts is the number of accounts from which refusals are no longer explained by old passwords.
	minRefusedAccounts = 3
)

// loginLogs lists the logs besides the mail log.
var loginLogs = []struct {
	component platform.Component
	path      string
	cutStamp  logtail.StampCutter
	parse     func(text string) logins.Attempt
}{
	{platform.ComponentProxy, programs.NginxLog, logtail.NewStampCutter("2006/01/02 15:04:05"), parseNginxLine},
	{platform.ComponentProxy, accessLogPath, cutRequestStamp, parseRequestLine},
	{platform.ComponentMailstore, auditLogPath, logtail.NewStampCutter("2006-01-02 15:04:05,000"), parseAuditLine},
}

// cutRequestStamp returns the time in a line of nginx's access log, and the whole line. The time is the last field before
// the first quote, and follows a user name that the client has chosen.
func cutRequestStamp(text string, _ time.Time) (logtail.Stamp, string, bool) {
	start, _, _ := strings.Cut(text, `"`)
	at, err := time.Parse("02/Jan/2006:15:04:05 -0700]", strings.TrimSpace(start[strings.LastIndex(start, "[")+1:]))
	return logtail.Stamp{Time: at, HasZone: true}, text, err == nil
}

// loginsParams is stored as the list of its components.
type loginsParams struct {
	components   []platform.Component
	testAccounts testaccount.Names
	site         postfixlog.Site
}

func (p loginsParams) MarshalJSON() ([]byte, error) { return json.Marshal(p.components) }

func (p *loginsParams) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, &p.components) }

type loginsData struct {
	Records []loginRecord `json:",omitempty"`
	// Coverage is that of the log that was cut most. It is zero if none was cut.
	Coverage logtail.Coverage `json:",omitzero"`
	// Started holds the units that have started within the window.
	Started map[string]time.Time `json:",omitempty"`

	// ByProtocol is what 0.5.0 stored in place of Records.
	ByProtocol map[logins.Protocol]loginTimes `json:",omitempty"`
}

type loginTimes struct {
	Success, ServerError time.Time `json:",omitzero"`
	RecentErrors         int       `json:",omitempty"`
}

// A loginSource is the log of one component, for one protocol.
type loginSource struct {
	Component platform.Component
	Protocol  logins.Protocol
}

// A loginRecord holds the last success of a source, and the failures after it.
type loginRecord struct {
	loginSource
	Success time.Time     `json:",omitzero"`
	Failed  streak.Streak `json:",omitzero"`

	// Each of these is set if it holds for all the failures. They are refusals, are failed connections, are failed
	// connections that one of our probes makes too, or may be the work of a password guesser.
	AreRefusals, AreConnections, AreProbed, MayBeGuesses bool `json:",omitempty"`
	// ArePasswords is set if all of them are refused like a wrong password.
	ArePasswords bool `json:",omitempty"`
	// HasUnexplained is set if strangers have recently met an unknown error, which does not count.
	HasUnexplained bool `json:",omitempty"`

	// ErrorLines explains failed requests, whose own log has only a status.
	ErrorLines errorlines.Lines `json:"error_lines,omitempty"`
	// IsSuspended is set if the mailbox on this node has turned the clients away for repeated failed logins.
	IsSuspended bool `json:",omitempty"`
}

func loginsTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[loginsParams], error) {
	node, ok := installedNodeWith(scope, clientComponents...)
	if !ok {
		return nil, nil
	}

	components := xslices.Filter(clientComponents, func(component platform.Component) bool { return node.Has(component) })
	mailbox := testaccount.Setting.Value(scope)
	params := loginsParams{site: postfixlog.SiteOf(scope), components: components, testAccounts: append(mailbox.RoundTripNames(), strings.ToLower(mailbox.User))}
	return []checks.Target[loginsParams]{{Name: loginsTarget(node.Name), Node: node.Name, Ask: params}}, nil
}

// observeLogins reads the logs of the node's components. A log that cannot be read matters only if no other has a login.
func observeLogins(ctx context.Context, host checks.Host, target checks.Target[loginsParams]) (loginsData, error) {
	node, now := platform.Node{Components: target.Ask.components}, time.Now()
	tally := newLoginTally(target.Ask.testAccounts)

	var data loginsData
	var readErr error
	note := func(coverage logtail.Coverage, err error) {
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			readErr = err
		}
		if coverage.IsCut && coverage.Start.After(data.Coverage.Start) {
			data.Coverage = coverage
		}
	}

	for _, log := range loginLogs {
		if !node.Has(log.component) {
			continue
		}

		query := logtail.Query{Path: log.path, Now: now, Period: streak.Window, MaxBytes: maxLoginLogBytes, CutStamp: log.cutStamp}
		note(logtail.Read(ctx, host.Files, query, func(line logtail.Line) {
			if login := log.parse(line.Rest); login.Result != logins.Harmless && !line.IsContinuation {
				login.At = line.At
				tally.add(log.component, new(login))
			}
		}))
	}
	if node.Has(platform.ComponentMTA) {
		log, err := postfixlog.Read(ctx, host, target.Ask.site)
		note(log.Coverage.Coverage, err)
		for _, login := range log.Logins {
			tally.add(platform.ComponentMTA, login)
		}
	}

	for _, history := range tally.histories {
		data.Records = append(data.Records, tally.summarize(ctx, host, history, now))
	}
	isOfClients := func(record loginRecord) bool { return slices.Contains(clientProtocols, record.Protocol) }
	if readErr != nil && !slices.ContainsFunc(data.Records, isOfClients) {
		return data, readErr
	}

	data.Started = findStartTimes(ctx, host)
	return data, ctx.Err()
}

// findStartTimes returns when the units that logins need have started, if that was within the window.
func findStartTimes(ctx context.Context, host checks.Host) map[string]time.Time {
	names := []string{programs.Nginx.Unit, programs.Postfix.Unit, programs.Saslauthd.Unit, programs.Mailbox.Unit, programs.LDAP.Unit, initScriptUnit}
	units, _ := systemd.ShowDetails(ctx, host, // Without them, no restart is known.
		xslices.Map(names, func(name string) string { return name + ".service" })...)

	started := map[string]time.Time{}
	for _, unit := range units {
		if unit.For > 0 && unit.For < streak.Window {
			started[strings.TrimSuffix(unit.Name, ".service")] = time.Now().Add(-unit.For).UTC()
		}
	}
	return started
}

// A loginTally collects the attempts in all logs of a node.
type loginTally struct {
	// The logins of testAccounts count neither as failures nor as successes.
	testAccounts testaccount.Names
	histories    []*loginHistory
	// known holds who has succeeded in any protocol: each account, each client, and each pair of them.
	known map[loginUser]bool
	// lastSuccess holds the last login from each client in each protocol.
	lastSuccess map[clientInProtocol]time.Time
	// excused holds the accounts that are locked. nginx and saslauthd log those like a wrong password.
	excused map[string]bool
}

type loginUser struct{ account, client string }

type clientInProtocol struct {
	client   string
	protocol logins.Protocol
}

// A loginHistory holds the last success of a source, and all failures after it.
type loginHistory struct {
	loginSource
	success      time.Time
	failures     []*logins.Attempt
	byConnection map[[2]string]*logins.Attempt
}

func newLoginTally(testAccounts testaccount.Names) *loginTally {
	return &loginTally{
		testAccounts: testAccounts,
		known:        map[loginUser]bool{},
		lastSuccess:  map[clientInProtocol]time.Time{},
		excused:      map[string]bool{},
	}
}

// add adds the next attempt of a component's log.
func (t *loginTally) add(component platform.Component, login *logins.Attempt) {
	account := strings.ToLower(login.Account)
	if t.testAccounts.Has(account) {
		return
	}

	switch {
	case login.Result == logins.Excused, login.Result == logins.Closed:
		t.excused[account] = true
	case login.Result == logins.Succeeded && login.Protocol != logins.WebScript: // Anybody can load a script.
		t.known[loginUser{account, login.Client}] = true
		t.known[loginUser{account: account}] = true
		t.known[loginUser{client: login.Client}] = true
		delete(t.known, loginUser{})

		if key := (clientInProtocol{login.Client, login.Protocol}); login.At.After(t.lastSuccess[key]) {
			t.lastSuccess[key] = login.At
		}
	}
	if login.Protocol == "" {
		return
	}

	source := loginSource{component, login.Protocol}
	i := slices.IndexFunc(t.histories, func(history *loginHistory) bool { return history.loginSource == source })
	if i < 0 {
		i = len(t.histories)
		t.histories = append(t.histories, &loginHistory{loginSource: source, byConnection: map[[2]string]*logins.Attempt{}})
	}
	t.histories[i].add(login)
}

func (h *loginHistory) add(login *logins.Attempt) {
	connection := [2]string{login.Connection, login.Account}

	switch first := h.byConnection[connection]; {
	case login.Result == logins.Succeeded && login.AnonymousPath != "":
		h.failures = slices.DeleteFunc(h.failures, func(failure *logins.Attempt) bool { return failure.AnonymousPath == login.AnonymousPath })
	case login.Result == logins.Succeeded:
		h.success = login.At
		h.failures = nil
		clear(h.byConnection)
	case first != nil:
		first.At = login.At
	default:
		h.failures = append(h.failures, login)
		if login.Connection != "" {
			h.byConnection[connection] = login
		}
	}
}

// summarize returns the record of a source, with the failures that count.
func (t *loginTally) summarize(ctx context.Context, host checks.Host, history *loginHistory, now time.Time) loginRecord {
	record := loginRecord{loginSource: history.loginSource, Success: history.success.UTC()}

	var counted, refusals, ofClosed []*logins.Attempt
	for _, failure := range history.failures {
		failure.Account = strings.ToLower(failure.Account)
		isKnown := t.known[loginUser{account: failure.Account}] || t.known[loginUser{client: failure.Client}]

		switch {
		case t.testAccounts.Has(failure.Account): // Only Postfix's later line has named it.
		case failure.Result == logins.Closed && t.isFromOwnClient(failure):
			ofClosed = append(ofClosed, failure)
		case failure.Result.IsRefusal():
			refusals = append(refusals, failure)
		case failure.Result < logins.Unexplained, failure.NeedsKnownClient && !isKnown:
		case !isKnown && now.Sub(failure.At) > streak.MaxOutageAge:
			// Guessers meet every restart. If no user has that protocol, no success would end their failures.
		case !isKnown && failure.Result == logins.Unexplained:
			record.HasUnexplained = true
		default:
			counted = append(counted, failure)
		}
	}

	counted = slices.Concat(counted, t.selectRefusals(ctx, host, refusals), keepOfActiveDomains(ctx, host, ofClosed, streak.MinClosedAccounts))
	if len(counted) == 0 {
		return record
	}
	slices.SortStableFunc(counted, func(a, b *logins.Attempt) int { return a.At.Compare(b.At) })

	record.Failed = countFailures(ctx, host, counted)
	record.AreRefusals = xslices.All(counted, func(a *logins.Attempt) bool { return a.Result.IsRefusal() })
	record.AreConnections = xslices.All(counted, func(a *logins.Attempt) bool { return a.Result >= logins.Unreachable })
	record.AreProbed = xslices.All(counted, func(a *logins.Attempt) bool { return a.Result == logins.UnreachableByProbedPath })
	record.ArePasswords = xslices.All(counted, func(a *logins.Attempt) bool { return a.Result == logins.WrongPassword })
	record.MayBeGuesses = record.ArePasswords && xslices.All(counted, func(a *logins.Attempt) bool { return a.Client == counted[0].Client })
	record.explainRequests(ctx, host)
	return record
}

var (
	// The source is ZimbraInvalidLoginFilter.java in carbonio-mailbox.
	suspensionPattern   = lazyregexp.New(`\] misc - Access from IP \S+ suspended, `)
	requestErrorPattern = lazyregexp.New(`^\S+ \S+ \[(?:error|crit|alert)\] .*, request: "[A-Z]+ /service/`)
	scriptErrorPattern  = lazyregexp.New(`^\S+ \S+ \[(?:error|crit|alert)\] .* \((?:13|24): .*, request: "GET /static/`)
	mailboxErrorPattern = lazyregexp.New(`^\S+ \S+ (?:ERROR|FATAL) +\[qtp|^(?:Caused by: )?(?:javax?|jakarta)\.[\w.]+(?:Exception|Error)\b`)
)

// explainRequests adds what the logs of nginx and of a local mailbox have on failed requests.
func (r *loginRecord) explainRequests(ctx context.Context, host checks.Host) {
	find := func(path string, pattern *lazyregexp.Regexp) errorlines.Lines {
		return errorlines.Matching(ctx, host, programs.Log{Path: path}, r.Failed.First, pattern)
	}

	switch r.Protocol {
	case logins.WebScript:
		r.ErrorLines = find(programs.NginxLog, scriptErrorPattern)
	case logins.WebRequest:
		isUnavailable := strings.HasSuffix(r.Failed.Typical(), http.StatusText(http.StatusServiceUnavailable))
		r.IsSuspended = isUnavailable && len(find(programs.MailboxLog, suspensionPattern)) > 0

		if r.ErrorLines = find(programs.NginxLog, requestErrorPattern); len(r.ErrorLines) == 0 && !r.IsSuspended {
			r.ErrorLines = find(programs.MailboxLog, mailboxErrorPattern)
		}
	case logins.IMAP, logins.Submission, logins.WebLogin:
	}
}

// selectRefusals returns the refusals of users who have succeeded from the same address, if they are several.
func (t *loginTally) selectRefusals(ctx context.Context, host checks.Host, refusals []*logins.Attempt) []*logins.Attempt {
	byClient := map[string][]*logins.Attempt{}
	for _, refusal := range refusals {
		byClient[refusal.Client] = append(byClient[refusal.Client], refusal)
	}
	isGuessing := map[string]bool{}
	for client, ofClient := range byClient {
		isGuessing[client] = client == "" || t.isGuessing(ofClient)
	}

	refusals = xslices.Filter(refusals, func(refusal *logins.Attempt) bool {
		if refusal.Result == logins.Unanswered {
			// No password brings this about, so it does not matter whose it was.
			return t.known[loginUser{client: refusal.Client}]
		}
		return t.isFromOwnClient(refusal) && !isGuessing[refusal.Client] && !t.excused[refusal.Account]
	})
	return keepOfActiveDomains(ctx, host, refusals, minRefusedAccounts)
}

// keepOfActiveDomains returns the refusals of accounts in active domains, if those are at least so many.
func keepOfActiveDomains(ctx context.Context, host checks.Host, refusals []*logins.Attempt, minAccounts int) []*logins.Attempt {
	if countPeople(refusals) < minAccounts {
		return nil
	}

	// access.domains judges the status of domains. If LDAP cannot be read, each counts as active.
	if snapshot, err := provisioning.Read(ctx, host); err == nil {
		isInactive := map[string]bool{}
		for _, domain := range snapshot.Domains {
			isInactive[strings.ToLower(domain.Name)] = domain.Status() != provisioning.Active
		}
		refusals = xslices.Filter(refusals, func(refusal *logins.Attempt) bool {
			_, domain, _ := strings.Cut(refusal.Account, "@")
			return !isInactive[domain]
		})
	}
	if countPeople(refusals) < minAccounts {
		return nil
	}
	return refusals
}

func (t *loginTally) isFromOwnClient(login *logins.Attempt) bool {
	return t.known[loginUser{login.Account, login.Client}]
}

// isGuessing reports whether the refusals of one address are those of a stranger who shares it with users, as behind a
// proxy. A guesser tries many names that nobody there uses. And while the mailbox refuses the guessed passwords, it goes
// on accepting the users' own in other protocols.
func (t *loginTally) isGuessing(refusals []*logins.Attempt) bool {
	names := countPeople(refusals)
	strangeNames := names - countPeople(xslices.Filter(refusals, t.isFromOwnClient))
	if strangeNames >= minRefusedAccounts && 2*strangeNames >= names {
		return true
	}

	first := refusals[0]
	hasSucceededSince := func(protocol logins.Protocol) bool {
		return t.lastSuccess[clientInProtocol{first.Client, protocol}].After(first.At)
	}
	// A later success in the same protocol is in another log. Then the password was right, and the login still failed.
	return names > 1 && xslices.All(refusals, func(refusal *logins.Attempt) bool { return refusal.Result == logins.WrongPassword }) &&
		!hasSucceededSince(first.Protocol) && slices.ContainsFunc([]logins.Protocol{logins.IMAP, logins.Submission, logins.WebLogin}, hasSucceededSince)
}

func countPeople(attempts []*logins.Attempt) int {
	return len(xslices.SortedUnique(xslices.Map(attempts, (*logins.Attempt).Person)))
}

// countFailures returns the streak of the failures, with reasons that may be stored.
func countFailures(ctx context.Context, host checks.Host, attempts []*logins.Attempt) streak.Streak {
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
