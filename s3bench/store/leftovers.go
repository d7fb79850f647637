// This file finds and removes the objects of runs that were killed before they could clean up.
//
// An object is removed only with two proofs that a run wrote it. Its key must end in a tag that only the nonce in the
// run's manifest produces, and its own metadata must name the run. There are three special cases:
//
//   - An open multipart upload has no readable metadata, so its key alone decides.
//   - A delete marker is kept if someone else's version is under the same key, because removing the marker would
//     bring that version back.
//   - carbonio-check 0.1.0 wrote no manifest. Its objects are recognised by keys that state their size, and are
//     removed only if the user names the run.

package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

// A Leftover is an object, an object version, a delete marker or an open multipart upload below [RootPrefix].
type Leftover struct {
	Run       string // Run is the run ID in the key. It is empty if the key is not in carbonio-check's format.
	Key       string
	VersionID string
	UploadID  string
	Marker    bool // Marker is true if the leftover is a delete marker.
	Size      int64
	Modified  time.Time

	// Early is true if the leftover appears to come from carbonio-check 0.1.0, which wrote no manifest.
	Early bool

	// Foreign is the reason why the leftover cannot be attributed to carbonio-check and must be kept.
	// It is empty if the leftover is ours and may be removed.
	Foreign string

	// leavesHiddenMarker is true if deleting the object creates a delete marker that the server does not report.
	leavesHiddenMarker bool
}

// NeedsRunID reports whether the leftover is kept only because the user has not named its run.
func (l Leftover) NeedsRunID() bool { return l.Foreign == keepReasonNeedsRunID }

// isFromCarbonioCheck reports whether carbonio-check appears to have written the leftover. That includes the objects of
// release 0.1.0, even if they are kept because the user has not given their run ID.
func (l Leftover) isFromCarbonioCheck() bool { return l.Foreign == "" || l.NeedsRunID() }

func (l Leftover) isManifest() bool { return l.Run != "" && l.Key == manifestKey(l.Run) }

// ListLeftovers returns everything below [RootPrefix], or only the items of one run if runID is not empty.
// It sets Foreign on each item that cannot be proved to come from carbonio-check. Items from version 0.1.0 count
// as ours only if runID is given. If there are too many, it returns some of them and [ErrListingTruncated].
func ListLeftovers(ctx context.Context, s *Store, runID string) ([]Leftover, error) {
	prefix := RootPrefix
	if runID != "" {
		if err := validateRunID(runID); err != nil {
			return nil, err
		}
		prefix += runID + "/"
	}

	leftovers, err := s.listLeftoverObjects(ctx, prefix)
	isTruncated := errors.Is(err, ErrListingTruncated)
	if err != nil && !isTruncated {
		return nil, err
	}

	uploads, err := s.listLeftoverUploads(ctx, prefix)
	if err != nil {
		return nil, err
	}
	for _, upload := range uploads {
		leftovers = append(leftovers, Leftover{
			Run:      runIDInKey(upload.key),
			Key:      upload.key,
			UploadID: upload.id,
			Modified: upload.initiated,
		})
	}

	if err := s.determineOwnership(ctx, leftovers); err != nil {
		return nil, err
	}
	if runID != "" {
		markLegacyLeftoversRemovable(leftovers)
	}

	if isTruncated {
		return leftovers, ErrListingTruncated
	}
	return leftovers, nil
}

// markLegacyLeftoversRemovable marks the objects of carbonio-check 0.1.0 as removable.
// Such objects are otherwise kept until the user gives their run ID.
func markLegacyLeftoversRemovable(leftovers []Leftover) {
	for i := range leftovers {
		if leftovers[i].NeedsRunID() {
			leftovers[i].Foreign = ""
		}
	}
}

// listLeftoverObjects returns the objects, versions and delete markers below prefix.
// If the error is ErrListingTruncated, the result is valid but incomplete.
func (s *Store) listLeftoverObjects(ctx context.Context, prefix string) ([]Leftover, error) {
	var (
		objects     []ListedObject
		hasVersions bool
	)
	err := retryTransientErrors(ctx, func() (err error) {
		objects, hasVersions, err = s.listVersionsOrObjects(ctx, prefix)
		return err
	})
	if err != nil && !errors.Is(err, ErrListingTruncated) {
		return nil, err
	}

	hidesMarkers := !hasVersions && s.hidesDeleteMarkers(ctx)

	var leftovers []Leftover
	for _, object := range objects {
		leftovers = append(leftovers, Leftover{
			Run:                runIDInKey(object.Key),
			Key:                object.Key,
			VersionID:          object.VersionID,
			Marker:             object.DeleteMarker,
			Size:               object.Size,
			Modified:           object.Modified,
			leavesHiddenMarker: hidesMarkers,
		})
	}
	return leftovers, err
}

