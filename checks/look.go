package checks

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"time"
)

// A Probe is how targets of one kind are looked at. Ask is what the look needs to
// know of a target beyond its name and address, Seen is what it sees; both are
// plain data that survives JSON. [Nothing] stands in where there is no Ask.
type Probe[Ask, Seen any] struct {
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

// AlwaysConclusive is [Look.Certain] of a look that only reads what programs print, and for which one that
// gives up is an error.
func AlwaysConclusive[Seen any](Seen) bool { return true }

// What several looks need root for.
const (
	RootForCarbonioCommands = "Carbonio's own commands run as the user zextras" // by [Host.Zextras]
	RootForJournal          = "the journal of the system is read"
)

// NoParams is the Ask of a look that needs to know nothing more.
type NoParams struct{}

// A Target is one thing to look at. Name and Address together are unique within
// a look.
type Target[Ask any] struct {
	Name    string `json:"name"`              // as a person would call it: "mbox1.example.com"
	Node    string `json:"node,omitempty"`    // the node of the platform it stands on
	Address string `json:"address,omitempty"` // where to connect: "10.0.0.7:9092"; counts for the bound per host
	Ask     Ask    `json:"ask,omitzero"`
}

// AnyProbe is a Look of whatever types; only a *Look is one.
type AnyProbe interface {
	// Name is the look's kind.
	Name() string
	// Privilege is what of it needs root; empty: nothing.
	Privilege() string
	// Needed says whether its checks depend on it.
	Needed() bool
	// Plan lists its targets, each ready to be looked at.
	Plan(Scope, Host) ([]PlannedProbe, error)
	// verify says what is wrong with the look.
	verify() error
	// blank is what an observation is decoded into: the Ask and the Seen.
	blank() (ask, seen any)
}

// PlannedProbe is a look at one target that is still to be made.
type PlannedProbe struct {
	Kind           string
	Target         Target[json.RawMessage]
	Timeout, Grace time.Duration
	Alone          bool
	// Observe returns what was seen as JSON, nil when nothing was.
	Observe func(context.Context, Host) (json.RawMessage, error)
	// Run is like Observe, and also reports whether the data is incomplete because this machine was overloaded.
	Run func(context.Context, Host) (ProbeOutput, error)
	// Certain is that of the look, for what Observe returned; nil where it has none.
	Certain func(json.RawMessage) bool
}

// A ProbeOutput is the data that one run of a probe collected.
type ProbeOutput struct {
	// JSON is the encoded data, or nil if there is none.
	JSON json.RawMessage
	// Overloaded is set if the data holds a [ProbeError] with [CodeOverloaded] for one of its parts.
	Overloaded bool
}

// Name is the look's kind.
func (l *Probe[Ask, Seen]) Name() string { return l.Kind }

// Privilege is what of the look needs root; empty: nothing.
func (l *Probe[Ask, Seen]) Privilege() string { return l.Root }

// Needed says whether the look's checks depend on it.
func (l *Probe[Ask, Seen]) Needed() bool { return !l.Optional }

// Plan lists the look's targets, each ready to be looked at.
func (l *Probe[Ask, Seen]) Plan(scope Scope, host Host) ([]PlannedProbe, error) {
	targets, err := l.Targets(scope, host)
	if err != nil {
		return nil, err
	}
	out := make([]PlannedProbe, len(targets))
	unique := map[[2]string]bool{}
	for i, t := range targets {
		ask, err := encodeAsk(t.Ask)
		if err == nil {
			err = plannable(unique, t.Name, t.Address, ask)
		}
		if err != nil {
			return nil, fmt.Errorf("%s %s: %w", l.Kind, TruncateDetail(t.Name), err)
		}
		if l.Repeats {
			ask = nil
		}
		out[i] = PlannedProbe{
			Kind: l.Kind, Timeout: l.Timeout, Grace: l.Grace, Alone: l.Alone,
			Target: Target[json.RawMessage]{Name: t.Name, Node: t.Node, Address: t.Address, Ask: ask},
			Observe: func(ctx context.Context, host Host) (json.RawMessage, error) {
				seen, err := l.Observe(ctx, host, t)
				return encodeSeen(seen, *new(Seen), err)
			},
		}
		out[i].Run = func(ctx context.Context, host Host) (ProbeOutput, error) {
			seen, err := l.Observe(ctx, host, t)
			encoded, err := encodeSeen(seen, *new(Seen), err)
			return ProbeOutput{encoded, encoded != nil && containsOverloadError(reflect.ValueOf(seen))}, err
		}
		if l.Certain != nil {
			out[i].Certain = l.certain
		}
	}
	return out, nil
}

func (l *Probe[Ask, Seen]) certain(data json.RawMessage) bool {
	var seen Seen
	return json.Unmarshal(data, &seen) == nil && l.Certain(seen)
}

func encodeAsk(ask any) (json.RawMessage, error) {
	if _, none := ask.(NoParams); none {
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
		return errors.New(DefectMessage("the target is listed twice"))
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

func (l *Probe[Ask, Seen]) verify() error {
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

func (l *Probe[Ask, Seen]) blank() (ask, seen any) { return new(Ask), new(Seen) }
