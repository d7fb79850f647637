package maillog

// This file decides which host names in the mail log stand for this host.
//
// A syslog daemon keeps the host name that it started with, so another name may be an old one of ours. But a central
// log host also has the lines of other MTAs.

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/read/logtail"
	"carbonio-check/platform"
)

const syslogPort = 514

// nameSpan is the part of the log in which Postfix lines have one host name.
type nameSpan struct {
	name                string
	firstLine, lastLine int
	// queueManagerPID is the process ID in the last line of qmgr, which runs as long as Postfix does.
	queueManagerPID string
}

// findOwnNames returns the host names, without their domains, under which this host's Postfix appears in the log.
// Another name counts if its lines have the process ID of the running queue manager. It also counts if it ends before
// the current name starts, and this host does not listen for syslog.
func findOwnNames(ctx context.Context, host checks.Host, log *logtail.Log) ([]string, error) {
	hostname, err := host.Machine.Hostname()
	if err != nil {
		return nil, err
	}
	current := shortHostName(hostname)
	names := []string{current}

	spans, err := findNameSpans(ctx, log)
	if err != nil || !slices.ContainsFunc(spans, func(span nameSpan) bool { return span.name != current }) {
		return names, err
	}

	wasRenamed := isSuccessionUpTo(current, spans) && !mayReceiveSyslog(ctx, host)
	processes, _ := host.Machine.Processes(ctx) // Without the list, no name is recognized by its process.

	var own nameSpan
	if i := slices.IndexFunc(spans, func(span nameSpan) bool { return span.name == current }); i >= 0 {
		own = spans[i]
	}
	for _, span := range spans {
		overlapsOwn := span.firstLine <= own.lastLine && own.firstLine <= span.lastLine
		if !overlapsOwn && (wasRenamed || span.hasQueueManagerAmong(processes)) {
			names = append(names, span.name)
		}
	}
	return names, nil
}

// findNameSpans returns a span for each host name, in the order of their first lines.
func findNameSpans(ctx context.Context, log *logtail.Log) ([]nameSpan, error) {
	spansByName := map[string]nameSpan{}
	lineNumber := 0

	err := log.ScanUndated(ctx, func(rest string) {
		lineNumber++
		line := parseLine(time.Time{}, rest)
		if !line.IsFromPostfix() {
			return
		}

		name := shortHostName(line.host)
		span, isKnown := spansByName[name]
		if !isKnown {
			span = nameSpan{name: strings.Clone(name), firstLine: lineNumber}
		}
		span.lastLine = lineNumber
		if strings.HasSuffix(line.Program, "/qmgr") {
			span.queueManagerPID = line.PID
		}
		spansByName[span.name] = span
	})
	return slices.SortedFunc(maps.Values(spansByName), func(a, b nameSpan) int { return a.firstLine - b.firstLine }), err
}

// isSuccessionUpTo reports whether each name ends before the next one starts, and none follows the current name.
func isSuccessionUpTo(current string, spans []nameSpan) bool {
	for i := range len(spans) - 1 {
		if spans[i].name == current || spans[i].lastLine > spans[i+1].firstLine {
			return false
		}
	}
	return true
}

func (s nameSpan) hasQueueManagerAmong(processes []checks.Process) bool {
	return slices.ContainsFunc(processes, func(process checks.Process) bool {
		return process.Name == "qmgr" && strconv.Itoa(process.PID) == s.queueManagerPID
	})
}

// mayReceiveSyslog reports whether other hosts may be able to send their log to this one.
func mayReceiveSyslog(ctx context.Context, host checks.Host) bool {
	listeners, err := host.Machine.Listeners(ctx)

	return err != nil || slices.ContainsFunc(listeners, func(listener checks.Listener) bool {
		// A daemon that only forwards its log has a UDP socket too.
		isSyslog := listener.Port == syslogPort || listener.Protocol == "tcp" && strings.Contains(listener.Process, "syslog")
		return isSyslog && !listener.Address.IsLoopback()
	})
}

// shortHostName returns the first label of a host name, in lower case.
func shortHostName(name string) string { return strings.ToLower(platform.ShortHostname(name)) }
