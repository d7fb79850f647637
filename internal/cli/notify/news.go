package notify

// This file builds the messages about the checks. Each item becomes a line such as
// "DOWN mail.example.com: Postfix is stopped", and the most urgent line is the subject.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/custom"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
)

// A state is the first word of a subject. People filter on these words.
type state string

const (
	stateDown     state = "DOWN"
	stateDegraded state = "DEGRADED"
	stateProblem  state = "PROBLEM"
	stateUnknown  state = "UNKNOWN"
	stateWarning  state = "WARNING"
	stateWaived   state = "WAIVED"
	stateOK       state = "OK"
	stateTest     state = "TEST"
)

// How many are named before the rest is counted.
const (
	maxNodesInSubject = 3
	maxLinesInSummary = 10
	maxOpenIncidents  = 3
)

const wholePlatform = "platform"

func formatNewsLine(state state, nodes, text string) string {
	return fmt.Sprintf("%s %s: %s", state, nodes, text)
}

// A newsWriter words the items of one update.
type newsWriter struct {
	Update
	// items are sorted by their urgency.
	items []news.Item
}

// Compose returns the message about an update. It returns false if there is no news.
func Compose(update Update) (Message, bool) {
	w := newsWriter{Update: update, items: report.ListNews(update.Report, update.Changes)}
	if len(w.items) == 0 {
		return Message{}, false
	}
	slices.SortStableFunc(w.items, func(a, b news.Item) int { return cmp.Compare(urgencyRank(a), urgencyRank(b)) })

	if ReachedNoNode(update.Report) {
		return w.composeCannotCheck(), true
	}

	others := xslices.Map(w.items[1:], func(item news.Item) string { return "- " + w.line(item) })
	summary := slices.Concat([]string{w.describeServices(w.items[0])}, english.Truncate(others, maxLinesInSummary))
	return Message{
		subject: w.subject(),
		summary: joinLines(append(summary, w.describeWhatElseIsOpen())...),
		body:    joinParagraphs(w.Note, w.describeItems(), w.describeWhatElseIsOpen()),
	}, true
}

// urgencyRank returns the place of an item in a message. The start and the end of an outage come before all else, and
// then those of any other failure. What is new comes before what the reader knows.
func urgencyRank(item news.Item) int {
	isOpen, isHarmful := item.Kind.IsOpen(), item.Harm != news.Harmless
	isFresh := item.Kind == news.Began || item.Kind == news.KeepsFailing

	return slices.Index([]bool{
		isFresh && item.Harm.IsOutage(),
		item.EndsHarm() && !isOpen && item.Former.Harm.IsOutage(),
		isFresh && isHarmful,
		item.EndsHarm(),
		isOpen && isHarmful,
		isFresh && item.Status == checks.Fail,
		item.Kind == news.Repaired && item.Status == checks.Fail,
		isFresh && item.Status == checks.Unknown,
		item.Kind == news.Unchecked,
		isFresh,
		item.Kind == news.Changed,
		item.Kind == news.Repaired && item.Status == checks.Unknown,
		item.Kind == news.Repaired,
		isOpen,
		true,
	}, true)
}

// ReachedNoNode reports whether a run of fleet could check none of its nodes. The fault then probably lies with the
// control node, and says nothing about the platform.
func ReachedNoNode(result report.Report) bool {
	visits := xslices.Filter(result.Findings, func(finding report.Result) bool {
		return finding.Check == checks.ControlNodesID && (finding.Status != checks.Skip || finding.BlockedBy != nil)
	})
	return len(visits) > 0 && !slices.ContainsFunc(visits, func(visit report.Result) bool { return visit.Status == checks.Pass })
}

func (w newsWriter) composeCannotCheck() Message {
	const summary = "The control node reaches no node. The platform itself may still work."
	return Message{
		subject: formatNewsLine(stateUnknown, w.describeNodes(nil), "cannot check, no node can be reached"),
		summary: summary,
		body:    joinParagraphs(w.Note, summary, joinParagraphs(xslices.Map(w.items, w.describeItem)...)),
	}
}

