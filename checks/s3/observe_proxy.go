package s3

import (
	"context"
	"net"
	"net/url"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// acceptsSignatureWithoutPort reports whether the server accepts a request that is signed for "host" instead of
// "host:port". The request still goes to the configured port.
//
// This test detects an nginx proxy that forwards $host, and so drops the port from the Host header.
// Behind such a proxy the normal signature is rejected, which looks like a wrong secret key.
func acceptsSignatureWithoutPort(ctx context.Context, host checks.Host, bucket platform.Bucket) bool {
	endpoint, err := url.Parse(bucket.Endpoint)
	if err != nil || endpoint.Port() == "" {
		return false
	}

	host.Network = fixedAddressNetwork{Network: host.Network, address: bucketAddress(bucket)}
	bucket.Endpoint = endpoint.Scheme + "://" + strings.TrimSuffix(endpoint.Host, ":"+endpoint.Port())
	client, err := OpenBucket(host, bucket)
	if err != nil {
		return false
	}
	defer client.Close()

	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	return newStepOutcome(stepList, client.VerifyAccess(ctx)).provesSignatureAccepted()
}

// A fixedAddressNetwork opens every connection to the same address.
type fixedAddressNetwork struct {
	checks.Network
	address string
}

// Dial connects to the fixed address, regardless of the requested one.
func (n fixedAddressNetwork) Dial(ctx context.Context, network, _ string) (net.Conn, error) {
	return n.Network.Dial(ctx, network, n.address)
}
