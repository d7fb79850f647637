package report

// This file collapses results into the entries that a person reads. It changes no status and no count.
//
// Suppose that a firewall blocks ports 389 and 636 of svc1, and 14 nodes notice it. That gives 28 results, which
// collapse in three steps:
//
//  1. mergeAcrossNodes makes one line of the 14 results that say the same thing about port 389, and another line
//     for port 636. Each lists its 14 probing nodes.
//  2. mergeAcrossTargets makes one line of those two, if they differ only in the target. That line lists both ports.
//  3. groupLinesIntoEntries puts the lines that have the same check and remedy, or the same fault, into one entry.
//
// The reader then sees one heading with one fix. The skips that the runner attributed to these failures are not
// listed; the entry only names their checks.

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// maxDetailedItems is the longest list of similar items that is shown in full. A longer list is summarised.
const maxDetailedItems = 3

// A problemSection is one of the categories into which reports sort their entries.
type problemSection struct {
	title  string
	status checks.Status
}

// problemSections lists the sections in the order in which headlines count them.
var problemSections = []problemSection{
	{"Problems", checks.Fail},
	{"Warnings", checks.Warn},
	{"Unknown", checks.Unknown},
}

// selectEntries returns the entries that belong in the section.
func (s problemSection) selectEntries(entries []*problemEntry) []*problemEntry {
	return xslices.Filter(entries, func(entry *problemEntry) bool { return entry.status == s.status })
}

// A problemEntry is one heading of a report, with the messages below it that the reader can fix together. Normally the
// messages belong to one check, and describe one fault or have the same remedy. Unknown results with the same reason, and
// outages with the same cause, share a heading across checks.
type problemEntry struct {
	number  int           // the place in the order in which to fix the entries, from 1
	status  checks.Status // the worst status among the entry's results
	lines   []*entryLine  // the headline
	related []relatedLine // the other problems of the same incident; see incident.go
	// isIncident is set if the results share the entry because of their units or error lines.
	isIncident bool

	blockedChecks []blockedCheckCount // for each check, how many results were skipped because of this problem
	consequences  []Result            // the skipped results and the outages that this problem caused
	causesOutage  bool                // this problem is among the causes of an outage
	rootCauses    []string            // if this problem is an outage, the findings that caused it
}

// An entryLine is one message of one check, with the targets that it is about and the nodes that reported it.
type entryLine struct {
	check    string
	message  string // the message about the first target
	pattern  string // the message, with checks.MessagePlaceholder instead of the target's name
	targets  []string
	vantages []string
	evidence map[string]string // the evidence that all of the line's results share
	results  []Result          // the results that were collapsed into the line

	// similarNodes lists all nodes with the same fault, if this line shows just one of them as an example.
	similarNodes []string
}

// A blockedCheckCount counts the results of one check that were skipped because of a failure elsewhere.
type blockedCheckCount struct {
	check string
	count int
}

// collapseResults merges similar results into entries, the most urgent first, without regard to incidents. It uses
// only the results that have the given status and for which include returns true.
func collapseResults(results []Result, status checks.Status, include func(Result) bool) []*problemEntry {
	selected := xslices.Filter(results, func(result Result) bool { return result.Status == status && include(result) })

	entries := groupLinesIntoEntries(mergeIntoLines(selected), status)
	linkCausesAndConsequences(entries, results)
	sortByUrgency(entries)
	return entries
}

// sortByUrgency puts the entries that have a fix first. Among them, outages and their causes come first, then the
// problems that must be fixed first, and then those that block the most checks. Ties keep their order.
func sortByUrgency(entries []*problemEntry) {
	involvesOutage := map[*problemEntry]bool{}
	for _, entry := range entries {
		involvesOutage[entry] = entry.involvesOutage()
	}

	weigh := func(entry *problemEntry) int {
		if entry.headline().checkDefinition().FixFirst {
			return math.MaxInt
		}
		return entry.blockedResultCount()
	}

	slices.SortStableFunc(entries, func(a, b *problemEntry) int {
		return cmp.Or(
			compareBool(a.isConsequence(), b.isConsequence()),
			compareBool(involvesOutage[b], involvesOutage[a]),
			cmp.Compare(weigh(b), weigh(a)),
		)
	})
}

