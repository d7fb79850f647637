package s3

import (
	"context"
	"net"
	"net/url"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// acceptedWithoutPort makes the first request once more, to the same port, but signed for the host
// without it. That is the Host that nginx hands on as $host, and it tells such a proxy from a wrong key.
func acceptedWithoutPort(ctx context.Context, host checks.Host, b platform.Bucket) bool {
	u, err := url.Parse(b.Endpoint)
	if err != nil || u.Port() == "" {
		return false
	}
	host.Network = pinned{host.Network, addressOf(b)}
	b.Endpoint = u.Scheme + "://" + strings.TrimSuffix(u.Host, ":"+u.Port())
	opened, err := Open(host, b)
	if err != nil {
		return false
	}
	defer opened.Close()
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	return outcome(stepList, opened.Exists(ctx)).proves()
}

// pinned is a network on which every connection goes to one address.
type pinned struct {
	checks.Network
	address string
}

// Dial connects to that address.
func (p pinned) Dial(ctx context.Context, network, _ string) (net.Conn, error) {
	return p.Network.Dial(ctx, network, p.address)
}
