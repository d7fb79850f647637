package checks

import (
	"context"
	"time"

	"carbonio-check/internal/x/xtime"
)

const (
	// timeBudgetWithoutDeadline is the time that WithTimeFraction divides if the context has no deadline.
	timeBudgetWithoutDeadline = 5 * time.Second
	// queryRetryInterval is the pause between two queries of a service that is in transition.
	queryRetryInterval = 200 * time.Millisecond
)

// WithTimeFraction returns a context that ends after a fraction of the time that ctx has left.
// With 0.9, for example, a probe still has time to record which server did not respond.
func WithTimeFraction(ctx context.Context, fraction float64) (context.Context, context.CancelFunc) {
	timeLeft := timeBudgetWithoutDeadline
	if deadline, ok := ctx.Deadline(); ok {
		timeLeft = time.Until(deadline)
	}
	return context.WithTimeout(ctx, time.Duration(float64(timeLeft)*fraction))
}

// runDeadlineKey is the context key under which WithRunDeadline stores the end of the run.
type runDeadlineKey struct{}

// WithRunDeadline returns a context that carries the deadline of the whole run, for [CleanupContext].
func WithRunDeadline(ctx context.Context, deadline time.Time) context.Context {
	return context.WithValue(ctx, runDeadlineKey{}, deadline)
}

// CleanupContext returns a context in which a probe can undo its changes even after ctx has ended.
// It ends after the timeout or at the deadline of the whole run, whichever comes first.
func CleanupContext(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	deadline := time.Now().Add(timeout)
	if runDeadline, ok := ctx.Value(runDeadlineKey{}).(time.Time); ok && runDeadline.Before(deadline) {
		deadline = runDeadline
	}
	return context.WithDeadline(context.WithoutCancel(ctx), deadline)
}

// WaitBeforeRetry pauses between two queries of a service that is in transition, such as during a leader election.
// It reports whether there is time left for another query.
func WaitBeforeRetry(ctx context.Context) bool { return xtime.Sleep(ctx, queryRetryInterval) }
