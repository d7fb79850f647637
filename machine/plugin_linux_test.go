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
// change. It returns the path of the script.
func installPlugin(t *testing.T, change string) string {
	t.Helper()
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("PATH", dir+"/bin:/usr/bin:/bin")
	output, err := exec.CommandContext(t.Context(), "sh", "-ec", `umask 022; chmod 755 . ..; mkdir bin safe; mkdir -m 777 open
printf '#!/bin/sh\necho ran\n' > bin/check; chmod 755 bin/check; `+change).CombinedOutput()
	require.NoError(t, err, "%s", output)

	return dir + "/bin/check"
}

func TestPluginRuns(t *testing.T) {
	for _, change := range []string{
		"",
		"chmod 1777 bin",
		"mv bin/check safe; ln -s ../safe/check bin",
		`sed -i '1c#! /bin/sh -e' bin/check`,
		`sed -i '1c#!/usr/bin/env sh' bin/check`,
		`sed -i '1c#!/usr/bin/env -S TZ=UTC sh -e' bin/check`,
	} {
		plugin := installPlugin(t, change)
		output, err := newPluginCommand("")(t.Context(), plugin)
		assert.NoError(t, err, change)
		assert.Equal(t, "ran\n", output, change)
	}
}

func TestPluginSaysWhyItHasNoResult(t *testing.T) {
	for _, tt := range [][2]string{
		{"chmod g+w bin/check", "/bin/check is writable by group or others; run chmod go-w /"},
		{"mv bin/check 'a;b'; chmod g+w a?b; ln -s $PWD/a?b bin/check", "remove that permission with chmod go-w"},
		{"chmod o+w,+t bin/check", "/bin/check is writable"},
		{"chmod o+w bin", "/bin is writable"},
		{"chmod o+w .", " is writable"},
		{"mv bin/check open; ln -s $PWD/open/check bin", "/open is writable"},
		{"mv bin/check safe; ln -s ../safe/check open; ln -s ../open/check bin", "/open is writable"},
		{`ln -s /bin/sh open; sed -i "1c#! $PWD/open/sh -e" bin/check`, "/open is writable"},
		{`ln -s /bin/sh open; sed -i "1c#!${PWD#/}/open/sh" bin/check`, "/open is writable"},
		{`ln -s /bin/sh open; sed -i "1c#!/usr/bin/env $PWD/open/sh" bin/check`, "/open is writable"},
		{`ln -s /bin/sh open; sed -i "1c#!/usr/bin/env -S PATH=$PWD/open sh" bin/check`, "by its full path"},
		{`ln -s /bin/sh open; echo "#!$PWD/open/sh" > safe/sh; chmod +x safe/sh; sed -i "1c#!$PWD/safe/sh" bin/check`, "/open is writable"},
		{`sed -i "1c#!$PWD/bin/check" bin/check`, "too many levels"},
		{`sed -i '1c#!/usr/bin/env no-such-shell' bin/check`, "is missing"},
		{"chmod a-x bin/check", "/bin/check is not executable for "},
		{"sed -i 1d bin/check", "nor a script with a #! line"},
		{`sed -i 's/$/\r/' bin/check`, "a Windows line ending"},
		{"sed -i 's/echo ran/kill $$/' bin/check", "was terminated by a signal: terminated"},
	} {
		plugin := installPlugin(t, tt[0])
		output, err := newPluginCommand("")(t.Context(), plugin)
		assert.ErrorContains(t, err, tt[1], tt[0])
		assert.NotErrorIs(t, err, fs.ErrNotExist, tt[0])
		assert.Empty(t, output, tt[0])
	}
}

func TestPluginIsMissing(t *testing.T) {
	installPlugin(t, "")
	for _, name := range []string{"check", "/no/such/check"} {
		_, err := newPluginCommand("")(t.Context(), name)
		assert.ErrorIs(t, err, fs.ErrNotExist, name)
	}

	_, err := newPluginCommand("no-such-user")(t.Context(), "true")
	assert.EqualError(t, err, "true was not run: the user no-such-user does not exist in /etc/passwd")
}

func TestPluginOfAnotherUser(t *testing.T) {
	if os.Getuid() != 0 {
		_, err := newPluginCommand("root")(t.Context(), "true")
		require.ErrorIs(t, err, fs.ErrPermission)
		return
	}

	checkstest.SkipUnlessRoot(t)
	plugin := installPlugin(t, `echo 'id -un; env' >> bin/check; chown nobody bin/check`)
	t.Setenv("SSH_AUTH_SOCK", "/run/agent")
	_, err := newPluginCommand("")(t.Context(), plugin)
	require.ErrorContains(t, err, "/bin/check belongs to another user, nobody")

	output, err := newPluginCommand("nobody")(t.Context(), plugin)
	require.NoError(t, err)
	assert.Contains(t, output, "ran\nnobody\n")
	assert.Contains(t, output, "\nUSER=nobody\n")
	assert.Contains(t, output, "\nPATH=/usr/local/sbin:")
	assert.NotContains(t, output, "SSH_AUTH_SOCK")

	nobody, err := lookupPluginUser("nobody")
	require.NoError(t, err)
	t.Setenv("SUDO_UID", nobody.Uid)
	assert.Error(t, VerifyProtected("bin/check"), "the caller of sudo is not trusted by default")
}

func TestPluginGetsAFixedPath(t *testing.T) {
	plugin := installPlugin(t, `echo 'echo $PATH' >> bin/check`)
	output, err := newPluginCommand("")(t.Context(), plugin)
	require.NoError(t, err)
	assert.Equal(t,
		"ran\n/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/usr/lib/nagios/plugins:/usr/lib64/nagios/plugins\n",
		output)
}

func TestPluginWithInterpreterOfAnotherUser(t *testing.T) {
	checkstest.SkipUnlessRoot(t)
	plugin := installPlugin(t, `cp /bin/sh safe; chown nobody safe/sh; sed -i "1c#!$PWD/safe/sh" bin/check`)

	_, err := newPluginCommand("")(t.Context(), plugin)
	assert.ErrorContains(t, err, "/safe/sh belongs to another user, nobody")
	_, err = newPluginCommand("nobody")(t.Context(), plugin)
	assert.NoError(t, err)
}

func TestRootSkipsPathDirectoriesOfOthers(t *testing.T) {
	checkstest.SkipUnlessRoot(t)
	for _, change := range []string{"chown nobody bin", "chmod 777 bin", "chmod 1777 bin"} {
		installPlugin(t, change)
		_, err := runCommand(t.Context(), "check")
		assert.ErrorIs(t, err, fs.ErrNotExist, change)

		output, _ := runCommand(t.Context(), "sh", "-c", "check")
		assert.Empty(t, output, change)
	}
}
