package store

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/minio/minio-go/v7"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xtime"
)

// RootPrefix is the prefix of every key that carbonio-check writes to a bucket.
const RootPrefix = "carbonio-check/"

// writeGracePeriod is how long a request that modifies the bucket may continue after its context is cancelled.
const writeGracePeriod = 2 * time.Second

var (
	runIDPattern      = lazyregexp.New(`^[0-9a-f]{16}$`)
	objectNamePattern = lazyregexp.New(`^[a-z0-9][a-z0-9_-]*([./][a-z0-9][a-z0-9_-]*)*$`)
)

// NewRunID returns a random ID for a new [Namespace].
func NewRunID() string {
	id := make([]byte, 8)
	_, _ = rand.Read(id) // crypto/rand.Read never returns an error.
	return hex.EncodeToString(id)
}

func validateRunID(runID string) error {
	if !runIDPattern.MatchString(runID) {
		return fmt.Errorf("run ID %q must have 16 hexadecimal digits", runID)
	}
	return nil
}

// A Namespace is the only way to write to a bucket. It makes writing safe by enforcing four rules:
//
//   - Every key is below carbonio-check/<run ID>/.
//   - Every key is derived from a manifest that is written first.
//   - Every key is recorded before a request for it is sent.
//   - Only recorded keys are ever deleted.
type Namespace struct {
	store    *Store
	runID    string
	prefix   string
	manifest runManifest

	manifestMu      sync.Mutex
	manifestWritten bool

	mu   sync.Mutex
	keys map[string]*objectKeyContents
}

// Namespace returns the area of the bucket that belongs to one run.
// The ID must come from [NewRunID]; with any other, every write fails.
func (s *Store) Namespace(runID string) *Namespace {
	return &Namespace{
		store:    s,
		runID:    runID,
		prefix:   RootPrefix + runID + "/",
		manifest: newRunManifest(runID),
		keys:     map[string]*objectKeyContents{},
	}
}

// Prefix returns the prefix of all keys in the namespace.
func (n *Namespace) Prefix() string { return n.prefix }

// Key returns the full key of the named object, for use with the read methods of [Store].
func (n *Namespace) Key(name string) string { return n.manifest.objectKey(name) }

// ManifestSize returns the size in bytes of the manifest, which is written in addition to the run's objects.
func (n *Namespace) ManifestSize() int64 { return int64(len(n.manifest.encodeJSON())) }

// withWriteGracePeriod returns a context for a request that modifies the bucket. When ctx is cancelled, the returned
// context lasts for another writeGracePeriod, so that the request can finish. A server might otherwise execute the
// abandoned request after the cleanup, and leave an object behind.
//
// There is no grace period in two cases. If ctx has already ended, no new request should start. If ctx reaches its
// deadline, no time is left.
func withWriteGracePeriod(ctx context.Context) (context.Context, context.CancelFunc) {
	if ctx.Err() != nil {
		return ctx, func() {}
	}

	extended, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	stopWatching := context.AfterFunc(ctx, func() {
		if errors.Is(ctx.Err(), context.DeadlineExceeded) || xtime.Sleep(extended, writeGracePeriod) {
			cancel(ctx.Err())
		}
	})

	return extended, func() {
		stopWatching()
		cancel(nil)
	}
}

// prepareWrite returns the S3 key for an object name, and must be called before anything is sent under that key. It
// records the key for the cleanup, and makes sure that the run's manifest is in the bucket. It then calls markPending,
// which notes in the key's record what kind of write is about to start.
func (n *Namespace) prepareWrite(
	ctx context.Context, name string, markPending func(*objectKeyContents),
) (string, error) {
	if err := validateRunID(n.runID); err != nil {
		return "", err
	}
	if !objectNamePattern.MatchString(name) {
		return "", fmt.Errorf("object name %q must consist of lowercase letters, digits and single separators", name)
	}

	// The key is recorded before the run's manifest is written, so that Delete accepts the key even if that write
	// fails.
	key := n.Key(name)
	n.trackKey(key)

	if err := n.ensureManifestWritten(ctx); err != nil {
		return "", err
	}

	n.updateKey(key, markPending)
	return key, nil
}

// ensureManifestWritten writes the manifest unless it is already in the bucket.
// The manifest must come first, because without it the run's objects could not be identified and removed after a crash.
func (n *Namespace) ensureManifestWritten(ctx context.Context) error {
	n.manifestMu.Lock()
	defer n.manifestMu.Unlock()
	if n.manifestWritten {
		return nil
	}

	key := manifestKey(n.manifest.Run)
	n.updateKey(key, markWriteUnconfirmed)

	body := n.manifest.encodeJSON()
	_, err := n.putTrackedKey(ctx, key, bytes.NewReader(body), int64(len(body)))
	n.manifestWritten = err == nil
	return err
}

