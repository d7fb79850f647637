package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// cleanTime bounds the cleaning, which is done also when the run was interrupted.
	cleanTime = 30 * time.Second
	// cleaners delete at once.
	cleaners = 16
	// A busy server is asked again, after a pause that grows; one that is away is
	// asked so many times.
	cleanPause = 300 * time.Millisecond
	lastPause  = 2 * time.Second
	awayTries  = 5
	// answerTime is for a deletion while cleaning up: who does not respond to it would
	// not respond to the others either.
	answerTime = 5 * time.Second
	// maxListed bounds the listings that look for what is left.
	maxListed = 100_000
)

// Clean deletes what this namespace wrote, and only that: versions as versions,
// delete markers too, and open uploads are given up; last the manifest, when nothing
// is left that it is needed for. A cancelled ctx does not stop it: it has until the deadline
// of ctx, and no more than 30 seconds. It may be called again. What it had to leave is named.
func (n *Namespace) Clean(ctx context.Context) (left []string, err error) {
	return n.clean(ctx, runObjects, runManifest)
}

// Tidy is Clean in the middle of a run, which goes on: it spares the manifest.
func (n *Namespace) Tidy(ctx context.Context) (left []string, err error) {
	return n.clean(ctx, runObjects)
}

// A part is what is cleaned together.
type part bool

const (
	runObjects  part = false
	runManifest part = true
)

func (n *Namespace) clean(ctx context.Context, parts ...part) (left []string, err error) {
	end := time.Now().Add(cleanTime)
	if deadline, ok := ctx.Deadline(); ok && deadline.Before(end) {
		end = deadline
	}
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), end)
	defer cancel()
	for _, p := range parts {
		if err := n.clear(ctx, p); err != nil {
			return n.left(), err
		}
	}
	return nil, nil
}

// clear deletes one part, and says why some of it is still there.
func (n *Namespace) clear(ctx context.Context, p part) error {
	before := 0
	for try := 0; n.holds(p); try++ {
		silent, err := each(ctx, n.steps(p))
		if silent {
			return err
		}
		// Also when all went well: not every server does what it says.
		n.reconcile(ctx, p)
		remain := n.remain(p)
		if remain == 0 {
			n.forget(p)
			return nil
		}
		if remain < before {
			try = 1 // it gets ahead
		}
		before = remain
		if try > 0 && !worthAnother(err, try) || !pause(ctx, min(time.Duration(try)*cleanPause, lastPause)) {
			return cmp.Or(err, errors.New("the server reported them as deleted, but still lists them"))
		}
	}
	return nil
}

// of are the objects on the books that belong to a part. The caller holds the lock.
func (n *Namespace) of(p part) iter.Seq2[string, *object] {
	return func(yield func(string, *object) bool) {
		for key, o := range n.objects {
			if (key == n.manifest.itself()) == bool(p) && !yield(key, o) {
				return
			}
		}
	}
}

// holds says whether anything of a part was ever sent.
func (n *Namespace) holds(p part) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	for range n.of(p) {
		return true
	}
	return false
}

// remain counts the keys of a part under which there may still be something.
func (n *Namespace) remain(p part) (count int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, o := range n.of(p) {
		if o.plain || o.unsure || o.lost || len(o.versions)+len(o.uploads) > 0 {
			count++
		}
	}
	return count
}

// forget closes the books on a part: all of it is gone.
func (n *Namespace) forget(p part) {
	if p == runManifest {
		n.announcing.Lock()
		defer n.announcing.Unlock()
		n.announced = false
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	maps.DeleteFunc(n.objects, func(key string, _ *object) bool { return (key == n.manifest.itself()) == bool(p) })
}

// worthAnother: the server is busy, for which there is time, or it is away, for
// which there is less; it did not say no.
func worthAnother(err error, try int) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && (e.Throttled() || try < awayTries && (e.Status == 0 || e.Status >= 500))
}

func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// each makes requests, a few at once. The error is the first of them; silent says that the
// server did not respond in time.
func each(ctx context.Context, requests []func(context.Context) error) (silent bool, err error) {
	var g errgroup.Group
	g.SetLimit(cleaners)
	var away, late atomic.Bool // nobody is there: the other requests need not be made
	for _, request := range requests {
		g.Go(func() error {
			if away.Load() {
				return nil
			}
			one, cancel := context.WithTimeout(ctx, answerTime)
			defer cancel()
			err := request(one)
			if e, ok := errors.AsType[*Error](err); ok && e.Status == 0 && !e.Lost() {
				away.Store(true)
				late.Store(one.Err() != nil)
			}
			return err
		})
	}
	err = g.Wait()
	return late.Load(), err
}

// steps delete what is there, or may be, one for each key: some servers fail when several
// versions of a key are deleted at once.
func (n *Namespace) steps(p part) []func(context.Context) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	var steps []func(context.Context) error
	for key, o := range n.of(p) {
		uploads, versions, whole := slices.Clone(o.uploads), slices.Clone(o.versions), o.plain || o.unsure
		steps = append(steps, func(ctx context.Context) (err error) {
			for _, id := range uploads {
				err = cmp.Or(err, n.abort(ctx, key, id))
			}
			for _, v := range versions {
				err = cmp.Or(err, n.remove(ctx, key, v))
			}
			if whole {
				err = cmp.Or(err, n.removeWhole(ctx, key))
			}
			return err
		})
	}
	return steps
}

