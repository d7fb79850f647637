package discovery

import (
	"context"
	"errors"
	"fmt"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/responsetime"
	"carbonio-check/internal/words/english"
	"carbonio-check/platform"
)

const (
	// headStart is how long a node may take to reply before the next one is asked too.
	headStart = 200 * time.Millisecond
	// maxAskedNodes limits the nodes that are asked one question.
	maxAskedNodes = 16
)

// firstReply asks the nodes in turn, and returns the first successful reply. A slow node does not hold up the next one
// for longer than headStart. If all fail, the error names the first node and its failure.
func firstReply[T any](
	ctx context.Context, nodes []platform.Node, ask func(context.Context, platform.Node) (T, error),
) (T, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	nodes = nodes[:min(len(nodes), maxAskedNodes)]

	type outcome struct {
		index int
		reply T
		err   error
	}
	outcomes := make(chan outcome, len(nodes))
	firstErr := errors.New("no server is known")

	began := time.Now()
	for started, finished := 0, 0; finished < len(nodes); {
		var askNext <-chan time.Time
		if started < len(nodes) {
			go func(index int) {
				reply, err := askWithoutPanic(ctx, nodes[index], ask)
				outcomes <- outcome{index, reply, err}
			}(started)
			started++
			askNext = time.After(headStart)
		}

		select {
		case <-askNext:
		case outcome := <-outcomes:
			finished++
			if outcome.err == nil {
				responsetime.PauseIfSlow(ctx, began)
				return outcome.reply, nil
			}
			if outcome.index == 0 {
				firstErr = fmt.Errorf("%s: %s", nodes[0].Name, checks.ClassifyError(outcome.err))
			}
		}
	}

	var none T
	if len(nodes) > 1 {
		return none, fmt.Errorf("%w; %s failed too", firstErr, english.Count(len(nodes)-1, "other server"))
	}
	return none, firstErr
}

// askWithoutPanic calls ask, and turns a panic into an error, so that a malformed reply cannot end the run.
func askWithoutPanic[T any](
	ctx context.Context, node platform.Node, ask func(context.Context, platform.Node) (T, error),
) (reply T, err error) {
	defer func() {
		if recover() != nil {
			err = errors.New("its reply is malformed")
		}
	}()
	return ask(ctx, node)
}
