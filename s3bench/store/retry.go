package store

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"carbonio-check/internal/x/xtime"
)

const (
	maxConcurrentCleanupRequests = 16

	// cleanupRequestTimeout limits each request during cleanup.
	// A server that does not respond to one request in this time would not respond to the others either.
	cleanupRequestTimeout = 5 * time.Second

	// retryDelayStep is the amount by which the delay before a retry grows with each attempt.
	retryDelayStep = 300 * time.Millisecond
	maxRetryDelay  = 2 * time.Second

	// maxRequestAttempts limits how often a request is sent to a server that is unavailable.
	maxRequestAttempts = 5
)

// A requestFunc sends one or more requests to the server.
type requestFunc func(context.Context) error

// runConcurrently runs the requests, several at a time, and returns the first error. Once the server proves to be
// unreachable, the remaining requests are skipped. timedOut is true if the server did not respond in time.
func runConcurrently(ctx context.Context, requests []requestFunc) (timedOut bool, err error) {
	var group errgroup.Group
	group.SetLimit(maxConcurrentCleanupRequests)

	var unreachable, expired atomic.Bool
	for _, request := range requests {
		group.Go(func() error {
			if unreachable.Load() {
				return nil
			}

			requestCtx, cancel := context.WithTimeout(ctx, cleanupRequestTimeout)
			defer cancel()

			err := request(requestCtx)
			if storeErr, ok := errors.AsType[*Error](err); ok && storeErr.Status == 0 && !storeErr.IsConnectionLost() {
				unreachable.Store(true)
				expired.Store(requestCtx.Err() != nil)
			}
			return err
		})
	}

	err = group.Wait()
	return expired.Load(), err
}

// retryTransientErrors calls request up to maxRequestAttempts times, for as long as the server throttles it,
// fails or drops the connection. It returns the last error.
func retryTransientErrors(ctx context.Context, request func() error) error {
	for attempt := 1; ; attempt++ {
		err := request()

		storeErr, ok := errors.AsType[*Error](err)
		isTransient := ok && (storeErr.IsConnectionLost() || storeErr.IsThrottled() || storeErr.IsServerFailure())
		if !isTransient || attempt == maxRequestAttempts {
			return err
		}

		if !xtime.Sleep(ctx, time.Duration(attempt)*retryDelayStep) {
			return err
		}
	}
}
