// Package notify tells people about the changes that a scheduled run has found, by mail and through a webhook. A
// [Style] words the messages, [Deliver] sends them, and a [Heartbeat] tells a monitor that the run is alive.
//
// It needs nothing of Carbonio and writes no file, so it also works during an outage and on a full disk. The caller
// keeps track of what each [Channel] has received.
package notify

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"carbonio-check/internal/x/fielderr"
	"carbonio-check/platform"
)

const (
	// sendTimeout limits one delivery. It allows for mail servers that delay their greeting on purpose.
	sendTimeout = time.Minute
	// maxReplyBytes limits what a server may send during one delivery.
	maxReplyBytes = 1 << 20
)

var errTimeout = errors.New("the server did not respond in time")

// A SecretReader returns the secret to which ref refers.
type SecretReader = func(ref platform.SecretRef) (string, error)

// A Channel is one mail recipient, the webhook or a heartbeat.
type Channel struct {
	// Name describes the channel to the user. It has no secret.
	Name string
	// ID identifies the channel from one run to the next. It is a valid file name.
	ID string

	deliver func(context.Context, Message) error
	// explain adds advice to the error of a delivery, which may be a timeout. It may be nil.
	explain func(error) error
	// reply is nil unless the channel is a heartbeat.
	reply *string
}

// LastReply returns the start of a monitor's reply, or "". A monitor may accept a request for a check that it does not know:
// healthchecks.io then replies "OK (not found)".
func (c Channel) LastReply() string {
	if c.reply == nil {
		return ""
	}
	return *c.reply
}

// Send returns nil if the channel's server has accepted the message. The error has no secret.
func (c Channel) Send(ctx context.Context, message Message) error {
	ctx, cancel := context.WithTimeoutCause(ctx, sendTimeout, errTimeout)
	defer cancel()

	err := c.deliver(ctx, message)
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		err = temporaryError{context.Cause(ctx)}
	}
	if c.explain != nil {
		err = c.explain(err)
	}
	return fmt.Errorf("cannot notify %s: %w", c.Name, err)
}

// validateSecretFile returns an error unless ref names a file. An environment variable would pass a test in the
// administrator's shell, and then be missing under the timer.
func validateSecretFile(key string, ref platform.SecretRef) error {
	isURL := strings.Contains(ref.File, "://") // An error about the missing file would show it.
	if ref.File == "" || ref.Env != "" || isURL {
		return fielderr.Wrap(key, errors.New("expected {file: PATH}"))
	}
	return nil
}
