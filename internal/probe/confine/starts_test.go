package confine_test

import (
	"context"
	"net"
	"net/netip"
	"os"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/probe/confine"
)

// localConn is a connection to the mailbox's port on this node.
type localConn struct{ net.Conn }

func (localConn) LocalAddr() net.Addr  { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }
func (localConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8080} }

func TestOnlyAnActiveUnitGetsItsFullTime(t *testing.T) {
	for state, want := range map[string]time.Duration{"active": time.Minute, "activating": time.Second, "deactivating": time.Second} {
		synctest.Test(t, func(t *testing.T) {
			silent, _ := net.Pipe()
			host := confine.Network(checks.Host{
				Files: fstest.MapFS{"proc/7/cgroup": {Data: []byte("0::/system.slice/carbonio-appserver.service\n")}},
				Run: func(context.Context, string, ...string) (string, error) {
					return "Id=carbonio-appserver.service\nLoadState=loaded\nActiveState=" + state + "\n", nil
				},
				Machine: checkstest.FakeMachine{Sockets: []checks.Listener{{Protocol: "tcp", Address: netip.IPv4Unspecified(), Port: 8080, PID: 7}}},
				Network: checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) { return localConn{silent}, nil }},
			}, checks.Scope{Vantages: []checks.Vantage{{}}})

			began := time.Now()
			conn, err := host.Network.Dial(t.Context(), "tcp", "127.0.0.1:8080")
			require.NoError(t, err)
			defer conn.Close()
			require.NoError(t, conn.SetDeadline(began.Add(time.Minute)))

			_, err = conn.Read(make([]byte, 1))
			assert.ErrorIs(t, err, os.ErrDeadlineExceeded)
			assert.Equal(t, want, time.Since(began), state)
		})
	}
}