// removeWhole deletes a key and, should that have left a delete marker because
// the bucket is versioned after all, the marker.
func (n *Namespace) removeWhole(ctx context.Context, key string) error {
	if err := n.remove(ctx, key, ""); err != nil {
		return err
	}
	n.mu.Lock()
	var versions []string
	if o := n.objects[key]; o != nil {
		versions = slices.Clone(o.versions)
	}
	n.mu.Unlock()
	for _, v := range versions {
		if err := n.remove(ctx, key, v); err != nil {
			return err
		}
	}
	return nil
}

// reconcile asks the server which of our keys are there. Where it does
// not say, each is taken to be. What it lists and is not on the books stays: it
// is not ours, even below our prefix.
func (n *Namespace) reconcile(ctx context.Context, p part) {
	// Half of the time: a listing may never end, and there is more to delete.
	deadline, _ := ctx.Deadline()
	ctx, cancel := context.WithTimeout(ctx, time.Until(deadline)/2)
	defer cancel()
	there := map[string][]string{} // versions by key
	prefix := n.prefix
	if p == runManifest {
		prefix = n.manifest.itself()
	}
	listed, versions, err := n.store.versionsOrObjects(ctx, prefix)
	for _, o := range listed {
		there[o.Key] = append(there[o.Key], o.VersionID)
	}
	open := map[string][]string{} // uploads by key, where the server lists them
	for _, key := range n.lost() {
		// By the whole key: MinIO lists uploads by no shorter prefix.
		if uploads, err := n.store.uploads(ctx, key); err == nil {
			open[key] = []string{}
			for _, u := range uploads {
				open[u.Key] = append(open[u.Key], u.UploadID)
			}
		}
	}
	hidden := err == nil && !versions && n.store.hidesMarkers(ctx)
	n.mu.Lock()
	defer n.mu.Unlock()
	for key, o := range n.of(p) {
		o.reconcile(there[key], versions, err == nil)
		if hidden && !o.unmarked {
			o.unmarked = true
			o.written(nullVersion)
		}
		if ids, told := open[key]; told {
			o.lost, o.uploads = false, ids
		}
	}
}

// reconcile takes the server's word for what is under a key: all versions of it,
// or only whether there is an object.
func (o *object) reconcile(there []string, versions, told bool) {
	switch {
	case !told:
		o.plain = o.plain || o.unsure
		return
	case versions:
		o.versions = nil
	}
	o.plain, o.unsure = false, false
	for _, v := range there {
		o.written(v)
	}
}

// lost are the keys under which an upload may be open that we have no ID of.
func (n *Namespace) lost() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	var keys []string
	for key, o := range n.objects {
		if o.lost {
			keys = append(keys, key)
		}
	}
	return keys
}

// left names what is still on the books.
func (n *Namespace) left() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	var out []string
	for key, o := range n.objects {
		for _, v := range o.versions {
			out = append(out, fmt.Sprintf("%s (version %s)", key, n.store.Scrub(v)))
		}
		if o.plain || o.unsure {
			out = append(out, key)
		}
		for _, id := range o.uploads {
			out = append(out, fmt.Sprintf("%s (open upload %s)", key, n.store.Scrub(id)))
		}
		if o.lost {
			out = append(out, key+" (perhaps an open upload)")
		}
	}
	slices.Sort(out)
	return out
}

// versionsOrObjects lists versions or, for who may not list those, objects.
func (s *Store) versionsOrObjects(ctx context.Context, prefix string) (all []Object, versions bool, err error) {
	all, err = s.ListVersions(ctx, prefix, maxListed)
	if err != nil {
		if objects, err := s.List(ctx, prefix, maxListed); err == nil {
			return objects, false, complete(objects)
		}
		return nil, false, err
	}
	// In a bucket that never was versioned every version is called null, and not
	// every server knows it by that name.
	if !slices.ContainsFunc(all, func(o Object) bool { return o.DeleteMarker || o.VersionID != nullVersion }) {
		for i := range all {
			all[i].VersionID = ""
		}
	}
	return all, true, complete(all)
}

func complete(all []Object) error {
	if len(all) == maxListed {
		return ErrMore
	}
	return nil
}

// nullVersion is that of a bucket that numbers none, or no longer.
const nullVersion = "null"

// hidesMarkers says whether a deletion may leave a marker of which we learn nothing: where
// versioning is suspended, and versions cannot be listed, MinIO does not tell.
func (s *Store) hidesMarkers(ctx context.Context) bool {
	versioning, err := s.Versioning(ctx)
	return err == nil && versioning == "Suspended"
}

type upload struct {
	Key, UploadID string
	Initiated     time.Time
}

// uploads lists the open uploads below a prefix.
func (s *Store) uploads(ctx context.Context, prefix string) ([]upload, error) {
	ctx, trip := withTrip(ctx, false)
	var out []upload
	key, id := "", ""
	for len(out) < maxListed {
		page, err := s.core.ListMultipartUploads(ctx, s.bucket, prefix, key, id, "", pageSize)
		if err != nil {
			return out, s.fail("list uploads", trip, err)
		}
		for _, u := range page.Uploads {
			out = append(out, upload{u.Key, u.UploadID, u.Initiated})
		}
		if !page.IsTruncated {
			break
		}
		key, id = page.NextKeyMarker, page.NextUploadIDMarker
	}
	return out, nil
}
