package s3bench

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"carbonio-check/internal/x/xtime"
	"carbonio-check/s3bench/store"
)

const (
	// maxWarmUp is the usual length of the unmeasured start of a step, during which connections are opened,
	// caches fill and TCP windows grow. Short steps have a shorter warm-up.
	maxWarmUp = time.Second

	// stepPollInterval is how often a running step is examined to decide whether it is finished.
	stepPollInterval = 50 * time.Millisecond

	// requestTimeout limits a single request. A request in flight when its step ends may still use all of this time.
	requestTimeout = 2 * time.Minute

	// interruptGracePeriod is how long requests in flight may continue after the user has pressed Ctrl-C.
	interruptGracePeriod = 3 * time.Second

	// allRequestsFailedTimeout is the time after which a step is ended if none of its requests has succeeded.
	allRequestsFailedTimeout = 3 * time.Second

	// A worker waits after each failed request, because more load does not help a server in trouble.
	// The wait grows exponentially from errorBackoffBase up to maxErrorBackoff.
	errorBackoffBase = 20 * time.Millisecond
	maxErrorBackoff  = time.Second

	// readBufferBytes is the size of each worker's read buffer. A larger buffer does not save CPU time per byte,
	// and at this size 64 threads need only 16 MiB.
	readBufferBytes = 256 << 10
)

// A stepPlan describes one step before it runs: which requests its workers send, and within which limits.
type stepPlan struct {
	// headline holds what progress reports show about the step: its operation, object size, thread count and unit.
	headline StepResult

	// operations describes each operation of the step, as a result whose measurements are still empty.
	// Only the mail workload has several.
	operations []StepResult

	sendRequest sendRequestFunc
	writeBudget *byteBudget // writeBudget is nil if the step writes nothing.
	maxDuration time.Duration
	maxRequests int64

	// isShared is true if other nodes run the same step at the same time and rely on its load.
	isShared bool

	// isDecided is set only in a quick run. It reports whether the measurements so far are enough for the verdict.
	isDecided func(StepResult) bool
}

func (p stepPlan) isQuick() bool { return p.isDecided != nil }

// A sendRequestFunc sends one request on behalf of a worker and times it.
type sendRequestFunc func(context.Context, *workerState) requestMeasurement

// A requestMeasurement is the measurement of one request.
type requestMeasurement struct {
	opIndex int // opIndex is the index of the request's operation in stepPlan.operations.
	bytes   int64
	ttfb    time.Duration // ttfb is the time to first byte, or 0 if the operation has no first byte.
	ttlb    time.Duration // ttlb is the time to last byte.
	err     error

	// budgetExhausted is true if no request was sent because the step may not write any more bytes.
	budgetExhausted bool
}

// A workerState is the private state of one benchmark thread, which sends one request at a time.
type workerState struct {
	random     *rand.Rand
	content    *store.RandomContent
	readBuffer []byte
	messages   []writtenObject // messages lists the objects that the worker currently owns in the mail workload.
}

// newWorkerState returns the state for the worker with the given index. Its random numbers depend only on the
// index and the run's seed.
func (r *benchmarkRun) newWorkerState(index int) *workerState {
	return &workerState{
		random:     rand.New(rand.NewPCG(r.config.Seed, uint64(index))),
		content:    r.content.Fork(),
		readBuffer: make([]byte, readBufferBytes),
	}
}

