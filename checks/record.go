package checks

import (
	"cmp"
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"
)

// An Observation is what one look saw, or why it saw nothing. It is one line of
// an observations file.
type Observation struct {
	Subject string                  `json:"subject"`
	Kind    string                  `json:"kind"` // of the look
	Target  Target[json.RawMessage] `json:"target"`
	Vantage string                  `json:"vantage"` // the node that looked
	At      time.Time               `json:"at"`
	Took    time.Duration           `json:"took"` // nanoseconds
	Data    json.RawMessage         `json:"data,omitempty"`
	Unseen  *ProbeError             `json:"unseen,omitempty"` // why nothing, or not all, was seen
	// Alike are other nodes of which the same was asked and seen, as of most in a large
	// platform. At is then when the first was looked at, Took the longest.
	Alike NodeList `json:"alike,omitempty"`
}

// NodeList are nodes at their addresses: "NAME ADDRESS, NAME ADDRESS". There may be as many as
// pairs in the platform, and one string takes less time and memory than a list.
type NodeList string

// Count is how many they are.
func (n NodeList) Count() int {
	if n == "" {
		return 0
	}
	return 1 + strings.Count(string(n), ", ")
}

// All yields the names and addresses.
func (n NodeList) All() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for rest := string(n); rest != ""; {
			var one string
			one, rest, _ = strings.Cut(rest, ", ")
			if name, address, _ := strings.Cut(one, " "); !yield(name, address) {
				return
			}
		}
	}
}

// A Observations is what was seen of one subject, from every vantage.
type Observations struct {
	byKind map[string][]Observation
	shared shared
}

// NewObservations makes a record of the observations of one subject. They are put in
// order, by vantage and target: what a judge says never depends on who was first.
func NewObservations(seen []Observation) Observations {
	r := Observations{GroupObservations(seen, func(o *Observation) string { return o.Kind }), shared{}}
	for _, all := range r.byKind {
		slices.SortStableFunc(all, func(a, b Observation) int {
			return cmp.Or(cmp.Compare(a.Vantage, b.Vantage), cmp.Compare(a.Target.Node, b.Target.Node),
				cmp.Compare(a.Target.Name, b.Target.Name), cmp.Compare(a.Target.Address, b.Target.Address))
		})
	}
	return r
}

// GroupObservations puts observations together that are alike. They are large, and moved once.
func GroupObservations(seen []Observation, by func(*Observation) string) map[string][]Observation {
	count, out := map[string]int{}, map[string][]Observation{}
	for i := range seen {
		count[by(&seen[i])]++
	}
	for i := range seen {
		key := by(&seen[i])
		if out[key] == nil {
			out[key] = make([]Observation, 0, count[key])
		}
		out[key] = append(out[key], seen[i])
	}
	return out
}

// ByVantage yields every vantage, with what was seen from there.
func (r Observations) ByVantage() iter.Seq2[string, Observations] {
	return func(yield func(string, Observations) bool) {
		rest := maps.Clone(r.byKind) // each sorted by vantage
		for {
			first, any := "", false
			for _, all := range rest {
				if len(all) > 0 && (!any || all[0].Vantage < first) {
					first, any = all[0].Vantage, true
				}
			}
			if !any {
				return
			}
			own := Observations{map[string][]Observation{}, r.shared}
			for kind, all := range rest {
				n := 0
				for n < len(all) && all[n].Vantage == first {
					n++
				}
				own.byKind[kind], rest[kind] = all[:n], all[n:]
			}
			if !yield(first, own) {
				return
			}
		}
	}
}
