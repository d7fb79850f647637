package s3bench

import (
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"
	"time"

	"carbonio-check/internal/probe/timerdelay"
	"carbonio-check/internal/x/xtime"
	"carbonio-check/s3bench/store"
)

const (
	// maxReadWorkingSetBytes limits the total size of the objects that a read step chooses from.
	// It is larger than a server's request cache, yet too small to matter as storage space.
	maxReadWorkingSetBytes = 512 << 20

	// multipartPartBytes is the size of each part of a multipart upload. S3 requires at least 5 MiB.
	multipartPartBytes = 8 << 20

	// keysPerListing is the number of keys in the list workload, which is the most that S3 returns in one response.
	keysPerListing = 1000
)

// runWorkload runs all steps of the configured workload.
func (r *benchmarkRun) runWorkload() {
	r.totalSteps = r.config.stepCount()

	switch r.config.Workload {
	case WorkloadMail:
		r.forEachThreadCount(r.runMailStep)
	case WorkloadMultipart:
		r.forEachSize(r.runMultipartSteps)
	case WorkloadList:
		r.forEachSize(r.runListSteps)
	default:
		r.forEachSize(r.runWriteThenReadSteps)

		// The result lists the sizes as they were given, in whichever order they have run.
		slices.SortStableFunc(r.result.Steps, func(a, b StepResult) int {
			return slices.Index(r.config.Sizes, a.Size) - slices.Index(r.config.Sizes, b.Size)
		})
	}
}

// forEachSize calls runSteps for each object size until the run is stopped, and deletes the objects after each size.
func (r *benchmarkRun) forEachSize(runSteps func(size int64)) {
	for _, size := range r.config.sizesInOrderOfRun() {
		if r.isStopped() {
			return
		}
		runSteps(size)
		r.deleteWrittenObjects()
	}
}

// forEachThreadCount calls runStep for each thread count until the run is stopped.
func (r *benchmarkRun) forEachThreadCount(runStep func(threads int)) {
	for _, threads := range r.config.Threads {
		if r.isStopped() {
			return
		}
		runStep(threads)
	}
}

// deleteWrittenObjects deletes the objects of the steps so far.
// It ignores errors, because the final cleanup tries again and reports whatever remains.
func (r *benchmarkRun) deleteWrittenObjects() {
	if !r.isStopped() {
		_, _ = r.namespace.CleanExceptManifest(r.ctx)
	}
}

// countRemainingSizes returns the number of object sizes that remain to be benchmarked, including the given one.
func (r *benchmarkRun) countRemainingSizes(size int64) int {
	return len(r.config.Sizes) - slices.Index(r.config.sizesInOrderOfRun(), size)
}

// budgetForWriteStep returns the byte budget for the write step with this object size and thread count.
// The remaining bytes are divided equally between this step and all later steps that write.
func (r *benchmarkRun) budgetForWriteStep(size int64, threads int) *byteBudget {
	writeStepsLeft := len(r.config.Threads)*r.countRemainingSizes(size) - slices.Index(r.config.Threads, threads)
	return r.writeBudget.equalShare(writeStepsLeft)
}

// planSingleOperation returns the plan for a step that repeats one operation.
// writeBudget is nil if the operation writes nothing.
func planSingleOperation(operation StepResult, writeBudget *byteBudget, sendRequest sendRequestFunc) stepPlan {
	return stepPlan{
		headline:    operation,
		operations:  []StepResult{operation},
		sendRequest: sendRequest,
		writeBudget: writeBudget,
	}
}

