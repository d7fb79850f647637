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
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

const (
	// maxHeaderSize limits the header of a response, in bytes.
	maxHeaderSize = 64 << 10
	// maxJSONValues limits the number of values in a response. A decoded value takes far more memory than its text.
	maxJSONValues = 200_000
	// maxJSONDepth limits the nesting of arrays and objects in a response.
	maxJSONDepth = 64
	// maxErrorTextSize limits how many bytes of a server's error message are kept.
	maxErrorTextSize = 200
)

// An HTTPClient queries an untrusted server. It follows no redirects, uses no proxy, and limits the size of responses.
//
// It speaks only HTTP/1.1, like Patroni and the Consul agent: net/http turns HTTP/2 off for a custom dialer.
type HTTPClient struct {
	// Max is the size limit of a response body, in bytes.
	Max  int64
	http *http.Client
}

// NewHTTPClient returns a client that connects through the given network.
// The timeout applies to each request; if it is zero, only the request's context does.
func NewHTTPClient(network checks.Network, maxBody int64, timeout time.Duration) *HTTPClient {
	return &HTTPClient{
		Max: maxBody,
		http: &http.Client{
			Transport: &http.Transport{
				DialContext:            network.Dial,
				DisableCompression:     true,
				MaxResponseHeaderBytes: maxHeaderSize,
			},
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
			Timeout:       timeout,
		},
	}
}

// Close closes the client's idle connections.
func (c *HTTPClient) Close() { c.http.CloseIdleConnections() }

// An HTTPResponse is a response whose body has been read completely.
type HTTPResponse struct {
	Status int
	Header http.Header
	Body   []byte
}

// Get sends one GET request. The header may be nil. An error does not repeat the URL.
func (c *HTTPClient) Get(ctx context.Context, url string, header http.Header) (HTTPResponse, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return HTTPResponse{}, err
	}
	if header != nil {
		request.Header = header
	}

	response, err := c.http.Do(request)
	if err != nil {
		return HTTPResponse{}, unwrapRequestError(err)
	}
	defer response.Body.Close()

	body, err := io.ReadAll(io.LimitReader(response.Body, c.Max+1))
	switch {
	case err != nil:
		return HTTPResponse{}, fmt.Errorf("the response is incomplete: %w", withoutQuotedResponse(err))
	case int64(len(body)) > c.Max:
		return HTTPResponse{}, fmt.Errorf("the response is larger than %d bytes", c.Max)
	}
	return HTTPResponse{Status: response.StatusCode, Header: response.Header, Body: body}, nil
}

// unwrapRequestError returns the cause of a failed request, without the method and URL that *url.Error adds.
func unwrapRequestError(err error) error {
	if cause := errors.Unwrap(err); cause != nil {
		err = cause
	}

	// net/http does not export the error for a server that hung up before the request was written.
	if err.Error() == "http: server closed idle connection" {
		return io.EOF
	}
	return withoutQuotedResponse(err)
}

// malformedResponsePattern matches the start of net/http's errors that go on to quote the response.
var malformedResponsePattern = lazyregexp.New(
	`malformed (?:HTTP (?:response|status code|version)|MIME header)|(?:bad|multiple|invalid empty) Content-Length|` +
		`(?:unsupported|too many) transfer encodings?|bad trailer key`)

// withoutQuotedResponse returns err without the server's words, in which the server may have repeated a credential.
func withoutQuotedResponse(err error) error {
	if problem := malformedResponsePattern.FindString(err.Error()); problem != "" {
		return errors.New(problem)
	}
	return err
}

// ErrorText returns the start of the first line of the body, with the given secrets redacted.
func (r HTTPResponse) ErrorText(secrets ...string) string {
	text := string(r.Body)
	for _, secret := range secrets {
		if secret != "" {
			text = strings.ReplaceAll(text, secret, platform.RedactionMarker)
		}
	}

	firstLine, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	return truncateUTF8(firstLine, maxErrorTextSize)
}

// ErrNotJSON is returned for a response that cannot be decoded into the expected type.
var ErrNotJSON = errors.New("it is not the expected JSON")

// DecodeJSON decodes the body, within the limits of the function [DecodeJSON].
func (r HTTPResponse) DecodeJSON(into any) error { return DecodeJSON(r.Body, into) }

// DecodeJSON decodes JSON from an untrusted server. It first limits the number of values and their nesting,
// because a megabyte of "{}" would decode into a gigabyte of maps.
func DecodeJSON(text []byte, into any) error {
	if err := checkJSONLimits(text); err != nil {
		return err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return ErrNotJSON
	}
	return nil
}

func checkJSONLimits(text []byte) error {
	var values, depth int
	inString := false
	for i := 0; i < len(text); i++ {
		switch char := text[i]; {
		case inString && char == '\\':
			i++ // skip the escaped character
		case char == '"':
			inString = !inString
		case inString:
		case char == '{' || char == '[':
			values++
			depth++
		case char == '}' || char == ']':
			depth--
		case char == ',':
			values++
		}

		if depth > maxJSONDepth {
			return fmt.Errorf("the response is nested deeper than %d levels", maxJSONDepth)
		}
		if values > maxJSONValues {
			return fmt.Errorf("the response contains more than %d values", maxJSONValues)
		}
	}
	return nil
}

// truncateUTF8 returns at most the first maxSize bytes of text, without any invalid UTF-8.
func truncateUTF8(text string, maxSize int) string {
	return strings.ToValidUTF8(text[:min(len(text), maxSize)], "")
}
