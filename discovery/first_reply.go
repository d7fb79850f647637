package discovery

import (
	"context"
	"errors"
	"fmt"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/responsetime"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/race"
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
	if len(nodes) == 0 {
		var none T
		return none, errors.New("no server is known")
	}
	nodes = nodes[:min(len(nodes), maxAskedNodes)]

	began := time.Now()
	reply, errs := race.FirstSuccess(ctx, nodes, headStart, ask)
	if errs == nil {
		responsetime.PauseIfSlow(ctx, began)
		return reply, nil
	}

	err := fmt.Errorf("%s: %s", nodes[0].Name, checks.ClassifyError(errs[0]))
	if len(nodes) > 1 {
		err = fmt.Errorf("%w; %s failed too", err, english.Count(len(nodes)-1, "other server"))
	}
	return reply, err
}
