package machine

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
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
		{"chmod o+w bin/check", "/bin/check is writable by group or others; run chmod go-w /"},
		{"mv bin/check 'a;b'; chmod o+w a?b; ln -s $PWD/a?b bin/check", "remove that permission with chmod go-w"},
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
	for _, name := range []string{"no-such-check", "/no/such/check"} {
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

func TestPluginPathIsFixedDirectoriesThenProtectedOnes(t *testing.T) {
	plugin := installPlugin(t, `echo 'echo $PATH' >> bin/check; mkdir -m 1777 sticky; mkdir open/sub; ln -s ../safe open/link`)
	dir := filepath.Dir(filepath.Dir(plugin))
	t.Setenv("PATH", strings.ReplaceAll("D/safe/:bin::.:D/open:D/open/sub:D/open/link:D/sticky:D/none:/usr/bin:D/bin:D/safe", "D", dir))

	output, err := newPluginCommand("")(t.Context(), plugin)
	require.NoError(t, err)
	assert.Equal(t,
		"ran\n/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/usr/lib/nagios/plugins:/usr/lib64/nagios/plugins:"+
			dir+"/safe:"+dir+"/bin\n",
		output)
}

// usesOfPath are the changes after which a plugin depends on PATH. Each comes with the command to run.
var usesOfPath = map[string]struct{ change, command string }{
	"bare name":   {"true", "check"},
	"interpreter": {`ln -s /bin/sh bin/own-sh; sed '1c#!/usr/bin/env own-sh' bin/check > safe/script; chmod +x safe/script`, "safe/script"},
	"in a script": {`printf '#!/bin/sh\ncheck\n' > safe/script; chmod +x safe/script`, "safe/script"},
}

// runUseOfPath runs a command of usesOfPath as the user.
func runUseOfPath(t *testing.T, username, command string) (string, error) {
	t.Helper()
	if strings.Contains(command, "/") {
		var err error
		command, err = filepath.Abs(command)
		require.NoError(t, err)
	}
	return newPluginCommand(username)(t.Context(), command)
}

func TestPluginIsFoundInProtectedDirectoryOfPath(t *testing.T) {
	for name, use := range usesOfPath {
		installPlugin(t, use.change)
		output, err := runUseOfPath(t, "", use.command)
		assert.NoError(t, err, name)
		assert.Equal(t, "ran\n", output, name)
	}
}

func TestPluginNamesSkippedDirectoryOfPath(t *testing.T) {
	reasons := map[string]string{
		"chmod o+w bin":  "/bin is writable by group or others",
		"chmod 1777 bin": "/bin is writable by group or others",
		"mv bin safe; ln -s ../safe/bin open; ln -s open/bin": "/open is writable by group or others",
	}
	if os.Getuid() == 0 {
		checkstest.SkipUnlessRoot(t)
		reasons["chmod g+w bin"] = "/bin is writable by group or others"
		reasons["chown nobody bin"] = "/bin belongs to another user, nobody"
	}

	for name, use := range usesOfPath {
		for change, reason := range reasons {
			dir := filepath.Dir(installPlugin(t, use.change+"; "+change))
			output, err := runUseOfPath(t, "", use.command)

			assert.Empty(t, output, "%s: %s", name, change)
			assert.ErrorContains(t, err, dir, "%s: %s", name, change)
			assert.ErrorContains(t, err, "is skipped because "+filepath.Dir(dir)+reason, "%s: %s", name, change)
			assert.NotErrorIs(t, err, fs.ErrNotExist, "%s: %s", name, change)
		}
	}
}

// The advice to set "user:" works.
func TestPluginIsFoundInDirectoryOfItsUser(t *testing.T) {
	checkstest.SkipUnlessRoot(t)
	for name, use := range usesOfPath {
		installPlugin(t, use.change+"; chown -hR nobody bin")
		output, err := runUseOfPath(t, "nobody", use.command)
		assert.NoError(t, err, name)
		assert.Equal(t, "ran\n", output, name)
	}
}

func TestPluginInProtectedDirectoryMustBeProtectedToo(t *testing.T) {
	installPlugin(t, "chmod o+w bin/check")
	_, err := newPluginCommand("")(t.Context(), "check")
	assert.ErrorContains(t, err, "/bin/check is writable by group or others")

	installPlugin(t, usesOfPath["interpreter"].change+"; mv bin/own-sh open; ln -s ../open/own-sh bin")
	_, err = runUseOfPath(t, "", "safe/script")
	assert.ErrorContains(t, err, "/open is writable by group or others")
}

func TestPathCannotReplaceProgramOfSystemForPlugin(t *testing.T) {
	installPlugin(t, "mv bin/check bin/true")
	output, err := newPluginCommand("")(t.Context(), "true")
	require.NoError(t, err)
	assert.Empty(t, output)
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
