package peer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

const (
	// maxHeader bounds the header of an answer, in bytes.
	maxHeader = 64 << 10
	// maxElements bounds the values of an answer, at any depth: each costs far
	// more memory than the bytes it was written in.
	maxElements = 200_000
	// maxDepth bounds how deep they are nested.
	maxDepth = 64
	// maxWords is how much is kept of what a server says of an error.
	maxWords = 200
)

// A HTTPClient speaks HTTP with a server that nothing is expected of: it follows
// nobody elsewhere, goes through no proxy, and bounds what it reads in bytes and
// in elements.
type HTTPClient struct {
	// Max bounds the body of an answer, in bytes.
	Max  int64
	http *http.Client
}

// NewHTTPClient makes a client that dials as the host does. timeout is for one
// exchange; zero leaves that to the context.
func NewHTTPClient(network checks.Network, maxBody int64, timeout time.Duration) *HTTPClient {
	return &HTTPClient{maxBody, &http.Client{
		Transport: &http.Transport{
			DialContext:            network.Dial,
			DisableCompression:     true,
			MaxResponseHeaderBytes: maxHeader,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Timeout:       timeout,
	}}
}

// Close closes the connections that are idle.
func (c *HTTPClient) Close() { c.http.CloseIdleConnections() }

// An HTTPResponse is what came back, whole.
type HTTPResponse struct {
	Status int
	Header http.Header
	Body   []byte
}

// closedIdle is net/http's word for a server that hung up before the request was written:
// the error itself has no name.
const closedIdle = "http: server closed idle connection"

// Get asks once. header may be nil. The error is without the address asked for.
func (c *HTTPClient) Get(ctx context.Context, url string, header http.Header) (HTTPResponse, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return HTTPResponse{}, err
	}
	if header != nil {
		req.Header = header
	}
	resp, err := c.http.Do(req)
	if err != nil {
		if inner := errors.Unwrap(err); inner != nil {
			err = inner // without the method and address of a *url.Error
		}
		if err.Error() == closedIdle {
			err = io.EOF
		}
		return HTTPResponse{}, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, c.Max+1))
	switch {
	case err != nil:
		return HTTPResponse{}, fmt.Errorf("the response ends early: %w", err)
	case int64(len(body)) > c.Max:
		return HTTPResponse{}, fmt.Errorf("the response is larger than %d bytes", c.Max)
	}
	return HTTPResponse{resp.StatusCode, resp.Header, body}, nil
}

// ErrNotJSON is the error of an answer that is not the JSON expected.
var ErrNotJSON = errors.New("it is not the expected JSON")

// DecodeJSON reads an answer into a value, when it holds no more values than can be
// borne.
func (a HTTPResponse) DecodeJSON(into any) error { return DecodeJSON(a.Body, into) }

// ErrorText is the beginning of what a server says of an error, in one line and
// without the secrets.
func (a HTTPResponse) ErrorText(secrets ...string) string {
	text := string(a.Body)
	for _, s := range secrets {
		if s != "" {
			text = strings.ReplaceAll(text, s, platform.Redacted)
		}
	}
	text, _, _ = strings.Cut(strings.TrimSpace(text), "\n")
	return strings.ToValidUTF8(text[:min(len(text), maxWords)], "")
}

// DecodeJSON reads what a server sent into a value. It counts first what is
// there: a megabyte of {} becomes a gigabyte of maps.
func DecodeJSON(text []byte, into any) error {
	elements, depth := 0, 0
	quoted := false
	for i := 0; i < len(text); i++ {
		switch b := text[i]; {
		case quoted && b == '\\':
			i++
		case b == '"':
			quoted = !quoted
		case quoted:
		case b == '{' || b == '[':
			elements++
			if depth++; depth > maxDepth {
				return fmt.Errorf("the response is nested deeper than %d", maxDepth)
			}
		case b == '}' || b == ']':
			depth--
		case b == ',':
			elements++
		}
		if elements > maxElements {
			return fmt.Errorf("the response holds more than %d values", maxElements)
		}
	}
	if err := json.Unmarshal(text, into); err != nil {
		return ErrNotJSON
	}
	return nil
}
