// Package shared lets the probes of a run share one reading of something that is expensive to read.
package shared

import (
	"context"
	"errors"
	"sync"

	"carbonio-check/checks"
)

type contextKey struct{}

// A readingSet holds the readings of one run, by their keys.
type readingSet struct {
	lifetime context.Context
	byKey    sync.Map
}

// WithReadings returns a context under which the calls of [Read] share their readings. The caller must call stop after
// its probes.
func WithReadings(ctx context.Context) (_ context.Context, stop context.CancelFunc) {
	lifetime, stop := context.WithCancel(ctx)
	return context.WithValue(ctx, contextKey{}, &readingSet{lifetime: lifetime}), stop
}

// Read returns the result of the first caller's read for the key, which must have a type of the caller's own, like the key
// of a context. The reading does not end with that caller's deadline, but with the run, or after
// [checks.CarbonioCommandTimeout]. Without [WithReadings], nothing is shared.
func Read[Key comparable, T any](ctx context.Context, key Key, read func(context.Context) (T, error)) (value T, err error) {
	readings, isShared := ctx.Value(contextKey{}).(*readingSet)
	if !isShared {
		return read(ctx)
	}

	stored, isStarted := readings.byKey.LoadOrStore(key, &reading[T]{done: make(chan struct{})})
	r := stored.(*reading[T])
	if !isStarted {
		go r.run(readings.lifetime, read) //nolint:contextcheck // It outlives the caller.
	}

	select {
	case <-r.done:
		return r.value, r.err
	case <-ctx.Done():
		return value, ctx.Err()
	}
}

type reading[T any] struct {
	// done is closed once value and err are set.
	done  chan struct{}
	value T
	err   error
}

func (r *reading[T]) run(ctx context.Context, read func(context.Context) (T, error)) {
	defer close(r.done)
	defer func() {
		// The runner recovers only from a panic in a probe's own goroutine.
		if value := recover(); value != nil {
			r.err = errors.New(checks.DefectMessage("panic: %v", value))
		}
	}()

	ctx, cancel := context.WithTimeout(ctx, checks.CarbonioCommandTimeout)
	defer cancel()
	r.value, r.err = read(ctx)
}
