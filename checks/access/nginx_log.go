package access

// This file finds the error that nginx logs for a request of ours.

import (
	"context"
	"io/fs"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/logtail"
	"carbonio-check/internal/x/lazyregexp"
)

// maxNewLogBytes limits how much is read of what nginx logs during one request.
const maxNewLogBytes = 1 << 20

// nginxErrorPattern matches a line such as "2026/01/01 12:00:00 [error] 7#7: *5 TEXT" (ngx_log_error_core in nginx).
var nginxErrorPattern = lazyregexp.New(`^\S+ \S+ \[(error|crit|alert|emerg)\] `)

// An nginxLogMark is the size of nginx's error log at some time.
type nginxLogMark int64

// markNginxLog returns the current size of the log, or zero if it cannot be read.
func markNginxLog(host checks.Host) nginxLogMark {
	info, err := fs.Stat(host.Files, strings.TrimPrefix(programs.NginxLog, "/"))
	if err != nil {
		return 0
	}
	return nginxLogMark(info.Size())
}

// loggedErrors holds the last lines of two kinds. Each is empty if there is none.
type loggedErrors struct {
	ofRequest string
	// ofServer is about no request, such as a lack of connections.
	ofServer string
}

// readErrorsFor returns the errors after the mark that may explain a request for the path.
// The log only explains, so it may be unreadable.
func (m nginxLogMark) readErrorsFor(ctx context.Context, host checks.Host, path string) loggedErrors {
	growth := int64(markNginxLog(host) - m)
	if growth <= 0 {
		return loggedErrors{}
	}

	tail, err := logtail.Open(ctx, host.Files, programs.NginxLog, min(growth, maxNewLogBytes))
	if err != nil {
		return loggedErrors{}
	}
	defer tail.Close()

	var logged loggedErrors
	_ = tail.Scan(ctx, func(line string) {
		switch {
		case !nginxErrorPattern.MatchString(line):
		case !strings.Contains(line, ", client: "):
			logged.ofServer = line
		case strings.Contains(line, `, request: "GET `+path+` HTTP/`):
			logged.ofRequest = line
		}
	})
	return logged
}
