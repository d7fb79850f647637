package s3

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/internal/x/xtime"
	"carbonio-check/platform"
	"carbonio-check/s3bench/store"
)

const (
	// stepTimeout limits the wait for the response to one test request to the bucket.
	// If a request times out, the probe sends no further test requests.
	stepTimeout = 8 * time.Second
	// retryDelay is the pause before a request is repeated after a server error or a lost connection.
	// It gives the server a moment to finish a restart or a leader election.
	retryDelay = 500 * time.Millisecond

	// firstWriteRequests is the number of requests in the first write, because the run's manifest precedes the object.
	firstWriteRequests = 2
	// probeObjectSize is the size of the test object, which resembles a mail with a small picture.
	probeObjectSize = 64 << 10
	// uploadPartSize is the smallest part size that S3 allows. It exceeds the 1 MiB that nginx accepts by default.
	uploadPartSize = 5 << 20
)

// These are the names of the objects that the bucket probe writes below its own key prefix.
const (
	probeObjectName           = "probe"
	abortedUploadObjectName   = "upload"
	completedUploadObjectName = "joined"
	checksumObjectName        = "checked"
)

// bucketData holds the outcome of each request that the bucket probe sent, and the bucket's settings.
type bucketData struct {
	// OpenErr is the reason why the credentials or the CA file could not be read.
	OpenErr string        `json:"unopened,omitempty"`
	Steps   []stepOutcome `json:"steps,omitempty"`
	// Versioning is the bucket's versioning state: "Enabled", "Suspended", or "" if versioning was never enabled.
	Versioning string `json:"versioning,omitempty"`
	// Versioned is set if the server gave the test object a version ID.
	Versioned bool `json:"versioned,omitempty"`
	// Lock is set if the bucket has object lock.
	Lock bool `json:"lock,omitempty"`
	// Rules are the bucket's enabled lifecycle rules.
	Rules []store.LifecycleRule `json:"rules,omitempty"`
	// UnreadProperties names the bucket properties that could not be read.
	UnreadProperties []string `json:"unread,omitempty"`
	// Leftovers lists the objects that the probe wrote but could not delete.
	Leftovers []string `json:"left,omitempty"`
	// ReadMillis is the time for the first listing and the bucket's properties. Releases before 0.9.0 did not record it.
	ReadMillis int64 `json:"read_millis,omitempty"`
	// WriteMillis holds the time of each small write that succeeded. Releases before 0.9.0 also recorded a timeout here.
	WriteMillis []int64 `json:"write_ms,omitempty"`
	// PortDropped is set if a proxy seems to remove the port from the Host header. The server then rejects a request
	// that is signed for "host:port", but accepts a request that is signed for "host".
	PortDropped bool `json:"port_dropped,omitempty"`
	// HasSessionToken is set if the first request failed while the environment had a session token.
	HasSessionToken bool `json:"has_session_token,omitempty"`
}

// These constants name the bucket properties that can appear in UnreadProperties.
const (
	propertyVersioning = "versioning"
	propertyObjectLock = "object lock"
	propertyLifecycle  = "lifecycle"
)

// unsafeToWriteReason returns why the probe must not write to the bucket, or "" if writing is safe.
// Writing is unsafe if the objects might be impossible to delete.
func (d bucketData) unsafeToWriteReason() string {
	switch {
	case d.Lock:
		return "the bucket has object lock, so test objects might be impossible to delete"
	case (d.Versioning != "" || d.Versioned) && slices.Contains(d.UnreadProperties, propertyObjectLock):
		return "the bucket is versioned, and the keys are not allowed to read its object lock setting"
	}
	return ""
}

// findStep returns the outcome of the named step and true, or the zero value and false if the step was not run.
func (d bucketData) findStep(name string) (stepOutcome, bool) {
	for _, step := range d.Steps {
		if step.Name == name {
			return step, true
		}
	}
	return stepOutcome{}, false
}

// medianWriteTime returns the median time of the small writes, or 0 if there was none.
// Of two middle values it takes the lower one.
func (d bucketData) medianWriteTime() time.Duration {
	if len(d.WriteMillis) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(d.WriteMillis))
	return time.Duration(sorted[(len(sorted)-1)/2]) * time.Millisecond
}

// isCertain reports whether the data has no failure or delay that an overload of this machine may have caused.
// The configured limit of the write time is known only to the judge, so the default one applies.
func (d bucketData) isCertain() bool {
	hasSucceeded := d.OpenErr == "" && xslices.All(d.Steps, stepOutcome.succeeded)
	isComplete := hasSucceeded && len(d.UnreadProperties) == 0 && len(d.Leftovers) == 0
	return isComplete && d.medianWriteTime() <= time.Duration(maxWriteTimeSetting.Default)
}

