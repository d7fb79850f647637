// Package race asks several equivalent servers one question, without waiting for a slow one.
package race

import (
	"context"
	"errors"
	"time"
)

// FirstSuccess asks the servers in turn, and returns the first successful reply. A slow server does not hold up the
// next one for longer than headStart. If all fail, it returns the error of each. There must be at least one server.
func FirstSuccess[S, T any](
	ctx context.Context, servers []S, headStart time.Duration, ask func(context.Context, S) (T, error),
) (T, []error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	type outcome struct {
		index int
		reply T
		err   error
	}
	outcomes := make(chan outcome, len(servers))
	errs := make([]error, len(servers))

	for started, finished := 0, 0; finished < len(servers); {
		var askNext <-chan time.Time
		if started < len(servers) {
			go func(index int) {
				reply, err := askWithoutPanic(ctx, servers[index], ask)
				outcomes <- outcome{index, reply, err}
			}(started)
			started++
			askNext = time.After(headStart)
		}

		select {
		case <-askNext:
		case outcome := <-outcomes:
			if outcome.err == nil {
				return outcome.reply, nil
			}
			errs[outcome.index] = outcome.err
			finished++
		}
	}

	var none T
	return none, errs
}

// askWithoutPanic calls ask, and turns a panic into an error, so that a malformed reply cannot end the run.
func askWithoutPanic[S, T any](ctx context.Context, server S, ask func(context.Context, S) (T, error)) (reply T, err error) {
	defer func() {
		if recover() != nil {
			err = errors.New("its reply is malformed")
		}
	}()
	return ask(ctx, server)
}
