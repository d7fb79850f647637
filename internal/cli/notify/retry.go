package notify

import (
	"context"
	"errors"
	"io"
	"net"
	"syscall"
	"time"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/internal/x/xtime"
)

// retryPauses are the waits between the attempts of a delivery. They outlast the restart of a server.
var retryPauses = []time.Duration{5 * time.Second, 20 * time.Second, time.Minute}

// maxRetryPeriod limits the time in which retries begin, because each attempt may take up to sendTimeout.
const maxRetryPeriod = 3 * time.Minute

// A Delivery is a message for one channel.
type Delivery struct {
	Channel Channel
	Message Message
	// Err is the error of the last attempt.
	Err error
}

// Deliver sends the messages, and tries again after temporary errors. Each channel gets its first attempt before any gets
// a second. No retry begins after the deadline, unless that is zero.
func Deliver(ctx context.Context, deliveries []*Delivery, deadline time.Time) {
	if limit := time.Now().Add(maxRetryPeriod); deadline.IsZero() || limit.Before(deadline) {
		deadline = limit
	}

	for attempt := 0; ; attempt++ {
		for _, delivery := range deliveries {
			delivery.Err = delivery.Channel.Send(ctx, delivery.Message)
		}

		deliveries = xslices.Filter(deliveries, func(delivery *Delivery) bool { return isTemporary(delivery.Err) })
		if len(deliveries) == 0 || attempt == len(retryPauses) || time.Until(deadline) < retryPauses[attempt] {
			return
		}
		if !xtime.Sleep(ctx, retryPauses[attempt]) {
			return
		}
	}
}

// A temporaryError may be gone at the next attempt.
type temporaryError struct{ error }

func markTemporaryIf(isTemporary bool, err error) error {
	if isTemporary {
		return temporaryError{err}
	}
	return err
}

func isTemporary(err error) bool {
	_, isMarked := errors.AsType[temporaryError](err)
	return isMarked
}

// isConnectionProblem reports whether the server could not be reached, or has hung up. A name that does not exist is
// a mistake in the configuration.
func isConnectionProblem(err error) bool {
	if dnsErr, ok := errors.AsType[*net.DNSError](err); ok {
		return !dnsErr.IsNotFound
	}

	_, isErrno := errors.AsType[syscall.Errno](err)
	return isErrno || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}
