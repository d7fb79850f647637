package report

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// What is left out so that it all fits on one screen; --verbose and -o json have it.
const (
	widest      = 120 // wider than that no line reads well
	screen      = 60  // lines that a report takes at most, unless it is asked to be verbose
	mostRemarks = 16  // of one entry
	mostFixes   = 16  // lines of them in one entry
	mostNames   = 16  // in a list of targets
	mostNodes   = 2   // in a list of nodes that looked
	detailed    = 3   // remarks of one entry up to which each shows its own evidence
)

// A detail is how much is drawn of each entry.
type detail struct {
	evidence  bool // what was seen and wanted
	remarks   int  // of one entry
	names     int  // in a list of targets
	fix       int  // lines of a remedy; 0: what is wrong and no more, after the first remedy
	entries   int  // of a section
	questions int  // of what is unknown and, without remedies, of the warnings
	notes     int  // on how the report was made
}

const unlimited = math.MaxInt

// everything is the detail of --verbose.
var everything = detail{true, unlimited, unlimited, unlimited, unlimited, unlimited, unlimited}

// levels are tried one after the other, until the report fits on a screen.
var levels = []detail{
	{true, mostRemarks, mostNames, mostFixes, unlimited, unlimited, unlimited},
	{true, 6, 6, 4, unlimited, 8, 8},
	{false, 3, 4, 4, unlimited, 4, 4},
	{false, 2, 2, 2, unlimited, 2, 2},
	{false, 1, 2, 0, unlimited, 2, 2},
	{false, 1, 2, 0, 12, 2, 2},
	{false, 1, 2, 0, 8, 1, 2},
	{false, 1, 2, 0, 3, 1, 2},
}

// TTY writes the report for a person: the verdict and its causes first, quiet
// when all is well, every fix ready to paste, and no more than a screen of it.
func TTY(w io.Writer, r Report, t terminal.Terminal) error {
	entries := make([][]*entry, len(sections))
	for i, s := range sections {
		entries[i] = fold(r.Findings, s.status, s.belongs)
	}
	p := fitted(r, entries, t)
	out := p.Bytes()
	if !p.fits(t) {
		out = append(out, recall(r, entries, t).Bytes()...)
	}
	_, err := w.Write(out)
	return err
}

// fitted is the report in as much detail as a screen holds. The room that is left goes to the
// remedies of the next entries.
func fitted(r Report, entries [][]*entry, t terminal.Terminal) *page {
	drawn := func(d detail, room, remedies int) *page {
		p := newPage(r, t, d)
		p.room, p.owed = room, remedies
		p.draw(r, entries)
		return p
	}
	if t.Verbose {
		return drawn(everything, 0, 1)
	}
	for _, d := range levels {
		p := drawn(d, screen, 1)
		if p.full() {
			continue
		}
		for remedies := 2; p.omitted && p.owed <= 0; remedies++ {
			more := drawn(d, screen, remedies)
			if more.Rows(more.Width()) > screen {
				break
			}
			p = more
		}
		return p
	}
	return drawn(levels[len(levels)-1], 0, 1)
}

// draw draws the report, of which the entries are given by section: all of
// it, or until the room is full.
func (p *page) draw(r Report, entries [][]*entry) {
	p.header(r)
	p.Blank()
	p.verdict(r)
	p.notes()
	p.overview(r.Findings)
	for i, s := range sections {
		p.section(strings.ToUpper(s.title), s.status, entries[i])
	}
	p.waived(r.Findings)
	if p.detail == everything {
		p.network(r)
	}
	p.restarts(r)
	p.unexamined()
	p.footer(r)
}

// sections are what a report tells apart, the worst first.
var sections = []struct {
	title   string
	status  checks.Status
	belongs func(Result) bool
}{
	{"Stopped", checks.Fail, func(f Result) bool { return f.Stopped }},
	{"To fix", checks.Fail, func(f Result) bool { return !f.Stopped && f.Waived == nil }},
	{"Warnings", checks.Warn, unwaived},
	{"Unknown", checks.Unknown, unwaived},
}

func unwaived(f Result) bool { return f.Waived == nil }

// A page is a report being drawn.
type page struct {
	*terminal.Canvas
	wording
	detail  detail
	room    int  // lines that it may take; 0: any number
	owed    int  // how many more entries get a remedy, whatever the detail
	omitted bool // something was left out
}

