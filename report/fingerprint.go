package report

// This file decides whether a problem that two runs both report has changed between them.

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
)

// fingerprintVersion identifies the wording from which fingerprints are computed. Raise it in a release that rewords
// messages or names other causes, or the first run after the upgrade reports those problems as changed or new. The
// tests in fixtures/released notice if that was forgotten. Results of release 0.3 have a fingerprint, but no version.
const fingerprintVersion = 8

// anyTextFingerprint is the fingerprint of a problem that stays the same whatever its text says. It is stored in the
// result, so that it also applies to a report from a file.
const anyTextFingerprint = "0000000000000000"

// computeFingerprint returns a hash of the finding's message and evidence, ignoring measured amounts. The module may be nil.
func computeFingerprint(finding checks.Finding, module *checks.Module) string {
	// A warning about a waiver has our own words, whichever check it names.
	if module != nil && module.HasUnstableText && !finding.Marks.Has(mark.AboutWaiver) {
		return anyTextFingerprint
	}

	digest := sha256.New()
	fmt.Fprintln(digest, cmp.Or(finding.Marks.PlainMessage(), finding.Message.WithoutAmounts()))
	for _, name := range slices.Sorted(maps.Keys(finding.Evidence)) {
		fmt.Fprintln(digest, name, finding.Evidence[name].WithoutAmounts())
	}
	return hex.EncodeToString(digest.Sum(nil)[:8])
}

// hasChangedSince reports whether the message or evidence differs from the earlier result, ignoring measured amounts,
// so that a disk that keeps filling is still the same problem. It returns false if the earlier result has no
// fingerprint, or the text does not count.
//
// If another release worded the earlier result, the texts cannot be compared, but the names of the platform's nodes in
// them can.
func (r Result) hasChangedSince(earlier Result, nodes nodeNameSet) bool {
	switch {
	case earlier.Fingerprint == "", r.Fingerprint == anyTextFingerprint:
		return false
	case earlier.FingerprintVersion != r.FingerprintVersion:
		return r.hasSpreadSince(earlier, nodes)
	}
	return r.Fingerprint != earlier.Fingerprint
}

// hasSpreadSince reports whether the earlier result listed other nodes, and this result lists one that it did not.
func (r Result) hasSpreadSince(earlier Result, nodes nodeNameSet) bool {
	listedEarlier := earlier.otherNodesMentioned(nodes)
	isNew := func(node string) bool { return !listedEarlier[node] }
	return len(listedEarlier) > 0 && slices.ContainsFunc(slices.Collect(maps.Keys(r.otherNodesMentioned(nodes))), isNew)
}

// otherNodesMentioned returns the nodes in the result's message and evidence, apart from its target and probing node.
func (r Result) otherNodesMentioned(nodes nodeNameSet) nodeNameSet {
	texts := append(slices.Collect(maps.Values(r.Evidence)), r.Message)

	mentioned := nodeNameSet{}
	for _, node := range nodes.namedIn(strings.Join(texts, " ")) {
		mentioned[node] = true
	}
	for _, node := range nodes.namedIn(r.Target + " " + r.Vantage) {
		delete(mentioned, node)
	}
	return mentioned
}
