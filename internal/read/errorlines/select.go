package errorlines

// This file chooses the lines that are most likely to give the reason for a failure.

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/read/journal"
	"carbonio-check/internal/secrets"
	"carbonio-check/internal/words/logline"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// maxCandidates limits the lines that are cleaned, because a log may repeat one error thousands of times.
const maxCandidates = 100

type severity int

const (
	severityNone     severity = iota // The line is information, a part of a stack trace, or about a client.
	severityUnmarked                 // Nothing shows what kind of line it is.
	severityError
	severityFatal
)

type rankedLine struct {
	text     string
	severity severity
}

// A level counts only at the start of a message, because a stranger may have supplied the rest.
// Write alternatives as ^(?:a|b). With ^a|^b, the regexp package tries every position of every line.
var (
	errorLevelPattern   = lazyregexp.New(`^(?:\w+: )?\[?(?i:error|err|severe)\b`)
	quietLevelPattern   = lazyregexp.New(`^(?:\w+: )?\[?(?i:trace|debug|info|note|notice|warn|warning)\b`)
	warningLevelPattern = lazyregexp.New(`^(?:\w+: )?\[?(?i:warn|warning)\b`)
	errorWordPattern    = lazyregexp.New(`(?i)error|exception|fail|cannot|can't|could not|couldn't|unable|denied|refus|` +
		`invalid|not found|no such|missing|bad |unknown|unrecognized|mismatch|corrupt|not permitted|already in use`)

	// detailPattern matches the lines in which PostgreSQL explains an error.
	detailPattern = lazyregexp.New(`^(?:DETAIL|HINT):`)
	framePattern  = lazyregexp.New(`^(?:at \S+\(|at \S+ \(|\.\.\. \d+ |File "|goroutine \d+ |/\S+\.go:\d+)`)

	// treePattern matches a branch of the tree of its components that Jetty prints after each start. The names in it
	// include those of error handlers and exceptions.
	treePattern = lazyregexp.New(`^[| ]*\+[=~?>:@-] `)
	// noisePattern matches the entries of a healthy program that look like errors. The mailbox's unit keeps it from writing
	// its statistics (carbonio-mailbox: carbonio-appserver.service). Kafka logs the request with which our own probe finds
	// a broker's ID.
	noisePattern = lazyregexp.New(`^(?:WARN +perf - Exception in stats thread|INFO .*Error processing describe configs request)`)

	// sessionPattern matches a line about one client's session: PostgreSQL's with a user or a statement, those with which
	// it turns a client away, nginx's about a TLS handshake, slapd's about an operation, and Consul's about a
	// request or a stray packet, such as those of our own probes.
	sessionPattern = lazyregexp.New(`^(?:\S*@\S* +[A-Z]+:  |(?:STATEMENT|QUERY|CONTEXT):|LOG: +(?:statement|execute|duration)|` +
		`FATAL: +(?:the database system is|terminating |\w+ authentication failed|no pg_hba|(?:role|database) "|unsupported frontend)|` +
		`\[crit\] SSL_(?:do_handshake|read|write|shutdown)|conn=\d+ |` +
		`\[ERROR\] agent[\w.]*: (?:Request error|memberlist: UDP packet too short|failed to read byte))`)
	epiloguePattern = lazyregexp.New(`^(?:Error: \S+/pg_ctl |pg_ctl: could not start server|Examine the log output|Traceback |` +
		`\[ERROR\] Aborting|fatal: (?:mail system startup failed|daemon initialization failure|Postfix integrity check failed))`)

	// systemdReasonPattern matches the messages in which systemd knows more than an exit status.
	systemdReasonPattern = lazyregexp.New(`code=(?:killed|dumped)|OOM killer|timed out|Watchdog timeout|Failed to (?:load|run|spawn|open) `)
)

// programLines returns the lines that the unit's own processes logged at or after since.
func programLines(entries []journal.Entry, since time.Time) []string {
	var lines []string
	for _, entry := range entries {
		if !entry.IsFromSystemd() && !entry.At.Before(since) {
			lines = append(lines, strings.Split(entry.Message(), "\n")...)
		}
	}
	return lines
}

