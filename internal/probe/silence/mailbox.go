package silence

import (
	"context"
	"io"
	"net/netip"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

const mailboxHTTPPort = 8080

// mailboxRequests are the simplest requests to a mailbox, by port. Neither needs its database or LDAP, and each is served
// by threads of its own: Jetty's, and those of the LMTP server, which greets first.
var mailboxRequests = map[uint16]string{mailboxHTTPPort: "OPTIONS * HTTP/1.0\r\n\r\n", 7025: "QUIT\r\n"}

// An impatientNetwork does not wait for a local server that is starting or stopping; see the package confine.
type impatientNetwork interface {
	IsInTransition(ctx context.Context, server netip.AddrPort) bool
}

// OfMailboxes returns the test that the mailboxes at all the addresses are frozen. The kernel accepts a connection for such
// a mailbox, but no port responds. One that is slow, has moved its ports, or is behind a firewall is not silent.
// A confined run does not wait for the only mailbox while that is starting, either.
func OfMailboxes(network checks.Network, addresses ...netip.Addr) Test {
	return func(ctx context.Context, patience time.Duration) bool {
		impatient, isImpatient := network.(impatientNetwork)
		if isImpatient && len(addresses) == 1 && impatient.IsInTransition(ctx, netip.AddrPortFrom(addresses[0], mailboxHTTPPort)) {
			return true
		}

		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()

		var hasAccepted sync.Map
		var requests sync.WaitGroup
		for _, address := range addresses {
			for port, request := range mailboxRequests {
				requests.Go(func() {
					if awaitResponse(ctx, network, netip.AddrPortFrom(address, port), request) {
						hasAccepted.Store(address, true)
					}
					cancel()
				})
			}
		}
		requests.Wait()

		return isTimeout(ctx.Err()) && xslices.All(addresses, func(address netip.Addr) bool {
			_, found := hasAccepted.Load(address)
			return found
		})
	}
}

// awaitResponse returns when the server sends anything, refuses or closes the connection, or when ctx ends.
func awaitResponse(ctx context.Context, network checks.Network, server netip.AddrPort, request string) (isConnected bool) {
	conn, err := network.Dial(ctx, "tcp", server.String())
	if err != nil {
		// The queue of a frozen server may be full, and the network gives up before ctx ends.
		if isTimeout(err) {
			<-ctx.Done()
		}
		return false
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	_, _ = io.WriteString(conn, request) // If this fails, so does the read.
	_, _ = conn.Read(make([]byte, 1))
	return true
}
