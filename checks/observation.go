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

// An Observation is the encoded result of one probe on one target. It is one line of an observations file.
type Observation struct {
	Subject string                  `json:"subject"`
	Kind    string                  `json:"kind"` // the kind of the probe
	Target  Target[json.RawMessage] `json:"target"`
	Vantage string                  `json:"vantage"` // the node that ran the probe
	At      time.Time               `json:"at"`
	Took    time.Duration           `json:"took"` // encoded in nanoseconds
	Data    json.RawMessage         `json:"data,omitempty"`
	// Unseen is the reason why the data is missing or incomplete, or nil.
	Unseen *ProbeError `json:"unseen,omitempty"`
	// Alike lists further targets whose probes had the same parameters and returned the same data. That is common on a
	// large platform. If Alike is set, the field At is the start of the first of those probes, and the field Took is
	// the duration of the slowest.
	Alike NodeList `json:"alike,omitempty"`
}

// A NodeList holds node names with their addresses, in the form "NAME ADDRESS, NAME ADDRESS". A string costs less time
// and memory than a slice. That matters because every node may list every other node.
type NodeList string

// Count returns the number of nodes in the list.
func (l NodeList) Count() int {
	if l == "" {
		return 0
	}
	return 1 + strings.Count(string(l), ", ")
}

// All returns an iterator over the names and addresses.
func (l NodeList) All() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for rest := string(l); rest != ""; {
			var entry string
			entry, rest, _ = strings.Cut(rest, ", ")

			name, address, _ := strings.Cut(entry, " ")
			if !yield(name, address) {
				return
			}
		}
	}
}

// Observations holds the observations of one module from all probing nodes. A judge reads them with [Probe.Results].
type Observations struct {
	byKind map[string][]Observation // each slice is sorted by probing node, then by target
	cache  *resultCache
}

// NewObservations indexes the observations of one module.
// It sorts them by probing node and target, so that a verdict never depends on which probe finished first.
func NewObservations(observations []Observation) Observations {
	byKind := GroupObservations(observations, func(o *Observation) string { return o.Kind })
	for _, ofKind := range byKind {
		slices.SortStableFunc(ofKind, func(a, b Observation) int {
			return cmp.Or(
				cmp.Compare(a.Vantage, b.Vantage),
				cmp.Compare(a.Target.Node, b.Target.Node),
				cmp.Compare(a.Target.Name, b.Target.Name),
				cmp.Compare(a.Target.Address, b.Target.Address),
			)
		})
	}
	return Observations{byKind: byKind, cache: &resultCache{}}
}

// GroupObservations returns the observations grouped by a key.
// Observations are large, so it counts each group first and copies every observation only once.
func GroupObservations(observations []Observation, keyOf func(*Observation) string) map[string][]Observation {
	sizes := map[string]int{}
	for i := range observations {
		sizes[keyOf(&observations[i])]++
	}

	groups := map[string][]Observation{}
	for i := range observations {
		key := keyOf(&observations[i])
		if groups[key] == nil {
			groups[key] = make([]Observation, 0, sizes[key])
		}
		groups[key] = append(groups[key], observations[i])
	}
	return groups
}

// ByVantage returns an iterator over the probing nodes in alphabetical order, each with its own observations.
func (o Observations) ByVantage() iter.Seq2[string, Observations] {
	return func(yield func(string, Observations) bool) {
		remaining := maps.Clone(o.byKind)
		for {
			vantage, found := lowestVantageName(remaining)
			if !found {
				return
			}

			ofVantage := Observations{byKind: map[string][]Observation{}, cache: o.cache}
			for kind, ofKind := range remaining {
				ofVantage.byKind[kind], remaining[kind] = cutLeadingObservations(ofKind, vantage)
			}
			if !yield(vantage, ofVantage) {
				return
			}
		}
	}
}

// lowestVantageName returns the alphabetically first name among the nodes that made the observations.
func lowestVantageName(byKind map[string][]Observation) (vantage string, found bool) {
	for _, ofKind := range byKind {
		if len(ofKind) > 0 && (!found || ofKind[0].Vantage < vantage) {
			vantage, found = ofKind[0].Vantage, true
		}
	}
	return vantage, found
}

// cutLeadingObservations splits off the leading observations that the given node made.
func cutLeadingObservations(sorted []Observation, vantage string) (ofVantage, rest []Observation) {
	n := 0
	for n < len(sorted) && sorted[n].Vantage == vantage {
		n++
	}
	return sorted[:n], sorted[n:]
}
