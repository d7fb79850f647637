package notify

// This file builds the messages of the style "classic", which name the checks that have changed.

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
)

// How many checks are named before the rest is counted.
const (
	maxChecksInSubject = 2
	maxChecksInSummary = 10
)

// composeClassic returns a message whose body has the changes as the terminal shows them.
func composeClassic(update Update) (Message, bool) {
	if len(update.Changes) == 0 {
		return Message{}, false
	}
	result := update.Report
	services := describeImpairedServices(result)
	groups := groupChanges(update.Suite, result, update.Changes)
	items := report.ListNews(result, update.Changes)
	lead := leadingGroup(update, groups, items)

	parts := slices.Clone(services[:min(1, len(services))])
	parts = append(parts, lead.describe(maxChecksInSubject))

	// A fix or a warning must not read as if all were well.
	if len(services) == 0 && lead.status != checks.Fail && result.Summary.Fail > 0 {
		parts = append(parts, "problems remain")
	}

	lines := services
	for _, group := range groups {
		lines = append(lines, group.describe(maxChecksInSummary))
	}

	// The ID of a check says too little about these.
	spelledOut := xslices.Filter(items, func(item news.Item) bool { return item.Kind == news.Repaired || item.IsLate || item.CustomCheck != "" })
	lines = append(lines, english.Truncate(xslices.Map(spelledOut, newsWriter{Update: update}.describeNews), maxChecksInSummary)...)
	summary := "- " + strings.Join(lines, "\n- ")

	var details strings.Builder
	page := terminal.Terminal{Width: terminal.DefaultWidth, Verbose: update.IsVerbose}
	_ = report.WriteChanges(&details, result, update.Since, update.Changes, page) // A Builder takes everything.

	return Message{
		subject: formatClassicSubject(describeCheckedPlace(result), strings.Join(parts, "; ")),
		summary: summary,
		body:    joinParagraphs(summary, update.Note, details.String()),
	}, true
}

func formatClassicSubject(nodes, text string) string {
	return "carbonio-check on " + nodes + ": " + text
}

// describeCheckedPlace returns what the run has examined.
func describeCheckedPlace(result report.Report) string {
	if _, hasBucket := result.Run.Targets[remote.BucketSubject]; hasBucket {
		return "the object storage"
	}
	return describeNodes(checkedNodeNames(result))
}

// checkedNodeNames returns the nodes that ran probes, without a separate control node. For a remote run, it returns the
// nodes that were queried.
func checkedNodeNames(result report.Report) []string {
	if isRemoteRun(result) && len(result.Platform.Nodes) > 0 {
		return xslices.Map(result.Platform.Nodes, func(node report.Node) string { return node.Name })
	}

	vantages := checks.FilterPlatformVantages(result.Run.Vantages, func(name string) bool {
		return slices.ContainsFunc(result.Platform.Nodes, func(node report.Node) bool { return node.Name == name })
	})
	return xslices.Map(vantages, func(vantage checks.Vantage) string { return vantage.Node })
}

func isRemoteRun(result report.Report) bool {
	return slices.ContainsFunc(result.Run.Vantages, func(vantage checks.Vantage) bool { return vantage.IsRemote })
}

// leadingGroup returns the group for the subject. That is the worst, unless an outage has ended and none has begun.
func leadingGroup(update Update, groups []changeGroup, items []news.Item) changeGroup {
	hasBegun := slices.ContainsFunc(items, func(item news.Item) bool { return item.Kind == news.Began && item.Harm.IsOutage() })
	ended := xslices.Filter(update.Changes, func(change report.Change) bool {
		return (change.Kind == report.ChangeFixed || change.Kind == report.ChangeGone) && change.FormerNews.Harm.IsOutage()
	})
	if hasBegun || len(ended) == 0 {
		return groups[0]
	}

	endedGroups := groupChanges(update.Suite, update.Report, ended)
	return endedGroups[len(endedGroups)-1]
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
		ofKinds := xslices.Filter(changes, func(change report.Change) bool { return slices.Contains(group.kinds, kindForLabel(change)) })
		items := xslices.Filter(listChangedChecks(suite, result, ofKinds), func(item changedCheck) bool {
			return group.status == "" || group.status == item.status
		})

		for _, item := range items {
			// The ID of a past problem comes from a file, so it may be any text.
			if suite.Check(item.checkID) != nil && !slices.Contains(group.checkIDs, item.checkID) {
				group.checkIDs = append(group.checkIDs, item.checkID)
			}
		}
		for _, change := range ofKinds {
			if change.News.IsDeparture {
				group.checkIDs = append(group.checkIDs, describeNodes(change.News.Nodes))
			}
		}
		if len(items) > 0 {
			groups = append(groups, group)
		}
	}
	return groups
}

// kindForLabel returns the kind of a change. A failure that has become unknown or a warning is new, because it is not "still" so.
func kindForLabel(change report.Change) report.ChangeKind {
	if change.Kind == report.ChangeModified && change.News.HasNewStatus {
		return report.ChangeNew
	}
	return change.Kind
}

// A changedCheck is a check that a message names, with the status of its entry.
type changedCheck struct {
	checkID string
	status  checks.Status
}

// listChangedChecks returns the headlines of the changed entries in the report's order, and then the changes that have no entry,
// such as fixed problems: the former heads first, and otherwise in the order of the catalogue.
func listChangedChecks(suite checks.Suite, result report.Report, changes []report.Change) []changedCheck {
	hasChanged := map[string]bool{}
	for _, change := range changes {
		hasChanged[change.Key()] = true
	}
	keyOf := func(member incident.Member) string {
		return report.Result{Check: member.Check, Target: member.Target, Vantage: member.Vantage}.Key()
	}

	var items []changedCheck
	hasEntry := map[string]bool{}
	for _, entry := range incident.Select(result.Entries, func(member incident.Member) bool { return hasChanged[keyOf(member)] }) {
		for i, member := range entry.All() {
			hasEntry[keyOf(member)] = true
			if i == 0 || member.Relation == incident.Similar {
				items = append(items, changedCheck{member.Check, entry.Status})
			}
		}
	}

	positions := map[string]int{}
	for i, check := range suite.Checks() {
		positions[check.ID] = i
	}
	others := xslices.Filter(changes, func(change report.Change) bool { return !hasEntry[change.Key()] })
	slices.SortStableFunc(others, func(a, b report.Change) int { return positions[a.Check] - positions[b.Check] })

	var formerMembers []changedCheck
	for _, change := range others {
		if change.WasHead() {
			items = append(items, changedCheck{change.Check, change.Status})
		} else {
			formerMembers = append(formerMembers, changedCheck{change.Check, change.Status})
		}
	}
	return append(items, formerMembers...)
}
