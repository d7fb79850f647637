package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"carbonio-check/internal/x/xtime"
)

// cleanupTimeout limits the time for deleting a run's objects, which also happens after an interruption.
const cleanupTimeout = 30 * time.Second

// Clean deletes everything that this namespace wrote, and nothing else. That includes object versions, delete
// markers and open multipart uploads. The manifest is deleted last, and only if nothing else remains.
// Clean returns a description of each item that it could not delete, and may be called again.
//
// Cancelling ctx does not stop it. It runs until the deadline of ctx, but for no more than 30 seconds.
func (n *Namespace) Clean(ctx context.Context) (left []string, err error) {
	return n.runCleanupPhases(ctx, cleanupPhaseObjects, cleanupPhaseManifest)
}

// CleanExceptManifest is like Clean, but keeps the manifest so that the run can continue.
func (n *Namespace) CleanExceptManifest(ctx context.Context) (left []string, err error) {
	return n.runCleanupPhases(ctx, cleanupPhaseObjects)
}

// A cleanupPhase selects the keys that are deleted together: either the manifest or everything else.
type cleanupPhase int

const (
	cleanupPhaseObjects cleanupPhase = iota
	cleanupPhaseManifest
)

// cleanupPhaseOfKey returns the cleanup phase in which the key is deleted.
func (n *Namespace) cleanupPhaseOfKey(key string) cleanupPhase {
	if key == manifestKey(n.manifest.Run) {
		return cleanupPhaseManifest
	}
	return cleanupPhaseObjects
}

// runCleanupPhases runs the cleanup phases in order, and stops at the first that leaves something behind.
func (n *Namespace) runCleanupPhases(ctx context.Context, phases ...cleanupPhase) (left []string, err error) {
	deadline := time.Now().Add(cleanupTimeout)
	if callerDeadline, ok := ctx.Deadline(); ok && callerDeadline.Before(deadline) {
		deadline = callerDeadline
	}
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), deadline)
	defer cancel()

	for _, phase := range phases {
		if err := n.runCleanupPhase(ctx, phase); err != nil {
			return n.describeRemainingObjects(), err
		}
	}
	return nil, nil
}

// runCleanupPhase deletes the keys of one phase, and retries as long as a retry may succeed.
// It returns an error if any of them may remain.
func (n *Namespace) runCleanupPhase(ctx context.Context, phase cleanupPhase) error {
	previousRemaining := 0
	for attempt := 0; n.tracksAnyKey(phase); attempt++ {
		timedOut, err := runConcurrently(ctx, n.buildDeleteRequests(phase))
		if timedOut {
			return err
		}

		// The bucket is listed even if every deletion succeeded, because some servers only claim to have deleted.
		n.reconcileWithServer(ctx, phase)
		remaining := n.countRemainingKeys(phase)
		if remaining == 0 {
			n.untrackKeys(phase)
			return nil
		}

		// Whenever fewer keys remain than before, the deletion is making progress, so the retry counter starts over.
		if remaining < previousRemaining {
			attempt = 1
		}
		previousRemaining = remaining

		giveUp := attempt > 0 && !shouldRetryCleanup(err, attempt)
		if giveUp || !xtime.Sleep(ctx, min(time.Duration(attempt)*retryDelayStep, maxRetryDelay)) {
			return cmp.Or(err, errors.New("the server reported the objects as deleted, but still lists them"))
		}
	}
	return nil
}

// shouldRetryCleanup reports whether a deletion that failed with err is worth repeating. If the server throttles
// requests, the deletion is repeated until time runs out. If the server is unreachable or failing, the deletion is
// tried up to maxRequestAttempts times. If the server refuses the deletion, it is not repeated.
func shouldRetryCleanup(err error, attempt int) bool {
	storeErr, ok := errors.AsType[*Error](err)
	if !ok {
		return false
	}

	isUnavailable := storeErr.Status == 0 || storeErr.Status >= 500
	return storeErr.IsThrottled() || isUnavailable && attempt < maxRequestAttempts
}

// trackedKeys yields the tracked keys of a cleanup phase with their states. The caller must hold n.mu.
func (n *Namespace) trackedKeys(phase cleanupPhase) iter.Seq2[string, *objectKeyContents] {
	return func(yield func(string, *objectKeyContents) bool) {
		for key, state := range n.keys {
			if n.cleanupPhaseOfKey(key) == phase && !yield(key, state) {
				return
			}
		}
	}
}

// tracksAnyKey reports whether the namespace has recorded any key for the cleanup phase.
func (n *Namespace) tracksAnyKey(phase cleanupPhase) bool {
	n.mu.Lock()
	defer n.mu.Unlock()

	for range n.trackedKeys(phase) {
		return true
	}
	return false
}

// countRemainingKeys returns the number of keys in a cleanup phase under which something may still be stored.
func (n *Namespace) countRemainingKeys(phase cleanupPhase) int {
	n.mu.Lock()
	defer n.mu.Unlock()

	count := 0
	for _, state := range n.trackedKeys(phase) {
		if !state.isEmpty() {
			count++
		}
	}
	return count
}

