package postgres

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync/atomic"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// maxResponseBytes limits the data read from Patroni, HAProxy or PostgreSQL. Real responses have a few kilobytes.
const maxResponseBytes = 1 << 20

// An httpClient queries one HTTP server. It also records whether the server accepted a connection and whether it sent
// any data, because the error of a failed request does not show that.
type httpClient struct {
	*peer.HTTPClient
	*progressRecordingDialer
	baseURL string
}

func newHTTPClient(network checks.Network, address string) httpClient {
	dialer := &progressRecordingDialer{Network: network}
	return httpClient{
		HTTPClient:              peer.NewHTTPClient(dialer, maxResponseBytes, 0),
		progressRecordingDialer: dialer,
		baseURL:                 "http://" + address,
	}
}

// An httpStatusError is an HTTP status other than 200.
type httpStatusError int

func (e httpStatusError) Error() string { return fmt.Sprintf("HTTP status %d", int(e)) }

// getExpectingStatusOK requests the path, and returns an error unless the response has status 200.
func (c httpClient) getExpectingStatusOK(ctx context.Context, path string) (peer.HTTPResponse, error) {
	response, err := c.Get(ctx, c.baseURL+path, nil)
	if err == nil && response.Status != http.StatusOK {
		err = httpStatusError(response.Status)
	}
	return response, err
}

// fetchJSON requests the path, and returns the decoded body and the response header. Its errors name the path but not
// the server's address, because the probe's result already records the address.
func fetchJSON[T any](ctx context.Context, client httpClient, path string) (T, http.Header, error) {
	response, err := client.getExpectingStatusOK(ctx, path)

	// A body of null would decode without an error.
	if err == nil && strings.TrimSpace(string(response.Body)) == "null" {
		err = peer.ErrNotJSON
	}

	var value T
	if err == nil {
		err = response.DecodeJSON(&value)
	}
	if err != nil {
		return *new(T), nil, fmt.Errorf("%s: %w", path, err)
	}
	return value, response.Header, nil
}

// classifyFailure returns how the connection of a failed request ended, for example with a refusal or a timeout. If the
// server did respond, but with unusable data, it returns requestErr instead. The failed request must be the only one
// that this client has sent.
func (c httpClient) classifyFailure(ctx context.Context, requestErr error) (peer.Contact, error) {
	if !c.accepted.Load() {
		return peer.ClassifyDialError(ctx, requestErr)
	}

	contact, err := peer.ClassifyIOError(ctx, requestErr)
	if contact.State != peer.ConnectionBroken {
		return contact, err
	}
	// net/http uses unexported errors for a server that closes the connection without sending anything.
	if !c.received.Load() {
		return peer.Contact{State: peer.HungUp}, nil
	}
	return peer.Contact{}, requestErr
}

// A tlsNetwork makes TLS connections to a server whose certificate it does not verify. That is no worse than plain HTTP,
// because the requests hold no secret. Patroni usually has a private certificate authority.
type tlsNetwork struct {
	checks.Network
	// wantsCertificate is set once a server has asked for a client certificate, which it may or may not require.
	wantsCertificate atomic.Bool
}

func (n *tlsNetwork) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := n.Network.Dial(ctx, network, address)
	if err != nil {
		return nil, err
	}

	return tls.Client(conn, &tls.Config{
		InsecureSkipVerify: true,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			n.wantsCertificate.Store(true)
			return &tls.Certificate{}, nil
		},
	}), nil
}

// A progressRecordingDialer records whether any of its connections was accepted, and whether any received data.
type progressRecordingDialer struct {
	checks.Network
	accepted, received atomic.Bool
}

func (d *progressRecordingDialer) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := d.Network.Dial(ctx, network, address)
	if err != nil {
		return nil, err
	}

	d.accepted.Store(true)
	return &progressRecordingConn{Conn: conn, dialer: d}, nil
}

// A progressRecordingConn is a connection that notifies its progressRecordingDialer when it receives data.
type progressRecordingConn struct {
	net.Conn
	dialer *progressRecordingDialer
}

func (c *progressRecordingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.dialer.received.Store(true)
	}
	return n, err
}
