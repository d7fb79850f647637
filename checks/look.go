package checks

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"
)

// A Look is how targets of one kind are looked at. Ask is what the look needs to
// know of a target beyond its name and address, Seen is what it sees; both are
// plain data that survives JSON. [Nothing] stands in where there is no Ask.
type Look[Ask, Seen any] struct {
	// Kind is the subject's own word for it, unique within the subject: "port".
	Kind string
	// Timeout is the deadline of a look that needs more than the run's --timeout
	// would give; zero: the run's.
	Timeout time.Duration
	// Grace is what the look may take, once its deadline is over or the run was
	// interrupted, to put back what it changed: [Afterwards]. Only a look that writes has one.
	Grace time.Duration
	// Root is what of the look needs root, in words: [OwnCommands]. Empty:
	// anybody sees all of it. To another user the look says that it was denied.
	Root string
	// Alone asks to be made after everything else, and by itself: the look loads
	// the machine and the network, and would spoil what others measure.
	Alone bool
	// Optional: it only helps to explain what other looks saw. Without it no check is unknown.
	Optional bool
	// Repeats: what is seen repeats what was asked, which then is not recorded too.
	Repeats bool
	// Common: on a large platform many nodes see the same, which is then decoded once. A judge
	// changes nothing of it.
	Common bool
	// Targets lists what to look at, from the scope and the machine it stands on.
	// It is quick and never touches the network. An error means that even that
	// could not be learned; it becomes unknown for every check of the look.
	Targets func(Scope, Host) ([]Target[Ask], error)
	// Observe looks at one target, within the deadline of its context. It records
	// facts, and an error only where there are none, or not all: what it returns
	// beside an error is what was seen before. It starts no goroutine that it
	// does not wait for.
	Observe func(context.Context, Host, Target[Ask]) (Seen, error)
	// Certain says that what was seen is no time-out in other words, and so holds however busy
	// this machine was. Without it, whatever took long while we were late is doubted.
	Certain func(Seen) bool
}

// Always is [Look.Certain] of a look that only reads what programs print, and for which one that
// gives up is an error.
func Always[Seen any](Seen) bool { return true }

// What several looks need root for.
const (
	OwnCommands = "Carbonio's own commands run as the user zextras" // by [Host.Zextras]
	OwnJournal  = "the journal of the system is read"
)

// Nothing is the Ask of a look that needs to know nothing more.
type Nothing struct{}

// A Target is one thing to look at. Name and Address together are unique within
// a look.
type Target[Ask any] struct {
	Name    string `json:"name"`              // as a person would call it: "mbox1.example.com"
	Node    string `json:"node,omitempty"`    // the node of the platform it stands on
	Address string `json:"address,omitempty"` // where to connect: "10.0.0.7:9092"; counts for the bound per host
	Ask     Ask    `json:"ask,omitzero"`
}

// AnyLook is a Look of whatever types; only a *Look is one.
type AnyLook interface {
	// Name is the look's kind.
	Name() string
	// Privilege is what of it needs root; empty: nothing.
	Privilege() string
	// Needed says whether its checks depend on it.
	Needed() bool
	// Plan lists its targets, each ready to be looked at.
	Plan(Scope, Host) ([]Planned, error)
	// verify says what is wrong with the look.
	verify() error
	// blank is what an observation is decoded into: the Ask and the Seen.
	blank() (ask, seen any)
}

// Planned is a look at one target that is still to be made.
type Planned struct {
	Kind           string
	Target         Target[json.RawMessage]
	Timeout, Grace time.Duration
	Alone          bool
	// Observe returns what was seen as JSON, nil when nothing was.
	Observe func(context.Context, Host) (json.RawMessage, error)
	// Certain is that of the look, for what Observe returned; nil where it has none.
	Certain func(json.RawMessage) bool
}

// Name is the look's kind.
func (l *Look[Ask, Seen]) Name() string { return l.Kind }

// Privilege is what of the look needs root; empty: nothing.
func (l *Look[Ask, Seen]) Privilege() string { return l.Root }

// Needed says whether the look's checks depend on it.
func (l *Look[Ask, Seen]) Needed() bool { return !l.Optional }

// Plan lists the look's targets, each ready to be looked at.
func (l *Look[Ask, Seen]) Plan(scope Scope, host Host) ([]Planned, error) {
	targets, err := l.Targets(scope, host)
	if err != nil {
		return nil, err
	}
	out := make([]Planned, len(targets))
	unique := map[[2]string]bool{}
	for i, t := range targets {
		ask, err := encodeAsk(t.Ask)
		if err == nil {
			err = plannable(unique, t.Name, t.Address, ask)
		}
		if err != nil {
			return nil, fmt.Errorf("%s %s: %w", l.Kind, Shortened(t.Name), err)
		}
		if l.Repeats {
			ask = nil
		}
		out[i] = Planned{
			Kind: l.Kind, Timeout: l.Timeout, Grace: l.Grace, Alone: l.Alone,
			Target: Target[json.RawMessage]{Name: t.Name, Node: t.Node, Address: t.Address, Ask: ask},
			Observe: func(ctx context.Context, host Host) (json.RawMessage, error) {
				seen, err := l.Observe(ctx, host, t)
				return encodeSeen(seen, *new(Seen), err)
			},
		}
		if l.Certain != nil {
			out[i].Certain = l.certain
		}
	}
	return out, nil
}

