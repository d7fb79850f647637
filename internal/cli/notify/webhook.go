package notify

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"syscall"

	"carbonio-check/platform"
)

// Webhook is the setting notify.webhook.
type Webhook struct {
	// URL is a secret, because whoever knows it can post messages.
	URL platform.SecretRef `yaml:"url"`
}

// Validate returns an error unless the URL is in a file.
func (w Webhook) Validate() error { return validateSecretFile("url", w.URL) }

// Channels returns the webhook's channel, or none if no webhook is configured.
func (w Webhook) Channels(readSecret SecretReader) []Channel {
	if w == (Webhook{}) {
		return nil
	}

	deliver := func(ctx context.Context, message Message) error { return w.post(ctx, readSecret, message) }
	return []Channel{{Name: "the webhook", ID: "webhook", deliver: deliver}}
}

// post sends the message without its details, in the form of Slack's and Mattermost's incoming webhooks.
func (w Webhook) post(ctx context.Context, readSecret SecretReader, message Message) error {
	secretURL, err := readSecret(w.URL)
	if err != nil {
		return err
	}
	body, err := json.Marshal(map[string]string{"text": message.subject + "\n" + message.summary})
	if err != nil {
		return err
	}

	request, err := http.NewRequestWithContext(ctx, http.MethodPost, secretURL, bytes.NewReader(body))
	if err != nil || request.URL.Scheme != "https" || request.URL.Hostname() == "" {
		return fmt.Errorf("the first line of %s must be a URL that starts with https://", w.URL)
	}
	request.Header.Set("Content-Type", "application/json")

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
		return explainWithoutURL(err)
	}
	defer response.Body.Close()

	switch status := response.StatusCode; status / 100 {
	case 2:
		return nil
	case 3:
		return fmt.Errorf("the server redirects (HTTP %d); put the final URL into %s", status, w.URL)
	default:
		return fmt.Errorf("the server returned HTTP %d %s", status, http.StatusText(status))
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
