package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/report/terminal"
)

// section draws the entries of one status.
func (p *page) section(title string, status checks.Status, entries []*entry) {
	if len(entries) == 0 {
		return
	}
	p.Blank()
	p.Flow(0, 0, terminal.Span{Text: title, Style: terminal.Bold})
	most := p.detail.entries
	if status == checks.Unknown || status == checks.Warn && p.detail.fix == 0 {
		most = min(most, p.detail.questions)
	}
	for i, e := range entries {
		if p.full() { // it will be drawn again, in less detail
			return
		}
		if i == most {
			p.omitted = true
			p.Flow(2, 6, terminal.Span{Text: fmt.Sprintf("and %d more", len(entries)-i), Style: terminal.Dim})
			return
		}
		if i > 0 && status == checks.Fail && p.detail.evidence {
			p.Blank()
		}
		p.entry(status, e)
	}
}

// entry draws what is wrong, where, and what to do about it.
func (p *page) entry(status checks.Status, e *entry) {
	if e.size() > p.detail.remarks && e.oneCheck() {
		short := *e
		short.remarks = condensed(e.remarks)
		e, p.omitted = &short, p.omitted || len(short.remarks) < len(e.remarks)
	}
	first := e.remarks[0]
	switch {
	case len(e.remarks) == 1:
		p.Flow(2, 6, mark(status), terminal.Span{Text: " " + first.check, Style: terminal.Bold}, times(e), terminal.Span{Text: "  " + p.say(first)})
	case e.oneCheck():
		p.Flow(2, 6, mark(status), terminal.Span{Text: " " + first.check, Style: terminal.Bold}, times(e))
		p.remarks(e, p.say)
	default:
		p.Flow(2, 6, mark(status), terminal.Span{Text: " " + first.message}, times(e))
		p.remarks(e, func(r *remark) string {
			return r.check + "  " + p.located(r.targetsAlone(p.detail.names), p.detail.names)
		})
	}
	p.rows(6, p.particulars(status, e))
}

// particulars are the rows below the heading of an entry. The fix is the last, so that nothing is
// pasted along with it.
func (p *page) particulars(status checks.Status, e *entry) []row {
	var rows []row
	for _, cause := range e.causes {
		rows = append(rows, row{label: "cause", text: cause})
	}
	if p.detail.evidence {
		rows = append(rows, evidence(e.facts(), status)...)
	}
	brief := p.detail.fix == 0 && p.owed <= 0
	p.omitted = p.omitted || brief
	if n := e.blocks(); n > 0 && !brief {
		label, text, _ := strings.Cut(alsoBlocks(n, e.blocked), " ")
		rows = append(rows, row{label: label, text: text})
	}
	if len(e.causes) == 0 && !brief {
		rows = append(rows, p.fixes(p.remedies(e.findings()))...)
	}
	return rows
}

func (p *page) say(r *remark) string { return p.located(r, p.detail.names) }

// times is how many findings an entry of several combines.
func times(e *entry) terminal.Span {
	if e.size() == 1 {
		return terminal.Span{}
	}
	return terminal.Span{Text: fmt.Sprintf("  ×%d", e.size()), Style: terminal.Dim}
}

// remarks draws those of an entry that has several.
func (p *page) remarks(e *entry, saying func(*remark) string) {
	shared := e.facts()
	for i, r := range e.remarks {
		if i == p.detail.remarks {
			p.omitted = true
			p.Flow(6, 8, terminal.Span{Text: fmt.Sprintf("and %d more", len(e.remarks)-i), Style: terminal.Dim})
			return
		}
		p.Flow(6, 8, terminal.Span{Text: saying(r)})
		if len(e.remarks) <= detailed && p.detail.evidence {
			own := maps.Clone(r.facts)
			maps.DeleteFunc(own, func(name, _ string) bool { _, ok := shared[name]; return ok })
			p.rows(8, evidence(own, checks.Warn))
		}
	}
}

// A row is a fact about an entry.
type row struct {
	label, text string
	style       terminal.Style
	paste       bool // a command: it is never broken
	comment     bool // advice among commands: each of its lines begins with #
}

// evidence makes rows of facts: what was seen and what was wanted under each
// other, and of a failure the rest as well.
func evidence(facts map[string]string, status checks.Status) []row {
	order := []string{"seen", "want"}
	if status == checks.Fail {
		for _, name := range slices.Sorted(maps.Keys(facts)) {
			if name != "seen" && name != "want" {
				order = append(order, name)
			}
		}
	}
	var rows []row
	for _, name := range order {
		if text, ok := facts[name]; ok {
			rows = append(rows, row{label: name, text: text})
		}
	}
	return rows
}

// fixes makes rows of as many remedies as there is room for, and of one while the page owes
// any. None is cut: half a remedy may do harm.
func (p *page) fixes(remedies []checks.Remedy) []row {
	if len(remedies) == 0 {
		return nil
	}
	shown := 0
	switch {
	case p.detail.fix == unlimited:
		shown = len(remedies)
	case p.owed > 0:
		shown = 1
	}
	for shown < len(remedies) && height(pasteLines(remedies[:shown+1]...)) <= p.detail.fix+1 {
		shown++
	}
	rows := pasteLines(remedies[:shown]...)
	switch more := len(remedies) - shown; {
	case shown == 0:
		rows = []row{{text: "see --verbose", style: terminal.Dim}}
	case more > 0:
		rows = append(rows, row{text: fmt.Sprintf("# and %d more: --verbose", more), style: terminal.Dim})
	}
	p.owed, p.omitted, rows[0].label = p.owed-1, p.omitted || shown < len(remedies), "fix"
	return rows
}

// height is how many lines rows take on the widest screen: a command that names a hundred nodes
// takes many.
func height(rows []row) int {
	n := 0
	for _, r := range rows {
		n += 1 + len(r.text)/widest
	}
	return n
}

// rows draws facts, aligned.
func (p *page) rows(indent int, rows []row) {
	const least, most, gap = 4, 12, 3
	column := least
	for _, r := range rows {
		column = min(max(column, p.Measure(r.label)), most)
	}
	hang := indent + column + gap
	for _, r := range rows {
		for i, text := range p.lines(r, p.Width()-hang) {
			label := terminal.Span{Text: r.label, Style: terminal.Dim}
			if i > 0 {
				label.Text = ""
			}
			value := terminal.Span{Text: strings.Repeat(" ", max(column-p.Measure(label.Text), 0)+gap) + text, Style: r.style}
			if r.paste || r.comment {
				p.Line(indent, label, value)
			} else {
				p.Flow(indent, hang, label, value)
			}
		}
	}
}

// lines are those of a row. A comment is broken here, so that no part of it becomes a command.
func (p *page) lines(r row, width int) []string {
	if !r.comment {
		return strings.Split(r.text, "\n")
	}
	out := []string{"#"}
	for word := range strings.FieldsSeq(strings.TrimPrefix(r.text, "#")) {
		if last := out[len(out)-1]; last != "#" && p.Measure(last+" "+word) > width {
			out = append(out, "#")
		}
		out[len(out)-1] += " " + word
	}
	return out
}
