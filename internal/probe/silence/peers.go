package silence

import (
	"context"
	"errors"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xtime"
	"carbonio-check/platform"
)

// controlNames show whether the resolvers respond at all. They are in two unrelated zones, and dns.resolvers queries
// them anyway. The final dot keeps the search domains out.
var controlNames = []string{"repo.zextras.io.", platform.PublicMailExchanger + "."}

// redialPause separates two attempts to connect to a server that has not responded.
const redialPause = 100 * time.Millisecond

// OfResolvers returns the test that no lookup gets a response, neither for the given names nor for well-known ones.
// So a slow zone keeps its time, and so does work whose name is in /etc/hosts.
func OfResolvers(network checks.Network, names ...string) Test {
	return func(ctx context.Context, patience time.Duration) bool {
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()

		var lookups sync.WaitGroup
		defer lookups.Wait()
		for _, name := range slices.Concat(names, controlNames) {
			lookups.Go(func() {
				if _, err := network.Lookup(ctx, name); !isTimeout(err) {
					cancel()
				}
			})
		}

		<-ctx.Done()
		return errors.Is(ctx.Err(), context.DeadlineExceeded)
	}
}

// OfServer returns the test that a server neither accepts nor refuses a TCP connection, on any of its addresses.
// The server gets at least minPatience, counted from the moment that its name is resolved.
func OfServer(network checks.Network, hostPort string, minPatience time.Duration) Test {
	return func(ctx context.Context, patience time.Duration) bool {
		name, _, err := net.SplitHostPort(hostPort)
		if err != nil {
			return false
		}
		if _, err := network.Lookup(ctx, name); err != nil {
			return false
		}

		ctx, cancel := context.WithTimeout(ctx, max(patience, minPatience))
		defer cancel()

		// The network limits each attempt, so it may take several to fill the time.
		for {
			conn, err := network.Dial(ctx, "tcp", hostPort)
			if err == nil {
				conn.Close()
			}
			if _, isLookupError := errors.AsType[*net.DNSError](err); isLookupError || !isTimeout(err) {
				return false
			}
			if !xtime.Sleep(ctx, redialPause) {
				return true
			}
		}
	}
}

func isTimeout(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded)
}
