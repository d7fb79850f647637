package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/report"
)

// Root must not write where another user's link in /tmp leads.
func TestForeignLink(t *testing.T) {
	checkstest.SkipUnlessRoot(t)
	dir := filepath.Join(t.TempDir(), "tmp")
	require.NoError(t, os.Mkdir(dir, 0o700))
	require.NoError(t, os.Chmod(dir, 0o777|os.ModeSticky))
	link, secret := filepath.Join(dir, "report.json"), filepath.Join(t.TempDir(), "shadow")
	require.NoError(t, os.Symlink(secret, link))
	to, err := target(link)
	require.NoError(t, err, "our own")
	require.Equal(t, secret, to)
	require.NoError(t, os.Lchown(link, 65534, 65534))
	_, err = openOutputs(formats, []string{"json=" + link}, os.Stdout)
	require.ErrorContains(t, err, "a link that another user made")
	require.NoFileExists(t, secret)
}

// Until a report is whole there is nothing of it, so a run that is killed leaves nothing.
func TestNothingUntilItIsWhole(t *testing.T) {
	dir := t.TempDir()
	files := func() int {
		found, err := os.ReadDir(dir)
		require.NoError(t, err)
		return len(found)
	}
	o, err := openOutputs(formats, []string{"json=" + filepath.Join(dir, "report.json")}, os.Stdout)
	require.NoError(t, err)
	require.Zero(t, files())
	require.NoError(t, o.write(report.Report{}))
	require.Equal(t, 1, files())
	o.discard()
	require.FileExists(t, filepath.Join(dir, "report.json"))
}
