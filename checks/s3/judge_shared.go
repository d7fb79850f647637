package s3

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// minMarkerOverlap is how long the marker objects of two mailstores must exist at the same time. (Each mailstore writes
// a marker object and polls for those of the others.) After this time, two mailstores that share a bucket are certain
// to have seen each other's marker. The time covers several polls, and the one-second resolution of the server's Date
// header.
const minMarkerOverlap = 2 * time.Second

// A sharedBucketResult holds the marker objects and other objects that one mailstore found in one bucket.
type sharedBucketResult struct {
	checks.ProbeResult[sharedBucketParams, sharedBucketData]
	sharedBucketData
}

// judgeBucketSharing returns one finding for each bucket, based on the results of all mailstores.
// It skips the other nodes.
func judgeBucketSharing(scope checks.Scope, observations checks.Observations) []checks.Finding {
	byBucket := map[string][]sharedBucketResult{}
	var vantages []string
	var findings []checks.Finding
	for result := range sharedBucketProbe.Results(observations) {
		// A run with --endpoint may come from any machine, which need not know the platform's mailstores.
		if params := result.Target.Ask; params.Bucket.IsFromFlags && len(params.Others) == 0 {
			findings = append(findings, sharedBucketCheck.Skip(result, result.Target.Name, "one machine cannot test whether the bucket is shared"))
			continue
		}
		if !isMailstore(scope, result.Vantage) {
			findings = append(findings, sharedBucketCheck.Skip(result, result.Target.Name, "only mailstores must share the bucket"))
			continue
		}

		data, _ := result.Data()
		vantages = append(vantages, result.Vantage)
		byBucket[result.Target.Name] = append(byBucket[result.Target.Name], sharedBucketResult{result, data})
	}
	vantages = xslices.SortedUnique(vantages)
	chosen := xslices.Filter(mailstoreNames(scope), func(name string) bool { return !pernode.IsExcluded(scope, name) })
	expected := xslices.SortedUnique(slices.Concat(chosen, vantages))

	for _, bucket := range slices.Sorted(maps.Keys(byBucket)) {
		if len(vantages) == 1 {
			findings = append(findings, skipSingleMailstore(byBucket[bucket][0]))
		} else {
			findings = append(findings, judgeSharedBucket(scope, expected, bucket, byBucket[bucket]))
		}
	}
	return findings
}

// skipSingleMailstore returns the finding for a run in which only one mailstore tested whether the bucket is shared.
func skipSingleMailstore(mailstore sharedBucketResult) checks.Finding {
	target := mailstore.Target.Name
	if _, ok := mailstore.Data(); ok && mailstore.OpenErr == "" && len(mailstore.Target.Ask.Others) == 0 {
		return sharedBucketCheck.Skip(mailstore, target, "the platform has only one mailstore, so the bucket is not shared")
	}
	return sharedBucketCheck.Skip(mailstore, target,
		"this check needs a fleet run that covers all mailstores at the same time")
}

// judgeSharedBucket judges whether the expected mailstores all use the same bucket.
func judgeSharedBucket(scope checks.Scope, expected []string, target string, results []sharedBucketResult) checks.Finding {
	basis := checks.Combine(results...).PlatformWide()

	groupsByMarker := groupLinkedMailstores(results, sharedBucketResult.exchangedMarkerWith)
	if separated := findPairsWithDifferentBuckets(groupsByMarker); len(separated) > 0 {
		return sharedBucketCheck.Fail(basis, target, "the mailstores do not share the bucket %s", target).
			Got("%s", multiline.Join(separated)).
			Want("the same objects on every mailstore")
	}

	groupsByContent := groupLinkedMailstores(results, func(a, b sharedBucketResult) bool {
		return a.exchangedMarkerWith(b) || a.seesSameObjectsAs(b) == cluster.Yes
	})
	gaps := describeMissingResults(expected, results)
	mailstores := pernode.Qualify(scope, "mailstores")

	switch {
	case len(gaps) > 0:
		return sharedBucketCheck.Unknown(basis, target, "the bucket %s was not checked from %s", target, strings.Join(gaps, ", nor from ")).
			CausedBy(bucketCheck.Ref(target))
	case len(groupsByMarker) == 1:
		return sharedBucketCheck.Pass(basis, target, "%s %s can read each other's objects", checks.Amount(english.All(len(results))), mailstores)
	case len(groupsByContent) == 1:
		return sharedBucketCheck.Pass(basis, target,
			"%s %s see the same objects; new writes were not compared because the checks ran at different times",
			checks.Amount(english.All(len(results))), mailstores)
	}
	return sharedBucketCheck.Unknown(basis, target,
		"the mailstores were checked at different times; use the fleet command to verify that they share the bucket %s", target)
}

