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
	"carbonio-check/internal/logtail"
	"carbonio-check/internal/xslices"
)

const (
	maxLogTailBytes = 2 << 20
	maxJournalLines = "5000"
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
		if source.Unit != "" && !hasSignatures && !hasUnitFile(host, source.Unit) {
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

	since := time.Now().Add(-time.Hour)

	var text string
	var err error
	if source.Unit != "" {
		text, err = readRecentJournal(ctx, host, source.Unit)
	} else {
		var modified time.Time
		text, modified, err = readLogFile(ctx, host, source.File)
		text = keepRecentLines(text, source, modified, since)
	}
	if err != nil {
		return nil, err
	}
	return append(findLogSignatures(text, source), findExhaustedResources(text, source)...), nil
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

// readRecentJournal returns the last hour of a unit's journal, up to maxJournalLines.
func readRecentJournal(ctx context.Context, host checks.Host, unit string) (string, error) {
	if host.Machine.UID() != 0 {
		return "", fmt.Errorf("%w: only root can read the journal of %s", fs.ErrPermission, unit)
	}
	return host.Run(ctx, "journalctl",
		"-u", unit, "--since", "-1h", "-n", maxJournalLines, "-o", "short-iso", "-q", "--no-pager")
}

// readLogFile returns the last maxLogTailBytes of a file, and when the file was modified.
// For a directory it reads the newest file.
func readLogFile(ctx context.Context, host checks.Host, name string) (string, time.Time, error) {
	name = strings.TrimPrefix(name, "/")
	if info, err := fs.Stat(host.Files, name); err == nil && info.IsDir() {
		entries, err := fs.ReadDir(host.Files, name)
		if err != nil || len(entries) == 0 {
			return "", time.Time{}, err
		}
		return readLogFile(ctx, host, path.Join(name, findNewestFile(entries)))
	}

	tail, err := logtail.Open(ctx, host.Files, name, maxLogTailBytes)
	if err != nil {
		return "", time.Time{}, err
	}
	defer tail.Close()

	text, err := tail.Text()
	return text, tail.Modified, err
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
	// Consul puts an error in quotes, and escapes the quotes inside it.
	lines := strings.SplitAfter(strings.ReplaceAll(text, `\"`, `"`), "\n")

	matches := []logSignatureMatch{}
	for _, signature := range logSignatures {
		if signature.log != source {
			continue
		}

		match := logSignatureMatch{Pattern: signature.pattern}
		for i, line := range lines {
			if signature.matches(line) {
				match.Count++
				match.LastLine = line
				lines[i] = "" // Blank the line, so that it counts only for the first fault pattern that it matches.
			}
		}

		if match.Count > 0 {
			match.LastLine = peer.HTTPResponse{Body: []byte(match.LastLine)}.ErrorText()
			matches = append(matches, match)
		}
	}
	return matches
}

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

// dropLinesBefore returns a log from its first line that was written at or after since, or "" if there is none.
func dropLinesBefore(text string, modified, since time.Time) string {
	var stamps []logtail.Stamp
	var starts []int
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
		return ""
	}

	clock := logtail.Clock{LastLine: stamps[len(stamps)-1], Modified: modified, Local: time.Local}
	times := clock.Date(stamps)
	if times[len(times)-1].IsZero() {
		return text // The zone is unknown, so any line may be recent.
	}

	first := slices.IndexFunc(times, func(at time.Time) bool { return !at.Before(since) })
	if first < 0 {
		return ""
	}
	return text[starts[first]:]
}
