package checks

import (
	"context"
	"time"
)

// patience is for a context without a deadline.
const patience = 5 * time.Second

// Share is a context that ends with a part of the time that is left: 0.9 of it,
// for a look that wants to say in time who did not respond.
func Share(ctx context.Context, part float64) (context.Context, context.CancelFunc) {
	left := patience
	if deadline, ok := ctx.Deadline(); ok {
		left = time.Until(deadline)
	}
	return context.WithTimeout(ctx, time.Duration(float64(left)*part))
}

// runEnds is the key of when the run ends, among the values of a look's context.
type runEnds struct{}

// Ending tells a look when the run ends.
func Ending(ctx context.Context, end time.Time) context.Context {
	return context.WithValue(ctx, runEnds{}, end)
}

// Afterwards is the time in which a look puts back what it has changed, also where ctx is over: as
// much as most, and never more than the run has left.
func Afterwards(ctx context.Context, most time.Duration) (context.Context, context.CancelFunc) {
	end := time.Now().Add(most)
	if run, ends := ctx.Value(runEnds{}).(time.Time); ends && run.Before(end) {
		end = run
	}
	return context.WithDeadline(context.WithoutCancel(ctx), end)
}

// pace is the time between two looks at what is in motion.
const pace = 200 * time.Millisecond

// Pause waits before the next look at what is in motion, such as an election, and says
// whether there is time left for one.
func Pause(ctx context.Context) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(pace):
		return true
	}
}