// trackKey records that the key belongs to this namespace.
func (n *Namespace) trackKey(key string) { n.updateKey(key, func(*objectKeyContents) {}) }

// updateKey applies update to the state of a key while holding the lock. It starts tracking the key if necessary.
func (n *Namespace) updateKey(key string, update func(*objectKeyContents)) {
	n.mu.Lock()
	defer n.mu.Unlock()

	state := n.keys[key]
	if state == nil {
		state = &objectKeyContents{}
		n.keys[key] = state
	}
	update(state)
}

func markWriteUnconfirmed(state *objectKeyContents) { state.writeUnconfirmed = true }

// Put writes an object. Any earlier version under the same name remains tracked for cleanup.
// If body is an io.Seeker and the server rejects an unsigned payload, Put sends it again with a signature.
func (n *Namespace) Put(ctx context.Context, name string, body io.Reader, size int64) (ObjectInfo, error) {
	key, err := n.prepareWrite(ctx, name, markWriteUnconfirmed)
	if err != nil {
		return ObjectInfo{}, err
	}
	return n.putTrackedKey(ctx, key, body, size)
}

// PutWithChecksum writes an object with a CRC-32 of its content, as Amazon's SDKs do. The checksum is sent in a
// header or, if inTrailer is true, after the content. See
// https://docs.aws.amazon.com/sdkref/latest/guide/feature-dataintegrity.html.
func (n *Namespace) PutWithChecksum(ctx context.Context, name string, body []byte, inTrailer bool) error {
	key, err := n.prepareWrite(ctx, name, markWriteUnconfirmed)
	if err != nil {
		return err
	}

	client := n.store.client
	options := n.putOptions()
	if inTrailer {
		client = n.store.trailerClient
		options.Checksum = minio.ChecksumCRC32

		// The trailer is sent unsigned, as SDKs do over TLS, because servers disagree about the signed format.
		options.DisableContentSha256 = true
	} else {
		checksum := binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(body))
		options.UserMetadata["X-Amz-Checksum-Crc32"] = base64.StdEncoding.EncodeToString(checksum)
		options.DisableContentSha256 = !n.store.requiresSignedPayload.Load()
	}

	size := int64(len(body))
	_, err = n.writeAndRecord(ctx, key, size, func(ctx context.Context, trace *s3CallRecord) (minio.UploadInfo, error) {
		uploaded, err := client.PutObject(ctx, n.store.bucket, key, bytes.NewReader(body), size, "", "", options)
		return uploaded, n.store.wrapError("put with a checksum", trace, err)
	})
	return err
}

// putTrackedKey writes an object under a key that the namespace already tracks.
func (n *Namespace) putTrackedKey(ctx context.Context, key string, body io.Reader, size int64) (ObjectInfo, error) {
	return n.writeAndRecord(ctx, key, size, func(ctx context.Context, trace *s3CallRecord) (minio.UploadInfo, error) {
		var uploaded minio.UploadInfo
		err := n.store.sendPreferablyUnsigned(body, func(unsigned bool) (err error) {
			options := n.putOptions()
			options.DisableContentSha256 = unsigned

			uploaded, err = n.store.client.PutObject(ctx, n.store.bucket, key, body, size, "", "", options)
			return n.store.wrapError("put", trace, err)
		})
		return uploaded, err
	})
}

// writeAndRecord calls put, which must write an object under key, and records the outcome in the key's state.
func (n *Namespace) writeAndRecord(
	ctx context.Context,
	key string,
	size int64,
	put func(context.Context, *s3CallRecord) (minio.UploadInfo, error),
) (ObjectInfo, error) {
	ctx, cancel := withWriteGracePeriod(ctx)
	defer cancel()
	ctx, trace := startCallRecord(ctx)

	uploaded, err := put(ctx, trace)
	if err != nil {
		if isWriteRejected(err) {
			n.updateKey(key, func(state *objectKeyContents) { state.writeUnconfirmed = false })
		}
		return ObjectInfo{}, err
	}

	n.updateKey(key, func(state *objectKeyContents) { state.recordWrite(uploaded.VersionID) })
	return trace.objectInfo(size, uploaded.VersionID), nil
}

// putOptions returns the options for every write, which put the run ID into the object's metadata.
func (n *Namespace) putOptions() minio.PutObjectOptions {
	return minio.PutObjectOptions{
		ContentType:  "application/octet-stream",
		UserMetadata: map[string]string{runIDMetadataKey: n.runID},
	}
}

