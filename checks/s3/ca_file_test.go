package s3

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

// Go's PEM parser finds no certificate after a byte order mark.
func TestCAFileIsDecoded(t *testing.T) {
	for _, content := range []string{"\ufeff-", "\xff\xfe-\x00"} {
		host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"ca.pem": content})}

		got, err := readCAFile(host, platform.Bucket{CAFile: "/ca.pem"})
		require.NoError(t, err)
		assert.Equal(t, "-", string(got))
	}
}
