package cli

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/fakes3"
)

func TestBenchmarkMentionsIgnoredLimits(t *testing.T) {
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

	useSystemConfig(t, "use_by_default: true\npolicy: {s3_throughput_mb: 500}\n")
	result := measure()
	assert.Contains(t, result, "to use them, add -c "+systemConfigPath)
	assert.Contains(t, result, "at least 100 MB/s")

	result = measure("-c", systemConfigPath)
	assert.NotContains(t, result, "were not used")
	assert.Contains(t, result, "at least 500 MB/s")

	useSystemConfig(t, "use_by_default: true\nscenario: ha\n")
	assert.NotContains(t, measure(), filepath.Base(systemConfigPath))
}
