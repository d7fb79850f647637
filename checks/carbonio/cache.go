package carbonio

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/httpproxy"
	"carbonio-check/internal/read/journal"
)

// queryPrograms are those with which probes only read a state, and which several probes run with the same arguments.
var queryPrograms = []string{"systemctl", PostconfPath}

// WithAnswerCache returns a host that runs each carbonio command only once, because each run starts a JVM.
// The same holds for each query of the journal, and of the proxy settings. Use a new cache for each run of carbonio-check.
//
// Other programs are not cached, because a probe may wait for a change. But a query of systemd or of Postfix's settings
// that is still running also serves the next caller of the same command.
func WithAnswerCache(host checks.Host) checks.Host {
	host.Run = shareAnswers(host.Run)
	host.Zextras = shareAnswers(host.Zextras)
	return host
}

func shareAnswers(run checks.Command) checks.Command {
	if run == nil {
		return nil
	}

	var answers sync.Map
	return func(ctx context.Context, name string, args ...string) (string, error) {
		isRunOnce := name == commandName || name == journal.Program && !journal.NeedsFresh(ctx) || httpproxy.IsSettingsQuery(args)
		if !isRunOnce && !slices.Contains(queryPrograms, name) {
			return run(ctx, name, args...)
		}

		entry, _ := answers.LoadOrStore(name+"\x00"+strings.Join(args, "\x00"), &cachedAnswer{lock: make(chan struct{}, 1), isRunOnce: isRunOnce})
		answer, _ := entry.(*cachedAnswer)
		return answer.load(ctx, name, func() (string, error) { return run(ctx, name, args...) })
	}
}

// A cachedAnswer holds the result of one command, once it has run to its end.
type cachedAnswer struct {
	isRunOnce bool
	// lock guards the following fields. It is a channel, so that a caller can stop waiting when its context ends.
	lock chan struct{}

	isKnown bool
	endedAt time.Time
	output  string
	err     error
}

// load returns the result of the named program, and calls run if there is none that may be shared. A timeout is not
// shared, because the next caller may have more time.
func (c *cachedAnswer) load(ctx context.Context, name string, run func() (string, error)) (string, error) {
	askedAt := time.Now()
	select {
	case c.lock <- struct{}{}:
		defer func() { <-c.lock }()
	case <-ctx.Done():
		return "", fmt.Errorf("%s was waiting for another check to finish the same command: %w", name, ctx.Err())
	}

	if isFresh := c.isRunOnce || c.endedAt.After(askedAt); !c.isKnown || !isFresh {
		c.output, c.err = run()
		c.endedAt = time.Now()
		_, hasExited := errors.AsType[*checks.ExitError](c.err)
		c.isKnown = c.err == nil || hasExited && ctx.Err() == nil
	}
	return c.output, c.err
}
