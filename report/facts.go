package report

// This file presents the lines of facts, which the modules write; see [checks.Module.Summarize].

import (
	"strconv"
	"strings"

	"carbonio-check/internal/model/outages"
	"carbonio-check/internal/x/xslices"
)

// A factLine is what a run has found about one subject.
type factLine struct {
	Subject string
	State   subjectState
	Facts   string
	// Pointer leads to the subject's problems, as in "(see 2)". It is empty if there are none.
	Pointer string
}

// isOutagesRun reports whether the run asks only whether something is down. Its report shows nothing that is fine.
func (r Report) isOutagesRun() bool { return outages.IsSelectedBy(r.Run.Asked) }

// factLines returns a line for each subject that applies and has facts.
func (r Report) factLines() []factLine {
	overview := r.overview()

	entriesBySubject := map[string][]int{}
	for result := range xslices.Pointers(r.Findings) {
		if !result.IsProblem() && !result.isFoldedProblem() {
			continue
		}
		if entry := overview.entryOf(result); entry != nil {
			for _, subject := range []string{result.Subject(), result.screenSubject} {
				entriesBySubject[subject] = append(entriesBySubject[subject], entry.number)
			}
		}
	}

	var lines []factLine
	for _, subject := range overview.screenSubjects {
		if facts := r.facts[subject.Name]; facts != "" && subject.Applies() {
			pointer := overview.pointToEntries(subject, entriesBySubject[subject.Name])
			lines = append(lines, factLine{Subject: subject.Name, State: subject.ShownState(), Facts: facts, Pointer: pointer})
		}
	}
	return lines
}

// pointToEntries returns the pointer of a subject whose own results are in the entries with the given numbers.
func (o *overview) pointToEntries(subject *resultTotals, numbers []int) string {
	for _, cause := range subject.Causes {
		if number := o.numbersByRef[cause.String()]; number > 0 {
			numbers = append(numbers, number)
		}
	}

	switch state := subject.ShownState(); {
	case len(numbers) > 0:
		return "(see " + listWithAnd(xslices.Map(xslices.SortedUnique(numbers), strconv.Itoa), maxDetailedItems) + ")"
	case state == statePartlyChecked:
		return "(partly checked)"
	case state != statePassed:
		return "(see Waived)"
	}
	return ""
}

// Text returns the facts, followed by the pointer.
func (l factLine) Text() string { return strings.TrimSpace(l.Facts + " " + l.Pointer) }
