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
)

// fingerprintVersion identifies the wording from which fingerprints are computed. Raise it in a release that rewords
// messages or names other causes, or the first run after the upgrade reports those problems as changed or new. The
// tests in fixtures/released notice if that was forgotten. Results of release 0.3 have a fingerprint, but no version.
const fingerprintVersion = 8

// computeFingerprint returns a hash of the finding's message and evidence, ignoring measured amounts.
func computeFingerprint(finding checks.Finding) string {
	digest := sha256.New()
	fmt.Fprintln(digest, cmp.Or(finding.Marks.PlainMessage(), finding.Message.WithoutAmounts()))
	for _, name := range slices.Sorted(maps.Keys(finding.Evidence)) {
		fmt.Fprintln(digest, name, finding.Evidence[name].WithoutAmounts())
	}
	return hex.EncodeToString(digest.Sum(nil)[:8])
}

// hasChangedSince reports whether the message or evidence differs from the earlier result, ignoring measured amounts,
// so that a disk that keeps filling is still the same problem. It returns false if the earlier result has no
// fingerprint.
//
// If another release worded the earlier result, the texts cannot be compared, but the names of the platform's nodes in
// them can.
func (r Result) hasChangedSince(earlier Result, nodes nodeNameSet) bool {
	switch {
	case earlier.Fingerprint == "":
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
