// Package errorlines finds the lines in which a program has logged why it failed, whatever their wording.
//
// Logs also hold the data of users and strangers. So only the lines of a start, fatal lines, the last output of a JVM and the
// errors of servers that no user talks to are taken (select.go, repeated.go). They are returned without SQL, requests, mail
// addresses and the addresses of clients (clean.go). They have no times and process IDs either, so that programs that fail
// for the same reason have equal lines.
package errorlines

import (
	"context"
	"path"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/journal"
	"carbonio-check/internal/read/logtail"
	"carbonio-check/internal/words/logline"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// JSONKey is the key under which every probe stores [Lines], so that a pseudonymised run can leave them out.
const JSONKey = "error_lines"

const (
	maxLines          = 3
	maxJournalEntries = 1000

	// maxStartDuration is how long a unit may have been active for all its errors to count as errors of its start.
	// systemd calls many units active before their programs have read their configuration.
	maxStartDuration = 2 * time.Minute
	// lastWordsPeriod is how long before the end of a longer run a fatal line may be the reason for that end.
	lastWordsPeriod = time.Minute
)

// Lines are the last errors of a program, from the oldest to the newest.
type Lines []string

// Shown returns the lines for [checks.Finding.ErrorLines]. It omits those that pseudonymisation has emptied.
func (l Lines) Shown() []string {
	return xslices.Filter(l, func(line string) bool { return line != "" })
}

// BusyPorts returns the TCP ports that the lines report as already in use.
func (l Lines) BusyPorts() []int {
	var ports []int
	for _, line := range l {
		if !strings.Contains(strings.ToLower(line), "already in use") {
			continue
		}
		for _, match := range portPattern.FindAllStringSubmatch(line, -1) {
			port, _ := strconv.Atoi(match[1])
			ports = append(ports, port)
		}
	}
	return xslices.SortedUnique(ports)
}

var portPattern = lazyregexp.New(`(?::|\b[Pp]ort )(\d{2,5})\b`)

// DeniedFile reports whether the program was denied access to a file, and returns its path if a line has that.
func (l Lines) DeniedFile() (file string, isDenied bool) {
	for _, line := range l {
		if !denialPattern.MatchString(line) || otherDenialPattern.MatchString(line) {
			continue
		}
		if match := filePattern.FindStringSubmatch(line); match != nil {
			return path.Clean(match[1]), true
		}
		isDenied = true
	}
	return "", isDenied
}

var (
	// denialPattern matches EACCES in the words of C and Go, Java, Erlang and InnoDB.
	denialPattern = lazyregexp.New(`(?i)permission denied|AccessDeniedException|\beacces\b|error number 13\b|must be writable`)
	// otherDenialPattern matches the denial of a port, and that by Consul's ACLs.
	otherDenialPattern = lazyregexp.New(`(?i)\b(?:bind|listen)\b|\b403\b|lacks permission|rpc error`)
	filePattern        = lazyregexp.New(`(?:^|[\s"'(=])(/[\w.=/-]*\w)`)
)

// A Source names the logs of a program. The lines only explain other findings, so a log that cannot be read counts as
// empty.
type Source struct {
	// Unit is the systemd unit, or "" if the program has none.
	Unit  string
	Files []programs.Log
}

// SourceOf returns the logs of one of Carbonio's programs.
func SourceOf(program *programs.Program) Source {
	return Source{Unit: program.Unit, Files: program.Logs}
}

// OfFailedRun reports whether the latest run of a unit that has ended was a failure, and returns that run's errors.
func OfFailedRun(ctx context.Context, host checks.Host, source Source) (_ Lines, hasFailed bool) {
	run := LastEndedRun(ctx, host, source.Unit)
	if !run.HasFailed {
		return nil, false
	}
	return OfRun(ctx, host, source, run), true
}

// LastEndedRun returns the latest run of a unit that has ended, or the zero value if there is none.
func LastEndedRun(ctx context.Context, host checks.Host, unit string) journal.Run {
	excerpt, _ := journal.Read(ctx, host, journal.Query{Unit: unit, Period: SinceBoot(host), MaxEntries: maxJournalEntries})
	ended := xslices.Filter(excerpt.Runs(), func(run journal.Run) bool { return !run.Ended.IsZero() })
	if len(ended) == 0 {
		return journal.Run{}
	}
	return ended[len(ended)-1]
}

// OfRun returns the errors of a run that has failed.
func OfRun(ctx context.Context, host checks.Host, source Source, run journal.Run) Lines {
	since, minSeverity := run.Began, severityUnmarked
	if run.Began.IsZero() || run.Uptime() > maxStartDuration {
		since, minSeverity = run.Ended.Add(-lastWordsPeriod), severityFatal
	}

	lines := rankLines(programLines(run.Entries, since))
	for _, file := range source.Files {
		lines = append(lines, rankLines(readLines(ctx, host, file, since))...)
	}
	return pickMostSevere(ctx, host, append(lines, systemdReason(run)...), minSeverity)
}

// SinceBoot returns the period in which a unit's runs count, or 0 if it is unknown. "journalctl -b" is no substitute,
// because in a container a sandboxed unit sees the host's boot ID, and so finds no entry.
func SinceBoot(host checks.Host) time.Duration { return systemd.Uptime(host).Round(time.Second) }

// RecentFatal returns the fatal lines that a program has logged in the given period. It serves for a program that is
// running but does not work, and for one whose runs systemd does not know.
func RecentFatal(ctx context.Context, host checks.Host, source Source, period time.Duration) Lines {
	return recent(ctx, host, source, period, severityFatal)
}

// LastError is like RecentFatal, but returns the last error of any level. It is only for a program whose errors do not quote
// what users send, such as slapd, Kafka or Consul.
func LastError(ctx context.Context, host checks.Host, source Source, period time.Duration) Lines {
	lines := recent(ctx, host, source, period, severityError)
	return lines[max(0, len(lines)-1):]
}

func recent(ctx context.Context, host checks.Host, source Source, period time.Duration, minSeverity severity) Lines {
	run, since := latestRun(ctx, host, source.Unit, period)

	lines := rankLines(programLines(run.Entries, time.Time{}))
	for _, file := range source.Files {
		lines = append(lines, rankLines(readLines(ctx, host, file, since))...)
	}
	return pickMostSevere(ctx, host, lines, minSeverity)
}

// latestRun returns the part of a unit's latest run that lies in the period, and when that part begins.
func latestRun(ctx context.Context, host checks.Host, unit string, period time.Duration) (run journal.Run, since time.Time) {
	since = time.Now().Add(-period)
	if unit == "" {
		return run, since
	}

	excerpt, _ := journal.Read(ctx, host, journal.Query{Unit: unit, Period: period, MaxEntries: maxJournalEntries})
	if runs := excerpt.Runs(); len(runs) > 0 {
		run = runs[len(runs)-1]
	}
	if run.Began.After(since) {
		since = run.Began
	}
	return run, since
}

// Matching returns the last lines of a file that match a pattern, and were written at or after since.
// It serves for a program that runs, and fails the attempts of its users.
func Matching(ctx context.Context, host checks.Host, file programs.Log, since time.Time, pattern *lazyregexp.Regexp) Lines {
	var matching []string
	for _, line := range rankLines(readLines(ctx, host, file, since.Add(-time.Second))) { // Some logs count in seconds.
		isRoutine := line.severity == severityNone && logline.IsException(line.text)
		if !isRoutine && pattern.MatchString(line.text) {
			matching = append(matching, line.text)
		}
	}
	return Last(ctx, host, matching)
}

// EndOfOutput returns the last lines that a JVM has printed, whatever their wording, and when it did. The frames of a stack
// trace are left out, so that they do not displace its exception.
func EndOfOutput(ctx context.Context, host checks.Host, file string) (Lines, time.Time) {
	output, _ := logtail.ReadText(ctx, host.Files, logtail.Query{Path: file, Now: time.Now(), MaxBytes: maxFileBytes})
	lines := xslices.Filter(strings.Split(output.Content, "\n"), func(line string) bool {
		line = strings.TrimSpace(line)
		return line != "" && !framePattern.MatchString(line)
	})
	return Last(ctx, host, lines), output.Modified
}

// Last returns the last of the lines that the caller has found to be errors.
func Last(ctx context.Context, host checks.Host, lines []string) Lines {
	ranked := xslices.Map(lines, func(line string) rankedLine { return rankedLine{line, severityError} })
	return pickMostSevere(ctx, host, ranked, severityError)
}
