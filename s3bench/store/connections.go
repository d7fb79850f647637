package store

import (
	"cmp"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// maxConnectionIdleTime is how long an idle connection may still be reused. Servers wait longer than this before they
// close an idle connection. So if a reused connection breaks, the server dropped it during the request, and did not
// close it for being idle.
const maxConnectionIdleTime = time.Second

// A connectionPool is an http.RoundTripper that reuses connections but never repeats a request.
//
// It replaces the pool in net/http, which silently repeats a GET whose connection was lost. With that pool, s3bench
// would report a storage that drops every fourth request as one that drops hardly any.
type connectionPool struct {
	dialer    *http.Transport // dialer is used only to open new connections.
	lostCount atomic.Int64    // lostCount is the number of connections that broke during a request.

	mu   sync.Mutex
	idle []pooledConn
}

// A pooledConn is an HTTP connection that carries one request at a time.
type pooledConn struct {
	*http.ClientConn
	origin    string // origin identifies the server in the form scheme://host:port.
	idleSince time.Time
}

// RoundTrip sends the request exactly once.
func (p *connectionPool) RoundTrip(req *http.Request) (*http.Response, error) {
	conn, err := p.acquire(req)
	if err != nil {
		if req.Body != nil {
			req.Body.Close()
		}
		return nil, err
	}

	resp, err := conn.RoundTrip(req)
	if err != nil {
		conn.Close()
		return nil, p.countIfConnectionLost(err)
	}

	resp.Body = &pooledBody{ReadCloser: resp.Body, pool: p, conn: conn}
	return resp, nil
}

// acquire returns an idle or new connection for the exclusive use of the request.
func (p *connectionPool) acquire(req *http.Request) (pooledConn, error) {
	ctx := req.Context()
	if ctx.Err() != nil {
		return pooledConn{}, ctx.Err()
	}

	origin := req.URL.Scheme + "://" + req.URL.Host
	if conn, ok := p.takeIdle(origin); ok {
		return conn, nil
	}

	conn, err := p.dialer.NewClientConn(ctx, req.URL.Scheme, net.JoinHostPort(req.URL.Hostname(), req.URL.Port()))
	if err != nil {
		return pooledConn{}, cmp.Or(ctx.Err(), err)
	}
	return pooledConn{ClientConn: conn, origin: origin}, nil
}

// takeIdle removes and returns the most recently used idle connection to origin. It closes those that are stale.
func (p *connectionPool) takeIdle(origin string) (pooledConn, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	for i, conn := range slices.Backward(p.idle) {
		if conn.origin != origin {
			continue
		}

		p.idle = slices.Delete(p.idle, i, i+1)
		if time.Since(conn.idleSince) < maxConnectionIdleTime && conn.Available() > 0 {
			return conn, true
		}
		conn.Close()
	}
	return pooledConn{}, false
}

// release puts a connection back into the pool, or closes it if its last response was not read to the end.
func (p *connectionPool) release(conn pooledConn) {
	if conn.Available() == 0 {
		conn.Close()
		return
	}
	conn.idleSince = time.Now()

	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, conn)
}

// closeIdle closes all idle connections.
func (p *connectionPool) closeIdle() {
	p.mu.Lock()
	defer p.mu.Unlock()

	for _, conn := range p.idle {
		conn.Close()
	}
	p.idle = nil
}

// connectionLossErrors lists the errors that mean that the server dropped the connection. net.ErrClosed is among them
// because net/http closes our side of a connection as soon as the server has closed its side. A request that is still
// being sent then fails with net.ErrClosed.
var connectionLossErrors = []error{io.EOF, io.ErrUnexpectedEOF, syscall.ECONNRESET, syscall.EPIPE, net.ErrClosed}

// countIfConnectionLost counts a dropped connection and returns a connectionLostError if err indicates one.
// Otherwise it returns err unchanged.
func (p *connectionPool) countIfConnectionLost(err error) error {
	for _, lossErr := range connectionLossErrors {
		if errors.Is(err, lossErr) {
			p.lostCount.Add(1)
			return connectionLostError{err}
		}
	}
	return err
}

// A connectionLostError means that the connection ended before the response was complete.
type connectionLostError struct{ error }

func (e connectionLostError) Error() string { return "the server closed the connection" }
func (e connectionLostError) Unwrap() error { return e.error }

// A pooledBody is a response body that releases its connection to the pool when it is closed.
type pooledBody struct {
	io.ReadCloser
	pool    *connectionPool
	conn    pooledConn
	readErr error // readErr is the error that ended the body. It is kept so that a loss is counted only once.
	closed  bool
}

func (b *pooledBody) Read(p []byte) (int, error) {
	if b.readErr != nil {
		return 0, b.readErr
	}

	n, err := b.ReadCloser.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = b.pool.countIfConnectionLost(err)
	}
	b.readErr = err
	return n, err
}

func (b *pooledBody) Close() error {
	err := b.ReadCloser.Close()
	if !b.closed {
		b.closed = true
		b.pool.release(b.conn)
	}
	return err
}
