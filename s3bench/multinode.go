package s3bench

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"carbonio-check/report/terminal"
)

// between is the time from the end of a step that others make too to the beginning of
// the next: for what is still under way, and for deleting.
const between = 3 * time.Second

// slot is the time of a step that others make too.
func (c Config) slot() time.Duration { return warmUp + c.Duration + between }

// Longest is how long a run takes at most that others make too, but for its cleaning up.
func (c Config) Longest() time.Duration {
	c = c.WithDefaults()
	return time.Duration(c.steps()) * c.slot()
}

// steps is how many there are.
func (c Config) steps() int {
	n := len(c.Threads) * max(1, len(c.Sizes))
	if c.Workload == Ladder {
		return 2 * n // written, then read
	}
	return n
}

// Together is what several nodes measured in one bucket: each alone, then all at once.
type Together struct {
	Schema  string  `json:"schema"`
	Nodes   []Share `json:"nodes"`
	Sums    []Sum   `json:"sums"`
	Verdict string  `json:"verdict"` // the worst of what they measured together
}

// TogetherSchema names its form in JSON.
const TogetherSchema = "carbonio-check/s3bench-together/v1"

// A Share is what one node measured.
type Share struct {
	Node     string  `json:"node"`
	Alone    *Result `json:"alone"`
	Together *Result `json:"together"`
	Failed   string  `json:"failed,omitempty"` // why one of them is missing
}

// A Sum is what all nodes moved in one step, added up.
type Sum struct {
	Op       string  `json:"op"`
	Size     int64   `json:"size"`
	Threads  int     `json:"threads"` // of each node
	Unit     string  `json:"unit"`
	Alone    float64 `json:"alone"` // as if none got in the way of another
	Together float64 `json:"together"`
}

// NewTogether adds up the steps that every node has measured both ways, and judges what the
// nodes measured together: that is how they will work.
func NewTogether(nodes []Share, l Limits) Together {
	slices.SortStableFunc(nodes, func(a, b Share) int { return cmp.Compare(a.Node, b.Node) })
	t := Together{Schema: TogetherSchema, Nodes: append([]Share{}, nodes...), Sums: []Sum{}, Verdict: OK}
	for _, n := range nodes {
		if n.Alone == nil || n.Together == nil {
			t.Verdict = worse(t.Verdict, Undetermined)
			continue
		}
		n.Alone.JudgeBy(l)
		n.Together.JudgeBy(l)
		t.Verdict = worse(t.Verdict, n.Together.Verdict)
	}
	if len(nodes) > 0 && nodes[0].Alone != nil {
		t.Sums = sums(nodes)
	}
	return t
}

// worse is the verdict that counts.
func worse(a, b string) string {
	for _, verdict := range []string{Below, Undetermined, Unjudged} {
		if a == verdict || b == verdict {
			return verdict
		}
	}
	return OK
}

func sums(nodes []Share) []Sum {
	out := []Sum{}
	for _, s := range nodes[0].Alone.Steps {
		sum := Sum{Op: s.Op, Size: s.Size, Threads: s.Threads, Unit: s.Unit}
		complete := true
		for _, n := range nodes {
			alone, together := n.Alone.like(s), n.Together.like(s)
			complete = complete && alone.measured() && together.measured()
			sum.Alone += alone.Rate
			sum.Together += together.Rate
		}
		if complete {
			out = append(out, sum)
		}
	}
	return out
}

// like is the step that does the same as another; without a rate where there is none.
func (r *Result) like(s Step) Step {
	if r == nil {
		return Step{}
	}
	i := slices.IndexFunc(r.Steps, func(t Step) bool { return t.Op == s.Op && t.Size == s.Size && t.Threads == s.Threads })
	if i < 0 {
		return Step{}
	}
	return r.Steps[i]
}