// mergeIntoLines merges the results that say the same, about any target and from any node.
func mergeIntoLines(results []Result) []*entryLine {
	return mergeAcrossTargets(mergeAcrossNodes(results))
}

// mergeAcrossNodes merges results with the same target and message into one line, whichever nodes reported them.
// It also merges a message that several nodes each report about themselves, replacing their names with "the node".
func mergeAcrossNodes(results []Result) []*entryLine {
	type statement struct {
		fault           faultKey
		target, message string
	}

	var lines []*entryLine
	linesByStatement := map[statement]*entryLine{}
	for _, result := range results {
		message := cmp.Or(result.Reason, result.Message)
		key := statement{result.faultKey(), result.Target, message}
		if result.isSelfReported {
			key.target = ""
			key.message = strings.ReplaceAll(message, result.Vantage, "the node")
		}

		line := linesByStatement[key]
		switch {
		case line == nil:
			line = &entryLine{
				check:    result.Check,
				message:  message,
				pattern:  cmp.Or(result.Pattern, message),
				targets:  []string{result.Target},
				evidence: maps.Clone(result.Evidence),
			}
			linesByStatement[key] = line
			lines = append(lines, line)

		// The line now covers several nodes, so it gets the form of the message that does not name a node.
		case result.isSelfReported:
			line.message = key.message
			line.pattern = key.message
			line.targets[0] = result.targetServiceOrPort()
		}

		line.vantages = append(line.vantages, result.Vantage)
		line.results = append(line.results, result)
		keepSharedEvidence(line.evidence, result.Evidence)
	}
	return lines
}

// mergeAcrossTargets merges lines in which the same nodes report the same message about different targets, such as two
// ports. A few such lines stay separate if their evidence or remedies differ. Many such lines are always merged.
func mergeAcrossTargets(lines []*entryLine) []*entryLine {
	type statement struct{ check, pattern, vantages string }

	var statements []statement
	linesByStatement := map[statement][]*entryLine{}
	for _, line := range lines {
		key := statement{line.check, line.pattern, strings.Join(line.vantages, "\n")}
		if linesByStatement[key] == nil {
			statements = append(statements, key)
		}
		linesByStatement[key] = append(linesByStatement[key], line)
	}

	var collapsed []*entryLine
	for _, key := range statements {
		similar := linesByStatement[key]
		// A list of targets reads as a list of faulty nodes.
		blamesTargets := !similar[0].results[0].moduleDefinition().BlamesNoNode
		if len(similar) > maxDetailedItems || blamesTargets && differOnlyInTarget(similar) {
			collapsed = append(collapsed, mergeLinesIntoFirst(similar))
		} else {
			collapsed = append(collapsed, similar...)
		}
	}
	return collapsed
}

// differOnlyInTarget reports whether the lines all have the same evidence and remedy.
// The caller has already established that their messages differ only in the target's name.
func differOnlyInTarget(lines []*entryLine) bool {
	return xslices.All(lines, func(line *entryLine) bool {
		return maps.Equal(line.evidence, lines[0].evidence) && line.remedyText() == lines[0].remedyText()
	})
}

// mergeLinesIntoFirst adds the targets and results of all lines to the first one, and returns that line.
func mergeLinesIntoFirst(lines []*entryLine) *entryLine {
	first := lines[0]
	for _, line := range lines[1:] {
		first.targets = append(first.targets, line.targets...)
		first.results = append(first.results, line.results...)
		keepSharedEvidence(first.evidence, line.evidence)
	}
	return first
}

