package mail

// This file reads this host's Postfix lines from the mail log.

import (
	"context"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/read/logtail"
	"carbonio-check/internal/read/maillog"
)

// journalPath stands for the journal in [logCoverage.Path].
const journalPath = "journal"

// logCoverage says which part of the mail log was read.
type logCoverage struct {
	// Path is a file or journalPath. It is empty if the log is no evidence.
	Path string `json:"path"`
	// Start is the time since which all lines were read.
	Start time.Time `json:"start"`
	// IsCut is set if the log has earlier lines than those that were read. Releases up to 0.4.0 do not set it.
	IsCut bool `json:"is_cut,omitempty"`
}

// formatPeriod returns the part of the last hour that the lines cover, such as "hour" or "9 minutes".
func (c logCoverage) formatPeriod(now time.Time) checks.Amount {
	return checks.Amount(logtail.Coverage{Start: c.Start}.FormatPeriod(now, time.Hour))
}

// logArgument returns the argument with which a command such as grep reads the log in [logCoverage.Path].
func logArgument(path string) shell.Command {
	if path == journalPath {
		return shell.Commandf("<(journalctl -q --since yesterday SYSLOG_FACILITY=2)")
	}
	return shell.Commandf("%s", path)
}

// readMailLog calls visit for each Postfix line of this host in which failures count, from the oldest to the newest.
func readMailLog(ctx context.Context, host checks.Host, now time.Time, visit func(logLine)) (logCoverage, error) {
	return readMailLogPeriod(ctx, host, now, streak.Window, maillog.MaxBytes, visit)
}

func readMailLogPeriod(
	ctx context.Context, host checks.Host, now time.Time, period time.Duration, maxBytes int64, visit func(logLine),
) (logCoverage, error) {
	read, err := maillog.ReadUpTo(ctx, host, now, period, maxBytes, func(line maillog.Line) {
		if line.IsFromPostfix() {
			visit(parsePostfixLine(line))
		}
	})

	coverage := logCoverage{Path: read.Path, Start: read.Start, IsCut: read.IsCut}
	if read.IsFromJournal {
		coverage.Path = journalPath
	}
	return coverage, err
}
