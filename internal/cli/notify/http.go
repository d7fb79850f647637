package notify

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"syscall"

	"carbonio-check/platform"
)

// requestSecretURL makes a request to the URL from the given file, and follows no redirect. The error has no part of the URL.
func requestSecretURL(request *http.Request, source platform.SecretRef) error {
	client := http.Client{
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{
			Proxy:                  http.ProxyFromEnvironment,
			DisableKeepAlives:      true,
			MaxResponseHeaderBytes: maxReplyBytes,
		},
	}
	response, err := client.Do(request)
	if err != nil {
		return markTemporaryIf(isConnectionProblem(err), explainWithoutURL(err))
	}
	defer response.Body.Close()

	switch status := response.StatusCode; status / 100 {
	case 2:
		return nil
	case 3:
		return fmt.Errorf("the server redirects (HTTP %d); put the final URL into %s", status, source)
	default:
		isTemporary := status >= http.StatusInternalServerError || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout
		return markTemporaryIf(isTemporary, fmt.Errorf("the server returned HTTP %d %s", status, http.StatusText(status)))
	}
}

// explainWithoutURL returns the kind of a request's error. The original names the URL or its host, which for some
// services is the secret part, and may quote a reply that repeats them.
func explainWithoutURL(err error) error {
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return errors.New("the server's name cannot be resolved")
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return errors.New("the server's certificate is expired, is for another name, or has an untrusted issuer")
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno
	}
	return errors.New("the server or the proxy sent no valid HTTPS response")
}
