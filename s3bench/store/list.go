package store

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/minio/minio-go/v7"
)

const (
	// listPageSize is the largest number of keys that S3 returns in one response.
	listPageSize = 1000

	// maxListedObjects limits the listings that search for objects to clean up.
	maxListedObjects = 100_000
)

// ErrListingTruncated means that the bucket may hold more objects than were listed.
var ErrListingTruncated = fmt.Errorf(
	"only the first %d objects were listed",
	maxListedObjects,
)

// A ListedObject is one entry of a bucket listing.
type ListedObject struct {
	Key          string
	VersionID    string // VersionID is empty unless versions were listed.
	Size         int64
	ETag         string
	Modified     time.Time
	DeleteMarker bool
}

// List returns at most limit objects whose keys start with prefix.
func (s *Store) List(ctx context.Context, prefix string, limit int) ([]ListedObject, error) {
	return s.listWithV1Fallback(ctx, "list", limit, minio.ListObjectsOptions{Prefix: prefix})
}

// ListVersions returns at most limit object versions and delete markers whose keys start with prefix.
func (s *Store) ListVersions(ctx context.Context, prefix string, limit int) ([]ListedObject, error) {
	options := minio.ListObjectsOptions{Prefix: prefix, WithVersions: true}
	return s.listWithV1Fallback(ctx, "list versions", limit, options)
}

// listWithV1Fallback lists the bucket. If the library rejects the response, as it does when a server implements only
// version 1 of ListObjects, the listing is repeated with that version.
func (s *Store) listWithV1Fallback(
	ctx context.Context,
	op string,
	limit int,
	options minio.ListObjectsOptions,
) ([]ListedObject, error) {
	options.Recursive = true
	options.MaxKeys = min(limit, listPageSize)
	objects, err := s.collectListing(ctx, op, limit, options)

	storeErr, ok := errors.AsType[*Error](err)
	rejectedByLibrary := ok && storeErr.Status == 0 && storeErr.cause == nil
	if rejectedByLibrary && !options.WithVersions {
		options.UseV1 = true
		return s.collectListing(ctx, op, limit, options)
	}
	return objects, err
}

// collectListing returns the first limit entries of a listing. On an error, it also returns the entries so far.
func (s *Store) collectListing(
	ctx context.Context,
	op string,
	limit int,
	options minio.ListObjectsOptions,
) ([]ListedObject, error) {
	ctx, trace := startCallRecord(ctx)

	var objects []ListedObject
	for entry := range s.client.ListObjectsIter(ctx, s.bucket, options) {
		if entry.Err != nil {
			return objects, s.wrapError(op, trace, entry.Err)
		}

		objects = append(objects, ListedObject{
			Key:          entry.Key,
			VersionID:    entry.VersionID,
			Size:         entry.Size,
			ETag:         entry.ETag,
			Modified:     entry.LastModified,
			DeleteMarker: entry.IsDeleteMarker,
		})
		if len(objects) == limit {
			return objects, nil
		}
	}
	return objects, s.wrapError(op, trace, ctx.Err())
}

// listVersionsOrObjects returns the versions below prefix or, if the user may not list versions, the current objects.
// If the listing reaches maxListedObjects, it is returned together with ErrListingTruncated.
func (s *Store) listVersionsOrObjects(
	ctx context.Context,
	prefix string,
) (objects []ListedObject, hasVersions bool, err error) {
	versions, err := s.ListVersions(ctx, prefix, maxListedObjects)
	if err != nil {
		if objects, err := s.List(ctx, prefix, maxListedObjects); err == nil {
			return objects, false, errorIfListingTruncated(objects)
		}
		return nil, false, err
	}

	// In a bucket that has never been versioned, every version ID is "null".
	// Those IDs are dropped, because not every server accepts them in a request.
	wasEverVersioned := slices.ContainsFunc(versions, func(version ListedObject) bool {
		return version.DeleteMarker || version.VersionID != nullVersionID
	})
	if !wasEverVersioned {
		for i := range versions {
			versions[i].VersionID = ""
		}
	}
	return versions, true, errorIfListingTruncated(versions)
}

// errorIfListingTruncated returns ErrListingTruncated if the listing has reached maxListedObjects, and nil otherwise.
func errorIfListingTruncated(objects []ListedObject) error {
	if len(objects) == maxListedObjects {
		return ErrListingTruncated
	}
	return nil
}

// hidesDeleteMarkers reports whether a deletion may create a delete marker without the server reporting it.
// MinIO omits the marker from its response if versioning is suspended.
// A user who cannot list versions then has no way to find the marker.
func (s *Store) hidesDeleteMarkers(ctx context.Context) bool {
	versioning, err := s.Versioning(ctx)
	return err == nil && versioning == "Suspended"
}

// A listedUpload is an entry in a listing of open multipart uploads.
type listedUpload struct {
	key       string
	id        string
	initiated time.Time
}

// listUploads returns the open multipart uploads whose keys start with prefix.
func (s *Store) listUploads(ctx context.Context, prefix string) ([]listedUpload, error) {
	ctx, trace := startCallRecord(ctx)

	var uploads []listedUpload
	keyMarker, idMarker := "", ""
	for len(uploads) < maxListedObjects {
		page, err := s.client.ListMultipartUploads(ctx, s.bucket, prefix, keyMarker, idMarker, "", listPageSize)
		if err != nil {
			return uploads, s.wrapError("list uploads", trace, err)
		}

		for _, upload := range page.Uploads {
			uploads = append(uploads, listedUpload{key: upload.Key, id: upload.UploadID, initiated: upload.Initiated})
		}
		if !page.IsTruncated {
			break
		}
		keyMarker, idMarker = page.NextKeyMarker, page.NextUploadIDMarker
	}
	return uploads, nil
}
