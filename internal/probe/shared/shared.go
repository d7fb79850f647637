// Package shared lets the probes of a run share one reading of something that is expensive to read.
package shared

import (
	"context"
	"errors"
	"sync"

	"carbonio-check/checks"
)

// A Reading is started by the first probe that needs it, and does not end with that probe's deadline.
type Reading[T any] struct {
	start func(read func(context.Context) (T, error))
	// done is closed once value and err are set.
	done  chan struct{}
	value T
	err   error
}

// New returns a reading that ends with lifetime, or [checks.CarbonioCommandTimeout] after its start.
func New[T any](lifetime context.Context) *Reading[T] {
	reading := &Reading[T]{done: make(chan struct{})}

	var started sync.Once
	reading.start = func(read func(context.Context) (T, error)) {
		started.Do(func() { go reading.run(lifetime, read) })
	}
	return reading
}

func (r *Reading[T]) run(ctx context.Context, read func(context.Context) (T, error)) {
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

// Get returns the result of the first caller's read. A nil reading shares nothing.
func (r *Reading[T]) Get(ctx context.Context, read func(context.Context) (T, error)) (value T, err error) {
	if r == nil {
		return read(ctx)
	}

	r.start(read)
	select {
	case <-r.done:
		return r.value, r.err
	case <-ctx.Done():
		return value, ctx.Err()
	}
}