func (l *Look[Ask, Seen]) certain(data json.RawMessage) bool {
	var seen Seen
	return json.Unmarshal(data, &seen) == nil && l.Certain(seen)
}

func encodeAsk(ask any) (json.RawMessage, error) {
	if _, none := ask.(Nothing); none {
		return nil, nil
	}
	return json.Marshal(ask)
}

// What a plan may hold of one target, in bytes.
const (
	mostName = 4 << 10
	mostAsk  = 1 << 20
)

// plannable says what is wrong with a target.
func plannable(unique map[[2]string]bool, name, address string, ask json.RawMessage) error {
	key := [2]string{name, address}
	switch {
	case unique[key]:
		return errors.New(Defect("the target is listed twice"))
	case len(name)+len(address) > mostName:
		return fmt.Errorf("the name is longer than %d bytes", mostName)
	case len(ask) > mostAsk:
		return fmt.Errorf("what is asked takes %d bytes, more than %d", len(ask), mostAsk)
	}
	unique[key] = true
	return nil
}

// encodeSeen is what was seen as JSON. A zero value beside an error is nothing seen.
func encodeSeen(seen, zero any, err error) (json.RawMessage, error) {
	raw, jsonErr := json.Marshal(seen)
	if jsonErr != nil {
		return nil, errors.Join(err, jsonErr)
	}
	if err != nil {
		if none, zeroErr := json.Marshal(zero); zeroErr == nil && string(none) == string(raw) {
			return nil, err
		}
	}
	return raw, err
}

// decode reads an observation into what was asked and what was seen, and says
// whether that is there, and why not all of it is.
func decode(o *Observation, ask, seen any) (got bool, why Unseen) {
	if o.Unseen != nil {
		why = *o.Unseen
	}
	if len(o.Target.Ask) > 0 {
		if err := json.Unmarshal(o.Target.Ask, ask); err != nil {
			return false, unreadable(err)
		}
	}
	switch {
	case len(o.Data) == 0 && why == Unseen{}:
		return false, Unseen{Defective, "the observation is empty"}
	case len(o.Data) == 0:
		return false, why
	}
	if err := json.Unmarshal(o.Data, seen); err != nil {
		return false, unreadable(err)
	}
	return true, why
}

func unreadable(err error) Unseen {
	return Unseen{Defective, fmt.Sprintf("unreadable observation: %v", err)}
}

func (l *Look[Ask, Seen]) verify() error {
	switch {
	case l.Kind == "" || l.Kind == "plan": // a "plan" stands for looks that could not be planned
		return fmt.Errorf("a look cannot be of kind %q", l.Kind)
	case l.Targets == nil:
		return fmt.Errorf("the look %q lacks Targets", l.Kind)
	case l.Observe == nil:
		return fmt.Errorf("the look %q lacks Observe", l.Kind)
	}
	return nil
}

func (l *Look[Ask, Seen]) blank() (ask, seen any) { return new(Ask), new(Seen) }

