package carbonio

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"carbonio-check/checks"
)

// WithAnswerCache returns a host that runs each carbonio command only once, because each run starts a JVM.
// Use a new cache for each run of carbonio-check. Other programs are not cached.
func WithAnswerCache(host checks.Host) checks.Host {
	run := host.Zextras
	if run == nil {
		return host
	}

	var answers sync.Map
	host.Zextras = func(ctx context.Context, name string, args ...string) (string, error) {
		if name != commandName {
			return run(ctx, name, args...)
		}

		entry, _ := answers.LoadOrStore(strings.Join(args, "\x00"), &cachedAnswer{lock: make(chan struct{}, 1)})
		answer, _ := entry.(*cachedAnswer)
		return answer.load(ctx, func() (string, error) { return run(ctx, name, args...) })
	}
	return host
}

// A cachedAnswer holds the result of one command, once it has run to its end.
type cachedAnswer struct {
	// lock guards the other fields. It is a channel, so that a caller can stop waiting when its context ends.
	lock chan struct{}

	isKnown bool
	output  string
	err     error
}

// load returns the command's result, and calls run if there is none yet. A timeout is not kept, because the next
// caller may have more time.
func (c *cachedAnswer) load(ctx context.Context, run func() (string, error)) (string, error) {
	select {
	case c.lock <- struct{}{}:
		defer func() { <-c.lock }()
	case <-ctx.Done():
		return "", fmt.Errorf("%s was waiting for another check to finish the same command: %w", commandName, ctx.Err())
	}

	if !c.isKnown {
		c.output, c.err = run()
		_, hasExited := errors.AsType[*checks.ExitError](c.err)
		c.isKnown = c.err == nil || hasExited && ctx.Err() == nil
	}
	return c.output, c.err
}