func newPage(r Report, t terminal.Terminal, d detail) *page {
	t.Width = min(t.Width, widest)
	return &page{Canvas: terminal.NewCanvas(t), detail: d, owed: 1, wording: newWording(r)}
}

// fits says whether all of the page is in sight, above the prompt.
func (p *page) fits(t terminal.Terminal) bool { return t.Height == 0 || p.Rows(t.Width) < t.Height }

// mark is the symbol of a status, in its colour.
func mark(s checks.Status) terminal.Span {
	switch s {
	case checks.Pass:
		return terminal.Span{Text: "✓", Style: terminal.Green}
	case checks.Warn:
		return terminal.Span{Text: "!", Style: terminal.Yellow}
	case checks.Fail:
		return terminal.Span{Text: "✗", Style: terminal.Red}
	case checks.Skip:
		return terminal.Span{Text: "–", Style: terminal.Dim}
	}
	return terminal.Span{Text: "?", Style: terminal.Magenta}
}

// header says what ran, where, and against what.
func (p *page) header(r Report) {
	title := "carbonio-check " + p.run.Tool
	if len(p.run.Vantages) == 1 {
		title += "  " + p.run.Vantages[0].Node
	}
	var about []terminal.Span
	width := p.Measure(title)
	for _, fact := range facts(r) {
		about = append(about, terminal.Span{Text: "  " + fact, Whole: true})
		width += p.Measure("  " + fact)
	}
	if width <= p.Width() {
		p.Flow(0, 2, append([]terminal.Span{{Text: title, Style: terminal.Bold}}, about...)...)
	} else {
		p.Flow(0, 2, terminal.Span{Text: title, Style: terminal.Bold})
		p.Flow(0, 2, about...)
	}
	if p.run.Assumed != "" {
		p.Flow(2, 2, terminal.Span{Text: p.run.Assumed, Style: terminal.Dim})
	}
}

// notes say how the report was made.
func (p *page) notes() {
	for i, n := range p.run.Notes {
		if i == p.detail.notes {
			p.omitted = true
			p.Flow(2, 4, terminal.Span{Text: fmt.Sprintf("note: and %d more notes", len(p.run.Notes)-i), Style: terminal.Yellow})
			return
		}
		p.Flow(2, 4, terminal.Span{Text: "note: " + n, Style: terminal.Yellow})
	}
}

// overview has each subject, with the mark of its worst
// finding. Subjects that do not apply are one line, and so are those that wait for a failure
// to be mended.
func (p *page) overview(findings []Result) {
	var idle, blocked []string
	subjects := sumUp(findings)
	var cells [][]terminal.Span
	for _, s := range subjects {
		switch {
		case s.judged() > 0:
			cells = append(cells, cell(s.Name, s.Summary))
		case s.Blocked > 0:
			blocked = append(blocked, s.Name)
		default:
			idle = append(idle, s.Name)
		}
	}
	if len(cells) > 0 {
		p.Blank()
		p.Grid(2, cells)
	}
	if len(blocked) > 0 {
		p.Flow(2, 4, terminal.Span{Text: "– blocked by a failure: " + strings.Join(blocked, ", "), Style: terminal.Dim})
	}
	if len(idle) > 0 && len(cells) > 0 {
		p.Flow(2, 4, terminal.Span{Text: "– does not apply here: " + strings.Join(idle, ", "), Style: terminal.Dim})
	}
}

// cell is a subject in the overview: its worst mark, and how many findings have it.
func cell(subject string, s Summary) []terminal.Span {
	count := map[checks.Status]string{
		checks.Fail: fmt.Sprintf("%d failed", s.Fail), checks.Unknown: fmt.Sprintf("%d unknown", s.Unknown),
		checks.Warn: many(s.Warn, "warning"), checks.Skip: fmt.Sprintf("%d waived", s.Waived),
	}[s.worst()]
	if count == "" {
		return []terminal.Span{mark(checks.Pass), {Text: " " + subject}}
	}
	return []terminal.Span{mark(s.worst()), {Text: " " + subject}, {Text: " " + count, Style: terminal.Dim}}
}

// full says whether there is more than the page has room for.
func (p *page) full() bool { return p.room > 0 && p.Lines() > p.room }

