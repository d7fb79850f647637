package mail

// This file finds a mail log that has stopped while Postfix goes on, and the reason.

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/shell"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/read/localuser"
	"carbonio-check/internal/read/maillog"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/amount"
)

// logWriterProbe runs last, so that the connections of the other probes must be in the log.
var logWriterProbe = &checks.LocalProbe[stoppedLog]{
	Kind:     "log-writer",
	Root:     checks.RootForJournal,
	Timeout:  checks.CarbonioCommandTimeout,
	Alone:    true,
	Optional: true,
	Targets:  localMTATargets(""),
	Observe:  observeLogWriter,
	Certain:  func(data stoppedLog) bool { return data.Cause != logCauseUnknown },
}

const stoppedLogLimit = "The check warns if the mail log lacks Postfix's latest lines, which only the journal or a change of " +
	"the queue can show. It does not warn if the syslog daemon sends them elsewhere, or if it is disabled and the journal has them."

// logWriting is the name in [mark.Attempts] for writing the mail log to a file.
const logWriting = "mail log"

// A logCause is why the mail log has stopped. Observations store the values.
type logCause string

const (
	logCauseNoDaemon   logCause = "no-daemon"
	logCauseStopped    logCause = "stopped"
	logCauseNoRule     logCause = "no-rule"
	logCauseFullDisk   logCause = "full-disk"
	logCauseDeleted    logCause = "deleted"
	logCauseUnwritable logCause = "unwritable"
	logCauseUnknown    logCause = "unknown"
)

// stoppedLog is the zero value if the log goes on, or if its lines are sent elsewhere on purpose.
type stoppedLog struct {
	Cause logCause `json:"cause,omitempty"`
	// Daemon is the syslog daemon's unit, without ".service".
	Daemon string `json:"daemon,omitempty"`
	Path   string `json:"path,omitempty"`
	// User is the name under which the daemon runs, and File is where Path leads. They are set for logCauseUnwritable.
	User string             `json:"user,omitempty"`
	File permissions.Target `json:"file,omitzero"`
	// HasFailed is set if the daemon's unit has failed.
	HasFailed bool `json:"has_failed,omitempty"`
	// LastLine is zero if the log has no recent Postfix line.
	LastLine time.Time `json:"last_line,omitzero"`
}

func observeLogWriter(ctx context.Context, host checks.Host, _ targetWithoutParams) (stoppedLog, error) {
	if host.Machine.UID() != 0 {
		return stoppedLog{}, fmt.Errorf("%w: only root can read the journal", fs.ErrPermission)
	}
	gap, err := maillog.FindGap(ctx, host)
	if err != nil || gap.LastActivity.IsZero() {
		return stoppedLog{}, err
	}

	if hasOwnLogSettings(ctx, host) {
		return stoppedLog{}, nil
	}

	daemon, err := findSyslogDaemon(ctx, host)
	if err != nil {
		return stoppedLog{}, err
	}
	log := stoppedLog{Daemon: daemon.name, Path: cmp.Or(daemon.rules.File, maillog.Path), LastLine: gap.LastLine.UTC()}
	if log.Cause = daemon.explain(ctx, host, gap, log.Path); log.Cause == "" {
		return stoppedLog{}, nil
	}
	log.HasFailed = daemon.unit.Active == "failed"
	if log.Cause == logCauseUnwritable {
		log.User = daemon.rules.User
		log.File = permissions.Observe(host.Files, log.Path)
	}
	return log, nil
}

// hasOwnLogSettings reports whether Postfix is told to log to a file of its own, or under another facility or name.
func hasOwnLogSettings(ctx context.Context, host checks.Host) bool {
	// After an error, the defaults apply.
	values, _ := carbonio.PostfixParameters(ctx, host, "maillog_file", "syslog_facility", "syslog_name")
	return values["maillog_file"] != "" || cmp.Or(values["syslog_facility"], "mail") != "mail" ||
		cmp.Or(values["syslog_name"], "postfix") != "postfix"
}

// syslogDaemon is the state of rsyslog or syslog-ng.
type syslogDaemon struct {
	name string
	// pid is zero if the daemon is not running, and unit is the zero value without systemd.
	pid   int
	unit  systemd.UnitDetails
	rules maillog.Rules
}

func findSyslogDaemon(ctx context.Context, host checks.Host) (syslogDaemon, error) {
	processes, err := host.Machine.Processes(ctx)
	findPID := func(name string) int {
		if i := slices.IndexFunc(processes, func(process checks.Process) bool { return process.Name == name }); i >= 0 {
			return processes[i].PID
		}
		return 0
	}

	daemon := syslogDaemon{name: "rsyslog", pid: findPID("rsyslogd"), rules: maillog.ReadRsyslogRules(host)}
	if hasOther, _ := host.Exists(maillog.SyslogNGPath); hasOther && daemon.pid == 0 {
		daemon = syslogDaemon{name: "syslog-ng", pid: findPID("syslog-ng"), rules: maillog.ReadSyslogNGRules(host)}
	}
	if units, err := systemd.ShowDetails(ctx, host, daemon.name+".service"); err == nil {
		daemon.unit = units[0]
	}
	return daemon, err
}

