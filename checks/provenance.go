package checks

import "time"

// A Basis is the evidence that a finding rests on: a [ProbeResult], or a [Provenance] that combines several.
type Basis interface {
	// Proof returns the provenance of the evidence.
	Proof() Provenance
}

// A Provenance records where and when data was collected, and whether it is complete.
// The zero value stands for no data. Other values come from [ProbeResult], [Combine], [Unobserved] and [Inferred].
type Provenance struct {
	vantage  string
	at       time.Time
	took     time.Duration
	hasData  bool
	complete bool
	err      ProbeError // the reason why the data is missing or incomplete
}

// Proof returns p itself, which makes a Provenance a [Basis].
func (p Provenance) Proof() Provenance { return p }

// Unobserved returns the basis for a finding of the given node that has no data behind it.
// Such a finding can only have the status Skip or Unknown.
func Unobserved(vantage string) Provenance { return Provenance{vantage: vantage} }

// Inferred returns the basis for a finding that is concluded from the findings and clusters of other modules.
func Inferred(vantage string) Provenance {
	return Provenance{vantage: vantage, hasData: true, complete: true}
}

// Combine returns the basis for a finding that rests on several results. The basis has data if any result has, and is
// complete only if all results are. If the results come from different nodes, the basis belongs to the whole platform.
func Combine[B Basis](bases ...B) Provenance {
	if len(bases) == 0 {
		return Provenance{}
	}

	combined := bases[0].Proof()
	for _, basis := range bases[1:] {
		next := basis.Proof()
		if next.vantage != combined.vantage {
			combined.vantage = ""
		}
		if combined.at.IsZero() || next.at.After(combined.at) {
			combined.at = next.at
		}
		if combined.complete && !next.complete {
			combined.err = next.err
		}

		combined.took = max(combined.took, next.took)
		combined.hasData = combined.hasData || next.hasData
		combined.complete = combined.complete && next.complete
	}
	return combined
}

// IsComplete reports whether all of the data was collected.
func (p Provenance) IsComplete() bool { return p.complete }

// AcceptPartial returns a provenance that counts as complete if there is any data.
// Use it for a finding that partial data can prove, such as one complete response among several.
// Only the judge knows when partial data is enough, so explain each use in a comment.
func (p Provenance) AcceptPartial() Provenance {
	p.complete = p.hasData
	return p
}

// PlatformWide returns a provenance that names no probing node, for a finding about the whole platform.
func (p Provenance) PlatformWide() Provenance {
	p.vantage = ""
	return p
}
