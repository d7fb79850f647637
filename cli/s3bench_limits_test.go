package cli

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/fakes3"
	"carbonio-check/fixtures/need"
)

func TestBenchmarkAtAnEndpointTakesOnlyTheSystemsLimits(t *testing.T) {
	need.Root(t)
	server, err := fakes3.Start(fakes3.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { server.Close() })

	t.Setenv("AWS_ACCESS_KEY_ID", fakes3.DefaultAccessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", fakes3.DefaultSecretKey)
	measure := func(flags ...string) string {
		return runInProcess(t, append([]string{
			"s3bench", "--endpoint", server.URL(), "--bucket", fakes3.DefaultBucket,
			"--sizes", "1000", "--threads", "2", "--objects", "10", "-o", "json",
		}, flags...)...)
	}

	useSystemConfig(t, `policy: {s3_throughput_mb: 500}
s3: [{endpoint: "http://s3.invalid", bucket: `+fakes3.DefaultBucket+`, access_key: {file: missing}, secret_key: {file: missing}}]`)
	assert.Contains(t, measure(), "at least 500 MB/s")
	assert.Contains(t, measure("--no-config"), "at least 100 MB/s")
}
