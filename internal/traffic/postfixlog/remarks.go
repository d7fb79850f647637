package postfixlog

// This file keeps what a process of Postfix logs just before an attempt. If the attempt fails, that often says more than its reason.

import (
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/judge/streak"
)

// maxRemarkLead covers the five minutes for which Postfix waits for a greeting. An older remark may be that of another process
// with the same ID.
const maxRemarkLead = 6 * time.Minute

// A remark is a line without a queue ID.
type remark struct {
	at   time.Time
	text string
}

// addRemark keeps a line for the next attempt of its process. It leaves out the lines that ordinary deliveries have too.
func (t *mailTrace) addRemark(line logLine) {
	isRoutine := strings.HasPrefix(line.text, "connect to ") || strings.Contains(line.text, " TLS connection ")
	makesAttempts := slices.Contains([]string{"smtpd", "cleanup", "smtp", "lmtp", pipeService}, line.service)

	if makesAttempts && line.queueID == "" && !isRoutine {
		t.remarks.Put(line.pid, remark{line.at, line.text})
	}
}

// takeRemark returns what the process of an attempt's line has logged since its last attempt, or "".
func (t *mailTrace) takeRemark(line logLine) string {
	last, found := t.remarks.Get(line.pid)
	if !found {
		return ""
	}

	t.remarks.Delete(line.pid)
	if line.at.Sub(last.at) > maxRemarkLead {
		return ""
	}
	return last.text
}

// findLoggedBefore returns the last remark before a failure with the reason, or "". It leaves out those about a table, whose name
// may hold a password.
func findLoggedBefore(failures []failedAttempt, reason string) string {
	gist := streak.Gist(reason)
	for _, attempt := range slices.Backward(failures) {
		isAboutTable := tableFailurePattern.MatchString(strings.TrimPrefix(attempt.loggedBefore, "warning: "))
		if attempt.loggedBefore != "" && !isAboutTable && attempt.gist() == gist {
			return attempt.loggedBefore
		}
	}
	return ""
}
