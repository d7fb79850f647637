package checks

import (
	"context"
	"time"
)

// patience is for a context without a deadline.
const patience = 5 * time.Second

// WithTimeFraction is a context that ends with a part of the time that is left: 0.9 of it,
// for a look that wants to say in time who did not respond.
func WithTimeFraction(ctx context.Context, part float64) (context.Context, context.CancelFunc) {
	left := patience
	if deadline, ok := ctx.Deadline(); ok {
		left = time.Until(deadline)
	}
	return context.WithTimeout(ctx, time.Duration(float64(left)*part))
}

// runEnds is the key of when the run ends, among the values of a look's context.
type runEnds struct{}

// WithRunDeadline tells a look when the run ends.
func WithRunDeadline(ctx context.Context, end time.Time) context.Context {
	return context.WithValue(ctx, runEnds{}, end)
}

// CleanupContext is the time in which a look puts back what it has changed, also where ctx is over: as
// much as most, and never more than the run has left.
func CleanupContext(ctx context.Context, most time.Duration) (context.Context, context.CancelFunc) {
	end := time.Now().Add(most)
	if run, ends := ctx.Value(runEnds{}).(time.Time); ends && run.Before(end) {
		end = run
	}
	return context.WithDeadline(context.WithoutCancel(ctx), end)
}

// pace is the time between two looks at what is in motion.
const pace = 200 * time.Millisecond

// WaitBeforeRetry waits before the next look at what is in motion, such as an election, and says
// whether there is time left for one.
func WaitBeforeRetry(ctx context.Context) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(pace):
		return true
	}
}