// subject returns the line of the first item. It must not read as if all were well while something worse is open.
func (w newsWriter) subject() string {
	lead := w.items[0]
	state, text := stateOf(lead), w.describeNews(lead)
	harm, harmText := describeOpenHarm(w.Open)
	failures := len(xslices.Filter(w.Open, func(problem report.Known) bool { return problem.Status == checks.Fail }))

	switch {
	case state == stateOK && harm != news.Harmless:
		state = stateOfHarm(harm)
		text += ", but " + harmText
	case harm.Exceeds(lead.Harm) || harm != news.Harmless && state == stateWaived:
		text += "; " + harmText
	case len(lead.StillDown) > 0:
		text += "; " + describeDownMembers(lead.StillDown)
	case state == stateOK && failures > 0:
		text += "; " + english.Count(failures, "problem") + english.ByCount(failures, " remains", " remain")
	case len(w.items) > 1:
		text += " (" + english.AndMore(len(w.items)-1) + ")"
	}
	return formatNewsLine(state, w.describePlace(lead), text)
}

func (w newsWriter) line(item news.Item) string {
	return formatNewsLine(stateOf(item), w.describePlace(item), w.describeNews(item))
}

// describePlace returns where something has happened. A cluster serves all nodes, whichever members it has lost.
func (w newsWriter) describePlace(item news.Item) string {
	if item.Cluster != nil {
		return wholePlatform
	}
	return w.describeNodes(item.Nodes)
}

func stateOf(item news.Item) state {
	switch {
	case item.Kind == news.Waived:
		return stateWaived
	case item.Kind == news.Unchecked:
		return stateUnknown
	case item.IsLate && item.IsEvent:
		return stateWarning
	case !item.Kind.IsOpen(), item.EndsHarm():
		return stateOK
	case item.Harm != news.Harmless:
		return stateOfHarm(item.Harm)
	case item.Status == checks.Fail:
		return stateProblem
	case item.Status == checks.Unknown:
		return stateUnknown
	}
	return stateWarning
}

func stateOfHarm(harm news.Harm) state {
	if harm.IsOutage() {
		return stateDown
	}
	return stateDegraded
}

// describeNews returns what has happened, without the node.
func (w newsWriter) describeNews(item news.Item) string {
	problem, since := problemWords(item.Facts), item.Since.UTC().Format(headline.DayLayout)
	if item.Cluster != nil && len(item.Cluster.Members) > 0 {
		problem += " (" + shortenNodes(item.Cluster.Members) + ")"
	}

	switch {
	case item.IsLate && item.IsEvent:
		return problem + " (found on " + since + ")"
	case item.IsLate:
		return describeRepair(w.Report, item) + " after a fault on " + since
	case item.Kind == news.Repaired, item.Kind == news.Gone:
		return describeRepair(w.Report, item)
	case item.EndsHarm():
		return cmp.Or(describeRecovery(w.Report, item), "the outage is over") + ", but " + problem
	case item.IsRemoved:
		return custom.Label(item.CustomCheck) + " is no longer checked"
	case item.IsDeparture:
		return "the node is gone, and no longer checked"
	case item.Kind == news.Unchecked:
		return "no longer checked: " + problem
	case item.Kind == news.KeepsFailing:
		return "keeps failing: " + problem
	case item.Kind == news.Lasts && !item.Since.IsZero():
		return problem + " (since " + since + ")"
	}
	return problem
}

// describeRepair returns what is true now that a problem has ended.
func describeRepair(result report.Report, item news.Item) string {
	if recovery := describeRecovery(result, item); recovery != "" && item.Cluster == nil {
		return recovery
	}
	if item.Kind == news.Gone {
		return "gone: " + problemWords(item.Facts)
	}
	return validOr(item.Headline.Repair, "a problem is fixed")
}

