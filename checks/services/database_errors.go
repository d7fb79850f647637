package services

import (
	"context"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/x/lazyregexp"
)

// This file reports the errors that MariaDB keeps logging, whatever they say. A damaged table shows nowhere else, because
// the mailboxes in the other tables work.

const (
	// repeatedErrorsPattern stands for those errors in a [logSignatureMatch].
	repeatedErrorsPattern = "repeated errors"
	minRepeatedErrors     = 3
)

var mariaDBErrorPattern = lazyregexp.New(`^([\d-]+ +[\d:]+) +\d+ (\[ERROR\] .*)`)

// findRepeatedErrors returns the errors in MariaDB's log since it last became ready, unless they are a single burst.
// It leaves out the shortages, which have warnings of their own.
func findRepeatedErrors(ctx context.Context, host checks.Host, log string) []logSignatureMatch {
	var messages, times []string
	for line := range strings.SplitSeq(log, "\n") {
		if runstate.EndsMariaDBStart(line) {
			messages, times = nil, nil
		} else if entry := mariaDBErrorPattern.FindStringSubmatch(line); entry != nil && len(parseMariaDBLog([]string{line})) == 0 {
			times = append(times, entry[1])
			messages = append(messages, withoutMariaDBData(entry[2]))
		}
	}

	if len(messages) < minRepeatedErrors || times[0] == times[len(times)-1] {
		return nil
	}
	return []logSignatureMatch{{Pattern: repeatedErrorsPattern, Count: len(messages), ErrorLines: errorlines.Last(ctx, host, messages)}}
}

// judgeRepeatedErrors returns the warning that quotes MariaDB's errors.
func judgeRepeatedErrors(result logResult, match logSignatureMatch) checks.Finding {
	node := result.Vantage

	// InnoDB's own advice for a damaged table is "Please drop the table and recreate".
	remedy := checks.Fixf("Read the errors in MariaDB's log, and correct their cause. Back up the database before any repair. "+
		"Do not drop a table, even if the log advises it, because it may hold the only list of its users' mail.").
		InspectHere("grep -F '[ERROR]' %s | tail -n 20", programs.MariaDBLog)
	finding := logsCheck.Warn(result, checks.ServiceTarget("errors of "+programs.MariaDB.Unit, node),
		"MariaDB on %s has logged %s in the last hour", node, checks.CountOf(match.Count, "error")).
		WithEvidence("log", "%s", result.Target.Name).
		CausedBy(dataDiskRefs(programs.MariaDB.Unit, node)...).
		WithRemedy(remedy)

	finding.Units = []string{programs.MariaDB.Unit}
	finding.ErrorLines = match.ErrorLines.Shown()
	finding.Marks.Add(mark.Event)
	return headline.Mark(finding, "MariaDB keeps logging errors", "MariaDB logs no more errors")
}
