package s3host_test

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/internal/probe/s3host"
	"carbonio-check/platform"
)

func TestWithWorkingStyle(t *testing.T) {
	const endpoint = "https://s3.example.com:9000"
	onlyEndpoint := []string{"s3.example.com", "192.0.2.7", "localhost"}

	tests := map[string]struct {
		bucket      platform.Bucket
		known       []string
		wantsChange bool
	}{
		"only the endpoint resolves": {platform.Bucket{Endpoint: endpoint, IsFromFlags: true}, onlyEndpoint, true},
		"both resolve": {
			platform.Bucket{Endpoint: endpoint, IsFromFlags: true}, []string{"s3.example.com", "mail.s3.example.com"}, false,
		},
		"neither resolves":        {platform.Bucket{Endpoint: endpoint, IsFromFlags: true}, nil, false},
		"configured":              {platform.Bucket{Endpoint: endpoint}, onlyEndpoint, false},
		"path style is asked for": {platform.Bucket{Endpoint: endpoint, PathStyle: true, IsFromFlags: true}, onlyEndpoint, false},
		"an address":              {platform.Bucket{Endpoint: "http://192.0.2.7", IsFromFlags: true}, onlyEndpoint, false},
		"localhost":               {platform.Bucket{Endpoint: "http://localhost:9000", IsFromFlags: true}, onlyEndpoint, false},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			lookup := func(_ context.Context, name string) ([]netip.Addr, error) {
				if !slices.Contains(test.known, name) {
					return nil, &net.DNSError{Err: "no such host", Name: name, IsNotFound: true}
				}
				return []netip.Addr{netip.MustParseAddr("192.0.2.7")}, nil
			}

			test.bucket.Bucket = "mail"
			bucket := s3host.WithWorkingStyle(t.Context(), lookup, test.bucket)

			if !test.wantsChange {
				assert.Equal(t, test.bucket, bucket)
				assert.Empty(t, s3host.ExplainStyle(bucket))
				return
			}
			assert.True(t, bucket.PathStyle)
			assert.Regexp(t, `mail.s3.example.com does not resolve; Carbonio will need path style`, s3host.ExplainStyle(bucket))
		})
	}
}
