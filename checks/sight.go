package checks

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"hash/maphash"
	"iter"
	"slices"
	"strings"
	"time"
)

// Results yields what came of each planned look of this kind, the unseen too: by vantage, then by
// target.
func (l *Probe[Ask, Seen]) Results(r Observations) iter.Seq[ProbeResult[Ask, Seen]] {
	return func(yield func(ProbeResult[Ask, Seen]) bool) {
		for all := r.byKind[l.Kind]; len(all) > 0; {
			n := 1
			for n < len(all) && all[n].Vantage == all[0].Vantage {
				n++
			}
			if !l.from(all[:n], r.shared, yield) {
				return
			}
			all = all[n:]
		}
	}
}

// from yields the sights of one vantage, in order. A sight is large: only the targets are sorted.
func (l *Probe[Ask, Seen]) from(all []Observation, known shared, yield func(ProbeResult[Ask, Seen]) bool) bool {
	type target struct {
		node, name, address string
		sight               int
	}
	count := len(all)
	for i := range all {
		count += all[i].Alike.Count()
	}
	sights, targets := make([]ProbeResult[Ask, Seen], len(all)), make([]target, 0, count)
	for i := range all {
		o := &all[i]
		sights[i] = l.sight(o, known)
		sights[i].Vantage, sights[i].At, sights[i].Took = o.Vantage, o.At, o.Took
		targets = append(targets, target{o.Target.Node, o.Target.Name, o.Target.Address, i})
		for name, address := range o.Alike.All() {
			targets = append(targets, target{name, name, address, i})
		}
	}
	slices.SortFunc(targets, func(a, b target) int {
		if c := strings.Compare(a.node, b.node); c != 0 {
			return c
		}
		return cmp.Or(strings.Compare(a.name, b.name), strings.Compare(a.address, b.address), a.sight-b.sight)
	})
	for _, t := range targets {
		s := &sights[t.sight]
		s.Target.Node, s.Target.Name, s.Target.Address = t.node, t.name, t.address
		if !yield(*s) {
			return false
		}
	}
	return true
}

// sight decodes an observation. What cannot be decoded was not seen.
func (l *Probe[Ask, Seen]) sight(o *Observation, known shared) ProbeResult[Ask, Seen] {
	common := l.Common && o.Unseen == nil
	var key sightKey
	if common {
		key = sightKey{o.Kind, maphash.Bytes(seed, o.Target.Ask), maphash.Bytes(seed, o.Data)}
		if s, ok := known[key].(ProbeResult[Ask, Seen]); ok && bytes.Equal(s.first.Target.Ask, o.Target.Ask) && bytes.Equal(s.first.Data, o.Data) {
			return s
		}
	}
	var s ProbeResult[Ask, Seen]
	s.first = o
	if s.got, s.unseen = decode(o, &s.Target.Ask, &s.seen); !s.got {
		s.seen = *new(Seen) // not half of what could not be read
	}
	if common {
		if len(known) == mostShared { // of what is different everywhere, none is worth keeping
			clear(known)
		}
		known[key] = s
	}
	return s
}

// shared are the sights that many nodes have in common, by what was asked and seen.
type shared map[sightKey]any

// A sightKey holds hashes, which different sights may have in common.
type sightKey struct {
	kind      string
	ask, data uint64
}

var seed = maphash.MakeSeed()

// mostShared bounds the sights that are kept for others to share.
const mostShared = 10_000

// A ProbeResult is what came of one look, as a judge gets it.
type ProbeResult[Ask, Seen any] struct {
	Target Target[Ask]
	Origin
	seen Seen
}

// Data is what was seen, and whether anything was. When the look was broken off
// it is a part, of which nothing can pass.
func (s ProbeResult[Ask, Seen]) Data() (Seen, bool) { return s.seen, s.got }

// MemoizeByData is a function of what was seen alone, made once of what many nodes saw alike.
func MemoizeByData[Ask, Seen, T any](_ *Probe[Ask, Seen], derive func(Seen) T) func(ProbeResult[Ask, Seen]) T {
	known := map[*Observation]T{}
	return func(s ProbeResult[Ask, Seen]) T {
		if _, ok := known[s.first]; !ok {
			known[s.first] = derive(s.seen)
		}
		return known[s.first]
	}
}

// An Origin is who saw something, when, and whether all of it.
type Origin struct {
	Vantage string // the node that looked
	At      time.Time
	Took    time.Duration
	got     bool
	unseen  ProbeError
	first   *Observation // the first of any vantage of which the same was asked and seen
}

// ProbeError is why nothing, or not all, was seen; the zero value when all was.
func (o Origin) ProbeError() ProbeError { return o.unseen }

// Proof makes a sight a Basis.
func (o Origin) Proof() Provenance {
	return Provenance{vantage: o.Vantage, at: o.At, took: o.Took, seen: o.got, whole: o.got && o.unseen == ProbeError{}, why: o.unseen}
}

// decode reads an observation into what was asked and what was seen, and says
// whether that is there, and why not all of it is.
func decode(o *Observation, ask, seen any) (got bool, why ProbeError) {
	if o.Unseen != nil {
		why = *o.Unseen
	}
	if len(o.Target.Ask) > 0 {
		if err := json.Unmarshal(o.Target.Ask, ask); err != nil {
			return false, unreadable(err)
		}
	}
	switch {
	case len(o.Data) == 0 && why == ProbeError{}:
		return false, ProbeError{CodeDefect, "the observation is empty"}
	case len(o.Data) == 0:
		return false, why
	}
	if err := json.Unmarshal(o.Data, seen); err != nil {
		return false, unreadable(err)
	}
	return true, why
}

func unreadable(err error) ProbeError {
	return ProbeError{CodeDefect, fmt.Sprintf("unreadable observation: %v", err)}
}
