package store

import "slices"

// nullVersionID is the version ID of an object in a bucket whose versioning is off or suspended.
const nullVersionID = "null"

// An objectKeyContents records the versions, delete markers and uploads that may exist under one object key of a
// Namespace.
type objectKeyContents struct {
	// versionIDs lists the object versions and delete markers that must be deleted by their version ID.
	versionIDs []string

	// uploadIDs lists the open multipart uploads.
	uploadIDs []string

	// hasUnversionedObject is true if an object without a version ID exists under the key.
	hasUnversionedObject bool

	// writeUnconfirmed is true if a write is in flight or failed, so that an object of unknown version may exist.
	writeUnconfirmed bool

	// mayHaveUnknownUpload is true if the server may have opened a multipart upload without our receiving its ID.
	mayHaveUnknownUpload bool

	// An S3 delete marker is hidden from us if the server's reply to the deletion did not mention it, and our S3 user
	// lacks the permission to list versions. hiddenMarkerRecorded is true once such a marker is scheduled for deletion.
	hiddenMarkerRecorded bool
}

// mayHaveUnversionedObject reports whether an object may exist that must be deleted by its key alone, without a version
// ID.
func (s *objectKeyContents) mayHaveUnversionedObject() bool {
	return s.hasUnversionedObject || s.writeUnconfirmed
}

// isEmpty reports whether it is certain that nothing is stored under the key.
func (s *objectKeyContents) isEmpty() bool {
	return !s.mayHaveUnversionedObject() && !s.mayHaveUnknownUpload && len(s.versionIDs)+len(s.uploadIDs) == 0
}

// recordVersion records that a version exists under the key. An empty versionID stands for an unversioned object.
func (s *objectKeyContents) recordVersion(versionID string) {
	s.writeUnconfirmed = false

	if versionID == "" {
		s.hasUnversionedObject = true
	} else if !slices.Contains(s.versionIDs, versionID) {
		s.versionIDs = append(s.versionIDs, versionID)
	}
}

// recordWrite records a successful write. The version ID "null", which S3 uses while versioning is off, is recorded as
// no version. The object is then later deleted by its key alone, which needs no permission to delete versions.
func (s *objectKeyContents) recordWrite(versionID string) {
	if versionID == nullVersionID {
		versionID = ""
	}
	s.recordVersion(versionID)
}

// recordNoUnversionedObject records that no object without a version ID exists under the key. Objects with version IDs
// may remain.
func (s *objectKeyContents) recordNoUnversionedObject() {
	s.hasUnversionedObject = false
	s.writeUnconfirmed = false
}

// applyListing updates the state from a bucket listing, in which the key appeared with the given version IDs.
// If the listing does not include versions, it only shows whether there is a current object.
func (s *objectKeyContents) applyListing(versionIDs []string, includesVersions bool) {
	if includesVersions {
		s.versionIDs = nil
	}
	s.recordNoUnversionedObject()

	for _, versionID := range versionIDs {
		s.recordVersion(versionID)
	}
}

// removeID returns ids without id. It modifies the slice in place.
func removeID(ids []string, id string) []string {
	return slices.DeleteFunc(ids, func(other string) bool { return other == id })
}
