package notify

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"syscall"
	"time"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

var errNotPrivate = errors.New("http:// is allowed only for a loopback or private address; use https://")

// newTransport returns a transport that reaches any server, through the proxy in the environment.
func newTransport() *http.Transport {
	return &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true, MaxResponseHeaderBytes: maxReplyBytes}
}

// newPrivateTransport returns a transport that connects only to loopback and private addresses. It tests the address
// that is dialled, because a name may resolve to another one each time. It uses no proxy, which could forward the request
// to any address.
func newPrivateTransport() *http.Transport {
	dialer := net.Dialer{Control: func(_, address string, _ syscall.RawConn) error { return verifyPrivate(address) }}

	transport := newTransport()
	transport.Proxy = nil
	transport.DialContext = dialer.DialContext
	return transport
}

// verifyPrivate returns an error unless the address, which has a port, is loopback or private.
func verifyPrivate(address string) error {
	parsed, err := netip.ParseAddrPort(address)
	if err != nil || !parsed.Addr().IsLoopback() && !parsed.Addr().IsPrivate() {
		return errNotPrivate
	}
	return nil
}

// newSecretRequest returns a request to the URL that was read from source. The error has no part of the URL.
func newSecretRequest(ctx context.Context, method, secretURL string, source platform.SecretRef, body io.Reader) (*http.Request, error) {
	request, err := http.NewRequestWithContext(ctx, method, secretURL, body)
	if err != nil || request.URL.Scheme != "https" && request.URL.Scheme != "http" || request.URL.Hostname() == "" {
		return nil, fmt.Errorf("the first line of %s must be a URL that starts with https:// or http://", source)
	}
	return request, nil
}

// requestSecretURL makes a request to the URL from the given file, and follows no redirect. It returns the start of the
// reply. Neither that nor the error has any part of the URL.
func requestSecretURL(transport *http.Transport, request *http.Request, source platform.SecretRef) (string, error) {
	client := http.Client{
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport:     transport,
	}
	response, err := client.Do(request)
	if err != nil {
		return "", markTemporaryIf(isConnectionProblem(err), explainWithoutURL(err, request.URL.Scheme))
	}
	defer response.Body.Close()

	switch status := response.StatusCode; status / 100 {
	case 2:
		return readStartOfReply(response.Body, request.URL), nil
	case 3:
		return "", fmt.Errorf("the server redirects (HTTP %d); put the final URL into %s", status, source)
	default:
		isTemporary := status >= http.StatusInternalServerError || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout
		return "", markTemporaryIf(isTemporary, fmt.Errorf("the server returned HTTP %d %s", status, http.StatusText(status)))
	}
}

// secretWordPattern matches the words of a URL that could give it away.
var secretWordPattern = lazyregexp.New(`[\pL\d]{3,}`)

// readStartOfReply returns the first words of a reply, without those of the URL, which a server may repeat.
func readStartOfReply(body io.ReadCloser, secretURL *url.URL) string {
	const maxBytes, maxCharacters = 4096, 60

	// The request has succeeded, so a body that stalls must not hold up the run.
	defer time.AfterFunc(time.Second, func() { body.Close() }).Stop()
	start, err := io.ReadAll(io.LimitReader(body, maxBytes))
	if err != nil {
		return ""
	}

	secrets := secretWordPattern.FindAllString(strings.ToLower(secretURL.String()+" "+secretURL.Path), -1)
	words := strings.Fields(string(start))
	for i, word := range words {
		if slices.ContainsFunc(secrets, func(secret string) bool { return strings.Contains(strings.ToLower(word), secret) }) {
			words[i] = "***"
		}
	}
	return fmt.Sprintf("%.*s", maxCharacters, strings.Join(words, " "))
}

// explainWithoutURL returns the kind of a request's error. The original names the URL or its host, which for some
// services is the secret part, and may quote a reply that repeats them.
func explainWithoutURL(err error, scheme string) error {
	if errors.Is(err, errNotPrivate) {
		return errNotPrivate
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return errors.New("the server's name cannot be resolved")
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return errors.New("the server's certificate is expired, is for another name, or has an untrusted issuer")
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno
	}
	return fmt.Errorf("the server or the proxy sent no valid %s response", strings.ToUpper(scheme))
}