// listLeftoverUploads returns the open multipart uploads below prefix.
func (s *Store) listLeftoverUploads(ctx context.Context, prefix string) ([]listedUpload, error) {
	var uploads []listedUpload
	err := retryTransientErrors(ctx, func() (err error) {
		uploads, err = s.listUploads(ctx, prefix)
		return err
	})
	if lacksDefiniteReply(err) {
		return nil, err
	}

	// If the server refuses to list uploads, the error is dropped, because we cannot remove uploads that we cannot
	// find.
	if err != nil || len(uploads) > 0 {
		return uploads, nil
	}

	// MinIO returns no uploads when asked for a prefix. It lists uploads only for a complete key, or for the whole
	// bucket. So list the whole bucket, and filter by the prefix here.
	uploads, _ = s.listUploads(ctx, "")
	isOutsidePrefix := func(upload listedUpload) bool { return !strings.HasPrefix(upload.key, prefix) }
	return slices.DeleteFunc(uploads, isOutsidePrefix), nil
}

// runIDInKey returns the run ID in the key of one of our objects or manifests, or "" for any other key.
func runIDInKey(key string) string {
	runID, isManifestKey := strings.CutSuffix(strings.TrimPrefix(key, RootPrefix), "/"+manifestName)
	if isManifestKey && runIDPattern.MatchString(runID) {
		return runID
	}

	runID, _, _ = ParseKey(key)
	return runID
}

// determineOwnership decides which leftovers carbonio-check wrote, and clears their Foreign field. For every other
// leftover, it sets Foreign to the reason why that leftover must be kept.
func (s *Store) determineOwnership(ctx context.Context, leftovers []Leftover) error {
	manifests, err := s.readManifests(ctx, leftovers)
	if err != nil {
		return err
	}
	legacyRuns := findLegacyRuns(leftovers)

	var metadataChecks []requestFunc
	for i := range leftovers {
		leftover := &leftovers[i]
		if match := legacyKeyPattern.FindStringSubmatch(leftover.Key); match != nil && legacyRuns[match[1]] != "" {
			leftover.Run = match[1]
			leftover.Early = true
			leftover.Foreign = legacyRuns[match[1]]
		} else {
			leftover.Foreign = reasonToKeepByKey(manifests, *leftover)
		}

		// Delete markers and uploads have no metadata.
		// An upload's key is enough proof that we wrote it, because the key ends in a tag that nobody can guess.
		hasMetadata := !leftover.Marker && leftover.UploadID == ""
		if hasMetadata && leftover.isFromCarbonioCheck() {
			metadataChecks = append(metadataChecks, func(ctx context.Context) error {
				return s.verifyLeftoverMetadata(ctx, leftover)
			})
		}
	}
	if _, err := runConcurrently(ctx, metadataChecks); err != nil {
		return err
	}

	keepMarkersOverForeignVersions(leftovers)
	return nil
}

// keepMarkersOverForeignVersions protects from removal each delete marker that shares its key with someone else's
// object. Removing such a marker would bring the older version back.
func keepMarkersOverForeignVersions(leftovers []Leftover) {
	hasForeignVersion := map[string]bool{}
	for _, leftover := range leftovers {
		if !leftover.Marker && !leftover.isFromCarbonioCheck() {
			hasForeignVersion[leftover.Key] = true
		}
	}

	for i, leftover := range leftovers {
		if leftover.Marker && hasForeignVersion[leftover.Key] {
			leftovers[i].Foreign = "a different object has this key"
		}
	}
}

// readManifests returns the manifests of the leftovers' runs, by run ID. It tries each listed version of a manifest.
// It also tries the current version, in case the listing was truncated before it reached the manifest.
func (s *Store) readManifests(ctx context.Context, leftovers []Leftover) (map[string]runManifest, error) {
	manifests := map[string]runManifest{}
	tried := map[string]bool{}

	for _, leftover := range leftovers {
		_, isKnown := manifests[leftover.Run]
		if isKnown || leftover.Run == "" || leftover.isManifest() && leftover.Marker {
			continue
		}

		versionID := ""
		if leftover.isManifest() {
			versionID = leftover.VersionID
		}
		candidate := leftover.Run + " " + versionID
		if tried[candidate] {
			continue
		}
		tried[candidate] = true

		var manifest runManifest
		err := retryTransientErrors(ctx, func() (err error) {
			manifest, err = s.readManifest(ctx, leftover.Run, versionID)
			return err
		})
		if lacksDefiniteReply(err) {
			return nil, err
		}
		if err == nil {
			manifests[leftover.Run] = manifest
		}
	}
	return manifests, nil
}

// reasonToKeepByKey returns the reason to keep a leftover whose key carbonio-check did not generate.
// It returns "" if the key matches the manifest of the leftover's run.
func reasonToKeepByKey(manifests map[string]runManifest, leftover Leftover) string {
	manifest, hasManifest := manifests[leftover.Run]
	switch {
	case leftover.Run == "":
		return "its key does not have the format that carbonio-check uses"
	case !hasManifest:
		return "its run has no manifest"
	case leftover.Key != manifestKey(manifest.Run) && !manifest.ownsObjectKey(leftover.Key):
		return "its key does not match the run's manifest"
	}
	return ""
}

