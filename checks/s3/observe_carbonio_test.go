package s3

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

func TestConnectionOutputKeepsNoPartOfASecret(t *testing.T) {
	const command = "carbonio core testS3Connection " + sampleUUID
	secrets := []string{"AKID", "AKIDhunter2hunter2"}
	padding := strings.Repeat(".", maxOutputBytes-20)

	for name, test := range map[string]struct{ stdout, stderr string }{
		"the size limit falls within a key":    {stdout: padding + " refused: AKIDhunter2hunter2"},
		"the size limit falls within a login":  {stdout: padding + " http://me:hunter3hunter3@proxy/"},
		"standard error ends within a key":     {stderr: "refused: AKIDhunter2h"},
		"standard error begins within a key":   {stderr: "r2hunter2 was refused"},
		"one key is the start of a longer one": {stdout: "refused: AKIDhunter2hunter2"},
	} {
		host := fakeCarbonioHost(
			map[string]string{command: test.stdout},
			map[string]*checks.ExitError{command: {Code: 1, Stderr: test.stderr}},
		)

		output := runCarbonioConnectionTest(t.Context(), host, sampleUUID, secrets).Output

		assert.NotContains(t, strings.TrimLeft(output, "."), "hunt", name)
	}
}

func TestConnectionPassesIfASecretEndsLikeTheOutputBegins(t *testing.T) {
	host := fakeCarbonioHost(map[string]string{"carbonio core testS3Connection " + sampleUUID: "connection ok\n"}, nil)

	assert.True(t, runCarbonioConnectionTest(t.Context(), host, sampleUUID, []string{"minio-conn"}).OK)
}
