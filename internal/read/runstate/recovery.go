package runstate

import (
	"context"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/logtail"
	"carbonio-check/internal/x/lazyregexp"
)

// This file recognizes MariaDB's crash recovery, which a restart would only begin anew. The wording is that of
// log0recv.cc and mysqld.cc in MariaDB.

const (
	// recoveryLogPeriod is how recently a recovery must have logged anything. It reports its progress every 15 seconds.
	recoveryLogPeriod   = 10 * time.Minute
	maxRecoveryLogBytes = 256 << 10
)

var (
	recoveryPattern = lazyregexp.New(`^[\d :-]+\[Note\] (?:InnoDB: )?` +
		`(?:Starting (?:table )?crash recovery|To recover:|Read redo log up to|Starting (?:a|final) batch|Recovering after a crash)`)
	readyPattern = lazyregexp.New(`^[\d :-]+\[Note\] \S+ ready for connections`)
	deathPattern = lazyregexp.New(`^[\d :-]+\[ERROR\] (?:Aborting|\S+ got signal)`)
)

// IsMariaDBRecovering reports whether the mailbox's database is running, but still repairs its files after a crash.
func IsMariaDBRecovering(ctx context.Context, host checks.Host) bool {
	query := logtail.Query{Path: programs.MariaDBLog, Now: time.Now(), Period: recoveryLogPeriod, MaxBytes: maxRecoveryLogBytes}
	log, err := logtail.ReadText(ctx, host.Files, query)
	if err != nil || time.Since(log.Modified) > recoveryLogPeriod || !endsInRecovery(log.Content) {
		return false
	}
	return HasProcess(ctx, host, programs.MariaDB)
}

// endsInRecovery reports whether a log ends during a recovery. One that has died before is likely to die again, and
// mysqld_safe repeats it for ever.
func endsInRecovery(log string) bool {
	var isRecovering, hasDiedRecovering bool
	for line := range strings.Lines(log) {
		switch {
		case recoveryPattern.MatchString(line):
			isRecovering = true
		case EndsMariaDBStart(line):
			isRecovering, hasDiedRecovering = false, false
		case deathPattern.MatchString(line):
			hasDiedRecovering = isRecovering
		}
	}
	return isRecovering && !hasDiedRecovering
}

// EndsMariaDBStart reports whether a line of MariaDB's log shows that it has got past the errors of its start.
func EndsMariaDBStart(line string) bool { return readyPattern.MatchString(line) }

// HasProcess reports whether a process with one of the program's names is running.
func HasProcess(ctx context.Context, host checks.Host, program *programs.Program) bool {
	processes, _ := host.Machine.Processes(ctx) // Without the list, no process is known.
	return slices.ContainsFunc(processes, func(process checks.Process) bool { return slices.Contains(program.Processes, process.Name) })
}