// In yields what came of each planned look of this kind, the unseen too: by vantage, then by
// target.
func (l *Look[Ask, Seen]) In(r Record) iter.Seq[Sight[Ask, Seen]] {
	return func(yield func(Sight[Ask, Seen]) bool) {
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
func (l *Look[Ask, Seen]) from(all []Observation, known shared, yield func(Sight[Ask, Seen]) bool) bool {
	type target struct {
		node, name, address string
		sight               int
	}
	count := len(all)
	for i := range all {
		count += all[i].Alike.Count()
	}
	sights, targets := make([]Sight[Ask, Seen], len(all)), make([]target, 0, count)
	for i := range all {
		o := &all[i]
		sights[i] = l.sight(o, known)
		sights[i].Vantage, sights[i].At, sights[i].Took = o.Vantage, o.At, o.Took
		targets = append(targets, target{o.Target.Node, o.Target.Name, o.Target.Address, i})
		for name, address := range o.Alike.Each() {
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
func (l *Look[Ask, Seen]) sight(o *Observation, known shared) Sight[Ask, Seen] {
	common := l.Common && o.Unseen == nil
	var key [sha256.Size]byte
	if common {
		key = sha256.Sum256(slices.Concat([]byte(o.Kind), []byte{0}, o.Target.Ask, []byte{0}, o.Data))
		if s, ok := known[key].(Sight[Ask, Seen]); ok {
			return s
		}
	}
	var s Sight[Ask, Seen]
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
type shared map[[sha256.Size]byte]any

// mostShared bounds the sights that are kept for others to share.
const mostShared = 10_000

// A Sight is what came of one look, as a judge gets it.
type Sight[Ask, Seen any] struct {
	Target Target[Ask]
	Origin
	seen Seen
}

// Got is what was seen, and whether anything was. When the look was broken off
// it is a part, of which nothing can pass.
func (s Sight[Ask, Seen]) Got() (Seen, bool) { return s.seen, s.got }

// Derived is a function of what was seen alone, made once of what many nodes saw alike.
func Derived[Ask, Seen, T any](_ *Look[Ask, Seen], derive func(Seen) T) func(Sight[Ask, Seen]) T {
	known := map[*Observation]T{}
	return func(s Sight[Ask, Seen]) T {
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
	unseen  Unseen
	first   *Observation // the first of any vantage of which the same was asked and seen
}

// Unseen is why nothing, or not all, was seen; the zero value when all was.
func (o Origin) Unseen() Unseen { return o.unseen }

// Proof makes a sight a Basis.
func (o Origin) Proof() Proof {
	return Proof{vantage: o.Vantage, at: o.At, took: o.Took, seen: o.got, whole: o.got && o.unseen == Unseen{}, why: o.unseen}
}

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
	Unseen  *Unseen                 `json:"unseen,omitempty"` // why nothing, or not all, was seen
	// Alike are other nodes of which the same was asked and seen, as of most in a large
	// platform. At is then when the first was looked at, Took the longest.
	Alike Nodes `json:"alike,omitempty"`
}

// Nodes are nodes at their addresses: "NAME ADDRESS, NAME ADDRESS". There may be as many as
// pairs in the platform, and one string takes less time and memory than a list.
type Nodes string

// Count is how many they are.
func (n Nodes) Count() int {
	if n == "" {
		return 0
	}
	return 1 + strings.Count(string(n), ", ")
}

// Each yields the names and addresses.
func (n Nodes) Each() iter.Seq2[string, string] {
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

// A Record is what was seen of one subject, from every vantage.
type Record struct {
	byKind map[string][]Observation
	shared shared
}

// NewRecord makes a record of the observations of one subject. They are put in
// order, by vantage and target: what a judge says never depends on who was first.
func NewRecord(seen []Observation) Record {
	r := Record{Grouped(seen, func(o *Observation) string { return o.Kind }), shared{}}
	for _, all := range r.byKind {
		slices.SortStableFunc(all, func(a, b Observation) int {
			return cmp.Or(cmp.Compare(a.Vantage, b.Vantage), cmp.Compare(a.Target.Node, b.Target.Node),
				cmp.Compare(a.Target.Name, b.Target.Name), cmp.Compare(a.Target.Address, b.Target.Address))
		})
	}
	return r
}

// Grouped puts observations together that are alike. They are large, and moved once.
func Grouped(seen []Observation, by func(*Observation) string) map[string][]Observation {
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

// Each yields every vantage, with what was seen from there.
func (r Record) Each() iter.Seq2[string, Record] {
	return func(yield func(string, Record) bool) {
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
			own := Record{map[string][]Observation{}, r.shared}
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

// patience is for a context without a deadline.
const patience = 5 * time.Second

// Share is a context that ends with a part of the time that is left: 0.9 of it,
// for a look that wants to say in time who did not respond.
func Share(ctx context.Context, part float64) (context.Context, context.CancelFunc) {
	left := patience
	if deadline, ok := ctx.Deadline(); ok {
		left = time.Until(deadline)
	}
	return context.WithTimeout(ctx, time.Duration(float64(left)*part))
}

// runEnds is the key of when the run ends, among the values of a look's context.
type runEnds struct{}

// Ending tells a look when the run ends.
func Ending(ctx context.Context, end time.Time) context.Context {
	return context.WithValue(ctx, runEnds{}, end)
}

// Afterwards is the time in which a look puts back what it has changed, also where ctx is over: as
// much as most, and never more than the run has left.
func Afterwards(ctx context.Context, most time.Duration) (context.Context, context.CancelFunc) {
	end := time.Now().Add(most)
	if run, ends := ctx.Value(runEnds{}).(time.Time); ends && run.Before(end) {
		end = run
	}
	return context.WithDeadline(context.WithoutCancel(ctx), end)
}

// pace is the time between two looks at what is in motion.
const pace = 200 * time.Millisecond

// Pause waits before the next look at what is in motion, such as an election, and says
// whether there is time left for one.
func Pause(ctx context.Context) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(pace):
		return true
	}
}