// unsignedPayloadRejectionCodes lists the error codes with which servers reject an unsigned payload over plain HTTP.
// Amazon S3 itself accepts such a payload.
var unsignedPayloadRejectionCodes = []string{
	"XAmzContentSHA256Mismatch", "ContentSHA256Mismatch", "InvalidRequest", "NotImplemented", "MissingSecurityHeader",
}

// sendPreferablyUnsigned calls send to upload body without a payload signature. Over TLS, the payload is already
// protected. Over plain HTTP, the signature would cost more than the rest of the request.
//
// If the server rejects the unsigned payload, the upload is repeated with a signature. If that succeeds, all later
// uploads are signed from the start.
func (s *Store) sendPreferablyUnsigned(body io.Reader, send func(unsigned bool) error) error {
	unsigned := !s.requiresSignedPayload.Load()
	err := send(unsigned)

	needsSignature := unsigned && s.endpoint.Scheme != "https" &&
		slices.Contains(unsignedPayloadRejectionCodes, ErrorCode(err))
	seeker, canRewind := body.(io.Seeker)
	if !needsSignature || !canRewind {
		return err
	}
	if _, seekErr := seeker.Seek(0, io.SeekStart); seekErr != nil {
		return err
	}

	if err := send(false); err != nil {
		return err
	}
	s.requiresSignedPayload.Store(true)
	return nil
}

// Delete deletes an object that this namespace wrote.
// In a versioned bucket, the object's versions and the new delete marker remain until Clean removes them.
func (n *Namespace) Delete(ctx context.Context, name string) error {
	key := n.Key(name)

	n.mu.Lock()
	isTracked := n.keys[key] != nil
	n.mu.Unlock()

	if !isTracked {
		return fmt.Errorf("%s was not written by this run", key)
	}
	return n.deleteVersion(ctx, key, "")
}

// DeleteMany deletes several objects of this namespace with a single DeleteObjects request.
func (n *Namespace) DeleteMany(ctx context.Context, names ...string) error {
	objects := make(chan minio.ObjectInfo, len(names))
	for _, name := range names {
		// Each name is queued for deletion even if this run never wrote it. That cannot delete someone else's object,
		// because the name's S3 key ends in a tag that nobody else can guess.
		key := n.Key(name)
		n.trackKey(key)
		objects <- minio.ObjectInfo{Key: key}
	}
	close(objects)

	ctx, cancel := withWriteGracePeriod(ctx)
	defer cancel()
	ctx, trace := startCallRecord(ctx)

	var firstErr error
	results := n.store.client.RemoveObjectsWithResult(ctx, n.store.bucket, objects, minio.RemoveObjectsOptions{})
	for result := range results {
		// The library insists on one name for the root element. The cleanup finds out which objects are gone.
		if result.Err != nil && result.ObjectName == "" && trace.hasAnswer("Deleted") {
			continue
		}

		if result.Err != nil {
			firstErr = cmp.Or(firstErr, n.store.wrapError("delete several", trace, result.Err))

			// S3 reports an error for an individual key inside a response with status 200.
			if storeErr, ok := errors.AsType[*Error](firstErr); ok && storeErr.Code != "" && storeErr.Status == 0 {
				storeErr.Status = http.StatusOK
			}
			continue
		}

		n.updateKey(result.ObjectName, func(state *objectKeyContents) {
			state.recordNoUnversionedObject()
			if result.DeleteMarkerVersionID != "" {
				state.recordVersion(result.DeleteMarkerVersionID)
			}
		})
	}
	return firstErr
}

// deleteVersion deletes one version of a key, or the key itself if versionID is empty, and updates the key's state.
// It is not an error if there is nothing to delete.
func (n *Namespace) deleteVersion(ctx context.Context, key, versionID string) error {
	ctx, cancel := withWriteGracePeriod(ctx)
	defer cancel()
	ctx, trace := startCallRecord(ctx)

	err := n.store.client.RemoveObject(ctx, n.store.bucket, key, minio.RemoveObjectOptions{VersionID: versionID})
	err = n.store.wrapError("delete", trace, err)
	if err != nil && !isNotFound(err, "NoSuchKey", "NoSuchVersion") {
		n.trackKey(key)
		return err
	}

	createdMarker := trace.isDeleteMarker || trace.versionID != "" && trace.versionID != nullVersionID
	n.updateKey(key, func(state *objectKeyContents) {
		if versionID != "" {
			state.versionIDs = removeID(state.versionIDs, versionID)
			return
		}

		state.recordNoUnversionedObject()
		if createdMarker {
			state.recordVersion(trace.versionID)
		}
	})
	return nil
}
