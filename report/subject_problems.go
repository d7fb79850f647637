package report

// This file words why a subject has no tick. The words are the headlines of the subject's results in the entries, so that a
// line's mark, its words and the entry to which it points cannot disagree.

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/x/xslices"
)

// maxFailuresInLine is how many failures a subject's line words. Of lesser problems, it words only the worst.
const maxFailuresInLine = 2

// statesFromWorst lists the states that a problem can give its subject.
var statesFromWorst = []subjectState{stateFailed, stateAffected, stateUnknown, stateWarning}

// A subjectProblem is a phrase in a subject's line.
type subjectProblem struct {
	Words string
	// Numbers are those of the entries that the words stand for. A problem that is waived or left out has none.
	Numbers []int
	// Others is set in the last phrase of a line, to the numbers of the entries that the line has no words for.
	Others []int
}

// Pointer returns a text such as "(see 2 and 3; also 7)", or "" if the problem has no entry.
func (p subjectProblem) Pointer() string {
	list := func(numbers []int) string { return listWithAnd(xslices.Map(numbers, strconv.Itoa), maxDetailedItems) }

	switch {
	case len(p.Numbers) == 0:
		return ""
	case len(p.Others) == 0:
		return "(see " + list(p.Numbers) + ")"
	}
	return "(see " + list(p.Numbers) + "; also " + list(p.Others) + ")"
}

// A share is the part that a subject has in one entry.
type share struct {
	headlineGroup
	number int
	// state is the one that the subject would have if this were its only share.
	state subjectState
}

// describeProblemsOf returns the problems of a subject that has no tick, first the one that has decided its mark.
func (d describer) describeProblemsOf(report Report, subject *resultTotals) []subjectProblem {
	shares := d.sharesOf(report.overview(), subject)
	if len(shares) == 0 {
		return []subjectProblem{{Words: d.describeUnlistedProblem(report.Findings, subject)}}
	}

	var problems []subjectProblem
	var rest []share
	for i, alike := range groupBy(shares, func(s share) string { return s.problem }) {
		if i == 0 || i < maxFailuresInLine && alike[0].state == stateFailed {
			group := mergeAlikeGroups(xslices.Map(alike, func(s share) headlineGroup { return s.headlineGroup }))[0]
			problems = append(problems, subjectProblem{Words: d.describeGroup(group), Numbers: numbersOf(alike)})
		} else {
			rest = append(rest, alike...)
		}
	}

	problems[len(problems)-1].Others = numbersOf(rest)
	return problems
}

func numbersOf(shares []share) []int {
	return xslices.SortedUnique(xslices.Map(shares, func(s share) int { return s.number }))
}

// sharesOf returns the subject's shares in the entries, first those that have the subject's state, and then from the worst.
//
// Only the subject of an entry's head has the head's words, so that one fault does not give many lines the same ones. Another
// subject has those of its own worst result in the entry. If it is only derived from the entry, it names the head's subject.
func (d describer) sharesOf(overview *overview, subject *resultTotals) []share {
	isCause := map[int]bool{}
	for _, cause := range subject.Causes {
		isCause[overview.numbersByRef[cause.String()]] = true
	}

	var shares []share
	for _, entry := range overview.entries() {
		head := *entry.headline()
		own := slices.Concat(
			xslices.Filter(entry.allResults(), subject.owns),
			xslices.Filter(entry.consequences, func(result Result) bool { return subject.owns(result) && result.isFoldedProblem() }))

		switch {
		case subject.owns(head):
			shares = append(shares, share{d.groupAround(head, own), entry.number, slices.MinFunc(own, compareFromWorst).subjectState()})
		case len(own) > 0:
			worst := slices.MinFunc(own, compareFromWorst)
			shares = append(shares, share{d.groupAround(worst, own), entry.number, worst.subjectState()})
		case isCause[entry.number]:
			words := "affected by the problem in " + cmp.Or(head.screenSubject, head.Subject())
			shares = append(shares, share{headlineGroup{problem: words}, entry.number, stateAffected})
		}
	}

	order := slices.Concat([]subjectState{subject.State()}, statesFromWorst)
	slices.SortStableFunc(shares, func(a, b share) int { return slices.Index(order, a.state) - slices.Index(order, b.state) })
	return shares
}

// describeUnlistedProblem returns the words for a subject that has no share in any entry: its worst problem that is waived
// or left to a full run, or else that something was not checked.
func (d describer) describeUnlistedProblem(results []Result, subject *resultTotals) string {
	var waived, hidden []Result
	for result := range xslices.Pointers(results) {
		switch {
		case result.hidesProblem && subject.owns(*result):
			hidden = append(hidden, *result)
		case result.Waived == nil, !result.hasProblemStatus() && !result.isFoldedProblem():
		case subject.owns(*result), slices.Contains(subject.Causes, result.ref()):
			waived = append(waived, *result)
		}
	}

	switch {
	case subject.ShownState() != statePartlyChecked && len(waived) > 0:
		return d.describeGroup(d.groupAround(slices.MinFunc(waived, compareFromWorst), waived)) + " (waived)"
	case len(hidden) == 0:
		return "partly checked"
	}
	return d.describeHiddenProblems(hidden) + " (left to a full run)"
}

// describeHiddenProblems returns the first few headlines of the skips that stand for problems.
func (d describer) describeHiddenProblems(skips []Result) string {
	var groups []headlineGroup
	for _, skip := range skips {
		if skip.hiddenHeadline != "" {
			groups = append(groups, headlineGroup{problem: skip.hiddenHeadline, nodes: skip.nodesAtFault(d.allNodes)})
		}
	}
	if len(groups) == 0 {
		return skips[0].unknownHeadline().Problem
	}

	phrases := xslices.Map(mergeAlikeGroups(groups), d.describeGroup)
	return strings.Join(phrases[:min(len(phrases), maxFailuresInLine)], "; ")
}

// subjectState returns the state that a problem gives its subject.
func (r Result) subjectState() subjectState {
	if r.BlockedBy != nil {
		return stateAffected
	}
	return subjectState(r.Status)
}

// compareFromWorst orders problems by the state that they give their subject. Among consequences, an unknown result comes last,
// because it says the least.
func compareFromWorst(a, b Result) int {
	weighConsequence := func(result Result) int {
		if status := result.foldedStatus(); status != checks.Unknown {
			return judged.Severity(status)
		}
		return 0
	}
	return cmp.Or(
		slices.Index(statesFromWorst, a.subjectState())-slices.Index(statesFromWorst, b.subjectState()),
		weighConsequence(b)-weighConsequence(a))
}
