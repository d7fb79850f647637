package certificate

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/need"
)

// OpenSSL accepts RSA-PSS with any salt length, and crypto/x509 only with that of the hash.
func TestSignatureThatOnlyOpenSSLVerifiesIsUnknown(t *testing.T) {
	need.Tool(t, "openssl")

	script := exec.CommandContext(t.Context(), "sh", "-ec", `
		openssl req -x509 -newkey rsa:2048 -nodes -keyout ca.key -subj /CN=Root -days 365 -out chain
		openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -subj /CN=mail.example.com -out request
		openssl x509 -req -in request -CA chain -CAkey ca.key -CAcreateserial -days 365 -out crt \
			-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:max
		openssl verify -CAfile chain crt`)
	script.Dir = t.TempDir()
	output, err := script.CombinedOutput()
	require.NoError(t, err, string(output))

	read := func(name string) string {
		content, err := os.ReadFile(filepath.Join(script.Dir, name))
		require.NoError(t, err)
		return string(content)
	}
	findings := judgeBeforeInstall(t, fileSet{crt: read("crt"), key: read("key"), chain: read("chain")})
	assert.Contains(t, checkstest.RenderFindings(findings), "unknown certificate.chain")
}
