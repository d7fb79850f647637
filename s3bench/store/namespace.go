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
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/minio/minio-go/v7"
)

// Root is above everything that we ever write into a bucket.
const Root = "carbonio-check/"

// landing is how long a request that changes the bucket may go on when its context ends.
const landing = 2 * time.Second

var (
	runForm  = regexp.MustCompile(`^[0-9a-f]{16}$`)
	nameForm = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]*([./][a-z0-9][a-z0-9_-]*)*$`)
)

// NewRunID is a random name for a namespace.
func NewRunID() string {
	b := make([]byte, 8)
	_, _ = rand.Read(b) // never fails
	return hex.EncodeToString(b)
}

func checkRun(id string) error {
	if !runForm.MatchString(id) {
		return fmt.Errorf("run ID %q: want 16 hexadecimal digits", id)
	}
	return nil
}

// A Namespace is the only way to write into a bucket, and the rule that makes it
// safe: every key is below carbonio-check/<run ID>/, is derived from a manifest
// that is written before it, is noted before it is sent, and nothing is ever deleted
// that was not noted.
type Namespace struct {
	store    *Store
	run      string
	prefix   string
	manifest manifest

	announcing sync.Mutex
	announced  bool // the manifest is in the bucket

	mu      sync.Mutex
	objects map[string]*object // by key
}

// An object is what may be under a key that we sent.
type object struct {
	versions []string // to be deleted as versions; delete markers are among them
	plain    bool     // it exists without a version
	unsure   bool     // a request failed: it may exist, in whatever version
	uploads  []string // open ones
	lost     bool     // an upload may be open whose ID was never told
	unmarked bool     // the marker that nobody may list is to be deleted, or was
}

// Namespace is a room of our own in the bucket. The run ID is NewRunID's; with
// another nothing can be written.
func (s *Store) Namespace(runID string) *Namespace {
	return &Namespace{store: s, run: runID, prefix: Root + runID + "/", manifest: newManifest(runID), objects: map[string]*object{}}
}

// Prefix is what every key begins with.
func (n *Namespace) Prefix() string { return n.prefix }

// Key is the key of a name, for reading.
func (n *Namespace) Key(name string) string { return n.manifest.key(name) }

// land is a context for a request that changes the bucket: a server may carry out
// what was given up half-way, and do it after everything was cleaned. So what is
// under way when ctx is cancelled may land, for a while; what has not begun does not
// begin. A deadline has left it all the time there is.
func land(ctx context.Context) (context.Context, context.CancelFunc) {
	if ctx.Err() != nil {
		return ctx, func() {}
	}
	on, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		if errors.Is(ctx.Err(), context.DeadlineExceeded) || pause(on, landing) {
			cancel(ctx.Err())
		}
	})
	return on, func() { stop(); cancel(nil) }
}

// note opens the books on a name, before anything is sent under it.
func (n *Namespace) note(ctx context.Context, name string, change func(*object)) (string, error) {
	if err := checkRun(n.run); err != nil {
		return "", err
	}
	if !nameForm.MatchString(name) {
		return "", fmt.Errorf("object name %q: want lower-case letters, digits and single separators", name)
	}
	key := n.Key(name)
	n.update(key, func(*object) {}) // it may be deleted, even if nothing could be written
	if err := n.announce(ctx); err != nil {
		return "", err
	}
	n.update(key, change)
	return key, nil
}

// announce writes the manifest, once: without it nothing else is written, because
// nobody could remove it after a crash.
func (n *Namespace) announce(ctx context.Context) error {
	n.announcing.Lock()
	defer n.announcing.Unlock()
	if n.announced {
		return nil
	}
	body := n.manifest.encode()
	n.update(n.manifest.itself(), func(o *object) { o.unsure = true })
	_, err := n.send(ctx, n.manifest.itself(), bytes.NewReader(body), int64(len(body)))
	n.announced = err == nil
	return err
}

// Overhead is how many bytes are written besides the objects: the manifest's.
func (n *Namespace) Overhead() int64 { return int64(len(n.manifest.encode())) }

func (n *Namespace) update(key string, change func(*object)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	o := n.objects[key]
	if o == nil {
		o = &object{}
		n.objects[key] = o
	}
	change(o)
}

// written notes what became of an object that was sent.
func (o *object) written(version string) {
	o.unsure = false
	if version == "" {
		o.plain = true
	} else if !slices.Contains(o.versions, version) {
		o.versions = append(o.versions, version)
	}
}

// sent notes an object that was sent. Without a number it goes with its key, which takes no
// permission for versions.
func (o *object) sent(version string) {
	if version == nullVersion {
		version = ""
	}
	o.written(version)
}

// Put writes an object. A body that is an io.Seeker can be sent again where the
// server refuses it unsigned.
func (n *Namespace) Put(ctx context.Context, name string, body io.Reader, size int64) (Info, error) {
	// Whatever came before under this key, as a version it stays on the books.
	key, err := n.note(ctx, name, func(o *object) { o.unsure = true })
	if err != nil {
		return Info{}, err
	}
	return n.send(ctx, key, body, size)
}

// PutChecked writes an object with a CRC-32 of its content, as Amazon's SDKs do: in
// a header, or in a trailer after the content
// (https://docs.aws.amazon.com/sdkref/latest/guide/feature-dataintegrity.html).
func (n *Namespace) PutChecked(ctx context.Context, name string, body []byte, trailer bool) error {
	key, err := n.note(ctx, name, func(o *object) { o.unsure = true })
	if err != nil {
		return err
	}
	core, options := n.store.core, n.options()
	if trailer {
		// Unsigned, as SDKs send it over TLS: servers disagree about the signed form.
		core, options.Checksum = n.store.trailing, minio.ChecksumCRC32
		options.DisableContentSha256 = true
	} else {
		sum := binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(body))
		options.DisableContentSha256 = !n.store.signed.Load()
		options.UserMetadata["X-Amz-Checksum-Crc32"] = base64.StdEncoding.EncodeToString(sum)
	}
	_, err = n.book(ctx, key, int64(len(body)), func(ctx context.Context, trip *trip) (minio.UploadInfo, error) {
		u, err := core.PutObject(ctx, n.store.bucket, key, bytes.NewReader(body), int64(len(body)), "", "", options)
		return u, n.store.fail("put with a checksum", trip, err)
	})
	return err
}

// send writes an object whose key is on the books.
func (n *Namespace) send(ctx context.Context, key string, body io.Reader, size int64) (Info, error) {
	return n.book(ctx, key, size, func(ctx context.Context, trip *trip) (u minio.UploadInfo, err error) {
		err = n.store.unsignedFirst(body, func(unsigned bool) (err error) {
			options := n.options()
			options.DisableContentSha256 = unsigned
			u, err = n.store.core.PutObject(ctx, n.store.bucket, key, body, size, "", "", options)
			return n.store.fail("put", trip, err)
		})
		return u, err
	})
}

// book makes a request that writes an object, and enters its outcome in the books.
func (n *Namespace) book(ctx context.Context, key string, size int64, put func(context.Context, *trip) (minio.UploadInfo, error)) (Info, error) {
	ctx, cancel := land(ctx)
	defer cancel()
	ctx, trip := withTrip(ctx, false)
	u, err := put(ctx, trip)
	if err != nil {
		if refused(err) {
			n.update(key, func(o *object) { o.unsure = false })
		}
		return Info{}, err
	}
	n.update(key, func(o *object) { o.sent(u.VersionID) })
	return trip.info(size, u.ETag, u.VersionID, time.Time{}), nil
}

// refused: the server said no, so that nothing was written. Should it have lied,
// Clean's listing finds what it wrote.
func refused(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && (e.Status >= 400 && e.Status < 500 || e.Throttled() || e.Full())
}

// options are those of everything that is written: it carries the ID of its run.
func (n *Namespace) options() minio.PutObjectOptions {
	return minio.PutObjectOptions{ContentType: "application/octet-stream", UserMetadata: map[string]string{runMetadata: n.run}}
}

// refusesUnsigned are the codes by which servers refuse an unsigned payload over
// plain HTTP; S3 itself takes it.
var refusesUnsigned = []string{"XAmzContentSHA256Mismatch", "ContentSHA256Mismatch", "InvalidRequest", "NotImplemented", "MissingSecurityHeader"}

// unsignedFirst sends a body without hashing it: over TLS nobody can change it
// on the way, and elsewhere the hash would cost more than all the rest. The
// first server that refuses it gets every body signed from then on.
func (s *Store) unsignedFirst(body io.Reader, send func(unsigned bool) error) error {
	unsigned := !s.signed.Load()
	err := send(unsigned)
	seeker, ok := body.(io.Seeker)
	if !unsigned || !ok || s.endpoint.Scheme == "https" || !slices.Contains(refusesUnsigned, Code(err)) {
		return err
	}
	if _, serr := seeker.Seek(0, io.SeekStart); serr != nil {
		return err
	}
	if err = send(false); err == nil {
		s.signed.Store(true)
	}
	return err
}

// Delete deletes an object that this namespace wrote. In a versioned bucket its
// versions stay, and the delete marker joins them, until Clean.
func (n *Namespace) Delete(ctx context.Context, name string) error {
	key := n.Key(name)
	n.mu.Lock()
	known := n.objects[key] != nil
	n.mu.Unlock()
	if !known {
		return fmt.Errorf("%s: not written by this run", key)
	}
	return n.remove(ctx, key, "")
}

// DeleteMany deletes objects that this namespace wrote, in one request.
func (n *Namespace) DeleteMany(ctx context.Context, names ...string) error {
	objects := make(chan minio.ObjectInfo, len(names))
	for _, name := range names {
		n.update(n.Key(name), func(*object) {}) // nobody else can have a key of ours
		objects <- minio.ObjectInfo{Key: n.Key(name)}
	}
	close(objects)
	ctx, cancel := land(ctx)
	defer cancel()
	ctx, trip := withTrip(ctx, false)
	var failed error
	for r := range n.store.core.RemoveObjectsWithResult(ctx, n.store.bucket, objects, minio.RemoveObjectsOptions{}) {
		if r.Err != nil {
			failed = cmp.Or(failed, n.store.fail("delete several", trip, r.Err))
			if e, ok := errors.AsType[*Error](failed); ok && e.Code != "" && e.Status == 0 {
				e.Status = http.StatusOK // with which S3 refuses single keys
			}
			continue
		}
		n.update(r.ObjectName, func(o *object) {
			o.plain, o.unsure = false, false
			if r.DeleteMarkerVersionID != "" {
				o.written(r.DeleteMarkerVersionID)
				o.plain = false
			}
		})
	}
	return failed
}

// remove deletes a key, or one version of it, and keeps the books.
func (n *Namespace) remove(ctx context.Context, key, version string) error {
	ctx, cancel := land(ctx)
	defer cancel()
	ctx, trip := withTrip(ctx, false)
	err := n.store.core.RemoveObject(ctx, n.store.bucket, key, minio.RemoveObjectOptions{VersionID: version})
	err = n.store.fail("delete", trip, err)
	if absent(err, "NoSuchKey", "NoSuchVersion") {
		err = nil
	}
	n.update(key, func(o *object) {
		switch {
		case err != nil:
		case version != "":
			o.versions = slices.DeleteFunc(o.versions, func(v string) bool { return v == version })
		case trip.marker || trip.version != "" && trip.version != nullVersion:
			o.plain = false
			o.written(trip.version) // the marker
		default:
			o.plain, o.unsure = false, false
		}
	})
	return err
}

// absent says that a server refused because there is nothing: by a code of S3, or
// by the status alone.
func absent(err error, codes ...string) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && (slices.Contains(codes, e.Code) || e.Code == "" && e.Status == http.StatusNotFound && !e.Alien)
}

func without(all []string, one string) []string {
	return slices.DeleteFunc(all, func(s string) bool { return s == one })
}
