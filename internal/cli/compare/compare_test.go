package compare

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/buildinfo"
	"carbonio-check/internal/cli/records"
	"carbonio-check/subjects"
)

func newTestEnv(t *testing.T) app.Env {
	t.Helper()
	suite, err := subjects.Assemble()
	require.NoError(t, err)
	return app.Env{Suite: suite, Version: buildinfo.Version("")}
}

func TestLoadFileExplainsInvalidContent(t *testing.T) {
	t.Chdir(t.TempDir())
	const report, bench = `"schema": "carbonio-check/report/v2"`, `"schema": "carbonio-check/s3bench/v1"`

	for content, want := range map[string]string{
		"{\n\u00a0 " + report + "}":            "file has a no-break space at line 2, column 1; to fix it, run: cp ",
		"\xff\xfe\x00\x00{\x00\x00\x00":        "file has a NUL byte at line 1, column 1; save the file in UTF-8",
		"{\x00}\x00":                           "file has a NUL byte at line 1, column 2; save the file in UTF-8",
		"{" + bench + "}\n{":                   "file: unexpected data follows the benchmark",
		"\x1f\x8b\x08\x00":                     "file: the file is compressed",
		"{\n" + report + ",\n\"a\": \"“b”\",}": "file:3: not a JSON report",
		"{" + bench + `, "took_seconds": "1"}`: "file: the file was truncated or modified after it was written: took_seconds has a value",
		"{" + bench + `, "config": 1}`:         "written: a field has a value of the wrong type",
		"{" + bench + "}\n{" + bench + "}\n":   "file contains more than one benchmark",
	} {
		require.NoError(t, os.WriteFile("file", []byte(content), 0o600))
		_, err := loadComparedFile(newTestEnv(t), "file", records.ReadOptions{})
		assert.ErrorContains(t, err, want, "%q", content)
	}
}

// A check that an earlier release did not have is attributed to that release, and not reported as a lost result.
func TestChecksMissingFromTheFirstRelease(t *testing.T) {
	loaded, err := loadComparedFile(newTestEnv(t), "../../../runner/testdata/released-v1.json", records.ReadOptions{})
	require.NoError(t, err)

	for _, finding := range loaded.report.Findings {
		assert.NotContains(t, finding.Message, "returned no result", finding.Check)
	}
}
