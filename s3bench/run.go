package s3bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"carbonio-check/internal/x/xtime"
	"carbonio-check/s3bench/store"
)

const (
	// preflightTimeout limits each of the requests before the first step.
	// A server that does not respond to them within this time is not benchmarked.
	preflightTimeout = 30 * time.Second

	maxPreflightAttempts = 6

	// maxShutdownTime is the time that is reserved for shutting down at the end of a run. A short run reserves only a
	// third of its time. A quarter of the reserved time is for requests in flight, and the rest is for deleting
	// objects.
	maxShutdownTime = 40 * time.Second
)

// ErrObjectLock is returned by [Run] for a bucket with object lock, unless Config.AllowObjectLock is set.
var ErrObjectLock = errors.New("the bucket has object lock, so test objects might be impossible to delete")

// A benchmarkRun is the state of one call to Run.
type benchmarkRun struct {
	// ctx ends when measuring must stop, which is earlier than the deadline of the whole run.
	ctx context.Context

	// requestDeadline is the time at which requests that are still in flight after ctx has ended are abandoned.
	requestDeadline time.Time

	config      Config
	store       *store.Store
	namespace   *store.Namespace
	content     *store.RandomContent
	writeBudget *byteBudget
	onProgress  func(ProgressUpdate)

	result       Result
	totalSteps   int
	currentStep  int // currentStep is the number of the running step, counted from 1.
	forecast     timeForecast
	lastObjectID atomic.Uint64

	// lostConnectionsInSteps is the number of lost connections that the steps have already reported as errors.
	lostConnectionsInSteps int64
}

