package notify

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report"
)

// How many checks are named before the rest is counted.
const (
	maxChecksInSubject = 2
	maxChecksInSummary = 10
)

// A Message is one notification.
//
// Its subject and summary consist of fixed words, numbers, the IDs of our checks and a valid hostname. So they name no
// account, and no server can add a mail header or mention a chat channel through them.
type Message struct {
	subject, summary string
	// details may hold any text. It appears only in the body of a mail.
	details string
}

// NewTestMessage returns the message with which an administrator tests the channels.
func NewTestMessage() Message {
	return Message{
		subject: formatSubject(describeThisNode(), "test notification"),
		summary: "Notifications arrive here. This test did not check anything.",
	}
}

// NewFailureMessage returns the message about a run that ended with an error.
func NewFailureMessage(err error) Message {
	return Message{
		subject: formatSubject(describeThisNode(), "the run could not finish"),
		summary: "Problems may go unnoticed until this is fixed. The reason is in the log of the scheduled run.",
		details: err.Error(),
	}
}

// NewChangesMessage returns the message about the changes of a run. The details are those changes in full.
func NewChangesMessage(suite checks.Suite, result report.Report, changes []report.Change, details string) Message {
	services := describeImpairedServices(result)
	groups := groupChanges(suite, result, changes)

	news := slices.Clone(services[:min(1, len(services))])
	if len(groups) > 0 {
		news = append(news, groups[0].describe(maxChecksInSubject))

		// A fix or a warning must not read as if all were well.
		if len(services) == 0 && groups[0].status != checks.Fail && result.Summary.Fail > 0 {
			news = append(news, "problems remain")
		}
	}

	lines := services
	for _, group := range groups {
		lines = append(lines, group.describe(maxChecksInSummary))
	}
	return Message{
		subject: formatSubject(describeNodes(result.VantageNames()), strings.Join(news, "; ")),
		summary: "- " + strings.Join(lines, "\n- "),
		details: details,
	}
}

func formatSubject(nodes, news string) string { return "carbonio-check on " + nodes + ": " + news }

func describeThisNode() string {
	hostname, _ := os.Hostname()
	return describeNodes([]string{hostname})
}

// describeNodes returns the name of a single node if it is a valid hostname, and otherwise the number of nodes.
func describeNodes(names []string) string {
	// A domain is appended, because a short hostname is fine too.
	if len(names) == 1 && platform.IsValidFQDN(names[0]+".example") {
		return names[0]
	}
	return english.Count(len(names), "node")
}

// describeImpairedServices returns texts such as "incoming mail, webmail BROKEN", the worst first. It leaves out what
// the administrator has accepted.
func describeImpairedServices(result report.Report) []string {
	var texts []string
	for _, state := range []userservice.State{userservice.Broken, userservice.Degraded} {
		var titles []string
		for _, service := range result.Services {
			if service.State == state && service.Waived == nil {
				titles = append(titles, service.Title())
			}
		}
		if len(titles) > 0 {
			texts = append(texts, strings.Join(titles, ", ")+" "+strings.ToUpper(string(state)))
		}
	}
	return texts
}

// A changeGroup names the checks that have the same kind of news.
type changeGroup struct {
	label string
	kinds []report.ChangeKind
	// status is empty if the group takes changes of any status.
	status   checks.Status
	checkIDs []string
}

var (
	newKinds     = []report.ChangeKind{report.ChangeNew}
	lastingKinds = []report.ChangeKind{report.ChangeModified, report.ChangeSettled, report.ChangeReminder}
)

// groupsWorstFirst has an empty group for every change that can occur.
var groupsWorstFirst = []changeGroup{
	{label: "new problem in", kinds: newKinds, status: checks.Fail},
	{label: "still a problem in", kinds: lastingKinds, status: checks.Fail},
	{label: "cannot check", kinds: newKinds, status: checks.Unknown},
	{label: "flapping result in", kinds: []report.ChangeKind{report.ChangeFlapping}},
	{label: "new warning in", kinds: newKinds, status: checks.Warn},
	{label: "still cannot check", kinds: lastingKinds, status: checks.Unknown},
	{label: "still a warning in", kinds: lastingKinds, status: checks.Warn},
	{label: "no longer checking", kinds: []report.ChangeKind{report.ChangeUnchecked}},
	{label: "target gone in", kinds: []report.ChangeKind{report.ChangeGone}},
	{label: "problem waived in", kinds: []report.ChangeKind{report.ChangeWaived}},
	{label: "fixed in", kinds: []report.ChangeKind{report.ChangeFixed}},
}

func (g changeGroup) describe(maxChecks int) string {
	return g.label + " " + cmp.Or(english.ListUpTo(g.checkIDs, maxChecks), "a check of another release")
}

// groupChanges returns the groups that have changes, the worst first.
func groupChanges(suite checks.Suite, result report.Report, changes []report.Change) []changeGroup {
	var groups []changeGroup
	for _, group := range groupsWorstFirst {
		ofKinds := xslices.Filter(changes, func(change report.Change) bool { return slices.Contains(group.kinds, change.Kind) })
		items := xslices.Filter(listNews(suite, result, ofKinds), func(item newsItem) bool {
			return group.status == "" || group.status == item.status
		})

		for _, item := range items {
			// The ID of a past problem comes from a file, so it may be any text.
			if suite.Check(item.checkID) != nil && !slices.Contains(group.checkIDs, item.checkID) {
				group.checkIDs = append(group.checkIDs, item.checkID)
			}
		}
		if len(items) > 0 {
			groups = append(groups, group)
		}
	}
	return groups
}

// A newsItem is a check that a message names, with the status of its entry.
type newsItem struct {
	checkID string
	status  checks.Status
}

// listNews returns the headlines of the changed entries in the report's order, and then the changes that have no entry,
// such as fixed problems: the former heads first, and otherwise in the order of the catalogue.
func listNews(suite checks.Suite, result report.Report, changes []report.Change) []newsItem {
	hasChanged := map[string]bool{}
	for _, change := range changes {
		hasChanged[change.Key()] = true
	}
	keyOf := func(member incident.Member) string {
		return report.Result{Check: member.Check, Target: member.Target, Vantage: member.Vantage}.Key()
	}

	var items []newsItem
	hasEntry := map[string]bool{}
	for _, entry := range incident.Select(result.Entries, func(member incident.Member) bool { return hasChanged[keyOf(member)] }) {
		for i, member := range entry.All() {
			hasEntry[keyOf(member)] = true
			if i == 0 || member.Relation == incident.Similar {
				items = append(items, newsItem{member.Check, entry.Status})
			}
		}
	}

	positions := map[string]int{}
	for i, check := range suite.Checks() {
		positions[check.ID] = i
	}
	others := xslices.Filter(changes, func(change report.Change) bool { return !hasEntry[change.Key()] })
	slices.SortStableFunc(others, func(a, b report.Change) int { return positions[a.Check] - positions[b.Check] })

	var formerMembers []newsItem
	for _, change := range others {
		if change.WasHead() {
			items = append(items, newsItem{change.Check, change.Status})
		} else {
			formerMembers = append(formerMembers, newsItem{change.Check, change.Status})
		}
	}
	return append(items, formerMembers...)
}