// answer is the verdict in a line.
func (p *page) answer(r Report) {
	word := terminal.Span{Text: headline(r), Style: terminal.Magenta, Whole: true}
	switch r.Verdict {
	case runner.Ready, runner.Passed:
		word.Style = terminal.Green
	case runner.NotReady, runner.Failed:
		word.Style = terminal.Red
	}
	p.Flow(0, 2, word, terminal.Span{Text: extent(r) + ": " + counts(r)}, terminal.Span{Text: "   " + took(r.Run), Style: terminal.Dim, Whole: true})
}

// verdict is the answer, and what it leaves out.
func (p *page) verdict(r Report) {
	p.answer(r)
	if missing := notConfigured(r); missing != "" && r.Verdict != runner.NothingChecked {
		p.Flow(2, 4, terminal.Span{Text: "skipped, not configured: " + missing, Style: terminal.Dim})
	}
	if r.Verdict == runner.NothingChecked {
		p.Flow(2, 4, terminal.Span{Text: "carbonio-check list     # which checks apply here, and why the others do not", Style: terminal.Cyan})
	}
}

// restarts is the plan of an upgrade, or of a maintenance that was asked about, which a person
// wants to see though nothing is wrong with it.
func (p *page) restarts(r Report) {
	plan := restarts(r)
	if plan == nil {
		return
	}
	p.Blank()
	p.Flow(0, 0, terminal.Span{Text: "RESTARTS", Style: terminal.Bold}, terminal.Span{Text: "  " + plan[0]})
	for _, turn := range plan[1:] {
		p.Flow(2, 5, terminal.Span{Text: turn})
	}
}

// restarts are a summary, then each turn.
func restarts(r Report) []string {
	asked := slices.ContainsFunc(r.Run.Asked, func(word string) bool { return strings.HasPrefix(checks.ResilienceOrderID, word) })
	i := slices.IndexFunc(r.Findings, func(f Result) bool {
		return f.Status == checks.Pass && (f.Check == checks.UpgradeWindowID || f.Check == checks.ResilienceOrderID && asked)
	})
	if i < 0 {
		return nil
	}
	plan := []string{r.Findings[i].Message}
	for turn := range strings.Lines(r.Findings[i].Evidence["seen"]) {
		plan = append(plan, strings.TrimSpace(turn))
	}
	return plan
}

// unexamined says what the verdict does not cover.
func (p *page) unexamined() {
	if len(p.run.Unexamined) == 0 {
		return
	}
	p.Blank()
	p.Flow(0, 0, terminal.Span{Text: "NOT EXAMINED", Style: terminal.Bold})
	for _, what := range p.run.Unexamined {
		p.Flow(2, 4, terminal.Span{Text: "– " + what, Style: terminal.Dim})
	}
}

// recall repeats the verdict and the first thing to do, which have scrolled out of sight.
func recall(r Report, entries [][]*entry, t terminal.Terminal) *page {
	least := levels[len(levels)-1]
	p := newPage(r, t, least)
	if p.first(r, entries); p.fits(t) {
		return p
	}
	p = newPage(r, t, least)
	p.owed = 0 // the fix would push the verdict out again
	if p.first(r, entries) {
		p.rows(6, []row{{label: "fix", text: "see above", style: terminal.Dim}})
	}
	return p
}

// first draws the verdict and the entry to begin with, and says whether there is one.
func (p *page) first(r Report, entries [][]*entry) bool {
	p.Blank()
	p.answer(r)
	for i, s := range sections {
		if first := slices.IndexFunc(entries[i], func(e *entry) bool { return len(e.causes) == 0 }); first >= 0 {
			p.Flow(0, 0, terminal.Span{Text: "FIRST", Style: terminal.Bold})
			p.entry(s.status, entries[i][first])
			return true
		}
	}
	return false
}

// footer says where to read on.
func (p *page) footer(r Report) {
	s := r.Summary
	if s.Fail+s.Warn+s.Unknown == 0 && !p.omitted {
		return
	}
	more := "details: carbonio-check explain CHECK"
	if p.omitted {
		more = "full report: --verbose; " + more
	}
	p.Blank()
	p.Flow(0, 2, terminal.Span{Text: more, Style: terminal.Dim})
}