// describeRecovery returns a text such as "mail works again", or "" unless the services that an incident had harmed are
// seen to work. A quiet server gives no such evidence.
func describeRecovery(result report.Report, item news.Item) string {
	var working []userservice.Service
	for _, service := range result.Services {
		if service.State == userservice.Works && slices.Contains(item.Former.Services, service.Name) {
			working = append(working, service.Name)
		}
	}

	if len(working) == 0 || len(working) < len(item.Former.Services) && !includesAllMail(working) {
		return ""
	}
	return describeServicesWithVerb(working, "works", "work") + " again"
}

func includesAllMail(services []userservice.Service) bool {
	return slices.Contains(services, userservice.IncomingMail) && slices.Contains(services, userservice.OutgoingMail)
}

// describeServicesWithVerb returns a text such as "webmail is" or "mail clients are".
func describeServicesWithVerb(services []userservice.Service, singular, plural string) string {
	titles := knownServiceTitles(services)
	switch {
	case includesAllMail(services):
		return "mail " + singular
	case len(titles) > 1 || slices.Contains(services, userservice.MailClients):
		return english.List(titles) + " " + plural
	}
	return english.List(titles) + " " + singular
}

// The facts of a past problem come from a file, so they may hold any text. The next functions return only valid ones.

func knownServiceTitles(services []userservice.Service) []string {
	known := xslices.Filter(userservice.All, func(service userservice.Service) bool { return slices.Contains(services, service) })
	return xslices.Map(known, userservice.Service.Title)
}

func problemWords(facts news.Facts) string {
	return validOr(facts.Headline.Problem, "a problem that another release found")
}

func validOr(text, fallback string) string {
	if headline.IsValid(text) {
		return text
	}
	return fallback
}

// describeNodes returns the nodes that have a fault. A fault without a node is that of the only one, or of the platform.
func (w newsWriter) describeNodes(names []string) string {
	if len(names) == 0 {
		if vantages := w.Report.VantageNames(); len(vantages) == 1 && !ReachedNoNode(w.Report) && !isRemoteRun(w.Report) {
			return describeNodes(vantages)
		}
		return wholePlatform
	}
	if len(names) == 1 {
		return describeNodes(names)
	}
	return shortenNodes(names)
}

func isRemoteRun(result report.Report) bool {
	return slices.ContainsFunc(result.Run.Vantages, func(vantage checks.Vantage) bool { return vantage.IsRemote })
}

// shortenNodes returns the names without their domain, or their number if they are many.
func shortenNodes(names []string) string {
	if len(names) > maxNodesInSubject || !xslices.All(names, isValidNodeName) {
		return describeNodes(names)
	}
	return strings.Join(xslices.Map(names, english.ShortenNodeName), ", ")
}

// describeDownMembers returns a text such as "Kafka on svc3 is still down".
func describeDownMembers(members []news.DownMember) string {
	names := xslices.Map(members, func(member news.DownMember) string {
		node := shortenNodes([]string{member.Node})
		if member.Program == "" {
			return node
		}
		return member.Program + " on " + node
	})
	return english.ListUpTo(names, maxNodesInSubject) + english.ByCount(len(names), " is", " are") + " still down"
}

// describeOpenHarm returns the worst harm that goes on, with a text such as "webmail is still down".
func describeOpenHarm(open []report.Known) (news.Harm, string) {
	var worst news.Facts
	for _, problem := range open {
		if problem.News.Harm.Exceeds(worst.Harm) {
			worst = problem.News
		}
	}

	switch worst.Harm {
	case news.Broken:
		return worst.Harm, describeServicesWithVerb(worst.Services, "is", "are") + " still down"
	case news.Degraded:
		return worst.Harm, describeServicesWithVerb(worst.Services, "is", "are") + " still degraded"
	default:
		return worst.Harm, "an outage remains"
	}
}
