package report

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/report/terminal"
)

// Changes writes what differs from a run of an earlier time: nothing where nothing does.
func Changes(w io.Writer, r Report, since time.Time, changes []Change, t terminal.Terminal) error {
	if len(changes) == 0 {
		return nil
	}
	p := newPage(r, t, levels[0])
	if t.Verbose {
		p.detail = everything
	}
	p.Flow(0, 2, terminal.Span{Text: changed(r, changes), Style: terminal.Bold}, terminal.Span{Text: sinceThen(since) + cutShort(r.Run), Style: terminal.Dim})
	for _, kind := range []Kind{Appeared, Changed, Settled, Still} {
		shown := map[string]bool{}
		for _, c := range of(kind, changes) {
			shown[c.Key()] = true
		}
		for _, s := range sections {
			entries := fold(r.Findings, s.status, func(f Result) bool { return shown[f.Key()] && s.belongs(f) })
			p.section(strings.ToUpper(string(kind)+": "+s.title), s.status, entries)
		}
	}
	p.past(Flapping, checks.Warn, changes)
	p.waived(results(of(Excused, changes)))
	p.past(Unchecked, checks.Unknown, changes)
	p.past(Gone, checks.Skip, changes)
	p.past(Fixed, checks.Pass, changes)
	_, err := w.Write(p.Bytes())
	return err
}

// changed counts: "svc1.example.com: 2 new, 1 fixed".
func changed(r Report, changes []Change) string {
	who := many(len(r.Run.Vantages), "node")
	if len(r.Run.Vantages) == 1 {
		who = r.Run.Vantages[0].Node
	}
	var counts []string
	for _, kind := range kinds {
		found := results(of(kind, changes))
		if kind != Appeared { // it may be from a stored run
			markOwn(found)
		}
		if n := countFaults(found, func(Result) bool { return true }); n > 0 {
			counts = append(counts, fmt.Sprintf("%d %s%s", n, kind, bySection(kind, found)))
		}
	}
	return who + ": " + strings.Join(counts, ", ")
}

// bySection tells apart what is new, where it is not all of one sort: " (16 to fix, 10 warnings)".
func bySection(kind Kind, found []Result) string {
	var counts []string
	for _, s := range sections {
		switch n := countFaults(found, func(f Result) bool { return f.Status == s.status && s.belongs(f) }); {
		case n == 0:
		case s.status == checks.Warn:
			counts = append(counts, many(n, "warning"))
		default:
			counts = append(counts, fmt.Sprintf("%d %s", n, strings.ToLower(s.title)))
		}
	}
	if kind != Appeared || len(counts) < 2 {
		return ""
	}
	return " (" + strings.Join(counts, ", ") + ")"
}

func sinceThen(t time.Time) string {
	if t.IsZero() {
		return "  (first run)"
	}
	return "  since " + t.UTC().Format("2006-01-02 15:04 UTC")
}

func cutShort(run Run) string {
	if run.Interrupted {
		return ", interrupted: the rest was not checked"
	}
	return ""
}

// of are the changes of one kind.
func of(kind Kind, changes []Change) []Change {
	return slices.DeleteFunc(slices.Clone(changes), func(c Change) bool { return c.Kind != kind })
}

func results(changes []Change) []Result {
	out := make([]Result, len(changes))
	for i, c := range changes {
		out[i] = c.Result
	}
	return out
}

// past lists what is not there now, or may not be the next time, as it was last seen.
func (p *page) past(kind Kind, status checks.Status, changes []Change) {
	changes = of(kind, changes)
	for i, c := range changes {
		if i == 0 {
			p.Blank()
			p.Flow(0, 0, terminal.Span{Text: strings.ToUpper(string(kind)), Style: terminal.Bold})
		}
		same := func(o Change) bool { return o.Reason == c.Reason }
		if slices.IndexFunc(changes, same) < i {
			continue // listed with the first one
		}
		indent := 2
		if c.Reason != "" {
			p.Flow(indent, 4, terminal.Span{Text: c.Reason})
			indent = 4
		}
		p.were(indent, status, slices.DeleteFunc(slices.Clone(changes), func(o Change) bool { return !same(o) }))
	}
}

// were lists problems as they were.
func (p *page) were(indent int, status checks.Status, changes []Change) {
	since := map[string]time.Time{} // the earliest, by check
	were := results(changes)
	for i, c := range changes {
		if first := since[c.Check]; first.IsZero() || c.Since.Before(first) {
			since[c.Check] = c.Since
		}
		were[i].Evidence, were[i].Steps = nil, nil // what nobody needs any more tells nothing apart
	}
	markOwn(were)
	remarks := overTargets(overVantages(were))
	if p.detail != everything {
		remarks = condensed(remarks)
	}
	for _, r := range remarks {
		e := &entry{remarks: []*remark{r}}
		when := "  was: "
		if at := since[r.check]; !at.IsZero() {
			when = "  since " + at.UTC().Format(time.DateOnly) + ": "
		}
		p.Flow(indent, indent+4, mark(status), terminal.Span{Text: " " + r.check, Style: terminal.Bold}, times(e), terminal.Span{Text: when + p.say(r)})
	}
}
