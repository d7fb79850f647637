// Package history keeps what was found from one run to the next: a compressed file for
// each run, of which the newest also says what has been reported. A report is made from
// one run; what is new in it, and how numbers develop, is known here.
package history

import (
	"slices"
	"strings"
	"time"

	"carbonio-check/report"
	"carbonio-check/runner"
)

// Schema names the shape in which a run is written. read.go reads every one that was released.
const Schema = "carbonio-check/history/v1"

// A Run is what is kept of one.
type Run struct {
	Schema  string         `json:"schema"`
	Started time.Time      `json:"started"`
	Tool    string         `json:"tool"`
	Nodes   []string       `json:"nodes"`             // that looked
	Machine string         `json:"machine,omitempty"` // the only one, whatever it is called: see [Machine]
	Verdict runner.Verdict `json:"verdict"`
	Summary report.Summary `json:"summary"`
	// Told is when changes were last shown, and Problems are those of then, and those that were
	// fixed not long before: what nobody has been shown is still new.
	Told     time.Time     `json:"told"`
	Problems []Problem     `json:"problems"`
	Measured []Measurement `json:"measured"`
}

// A Problem is a finding that somebody should look at, as it was last seen, and how it has
// been since.
type Problem struct {
	report.Known
	Since    time.Time `json:"since"`    // when it was first found
	Reported time.Time `json:"reported"` // when it was last shown
	// Past has a letter for each of the last runs that could tell, the newest last: x where the
	// problem was there, a dot where it was not.
	Past      string `json:"past"`
	Flapping  bool   `json:"flapping,omitempty"`
	Unchecked bool   `json:"unchecked,omitempty"` // nobody looks any more, which was shown
}

const (
	there, away = "x", "."
	// states is how many runs decide whether a problem comes and goes. Icinga takes 20
	// (https://icinga.com/docs/icinga-2/latest/doc/08-advanced-topics/), which at a run each
	// night would be three weeks.
	states = 10
	// flapping begins above the first share of changes, and ends below the second, or when the
	// problem has stayed for three runs: then it is there.
	flapsAbove, flapsBelow = 0.30, 0.25
	stays                  = there + there + there
)

// A Measurement is a number that a check measured.
type Measurement struct {
	Metric  string  `json:"metric"`
	Target  string  `json:"target,omitempty"`
	Vantage string  `json:"vantage,omitempty"`
	Value   float64 `json:"value"`
}

// Next is what is kept of a run after this one, and what somebody should be told: what has
// changed, and what has been there for longer than remind since it was last said.
func (last Run) Next(r report.Report, remind time.Duration) (Run, []report.Change) {
	next := Run{
		Schema: Schema, Started: r.Run.Started, Tool: r.Run.Tool, Nodes: r.Nodes(),
		Verdict: r.Verdict, Summary: r.Summary, Told: r.Run.Started, Measured: measured(r),
	}
	var known []report.Known
	problems := map[string]*Problem{}
	for _, p := range last.Problems {
		problems[p.Key()] = &p
		if p.open() || p.Flapping {
			known = append(known, p.Known)
		}
	}
	changed := map[string]*report.Change{}
	for _, c := range report.Compare(known, r) {
		changed[c.Key()] = &c
		if problems[c.Key()] == nil {
			problems[c.Key()] = &Problem{}
		}
	}
	seen := map[string]bool{}
	for _, k := range r.Known() {
		seen[k.Key()] = true
		problems[k.Key()].Known = k
	}
	var told []report.Change
	for _, key := range inOrder(r, last) {
		p := problems[key]
		if p == nil {
			continue
		}
		delete(problems, key) // each once
		if c := p.step(changed[key], seen[key], r.Run.Started, remind); c.Kind != "" {
			told = append(told, c)
		}
		if strings.Contains(p.Past, there) {
			next.Problems = append(next.Problems, *p)
		}
	}
	return next, told
}

// Untold is the run when nobody was shown what has changed since last: that is still new.
func (r Run) Untold(last Run) Run {
	r.Told, r.Problems = last.Told, last.Problems
	return r
}

// inOrder are the keys of what is in the report, then of what no longer is.
func inOrder(r report.Report, last Run) []string {
	var out []string
	for _, f := range r.Findings {
		out = append(out, f.Key())
	}
	for _, p := range last.Problems {
		out = append(out, p.Key())
	}
	return out
}

func (p *Problem) open() bool { return strings.HasSuffix(p.Past, there) }

// step takes a problem one run further, and says what to report of it; of no kind where nothing
// is to be said. It is seen where the run found it again.
func (p *Problem) step(c *report.Change, seen bool, now time.Time, remind time.Duration) report.Change {
	was, before := p.open(), p.Flapping
	unchecked := c != nil && c.Kind == report.Unchecked
	switch {
	case unchecked && (p.Unchecked || !was), // said, or it was away
		c == nil && !seen && (was || before): // it could not be seen, or hides behind another one
		return report.Change{}
	case unchecked:
		p.Unchecked = true
		return p.tell(*c, now)
	}
	p.note(seen, now)
	due := seen && now.Sub(p.Reported) >= remind
	switch {
	case c != nil && c.Kind == report.Appeared && before: // worse than it ever was
		return p.tell(*c, now)
	case p.Flapping && (!before || due):
		return p.tell(report.Change{Kind: report.Flapping, Result: p.Result}, now)
	case p.Flapping:
		return report.Change{}
	case before && seen:
		return p.tell(report.Change{Kind: report.Settled, Result: p.Result}, now)
	case c != nil:
		return p.tell(*c, now)
	case due:
		return p.tell(report.Change{Kind: report.Still, Result: p.Result}, now)
	}
	return report.Change{}
}

// note adds a run that checked for the problem to its past.
func (p *Problem) note(seen bool, now time.Time) {
	p.Unchecked = false
	if seen && !p.open() {
		p.Since = now
	}
	if seen {
		p.Past += there
	} else {
		p.Past += away
	}
	p.Past = p.Past[max(0, len(p.Past)-states):]
	if p.Reported.After(now) { // the clock was set back
		p.Reported = now
	}
	p.Flapping = flaps(p.Past, p.Flapping)
}

// tell notes that the problem is shown.
func (p *Problem) tell(c report.Change, now time.Time) report.Change {
	p.Reported, p.Result, c.Since = now, c.Result, p.Since
	return c
}

// flaps says whether a problem comes and goes, as Icinga does: newer changes count for
// more, and what flaps has to be quiet for a while before it no longer does.
func flaps(past string, already bool) bool {
	share := 0.0
	for i := 1; i < len(past); i++ {
		if past[i] != past[i-1] {
			age := float64(len(past)-1-i) / (states - 1)
			share += (1.15 - 0.35*age) / states
		}
	}
	switch {
	case strings.HasSuffix(past, stays):
		return false
	case already:
		return share >= flapsBelow
	}
	return share > flapsAbove
}

func measured(r report.Report) []Measurement {
	var out []Measurement
	for _, f := range r.Findings {
		for metric, value := range f.Measured {
			out = append(out, Measurement{metric, f.Target, f.Vantage, value})
		}
	}
	slices.SortStableFunc(out, func(a, b Measurement) int { return strings.Compare(a.key(), b.key()) })
	return out
}

func (m Measurement) key() string { return m.Metric + "\x00" + m.Target + "\x00" + m.Vantage }
