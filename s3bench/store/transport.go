package store

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"
)

const (
	// maxResponseBytes limits every response body except object content.
	// A listing of 1000 keys has a few hundred kilobytes, but a hostile server could send one that never ends.
	maxResponseBytes = 8 << 20

	maxErrorResponseBytes  = 64 << 10
	maxResponseHeaderBytes = 64 << 10

	// maxResponseXMLTags limits the XML tags in a response, because the library could turn 8 MiB of short tags into
	// a gigabyte of objects. A listing of 1000 keys has about 30,000 tags.
	maxResponseXMLTags = 60_000

	// These timeouts are generous for a working server, whose round trip takes milliseconds.
	// The request's context may end sooner.
	dialTimeout         = 10 * time.Second
	tlsHandshakeTimeout = 10 * time.Second

	// writeBufferBytes is the size of each write of a request body.
	// The S3 library's default of 32 KiB costs a sixth more CPU per PUT.
	//
	// The socket buffers are left to the kernel, because its automatic tuning goes up to 6 MiB,
	// while a size set by hand is capped at net.core.rmem_max.
	writeBufferBytes = 256 << 10
)

// A responseInspectingTransport is the http.RoundTripper under the S3 library.
// It limits the size of each response and records the response in the request's s3CallRecord.
type responseInspectingTransport struct{ pool connectionPool }

func newResponseInspectingTransport(config Config) (*responseInspectingTransport, error) {
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	if len(config.CAPEM) > 0 && !roots.AppendCertsFromPEM(config.CAPEM) {
		return nil, errors.New("the CA file contains no PEM certificate")
	}

	dial := config.Dial
	if dial == nil {
		dial = (&net.Dialer{Timeout: dialTimeout}).DialContext
	}

	dialer := &http.Transport{
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dial(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return largeWriteConn{conn}, nil
		},
		TLSClientConfig: &tls.Config{
			RootCAs:    roots,
			MinVersion: tls.VersionTLS12,
			// HTTP/2 is not offered, because one connection per thread is faster than one shared connection.
			NextProtos: []string{"http/1.1"},
		},
		TLSHandshakeTimeout:    tlsHandshakeTimeout,
		MaxResponseHeaderBytes: maxResponseHeaderBytes,
		DisableCompression:     true,
	}
	return &responseInspectingTransport{pool: connectionPool{dialer: dialer}}, nil
}

// RoundTrip sends one request and inspects the response before the S3 library sees it.
func (t *responseInspectingTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.Body != nil {
		body := &detachableRequestBody{ReadCloser: req.Body, remaining: req.ContentLength}
		defer body.detach()

		// WithContext makes a shallow copy, because a RoundTripper must not modify the caller's request.
		req = req.WithContext(req.Context())
		req.Body = body
	}

	trace := callRecordFromContext(req.Context())
	if err := trace.beginRequest(req); err != nil {
		return nil, err
	}

	resp, err := t.pool.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	normalizeHeaders(resp.Header)
	trace.recordHeaders(resp)

	if resp.StatusCode < http.StatusMultipleChoices && trace.streamsBody {
		return resp, nil
	}

	body, err := readLimitedBody(resp)
	if err != nil {
		return nil, err
	}
	if err := trace.inspectResponse(req, resp, body); err != nil {
		return nil, err
	}
	return resp, nil
}

// unneededHeaders lists response headers that we do not use and whose values the S3 library might reject,
// such as a proxy's "Expires: 0".
var unneededHeaders = []string{"Expires", "X-Amz-Tagging", "X-Amz-Tagging-Count", "X-Amz-Restore", "X-Minio-Source-Mtime"}

// normalizeHeaders keeps the S3 library from rejecting a response because of headers that we do not need.
// It removes unneededHeaders and supplies Last-Modified, which some small servers omit.
func normalizeHeaders(header http.Header) {
	for _, name := range unneededHeaders {
		header.Del(name)
	}

	if _, err := http.ParseTime(header.Get("Last-Modified")); err != nil {
		header.Set("Last-Modified", time.Unix(0, 0).UTC().Format(http.TimeFormat))
	}
}

// readLimitedBody returns and closes the body of a response that is not object content.
// An oversized error response is truncated. Any other body with too many bytes or XML tags is an error.
func readLimitedBody(resp *http.Response) ([]byte, error) {
	defer resp.Body.Close()

	isErrorResponse := resp.StatusCode >= http.StatusMultipleChoices
	limit := maxResponseBytes
	if isErrorResponse {
		limit = maxErrorResponseBytes
	}

	body, err := io.ReadAll(io.LimitReader(resp.Body, int64(limit)+1))
	switch {
	case err != nil:
		return nil, err
	case len(body) > limit && isErrorResponse:
		return body[:limit], nil
	case len(body) > limit:
		return nil, errors.New("the response is larger than 8 MiB")
	case bytes.Count(body, []byte("<")) > maxResponseXMLTags:
		return nil, fmt.Errorf("the response contains more than %d XML tags", maxResponseXMLTags)
	}
	return body, nil
}

// A detachableRequestBody confines a reader to one request. net/http may still read from a request body after the
// response has arrived, if only to verify its end. By then the caller may have reused the reader for another object.
type detachableRequestBody struct {
	io.ReadCloser

	mu        sync.Mutex
	remaining int64
}

func (b *detachableRequestBody) Read(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.remaining <= 0 {
		return 0, io.EOF
	}

	n, err := b.ReadCloser.Read(p[:min(int64(len(p)), b.remaining)])
	b.remaining -= int64(n)
	return n, err
}

// detach makes every later Read return io.EOF without touching the underlying reader.
func (b *detachableRequestBody) detach() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.remaining = 0
}

// A largeWriteConn is a connection that sends request bodies in writes of writeBufferBytes.
type largeWriteConn struct{ net.Conn }

var writeBufferPool = sync.Pool{New: func() any {
	buffer := make([]byte, writeBufferBytes)
	return &buffer
}}

// ReadFrom copies r to the connection. net/http calls it to send a request body.
func (c largeWriteConn) ReadFrom(r io.Reader) (int64, error) {
	buffer := writeBufferPool.Get().(*[]byte)
	defer writeBufferPool.Put(buffer)

	var sent int64
	for {
		n, readErr := r.Read(*buffer)
		if n > 0 {
			written, writeErr := c.Write((*buffer)[:n])
			sent += int64(written)
			if writeErr != nil {
				return sent, writeErr
			}
		}

		if readErr == io.EOF {
			return sent, nil
		}
		if readErr != nil {
			return sent, readErr
		}
	}
}
