package access

import (
	"time"

	"carbonio-check/checks/peer"
)

// replyTimeout limits a dialogue that needs only a program on this node.
const replyTimeout = 5 * time.Second

// hasTimedOut reports whether the server did not respond in time, which an overload of this machine can cause.
func hasTimedOut(contact peer.Contact) bool {
	return contact.State == peer.NoResponse || contact.State == peer.AcceptsButSilent
}