// explain returns why the daemon has not written the lines of the gap to a file, or "" if that is no fault.
func (d syslogDaemon) explain(ctx context.Context, host checks.Host, gap maillog.Gap, path string) logCause {
	isMissing := d.unit.Load == systemd.LoadStateNotFound
	isSwitchedOff := d.unit.File == "disabled" || strings.HasPrefix(d.unit.File, "masked") || isMissing && gap.LastLine.IsZero()
	isStarting := runstate.OfUnit(d.unit) == runstate.Starting || d.unit.For > 0 && d.unit.For < time.Since(gap.LastActivity)

	switch {
	case d.rules.SendsElsewhere, isStarting, d.pid == 0 && isSwitchedOff && gap.IsInJournal:
		return ""
	case d.pid == 0 && isMissing:
		return logCauseNoDaemon
	case d.pid == 0:
		return logCauseStopped
	case d.rules.File == "":
		return logCauseNoRule
	case maillog.IsDiskFull(ctx, host):
		return logCauseFullDisk
	case d.holdsDeletedFile(host, path):
		return logCauseDeleted
	case isClosedToUser(host, path, d.rules.User):
		return logCauseUnwritable
	case gap.HasOnlySessions && d.rules.MayFilter:
		return ""
	}
	return logCauseUnknown
}

// holdsDeletedFile reports whether the daemon has a file open that was deleted or replaced (proc_pid_fd(5)).
func (d syslogDaemon) holdsDeletedFile(host checks.Host, path string) bool {
	dir := fmt.Sprintf("proc/%d/fd", d.pid)
	descriptors, _ := fs.ReadDir(host.Files, dir)

	return slices.ContainsFunc(descriptors, func(descriptor fs.DirEntry) bool {
		target, _ := fs.ReadLink(host.Files, dir+"/"+descriptor.Name())
		return strings.HasPrefix(target, path) && strings.HasSuffix(target, " (deleted)")
	})
}

// isClosedToUser reports whether a file belongs to another user, and only that one may write to it.
func isClosedToUser(host checks.Host, path, user string) bool {
	account, isKnown := localuser.Find(host, user)
	info, err := fs.Lstat(host.Files, strings.TrimPrefix(path, "/"))
	if !isKnown || account.UID == "0" || err != nil || !info.Mode().IsRegular() {
		return false
	}

	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && strconv.Itoa(int(stat.Uid)) != account.UID && info.Mode()&0o022 == 0
}

// judgeLogWriters returns a warning for each MTA whose log has stopped. It leaves a failed rsyslog to the check on
// failed units.
func judgeLogWriters(scope checks.Scope, observations checks.Observations) []checks.Finding {
	var findings []checks.Finding
	for result := range logWriterProbe.Results(observations) {
		log, ok := result.Data()
		if !ok || log.Cause == "" || log.HasFailed && log.Daemon == "rsyslog" && scope.IsSelected("system.failed-units") {
			continue
		}

		mta := result.Target.Name
		reason, remedy := log.describeCause()
		finding := trafficCheck.Warn(result, checks.ServiceTarget("log", mta), "Postfix's log messages are not being written to %s %s", log.Path, reason).
			WithRemedy(remedy.OnNode(mta))
		finding = headline.Mark(finding, "the mail log is not being written", "the mail log is written again")
		finding.Marks.AddFailures(mark.Attempts{logWriting: result.At})
		if age := result.At.Sub(log.LastLine); !log.LastLine.IsZero() && age >= time.Minute {
			finding = finding.Got("no message from Postfix for %s", amount.Age(age))
		}
		if log.Cause == logCauseFullDisk {
			finding = finding.CausedBy(checks.FreeSpaceRef("/var/log"), checks.FreeSpaceRef("/var"), checks.FreeSpaceRef("/"))
			finding.MayBeConsequence = true
		}
		findings = append(findings, finding)
	}
	return findings
}

func (l stoppedLog) describeCause() (checks.Text, checks.Remedy) {
	restart := shell.Commandf("systemctl restart %s", l.Daemon)

	switch l.Cause {
	case logCauseNoDaemon:
		install := shell.PerOS(shell.Commandf("apt-get install rsyslog"), shell.Commandf("dnf install rsyslog"))
		return checks.Textf("because rsyslog is not installed"),
			checks.Fixf("Install rsyslog, and start it.").RunHere("%s && systemctl enable --now rsyslog", install)
	case logCauseStopped:
		return checks.Textf("because %s is not running", l.Daemon),
			checks.Fixf("Start %s.", l.Daemon).RunHere("systemctl start %s", l.Daemon)
	case logCauseNoRule:
		return checks.Textf("because rsyslog has no rule for them"),
			checks.Fixf("Add the line \"mail.* -%s\" to /etc/rsyslog.d/60-carbonio.conf, and restart rsyslog.", l.Path).RunHere("%s", restart)
	case logCauseFullDisk:
		return checks.Textf("because its disk is full"),
			checks.Fixf("Free space on the disk of /var/log, and restart %s.", l.Daemon).RunHere("%s", restart)
	case logCauseDeleted:
		return checks.Textf("because %s still writes to a deleted file", l.Daemon),
			checks.Fixf("Restart %s, so that it opens the file again.", l.Daemon).RunHere("%s", restart)
	case logCauseUnwritable:
		change := permissions.Change{Targets: []permissions.Target{l.File.Or(l.Path)}, Owner: l.User, Group: "adm"}
		remedy := permissions.Objection(change.Targets...)
		if remedy == nil {
			remedy = checks.Fixf("Give the file to %s, also in logrotate's rule for it, and restart %s.", l.User, l.Daemon).
				RunHere("%s", safecmd.Chain(change.Command(), restart))
		}
		return checks.Textf("because the user %s may not write to that file", l.User), remedy
	case logCauseUnknown:
	}
	return checks.Textf("although %s is running", l.Daemon),
		checks.Fixf("Fix the error that %s reports, if there is one, and restart it.", l.Daemon).
			InspectHere("journalctl -n 30 -u %s", l.Daemon).
			RunHere("%s", restart)
}
