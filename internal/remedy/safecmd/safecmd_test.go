//go:build linux

package safecmd_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/safecmd"
)

// paste runs the commands in the current directory, as a terminal does, and returns their output.
func paste(t *testing.T, commands ...shell.Command) string {
	t.Helper()
	output, _ := exec.Command("bash", "-c", shell.Lines(commands...).String()).Output()
	return string(output)
}

func TestASecondPasteKeepsTheOriginal(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("target", []byte("old\n"), 0o600))
	require.NoError(t, os.WriteFile("link.bak", []byte("the administrator's\n"), 0o600))
	require.NoError(t, os.Symlink("target", "link"))

	edit := safecmd.Edit("link", "sed -i --follow-symlinks s/old/new/ link")

	assert.Equal(t, "new\nold\nthe administrator's\n600 regular file\n", paste(t, edit, edit,
		shell.Commandf("cat target link.before-fix.bak.~1~ link.bak"),
		shell.Commandf("stat -c '%%a %%F' link.before-fix.bak")))
}

func TestASecondPasteKeepsTheFilesOfALinkedDirectory(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("target", 0o700))
	require.NoError(t, os.WriteFile("target/key", []byte("old\n"), 0o600))
	require.NoError(t, os.Symlink("target", "link"))

	renew := safecmd.Chain(safecmd.BackupDirectory("link"), shell.Commandf("echo new > link/key"))

	assert.Equal(t, "old\n", paste(t, renew, renew, shell.Commandf("cat link.before-fix.bak/key.~1~")))
}

func TestOnlyAMandatoryBackupStopsAtAMissingFile(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "missing")
	next := shell.Commandf("echo next")

	assert.Empty(t, paste(t, safecmd.Chain(safecmd.Backup(missing), next)))
	for _, optional := range []shell.Command{safecmd.BackupIfPresent(missing), safecmd.MoveAside(missing)} {
		assert.Equal(t, "next\n", paste(t, safecmd.Chain(optional, next)))
		assert.Empty(t, paste(t, safecmd.Chain(shell.Commandf("false"), optional, next)))
	}
}

func TestReplaceChangesAFileOnlyIfItsEditorSucceeds(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("target", []byte("old\n"), 0o700))
	require.NoError(t, os.Symlink("target", "link"))
	require.NoError(t, os.Link("target", "mounted")) // Like a bind mount, it shows only a change in place.
	show := shell.Commandf("cat mounted; stat -c %%a target")

	failing := safecmd.Replace("link", shell.Commandf(`sed 's/old/half/; q1' link > "$new"`))
	assert.Equal(t, "old\n700\n", paste(t, failing, show))

	working := safecmd.Replace("link", shell.Commandf(`sed s/old/new/ link > "$new"`))
	assert.Equal(t, "new\n700\nold\n", paste(t, working, show, shell.Commandf("cat link.before-fix.bak")))
}
