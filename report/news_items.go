package report

// This file groups the changes between two runs by incident, and words them for a message. The text is not wrapped,
// because a phone wraps it again.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

var newsKinds = map[ChangeKind]news.Kind{
	ChangeNew:       news.Began,
	ChangeFlapping:  news.KeepsFailing,
	ChangeModified:  news.Changed,
	ChangeSettled:   news.Lasts,
	ChangeReminder:  news.Lasts,
	ChangeFixed:     news.Repaired,
	ChangeGone:      news.Gone,
	ChangeUnchecked: news.Unchecked,
	ChangeWaived:    news.Waived,
}

// ListNews returns an item for each incident that has changes: the open ones in the report's order, and then the others.
// After them comes an item for each cluster or role whose redundancy has changed for another reason.
func ListNews(report Report, changes []Change) []news.Item {
	faults := slices.DeleteFunc(slices.Clone(changes), Change.isOnlyAboutSpares)
	return withSpareNews(listIncidentNews(report, faults), report, xslices.Filter(changes, Change.isOnlyAboutSpares))
}

func listIncidentNews(report Report, changes []Change) []news.Item {
	open := map[string]Change{}
	var pastEntries []string
	past := map[string][]Change{}
	for _, change := range changes {
		switch kind := newsKinds[change.Kind]; {
		case kind == news.Unchecked && change.News.Harm == news.Harmless && !change.News.IsRemoved && !change.News.IsDeparture:
			// A check that no longer applies is news only to a reader who waits for the end of an outage.
		case kind.IsOpen():
			open[change.Key()] = change
		default:
			entry := cmp.Or(change.earlierEntry, change.Key())
			if past[entry] == nil {
				pastEntries = append(pastEntries, entry)
			}
			past[entry] = append(past[entry], change)
		}
	}

	pastInOrder := xslices.Map(pastEntries, func(entry string) []Change { return past[entry] })
	return append(listOpenNews(report, open), listPastNews(report, pastInOrder)...)
}

// listOpenNews returns an item for each incident that has any of the changes, which are listed by key. The item of a stopped
// cluster includes all its causes.
func listOpenNews(report Report, open map[string]Change) []news.Item {
	page := newTerminalPage(report, terminal.Terminal{Width: terminal.DefaultWidth})
	page.hidesErrorLines = true
	page.entryNumbers = nil
	page.quotedCauses = map[string]bool{}
	results, incidents := report.Findings, report.Entries
	changeOf := func(member incident.Member) Change { return open[results[member.Finding].Key()] }

	parts := incident.Select(incidents, func(member incident.Member) bool { return changeOf(member).Kind != noChange })

	otherCauses := map[int][]incident.Incident{}
	for _, part := range parts {
		otherCauses[part.Number] = report.listOtherCauses(incidents[part.Number-1], incidents)
		for _, cause := range otherCauses[part.Number] {
			page.quotedCauses[Ref(cause.Head.Ref).String()] = true
		}
	}

	var items []news.Item
	for _, part := range parts {
		whole := incidents[part.Number-1]
		if page.quotedCauses[Ref(whole.Head.Ref).String()] && len(otherCauses[part.Number]) == 0 {
			continue
		}

		entries := []*problemEntry{newPartialEntry(part, whole.Head, results)}
		for _, cause := range otherCauses[part.Number] {
			entries = append(entries, newEntry(cause, results))
		}

		item := report.withClusterOutage(newItem(xslices.Map(part.All(), changeOf)), whole, otherCauses[part.Number])
		item.Status = part.Status
		item.Details = strings.Join(xslices.Map(entries, page.describeOpenEntry), "\n\n")
		item.Fix = strings.Join(xslices.Map(entries, page.describeFix), "\n")
		items = append(items, item)
	}
	return items
}

