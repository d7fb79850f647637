package notify

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"

	"carbonio-check/platform"
)

const webhookID = "webhook"

// Webhook is the setting notify.webhook.
type Webhook struct {
	// URL is a secret, because whoever knows it can post messages.
	URL platform.SecretRef `yaml:"url" json:"url"`
}

// Validate returns an error unless the URL is in a file.
func (w Webhook) Validate() error { return validateSecretFile("url", w.URL) }

// Channels returns the webhook's channel, or none if no webhook is configured.
func (w Webhook) Channels(readSecret SecretReader) []Channel {
	if w == (Webhook{}) {
		return nil
	}

	deliver := func(ctx context.Context, message Message) error { return w.post(ctx, readSecret, message) }
	return []Channel{{Name: "the webhook", ID: webhookID, deliver: deliver}}
}

// post sends the message without its body, in the form of Slack's and Mattermost's incoming webhooks.
func (w Webhook) post(ctx context.Context, readSecret SecretReader, message Message) error {
	secretURL, err := readSecret(w.URL)
	if err != nil {
		return err
	}
	body, err := json.Marshal(map[string]string{"text": joinLines(message.Subject(), message.summary)})
	if err != nil {
		return err
	}

	request, err := newSecretRequest(ctx, http.MethodPost, secretURL, w.URL, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")

	transport := newTransport()
	if request.URL.Scheme == "http" { // The URL and the message must not cross the Internet in clear.
		transport = newPrivateTransport()
	}
	_, err = requestSecretURL(transport, request, w.URL)
	return err
}