// A bucketSession sends requests to a bucket and collects their outcomes.
type bucketSession struct {
	data      bucketData
	client    *store.Store
	namespace *store.Namespace
	// localErr is set if this machine ran out of resources, which proves nothing about the server.
	localErr error
}

// openSession returns a session with a fresh key prefix for its objects. The caller must close the session's client.
func openSession(host checks.Host, bucket platform.Bucket) (*bucketSession, error) {
	client, err := OpenBucket(host, bucket)
	if err != nil {
		return nil, err
	}
	return &bucketSession{client: client, namespace: client.Namespace(store.NewRunID())}, nil
}

func observeBucket(ctx context.Context, host checks.Host, target bucketTarget) (bucketData, error) {
	session, err := openSession(host, target.Ask)
	if err != nil {
		return bucketData{OpenErr: err.Error()}, nil
	}
	defer session.client.Close()

	if session.runReadOnlySteps(ctx) {
		session.runWithCleanup(ctx, session.runWriteSteps)
	}

	first := session.data.Steps[0]
	session.data.HasSessionToken = !first.succeeded() && hasSessionToken(host)
	if first.Code == codeSignatureMismatch {
		session.data.PortDropped = acceptsSignatureWithoutPort(ctx, host, target.Ask)
	}
	return session.data, session.probeError(ctx)
}

// A stepFunc tests one type of S3 request. If the response differs from the data that was written, the returned string
// describes the difference.
type stepFunc func(context.Context) (mismatch string, err error)

