package certificate

// This file reports a wrong certificate once, although Carbonio deploys a copy of it for each service.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// linkMismatchedCopies modifies the findings on a node's files that hold the same certificate, and lack its key. The
// first becomes the cause of the others, except that a copy which has broken its service comes first, and has no cause.
func linkMismatchedCopies(findings []checks.Finding, files []certFilesResult) {
	copiesByFingerprint := map[string][]*checks.Finding{}
	for _, file := range files {
		data, _ := file.Data()
		if data.Leaf == nil || data.KeyFormat != formatPEM || data.KeyOwner != 0 {
			continue
		}

		i := slices.IndexFunc(findings, func(f checks.Finding) bool {
			return f.Check == keyCheck && f.Status == checks.Fail && f.Target == file.Target.Name && f.Vantage == file.Vantage
		})
		if i >= 0 {
			copiesByFingerprint[data.Leaf.Fingerprint] = append(copiesByFingerprint[data.Leaf.Fingerprint], &findings[i])
		}
	}

	for _, copies := range copiesByFingerprint {
		first := copies[max(0, slices.IndexFunc(copies, func(f *checks.Finding) bool { return f.ExplainsUnits }))]
		others := xslices.Filter(copies, func(f *checks.Finding) bool { return f != first && !f.ExplainsUnits })
		if len(others) == 0 {
			continue
		}

		for _, other := range others {
			*other = other.CausedBy(keyCheck.Ref(first.Target))
		}
		paths := xslices.Map(others, func(f *checks.Finding) string { return f.Target })
		first.Remedy = first.Remedy.Then(checks.Fixf("Correct the copies too, which have the same problem: %s.", english.List(paths)))
	}
}
