// Package dial helps a probe with its connections: it tests whether a peer can be reached, limits what the peer may
// send, and classifies what went wrong.
package dial

import (
	"context"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// Once connects to the address, and closes the connection at once. Like [peer.ClassifyDialError], it returns an error
// only if the cause was on our side.
func Once(ctx context.Context, network checks.Network, protocol, address string) (peer.Contact, error) {
	conn, err := network.Dial(ctx, protocol, address)
	if err == nil {
		conn.Close()
	}
	return peer.ClassifyDialError(ctx, err)
}
