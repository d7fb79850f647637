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

// A ProbeResult is a decoded observation, as a judge receives it.
type ProbeResult[Params, Data any] struct {
	Target Target[Params]
	Origin
	data Data
}

// Data returns the collected data, and whether there is any.
// If the probe was cut short, the data is incomplete, and no check can pass on it.
func (r ProbeResult[Params, Data]) Data() (Data, bool) { return r.data, r.hasData }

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
		for rest := observations.byKind[p.Kind]; len(rest) > 0; {
			var ofVantage []Observation
			ofVantage, rest = cutLeadingObservations(rest, rest[0].Vantage)

			results := p.decodeAll(ofVantage, observations.cache)
			for _, target := range listObservedTargets(ofVantage) {
				result := &results[target.observation]
				result.Target.Node = target.node
				result.Target.Name = target.name
				result.Target.Address = target.address
				if !yield(*result) {
					return
				}
			}
		}
	}
}

// A targetWithObservationIndex is a target with the index of its observation.
// Sorting these is cheaper than sorting results.
type targetWithObservationIndex struct {
	node, name, address string
	observation         int
}

// listObservedTargets returns all targets of the observations in order, including those listed in [Observation.Alike].
func listObservedTargets(observations []Observation) []targetWithObservationIndex {
	count := len(observations)
	for i := range observations {
		count += observations[i].Alike.Count()
	}

	targets := make([]targetWithObservationIndex, 0, count)
	for i := range observations {
		first := &observations[i].Target
		targets = append(targets, targetWithObservationIndex{first.Node, first.Name, first.Address, i})
		for name, address := range observations[i].Alike.All() {
			targets = append(targets, targetWithObservationIndex{name, name, address, i})
		}
	}

	slices.SortFunc(targets, func(a, b targetWithObservationIndex) int {
		if order := strings.Compare(a.node, b.node); order != 0 {
			return order
		}
		return cmp.Or(
			strings.Compare(a.name, b.name),
			strings.Compare(a.address, b.address),
			a.observation-b.observation,
		)
	})
	return targets
}

// decodeAll returns a result for each observation, without the name, node and address of its target.
func (p *Probe[Params, Data]) decodeAll(observations []Observation, cache *resultCache) []ProbeResult[Params, Data] {
	results := make([]ProbeResult[Params, Data], len(observations))
	for i := range observations {
		observation := &observations[i]
		if p.Common && observation.Unseen == nil {
			results[i] = p.decodeCached(observation, cache)
		} else {
			results[i] = p.decode(observation)
		}

		results[i].Vantage = observation.Vantage
		results[i].At = observation.At
		results[i].Took = observation.Took
	}
	return results
}

// decode returns the result that an observation holds.
// If decoding fails, the result has no data at all, rather than partial data.
func (p *Probe[Params, Data]) decode(observation *Observation) ProbeResult[Params, Data] {
	var result ProbeResult[Params, Data]
	result.source = observation
	result.hasData, result.err = decodeObservation(observation, &result.Target.Ask, &result.data)
	if !result.hasData {
		var zero Data
		result.data = zero
	}
	return result
}

// decodeCached is like decode, but reuses the result of an earlier observation with identical parameters and data.
func (p *Probe[Params, Data]) decodeCached(observation *Observation, cache *resultCache) ProbeResult[Params, Data] {
	key := resultCacheKey{
		kind:       observation.Kind,
		paramsHash: maphash.Bytes(resultCacheHashSeed, observation.Target.Ask),
		dataHash:   maphash.Bytes(resultCacheHashSeed, observation.Data),
	}

	// The cache key is a hash and can collide, so a cached result is used only if its bytes match too.
	cached, found := cache.results[key].(ProbeResult[Params, Data])
	if found && bytes.Equal(cached.source.Target.Ask, observation.Target.Ask) &&
		bytes.Equal(cached.source.Data, observation.Data) {
		return cached
	}

	result := p.decode(observation)
	cache.add(key, result, len(observation.Target.Ask)+len(observation.Data))
	return result
}

// A resultCache holds decoded probe results, so that data which is identical on many nodes is decoded only once.
// See [Probe.Common].
type resultCache struct {
	results map[resultCacheKey]any
	// encodedBytes is the size of the JSON from which the results were decoded.
	encodedBytes int
}

// add stores a result. The cache fills up only if the data differs from node to node. The cached results are then
// unlikely to be reused, so they are all discarded.
func (c *resultCache) add(key resultCacheKey, result any, encodedBytes int) {
	if c.results == nil || len(c.results) == maxCachedResults || c.encodedBytes > maxCachedBytes {
		*c = resultCache{results: map[resultCacheKey]any{}}
	}
	c.results[key] = result
	c.encodedBytes += encodedBytes
}

type resultCacheKey struct {
	kind                 string
	paramsHash, dataHash uint64
}

const (
	maxCachedResults = 10_000
	maxCachedBytes   = 16 << 20
)

var resultCacheHashSeed = maphash.MakeSeed()

// MemoizeByData returns a function that applies derive to a result's data. It calls derive only once for results
// that share their data; see [Probe.Common]. The probe argument only supplies the type parameters.
func MemoizeByData[Params, Data, T any](_ *Probe[Params, Data], derive func(Data) T) func(ProbeResult[Params, Data]) T {
	derived := map[*Observation]T{}
	return func(result ProbeResult[Params, Data]) T {
		if _, found := derived[result.source]; !found {
			derived[result.source] = derive(result.data)
		}
		return derived[result.source]
	}
}

// decodeObservation unmarshals an observation's parameters and data. It returns whether there is any data, and
// the reason if the data is missing or incomplete.
func decodeObservation(observation *Observation, params, data any) (hasData bool, probeErr ProbeError) {
	if observation.Unseen != nil {
		probeErr = *observation.Unseen
	}

	if len(observation.Target.Ask) > 0 {
		if err := json.Unmarshal(observation.Target.Ask, params); err != nil {
			return false, decodingError(err)
		}
	}

	if len(observation.Data) == 0 {
		return false, cmp.Or(probeErr, ProbeError{Code: CodeDefect, Words: "the collected data is empty"})
	}
	if err := json.Unmarshal(observation.Data, data); err != nil {
		return false, decodingError(err)
	}
	return true, probeErr
}

func decodingError(err error) ProbeError {
	return ProbeError{Code: CodeDefect, Words: fmt.Sprintf("the collected data is unreadable: %v", err)}
}
