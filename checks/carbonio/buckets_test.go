package carbonio

import (
	"context"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
)

func TestBucketCommandOfTheReleaseRunsFirst(t *testing.T) {
	const older, newer = "listBuckets", "s3Connector"

	for _, test := range []struct {
		version, working string
		wantRuns         []string
		wantAnswer       string
	}{
		{version: "26.6.1", working: older, wantRuns: []string{older}, wantAnswer: older},
		{version: "26.6.1", working: newer, wantRuns: []string{older, newer}, wantAnswer: newer},
		{version: "26.6.1", wantRuns: []string{older, newer}, wantAnswer: older},
		{version: "26.9.0", working: newer, wantRuns: []string{newer}, wantAnswer: newer},
		{version: "26.12.0", working: older, wantRuns: []string{newer, older}, wantAnswer: older},
		{version: "26.9.0", wantRuns: []string{newer, older}, wantAnswer: newer},
		{version: "", working: newer, wantRuns: []string{older, newer}, wantAnswer: newer},
	} {
		var runs []string
		host := checks.Host{
			Files: checkstest.FakeFiles(map[string]string{versionPath[1:]: test.version + "\n"}),
			Zextras: func(_ context.Context, _ string, args ...string) (string, error) {
				runs = append(runs, args[2])
				if slices.Contains(args, test.working) {
					return carbonio.Output("carbonio/connectors"), nil
				}
				return "Unknown command", nil
			},
		}

		answer, fromConnectors, err := QueryBuckets(t.Context(), host)
		require.NoError(t, err)
		assert.Equal(t, test.wantRuns, runs, "%+v", test)
		assert.Contains(t, answer.args, test.wantAnswer, "%+v", test)
		assert.Equal(t, test.wantAnswer == newer, fromConnectors, "%+v", test)
	}
}
