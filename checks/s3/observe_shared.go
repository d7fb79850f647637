package s3

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/s3bench/store"
)

// Two mailstores share a bucket if one can read an object that the other wrote. Each probe deletes its objects, so the
// mailstores must run this probe at the same time: each writes a marker object and reads the markers of the others.
// If their runs do not overlap, the judge compares samples of the bucket's other objects instead.

const (
	// markerWaitTime is how long a mailstore waits for the other mailstores' marker objects.
	// Ansible starts the same command on all nodes within a second or two.
	markerWaitTime     = 5 * time.Second
	markerPollInterval = 250 * time.Millisecond
	// markerLingerTime is how long a mailstore keeps its marker object after it has read those of all other mailstores,
	// so that the slowest mailstore can still find it.
	markerLingerTime = 4 * markerPollInterval
	markerPrefix     = "shared/"

	// maxListedMarkers limits how many objects of other carbonio-check runs are listed.
	maxListedMarkers = 1000
	maxMarkerBytes   = 1 << 10
	// maxSampledObjects is how many of the bucket's first objects are used to recognise the bucket.
	maxSampledObjects = 100
)

// sharedBucketParams names a bucket and the mailstores that should share it.
type sharedBucketParams struct {
	Bucket platform.Bucket `json:"bucket"`
	Self   string          `json:"self"`
	Others []string        `json:"others,omitempty"`
}

// sharedBucketData holds the marker objects and the other objects that one mailstore found in a bucket.
type sharedBucketData struct {
	// The embedded bucketData holds only the outcomes of the read-only requests.
	bucketData
	// Failed is the S3 request that failed, if any. The failure kept this mailstore from writing its own marker object,
	// or from reading the marker objects of the other mailstores.
	Failed *stepOutcome `json:"failed,omitempty"`

	OwnMarker *markerObject `json:"own,omitempty"`
	// Written and Until are the start and the end of the time in which this mailstore's marker object existed.
	// They use the storage server's clock, which is the same for all mailstores.
	Written time.Time `json:"written,omitzero"`
	Until   time.Time `json:"until,omitzero"`
	// ReadMarkers holds the marker objects of the other mailstores, sorted by key.
	ReadMarkers []markerObject `json:"read,omitempty"`
	// HasReadAllMarkers is set if ReadMarkers has a marker of every other mailstore.
	HasReadAllMarkers bool `json:"read_all,omitempty"`
	// Sample holds fingerprints of the bucket's first objects, excluding those written by carbonio-check.
	Sample []string `json:"sample,omitempty"`
}

// isCertain reports whether the data proves that the bucket is shared, however slow this machine was.
func (d sharedBucketData) isCertain() bool { return d.HasReadAllMarkers && d.Failed == nil }

// A markerObject is an object that one mailstore writes for the others to read.
type markerObject struct {
	Key         string `json:"key"`
	ContentHash string `json:"hash"`
}

// A markerExchange is one mailstore's attempt to write its marker object and to read those of the other mailstores.
type markerExchange struct {
	session *bucketSession
	params  sharedBucketParams
	data    sharedBucketData
	// awaited lists the mailstores whose markers have not been read yet.
	awaited []string
}

func observeSharedBucket(
	ctx context.Context, host checks.Host, target checks.Target[sharedBucketParams],
) (sharedBucketData, error) {
	params := target.Ask
	if len(params.Others) == 0 {
		return sharedBucketData{}, nil
	}

	session, err := openSession(host, params.Bucket)
	if err != nil {
		return sharedBucketData{OpenErr: err.Error()}, nil
	}
	defer session.client.Close()

	exchange := &markerExchange{session: session, params: params, awaited: slices.Clone(params.Others)}
	writable := session.runReadOnlySteps(ctx)
	if listing := session.data.Steps[0]; listing.succeeded() {
		exchange.sampleObjects(ctx)
	} else {
		// The failed listing is recorded, because the other mailstores' marker objects cannot be found without listing
		// the bucket.
		exchange.data.Failed = &listing
	}

	if exchange.data.Failed == nil && writable {
		session.runWithCleanup(ctx, exchange.exchangeMarkers)
	}

	exchange.data.bucketData = session.data
	return exchange.data, session.probeError(ctx)
}