// An activeStep is the state that the workers of a running step share. Its durations are measured from started.
type activeStep struct {
	plan    stepPlan
	started time.Time

	stopping         atomic.Bool
	bucketFull       atomic.Bool
	abandonedRequest atomic.Bool // abandonedRequest is true if the run cancelled a request that had no response yet.
	requestsStarted  atomic.Int64

	// inFlightSince holds, for each worker, the start time of its current request, or 0 if the worker is idle. One
	// nanosecond is added to each start time, so that a request that starts at time 0 does not look idle.
	inFlightSince []atomic.Int64

	mu              sync.Mutex
	warmUpEnd       time.Duration // warmUpEnd is 0 while the warm-up is still in progress.
	measurementEnd  time.Duration // measurementEnd is the time at which the first worker stopped, or 0 until then.
	hasFinishedOne  []bool        // hasFinishedOne records, for each worker, whether it has completed a request.
	recorders       []operationRecorder
	ceiling         rateCeiling
	successCount    int64
	failureCount    int64
	lostConnections int64
	serverResponded bool // serverResponded is true once the server has sent any response, even an error.
	examinedWindows int  // examinedWindows is the number of rate samples when plan.isDecided was last called.
	isShortened     bool
}

func newActiveStep(plan stepPlan) *activeStep {
	step := &activeStep{
		plan:           plan,
		started:        time.Now(),
		inFlightSince:  make([]atomic.Int64, plan.headline.Threads),
		hasFinishedOne: make([]bool, plan.headline.Threads),
	}

	for range plan.operations {
		step.recorders = append(step.recorders, newOperationRecorder())
	}
	return step
}

// executeStep runs one step and returns a result for each of its operations.
func (r *benchmarkRun) executeStep(plan stepPlan) []StepResult {
	step := newActiveStep(plan)

	// The workers get their own context, so that requests in flight have a moment to finish after an interruption.
	ctx, cancel := context.WithDeadline(context.WithoutCancel(r.ctx), r.requestDeadline)
	defer cancel()
	stopGraceTimer := context.AfterFunc(r.ctx, func() {
		if xtime.Sleep(ctx, interruptGracePeriod) {
			cancel()
		}
	})
	defer stopGraceTimer()

	var workers sync.WaitGroup
	for i := range plan.headline.Threads {
		workers.Go(func() { step.runWorker(ctx, i, r.newWorkerState(i)) })
	}
	workersDone := make(chan struct{})
	go func() {
		workers.Wait()
		close(workersDone)
	}()

	endReason := r.waitForStepEnd(step, workersDone)
	step.stopWorkers()
	<-workersDone
	r.lostConnectionsInSteps += step.lostConnections

	allFailed := step.successCount == 0 && step.failureCount > 0
	switch {
	case endReason == EndedBucketFull:
		r.result.Stopped = "the bucket is full"
	case step.abandonedRequest.Load() && r.isPastDeadline():
		r.result.Stopped = "the server had not responded by the deadline"
	case allFailed && r.ctx.Err() == nil:
		endReason = EndedAllFailed
		if !step.serverResponded {
			r.result.Stopped = "the server no longer responds"
		}
	}
	return step.buildResults(endReason)
}

// waitForStepEnd reports progress until the step should end, and returns the reason as one of the Ended constants.
func (r *benchmarkRun) waitForStepEnd(step *activeStep, workersDone <-chan struct{}) string {
	ticker := time.NewTicker(stepPollInterval)
	defer ticker.Stop()

	for {
		select {
		case <-workersDone:
			return r.workersExitReason(step)
		case <-r.ctx.Done():
			return r.cancellationReason()
		case <-ticker.C:
			rates, endReason := step.pollStatus()
			r.reportProgress(step.plan.headline, rates, step.maxRate())
			if endReason != "" {
				return endReason
			}
		}
	}
}

// workersExitReason returns the reason why all workers of the step have stopped without being told to.
func (r *benchmarkRun) workersExitReason(step *activeStep) string {
	switch {
	case r.ctx.Err() != nil:
		return r.cancellationReason()
	case step.bucketFull.Load():
		return EndedBucketFull
	case step.requestsStarted.Load() > step.plan.maxRequests:
		return EndedObjectLimit
	}
	return EndedByteLimit
}

// maxRate returns the highest rate that the running step may report.
func (s *activeStep) maxRate() float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ceiling.maxRate(s.plan.headline.Unit)
}

