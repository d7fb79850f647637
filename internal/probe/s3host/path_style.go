package s3host

import (
	"context"
	"net/netip"
	"net/url"
	"time"

	"carbonio-check/platform"
)

// lookupTimeout limits each lookup before the first request. It allows for a name server that misses one query.
const lookupTimeout = 5 * time.Second

// A LookupFunc returns the addresses of a hostname.
type LookupFunc func(ctx context.Context, name string) ([]netip.Addr, error)

func (lookup LookupFunc) resolves(ctx context.Context, name string) bool {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()

	_, err := lookup(ctx, name)
	return err == nil
}

// WithWorkingStyle returns the bucket in path style if the endpoint's hostname resolves and the bucket's own does not,
// as is usual for self-hosted storage. A configured bucket keeps its style, because it describes what Carbonio uses.
func WithWorkingStyle(ctx context.Context, lookup LookupFunc, bucket platform.Bucket) platform.Bucket {
	endpoint, err := url.Parse(bucket.Endpoint)
	if err != nil || !bucket.IsFromFlags {
		return bucket
	}

	ownHostname := Of(endpoint.Hostname(), bucket.Bucket, bucket.PathStyle)
	if ownHostname != endpoint.Hostname() && lookup.resolves(ctx, endpoint.Hostname()) && !lookup.resolves(ctx, ownHostname) {
		bucket.PathStyle = true
		bucket.LacksOwnHostname = true
	}
	return bucket
}

// ExplainStyle returns what the user must know if [WithWorkingStyle] has changed the bucket's style, and "" otherwise.
func ExplainStyle(bucket platform.Bucket) string {
	endpoint, err := url.Parse(bucket.Endpoint)
	if err != nil || !bucket.LacksOwnHostname {
		return ""
	}

	ownHostname := Of(endpoint.Hostname(), bucket.Bucket, false)
	return "path style was used because " + ownHostname + " does not resolve; Carbonio will need path style too"
}
