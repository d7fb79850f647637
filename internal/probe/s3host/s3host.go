// Package s3host names the host that receives the requests for an S3 bucket, and finds out whether it needs path style.
package s3host

import (
	"errors"
	"net/netip"
)

// ErrIgnored means that a server has not taken the bucket's name from the hostname, and so needs path style.
var ErrIgnored = errors.New("the server listed its buckets instead of the bucket's objects")

// Of returns the bucket's own hostname under the endpoint's, or the endpoint's itself in path style.
// An IP address or localhost always gets path style, because a bucket name cannot be prepended to it.
func Of(endpointHost, bucket string, pathStyle bool) string {
	_, err := netip.ParseAddr(endpointHost)
	isIPAddress := err == nil

	if pathStyle || isIPAddress || endpointHost == "localhost" {
		return endpointHost
	}
	return bucket + "." + endpointHost
}
