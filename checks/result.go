package checks

import (
	"iter"
	"time"
)

// A ProbeResult is a decoded observation, as a judge receives it.
type ProbeResult[Params, Data any] struct {
	Target Target[Params]
	Origin
	// data is nil if there is none. It is a pointer because judges pass results by value.
	data *Data
}

// Data returns the collected data, and whether there is any.
// If the probe was cut short, the data is incomplete, and no check can pass on it.
func (r ProbeResult[Params, Data]) Data() (data Data, hasData bool) {
	if r.data == nil {
		return data, false
	}
	return *r.data, true
}

// An Origin is the part of a [ProbeResult] that does not depend on the probe's type parameters: which node ran the
// probe, when, and with what error.
type Origin struct {
	Vantage string
	At      time.Time
	Took    time.Duration

	hasData bool
	err     ProbeError
	// source is the observation that was decoded. Results with identical parameters and data can share it.
	source *Observation
}

// ProbeError returns the reason why the data is missing or incomplete. It is the zero value if the data is complete.
func (o Origin) ProbeError() ProbeError { return o.err }

// Proof returns the result's provenance, which makes a [ProbeResult] a [Basis].
func (o Origin) Proof() Provenance {
	return Provenance{
		vantage:  o.Vantage,
		at:       o.At,
		took:     o.Took,
		hasData:  o.hasData,
		complete: o.hasData && o.err == ProbeError{},
		err:      o.err,
	}
}

// Results returns an iterator over the probe's results, sorted by vantage and then by target.
// There is one for each planned target, including those for which the probe failed.
func (p *Probe[Params, Data]) Results(observations Observations) iter.Seq[ProbeResult[Params, Data]] {
	return func(yield func(ProbeResult[Params, Data]) bool) {
		p.untyped().visitResults(observations, func(target *targetWithObservationIndex, decoded *decodedObservation) bool {
			params, _ := decoded.params.(*Params)
			data, _ := decoded.data.(*Data)
			return yield(ProbeResult[Params, Data]{
				Target: Target[Params]{Name: target.name, Node: target.node, Address: target.address, Ask: *params},
				Origin: decoded.Origin,
				data:   data,
			})
		})
	}
}

// MemoizeByData returns a function that applies derive to a result's data. It calls derive only once for results
// that share their data; see [Probe.Common]. The probe argument only supplies the type parameters.
func MemoizeByData[Params, Data, T any](_ *Probe[Params, Data], derive func(Data) T) func(ProbeResult[Params, Data]) T {
	derived := map[*Observation]T{}
	return func(result ProbeResult[Params, Data]) T {
		if _, found := derived[result.source]; !found {
			data, _ := result.Data()
			derived[result.source] = derive(data)
		}
		return derived[result.source]
	}
}