// groupLinesIntoEntries groups message lines under the headings of a report. Lines share a heading if they describe the
// same fault, if they have the same check and remedy, or if they say the same about one port of several nodes.
//
// Lines with the status unknown are never grouped by fault. If several checks are unknown with the same message and
// remedy, their lines share a heading. So do the outages that have the same cause, which show no fix.
func groupLinesIntoEntries(lines []*entryLine, status checks.Status) []*problemEntry {
	type entryKey struct {
		check, message, remedy string
		cause                  Ref
	}
	isSharedMessage := findMessagesSharedByChecks(lines)

	var entries []*problemEntry
	entriesByKey := map[entryKey]*problemEntry{}
	entriesByFault := map[faultKey]*problemEntry{}
	entriesByPort := map[portFault]*problemEntry{}
	for _, line := range lines {
		key := entryKey{check: line.check, remedy: line.remedyText()}
		if cause := line.results[0].CausedBy; cause != nil {
			key = entryKey{cause: *cause}
		}
		if status == checks.Unknown && isSharedMessage[line.message] {
			key = entryKey{message: line.message, remedy: key.remedy}
		}

		entry := cmp.Or(entriesByFault[line.faultKey()], entriesByKey[key], entriesByPort[line.portFault()])
		if entry == nil {
			entry = &problemEntry{status: status}
			entries = append(entries, entry)
		}
		entry.lines = append(entry.lines, line)

		entriesByKey[key] = entry
		if status != checks.Unknown {
			entriesByFault[line.faultKey()] = entry
		}
		if fault := line.portFault(); fault.port != "" && key.check != "" {
			entriesByPort[fault] = entry
		}
	}
	return entries
}

// A portFault is the same for all lines that say the same about one port, whichever node it belongs to.
type portFault struct{ check, pattern, port string }

func (l *entryLine) portFault() portFault {
	return portFault{l.check, l.pattern, checks.ParseTargetName(l.targets[0]).Port}
}

// findMessagesSharedByChecks returns the set of messages that occur in the lines of more than one check.
func findMessagesSharedByChecks(lines []*entryLine) map[string]bool {
	shared := map[string]bool{}
	firstChecks := map[string]string{}
	for _, line := range lines {
		if firstCheck, ok := firstChecks[line.message]; !ok {
			firstChecks[line.message] = line.check
		} else if firstCheck != line.check {
			shared[line.message] = true
		}
	}
	return shared
}

// linkCausesAndConsequences records two things for each problem in entries: the findings that caused the problem, and
// the results that the problem caused.
func linkCausesAndConsequences(entries []*problemEntry, results []Result) {
	entriesByRef := map[string]*problemEntry{}
	for _, entry := range entries {
		for _, result := range entry.allResults() {
			entriesByRef[result.ref().String()] = entry
		}
		for _, result := range entry.results() {
			for _, cause := range result.describeRootCauses() {
				if !slices.Contains(entry.rootCauses, cause) {
					entry.rootCauses = append(entry.rootCauses, cause)
				}
			}
		}
	}

	for _, result := range results {
		for _, cause := range result.describeRootCauses() {
			if entry := entriesByRef[cause]; entry != nil {
				entry.causesOutage = true
			}
		}

		cause := result.rootCause()
		if cause == nil {
			continue
		}
		entry := entriesByRef[cause.String()]
		if entry == nil {
			continue
		}

		entry.consequences = append(entry.consequences, result)
		if result.BlockedBy != nil {
			entry.recordBlockedResult(result.Check)
		}
	}
}

// recordBlockedResult records that one more result of the given check was skipped because of this entry's problem.
func (e *problemEntry) recordBlockedResult(check string) {
	i := slices.IndexFunc(e.blockedChecks, func(blocked blockedCheckCount) bool { return blocked.check == check })
	if i < 0 {
		i = len(e.blockedChecks)
		e.blockedChecks = append(e.blockedChecks, blockedCheckCount{check: check})
	}
	e.blockedChecks[i].count++
}

// blockedResultCount returns how many results were skipped because of this problem.
func (e *problemEntry) blockedResultCount() int {
	total := 0
	for _, blocked := range e.blockedChecks {
		total += blocked.count
	}
	return total
}

// headline returns the first result of the entry's headline.
func (e *problemEntry) headline() *Result { return &e.lines[0].results[0] }