// systemdReason returns systemd's message on why a run ended, if there is more to it than an exit status.
func systemdReason(run journal.Run) []rankedLine {
	for _, entry := range run.Entries {
		if entry.IsFromSystemd() && systemdReasonPattern.MatchString(entry.Message()) {
			return []rankedLine{{entry.Message(), severityFatal}}
		}
	}
	return nil
}

// rankLines returns the lines of one log with their severities. Some depend on the entry that the line continues.
func rankLines(lines []string) []rankedLine {
	var ranked []rankedLine
	entryLevel, isNoise := severityUnmarked, false
	for _, line := range lines {
		message := trimPrefixes(line)
		level := severityOf(message)

		switch {
		case startsEntry(message):
			entryLevel, isNoise = level, noisePattern.MatchString(message)
		case isNoise:
			level = severityNone
		case detailPattern.MatchString(message):
			level = entryLevel
		case logline.IsException(message):
			level = max(entryLevel, severityError)
		case level == severityUnmarked && entryLevel == severityNone:
			level = severityNone
		}

		if !isEpilogue(message) {
			ranked = append(ranked, rankedLine{line, level})
		}
	}
	return ranked
}

// isEpilogue reports whether a program only repeats in a line that it has failed.
func isEpilogue(message string) bool {
	return epiloguePattern.MatchString(message) || strings.HasSuffix(message, "still could not bind()")
}

// startsEntry reports whether a line has a level of its own, and so does not continue an earlier one.
func startsEntry(message string) bool {
	return logline.IsFatal(message) || errorLevelPattern.MatchString(message) ||
		quietLevelPattern.MatchString(message) || sessionPattern.MatchString(message) || strings.HasPrefix(message, "LOG:")
}

func severityOf(message string) severity {
	switch {
	case message == "", framePattern.MatchString(message), treePattern.MatchString(message), sessionPattern.MatchString(message):
		return severityNone
	case logline.IsFatal(message):
		return severityFatal
	case errorLevelPattern.MatchString(message):
		return severityError
	case quietLevelPattern.MatchString(message):
		return severityNone
	case errorWordPattern.MatchString(message):
		return severityError
	case strings.HasPrefix(message, "LOG:"): // PostgreSQL logs some errors of its start at this level.
		return severityNone
	}
	return severityUnmarked
}

// pickMostSevere returns up to maxLines different lines, cleaned and in their order. It prefers severe lines, and then
// later ones. It takes unmarked lines only if there is no error.
func pickMostSevere(ctx context.Context, host checks.Host, lines []rankedLine, minSeverity severity) Lines {
	var candidates []int
	for i, line := range slices.Backward(lines) {
		if line.severity >= minSeverity {
			candidates = append(candidates, i)
		}
	}
	if len(candidates) == 0 {
		return nil
	}
	slices.SortStableFunc(candidates, func(a, b int) int { return cmp.Compare(lines[b].severity, lines[a].severity) })
	hasError := lines[candidates[0]].severity > severityUnmarked

	own := ownAddresses(host)
	positions := map[string]int{}
	for _, i := range candidates[:min(len(candidates), maxCandidates)] {
		if len(positions) == maxLines || hasError && lines[i].severity == severityUnmarked {
			break
		}

		text := clean(secrets.RedactLogLine(ctx, lines[i].text), own)
		if _, isPicked := positions[text]; !isPicked && text != "" {
			positions[text] = i
		}
	}
	return slices.SortedFunc(maps.Keys(positions), func(a, b string) int { return cmp.Compare(positions[a], positions[b]) })
}

// ownAddresses returns the addresses of the local interfaces.
func ownAddresses(host checks.Host) []netip.Addr {
	interfaces, _ := host.Machine.Interfaces() // Without them, more addresses are hidden.

	var addresses []netip.Addr
	for _, link := range interfaces {
		addresses = append(addresses, xslices.Map(link.Addresses, netip.Prefix.Addr)...)
	}
	return addresses
}