// measureStep runs a step within the configured limits and adds its results to the run's result.
// If the run is synchronised with other nodes, it first waits for the step's start time.
func (r *benchmarkRun) measureStep(plan stepPlan) {
	if !r.config.Begin.IsZero() {
		start := r.config.Begin.Add(time.Duration(r.currentStep) * r.config.multiNodeStepInterval())
		xtime.Sleep(r.ctx, time.Until(start))
		plan.isShared = true
	}
	r.currentStep++

	plan.maxDuration = r.config.Duration
	plan.maxRequests = r.config.Objects
	if r.config.isQuick() {
		plan.isDecided = r.isStepDecided
	}

	timerDelays := timerdelay.Start()
	defer timerDelays.Stop()

	start := time.Now()
	r.startForecast(start)
	steps := r.executeStep(plan)
	wasBusy := timerDelays.Total(start, time.Now()).Seconds() > maxTimerDelayShare*time.Since(start).Seconds()
	for _, step := range steps {
		step.MachineBusy = wasBusy
		r.result.Steps = append(r.result.Steps, step)
	}
	r.finishProgress(plan.headline, steps)

	if r.config.isQuick() && r.currentStep < r.totalSteps && !r.isStopped() && r.hasFailedLongEnough() {
		r.result.Stopped = "the storage had already missed a limit"
		if !slices.ContainsFunc(Judge(r.result, *r.config.DecideBy), Verdict.isBelowPolicy) {
			r.result.Stopped = "this machine was too busy to measure the storage"
		}
	}
}

// runWriteThenReadSteps writes objects of one size with each thread count, and then reads them with each thread count.
func (r *benchmarkRun) runWriteThenReadSteps(size int64) {
	written := &writtenObjectSet{maxObjects: maxReadWorkingSetBytes / size}
	r.forEachThreadCount(func(threads int) {
		operation := StepResult{Op: OpPut, Size: size, Threads: threads, Unit: unitMegabytesPerSecond}
		r.measureStep(r.planWrites(operation, r.budgetForWriteStep(size, threads), written))
	})

	if len(written.objects) == 0 {
		r.currentStep += len(r.config.Threads)
		r.addNote("no %s object could be written, so none was read", FormatSize(size))
		return
	}

	readRandomObject := func(ctx context.Context, worker *workerState) requestMeasurement {
		return r.readObject(ctx, worker, written.objects[worker.random.IntN(len(written.objects))])
	}
	r.forEachThreadCount(func(threads int) {
		operation := StepResult{Op: OpGet, Size: size, Threads: threads, Unit: unitMegabytesPerSecond}
		r.measureStep(planSingleOperation(operation, nil, readRandomObject))
	})
}

// planWrites returns the plan for a step that writes objects of operation.Size and adds them to written.
func (r *benchmarkRun) planWrites(operation StepResult, budget *byteBudget, written *writtenObjectSet) stepPlan {
	return planSingleOperation(operation, budget, func(ctx context.Context, worker *workerState) requestMeasurement {
		if !budget.trySpend(operation.Size) {
			return requestMeasurement{budgetExhausted: true}
		}

		object, outcome := r.writeObject(ctx, worker, operation.Size)
		if outcome.err == nil {
			written.add(object)
		}
		return outcome
	})
}

// writeObject writes one new object with random content, and returns it with the timing of the request.
func (r *benchmarkRun) writeObject(
	ctx context.Context, worker *workerState, size int64,
) (writtenObject, requestMeasurement) {
	objectID := r.lastObjectID.Add(1)
	name := fmt.Sprintf("%d/%d", size, objectID)

	start := time.Now()
	info, err := r.namespace.Put(ctx, name, worker.content.Reset(objectID, size), size)
	outcome := requestMeasurement{bytes: size, ttfb: info.Answered.Sub(start), ttlb: time.Since(start), err: err}

	return writtenObject{name: name, size: size}, outcome
}

// readObject downloads a whole object and returns the timing of the request. The time to first byte refers to the
// content rather than the headers, because the headers alone are of no use to a mailbox server.
func (r *benchmarkRun) readObject(ctx context.Context, worker *workerState, object writtenObject) requestMeasurement {
	start := time.Now()
	body, _, err := r.store.Get(ctx, r.namespace.Key(object.name), 0, -1)
	if err != nil {
		return requestMeasurement{err: err}
	}
	defer body.Close()

	var outcome requestMeasurement
	for {
		n, err := body.Read(worker.readBuffer)
		if n > 0 && outcome.ttfb == 0 {
			outcome.ttfb = time.Since(start)
		}
		outcome.bytes += int64(n)

		if err == io.EOF {
			break
		}
		if err != nil {
			return requestMeasurement{err: err}
		}
	}
	outcome.ttlb = time.Since(start)

	if outcome.bytes != object.size {
		outcome.err = fmt.Errorf("get: received %d of %d bytes", outcome.bytes, object.size)
	}
	return outcome
}