// runStep runs a step, records its outcome and returns it. It retries once after a server error or a lost connection.
func (s *bucketSession) runStep(ctx context.Context, name string, run stepFunc) stepOutcome {
	timeout := stepTimeout
	if name == stepPut {
		timeout *= firstWriteRequests
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	mismatch, err := run(ctx)
	storeErr, _ := errors.AsType[*store.Error](err)
	isTransient := newStepOutcome(name, err).isServerError() || storeErr != nil && storeErr.IsConnectionLost()
	if isTransient && xtime.Sleep(ctx, retryDelay) {
		// If the retry runs out of time, the first error says more.
		if retryMismatch, retryErr := run(ctx); !errors.Is(retryErr, context.DeadlineExceeded) {
			mismatch, err = retryMismatch, retryErr
		}
	}
	if checks.IsResourceExhausted(err) {
		s.localErr = err
	}

	outcome := newStepOutcome(name, err)
	outcome.Mismatch = mismatch
	s.data.Steps = append(s.data.Steps, outcome)
	return outcome
}

// probeError returns the reason why the session's data is incomplete, or nil if it is complete.
func (s *bucketSession) probeError(ctx context.Context) error {
	return errors.Join(ctx.Err(), s.localErr)
}

// runWithCleanup calls write and then deletes the objects that it wrote, even if it panics.
// Objects that cannot be deleted are recorded as leftovers.
func (s *bucketSession) runWithCleanup(ctx context.Context, write func(context.Context)) {
	defer func() {
		cleanupCtx, cancel := checks.CleanupContext(ctx, cleanupTimeout)
		defer cancel()
		s.data.Leftovers, _ = s.namespace.Clean(cleanupCtx)
	}()
	write(ctx)
}

// runReadOnlySteps lists the bucket and reads its properties. It reports whether it is safe to write to the bucket.
func (s *bucketSession) runReadOnlySteps(ctx context.Context) bool {
	start := time.Now()
	listing := s.runStep(ctx, stepList, func(ctx context.Context) (string, error) {
		return "", s.client.VerifyAccess(ctx)
	})
	if !listing.allowsFurtherSteps() {
		return false
	}

	s.readProperties(ctx)
	s.data.ReadMillis = time.Since(start).Milliseconds()
	return s.data.unsafeToWriteReason() == "" && ctx.Err() == nil
}

// readProperties reads the bucket's versioning, object lock and lifecycle rules, as far as the credentials allow.
func (s *bucketSession) readProperties(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()

	var err error
	if s.data.Versioning, err = s.client.Versioning(ctx); err != nil {
		s.data.UnreadProperties = append(s.data.UnreadProperties, propertyVersioning)
	}
	if s.data.Lock, err = s.client.HasObjectLock(ctx); err != nil {
		s.data.UnreadProperties = append(s.data.UnreadProperties, propertyObjectLock)
	}
	if s.data.Rules, err = s.client.Lifecycle(ctx); err != nil {
		s.data.UnreadProperties = append(s.data.UnreadProperties, propertyLifecycle)
	}
}

// runWriteSteps sends the test requests that write, read back and delete objects.
// After a request fails, only the requests that depend on it are skipped, because a policy may allow one action and
// deny another. For example, a read is still sent after a failed write, because it shows whether reading is allowed.
func (s *bucketSession) runWriteSteps(ctx context.Context) {
	for _, step := range s.planWriteSteps() {
		if required, _ := s.data.findStep(step.requires); !required.succeeded() {
			continue
		}
		if ctx.Err() != nil || s.data.unsafeToWriteReason() != "" {
			return
		}

		// Stop if the request got no response, because the next request would get none either.
		if outcome := s.runStep(ctx, step.name, step.run); !outcome.succeeded() && outcome.Status == 0 {
			return
		}
	}
}

// A plannedStep is a step of the bucket probe that has not run yet.
type plannedStep struct {
	name string
	// requires names an earlier step. If that step failed, this step is skipped.
	requires string
	run      stepFunc
}

// planWriteSteps returns the steps that write, read back and delete the test objects, in order.
func (s *bucketSession) planWriteSteps() []plannedStep {
	body := randomBytes(probeObjectSize)
	var upload store.MultipartUpload

	return []plannedStep{
		{stepPut, "", func(ctx context.Context) (string, error) { return "", s.putProbeObject(ctx, body) }},
		{
			stepGet,
			"",
			func(ctx context.Context) (string, error) { return s.readAndCompare(ctx, probeObjectName, body, 0, -1) },
		},
		{stepHead, "", func(ctx context.Context) (string, error) { return s.verifySize(ctx, len(body)) }},
		{stepGetRanges, "", func(ctx context.Context) (string, error) { return s.verifyRanges(ctx, body) }},
		{stepListAfterPut, "", func(ctx context.Context) (string, error) { return s.verifyListing(ctx, true) }},

		{stepCreateUpload, "", func(ctx context.Context) (_ string, err error) {
			upload, err = s.namespace.CreateMultipart(ctx, abortedUploadObjectName)
			return "", err
		}},
		{stepUploadPart, stepCreateUpload, func(ctx context.Context) (string, error) {
			_, err := s.namespace.UploadPart(ctx, upload, 1, bytes.NewReader(randomBytes(uploadPartSize)), uploadPartSize)
			return "", err
		}},
		{
			stepAbortUpload,
			stepCreateUpload,
			func(ctx context.Context) (string, error) { return "", s.namespace.AbortMultipart(ctx, upload) },
		},
		{
			stepCompleteUpload,
			stepCreateUpload,
			func(ctx context.Context) (string, error) { return s.verifyMultipart(ctx, body) },
		},

		{stepDelete, "", func(ctx context.Context) (string, error) { return "", s.namespace.Delete(ctx, probeObjectName) }},
		{stepHeadAfterDelete, stepDelete, s.verifyDeleted},
		{
			stepListAfterDelete,
			stepDelete,
			func(ctx context.Context) (string, error) { return s.verifyListing(ctx, false) },
		},

		{
			stepHeaderChecksum,
			stepPut,
			func(ctx context.Context) (string, error) { return s.verifyChecksumPut(ctx, body, false) },
		},
		{
			stepTrailerChecksum,
			stepPut,
			func(ctx context.Context) (string, error) { return s.verifyChecksumPut(ctx, body, true) },
		},
		{stepDeleteMany, stepPut, func(ctx context.Context) (string, error) {
			return "", s.namespace.DeleteMany(ctx, completedUploadObjectName, checksumObjectName)
		}},
	}
}

func (s *bucketSession) putProbeObject(ctx context.Context, body []byte) error {
	return s.timeWrite(firstWriteRequests, func() error {
		info, err := s.namespace.Put(ctx, probeObjectName, bytes.NewReader(body), int64(len(body)))
		s.data.Versioned = info.VersionID != "" && info.VersionID != "null"
		return err
	})
}

// timeWrite calls write, which sends the given number of small objects, and records the time for each object
// if it succeeds.
func (s *bucketSession) timeWrite(objects int64, write func() error) error {
	start := time.Now()
	err := write()

	if err == nil {
		s.data.WriteMillis = append(s.data.WriteMillis, time.Since(start).Milliseconds()/objects)
	}
	return err
}

// verifyMultipart completes a multipart upload and reads the object back.
// The upload has a single small part, which S3 allows because it is the last part.
func (s *bucketSession) verifyMultipart(ctx context.Context, body []byte) (mismatch string, err error) {
	upload, err := s.namespace.CreateMultipart(ctx, completedUploadObjectName)
	if err != nil {
		return "", err
	}

	var part store.UploadedPart
	err = s.timeWrite(1, func() (err error) {
		part, err = s.namespace.UploadPart(ctx, upload, 1, bytes.NewReader(body), int64(len(body)))
		return err
	})
	if err != nil {
		return "", err
	}
	if _, err := s.namespace.CompleteMultipart(ctx, upload, []store.UploadedPart{part}); err != nil {
		return "", err
	}

	return s.readAndCompare(ctx, completedUploadObjectName, body, 0, -1)
}

// verifyChecksumPut writes an object with a checksum and reads it back.
// A server that does not support HTTP trailers may store the trailer as part of the content.
func (s *bucketSession) verifyChecksumPut(ctx context.Context, body []byte, inTrailer bool) (mismatch string, err error) {
	err = s.timeWrite(1, func() error {
		return s.namespace.PutWithChecksum(ctx, checksumObjectName, body, inTrailer)
	})
	if err != nil {
		return "", err
	}
	return s.readAndCompare(ctx, checksumObjectName, body, 0, -1)
}

// readRange returns at most maxBytes of an object's byte range. The range from 0 to -1 is the whole object.
func (s *bucketSession) readRange(ctx context.Context, key string, from, to int64, maxBytes int) ([]byte, error) {
	body, _, err := s.client.Get(ctx, key, from, to)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return io.ReadAll(io.LimitReader(body, int64(maxBytes)))
}

// readAndCompare reads a byte range of one of the probe's objects, and returns how it differs from want.
func (s *bucketSession) readAndCompare(ctx context.Context, name string, want []byte, from, to int64) (string, error) {
	got, err := s.readRange(ctx, s.namespace.Key(name), from, to, len(want)+1)
	if err != nil {
		return "", err
	}
	return describeDifference(got, want), nil
}

// describeDifference returns how the bytes that were read differ from those that were written, or "" if they are equal.
func describeDifference(got, want []byte) string {
	switch {
	case bytes.Equal(got, want):
		return ""
	case len(got) > len(want):
		return fmt.Sprintf("the server returned more than the %d requested bytes", len(want))
	case len(got) < len(want):
		return fmt.Sprintf("the server returned %d bytes instead of %d", len(got), len(want))
	}

	offset := 0
	for got[offset] == want[offset] {
		offset++
	}
	return fmt.Sprintf("the content differs at byte %d of %d", offset, len(want))
}

func (s *bucketSession) verifySize(ctx context.Context, size int) (mismatch string, err error) {
	info, err := s.client.Head(ctx, s.namespace.Key(probeObjectName))
	if err == nil && info.Size != int64(size) {
		return fmt.Sprintf("HEAD reports %d bytes instead of %d", info.Size, size), nil
	}
	return "", err
}

// verifyRanges reads and compares three ranges of the test object: its first byte, a middle part, and its last bytes.
func (s *bucketSession) verifyRanges(ctx context.Context, body []byte) (string, error) {
	last := int64(len(body)) - 1
	for _, bounds := range [][2]int64{{0, 0}, {last / 3, last / 2}, {last - 9, last}} {
		from, to := bounds[0], bounds[1]
		mismatch, err := s.readAndCompare(ctx, probeObjectName, body[from:to+1], from, to)
		if err != nil {
			return "", err
		}
		if mismatch != "" {
			return fmt.Sprintf("%s for the range %d-%d", mismatch, from, to), nil
		}
	}
	return "", nil
}

// verifyListing lists the probe's objects. The argument wantListed states whether the test object should be among them.
// If the listing disagrees, the returned string describes the difference.
func (s *bucketSession) verifyListing(ctx context.Context, wantListed bool) (mismatch string, err error) {
	objects, err := s.client.List(ctx, s.namespace.Prefix(), 10)
	if err != nil {
		return "", err
	}

	listed := slices.ContainsFunc(objects, func(object store.ListedObject) bool {
		return object.Key == s.namespace.Key(probeObjectName)
	})
	switch {
	case wantListed && !listed:
		return "a new object is missing from the listing", nil
	case !wantListed && listed:
		return "the listing still shows a deleted object", nil
	}
	return "", nil
}

func (s *bucketSession) verifyDeleted(ctx context.Context) (mismatch string, err error) {
	_, err = s.client.Head(ctx, s.namespace.Key(probeObjectName))
	switch {
	case err == nil:
		return "a deleted object still exists", nil
	case newStepOutcome(stepHeadAfterDelete, err).isNotFound():
		return "", nil
	}
	return "", err
}

// randomBytes returns n random bytes, which cannot be compressed and differ in every run.
func randomBytes(n int) []byte {
	buffer := make([]byte, n)
	_, _ = rand.Read(buffer) // crypto/rand.Read never returns an error.
	return buffer
}
