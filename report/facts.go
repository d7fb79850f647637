package report

// This file assembles the line of each subject: what is wrong, and then the facts, which the modules write; see
// [checks.Module.Summarize].

import (
	"slices"
	"strings"

	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/x/xslices"
)

// factsSeparator stands between a subject's problems and its facts.
const factsSeparator = "·"

// A factLine is what a run has found about one subject.
type factLine struct {
	Subject string
	State   subjectState
	// Problems say why the subject has no tick.
	Problems []subjectProblem
	Facts    string
}

// isOutagesRun reports whether the run asks only whether something is down. Its report has no facts.
func (r Report) isOutagesRun() bool { return r.Run.Kind == runkind.Outages }

// factLines returns a line for each subject that has facts, or no tick.
func (r Report) factLines() []factLine {
	d := newDescriber(r)

	var lines []factLine
	for _, subject := range xslices.Filter(r.overview().screenSubjects, (*resultTotals).Applies) {
		line := factLine{Subject: subject.Name, State: subject.ShownState(), Facts: r.facts[subject.Name]}
		if line.State != statePassed {
			line.Problems = d.describeProblemsOf(r, subject)
		}
		if line.State != statePassed || line.Facts != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// subjectsWithoutLine returns the names of the other subjects that apply. They have all passed.
func (o *overview) subjectsWithoutLine(lines []factLine) []string {
	var names []string
	for _, subject := range o.screenSubjects {
		if subject.Applies() && !slices.ContainsFunc(lines, func(line factLine) bool { return line.Subject == subject.Name }) {
			names = append(names, subject.Name)
		}
	}
	return names
}

// Text returns the problems, followed by the facts.
func (l factLine) Text() string {
	problems := strings.Join(xslices.Map(l.Problems, func(p subjectProblem) string { return strings.TrimSpace(p.Words + " " + p.Pointer()) }), "; ")
	if problems == "" || l.Facts == "" {
		return problems + l.Facts
	}
	return problems + " " + factsSeparator + " " + l.Facts
}
