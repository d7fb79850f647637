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

// maxIdle is how long a connection waits to be used again. Servers wait longer: so what is
// lost was lost with a request, and not closed because nobody had any.
const maxIdle = time.Second

// connections are those to the servers, each for one request at a time. When a connection is
// lost with a GET, the pool of net/http asks again and says nothing: nobody could count what a
// storage drops.
type connections struct {
	base  *http.Transport
	drops atomic.Int64 // those that were lost with a request
	mu    sync.Mutex
	idle  []connection
}

type connection struct {
	*http.ClientConn
	to    string // scheme://host:port
	since time.Time
}

// RoundTrip makes a request, once.
func (p *connections) RoundTrip(req *http.Request) (*http.Response, error) {
	c, err := p.take(req)
	if err != nil {
		if req.Body != nil {
			req.Body.Close()
		}
		return nil, err
	}
	resp, err := c.RoundTrip(req)
	if err != nil {
		c.Close()
		return nil, p.lost(err)
	}
	resp.Body = &answer{ReadCloser: resp.Body, of: p, on: c}
	return resp, nil
}

// take is a connection that nobody else uses.
func (p *connections) take(req *http.Request) (connection, error) {
	ctx, to := req.Context(), req.URL.Scheme+"://"+req.URL.Host
	if ctx.Err() != nil {
		return connection{}, ctx.Err()
	}
	if c, ok := p.waiting(to); ok {
		return c, nil
	}
	c, err := p.base.NewClientConn(ctx, req.URL.Scheme, net.JoinHostPort(req.URL.Hostname(), req.URL.Port()))
	if err != nil {
		return connection{}, cmp.Or(ctx.Err(), err)
	}
	return connection{ClientConn: c, to: to}, nil
}

func (p *connections) waiting(to string) (connection, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, c := range slices.Backward(p.idle) {
		if c.to != to {
			continue
		}
		p.idle = slices.Delete(p.idle, i, i+1)
		if time.Since(c.since) < maxIdle && c.Available() > 0 {
			return c, true
		}
		c.Close()
	}
	return connection{}, false
}

// give keeps a connection for the next request, if its answer was read to the end.
func (p *connections) give(c connection) {
	if c.Available() == 0 {
		c.Close()
		return
	}
	c.since = time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, c)
}

// close closes those that wait.
func (p *connections) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.idle {
		c.Close()
	}
	p.idle = nil
}

// An answer is a body, after which its connection is free.
type answer struct {
	io.ReadCloser
	of     *connections
	on     connection
	err    error // with which it ended
	closed bool
}

func (a *answer) Read(p []byte) (int, error) {
	if a.err != nil {
		return 0, a.err
	}
	n, err := a.ReadCloser.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = a.of.lost(err)
	}
	a.err = err
	return n, err
}

func (a *answer) Close() error {
	err := a.ReadCloser.Close()
	if !a.closed {
		a.closed = true
		a.of.give(a.on)
	}
	return err
}

// A lostError is that of a connection that ended before the answer did.
type lostError struct{ error }

func (e lostError) Error() string { return "the server closed the connection" }
func (e lostError) Unwrap() error { return e.error }

// lost counts a connection, if it is one that was lost. net/http closes one whose end it has read,
// which may be what a request that is still being sent hears first.
func (p *connections) lost(err error) error {
	for _, end := range []error{io.EOF, io.ErrUnexpectedEOF, syscall.ECONNRESET, syscall.EPIPE, net.ErrClosed} {
		if errors.Is(err, end) {
			p.drops.Add(1)
			return lostError{err}
		}
	}
	return err
}
