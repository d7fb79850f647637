package access

// This file finds the last login of a mail client in the logs. It keeps no account and no address.
//
// Strangers choose the account names in failed logins, so each pattern is anchored to what the program itself writes.

import (
	"context"
	"errors"
	"io/fs"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/read/logtail"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	// maxLoginLogBytes limits how much is read from the end of each log. A busy server has a login near the end.
	maxLoginLogBytes = 4 << 20
	// maxLineLead is how far in the future a line may be and still count. A log grows while it is read.
	maxLineLead = 2 * time.Minute
	// maxLoginAge is the age up to which a login shows that mail clients work. A running client connects far more often.
	maxLoginAge = time.Hour
	// errorPeriod is short, because nothing but the next login shows that a fault was repaired.
	errorPeriod = 10 * time.Minute
)

// A loginLog is a log in which a component records the logins of mail clients.
type loginLog struct {
	component platform.Component
	protocol  clientProtocol
	paths     []string
	// cutStamp splits a line into its time and the rest, which the patterns match.
	cutStamp func(line string, now time.Time) (stamp logtail.Stamp, rest string, ok bool)
	success  *lazyregexp.Regexp
	// ignored matches the successes of other protocols. It may be nil.
	ignored *lazyregexp.Regexp
	// serverError matches a login that failed whatever its password was. It may be nil.
	serverError *lazyregexp.Regexp
}

var loginLogs = []loginLog{
	{
		// The sources are ngx_mail_proxy_module.c and ngx_mail_log_error in nginx. Carbonio's log level is info.
		component: platform.ComponentProxy,
		protocol:  imap,
		paths:     []string{nginxLogPath},
		cutStamp:  stampCutter("2006/01/02 15:04:05"),
		success:   lazyregexp.New(`^ \[info\] \d+#\d+: \*\d+ client logged in, client: `),
		ignored:   lazyregexp.New(`^[^"]*, server: \S+:(110|995),`),
		serverError: lazyregexp.New(`^ \[(error|crit)\] \d+#\d+: \*\d+ (\w+\(\) (to \S+ )?failed|(upstream|auth http server \S+) timed out) ` +
			`\([^)]*\) while (in http auth state|connecting to upstream), client: [^"]*, login: "`),
	},
	{
		// The sources are authAccount in LdapProvisioning.java, and log4j.properties.production, in carbonio-mailbox.
		component: platform.ComponentMailstore,
		protocol:  imap,
		paths:     []string{"/opt/zextras/log/audit.log"},
		cutStamp:  stampCutter("2006-01-02 15:04:05,000"),
		success:   lazyregexp.New(`^ INFO +\[Imap.* security - cmd=Auth; account=[^;]+; protocol=imap;$`),
	},
	{
		// Postfix logs the account with the first message of a session (smtpd.c and xsasl_cyrus_server.c).
		component:   platform.ComponentMTA,
		protocol:    submission,
		paths:       []string{"/var/log/carbonio.log", "/var/log/mail.log", "/var/log/maillog"},
		cutStamp:    logtail.CutSyslogStamp,
		success:     lazyregexp.New(`^\S+ postfix/(\S+/)?smtpd\[\d+\]: \w+: client=\S+, sasl_method=\S+, sasl_username=`),
		serverError: lazyregexp.New(`^\S+ postfix/(\S+/)?smtpd\[\d+\]: warning: SASL authentication failure: cannot connect to saslauthd`),
	},
}

// stampCutter returns a function that cuts a time without a zone, and with a fixed width, from the start of a line.
func stampCutter(layout string) func(string, time.Time) (logtail.Stamp, string, bool) {
	return func(line string, _ time.Time) (logtail.Stamp, string, bool) {
		width := min(len(layout), len(line))
		wall, err := time.Parse(layout, line[:width])
		return logtail.Stamp{Time: wall}, line[width:], err == nil
	}
}

type loginsData struct {
	ByProtocol map[clientProtocol]loginTimes `json:",omitempty"`
}

// loginTimes holds the times of the last events. A time is zero if the log has no such event within maxLoginAge.
type loginTimes struct {
	Success     time.Time `json:",omitzero"`
	ServerError time.Time `json:",omitzero"`
	// RecentErrors is the number of server errors after Success, and within the last errorPeriod.
	RecentErrors int `json:",omitempty"`
}

func (t loginTimes) merge(other loginTimes) loginTimes {
	return loginTimes{
		Success:      later(t.Success, other.Success),
		ServerError:  later(t.ServerError, other.ServerError),
		RecentErrors: max(t.RecentErrors, other.RecentErrors),
	}
}

// endsInError reports whether no login has succeeded after the last server error. Logs count in seconds.
func (t loginTimes) endsInError() bool {
	return !t.ServerError.IsZero() && !t.ServerError.Before(t.Success)
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

func loginsTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[[]platform.Component], error) {
	node, ok := installedNodeWith(scope, clientComponents...)
	if !ok {
		return nil, nil
	}

	components := xslices.Filter(clientComponents, func(component platform.Component) bool { return node.Has(component) })
	return []checks.Target[[]platform.Component]{{Name: checks.ServiceTarget("logins", node.Name), Node: node.Name, Ask: components}}, nil
}

// observeLogins reads the logs of the node's components. A log that cannot be read matters only if no other has a login.
func observeLogins(ctx context.Context, host checks.Host, target checks.Target[[]platform.Component]) (loginsData, error) {
	node := platform.Node{Components: target.Ask}
	data := loginsData{ByProtocol: map[clientProtocol]loginTimes{}}

	var readErr error
	for _, log := range loginLogs {
		if !node.Has(log.component) {
			continue
		}

		for _, path := range log.paths {
			times, err := log.readTimes(ctx, host, path, time.Now())
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				readErr = err
			}
			data.ByProtocol[log.protocol] = data.ByProtocol[log.protocol].merge(times)
		}
	}

	if _, at := data.lastSuccess(); at.IsZero() && readErr != nil {
		return data, readErr
	}
	return data, ctx.Err()
}

func (l loginLog) readTimes(ctx context.Context, host checks.Host, path string, now time.Time) (loginTimes, error) {
	tail, err := logtail.Open(ctx, host.Files, path, maxLoginLogBytes)
	if err != nil {
		return loginTimes{}, err
	}
	defer tail.Close()

	clock := logtail.Clock{Modified: tail.Modified, Local: now.Location()}
	var stamps []logtail.Stamp
	var isSuccess []bool

	err = tail.Scan(ctx, func(line string) {
		stamp, rest, ok := l.cutStamp(line, now)
		if !ok {
			return
		}
		clock.LastLine = stamp

		matches := func(pattern *lazyregexp.Regexp) bool { return pattern != nil && pattern.MatchString(rest) }
		if succeeded := matches(l.success); succeeded && !matches(l.ignored) || matches(l.serverError) {
			stamps = append(stamps, stamp)
			isSuccess = append(isSuccess, succeeded)
		}
	})
	if err != nil {
		return loginTimes{}, err
	}

	var times loginTimes
	for i, at := range clock.Date(stamps) {
		switch {
		case at.IsZero() || at.Sub(now) > maxLineLead || now.Sub(at) > maxLoginAge:
		case isSuccess[i]:
			times = loginTimes{Success: at.UTC()}
		default:
			times.ServerError = at.UTC()
			if now.Sub(at) <= errorPeriod {
				times.RecentErrors++
			}
		}
	}
	return times, nil
}
