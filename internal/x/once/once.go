// Package once shares the result of a slow call among callers that each have their own deadline.
package once

import "context"

// A Value holds the result of one call.
type Value[T any] struct {
	// lock guards the other fields. It is a channel, so that a caller can stop waiting when its context ends.
	lock chan struct{}

	isKnown bool
	value   T
	err     error
}

// NewValue returns a Value that holds no result yet.
func NewValue[T any]() *Value[T] { return &Value[T]{lock: make(chan struct{}, 1)} }

// Load returns the result, and calls compute if there is none yet. An error is not kept if ctx has ended, because the
// next caller may have more time.
func (v *Value[T]) Load(ctx context.Context, compute func() (T, error)) (T, error) {
	select {
	case v.lock <- struct{}{}:
		defer func() { <-v.lock }()
	case <-ctx.Done():
		var none T
		return none, ctx.Err()
	}

	if !v.isKnown {
		v.value, v.err = compute()
		v.isKnown = v.err == nil || ctx.Err() == nil
	}
	return v.value, v.err
}
