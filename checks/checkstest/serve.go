package checkstest

import (
	"net"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// Serve starts a TCP server on a free loopback port and returns its address. It calls handle for each connection in
// a new goroutine, and closes the connection afterwards. The server stops when the test ends.
func Serve(t *testing.T, handle func(net.Conn)) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)

	var openConns sync.Map
	var goroutines sync.WaitGroup
	goroutines.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}

			openConns.Store(conn, nil)
			goroutines.Go(func() {
				handle(conn)
				conn.Close()
				openConns.Delete(conn)
			})
		}
	})

	t.Cleanup(func() {
		listener.Close()
		for conn := range openConns.Range {
			conn.(net.Conn).Close()
		}
		goroutines.Wait()
	})
	return listener.Addr().String()
}