// listPastNews returns an item for the changes of each earlier entry.
func listPastNews(report Report, entries [][]Change) []news.Item {
	outcomes := newCheckSummaryIndex(report)
	passMessages := map[string]string{}
	anyPass := map[checkAndNodeKey]*Result{}
	for result := range xslices.Pointers(report.Findings) {
		if result.Status == checks.Pass {
			passMessages[result.Key()] = result.Message
			anyPass[result.checkAndNodeKey()] = result
		}
	}

	var items []news.Item
	for _, changes := range entries {
		if head := slices.IndexFunc(changes, Change.WasHead); head > 0 {
			changes[0], changes[head] = changes[head], changes[0]
		}

		item := newItem(changes)
		key := changes[0].checkAndNodeKey()
		if item.Kind == news.Gone && !item.IsEvent && outcomes.byVantage[key].hasOnlyPasses() {
			// Nothing is known of the target any more, but the check's own words are true.
			item.Kind, item.Headline.Repair = news.Repaired, anyPass[key].newsHeadline().Repair
		}
		item.Details = describePastEntry(changes, passMessages[changes[0].Key()])
		items = append(items, report.withEndOfClusterOutage(item, changes))
	}
	return items
}

// newItem returns the item for the changes of one incident, whose head comes first.
func newItem(changes []Change) news.Item {
	if primary := xslices.Filter(changes, func(change Change) bool { return !change.News.IsSecondary }); len(primary) > 0 {
		changes = primary
	}
	lead := slices.MinFunc(changes, func(a, b Change) int { return cmp.Compare(newsKinds[a.Kind], newsKinds[b.Kind]) })

	item := news.Item{
		Kind:   newsKinds[lead.Kind],
		Status: lead.Status,
		Facts:  lead.News,
		Former: lead.FormerNews,
		Since:  lead.Since,
		IsLate: lead.IsLate,

		CustomCheck: lead.customName(),
	}

	var nodes []string
	for _, change := range changes {
		if change.Kind == lead.Kind {
			nodes = append(nodes, change.News.Nodes...)
		}
	}
	item.Nodes = xslices.SortedUnique(nodes)
	return item
}

// describeOpenEntry returns the entry's messages and evidence, one a line.
func (p *terminalPage) describeOpenEntry(entry *problemEntry) string {
	if entry.isTooBusy {
		return p.summarizeOverload(entry) + "\nFind the load with top. This is sent at most once a day, and its end is not."
	}

	describe := func(line *entryLine) string { return withCheckTag(p.lineText(line), line.check) }
	lines := english.Truncate(xslices.Map(summarizeLocalFaults(entry.lines), describe), maxItemsPerEntry)

	for _, row := range p.factRows(entry) {
		lines = append(lines, row.label+": "+row.textWithCheck())
	}
	return strings.Join(lines, "\n")
}

// describeFix returns the entry's fix, with each command on a line of its own.
func (p *terminalPage) describeFix(entry *problemEntry) string {
	remedies := p.remediesOnScreen(entry)
	shown := min(len(remedies), maxItemsPerEntry)

	var lines []string
	for _, block := range p.arrangeFix(remedies[:shown]) {
		if prose := strings.TrimSpace(block.Prose + " " + block.Label()); prose != "" {
			lines = append(lines, prose)
		}

		indent := ""
		if block.CanBeIndented() {
			indent = "  "
		}
		for _, line := range block.FittedLines(terminal.DefaultWidth - len(indent)) {
			lines = append(lines, indent+line)
		}
	}

	if omitted := len(remedies) - shown; omitted > 0 {
		lines = append(lines, fmt.Sprintf("The report has %d more.", omitted))
	}
	return strings.Join(lines, "\n")
}

// describePastEntry returns what the checks report now about the problems of an entry, and what they had found.
// The message of the first one's pass may be empty.
func describePastEntry(changes []Change, passMessage string) string {
	lead := changes[0]
	if lead.Kind == ChangeWaived {
		return withCheckTag(lead.Message, lead.Check) + "\n" + lead.Waived.String()
	}
	if lead.News.IsDeparture {
		return lead.Reason + ". If that is intended, nothing needs to be done."
	}

	var lines []string
	if now := cmp.Or(passMessage, lead.Reason); now != "" {
		lines = append(lines, "now: "+now)
	}

	// The old message is in the present tense, and may be all that a phone shows.
	label := map[ChangeKind]string{ChangeFixed: "no longer true: ", ChangeGone: "no longer found: ", ChangeUnchecked: "last found: "}[lead.Kind]
	before := label + withCheckTag(lead.Message+similarSuffix(countPeers(changes)-1), lead.Check)
	return strings.Join(append(lines, before), "\n")
}

func countPeers(changes []Change) int {
	return max(1, len(xslices.Filter(changes, func(change Change) bool { return !change.News.IsSecondary })))
}
