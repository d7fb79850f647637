package checks

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"time"
)

// Size limits of a single target, in bytes.
const (
	maxTargetNameBytes  = 4 << 10
	maxProbeParamsBytes = 1 << 20
)

// planFailureKind is the kind of the observation that the runner records if a probe's targets could not be listed.
const planFailureKind = "plan"

// An untypedProbe is a [Probe] without its type parameters. The compiler copies every method of Probe for each of well
// over a hundred probes, so those methods only convert types, and leave the work to this type.
type untypedProbe struct {
	kind                   string
	timeout, grace         time.Duration
	alone, repeats, common bool
	hasTargets, hasObserve bool
	paramsType, dataType   reflect.Type
	// isConclusive is nil if [Probe.Certain] is nil.
	isConclusive func(json.RawMessage) bool
}

// An untypedTarget is a target together with the call of [Probe.Observe] for it.
type untypedTarget struct {
	Target[any]
	observe func(context.Context, Host) (any, error)
}

func (p *untypedProbe) validate() error {
	switch {
	case p.kind == "" || p.kind == planFailureKind:
		return fmt.Errorf("%q is not a valid probe kind", p.kind)
	case !p.hasTargets:
		return fmt.Errorf("the probe %q has no Targets", p.kind)
	case !p.hasObserve:
		return fmt.Errorf("the probe %q has no Observe", p.kind)
	}
	return nil
}

// newParamsAndData returns pointers to a zero Params and a zero Data, to decode an observation into.
func (p *untypedProbe) newParamsAndData() (params, data any) {
	return reflect.New(p.paramsType).Interface(), reflect.New(p.dataType).Interface()
}

// plan returns a runnable probe for each target.
func (p *untypedProbe) plan(targets []untypedTarget) ([]PlannedProbe, error) {
	planned := make([]PlannedProbe, len(targets))
	listed := map[targetKey]bool{}
	for i, target := range targets {
		key := targetKey{target.Name, target.Address}
		params, err := encodeParams(target.Ask)
		if err == nil {
			err = validateTarget(key, params, listed)
		}
		if err != nil {
			return nil, fmt.Errorf("%s %s: %w", p.kind, TruncateErrorDetail(target.Name), err)
		}

		listed[key] = true
		planned[i] = p.bindToTarget(target, params)
	}
	return planned, nil
}

// bindToTarget returns the probe bound to a target whose parameters are already encoded.
func (p *untypedProbe) bindToTarget(target untypedTarget, params json.RawMessage) PlannedProbe {
	if p.repeats {
		params = nil
	}

	run := func(ctx context.Context, host Host) (ProbeOutput, error) {
		data, err := target.observe(ctx, host)
		encoded, err := p.encodeData(data, err)
		overloaded := encoded != nil && containsOverloadError(reflect.ValueOf(data))
		return ProbeOutput{JSON: encoded, Overloaded: overloaded}, err
	}

	return PlannedProbe{
		Kind:    p.kind,
		Target:  Target[json.RawMessage]{Name: target.Name, Node: target.Node, Address: target.Address, Ask: params},
		Timeout: p.timeout,
		Grace:   p.grace,
		Alone:   p.alone,
		Run:     run,
		Observe: func(ctx context.Context, host Host) (json.RawMessage, error) {
			output, err := run(ctx, host)
			return output.JSON, err
		},
		Certain: p.isConclusive,
	}
}

// A targetKey identifies a target within one probe.
type targetKey struct{ name, address string }

// validateTarget returns an error if the target is already listed, or too large for an observations file.
func validateTarget(key targetKey, params json.RawMessage, listed map[targetKey]bool) error {
	switch {
	case listed[key]:
		return errors.New(DefectMessage("the target is listed twice"))
	case len(key.name)+len(key.address) > maxTargetNameBytes:
		return fmt.Errorf("the name is longer than %d bytes", maxTargetNameBytes)
	case len(params) > maxProbeParamsBytes:
		return fmt.Errorf("the parameters have %d bytes, more than %d", len(params), maxProbeParamsBytes)
	}
	return nil
}

// encodeParams returns params as JSON, or nil for [NoParams].
func encodeParams(params any) (json.RawMessage, error) {
	if _, isEmpty := params.(NoParams); isEmpty {
		return nil, nil
	}
	return json.Marshal(params)
}

// encodeData returns the probe's data as JSON, together with the probe's error.
// A zero value that comes with an error means that nothing was collected, so the JSON is nil.
func (p *untypedProbe) encodeData(data any, probeErr error) (json.RawMessage, error) {
	encoded, err := json.Marshal(data)
	if err != nil {
		return nil, errors.Join(probeErr, err)
	}

	if probeErr != nil {
		zero := reflect.Zero(p.dataType).Interface()
		if encodedZero, err := json.Marshal(zero); err == nil && bytes.Equal(encodedZero, encoded) {
			return nil, probeErr
		}
	}
	return encoded, probeErr
}