// verifyLeftoverMetadata marks the leftover as someone else's if the object's metadata contradicts its key.
// It returns an error only if the server gave no definite reply.
func (s *Store) verifyLeftoverMetadata(ctx context.Context, leftover *Leftover) error {
	var object minio.ObjectInfo
	err := retryTransientErrors(ctx, func() (err error) {
		object, err = s.statVersion(ctx, leftover.Key, leftover.VersionID)
		return err
	})
	if lacksDefiniteReply(err) {
		return err
	}
	if err != nil {
		// If the server refuses to return the metadata, this object is kept and the search continues.
		leftover.Foreign = "its metadata could not be read: " + err.Error()
		return nil
	}

	// Objects name their run in the metadata, except those from version 0.1.0, which have no run ID there.
	runID := object.UserMetadata[runIDMetadataKey]
	matchesKey := runID == leftover.Run
	if leftover.Early {
		matchesKey = runID == "" && object.Size == leftover.Size
	}

	if !matchesKey {
		leftover.Foreign = "its metadata does not contain the run ID"
	}
	return nil
}

// RemoveLeftovers deletes the leftovers whose Foreign field is empty, and returns those that it failed to delete.
// It first verifies their ownership again, because an object may have been replaced since it was listed.
// A run's manifest is deleted last, and only if all other leftovers of the run are gone.
func RemoveLeftovers(ctx context.Context, s *Store, leftovers []Leftover) (left []Leftover, err error) {
	current := slices.Clone(leftovers)
	if err := s.determineOwnership(ctx, current); err != nil {
		isForeign := func(leftover Leftover) bool { return leftover.Foreign != "" }
		return slices.DeleteFunc(slices.Clone(leftovers), isForeign), err
	}

	// Marking all objects of carbonio-check 0.1.0 as removable is safe here. An object is deleted only if the caller
	// had also passed it in as removable, and that required the user to give the object's run ID.
	markLegacyLeftoversRemovable(current)

	var objects, manifests []Leftover
	for i, leftover := range current {
		if leftovers[i].Foreign != "" {
			continue
		}
		if leftover.isManifest() {
			manifests = append(manifests, leftover)
		} else {
			objects = append(objects, leftover)
		}
	}

	left, objectsErr := s.deleteLeftovers(ctx, objects)

	needsManifest := map[string]bool{}
	for _, leftover := range left {
		needsManifest[leftover.Run] = true
	}
	manifests = slices.DeleteFunc(manifests, func(manifest Leftover) bool { return needsManifest[manifest.Run] })
	leftManifests, manifestsErr := s.deleteLeftovers(ctx, manifests)

	left = append(left, leftManifests...)
	slices.SortStableFunc(left, func(a, b Leftover) int {
		return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.VersionID, b.VersionID))
	})
	return left, cmp.Or(objectsErr, manifestsErr)
}

// deleteLeftovers deletes the leftovers that carbonio-check wrote. It returns all that remain, and the first error.
func (s *Store) deleteLeftovers(ctx context.Context, leftovers []Leftover) (left []Leftover, err error) {
	indexesByKey := map[string][]int{}
	for i, leftover := range leftovers {
		indexesByKey[leftover.Key] = append(indexesByKey[leftover.Key], i)
	}

	// The versions of one key are deleted in sequence, because some servers fail if they are deleted concurrently.
	isDeleted := make([]bool, len(leftovers))
	var requests []requestFunc
	for _, indexes := range indexesByKey {
		requests = append(requests, func(ctx context.Context) (firstErr error) {
			for _, i := range indexes {
				err := retryTransientErrors(ctx, func() error { return s.deleteLeftover(ctx, leftovers[i]) })
				isDeleted[i] = err == nil
				firstErr = cmp.Or(firstErr, err)
			}
			return firstErr
		})
	}
	_, err = runConcurrently(ctx, requests)

	for i, leftover := range leftovers {
		if !isDeleted[i] {
			left = append(left, leftover)
		}
	}
	return left, err
}

// deleteLeftover deletes one leftover, including any delete marker that this creates.
// It returns an error if the leftover belongs to someone else.
func (s *Store) deleteLeftover(ctx context.Context, leftover Leftover) error {
	if leftover.Foreign != "" {
		return fmt.Errorf("%s is kept: %s", s.Scrub(leftover.Key), leftover.Foreign)
	}
	if leftover.UploadID != "" {
		return s.abortUpload(ctx, leftover.Key, leftover.UploadID)
	}

	namespace := &Namespace{store: s, keys: map[string]*objectKeyContents{leftover.Key: {hasUnversionedObject: true}}}
	if leftover.VersionID != "" {
		return namespace.deleteVersion(ctx, leftover.Key, leftover.VersionID)
	}

	if err := namespace.deleteKeyAndMarker(ctx, leftover.Key); err != nil {
		return err
	}
	if leftover.leavesHiddenMarker {
		return namespace.deleteVersion(ctx, leftover.Key, nullVersionID)
	}
	return nil
}
