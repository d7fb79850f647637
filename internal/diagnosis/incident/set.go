package incident

import (
	"cmp"
	"hash/maphash"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
)

// A Set holds the incidents of a list of findings.
type Set struct {
	// Open has every problem that counts towards the verdict, in the order in which to fix them.
	Open []Incident
	// AcceptedOutages has the waived outages, without the other problems of their incidents.
	AcceptedOutages []Incident

	digest uint64
}

// BindTo records the findings that the incidents refer to.
func (s *Set) BindTo(findings []checks.Finding) { s.digest = digestOf(findings) }

// IsBoundTo reports whether the findings are still those of [Set.BindTo]. A Go program may change them, or make its own.
func (s *Set) IsBoundTo(findings []checks.Finding) bool { return s.digest == digestOf(findings) }

var digestSeed = maphash.MakeSeed()

// digestOf returns a hash of the fields that decide to which incident a finding belongs.
func digestOf(findings []checks.Finding) uint64 {
	type placement struct {
		index                       int
		ref, cause                  checks.FindingRef
		vantage                     string
		status                      checks.Status
		stopped, isWaived, explains bool
	}

	var hash maphash.Hash
	hash.SetSeed(digestSeed)
	for i := range findings {
		f := &findings[i]
		if f.Status == checks.Pass || f.Status == checks.Skip && f.Cause == nil {
			continue
		}

		cause := cmp.Or(f.Cause, &checks.FindingRef{})
		maphash.WriteComparable(&hash, placement{i, fault.RefOf(f), *cause, f.Vantage, f.Status, f.Stopped, f.Waived != nil, f.ExplainsUnits})
		for _, text := range slices.Concat(f.Units, f.ErrorLines) {
			maphash.WriteComparable(&hash, text)
		}
	}
	return hash.Sum64()
}
