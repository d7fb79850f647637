package s3

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/carbonio"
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

		output := runCarbonioConnectionTest(t.Context(), host, sampleUUID, false, secrets).Output

		assert.NotContains(t, strings.TrimLeft(output, "."), "hunt", name)
	}
}

func TestConnectionPassesIfASecretEndsLikeTheOutputBegins(t *testing.T) {
	host := fakeCarbonioHost(map[string]string{"carbonio core testS3Connection " + sampleUUID: "connection ok\n"}, nil)

	assert.True(t, runCarbonioConnectionTest(t.Context(), host, sampleUUID, false, []string{"minio-conn"}).OK)
}

func TestConnectorsReplaceBuckets(t *testing.T) {
	host := fakeCarbonioHost(map[string]string{
		"carbonio --json core listBuckets all":               "Unknown command",
		"carbonio --json powerstore s3Connector list":        carbonio.Output("carbonio/connectors"),
		"carbonio powerstore s3Connector test " + sampleUUID: carbonio.Output("carbonio/connection-ok"),
		"carbonio --json powerstore getAllVolumes":           carbonio.Output("carbonio/volumes"),
	}, nil)

	data, err := observeCarbonio(t.Context(), host, checks.Target[checks.NoParams]{})
	require.NoError(t, err)
	require.Len(t, data.Buckets, 1)
	assert.True(t, data.Buckets[0].Test.OK)
	assert.Len(t, data.Primaries, 1)
}

func TestOnlyAnErrorMessageFailsTheConnection(t *testing.T) {
	const command = "carbonio core testS3Connection " + sampleUUID

	for _, test := range []struct {
		output      string
		exit        *checks.ExitError
		wantUnknown bool
	}{
		{output: carbonio.Output("carbonio/connection-failed")},
		{output: "no", exit: &checks.ExitError{Code: 1}},
		{output: "Test passed", wantUnknown: true},
		{output: "Unknown command", exit: &checks.ExitError{Code: 1}, wantUnknown: true},
	} {
		host := fakeCarbonioHost(map[string]string{command: test.output}, map[string]*checks.ExitError{command: test.exit})

		result := runCarbonioConnectionTest(t.Context(), host, sampleUUID, false, nil)
		assert.False(t, result.OK, test.output)
		assert.Equal(t, test.wantUnknown, result.Sample != "", test.output)
	}
}
