package dial

// This file limits how much a server can send on a connection. Most client libraries keep a whole response in
// memory, however long it is.

import (
	"net"
	"sync/atomic"
)

// A LimitedConn is a connection whose reads fail after a number of bytes. Unlike an [io.LimitedReader], it does not pretend
// that the server has finished.
type LimitedConn struct {
	net.Conn
	maxBytes       int64
	errTooLarge    error
	remainingBytes atomic.Int64
}

// Limit returns a connection that reads at most maxBytes from conn, and then returns errTooLarge.
func Limit(conn net.Conn, maxBytes int64, errTooLarge error) *LimitedConn {
	limited := &LimitedConn{Conn: conn, maxBytes: maxBytes, errTooLarge: errTooLarge}
	limited.RenewLimit()
	return limited
}

// RenewLimit allows the full number of bytes again. Call it only after the earlier responses have been discarded.
// Another goroutine may be reading at the time.
func (c *LimitedConn) RenewLimit() { c.remainingBytes.Store(c.maxBytes) }

func (c *LimitedConn) Read(buffer []byte) (int, error) {
	remaining := c.remainingBytes.Load()
	if remaining <= 0 {
		return 0, c.errTooLarge
	}

	n, err := c.Conn.Read(buffer[:min(int64(len(buffer)), remaining)])
	c.remainingBytes.Add(-int64(n))
	return n, err
}
