package checks

import (
	"slices"
)

// MaxListedFindings is how many passes of one check are listed, from all nodes together: each of twenty nodes.
const MaxListedFindings = 5_000

// A Tally collects what a judge says. Between a thousand nodes are a million ways, so of a check
// that passes more than [Listed] times it keeps how often it does from each node, and the largest
// values that were measured; and of one that says anything else as often, it keeps once what
// several nodes say alike. [Scope.EveryPass] asks for each of them.
type Tally struct {
	every    bool
	findings []Finding
	passes   map[*Check]int                 // listed
	counted  map[*Check]map[string]*Finding // by node, of a check that has too many
	others   map[*Check]int                 // listed, of any other status
	merged   map[statement]*merged          // of a check that has too many
	said     []*merged                      // the same, in the order in which they were said
}

// A statement is what a finding says, but for who says it.
type statement struct {
	check                   *Check
	status                  Status
	target, message, remedy string
	whole                   FindingRef
}

// merged is a finding of several nodes.
type merged struct {
	Finding
	from  string // the last of them
	nodes int
}

// NewTally begins one.
func (s Scope) NewTally() *Tally {
	return &Tally{
		every: s.EveryPass, passes: map[*Check]int{}, counted: map[*Check]map[string]*Finding{},
		others: map[*Check]int{}, merged: map[statement]*merged{},
	}
}

// Add adds findings.
func (t *Tally) Add(findings ...Finding) {
	for i := range findings {
		f := &findings[i]
		listed := t.others
		if f.Status == Pass {
			listed = t.passes
		}
		switch {
		case t.every, f.Sums, f.Nodes > 0: // of many nodes it is the only one already
		case listed[f.Check] < MaxListedFindings:
			listed[f.Check]++
		default:
			if listed[f.Check] == MaxListedFindings {
				t.fold(f.Check, f.Status == Pass)
				listed[f.Check]++
			}
			t.sum(f.Vantage, f)
			continue
		}
		t.findings = append(t.findings, *f)
	}
}

// CountPasses adds passes without the cost of their findings, and says whether it did: not while they are
// listed, and not of what was not seen whole.
func (t *Tally) CountPasses(c *Check, p Provenance, passes int, measured ...Measurement) bool {
	byNode := t.counted[c]
	if byNode == nil || !p.whole {
		return false
	}
	count(byNode, p.vantage, &Finding{Check: c, Passes: passes, At: p.at, Took: p.took, Measurements: measured})
	return true
}

// fold sums up what was listed so far of a check: its passes, or the rest.
func (t *Tally) fold(c *Check, passes bool) {
	if passes {
		t.counted[c] = map[string]*Finding{}
	}
	t.findings = slices.DeleteFunc(t.findings, func(f Finding) bool {
		same := f.Check == c && !f.Sums && (f.Status == Pass) == passes
		if same {
			t.sum(f.Vantage, &f)
		}
		return same
	})
}

func stated(f *Finding) statement {
	return statement{f.Check, f.Status, f.Target, f.Message.String(), f.Remedy.String(), f.Whole}
}

// sum adds a finding of a vantage to those that are alike.
func (t *Tally) sum(vantage string, f *Finding) {
	if f.Status == Pass {
		count(t.counted[f.Check], vantage, f)
		return
	}
	said := stated(f)
	same := t.merged[said]
	if same == nil {
		same = &merged{Finding: *f}
		t.merged[said], t.said = same, append(t.said, same)
	}
	if len(f.Needs) < len(same.Needs) { // what explains one of them only explains none
		same.Needs = f.Needs
	}
	if same.nodes == 0 || same.from != vantage {
		same.from = vantage
		same.nodes++
	}
}

func count(byNode map[string]*Finding, vantage string, f *Finding) {
	sum := byNode[vantage]
	if sum == nil {
		sum = &Finding{Check: f.Check, Vantage: vantage, Status: Pass}
		byNode[vantage] = sum
	}
	sum.Passes += max(1, f.Passes)
	if f.At.After(sum.At) {
		sum.At = f.At
	}
	sum.Took = max(sum.Took, f.Took)
	for _, m := range f.Measurements {
		if i := slices.IndexFunc(sum.Measurements, func(o Measurement) bool { return o.Metric == m.Metric }); i < 0 {
			sum.Measurements = append(sum.Measurements, m)
		} else if m.Value > sum.Measurements[i].Value {
			sum.Measurements[i].Value = m.Value
		}
	}
}

// Findings are what was collected, and then what was summed up.
func (t *Tally) Findings() []Finding {
	out := t.findings
	for _, byNode := range t.counted {
		for _, f := range byNode {
			f.Message = Textf("%d targets pass", f.Passes)
			out = append(out, *f)
		}
	}
	for _, same := range t.said {
		f := same.Finding
		if same.nodes > 1 { // it is the platform's word then
			others := "nodes"
			if same.nodes == 2 {
				others = "node"
			}
			f = f.WithEvidence("from", "%s and %d other %s", f.Vantage, same.nodes-1, others)
			f.Vantage, f.Nodes = "", same.nodes
		}
		out = append(out, f)
	}
	return out
}