// runWorker sends requests until the step is stopped or reaches a limit. It then stops all other workers too.
func (s *activeStep) runWorker(ctx context.Context, index int, worker *workerState) {
	defer s.stopWorkers()

	consecutiveFailures := 0
	for !s.stopping.Load() && s.requestsStarted.Add(1) <= s.plan.maxRequests {
		start := time.Since(s.started)
		s.inFlightSince[index].Store(int64(start) + 1)

		requestCtx, cancel := context.WithTimeout(ctx, requestTimeout)
		outcome := s.plan.sendRequest(requestCtx, worker)
		cancel()

		// A request that the run itself cancelled does not count as a failure of the server.
		wasAbandoned := outcome.err != nil && ctx.Err() != nil
		if wasAbandoned {
			s.abandonedRequest.Store(true)
		}
		if wasAbandoned || outcome.budgetExhausted {
			s.inFlightSince[index].Store(0)
			return
		}

		s.recordRequest(index, outcome, start)
		s.inFlightSince[index].Store(0)

		if outcome.err == nil {
			consecutiveFailures = 0
			continue
		}
		consecutiveFailures++
		xtime.Sleep(ctx, min(errorBackoffBase<<min(consecutiveFailures, 6), maxErrorBackoff))
	}
}

// stopWorkers tells all workers to stop, and ends the measured period. Of a request that is still in flight, only the
// part before this moment is counted. The rest would distort the rate, because it runs while fewer workers load the
// server.
func (s *activeStep) stopWorkers() {
	s.stopping.Store(true)

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.measurementEnd == 0 {
		s.measurementEnd = time.Since(s.started)
	}
}

// recordRequest records a finished request that began at start. During the warm-up, only errors affect the result.
func (s *activeStep) recordRequest(workerIndex int, outcome requestMeasurement, start time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.hasFinishedOne[workerIndex] = true
	recorder := &s.recorders[outcome.opIndex]
	if outcome.err != nil {
		s.recordFailure(recorder, outcome.err)
		return
	}

	s.successCount++
	s.serverResponded = true
	recorder.addRequest(start, start+outcome.ttlb, float64(outcome.bytes))
	s.ceiling.addRequest(start, start+outcome.ttlb, float64(outcome.bytes))

	// A quick step may be shorter than one slow request, so it also counts requests that began during the warm-up.
	if s.warmUpEnd > 0 && (start >= s.warmUpEnd || s.plan.isQuick()) {
		recorder.ttlb.record(outcome.ttlb)
		if outcome.ttfb > 0 {
			recorder.ttfb.record(outcome.ttfb)
		}
	}
	s.endWarmUpIfDue(time.Since(s.started))
}

// recordFailure counts a failed request as either throttled or an error. The caller must hold s.mu.
func (s *activeStep) recordFailure(recorder *operationRecorder, err error) {
	s.failureCount++

	storeErr, ok := errors.AsType[*store.Error](err)
	if !ok {
		recorder.addError(err)
		return
	}

	if storeErr.IsStorageFull() {
		s.bucketFull.Store(true)
	}
	if storeErr.IsConnectionLost() {
		s.lostConnections++
	}
	if storeErr.Status != 0 {
		s.serverResponded = true
	}

	if storeErr.IsThrottled() {
		recorder.throttledCount++
	} else {
		recorder.addError(err)
	}
}

// pollStatus returns the rates sampled so far, and the reason why the step should end now, or "" if it should continue.
func (s *activeStep) pollStatus() (rates []float64, endReason string) {
	elapsed := time.Since(s.started)

	s.mu.Lock()
	defer s.mu.Unlock()
	s.endWarmUpIfDue(elapsed)
	recordedUntil := s.fullyRecordedUntil(elapsed)
	rates = s.windowRates(recordedUntil)

	onlyFailures := s.successCount == 0 && s.failureCount > int64(s.plan.headline.Threads)
	switch {
	case s.bucketFull.Load():
		return rates, EndedBucketFull
	case onlyFailures && elapsed > allRequestsFailedTimeout:
		return rates, EndedAllFailed
	case s.warmUpEnd == 0:
		return rates, ""
	case hasRateSettled(rates) && !s.plan.isShared:
		return rates, EndedSettled
	case elapsed-s.warmUpEnd >= s.plan.maxDuration:
		return rates, EndedDurationLimit
	case s.plan.isQuick() && s.canEndEarly(elapsed, recordedUntil, len(rates)):
		s.isShortened = true
		return rates, EndedDurationLimit
	}
	return rates, ""
}

