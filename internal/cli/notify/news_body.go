package notify

// This file writes what follows the subject.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
)

const keepsFailingNote = "This is the third time within an hour. The next message comes once nothing has changed for half an hour."

// describeItems returns the paragraphs of all items. The first needs no heading, because that is the subject.
func (w newsWriter) describeItems() string {
	others := xslices.Map(w.items[1:], func(item news.Item) string { return joinLines(w.line(item), w.describeItem(item)) })
	return joinParagraphs(w.describeItem(w.items[0]), joinParagraphs(others...))
}

func (w newsWriter) describeItem(item news.Item) string {
	var since, remark, fix string
	if item.Kind != news.Began && !item.Since.IsZero() && !item.Since.Equal(w.Report.Run.Started) {
		since = "first found: " + item.Since.UTC().Format("2006-01-02 15:04 UTC")
	}

	switch {
	case item.IsLate:
		remark = "The message about this could not be delivered at the time."
	case len(item.StillDown) > 0:
		remark = describeDownMembers(item.StillDown) + ". For the fix, run carbonio-check all."
	case item.Kind == news.KeepsFailing:
		remark = keepsFailingNote
	}

	if item.Fix != "" {
		fix = "Fix:\n" + item.Fix
	}
	return joinParagraphs(joinLines(item.Details, since), joinLines(w.describeServices(item), remark), fix)
}

// describeServices returns the state of the services that an item harms or has harmed, as in "Broken: webmail.".
func (w newsWriter) describeServices(item news.Item) string {
	if item.Kind == news.Waived {
		return ""
	}
	concerned := slices.Concat(item.Services, item.Former.Services)

	var states []string
	titles := map[string][]string{}
	for _, service := range w.Report.Services {
		if !slices.Contains(concerned, service.Name) {
			continue
		}

		label := serviceLabels[service.State]
		if titles[label] == nil {
			states = append(states, label)
		}
		titles[label] = append(titles[label], service.Title())
	}
	return strings.Join(xslices.Map(states, func(label string) string { return label + ": " + english.List(titles[label]) + "." }), " ")
}

var serviceLabels = map[userservice.State]string{
	userservice.Broken:   "Broken",
	userservice.Degraded: "Degraded",
	userservice.NotSeen:  "Not yet seen to work",
	userservice.Works:    "Working",
}

// describeWhatElseIsOpen returns one line on the open incidents that the message is not about, or "".
func (w newsWriter) describeWhatElseIsOpen() string {
	isInMessage := map[string]bool{}
	for _, change := range w.Changes {
		isInMessage[change.Key()] = true
	}

	others := xslices.Filter(w.Open, func(problem report.Known) bool { return !isInMessage[problem.Key()] })
	if len(others) == 0 {
		return ""
	}
	slices.SortStableFunc(others, func(a, b report.Known) int {
		return slices.Index(checks.Statuses, b.Status) - slices.Index(checks.Statuses, a.Status)
	})

	texts := xslices.Map(others, func(problem report.Known) string {
		if len(w.Report.Run.Vantages) > 1 && len(problem.News.Nodes) > 0 {
			return problemWords(problem.News) + " (" + w.describeNodes(problem.News.Nodes) + ")"
		}
		return problemWords(problem.News)
	})
	return "Also open: " + strings.Join(english.Truncate(texts, maxOpenIncidents), "; ") + "."
}
