package output

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/report"
)

// Root must not follow a link that another user has made in a directory like /tmp.
func TestForeignLink(t *testing.T) {
	checkstest.SkipUnlessRoot(t)
	dir := filepath.Join(t.TempDir(), "tmp")
	require.NoError(t, os.Mkdir(dir, 0o700))
	require.NoError(t, os.Chmod(dir, 0o777|os.ModeSticky))

	link := filepath.Join(dir, "report.json")
	secret := filepath.Join(t.TempDir(), "shadow")
	require.NoError(t, os.Symlink(secret, link))

	require.NoError(t, openReport(t, link).Write(report.Report{}))
	require.NoError(t, os.Remove(secret), "a link of the same user is followed")

	require.NoError(t, os.Lchown(link, 65534, 65534))
	_, err := Open(ReportFormats(), []string{"json=" + link}, os.Stdout)
	require.ErrorContains(t, err, "a link that belongs to another user")
	require.NoFileExists(t, secret)
}

// No file is visible until the report is complete, so a killed run leaves nothing behind.
func TestNothingUntilItIsWhole(t *testing.T) {
	dir := t.TempDir()
	countFiles := func() int {
		found, err := os.ReadDir(dir)
		require.NoError(t, err)
		return len(found)
	}

	destinations, err := Open(ReportFormats(), []string{"json=" + filepath.Join(dir, "report.json")}, os.Stdout)
	require.NoError(t, err)
	require.Zero(t, countFiles())

	require.NoError(t, destinations.Write(report.Report{}))
	require.Equal(t, 1, countFiles())

	destinations.Close()
	require.FileExists(t, filepath.Join(dir, "report.json"))
}

func TestOpenRejectsInvalidSpecs(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "report")

	for want, specs := range map[string][]string{
		`--output "jsno": did you mean json?`:        {"jsno"},
		"a file name is missing":                     {"json="},
		"it is a directory":                          {"json=" + dir},
		"tty and json both write to standard output": {"tty", "json"},
		"two formats write to " + file + ", so one":  {"json=" + file, "html=" + file},
	} {
		_, err := Open(ReportFormats(), specs, io.Discard)
		require.ErrorContains(t, err, want)
	}

	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, left)
}

func TestFailedRenderingKeepsTheOldFileAndTheOtherOutputs(t *testing.T) {
	path := filepath.Join(t.TempDir(), "result")
	require.NoError(t, os.WriteFile(path, []byte("old"), 0o600))
	formats := []Format[string]{
		PlainFormat("broken", func(io.Writer, string) error { return io.ErrShortWrite }),
		PlainFormat("plain", func(w io.Writer, result string) error {
			_, err := io.WriteString(w, result)
			return err
		}),
	}

	var stdout strings.Builder
	destinations, err := Open(formats, []string{"broken=" + path, "plain"}, &stdout)
	require.NoError(t, err)
	defer destinations.Close()
	require.ErrorIs(t, destinations.Write("new"), io.ErrShortWrite)

	content, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "old", string(content))
	require.Equal(t, "new", stdout.String())
}
