package checks

import "carbonio-check/platform"

// The checks of what a node needs for itself, by their IDs.
const (
	OutboundID = "network.outbound"
	SpaceID    = "storage.space"
)

// OutgoingMail: the node reaches port 25 on the Internet.
func OutgoingMail() Need { return Need{OutboundID, platform.MailProvider + ":25"} }

// SpaceOf: the file system that is mounted there has free space.
func SpaceOf(point string) Need { return Need{SpaceID, point} }