// canEndEarly reports whether a step of a quick run has measured enough. The caller must hold s.mu.
func (s *activeStep) canEndEarly(elapsed, recordedUntil time.Duration, windows int) bool {
	if s.plan.headline.Op == OpPut {
		return elapsed-s.warmUpEnd >= quickWriteDuration
	}

	// Summarizing the latencies keeps the workers waiting, so it is done only once for each new rate sample.
	if windows == s.examinedWindows {
		return false
	}
	s.examinedWindows = windows

	soFar := s.plan.headline
	s.recorders[0].fillMeasurements(&soFar, s.warmUpEnd, recordedUntil)
	return s.plan.isDecided(soFar)
}

// endWarmUpIfDue ends the warm-up once its time is over and every worker has completed a request; a quick step
// waits only for the time. It ends the warm-up earlier if a quarter of the step's requests or bytes is used up.
// The caller must hold s.mu.
func (s *activeStep) endWarmUpIfDue(elapsed time.Duration) {
	if s.warmUpEnd > 0 {
		return
	}

	isWarm := elapsed >= min(maxWarmUp, s.plan.maxDuration/5) && !slices.Contains(s.hasFinishedOne, false)
	if s.plan.isQuick() {
		isWarm = elapsed >= min(quickWarmUp, s.plan.maxDuration/5)
	}
	usedQuarterOfRequests := s.requestsStarted.Load() > s.plan.maxRequests/4

	budget := s.plan.writeBudget
	usedQuarterOfBytes := budget != nil && budget.remaining() < budget.limit*3/4

	if isWarm || usedQuarterOfRequests || usedQuarterOfBytes {
		s.warmUpEnd = elapsed
	}
}

// fullyRecordedUntil returns the time up to which all transferred bytes and requests have been recorded. A request is
// recorded only when it ends, so that time is no later than the start of the oldest request in flight. The caller must
// hold s.mu.
func (s *activeStep) fullyRecordedUntil(elapsed time.Duration) time.Duration {
	until := elapsed
	if s.measurementEnd > 0 {
		until = min(until, s.measurementEnd)
	}

	for i := range s.inFlightSince {
		if since := time.Duration(s.inFlightSince[i].Load()); since > 0 {
			until = min(until, since-1)
		}
	}
	return until
}

// windowRates returns the combined rate of all operations in each window from the end of the warm-up until end.
// The caller must hold s.mu.
func (s *activeStep) windowRates(end time.Duration) []float64 {
	if s.warmUpEnd == 0 {
		return nil
	}

	var rates []float64
	for windowStart := s.warmUpEnd; windowStart+RateWindow <= end; windowStart += RateWindow {
		rate := 0.0
		for i := range s.recorders {
			rate += s.recorders[i].windowRate(windowStart, s.plan.headline.Unit)
		}
		rates = append(rates, rate)
	}
	return rates
}

// buildResults returns the result of each operation of the step. All workers must have exited.
func (s *activeStep) buildResults(endReason string) []StepResult {
	var results []StepResult
	for i, result := range s.plan.operations {
		recorder := &s.recorders[i]
		result.Threads = s.plan.headline.Threads
		result.Ended = endReason
		result.Shortened = s.isShortened && endReason == EndedDurationLimit
		result.Throttled = recorder.throttledCount
		result.Errors = recorder.errorCount
		result.Samples = recorder.errorSamples

		if s.warmUpEnd > 0 {
			recorder.fillMeasurements(&result, s.warmUpEnd, s.measurementEnd)
			s.ceiling.applyTo(&result)
		}
		results = append(results, result)
	}
	return results
}
