package output

import (
	"io"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/report"
)

var (
	rootUser   = fileOwner{}
	sudoCaller = fileOwner{uid: 4001, gid: 4002}
)

// simulateSudo sets sudo's variables, and returns a directory of the caller.
func simulateSudo(t *testing.T) string {
	t.Helper()
	checkstest.SkipUnlessRoot(t)
	t.Setenv("SUDO_UID", strconv.Itoa(sudoCaller.uid))
	t.Setenv("SUDO_GID", strconv.Itoa(sudoCaller.gid))

	dir := t.TempDir()
	require.NoError(t, os.Chown(dir, sudoCaller.uid, sudoCaller.gid))
	return dir
}

func openReport(t *testing.T, path string) *Destinations[report.Report] {
	t.Helper()
	destinations, err := Open(ReportFormats(), []string{"json=" + path}, io.Discard)
	require.NoError(t, err)
	t.Cleanup(destinations.Close)
	return destinations
}

func requireAccess(t *testing.T, path string, owner fileOwner, mode os.FileMode) {
	t.Helper()
	info, err := os.Stat(path)
	require.NoError(t, err)
	stat := info.Sys().(*syscall.Stat_t)
	require.Equal(t, owner, fileOwner{int(stat.Uid), int(stat.Gid)}, path)
	require.Equal(t, mode, info.Mode().Perm(), path)
}

func TestSudoCallerGetsOnlyFilesInOwnDirectory(t *testing.T) {
	own, foreign := simulateSudo(t), t.TempDir()
	require.NoError(t, os.Chmod(foreign, 0o777|os.ModeSticky))
	require.NoError(t, os.Symlink(foreign, own+"/linked-dir"))
	require.NoError(t, os.Symlink(foreign+"/target", own+"/linked-file"))

	require.NoError(t, syscall.Mkfifo(own+"/pipe", 0o600))
	reader, err := os.OpenFile(own+"/pipe", os.O_RDWR, 0)
	require.NoError(t, err)
	defer reader.Close()

	for path, want := range map[string]fileOwner{
		own + "/report":           sudoCaller,
		foreign + "/report":       rootUser,
		own + "/linked-dir/other": rootUser,
		own + "/linked-file":      rootUser,
		own + "/pipe":             rootUser,
	} {
		require.NoError(t, openReport(t, path).Write(report.Report{}))
		requireAccess(t, path, want, 0o600)
	}
}

func TestSudoReplacesAnExistingFile(t *testing.T) {
	const readers = 4003
	for name, test := range map[string]struct {
		uid, wantGID int
		wantMode     os.FileMode
	}{
		"of the caller":   {sudoCaller.uid, readers, 0o640},
		"of root":         {0, readers, 0o640},
		"of another user": {4004, sudoCaller.gid, 0o600},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(simulateSudo(t), "report")
			require.NoError(t, os.WriteFile(path, nil, 0o600))
			require.NoError(t, os.Chmod(path, 0o640))
			require.NoError(t, os.Chown(path, test.uid, readers))
			require.NoError(t, os.Link(path, path+".link"))

			require.NoError(t, openReport(t, path).Write(report.Report{}))
			requireAccess(t, path, fileOwner{sudoCaller.uid, test.wantGID}, test.wantMode)
			requireAccess(t, path+".link", fileOwner{test.uid, readers}, 0o640)
		})
	}
}

func TestSudoFileStaysInADirectoryThatIsRenamedDuringTheRun(t *testing.T) {
	own, foreign := simulateSudo(t), t.TempDir()
	destinations := openReport(t, own+"/report")

	require.NoError(t, os.Rename(own, own+".moved"))
	require.NoError(t, os.Symlink(foreign, own))
	require.NoError(t, destinations.Write(report.Report{}))

	require.NoFileExists(t, foreign+"/report")
	requireAccess(t, own+".moved/report", sudoCaller, 0o600)
}
