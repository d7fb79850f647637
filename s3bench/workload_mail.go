// This file implements the mail workload. Its figures are our own, because the Carbonio manual has none.

package s3bench

import (
	"context"
	"math"
	"slices"
	"time"
)

// These percentages set the request mix of the mail workload; the remaining requests are deletions.
// A message is delivered once and read a few times: by the client that shows it, by a client that synchronises it,
// and by the indexer. Messages are deleted later, and seldom.
const (
	mailReadPercent  = 60
	mailWritePercent = 30
)

// Message sizes in the mail workload follow a log-normal distribution.
// Half of the messages are below 24 KiB, one in twenty is above 300 KiB, and the mean is about 85 KiB.
const (
	mailMedianBytes = 24 << 10
	mailSizeSigma   = 1.6
	minMailBytes    = 1 << 10
	maxMailBytes    = 10 << 20 // The largest message corresponds to Carbonio's setting zimbraMtaMaxMessageSize.
)

// minMessagesPerWorker is the number of messages that a worker must have written before it reads or deletes any.
const minMessagesPerWorker = 16

// These are the positions of the mail workload's operations in stepPlan.operations.
const (
	mailReadOpIndex = iota
	mailWriteOpIndex
	mailDeleteOpIndex
)

// runMailStep measures a mix of reads, writes and deletions with the given number of threads.
func (r *benchmarkRun) runMailStep(threads int) {
	stepsLeft := len(r.config.Threads) - slices.Index(r.config.Threads, threads)
	budget := r.writeBudget.equalShare(stepsLeft)

	r.measureStep(stepPlan{
		headline: StepResult{Op: "MIXED", Threads: threads, Unit: unitMegabytesPerSecond},
		operations: []StepResult{
			mailReadOpIndex:   {Op: OpGet, Unit: unitMegabytesPerSecond},
			mailWriteOpIndex:  {Op: OpPut, Unit: unitMegabytesPerSecond},
			mailDeleteOpIndex: {Op: OpDelete, Unit: unitRequestsPerSecond},
		},
		writeBudget: budget,
		sendRequest: func(ctx context.Context, worker *workerState) requestMeasurement {
			return r.sendMailRequest(ctx, worker, budget)
		},
	})
	r.deleteWrittenObjects()
}

// sendMailRequest sends one randomly chosen request of the mail workload.
// Each worker uses only its own messages, so that it never reads one that another worker has just deleted.
func (r *benchmarkRun) sendMailRequest(ctx context.Context, worker *workerState, budget *byteBudget) requestMeasurement {
	roll := worker.random.IntN(100)

	switch {
	case len(worker.messages) < minMessagesPerWorker:
		return r.writeMessage(ctx, worker, budget)
	case roll < mailReadPercent:
		outcome := r.readObject(ctx, worker, worker.messages[worker.random.IntN(len(worker.messages))])
		outcome.opIndex = mailReadOpIndex
		return outcome
	case roll < mailReadPercent+mailWritePercent:
		return r.writeMessage(ctx, worker, budget)
	}
	return r.deleteMessage(ctx, worker)
}

// writeMessage writes an object of a random mail size and adds it to the worker's messages.
func (r *benchmarkRun) writeMessage(ctx context.Context, worker *workerState, budget *byteBudget) requestMeasurement {
	size := randomMailSize(worker.random.NormFloat64())
	if !budget.trySpend(size) {
		return requestMeasurement{budgetExhausted: true}
	}

	message, outcome := r.writeObject(ctx, worker, size)
	outcome.opIndex = mailWriteOpIndex
	if outcome.err == nil {
		worker.messages = append(worker.messages, message)
	}
	return outcome
}

// deleteMessage deletes a random one of the worker's messages.
func (r *benchmarkRun) deleteMessage(ctx context.Context, worker *workerState) requestMeasurement {
	i := worker.random.IntN(len(worker.messages))

	start := time.Now()
	err := r.namespace.Delete(ctx, worker.messages[i].name)
	if err == nil {
		worker.messages = slices.Delete(worker.messages, i, i+1)
	}
	return requestMeasurement{opIndex: mailDeleteOpIndex, ttlb: time.Since(start), err: err}
}

// randomMailSize returns a message size in bytes for a random number from the standard normal distribution.
func randomMailSize(normalDeviate float64) int64 {
	size := mailMedianBytes * math.Exp(mailSizeSigma*normalDeviate)
	return int64(min(max(size, minMailBytes), maxMailBytes))
}
