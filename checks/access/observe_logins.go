package access

// This file reads the logs that show logins. It stores no account, and no address but a suspended one.
//
// Each log is counted apart, so a login that is in several counts once. The mailbox may also accept a password, and the
// login still fail at the proxy.

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/read/logtail"
	"carbonio-check/internal/read/runstate"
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
	// maxDeepLoginLogBytes replaces it if the verdict needs earlier lines.
	maxDeepLoginLogBytes = 48 << 20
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
	{platform.ComponentMailstore, auditLogPath, cutMailboxStamp, parseAuditLine},
}

var cutMailboxStamp = logtail.NewStampCutter("2006-01-02 15:04:05,000")

// cutRequestStamp returns the time in a line of nginx's access log, and the whole line. The time is the last field before
// the first quote, and follows a user name that the client has chosen.
func cutRequestStamp(text string, _ time.Time) (logtail.Stamp, string, bool) {
	start, _, _ := strings.Cut(text, `"`)
	at, err := time.Parse("02/Jan/2006:15:04:05 -0700]", strings.TrimSpace(start[strings.LastIndex(start, "[")+1:]))
	return logtail.Stamp{Time: at, HasZone: true}, text, err == nil
}

// loginsParams is stored as the list of its components.
type loginsParams struct {
	components []platform.Component
	options    logins.Options
	site       postfixlog.Site
}

func (p loginsParams) MarshalJSON() ([]byte, error) { return json.Marshal(p.components) }

func (p *loginsParams) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, &p.components) }

type loginsData struct {
	Records []loginRecord `json:",omitempty"`
	// Coverage is that of the log that was cut most. It is zero if none was cut.
	Coverage logtail.Coverage `json:",omitzero"`
	// Started holds the units that have started within the window.
	Started     map[string]time.Time `json:",omitempty"`
	Suspensions []suspension         `json:",omitempty"`

	// ByProtocol is what 0.5.0 stored in place of Records.
	ByProtocol map[logins.Protocol]loginTimes `json:",omitempty"`
}

type loginTimes struct {
	Success, ServerError time.Time `json:",omitzero"`
	RecentErrors         int       `json:",omitempty"`
}

// A loginRecord is a record with what other logs have on its failures.
type loginRecord struct {
	logins.Record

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
	params := loginsParams{components: components, options: logins.OptionsOf(scope), site: postfixlog.SiteOf(scope)}
	return []checks.Target[loginsParams]{{Name: loginsTarget(node.Name), Node: node.Name, Ask: params}}, nil
}

// observeLogins reads the logs of the node's components. A log that cannot be read matters only if no other has a login.
func observeLogins(ctx context.Context, host checks.Host, target checks.Target[loginsParams]) (loginsData, error) {
	tally, coverage, readErr := readLogins(ctx, host, target.Ask, maxLoginLogBytes, postfixlog.Read)
	suspensions := findSuspensions(ctx, host, tally.ListOffices())
	suspended := xslices.Map(suspensions, suspension.address)

	records := tally.Records(ctx, host, suspended...)
	if coverage.IsCut && tally.NeedsEarlierLines(records, coverage.Start) {
		tally, coverage, readErr = readLogins(ctx, host, target.Ask, maxDeepLoginLogBytes, postfixlog.ReadDay)
		records = tally.Records(ctx, host, suspended...)
	}

	data := loginsData{Coverage: coverage, Suspensions: suspensions}
	for _, counted := range records {
		record := loginRecord{Record: counted}
		record.explainRequests(ctx, host)
		data.Records = append(data.Records, record)
	}
	isOfClients := func(record loginRecord) bool { return slices.Contains(clientProtocols, record.Protocol) }
	if readErr != nil && !slices.ContainsFunc(data.Records, isOfClients) {
		return data, readErr
	}

	data.Started = findStartTimes(ctx, host)
	return data, ctx.Err()
}

type mailLogReader func(context.Context, checks.Host, postfixlog.Site) (postfixlog.Log, error)

// readLogins returns the attempts in all logs that can be read, and the coverage of the one that was cut most.
func readLogins(
	ctx context.Context, host checks.Host, params loginsParams, maxBytes int64, readMailLog mailLogReader,
) (tally *logins.Tally, shortest logtail.Coverage, readErr error) {
	now := time.Now()
	tally = logins.NewTally(params.options, now)

	note := func(coverage logtail.Coverage, err error) {
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			readErr = err
		}
		if coverage.IsCut && coverage.Start.After(shortest.Start) {
			shortest = coverage
		}
	}

	for _, log := range loginLogs {
		if !slices.Contains(params.components, log.component) {
			continue
		}

		query := logtail.Query{Path: log.path, Now: now, Period: streak.Window, MaxBytes: maxBytes, CutStamp: log.cutStamp}
		note(logtail.Read(ctx, host.Files, query, func(line logtail.Line) {
			if !line.IsContinuation {
				login := log.parse(line.Rest)
				login.At = line.At
				tally.Add(log.component, login)
			}
		}))
	}

	if slices.Contains(params.components, platform.ComponentMTA) {
		log, err := readMailLog(ctx, host, params.site)
		note(log.Coverage.Coverage, err)
		if err == nil {
			tally.Include(log.Logins)
		}
	}
	return tally, shortest, readErr
}

// findStartTimes returns when the units that logins need have started, if that was within the window.
func findStartTimes(ctx context.Context, host checks.Host) map[string]time.Time {
	names := []string{
		programs.Nginx.Unit, programs.Postfix.Unit, programs.Saslauthd.Unit, programs.Mailbox.Unit, programs.LDAP.Unit,
		runstate.InitScript.Unit,
	}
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

var (
	requestErrorPattern = lazyregexp.New(`^\S+ \S+ \[(?:error|crit|alert)\] .*, request: "[A-Z]+ /service/`)
	scriptErrorPattern  = lazyregexp.New(`^\S+ \S+ \[(?:error|crit|alert)\] .* \((?:13|24): .*, request: "GET /static/`)
	mailboxErrorPattern = lazyregexp.New(`^\S+ \S+ (?:ERROR|FATAL) +\[qtp|^(?:Caused by: )?(?:javax?|jakarta)\.[\w.]+(?:Exception|Error)\b`)
)

// explainRequests adds what the logs of nginx and of a local mailbox have on failed requests.
func (r *loginRecord) explainRequests(ctx context.Context, host checks.Host) {
	failed := cmp.Or(r.Intermittent, r.Failed)
	if failed.Attempts == 0 {
		return
	}

	find := func(path string, pattern *lazyregexp.Regexp) errorlines.Lines {
		return errorlines.Matching(ctx, host, programs.Log{Path: path}, failed.First, pattern)
	}

	switch r.Protocol {
	case logins.WebScript:
		r.ErrorLines = find(programs.NginxLog, scriptErrorPattern)
	case logins.WebRequest:
		isUnavailable := strings.HasSuffix(failed.Typical(), http.StatusText(http.StatusServiceUnavailable))
		r.IsSuspended = isUnavailable && len(find(programs.MailboxLog, suspensionPattern)) > 0

		if r.ErrorLines = find(programs.NginxLog, requestErrorPattern); len(r.ErrorLines) == 0 && !r.IsSuspended {
			r.ErrorLines = find(programs.MailboxLog, mailboxErrorPattern)
		}
	case logins.IMAP, logins.Submission, logins.WebLogin:
	}
}
