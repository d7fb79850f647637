package app

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// repeatedSignalWindow is how long further signals count as part of the first request to stop.
// timeout(1) sends its signal twice: to the program, and then to the program's process group.
const repeatedSignalWindow = time.Second

// ErrTerminated is the cause of a context that SIGTERM has cancelled. Libraries return the cause as their error, so it
// reads like [context.Canceled], and matches it.
var ErrTerminated = fmt.Errorf("%w", context.Canceled)

// WatchSignals returns a context that SIGINT, SIGTERM or SIGHUP cancels. The running command then cleans up
// and reports its partial results. A second SIGINT or SIGTERM, at least a second later, ends the program at once.
// Call stop when the command has finished.
func WatchSignals() (ctx context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(context.Background())

	// If the reader of standard output or error has gone, SIGPIPE would kill the program before it has cleaned up.
	// Once the signal is caught, the write fails instead (https://pkg.go.dev/os/signal, SIGPIPE).
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)

	terminations := make(chan os.Signal, 1)
	signal.Notify(terminations, os.Interrupt, syscall.SIGTERM)

	// SIGHUP has its own channel, so that it never counts as the second signal that ends the program at once. A closing
	// session may send SIGHUP several times, and together with SIGTERM. Under nohup, SIGHUP stays ignored.
	hangups := make(chan os.Signal, 1)
	if !signal.Ignored(syscall.SIGHUP) {
		signal.Notify(hangups, syscall.SIGHUP)
	}

	stopped := make(chan struct{})
	go func() {
		for {
			select {
			case <-hangups:
				cancel(nil)
			case received := <-terminations:
				time.AfterFunc(repeatedSignalWindow, func() { signal.Stop(terminations) })
				if received == syscall.SIGTERM {
					cancel(ErrTerminated)
				} else {
					cancel(nil)
				}
				return
			case <-stopped:
				return
			}
		}
	}()

	return ctx, func() {
		close(stopped)
		cancel(nil)
	}
}
