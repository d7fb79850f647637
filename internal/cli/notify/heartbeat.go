package notify

import (
	"cmp"
	"context"
	"net/http"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// Heartbeat is the setting notify.heartbeat. Its URLs are secrets, because whoever knows one can hide a dead server.
type Heartbeat struct {
	URL        platform.SecretRef `yaml:"url"`
	FleetURL   platform.SecretRef `yaml:"fleet_url"`
	OutagesURL platform.SecretRef `yaml:"outages_url"`
}

// A Timer is a kind of scheduled run. Each has its own heartbeat, so that one cannot hide that another has stopped.
type Timer int

// The timers. notices.json stores their numbers, so those must stay.
const (
	NodeTimer    Timer = 0
	FleetTimer   Timer = 1
	OutagesTimer Timer = 2
)

// A keyedURL is a URL with its key in the setting.
type keyedURL struct {
	key string
	ref platform.SecretRef
}

// givenURLs returns the URLs that are set.
func (h Heartbeat) givenURLs() []keyedURL {
	all := []keyedURL{{"url", h.URL}, {"fleet_url", h.FleetURL}, {"outages_url", h.OutagesURL}}
	return xslices.Filter(all, func(url keyedURL) bool { return url.ref != platform.SecretRef{} })
}

// Validate returns an error unless there is a URL, and each is in a file.
func (h Heartbeat) Validate() error {
	if h == (Heartbeat{}) {
		return validateSecretFile("url", h.URL)
	}
	return cmp.Or(xslices.Map(h.givenURLs(), func(url keyedURL) error { return validateSecretFile(url.key, url.ref) })...)
}

// Channels returns a channel for each URL. They ignore the message.
func (h Heartbeat) Channels(readSecret SecretReader) []Channel {
	return xslices.Map(h.givenURLs(), func(url keyedURL) Channel {
		reply := new(string)
		deliver := func(ctx context.Context, _ Message) (err error) {
			*reply, err = ping(ctx, readSecret, url.ref)
			return err
		}
		return Channel{Name: "the heartbeat's " + url.key, ID: url.key, deliver: deliver, reply: reply}
	})
}

// Of returns the setting with only the timer's URL. A control node usually has no timer but that of the fleet, so "url"
// serves for that too.
func (h Heartbeat) Of(timer Timer) Heartbeat {
	switch {
	case timer == OutagesTimer:
		return Heartbeat{OutagesURL: h.OutagesURL}
	case timer == FleetTimer && h.FleetURL != platform.SecretRef{}:
		return Heartbeat{FleetURL: h.FleetURL}
	}
	return Heartbeat{URL: h.URL}
}

// ping requests the URL with GET, which both healthchecks.io and Uptime Kuma accept. Plain HTTP is allowed, because such a
// monitor often runs in the own network without a certificate, and the request has no content.
func ping(ctx context.Context, readSecret SecretReader, source platform.SecretRef) (reply string, err error) {
	secretURL, err := readSecret(source)
	if err != nil {
		return "", err
	}

	request, err := newSecretRequest(ctx, http.MethodGet, secretURL, source, http.NoBody)
	if err != nil {
		return "", err
	}
	return requestSecretURL(newTransport(), request, source)
}