// Run benchmarks the bucket and calls progress, if it is not nil, while it runs.
//
// It returns an error only if nothing could be measured. Later problems, and the reason for an early end, are in the
// result. In any case, every written object is either deleted or listed in Result.Left.
//
// Run finishes, including its cleanup, by the deadline of ctx. If ctx has none, it allows itself twice the planned
// time of all steps plus one minute.
func Run(ctx context.Context, s *store.Store, config Config, progress func(ProgressUpdate)) (Result, error) {
	config = config.WithDefaults()
	if err := config.Validate(); err != nil {
		return Result{}, err
	}

	started := time.Now()
	deadline, ok := ctx.Deadline()
	if !ok {
		deadline = started.Add(max(0, time.Until(config.Begin)) + 2*config.MaxRunTime() + time.Minute)
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()

	shutdownTime := min(maxShutdownTime, time.Until(deadline)/3)
	measureCtx, stopMeasuring := context.WithDeadline(ctx, deadline.Add(-shutdownTime))
	defer stopMeasuring()

	runID := store.NewRunID()
	run := &benchmarkRun{
		ctx:             measureCtx,
		requestDeadline: deadline.Add(-shutdownTime * 3 / 4),
		config:          config,
		store:           s,
		namespace:       s.Namespace(runID),
		content:         store.NewRandomContent(config.Seed),
		writeBudget:     &byteBudget{limit: config.Bytes},
		onProgress:      progress,
		result:          newEmptyResult(runID, started, s, config),
	}

	if err := run.preflight(measureCtx); err != nil {
		run.cleanUp(ctx)
		if len(run.result.Left) > 0 {
			err = fmt.Errorf("%w; left behind: %s", err, strings.Join(run.result.Left, ", "))
		}
		return run.result, err
	}

	run.runWorkload() //nolint:contextcheck // Requests in flight may finish after the run is interrupted.
	if run.isPastDeadline() && run.result.Stopped == "" {
		run.result.Stopped = "the deadline was reached"
	}

	run.cleanUp(ctx)
	if unreported := s.LostConnections() - run.lostConnectionsInSteps; unreported > 0 {
		run.addNote("connections lost outside the measured steps, for example during cleanup: %d", unreported)
	}

	run.result.Payload = s.PayloadProtection()
	run.result.Written = run.writeBudget.spent()
	run.result.Took = Seconds(time.Since(started))
	run.result.Interrupted = errors.Is(ctx.Err(), context.Canceled)
	return run.result, nil
}

// newEmptyResult returns the result of a run without any steps. Its lists are not nil, so that JSON shows them as [].
func newEmptyResult(runID string, started time.Time, s *store.Store, config Config) Result {
	return Result{
		Schema:   ResultSchema,
		ID:       runID,
		Started:  started.UTC(),
		Endpoint: s.Endpoint(),
		Bucket:   s.Bucket(),
		Config:   config,
		Verdict:  VerdictUndetermined,
		Steps:    []StepResult{},
		Verdicts: []Verdict{},
		Left:     []string{},
	}
}

// preflight verifies that objects can be written to the bucket and deleted again, before the run writes gigabytes. It
// uses two small objects: the manifest that identifies the run, and a one-byte object. These do no harm if they cannot
// be deleted.
func (r *benchmarkRun) preflight(ctx context.Context) error {
	if err := retryPreflightRequest(ctx, r.store.VerifyAccess); err != nil {
		return err
	}

	var hasObjectLock bool
	err := retryPreflightRequest(ctx, func(ctx context.Context) (err error) {
		hasObjectLock, err = r.store.HasObjectLock(ctx)
		return err
	})
	if hasObjectLock && !r.config.AllowObjectLock {
		return ErrObjectLock
	}
	if err != nil {
		// The error becomes a note and does not stop the run, because most bucket policies do not let Carbonio's S3
		// user read the object lock setting. A lock is still detected later, when the first test object is written and
		// deleted.
		r.addNote("could not read the bucket's object lock setting: %v", err)
	}

	if versioning, err := r.store.Versioning(ctx); err == nil && versioning != "" {
		r.addNote("bucket versioning is %s, so the cleanup also removes old versions of the test objects", strings.ToLower(versioning))
	}

	if !r.writeBudget.trySpend(1 + r.namespace.ManifestSize()) {
		return errors.New("the byte limit is too small to write any object")
	}
	err = retryPreflightRequest(ctx, func(ctx context.Context) error {
		_, err := r.namespace.Put(ctx, "probe", strings.NewReader("x"), 1)
		return err
	})
	if err != nil {
		return err
	}

	if _, err = r.namespace.CleanExceptManifest(ctx); err != nil && !hasObjectLock {
		return fmt.Errorf("test objects cannot be deleted: %w", err)
	}
	return nil
}

// retryPreflightRequest calls request, and repeats it a few times if the server throttles it or drops the connection.
// Neither is a reason not to benchmark the server. It returns the last error.
func retryPreflightRequest(ctx context.Context, request func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, preflightTimeout)
	defer cancel()

	var err error
	for attempt := 1; attempt <= maxPreflightAttempts; attempt++ {
		err = request(ctx)

		storeErr, ok := errors.AsType[*store.Error](err)
		isTransient := ok && (storeErr.IsThrottled() || storeErr.IsConnectionLost())
		if !isTransient || !xtime.Sleep(ctx, time.Duration(attempt)*100*time.Millisecond) {
			break
		}
	}
	return err
}

// cleanUp deletes all remaining objects of the run, and records in the result any that cannot be deleted.
func (r *benchmarkRun) cleanUp(ctx context.Context) {
	left, err := r.namespace.Clean(ctx)
	r.result.Left = append(r.result.Left, left...)
	if err != nil {
		r.addNote("the cleanup failed: %v", err)
	}
}

// addNote adds a note to the result unless the same note is already there.
func (r *benchmarkRun) addNote(format string, args ...any) {
	note := fmt.Sprintf(format, args...)
	if !slices.Contains(r.result.Notes, note) {
		r.result.Notes = append(r.result.Notes, note)
	}
}

// isStopped reports whether the run must end before all of its steps are done.
func (r *benchmarkRun) isStopped() bool { return r.ctx.Err() != nil || r.result.Stopped != "" }

// isPastDeadline reports whether the time for measuring has run out.
func (r *benchmarkRun) isPastDeadline() bool { return errors.Is(r.ctx.Err(), context.DeadlineExceeded) }

// cancellationReason returns the value of StepResult.Ended for a step that ends because r.ctx has ended.
func (r *benchmarkRun) cancellationReason() string {
	if r.isPastDeadline() {
		return EndedRunDeadline
	}
	return EndedInterrupted
}
