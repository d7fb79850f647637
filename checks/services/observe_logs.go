package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/read/journal"
	"carbonio-check/internal/read/logtail"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/internal/secrets"
	"carbonio-check/internal/x/xslices"
)

const (
	maxLogTailBytes   = 2 << 20
	maxJournalEntries = 5000
	// logTimeLayout is the timestamp that starts a line in the logs of the mailbox and the databases. Its zone is
	// the one that the service started with, or is configured for.
	logTimeLayout = "2006-01-02 15:04:05"
)

// logSource is the journal of a systemd unit, or a log file.
type logSource struct {
	Unit string `json:"unit,omitempty"`
	// File may be a directory, whose files are then the parts of one log.
	File string `json:"file,omitempty"`
}

// logSignatureMatch records how often the pattern of a known fault occurs in a log.
// If a service has run out of a resource, Pattern is the resource, and LastLine holds only the shape of the error.
type logSignatureMatch struct {
	Pattern  string `json:"pattern"`
	Count    int    `json:"count"`
	LastLine string `json:"last"`
	// ErrorLines replace LastLine for the [repeatedErrorsPattern].
	ErrorLines errorlines.Lines `json:"error_lines,omitempty"`
	// LaterStarts and LaterFailures count the runs of a unit that began after the last matching line of its journal.
	LaterStarts   int `json:"later_starts,omitempty"`
	LaterFailures int `json:"later_failures,omitempty"`
	// ClosedDir is where the directory of the fault leads, if it has one.
	ClosedDir permissions.Target `json:"closed_dir,omitzero"`
	// DataDir is Patroni's data directory, if the fault lies there and its path is known.
	DataDir string `json:",omitempty"`
	// Covered is the period that was read, if the last hour was too long to read. It is set only on a last element
	// without a pattern, because the probe's data is stored as a list.
	Covered *time.Duration `json:"covered,omitempty"`
	// Omission is set beside Covered if the period begins at a rotation.
	Omission logtail.Omission `json:",omitempty"`
}

// distinctLogSources returns every log that is searched for known fault messages, without duplicates.
func distinctLogSources() []logSource {
	var sources []logSource
	for _, signature := range logSignatures {
		if !slices.Contains(sources, signature.log) {
			sources = append(sources, signature.log)
		}
	}
	for _, log := range serviceLogs {
		if !slices.Contains(sources, log.source) {
			sources = append(sources, log.source)
		}
	}
	return sources
}

// logTargets returns the logs to search for known fault messages.
// It omits missing files, and the journals of components and services that the node does not have.
func logTargets(scope checks.Scope, host checks.Host) ([]checks.Target[logSource], error) {
	self := scope.Self().Node

	var targets []checks.Target[logSource]
	for _, source := range distinctLogSources() {
		components, hasComponents := componentsByJournal[source.Unit]
		if hasComponents && !scope.Node(self).Has(components...) {
			continue
		}
		hasSignatures := slices.ContainsFunc(logSignatures, func(s logSignature) bool { return s.log == source })
		if source.Unit != "" && !hasSignatures && !hasComponents && lacksUnitFile(host, source.Unit) {
			continue
		}
		if source.File != "" {
			if exists, err := host.Exists(source.File); !exists && err == nil {
				continue
			}
		}
		targets = append(targets,
			checks.Target[logSource]{Name: cmp.Or(source.File, source.Unit), Node: self, Ask: source})
	}
	return targets, nil
}

// observeLog returns the known fault messages that occur in the last hour of a log, and the resources that the service
// has run out of.
func observeLog(ctx context.Context, host checks.Host, target checks.Target[logSource]) ([]logSignatureMatch, error) {
	source := target.Ask

	var log recentLog
	var err error
	if source.Unit != "" {
		log, err = readRecentJournal(ctx, host, source.Unit)
	} else {
		log, err = readRecentFile(ctx, host, source)
	}
	if err != nil {
		return nil, err
	}

	matches := findLogSignatures(log.text, source)
	for i := range matches {
		matches[i].LastLine = shortenLogLine(ctx, matches[i].LastLine, source)
		matches[i].countLaterRuns(log.runs, source)
		switch signature, _ := findSignature(source, matches[i].Pattern); {
		case signature.closedDir != "":
			matches[i].ClosedDir = permissions.Observe(host.Files, signature.closedDir)
		case signature.hasForeignData:
			matches[i].DataDir = readPatroniDataDir(host)
		}
	}

	matches = append(matches, findExhaustedResources(log.text, source)...)
	if source.File == programs.MariaDBLog {
		matches = append(matches, findRepeatedErrors(ctx, host, log.text)...)
	}
	if log.isCut {
		matches = append(matches, logSignatureMatch{Covered: &log.covered, Omission: log.omission})
	}
	return matches, nil
}

// shortenLogLine returns a line as evidence, without secrets and without the time and process that the journal adds.
func shortenLogLine(ctx context.Context, line string, source logSource) string {
	if source.Unit != "" {
		line = line[len(journalPrefixPattern.FindString(line)):]
	}
	return peer.HTTPResponse{Body: []byte(secrets.RedactLogLine(ctx, line))}.ErrorText()
}

