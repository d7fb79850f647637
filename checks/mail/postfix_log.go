package mail

// This file holds what the checks share that read the mail log.

import (
	"context"
	"io/fs"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/traffic/postfixlog"
)

type logTarget = checks.Target[postfixlog.Site]

// formatPeriod returns the part of the last hour that the log covers, such as "hour" or "9 minutes".
func (j trafficJudge) formatPeriod() checks.Amount {
	return checks.Amount(j.Log.FormatPeriod(j.now, trafficWindow))
}

// logArgument returns the argument with which a command such as grep reads the log in [postfixlog.Coverage.Path].
func logArgument(path string) shell.Command {
	if path == postfixlog.JournalPath {
		return shell.Commandf("<(journalctl -q --since yesterday SYSLOG_FACILITY=2)")
	}
	return shell.Commandf("%s", path)
}

// deliveryHistory is what the queue's probe takes from the log. The zero value means that there is no log.
type deliveryHistory struct {
	postfixlog.Deliveries
	coverage postfixlog.Coverage
}

// readDeliveryHistory returns the recent deliveries of the local MTA.
func readDeliveryHistory(ctx context.Context, host checks.Host, site postfixlog.Site) deliveryHistory {
	log, _ := postfixlog.Read(ctx, host, site) // The queue can be judged without the log.

	history := deliveryHistory{log.Deliveries, log.Coverage}
	if history.coverage.Path == "" {
		history.LastRelease = lastChangeOfHoldQueue(host)
	}
	return history
}

// lastChangeOfHoldQueue returns when a message last entered or left the hold queue, or zero if none ever has.
// Without a log, that is the only sign of a release.
func lastChangeOfHoldQueue(host checks.Host) time.Time {
	hold, err := fs.Stat(host.Files, queueDirPath(holdQueueName))
	if err != nil {
		return time.Time{}
	}

	// Postfix creates all directories at once, and never uses "saved", which therefore shows when that was.
	saved, err := fs.Stat(host.Files, queueDirPath("saved"))
	if err == nil && hold.ModTime().Sub(saved.ModTime()) < time.Second {
		return time.Time{}
	}
	return hold.ModTime().UTC()
}
