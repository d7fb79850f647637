package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

const (
	maxLogTailBytes = 512 << 10
	maxJournalLines = "5000"
	// logTimeLayout is the timestamp that starts a line in the logs of the mailbox and of PostgreSQL, in the system's
	// time zone.
	logTimeLayout = "2006-01-02 15:04:05"
)

// logSource is the journal of a systemd unit, or a log file.
type logSource struct {
	Unit string `json:"unit,omitempty"`
	// File may be a directory, in which case its newest log is read.
	File string `json:"file,omitempty"`
}

// logSignatureMatch records how often the pattern of a known fault occurs in a log.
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
	return sources
}

// logTargets returns the logs to search for known fault messages.
// It omits missing files, and the journals of components that the node does not have.
func logTargets(scope checks.Scope, host checks.Host) ([]checks.Target[logSource], error) {
	self := scope.Self().Node

	var targets []checks.Target[logSource]
	for _, source := range distinctLogSources() {
		if components, ok := componentsByJournal[source.Unit]; ok && !scope.Node(self).Has(components...) {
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

// observeLog returns the known fault messages that occur in the last hour of a journal, or in the end of a log file.
func observeLog(ctx context.Context, host checks.Host, target checks.Target[logSource]) ([]logSignatureMatch, error) {
	source := target.Ask

	var text string
	var err error
	if source.Unit != "" {
		text, err = readRecentJournal(ctx, host, source.Unit)
	} else {
		text, err = readLogTail(host, source.File)
	}
	if err != nil {
		return nil, err
	}
	return findLogSignatures(text, source, time.Now().Add(-time.Hour)), nil
}

// readRecentJournal returns the last hour of a unit's journal, up to maxJournalLines.
func readRecentJournal(ctx context.Context, host checks.Host, unit string) (string, error) {
	if host.Machine.UID() != 0 {
		return "", fmt.Errorf("%w: only root can read the journal of %s", fs.ErrPermission, unit)
	}
	return host.Run(ctx, "journalctl",
		"-u", unit, "--since", "-1h", "-n", maxJournalLines, "-o", "short-iso", "-q", "--no-pager")
}

// readLogTail returns the last maxLogTailBytes of a file. For a directory it reads the newest file.
func readLogTail(host checks.Host, name string) (string, error) {
	name = strings.TrimPrefix(name, "/")
	info, err := fs.Stat(host.Files, name)
	if err != nil {
		return "", err
	}

	if info.IsDir() {
		entries, err := fs.ReadDir(host.Files, name)
		if err != nil || len(entries) == 0 {
			return "", err
		}
		return readLogTail(host, path.Join("/", name, findNewestFile(entries)))
	}
	if !info.Mode().IsRegular() {
		return "", fmt.Errorf("/%s is not a regular file", name)
	}

	file, err := host.Files.Open(name)
	if err != nil {
		return "", err
	}
	defer file.Close()

	if info.Size() > maxLogTailBytes {
		seeker, ok := file.(io.Seeker)
		if !ok {
			return "", errors.New("only its beginning can be read")
		}
		if _, err := seeker.Seek(-maxLogTailBytes, io.SeekEnd); err != nil {
			return "", err
		}
	}

	tail, err := io.ReadAll(io.LimitReader(file, maxLogTailBytes))
	return string(tail), err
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
// In a file with timestamps, it ignores the lines that were logged before the time since.
func findLogSignatures(text string, source logSource, since time.Time) []logSignatureMatch {
	if source.File != "" && source.File != pendingSetupsLogDir {
		text = dropLinesBefore(text, since)
	}

	// Consul puts an error in quotes, and escapes the quotes inside it.
	lines := strings.SplitAfter(strings.ReplaceAll(text, `\"`, `"`), "\n")

	matches := []logSignatureMatch{}
	for _, signature := range logSignatures {
		if signature.log != source {
			continue
		}

		match := logSignatureMatch{Pattern: signature.pattern}
		for i, line := range lines {
			if strings.Contains(line, signature.pattern) {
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

// dropLinesBefore returns a log from its first line with a timestamp at or after since, or "" if there is none.
func dropLinesBefore(text string, since time.Time) string {
	for line := range strings.Lines(text) {
		timestamp := line[:min(len(line), len(logTimeLayout))]
		loggedAt, err := time.ParseInLocation(logTimeLayout, timestamp, time.Local)
		if err == nil && !loggedAt.Before(since) {
			return text[strings.Index(text, line):]
		}
	}
	return ""
}
