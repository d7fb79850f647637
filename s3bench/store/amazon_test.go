package store_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/fakes3"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/s3bench/store"
)

// The names are those of https://docs.aws.amazon.com/general/latest/gr/s3.html. Every connection leads to a fake server.
func TestRequestsGoToTheNamedAmazonHost(t *testing.T) {
	const (
		regional  = "s3.eu-west-1.amazonaws.com"
		dualStack = "s3.dualstack.eu-west-1.amazonaws.com"
		private   = "bucket.vpce-1a2b3c4d-5e6f.s3.eu-west-1.vpce.amazonaws.com"
		global    = "s3.amazonaws.com"
	)
	hostsByEndpoint := map[string][]string{
		regional:  {regional},
		dualStack: {dualStack},
		private:   {private},
		global:    {global, regional},
	}

	for endpoint, want := range hostsByEndpoint {
		t.Run(endpoint, func(t *testing.T) {
			requestedHosts := make(chan string, 100)
			recordHost := func(_ http.ResponseWriter, r *http.Request) bool {
				requestedHosts <- r.Host
				return false
			}
			server, _ := startFakeS3(t, fakes3.Options{InProcess: true, Region: "eu-west-1", Intercept: recordHost})

			bucket, err := store.Open(store.Config{
				Endpoint:  "http://" + endpoint,
				Bucket:    fakes3.DefaultBucket,
				PathStyle: true,
				AccessKey: fakes3.DefaultAccessKey,
				SecretKey: fakes3.DefaultSecretKey,
				Dial:      server.Dial,
			})
			require.NoError(t, err)
			defer bucket.Close()

			require.NoError(t, bucket.VerifyAccess(t.Context()))
			require.NoError(t, bucket.Namespace(testRunID).PutWithChecksum(t.Context(), "checked", []byte("content"), true))

			var hosts []string
			for len(requestedHosts) > 0 {
				hosts = xslices.AppendMissing(hosts, <-requestedHosts)
			}
			require.Equal(t, want, hosts)
		})
	}
}
