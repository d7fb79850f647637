package machine

import (
	"io/fs"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
)

// installPlugin creates the script bin/check in a new working directory, puts it on PATH, and runs the shell command
// change.
func installPlugin(t *testing.T, change string) {
	t.Helper()
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("PATH", dir+"/bin:/usr/bin:/bin")
	output, err := exec.CommandContext(t.Context(), "sh", "-ec", `umask 022; chmod 755 . ..; mkdir bin safe; mkdir -m 777 open
printf '#!/bin/sh\necho ran\n' > bin/check; chmod 755 bin/check; `+change).CombinedOutput()
	require.NoError(t, err, "%s", output)
}

func TestPluginRuns(t *testing.T) {
	for _, change := range []string{"", "chmod 1777 bin", "mv bin/check safe; ln -s ../safe/check bin"} {
		installPlugin(t, change)
		output, err := pluginCommand("")(t.Context(), "check")
		assert.NoError(t, err, change)
		assert.Equal(t, "ran\n", output, change)
	}
}

func TestPluginSaysWhyItHasNoResult(t *testing.T) {
	for _, tt := range [][2]string{
		{"chmod g+w bin/check", "/bin/check is writable by group or others: chmod go-w /"},
		{"mv bin/check 'a;b'; chmod g+w a?b; ln -s $PWD/a?b bin/check", "it needs chmod go-w"},
		{"chmod o+w,+t bin/check", "/bin/check is writable"},
		{"chmod o+w bin", "/bin is writable"},
		{"chmod o+w .", " is writable"},
		{"mv bin/check open; ln -s $PWD/open/check bin", "/open is writable"},
		{"mv bin/check safe; ln -s ../safe/check open; ln -s ../open/check bin", "/open is writable"},
		{"chmod a-x bin/check", "/bin/check is not executable for "},
		{"sed -i 1d bin/check", "nor a script with a #! line"},
		{`sed -i 's/$/\r/' bin/check`, "a Windows line ending"},
		{"sed -i 's/echo ran/kill $$/' bin/check", "was ended by a signal: terminated"},
	} {
		installPlugin(t, tt[0])
		output, err := pluginCommand("")(t.Context(), "check")
		assert.ErrorContains(t, err, tt[1], tt[0])
		assert.NotErrorIs(t, err, fs.ErrNotExist, tt[0])
		assert.Empty(t, output, tt[0])
	}
}

func TestPluginIsMissing(t *testing.T) {
	installPlugin(t, "")
	t.Setenv("PATH", "bin")
	for _, name := range []string{"check", "/no/such/check"} {
		_, err := pluginCommand("")(t.Context(), name)
		assert.ErrorIs(t, err, fs.ErrNotExist, name)
	}

	_, err := pluginCommand("no-such-user")(t.Context(), "true")
	assert.EqualError(t, err, "true was not run: there is no user no-such-user in /etc/passwd")
}

func TestPluginOfAnotherUser(t *testing.T) {
	if os.Getuid() != 0 {
		_, err := pluginCommand("root")(t.Context(), "true")
		require.ErrorIs(t, err, fs.ErrPermission)
		return
	}

	checkstest.SkipUnlessRoot(t)
	installPlugin(t, `echo 'id -un; env' >> bin/check; chown nobody bin/check`)
	t.Setenv("SSH_AUTH_SOCK", "/run/agent")
	_, err := pluginCommand("")(t.Context(), "check")
	require.ErrorContains(t, err, "/bin/check belongs to another user, nobody")

	output, err := pluginCommand("nobody")(t.Context(), os.Getenv("PWD")+"/bin/check")
	require.NoError(t, err)
	assert.Contains(t, output, "ran\nnobody\n")
	assert.Contains(t, output, "\nUSER=nobody\n")
	assert.Contains(t, output, "\nPATH=/usr/local/sbin:")
	assert.NotContains(t, output, "SSH_AUTH_SOCK")

	nobody, err := lookupPluginUser("nobody")
	require.NoError(t, err)
	t.Setenv("SUDO_UID", nobody.Uid)
	assert.NoError(t, VerifyProtected("bin/check"), "of the one who called sudo")
}
