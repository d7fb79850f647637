// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package path

import (
	"context"
	"net/netip"
	"time"

	"carbonio-check/checks"
)

// Deprecated: Use [ICMPMessage].
type Answer = ICMPMessage

// Deprecated: Use [ReadICMPError].
func ReadAnswer(fd int) (ICMPMessage, error) { return ReadICMPError(fd) }

// Deprecated: Use [EnableTimestamps].
func Stamped(fd int) error { return EnableTimestamps(fd) }

// Deprecated: Use [ParseTimestamp].
func TimeStamp(control []byte) time.Time { return ParseTimestamp(control) }

// Deprecated: Use [ErrNoReply].
var ErrSilent = ErrNoReply

// Deprecated: Use [DiscoverMTU].
func MTU(ctx context.Context, target netip.Addr, limit int) (checks.MTU, error) {
	return DiscoverMTU(ctx, target, limit)
}

// Deprecated: Use [ICMPMessage.IsPortUnreachable].
func (a ICMPMessage) Refused() bool { return a.IsPortUnreachable() }