// exchangedMarkerWith reports whether either mailstore read the marker object that the other wrote to the bucket.
func (m sharedBucketResult) exchangedMarkerWith(other sharedBucketResult) bool {
	return m.hasReadMarkerOf(other.OwnMarker) || other.hasReadMarkerOf(m.OwnMarker)
}

func (m sharedBucketResult) hasReadMarkerOf(marker *markerObject) bool {
	return marker != nil && slices.Contains(m.ReadMarkers, *marker)
}

// seesSameObjectsAs reports whether two mailstores list the same objects in the bucket, judging by a sample from each.
// It is enough if half of the sampled objects match, because mail may be added or deleted between the two listings.
func (m sharedBucketResult) seesSameObjectsAs(other sharedBucketResult) cluster.Tristate {
	smallerSize := min(len(m.Sample), len(other.Sample))
	common := len(
		xslices.Filter(m.Sample, func(fingerprint string) bool { return slices.Contains(other.Sample, fingerprint) }),
	)

	switch {
	case smallerSize > 0 && 2*common >= smallerSize:
		return cluster.Yes
	case common == 0 && smallerSize > maxSampledObjects/10:
		return cluster.No
	}
	return cluster.Unknown
}

// findPairsWithDifferentBuckets returns a line for each pair of mailstores that provably use different buckets.
// Each of the given groups holds mailstores that share a bucket, so only pairs from different groups are compared.
func findPairsWithDifferentBuckets(groups [][]sharedBucketResult) []string {
	var lines []string
	for i, group := range groups {
		for _, otherGroup := range groups[i+1:] {
			for _, a := range group {
				for _, b := range otherGroup {
					if reason := a.differentBucketsReason(b); reason != "" {
						lines = append(lines, fmt.Sprintf("%s and %s %s", a.Vantage, b.Vantage, reason))
					}
				}
			}
		}
	}
	return lines
}

// differentBucketsReason returns the proof that two mailstores use different buckets, or "" if they may use the same
// one. It assumes that neither read the other's marker object.
func (m sharedBucketResult) differentBucketsReason(other sharedBucketResult) string {
	sameObjects := m.seesSameObjectsAs(other)
	shouldHaveMet := m.Failed == nil && other.Failed == nil && m.markerOverlap(other) >= minMarkerOverlap

	switch {
	case sameObjects == cluster.No:
		return "see different objects"
	case sameObjects == cluster.Unknown && shouldHaveMet:
		return "wrote at the same time, but neither saw the other's object"
	}
	return ""
}

// markerOverlap returns how long the marker objects of both mailstores existed at the same time.
func (m sharedBucketResult) markerOverlap(other sharedBucketResult) time.Duration {
	if m.OwnMarker == nil || other.OwnMarker == nil || m.Written.IsZero() || other.Written.IsZero() {
		return 0
	}
	return min(m.Until.Sub(m.Written), m.Until.Sub(other.Written), other.Until.Sub(m.Written),
		other.Until.Sub(other.Written))
}

// groupLinkedMailstores splits the mailstores into groups. Two mailstores are in the same group if the callback returns
// true for them. Groups are transitive: if A is linked to B and B to C, all three form one group.
func groupLinkedMailstores(
	results []sharedBucketResult, linked func(a, b sharedBucketResult) bool,
) [][]sharedBucketResult {
	var groups [][]sharedBucketResult
	for _, result := range results {
		merged := []sharedBucketResult{result}
		var unlinked [][]sharedBucketResult

		for _, group := range groups {
			if slices.ContainsFunc(group, func(member sharedBucketResult) bool { return linked(member, result) }) {
				merged = slices.Concat(group, merged)
			} else {
				unlinked = append(unlinked, group)
			}
		}
		groups = append(unlinked, merged)
	}
	return groups
}

// describeMissingResults returns a line for each mailstore whose probe failed or did not run.
func describeMissingResults(expected []string, results []sharedBucketResult) []string {
	var lines []string
	for _, result := range results {
		var request *requestError
		reason := result.OpenErr
		switch {
		case result.ProbeError() != checks.ProbeError{}:
			reason = result.ProbeError().String()
		case len(result.Sample) == 0 && result.unsafeToWriteReason() != "":
			reason = result.unsafeToWriteReason()
		case result.Failed != nil:
			reason, request = result.Failed.Error, result.Failed.Request
		}

		if reason != "" {
			lines = append(lines, result.Vantage+" because "+wordError(reason, request))
		}
	}

	for _, name := range expected {
		if !slices.ContainsFunc(results, func(result sharedBucketResult) bool {
			return strings.EqualFold(result.Vantage, name)
		}) {
			lines = append(lines, name)
		}
	}
	return lines
}