// untrackKeys forgets the keys of a cleanup phase after they have all been deleted.
func (n *Namespace) untrackKeys(phase cleanupPhase) {
	if phase == cleanupPhaseManifest {
		n.manifestMu.Lock()
		defer n.manifestMu.Unlock()
		n.manifestWritten = false
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	maps.DeleteFunc(n.keys, func(key string, _ *objectKeyContents) bool { return n.cleanupPhaseOfKey(key) == phase })
}

// buildDeleteRequests returns one function for each key of a cleanup phase.
// Each function deletes everything that may be stored under its key.
// The versions of one key are deleted in sequence, because some servers fail if they are deleted concurrently.
func (n *Namespace) buildDeleteRequests(phase cleanupPhase) []requestFunc {
	n.mu.Lock()
	defer n.mu.Unlock()

	var requests []requestFunc
	for key, state := range n.trackedKeys(phase) {
		uploadIDs := slices.Clone(state.uploadIDs)
		versionIDs := slices.Clone(state.versionIDs)
		deleteByKey := state.mayHaveUnversionedObject()

		requests = append(requests, func(ctx context.Context) (err error) {
			for _, uploadID := range uploadIDs {
				err = cmp.Or(err, n.abortUpload(ctx, key, uploadID))
			}
			for _, versionID := range versionIDs {
				err = cmp.Or(err, n.deleteVersion(ctx, key, versionID))
			}
			if deleteByKey {
				err = cmp.Or(err, n.deleteKeyAndMarker(ctx, key))
			}
			return err
		})
	}
	return requests
}

// deleteKeyAndMarker deletes a key. If the bucket turns out to be versioned, it also deletes the new delete marker.
func (n *Namespace) deleteKeyAndMarker(ctx context.Context, key string) error {
	if err := n.deleteVersion(ctx, key, ""); err != nil {
		return err
	}

	n.mu.Lock()
	var versionIDs []string
	if state := n.keys[key]; state != nil {
		versionIDs = slices.Clone(state.versionIDs)
	}
	n.mu.Unlock()

	for _, versionID := range versionIDs {
		if err := n.deleteVersion(ctx, key, versionID); err != nil {
			return err
		}
	}
	return nil
}

// reconcileWithServer lists the bucket and updates the state of each tracked key in the cleanup phase.
// If the listing fails, every key that may exist is assumed to exist. A listed key that the namespace does not track
// is ignored, because it belongs to someone else even if it is below our prefix.
func (n *Namespace) reconcileWithServer(ctx context.Context, phase cleanupPhase) {
	// The listing gets only half of the remaining time. A faulty server may never finish the listing, and the other
	// half is needed for deleting objects.
	deadline, _ := ctx.Deadline()
	ctx, cancel := context.WithTimeout(ctx, time.Until(deadline)/2)
	defer cancel()

	prefix := n.prefix
	if phase == cleanupPhaseManifest {
		prefix = manifestKey(n.manifest.Run)
	}
	objects, hasVersions, listErr := n.store.listVersionsOrObjects(ctx, prefix)
	versionsByKey := map[string][]string{}
	for _, object := range objects {
		versionsByKey[object.Key] = append(versionsByKey[object.Key], object.VersionID)
	}

	uploadsByKey := n.findUnidentifiedUploads(ctx)
	hidesMarkers := listErr == nil && !hasVersions && n.store.hidesDeleteMarkers(ctx)

	n.mu.Lock()
	defer n.mu.Unlock()
	for key, state := range n.trackedKeys(phase) {
		if listErr == nil {
			state.applyListing(versionsByKey[key], hasVersions)
		} else {
			state.hasUnversionedObject = state.mayHaveUnversionedObject()
		}

		if hidesMarkers && !state.hiddenMarkerRecorded {
			state.hiddenMarkerRecorded = true
			state.recordVersion(nullVersionID)
		}

		if uploadIDs, isKnown := uploadsByKey[key]; isKnown {
			state.mayHaveUnknownUpload = false
			state.uploadIDs = uploadIDs
		}
	}
}

// findUnidentifiedUploads returns the IDs of the open uploads for each key that may have an upload whose ID we never
// received. A key is missing from the result if the server would not list its uploads.
func (n *Namespace) findUnidentifiedUploads(ctx context.Context) map[string][]string {
	uploadsByKey := map[string][]string{}
	for _, key := range n.keysWithUnknownUploads() {
		// Each key is listed separately, because MinIO lists uploads only for a complete key, not for a prefix.
		uploads, err := n.store.listUploads(ctx, key)
		if err != nil {
			continue
		}

		uploadsByKey[key] = []string{}
		for _, upload := range uploads {
			uploadsByKey[upload.key] = append(uploadsByKey[upload.key], upload.id)
		}
	}
	return uploadsByKey
}

// keysWithUnknownUploads returns the keys that may have an open multipart upload whose ID we never received.
func (n *Namespace) keysWithUnknownUploads() []string {
	n.mu.Lock()
	defer n.mu.Unlock()

	var keys []string
	for key, state := range n.keys {
		if state.mayHaveUnknownUpload {
			keys = append(keys, key)
		}
	}
	return keys
}

// describeRemainingObjects returns a sorted description of each object, version and upload that may still be in the
// bucket.
func (n *Namespace) describeRemainingObjects() []string {
	n.mu.Lock()
	defer n.mu.Unlock()

	var descriptions []string
	for key, state := range n.keys {
		for _, versionID := range state.versionIDs {
			descriptions = append(descriptions, fmt.Sprintf("%s (version %s)", key, n.store.Scrub(versionID)))
		}
		if state.mayHaveUnversionedObject() {
			descriptions = append(descriptions, key)
		}
		for _, uploadID := range state.uploadIDs {
			descriptions = append(descriptions, fmt.Sprintf("%s (open upload %s)", key, n.store.Scrub(uploadID)))
		}
		if state.mayHaveUnknownUpload {
			descriptions = append(descriptions, key+" (possibly an open upload)")
		}
	}

	slices.Sort(descriptions)
	return descriptions
}