// exchangeMarkers writes this mailstore's marker, and waits for the markers of the others.
func (e *markerExchange) exchangeMarkers(ctx context.Context) {
	name := markerPrefix + strings.ToLower(e.params.Self)
	content := e.params.Self + " " + rand.Text()
	info, err := e.session.namespace.Put(ctx, name, strings.NewReader(content), int64(len(content)))
	if err != nil {
		e.data.Failed = new(newStepOutcome(stepPut, err))
		return
	}
	e.data.OwnMarker = &markerObject{Key: e.session.namespace.Key(name), ContentHash: shortHash(content)}
	e.data.Written = info.Server

	start := time.Now()
	e.waitForMarkers(ctx)
	e.data.Until = e.data.Written.Add(time.Since(start))
	e.data.HasReadAllMarkers = len(e.awaited) == 0

	slices.SortStableFunc(e.data.ReadMarkers, func(a, b markerObject) int { return cmp.Compare(a.Key, b.Key) })
}

// sampleObjects records fingerprints of the bucket's first objects, skipping those written by carbonio-check.
func (e *markerExchange) sampleObjects(ctx context.Context) {
	objects, err := e.session.client.List(ctx, "", maxSampledObjects+maxListedMarkers)
	if err != nil {
		e.data.Failed = new(newStepOutcome(stepList, err))
	}

	for _, object := range objects {
		if !strings.HasPrefix(object.Key, store.RootPrefix) && len(e.data.Sample) < maxSampledObjects {
			e.data.Sample = append(e.data.Sample, shortHash(object.Key + "\x00" + object.ETag)[:12])
		}
	}
}

// waitForMarkers polls the bucket for the marker objects of the other mailstores. Once it has read all of them, it
// waits for markerLingerTime and returns. It returns earlier if the time limit is reached.
func (e *markerExchange) waitForMarkers(ctx context.Context) {
	// Half of the remaining time is reserved for deleting the marker.
	ctx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()
	ctx, cancel = context.WithTimeout(ctx, markerWaitTime)
	defer cancel()

	ticker := time.NewTicker(markerPollInterval)
	defer ticker.Stop()

	linger := markerLingerTime
	for {
		e.readNewMarkers(ctx)
		if len(e.awaited) == 0 {
			linger -= markerPollInterval
			if linger <= 0 {
				return
			}
		}

		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// markerAuthor returns the other mailstore that wrote the marker with this key, or "" if the key is not such a marker.
func (e *markerExchange) markerAuthor(key string) string {
	_, name, _ := store.ParseKey(key)
	node, isMarker := strings.CutPrefix(name, markerPrefix)

	i := slices.IndexFunc(e.params.Others, func(other string) bool { return strings.EqualFold(other, node) })
	if !isMarker || i < 0 {
		return ""
	}
	return e.params.Others[i]
}

// readNewMarkers reads the marker objects that other mailstores have written since the last call.
// If a request fails, the failure stays recorded until a later call succeeds. The record shows that a marker may be
// missing because of the failure, and not because the mailstores use different buckets.
func (e *markerExchange) readNewMarkers(ctx context.Context) {
	objects, err := e.session.client.List(ctx, store.RootPrefix, maxListedMarkers)
	if ctx.Err() != nil {
		// The waiting time has ended, which must not be recorded as a failure of the server.
		return
	}
	e.data.Failed = nil
	if err != nil {
		e.data.Failed = new(newStepOutcome(stepList, err))
	}

	for _, object := range objects {
		author := e.markerAuthor(object.Key)
		alreadyRead := slices.ContainsFunc(e.data.ReadMarkers, func(marker markerObject) bool {
			return marker.Key == object.Key
		})
		if author == "" || alreadyRead {
			continue
		}

		content, err := e.session.readRange(ctx, object.Key, 0, -1, maxMarkerBytes)
		switch {
		case err == nil:
			e.awaited = slices.DeleteFunc(e.awaited, func(name string) bool { return name == author })
			e.data.ReadMarkers = append(e.data.ReadMarkers,
				markerObject{Key: object.Key, ContentHash: shortHash(string(content))})
		case ctx.Err() == nil && !newStepOutcome(stepGet, err).isNotFound():
			e.data.Failed = new(newStepOutcome(stepGet, err))
		}
	}
}

// shortHash returns the first 16 bytes of the text's SHA-256 hash, in hexadecimal.
func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:16])
}
