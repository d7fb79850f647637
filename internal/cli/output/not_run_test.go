package output

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/report"
)

func isNoInput(string) bool { return false }

func TestEveryReportFormatCanSayThatTheRunFailed(t *testing.T) {
	for _, name := range FormatNames(ReportFormats()) {
		assert.NotNil(t, notRunFormats[name].write, name)
	}
}

func TestStoredReportsAreReplaced(t *testing.T) {
	for _, test := range []struct{ format, pattern string }{
		{"tty", "report/testdata/*.?0.txt"},
		{"tty", "report/testdata/*.verbose.txt"},
		{"tty", "s3bench/testdata/*.txt"},
		{"json", "report/testdata/*.json"},
		{"json", "fixtures/released/testdata/*/s3bench-*.json"},
		{"junit", "report/testdata/*.xml"},
		{"markdown", "report/testdata/*.md"},
		{"github", "report/testdata/*.github.txt"},
		{"nagios", "report/testdata/*.nagios.txt"},
		{"checkmk", "report/testdata/*.checkmk.txt"},
		{"prometheus", "report/testdata/*.prom"},
		{"bundle", "fixtures/released/testdata/0.9.0/bundle-*.tar.gz"},
	} {
		files, _ := filepath.Glob(filepath.Join("../../..", test.pattern))
		require.NotEmpty(t, files, test.pattern)

		for _, file := range files {
			earlier, err := os.ReadFile(file)
			require.NoError(t, err)
			path := filepath.Join(t.TempDir(), "report")
			require.NoError(t, os.WriteFile(path, earlier, 0o600))

			require.NoError(t, Watch(test.format, path).ReplaceWith(report.NotRun{}, isNoInput))

			now, _ := os.ReadFile(path) // A bundle is gone.
			assert.Less(t, len(now), 2000, file)
			assert.NotEqual(t, string(earlier[:min(len(earlier), 2000)]), string(now), file)
		}
	}
}

func TestTheReportOfAnotherRunStays(t *testing.T) {
	const newer = `{"schema": "carbonio-check/report/v2"}`

	for name, hadFile := range map[string]bool{"replaced": true, "created": false} {
		path := filepath.Join(t.TempDir(), "report.json")
		if hadFile {
			require.NoError(t, os.WriteFile(path, []byte(newer), 0o600))
		}

		file := Watch("json", path)
		require.NoError(t, os.WriteFile(path+".new", []byte(newer), 0o600))
		require.NoError(t, os.Rename(path+".new", path))
		require.NoError(t, file.ReplaceWith(report.NotRun{}, isNoInput))

		content, err := os.ReadFile(path)
		require.NoError(t, err)
		assert.Equal(t, newer, string(content), name)
	}
}

func TestAnotherUsersLinkDoesNotLeadToRootsReport(t *testing.T) {
	const earlier = `{"schema": "carbonio-check/report/v2"}`
	link := filepath.Join(simulateSudo(t), "link.json")

	// The user can read the report, but not replace it.
	dir := t.TempDir()
	require.NoError(t, os.Chmod(filepath.Dir(dir), 0o755))
	require.NoError(t, os.Chmod(dir, 0o755))
	target := filepath.Join(dir, "report.json")
	require.NoError(t, os.WriteFile(target, []byte(earlier), 0o644))
	require.NoError(t, os.Symlink(target, link))
	require.NoError(t, os.Lchown(link, sudoCaller.uid, sudoCaller.gid))

	err := Watch("json", link).ReplaceWith(report.NotRun{}, isNoInput)
	require.ErrorContains(t, err, "still holds the report of an earlier run")

	content, err := os.ReadFile(target)
	require.NoError(t, err)
	assert.Equal(t, earlier, string(content))
}
