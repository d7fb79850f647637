// Package silence tells a dead peer from a slow one, so that a probe with a long time limit does not spend all of it
// on a peer that responds to nothing.
//
// The probe does its work under a watched context. If the work takes more than a moment, the peer also gets a simple
// request, such as a DNS query or a TCP connection. Any response, even a refusal, leaves the work its full time.
// Without one, the context expires early, and the probe records the timeout that it would have recorded later.
package silence

import (
	"context"
	"errors"
	"sync"
	"time"

	"carbonio-check/internal/x/xtime"
)

// headStart is how long the work may take before the peer is tested. It spares a healthy peer the extra request.
const headStart = 500 * time.Millisecond

type patienceKey struct{}

// WithPatience returns a context that carries how long a peer may take to respond to a simple request.
// Under any other context, nothing is watched.
func WithPatience(ctx context.Context, patience time.Duration) context.Context {
	return context.WithValue(ctx, patienceKey{}, patience)
}

// A Test reports whether a peer has stayed silent for at least the given time. It must return when ctx ends.
type Test func(ctx context.Context, patience time.Duration) bool

// Until returns a test that finds a peer silent unless the channel is closed in time. It suits work that starts with a
// simple request of its own.
func Until(hasResponded <-chan struct{}) Test {
	return func(ctx context.Context, patience time.Duration) bool {
		select {
		case <-time.After(patience):
			return true
		case <-hasResponded:
		case <-ctx.Done():
		}
		return false
	}
}

// Watch returns a context that expires, as if at its deadline, when the test finds the peer silent.
// The caller must call stop after its work. That function reports whether the context has expired for this reason.
func Watch(ctx context.Context, isSilent Test) (watched context.Context, stop func() bool) {
	patience, hasPatience := ctx.Value(patienceKey{}).(time.Duration)
	if !hasPatience {
		return ctx, func() bool { return false }
	}

	lifetime, end := context.WithCancelCause(ctx)
	var test sync.WaitGroup
	test.Go(func() {
		if xtime.Sleep(lifetime, headStart) && isSilent(lifetime, patience) {
			end(errSilent)
		}
	})

	expiring := &expiringContext{Context: ctx, lifetime: lifetime}
	return expiring, func() bool {
		end(nil)
		test.Wait()
		return expiring.hasFoundSilence()
	}
}

var errSilent = errors.New("the peer is silent")

// An expiringContext reports a silent peer as context.DeadlineExceeded. A cancelled context would not do, because
// probes take it for an interrupted run, and then blame nobody.
type expiringContext struct {
	// Context is the parent. If lifetime were embedded instead, derived contexts would bypass the method Err.
	context.Context
	lifetime context.Context
}

func (c *expiringContext) Done() <-chan struct{} { return c.lifetime.Done() }

func (c *expiringContext) Err() error {
	err := c.lifetime.Err()
	if err != nil && c.hasFoundSilence() {
		return context.DeadlineExceeded
	}
	return err
}

func (c *expiringContext) hasFoundSilence() bool {
	return errors.Is(context.Cause(c.lifetime), errSilent)
}
