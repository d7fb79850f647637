package mail

import (
	"context"
	"errors"
	"fmt"

	"carbonio-check/checks"
	"carbonio-check/internal/read/postqueue"
	"carbonio-check/internal/traffic/delivery"
)

// listQueue calls visit for each queued message. After an error, the messages so far are only a part of the queue.
func listQueue(ctx context.Context, host checks.Host, visit func(postqueue.Message)) error {
	// The rest of the time is left for the caller. The runner discards the counts of a probe that returns late.
	ctx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()

	err := postqueue.List(ctx, host, visit)
	if unreadable, ok := errors.AsType[*postqueue.LineError](err); ok {
		return fmt.Errorf("%w: %s", err, checks.TruncateErrorDetail(delivery.RemoveAddresses(unreadable.Line)))
	}
	return err
}