// countLaterRuns sets LaterStarts and LaterFailures.
func (m *logSignatureMatch) countLaterRuns(runs []journal.Run, source logSource) {
	signature, _ := findSignature(source, m.Pattern)
	isMatch := func(entry journal.Entry) bool { return signature.find(unescapeQuotes(entry.Text)) != "" }

	for _, run := range slices.Backward(runs) {
		if slices.ContainsFunc(run.Entries, isMatch) {
			return
		}

		// Patroni's unit is not observed, so only the journal shows that a start has got past the fault.
		if signature.stops == programs.Patroni.Unit && run.Ended.IsZero() && time.Since(run.Began) < patroniStartPeriod {
			continue
		}

		m.LaterStarts++
		if run.HasFailed {
			m.LaterFailures++
		}
	}
}

// A recentLog is the last hour of a log, or its newest part.
type recentLog struct {
	text string
	// runs is empty for a file.
	runs []journal.Run
	// isCut is set if the hour has more entries than were read. Those that were read span the period covered.
	isCut    bool
	covered  time.Duration
	omission logtail.Omission
}

// readRecentFile returns the last hour of a log, up to maxLogTailBytes.
func readRecentFile(ctx context.Context, host checks.Host, source logSource) (recentLog, error) {
	query := logtail.Query{Path: source.File, Now: time.Now(), Period: time.Hour, MaxBytes: maxLogTailBytes, CutStamp: cutLogStamp}
	if source.File == pendingSetupsLogDir || source.File == rhelPostgresLogDir {
		if entries, err := fs.ReadDir(host.Files, strings.TrimPrefix(source.File, "/")); len(entries) == 0 {
			return recentLog{}, err
		}
		query.Path += "/"
	}

	if source.File != pendingSetupsLogDir && source.File != programs.MailboxOutput {
		var text strings.Builder
		coverage, err := logtail.Read(ctx, host.Files, query, func(line logtail.Line) { text.WriteString(line.Text + "\n") })
		if !errors.Is(err, logtail.ErrUnknownZone) {
			covered := max(0, query.Now.Sub(coverage.Start))
			return recentLog{text: text.String(), isCut: coverage.IsCut, covered: covered, omission: coverage.Omission}, err
		}
	}

	// The lines have no usable times, so any of them may be recent. The last setup counts, however long ago it was.
	query.Period = 0
	text, err := logtail.ReadText(ctx, host.Files, query)
	if source.File != pendingSetupsLogDir && query.Now.Sub(text.Modified) > time.Hour {
		return recentLog{}, err
	}
	return recentLog{text: text.Content}, err
}

// cutLogStamp cuts the time from a line. nginx writes it with slashes.
func cutLogStamp(line string, _ time.Time) (stamp logtail.Stamp, rest string, ok bool) {
	width := min(len(line), len(logTimeLayout))
	wall, err := time.Parse(logTimeLayout, strings.ReplaceAll(line[:width], "/", "-"))
	return logtail.Stamp{Time: wall}, line[width:], err == nil
}

// findExhaustedResources returns how often a service has logged that it ran out of each resource.
func findExhaustedResources(text string, source logSource) []logSignatureMatch {
	log, isKnown := findServiceLog(source)
	if !isKnown {
		return nil
	}

	errs := log.findErrors(text)
	var matches []logSignatureMatch
	for _, kind := range []resource{heapResource, diskSpaceResource, openFilesResource} {
		if found := xslices.Filter(errs, func(err logError) bool { return err.exhausted == kind }); len(found) > 0 {
			last := found[len(found)-1]
			matches = append(matches, logSignatureMatch{Pattern: string(kind), Count: len(found), LastLine: last.String()})
		}
	}
	return matches
}

// readRecentJournal returns the last hour of a unit's journal, up to maxJournalEntries.
func readRecentJournal(ctx context.Context, host checks.Host, unit string) (recentLog, error) {
	if host.Machine.UID() != 0 {
		return recentLog{}, fmt.Errorf("%w: only root can read the journal of %s", fs.ErrPermission, unit)
	}

	excerpt, err := journal.Read(ctx, host, journal.Query{Unit: unit, Period: time.Hour, MaxEntries: maxJournalEntries})
	return recentLog{text: excerpt.Text(), runs: excerpt.Runs(), isCut: excerpt.IsCut, covered: excerpt.Covered(time.Now())}, err
}

// findLogSignatures returns the known fault messages of the given log that occur in text.
func findLogSignatures(text string, source logSource) []logSignatureMatch {
	lines := strings.SplitAfter(unescapeQuotes(text), "\n")

	matches := []logSignatureMatch{}
	for _, signature := range logSignatures {
		if signature.log != source {
			continue
		}

		match := logSignatureMatch{Pattern: signature.pattern}
		for i, line := range lines {
			if found := signature.find(line); found != "" {
				match.Count++
				match.LastLine = found
				lines[i] = "" // Blank the line, so that it counts only for the first fault pattern that it matches.
			}
		}

		if match.Count > 0 {
			matches = append(matches, match)
		}
	}
	return matches
}

// unescapeQuotes restores the quotes inside an error, which Consul escapes because it puts the error in quotes.
func unescapeQuotes(text string) string { return strings.ReplaceAll(text, `\"`, `"`) }
