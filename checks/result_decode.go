package checks

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
)

// A decodedObservation is a [ProbeResult] without its type parameters and without the name of its target.
type decodedObservation struct {
	Origin
	// params is a *Params. data is a *Data, or nil if there is none.
	params, data any
}

// visitResults calls visit for each target in the order of [Probe.Results], until visit returns false.
func (p *untypedProbe) visitResults(observations Observations, visit func(*targetWithObservationIndex, *decodedObservation) bool) {
	for rest := observations.byKind[p.kind]; len(rest) > 0; {
		var ofVantage []Observation
		ofVantage, rest = cutLeadingObservations(rest, rest[0].Vantage)

		decoded := p.decodeAll(ofVantage, observations.cache)
		targets := listObservedTargets(ofVantage)
		for i := range targets {
			if !visit(&targets[i], &decoded[targets[i].observation]) {
				return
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

func (p *untypedProbe) decodeAll(observations []Observation, cache *resultCache) []decodedObservation {
	results := make([]decodedObservation, len(observations))
	for i := range observations {
		observation := &observations[i]
		if p.common && observation.Unseen == nil {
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
func (p *untypedProbe) decode(observation *Observation) decodedObservation {
	result := decodedObservation{source: observation}
	result.params, result.data = p.newParamsAndData()
	result.hasData, result.err = decodeObservation(observation, result.params, result.data)
	if !result.hasData {
		result.data = nil
	}
	return result
}

// decodeCached is like decode, but reuses the result of an earlier observation with identical parameters and data.
func (p *untypedProbe) decodeCached(observation *Observation, cache *resultCache) decodedObservation {
	key := resultCacheKey{
		kind:       observation.Kind,
		paramsHash: maphash.Bytes(resultCacheHashSeed, observation.Target.Ask),
		dataHash:   maphash.Bytes(resultCacheHashSeed, observation.Data),
	}

	// The cache key is a hash and can collide, so a cached result is used only if its bytes match too.
	cached, found := cache.results[key]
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
	results map[resultCacheKey]decodedObservation
	// encodedBytes is the size of the JSON from which the results were decoded.
	encodedBytes int
}

// add stores a result. The cache fills up only if the data differs from node to node. The cached results are then
// unlikely to be reused, so they are all discarded.
func (c *resultCache) add(key resultCacheKey, result decodedObservation, encodedBytes int) {
	if c.results == nil || len(c.results) == maxCachedResults || c.encodedBytes > maxCachedBytes {
		*c = resultCache{results: map[resultCacheKey]decodedObservation{}}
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
