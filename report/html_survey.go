package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// A survey is what the findings say of each node, and of the way from one to another.
type survey struct {
	nodes   map[string]bool
	Looked  map[string]bool    // the nodes that did
	counts  map[string]Summary // by node: of a problem that several nodes see, one
	counted map[Ref]bool
	worst   map[reading]Result // by metric and node
	lags    map[Ref]string     // by subject and node: how far it is behind
	most    map[Ref]float64
	Network map[link]*path
	passing map[string]bool // nodes whose ways are right where nothing else is said of them
}

// A reading is what one metric says of a node.
type reading struct{ metric, node string }

func newSurvey(r Report) *survey {
	s := &survey{
		nodes: map[string]bool{}, Looked: map[string]bool{}, counts: map[string]Summary{}, counted: map[Ref]bool{},
		worst: map[reading]Result{}, lags: map[Ref]string{}, most: map[Ref]float64{}, Network: map[link]*path{}, passing: map[string]bool{},
	}
	for _, n := range r.Platform.Nodes {
		s.nodes[n.Name] = true
	}
	for _, v := range r.Run.Vantages {
		s.Looked[v.Node] = true
	}
	for _, f := range r.Findings {
		node := s.about(f)
		s.count(f, node)
		s.measure(f)
		if f.Passes > 0 && f.Subject() == "network" {
			s.passing[f.Vantage] = true
			continue
		}
		f = f.unsummed()
		if f.Subject() == "network" && f.Vantage != "" && f.Vantage != node && f.Status != checks.Skip {
			s.travel(link{f.Vantage, node}, f)
		}
	}
	return s
}

// about is the node that a finding is about: the one that its target names, or else the
// one that looked.
func (s *survey) about(f Result) string {
	for name := range strings.FieldsFuncSeq(f.Target, func(c rune) bool { return c == ' ' || c == ':' }) {
		if s.nodes[name] {
			return name
		}
	}
	return f.Vantage
}

func (s *survey) count(f Result, node string) {
	if problem := f.Problem() && f.Waived == nil; problem {
		place := Ref{f.Check, f.Target}
		if node == f.Vantage {
			place.Target += " " + node // such as /opt, which each node has
		}
		if s.counted[place] {
			return
		}
		s.counted[place] = true
	}
	sum := s.counts[node]
	sum.add(f)
	s.counts[node] = sum
}

// measure keeps the worst values.
func (s *survey) measure(f Result) {
	for metric, value := range f.Measured {
		if i := slices.IndexFunc(gauges, func(g gauge) bool { return g.metric == metric }); i >= 0 {
			at := reading{metric, f.Vantage}
			if before, ok := s.worst[at]; !ok || gauges[i].worse(value, before.Measured[metric]) {
				s.worst[at] = f
			}
		}
		if at := (Ref{f.Subject(), f.Target}); strings.Contains(metric, "_lag_") && value > s.most[at] {
			s.most[at], s.lags[at] = value, Amount(metric, value)+" behind"
		}
	}
}

// A gauge is a column of the nodes: the worst value of a metric that each has.
type gauge struct {
	Title, metric string
	worse         func(a, b float64) bool
}

// The metrics whose values have a colour of their own.
const (
	offset    = "clock_offset_seconds"
	roundTrip = "network_rtt_seconds"
)

var gauges = []gauge{
	{"Clock", offset, func(a, b float64) bool { return math.Abs(a) > math.Abs(b) }},
	{"Free space", "storage_free_ratio", func(a, b float64) bool { return a < b }},
	{"Certificate", "certificate_remaining_seconds", func(a, b float64) bool { return a < b }},
	{"Deferred mail", "mail_deferred_messages", func(a, b float64) bool { return a > b }},
}

// A link is the way from one node to another.
type link struct{ from, to string }

// A path is what the checks of the network found on it.
type path struct {
	status checks.Status // the worst
	rtt    float64       // seconds; 0: not measured
	loss   float64       // 1: nothing came back
	broken []string      // what does not work, in words
	fault  string        // the check that found it: "port"
}

// way is what was found between two nodes; nil: nobody looked.
func (s *survey) way(from, to string) *path {
	p := s.Network[link{from, to}]
	if p == nil && from != to && s.passing[from] {
		return &path{status: checks.Pass}
	}
	return p
}

func (s *survey) travel(way link, f Result) {
	p := s.Network[way]
	if p == nil {
		p = &path{status: checks.Pass}
		s.Network[way] = p
	}
	if slices.Index(checks.Statuses, f.Status) > slices.Index(checks.Statuses, p.status) {
		p.status = f.Status
	}
	p.rtt = max(p.rtt, f.Measured[roundTrip])
	p.loss = max(p.loss, f.Measured["network_loss_ratio"])
	if f.Status == checks.Fail {
		p.broken = append(p.broken, f.Message)
		_, p.fault, _ = strings.Cut(f.Check, ".")
	}
}

// A standing is what was found on a node, and the worst of it.
type standing struct {
	Status checks.Status
	Words  string
}

// Standing is that of a node.
func (s *survey) Standing(node string) standing {
	sum := s.counts[node]
	if sum.judged() == 0 {
		return standing{checks.Unknown, "no observations"}
	}
	words := []string{many(sum.Fail, "failure"), fmt.Sprintf("%d unknown", sum.Unknown), many(sum.Warn, "warning"), fmt.Sprintf("%d waived", sum.Waived)}
	if s.Silent(node) {
		words = append(words, "no observations")
	}
	return standing{sum.worst(), cmp.Or(nonzero(words...), "no problems")}
}

// nonzero joins counts, without those that are zero.
func nonzero(counts ...string) string {
	return strings.Join(slices.DeleteFunc(counts, func(c string) bool { return strings.HasPrefix(c, "0 ") }), ", ")
}

// Silent says whether nothing was seen from a node, though from others.
func (s *survey) Silent(node string) bool { return len(s.Looked) > 1 && !s.Looked[node] }

// mostDrawn nodes are in the drawing and in the matrix, which grows with their square.
const mostDrawn = 60

// drawn are the nodes to draw: of a large platform those with the worst problems.
func (s *survey) drawn(nodes []Node) []Node {
	if len(nodes) <= mostDrawn {
		return nodes
	}
	rank := func(n Node) int { return slices.Index(checks.Statuses, s.Standing(n.Name).Status) }
	worst := map[string]bool{}
	for _, n := range slices.SortedStableFunc(slices.Values(nodes), func(a, b Node) int { return cmp.Compare(rank(b), rank(a)) })[:mostDrawn] {
		worst[n.Name] = true
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool { return !worst[n.Name] })
}
