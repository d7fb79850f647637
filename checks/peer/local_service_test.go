package peer

import (
	"context"
	"errors"
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

// A local port is dialled only if root or the service's user listens on it.
func TestLocalServiceNetwork(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()

	address := listener.Addr().String()
	tests := map[string]string{
		"root":             "",
		"service-discover": "",
		"nobody":           "the request was not sent because the user nobody listens on " + address + " instead of service-discover",
		"":                 "the request was not sent because the owner of the listener on",
	}

	for owner, wantErr := range tests {
		host := checks.Host{
			Network: realDialer{},
			Owner: func(net.Conn) (string, error) {
				if owner == "" {
					return "", errors.New("/proc is not there")
				}
				return owner, nil
			},
		}

		conn, err := OwnerVerifyingLocalDialer(host, "service-discover").Dial(t.Context(), "tcp", address)
		if wantErr == "" {
			require.NoError(t, err)
			conn.Close()
			continue
		}

		require.ErrorContains(t, err, wantErr)
		require.Nil(t, conn)
	}
}

// realDialer is a network that dials for real.
type realDialer struct{ checks.Network }

func (realDialer) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return (&net.Dialer{}).DialContext(ctx, network, address)
}