// results returns the results that were collapsed into the entry's headline.
func (e *problemEntry) results() []Result { return resultsOfLines(e.lines) }

// allResults returns the results of the headline, followed by the related ones.
func (e *problemEntry) allResults() []Result { return resultsOfLines(e.allLines()) }

// resultsToFix returns the results whose fixes the entry shows.
func (e *problemEntry) resultsToFix() []Result {
	return slices.Concat(e.results(), resultsOfLines(e.linesRelatedAs(relationCause)))
}

// allLines returns the lines of the headline, followed by the related ones.
func (e *problemEntry) allLines() []*entryLine {
	return slices.Concat(e.lines, e.linesRelatedAs(relations...))
}

// linesRelatedAs returns the related lines that have one of the relations.
func (e *problemEntry) linesRelatedAs(wanted ...relation) []*entryLine {
	var lines []*entryLine
	for _, line := range e.related {
		if slices.Contains(wanted, line.relation) {
			lines = append(lines, line.entryLine)
		}
	}
	return lines
}

func resultsOfLines(lines []*entryLine) []Result {
	var results []Result
	for _, line := range lines {
		results = append(results, line.results...)
	}
	return results
}

func (e *problemEntry) resultCount() int {
	count := 0
	for _, line := range e.lines {
		count += len(line.results)
	}
	return count
}

// sharedEvidence returns the evidence that all lines of the entry have in common.
func (e *problemEntry) sharedEvidence() map[string]string {
	shared := maps.Clone(e.lines[0].evidence)
	for _, line := range e.lines[1:] {
		keepSharedEvidence(shared, line.evidence)
	}
	return shared
}

// hasSingleCheck reports whether all lines of the entry belong to the same check.
func (e *problemEntry) hasSingleCheck() bool {
	return xslices.All(e.lines, func(line *entryLine) bool { return line.check == e.lines[0].check })
}

// withLines returns a copy of the entry that has other lines.
func (e *problemEntry) withLines(lines []*entryLine) *problemEntry {
	entry := *e
	entry.lines = lines
	return &entry
}

// isOutage reports whether the entry's headline is an outage.
func (e *problemEntry) isOutage() bool { return e.headline().Stopped }

// involvesOutage reports whether the entry has an outage, or is among the causes of one.
func (e *problemEntry) involvesOutage() bool {
	return e.causesOutage || slices.ContainsFunc(e.allLines(), func(line *entryLine) bool {
		return slices.ContainsFunc(line.results, func(result Result) bool { return result.Stopped })
	})
}

// isConsequence reports whether the problem is an outage that another finding caused. It has an entry only if that
// finding has none, as during maintenance. The report shows no fix for such an outage.
func (e *problemEntry) isConsequence() bool { return len(e.rootCauses) > 0 }

func (l *entryLine) faultKey() faultKey { return l.results[0].faultKey() }

// remedyText returns the remedy of the line's first result, without the name of the node that reported it.
func (l *entryLine) remedyText() string { return nodeNeutralRemedy(l.results[0]).String() }

// withTargetsOnly returns a new line whose text is just the list of the targets of l, with up to maxNames names. Such a
// line is used below a heading that already shows the message.
func (l *entryLine) withTargetsOnly(maxNames int) *entryLine {
	return &entryLine{
		message:  formatTargetList(l.targets, maxNames),
		targets:  []string{""},
		vantages: l.vantages,
		results:  l.results,
	}
}

// keepSharedEvidence compares two maps of evidence, and deletes from the first map every key whose value differs in the
// second map.
func keepSharedEvidence(evidence, other map[string]string) {
	maps.DeleteFunc(evidence, func(name, value string) bool { return other[name] != value })
}

// evidenceExcept returns a copy of the map evidence, without the keys that also occur in the map shared.
func evidenceExcept(evidence, shared map[string]string) map[string]string {
	remaining := maps.Clone(evidence)
	for name := range shared {
		delete(remaining, name)
	}
	return remaining
}
