package report

import (
	"math"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// A survey is what the findings say of each node, and of the way from one to another.
type survey struct {
	nodes   map[string]bool
	Looked  map[string]bool    // the nodes that did
	reached map[string]bool    // by some other node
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
		nodes: map[string]bool{}, Looked: map[string]bool{}, reached: map[string]bool{},
		worst: map[reading]Result{}, lags: map[Ref]string{}, most: map[Ref]float64{}, Network: map[link]*path{}, passing: map[string]bool{},
	}
	for _, n := range r.Platform.Nodes {
		s.nodes[n.Name] = true
	}
	for _, v := range r.Run.Vantages {
		s.Looked[v.Node] = true
	}
	for _, f := range r.Findings {
		s.measure(f)
		if f.Subject() != "network" {
			continue
		}
		f = f.unsummed()
		switch to := s.named(f.Target); {
		case f.Passes > 0:
			s.passing[f.Vantage] = true
		case to != nil && f.Vantage != "" && f.Vantage != to[0] && f.Status != checks.Skip:
			s.travel(link{f.Vantage, to[0]}, f)
		}
	}
	for way, p := range s.Network {
		s.reached[way.to] = s.reached[way.to] || p.loss < 1
	}
	return s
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

// cut says whether something fails on a way. A node that nobody reaches has no such way: it is down.
func (s *survey) cut(way link) bool {
	p := s.Network[way]
	return p != nil && len(p.broken) > 0 && s.reached[way.to]
}