// runMultipartSteps writes objects of one size as multipart uploads, with each thread count.
func (r *benchmarkRun) runMultipartSteps(size int64) {
	r.forEachThreadCount(func(threads int) {
		budget := r.budgetForWriteStep(size, threads)
		sendUpload := func(ctx context.Context, worker *workerState) requestMeasurement {
			if !budget.trySpend(size) {
				return requestMeasurement{budgetExhausted: true}
			}

			objectID := r.lastObjectID.Add(1)
			start := time.Now()
			err := r.uploadInParts(ctx, worker, objectID, size)
			return requestMeasurement{bytes: size, ttlb: time.Since(start), err: err}
		}

		operation := StepResult{Op: OpMultipart, Size: size, Threads: threads, Unit: unitMegabytesPerSecond}
		r.measureStep(planSingleOperation(operation, budget, sendUpload))
		r.deleteWrittenObjects()
	})
}

// uploadInParts writes one object as a multipart upload, one part at a time.
func (r *benchmarkRun) uploadInParts(ctx context.Context, worker *workerState, objectID uint64, size int64) error {
	upload, err := r.namespace.CreateMultipart(ctx, fmt.Sprintf("parts/%d", objectID))
	if err != nil {
		return err
	}

	var parts []store.UploadedPart
	for offset := int64(0); offset < size; offset += multipartPartBytes {
		partNumber := len(parts) + 1
		partSize := min(multipartPartBytes, size-offset)
		content := worker.content.Reset(objectID<<16|uint64(partNumber), partSize)

		part, err := r.namespace.UploadPart(ctx, upload, partNumber, content, partSize)
		if err != nil {
			_ = r.namespace.AbortMultipart(ctx, upload) // If aborting fails, the cleanup aborts the upload later.
			return err
		}
		parts = append(parts, part)
	}

	_, err = r.namespace.CompleteMultipart(ctx, upload, parts)
	return err
}

// runListSteps writes a thousand objects of one size, and then lists them with each thread count.
func (r *benchmarkRun) runListSteps(size int64) {
	objectCount := r.writeObjectsForListing(size)
	if r.isStopped() || objectCount == 0 {
		return
	}

	listObjects := func(ctx context.Context, _ *workerState) requestMeasurement {
		start := time.Now()
		listed, err := r.store.List(ctx, r.namespace.Prefix(), keysPerListing)
		if err == nil && len(listed) < objectCount {
			err = fmt.Errorf("list: received %d of %d keys", len(listed), objectCount)
		}
		return requestMeasurement{ttlb: time.Since(start), err: err}
	}

	r.forEachThreadCount(func(threads int) {
		operation := StepResult{Op: OpList, Size: size, Threads: threads, Unit: unitRequestsPerSecond}
		r.measureStep(planSingleOperation(operation, nil, listObjects))
	})
}

// writeObjectsForListing writes up to keysPerListing objects, so that the list workload has something to list. The
// speed of these writes is not reported. It returns the number of objects written.
func (r *benchmarkRun) writeObjectsForListing(size int64) int {
	written := &writtenObjectSet{maxObjects: keysPerListing}
	operation := StepResult{Op: OpPut, Size: size, Threads: slices.Max(r.config.Threads), Unit: unitRequestsPerSecond}

	plan := r.planWrites(operation, r.writeBudget.equalShare(r.countRemainingSizes(size)), written)
	plan.maxDuration = math.MaxInt64
	plan.maxRequests = min(keysPerListing, r.config.Objects)

	for _, step := range r.executeStep(plan) {
		if step.Errors+step.Throttled > 0 {
			r.addNote(
				"of the requests that wrote the objects to list, %d failed and %d were throttled %v",
				step.Errors, step.Throttled, step.Samples,
			)
		}
	}
	return len(written.objects)
}

// A writtenObject is an object that the run has written and can therefore read.
type writtenObject struct {
	name string
	size int64
}

// A writtenObjectSet remembers the first objects that a step writes, so that later steps can read them.
type writtenObjectSet struct {
	maxObjects int64 // The set keeps at least one object, even if maxObjects is 0.

	mu      sync.Mutex
	objects []writtenObject
}

func (s *writtenObjectSet) add(object writtenObject) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if int64(len(s.objects)) < max(s.maxObjects, 1) {
		s.objects = append(s.objects, object)
	}
}
