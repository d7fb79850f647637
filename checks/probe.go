package checks

import (
	"context"
	"encoding/json"
	"reflect"
	"time"
)

// A Probe collects one kind of data from a list of targets.
//
// Params holds the input that the probe needs for a target, beyond its name and address; use [NoParams] if there is
// none. Data holds the collected facts. Both must survive a round trip through JSON.
//
// Many things of one kind, such as all ports of a node or all accounts of a mailstore, are one target.
// The probe then limits the length of its list, because the runner refuses an observation that is too large.
type Probe[Params, Data any] struct {
	// Kind names the probe within its module, such as "port". Observations files store it, so it must not change.
	Kind string
	// Timeout is the deadline of a probe that needs more time than --timeout gives. Zero means --timeout.
	Timeout time.Duration
	// TimeoutOf returns the deadline for one target. If it is set, it replaces Timeout.
	TimeoutOf func(Params) time.Duration
	// Grace is the extra time in which a probe that makes changes can undo them. This time starts when the probe
	// reaches its deadline or the user interrupts the run. See [CleanupContext].
	Grace time.Duration
	// Root explains which part of the probe needs root, for example [RootForJournal]. It is empty if no part does.
	// Run as another user, the probe reports that permission was denied.
	Root string
	// Alone makes the probe run last and exclusively. Set it if the probe loads the machine or the network enough to
	// distort the measurements of others.
	Alone bool
	// Optional is set if the probe only helps to explain other results, so that no check is unknown without it.
	Optional bool
	// Repeats is set if the collected data contains a copy of the probe's parameters. An observation then stores only
	// the data, and leaves out the parameters.
	Repeats bool
	// Common is set if many nodes of a large platform collect identical data, which is then decoded only once.
	// A judge must not modify such data.
	Common bool

	// Targets lists the targets, using the scope and local files. It must be quick and must not use the network.
	// If it returns an error, all checks that use the probe are unknown.
	Targets func(Scope, Host) ([]Target[Params], error)
	// Observe collects the data of one target within the context's deadline. A fault of the target is a fact and
	// belongs in the data. An error means that the data is missing or incomplete; data returned with it is kept.
	// Observe must wait for every goroutine that it starts.
	Observe func(context.Context, Host, Target[Params]) (Data, error)
	// Certain reports whether the data can be trusted even if this machine was overloaded. That is the case if no
	// timeout can have produced the data. Only the probe can tell, because programs report their own timeouts in many
	// ways. If Certain is nil, a probe that was slow during an overload is retried. If the retry is no better, the
	// result is unknown.
	Certain func(Data) bool
}

// AlwaysConclusive returns true. Use it as [Probe.Certain] for a probe that only reads the output of programs and
// returns an error if one of them times out.
func AlwaysConclusive[Data any](Data) bool { return true }

// These are common explanations of why a probe needs root, for use in [Probe.Root].
const (
	RootForCarbonioCommands = "Carbonio's own commands run as the user zextras" // for probes that call [Host.Zextras]
	RootForJournal          = "the journal of the system is read"
)

// NoParams is the parameter type of a probe that needs no parameters.
type NoParams struct{}

// A Target is one thing that a probe examines. Its name and address together must be unique within the probe.
type Target[Params any] struct {
	// Name identifies the target for people: "mbox1.example.com".
	Name string `json:"name"`
	// Node is the platform node that the target belongs to, if any.
	Node string `json:"node,omitempty"`
	// Address is where the probe connects to: "10.0.0.7:9092". The runner limits concurrent probes of each host.
	Address string `json:"address,omitempty"`
	// Ask holds the probe's parameters for this target.
	Ask Params `json:"ask,omitzero"`
}

// AnyProbe is a [Probe] with any type arguments. Only *Probe implements it.
type AnyProbe interface {
	// Name returns the probe's kind.
	Name() string
	// Privilege returns the reason why the probe needs root, or "" if it does not.
	Privilege() string
	// Needed reports whether the checks that use the probe require its data, so that the probe is not optional.
	Needed() bool
	// Plan returns a runnable probe for each target.
	Plan(Scope, Host) ([]PlannedProbe, error)

	untyped() *untypedProbe
}

// A PlannedProbe is a probe that is bound to one target and ready to run. Kind, Timeout, Grace and Alone are copied
// from the [Probe].
type PlannedProbe struct {
	Kind           string
	Target         Target[json.RawMessage]
	Timeout, Grace time.Duration
	Alone          bool

	// Run runs the probe and returns its encoded data.
	Run func(context.Context, Host) (ProbeOutput, error)
	// Observe is like Run, but returns only the JSON.
	Observe func(context.Context, Host) (json.RawMessage, error)
	// Certain reports whether the encoded data can be trusted even if this machine was overloaded.
	// It is nil if [Probe.Certain] is nil.
	Certain func(json.RawMessage) bool
}

// A ProbeOutput is the data that one run of a probe collected.
type ProbeOutput struct {
	// JSON is the encoded data, or nil if there is none.
	JSON json.RawMessage
	// Overloaded is set if a part of the data is missing because this machine was overloaded.
	// The data then holds a [ProbeError] with [CodeOverloaded].
	Overloaded bool
}

// Name returns the probe's kind.
func (p *Probe[Params, Data]) Name() string { return p.Kind }

// Privilege returns the reason why the probe needs root, or "" if it does not.
func (p *Probe[Params, Data]) Privilege() string { return p.Root }

// Needed reports whether the checks that use the probe require its data, so that the probe is not optional.
func (p *Probe[Params, Data]) Needed() bool { return !p.Optional }

// Plan lists the probe's targets and returns a runnable probe for each.
func (p *Probe[Params, Data]) Plan(scope Scope, host Host) ([]PlannedProbe, error) {
	targets, err := p.Targets(scope, host)
	if err != nil {
		return nil, err
	}

	untypedTargets := make([]untypedTarget, len(targets))
	for i, target := range targets {
		untypedTargets[i] = untypedTarget{
			Name:    target.Name,
			Node:    target.Node,
			Address: target.Address,
			Ask:     target.Ask,
			observe: func(ctx context.Context, host Host) (any, error) { return p.Observe(ctx, host, target) },
		}
	}

	planned, err := p.untyped().plan(untypedTargets)
	if p.TimeoutOf != nil {
		for i := range planned {
			planned[i].Timeout = p.TimeoutOf(targets[i].Ask)
		}
	}
	return planned, err
}

func (p *Probe[Params, Data]) untyped() *untypedProbe {
	untyped := &untypedProbe{
		kind:       p.Kind,
		timeout:    p.Timeout,
		grace:      p.Grace,
		alone:      p.Alone,
		repeats:    p.Repeats,
		common:     p.Common,
		hasTargets: p.Targets != nil,
		hasObserve: p.Observe != nil,
		paramsType: reflect.TypeFor[Params](),
		dataType:   reflect.TypeFor[Data](),
	}
	if p.Certain != nil {
		untyped.isConclusive = func(encoded json.RawMessage) bool {
			var data Data
			return json.Unmarshal(encoded, &data) == nil && p.Certain(data)
		}
	}
	return untyped
}