// TogetherTTY writes a table for each operation on objects of one size: a row for a node,
// and for each number of threads what it got alone and what it got together.
func TogetherTTY(w io.Writer, t Together, term terminal.Terminal) error {
	p := &page{terminal.NewCanvas(term), term.ASCII}
	var first *Result
	for _, n := range t.Nodes {
		if n.Together != nil {
			first = cmp.Or(first, n.Together)
		}
	}
	if first != nil {
		p.Line(0, terminal.Span{Text: strings.TrimSpace("carbonio-check " + first.Tool + "  s3bench " + first.Config.Workload), Style: terminal.Bold})
		p.prose(0, fmt.Sprintf("%s at %s", first.Bucket, first.Endpoint))
		p.prose(0, fmt.Sprintf("%d nodes, each alone and then all at once; MB = 10^6 bytes. The last row is what all get together, and its share of what they get alone.", len(t.Nodes)))
		for _, g := range groups(first.Steps) {
			p.nodes(t, g)
		}
	}
	p.Blank()
	for _, n := range t.Nodes {
		p.node(n)
	}
	p.Blank()
	p.verdict(t.Verdict, "")
	_, err := w.Write(p.Bytes())
	return err
}

const (
	// eachWidth is that of what one node got, alone or together.
	eachWidth = 10
	allNodes  = "all"
)

// nodes draws the tables of a group: as many numbers of threads abreast as there is room for.
func (p *page) nodes(t Together, g []Step) {
	name := len(allNodes)
	for _, n := range t.Nodes {
		name = max(name, p.Measure(n.Node))
	}
	p.Blank()
	p.Line(0, terminal.Span{Text: g[0].title() + ", " + g[0].Unit, Style: terminal.Bold})
	for steps := range slices.Chunk(g, max(1, (p.Width()-name)/(2*eachWidth))) {
		over, head := strings.Repeat(" ", name), strings.Repeat(" ", name)
		for _, s := range steps {
			over += fmt.Sprintf("%*s", 2*eachWidth, threads(s.Threads))
			head += fmt.Sprintf("%*s%*s", eachWidth, "alone", eachWidth, "together")
		}
		p.Line(0, terminal.Span{Text: over, Style: terminal.Dim})
		p.Line(0, terminal.Span{Text: head, Style: terminal.Dim})
		for _, n := range t.Nodes {
			row := []string{n.Node, strings.Repeat(" ", name-p.Measure(n.Node))}
			for _, s := range steps {
				row = append(row, p.right(n.Alone.like(s).rate()), p.right(n.Together.like(s).rate()))
			}
			p.Line(0, terminal.Span{Text: strings.Join(row, "")})
		}
		p.all(t, steps, name)
	}
}

// all draws the sums, and how much of what the nodes get alone that is.
func (p *page) all(t Together, steps []Step, name int) {
	row := []string{fmt.Sprintf("%-*s", name, allNodes)}
	for _, s := range steps {
		i := slices.IndexFunc(t.Sums, func(sum Sum) bool { return sum.Op == s.Op && sum.Size == s.Size && sum.Threads == s.Threads })
		if i < 0 {
			row = append(row, p.right("–"), p.right("–"))
			continue
		}
		sum := t.Sums[i]
		row = append(row, p.right(fmt.Sprintf("%.0f%%", 100*sum.Together/sum.Alone)), p.right(number(sum.Together)))
	}
	p.Line(0, terminal.Span{Text: strings.Join(row, ""), Style: terminal.Bold})
}

func (p *page) right(text string) string {
	return strings.Repeat(" ", max(1, eachWidth-p.Measure(text))) + text
}

// node says how what a node measured together compares with the limits, or why it did not.
func (p *page) node(n Share) {
	p.Line(0, terminal.Span{Text: n.Node, Style: terminal.Bold})
	if n.Failed != "" {
		p.Flow(2, 4, terminal.Span{Text: "? " + n.Failed})
	}
	for _, r := range []*Result{n.Alone, n.Together} {
		if r == nil {
			continue
		}
		if r == n.Together {
			p.verdicts(*r)
		}
		p.troubles(*r)
	}
}
