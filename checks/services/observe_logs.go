package services

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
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
	// File may be a directory, in which case its newest log is read.
	File string `json:"file,omitempty"`
}

// logSignatureMatch records how often the pattern of a known fault occurs in a log.
// If a service has run out of a resource, Pattern is the resource, and LastLine holds only the shape of the error.
type logSignatureMatch struct {
	Pattern  string `json:"pattern"`
	Count    int    `json:"count"`
	LastLine string `json:"last"`
	// LaterStarts and LaterFailures count the runs of a unit that began after the last matching line of its journal.
	LaterStarts   int `json:"later_starts,omitempty"`
	LaterFailures int `json:"later_failures,omitempty"`
	// ClosedDir is where the directory of the fault leads, if it has one.
	ClosedDir permissions.Target `json:"closed_dir,omitzero"`
	// Covered is the period that was read, if the last hour was too long to read. It is set only on a last element
	// without a pattern, because the probe's data is stored as a list.
	Covered *time.Duration `json:"covered,omitempty"`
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
		if components, ok := componentsByJournal[source.Unit]; ok && !scope.Node(self).Has(components...) {
			continue
		}
		hasSignatures := slices.ContainsFunc(logSignatures, func(s logSignature) bool { return s.log == source })
		if source.Unit != "" && !hasSignatures && lacksUnitFile(host, source.Unit) {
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
		if signature, _ := findSignature(source, matches[i].Pattern); signature.closedDir != "" {
			matches[i].ClosedDir = permissions.Observe(host.Files, signature.closedDir)
		}
	}

	matches = append(matches, findExhaustedResources(log.text, source)...)
	if log.isCut {
		matches = append(matches, logSignatureMatch{Covered: &log.covered})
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
	isCut   bool
	covered time.Duration
}

// readRecentFile returns the last hour of a log file, up to maxLogTailBytes.
func readRecentFile(ctx context.Context, host checks.Host, source logSource) (recentLog, error) {
	file, err := readLogFile(ctx, host, source.File)
	if err != nil {
		return recentLog{}, err
	}

	now := time.Now()
	log := recentLog{text: keepRecentLines(file.text, source, file.modified, now.Add(-time.Hour))}
	if !file.isCut {
		return log, nil
	}

	if times, _ := dateLines(file.text, file.modified); len(times) > 0 && now.Sub(times[0]) < time.Hour {
		log.isCut = true
		log.covered = max(0, now.Sub(times[0]))
	}
	return log, nil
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

// A logFile is the end of a log file.
type logFile struct {
	text     string
	modified time.Time
	isCut    bool
}

// readLogFile returns the last maxLogTailBytes of a file. For a directory it reads the newest file.
func readLogFile(ctx context.Context, host checks.Host, name string) (logFile, error) {
	name = strings.TrimPrefix(name, "/")
	if info, err := fs.Stat(host.Files, name); err == nil && info.IsDir() {
		entries, err := fs.ReadDir(host.Files, name)
		if err != nil || len(entries) == 0 {
			return logFile{}, err
		}
		return readLogFile(ctx, host, path.Join(name, findNewestFile(entries)))
	}

	tail, err := logtail.Open(ctx, host.Files, name, maxLogTailBytes)
	if err != nil {
		return logFile{}, err
	}
	defer tail.Close()

	text, err := tail.Text()
	return logFile{text: text, modified: tail.Modified, isCut: tail.IsCut}, err
}

// findNewestFile returns the name of the entry that was modified last. Among equals, the last one wins.
// The name alone does not tell, because PostgreSQL on RHEL names its logs after the day of the week.
func findNewestFile(entries []fs.DirEntry) string {
	newestName := entries[0].Name()
	var newestTime time.Time
	for _, entry := range entries {
		info, err := entry.Info()
		if err == nil && !info.ModTime().Before(newestTime) {
			newestName, newestTime = entry.Name(), info.ModTime()
		}
	}
	return newestName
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

// keepRecentLines returns the part of a log file that was written at or after since.
func keepRecentLines(text string, source logSource, modified, since time.Time) string {
	switch {
	case source.File == pendingSetupsLogDir:
		return text // The last run counts, however long ago it was.
	case source.File != mailboxOutputPath:
		return dropLinesBefore(text, modified, since)
	case modified.Before(since):
		return ""
	}
	return text
}

// dateLines returns the time of each line that has one, and the offset at which that line starts.
// The times are zero if the log's zone is unknown.
func dateLines(text string, modified time.Time) (times []time.Time, starts []int) {
	var stamps []logtail.Stamp
	start := 0
	for line := range strings.Lines(text) {
		timestamp := strings.ReplaceAll(line[:min(len(line), len(logTimeLayout))], "/", "-") // nginx uses slashes.
		if wall, err := time.Parse(logTimeLayout, timestamp); err == nil {
			stamps = append(stamps, logtail.Stamp{Time: wall})
			starts = append(starts, start)
		}
		start += len(line)
	}
	if len(stamps) == 0 {
		return nil, nil
	}

	clock := logtail.Clock{LastLine: stamps[len(stamps)-1], Modified: modified, Local: time.Local}
	return clock.Date(stamps), starts
}

// dropLinesBefore returns a log from its first line that was written at or after since, or "" if there is none.
func dropLinesBefore(text string, modified, since time.Time) string {
	times, starts := dateLines(text, modified)
	if len(times) == 0 {
		return ""
	}
	if times[len(times)-1].IsZero() {
		return text // The zone is unknown, so any line may be recent.
	}

	first := slices.IndexFunc(times, func(at time.Time) bool { return !at.Before(since) })
	if first < 0 {
		return ""
	}
	return text[starts[first]:]
}
