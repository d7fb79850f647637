package machine

import (
	"errors"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/need"
)

// runAsUserWithPrivateGroup makes "daemon" the current user until the test ends. The effective user stays root.
func runAsUserWithPrivateGroup(t *testing.T) {
	t.Helper()
	checkstest.SkipUnlessRoot(t)
	account, err := user.Lookup("daemon")
	require.NoError(t, err)
	uid, err := strconv.Atoi(account.Uid)
	require.NoError(t, err)

	require.NoError(t, syscall.Setreuid(uid, -1))
	t.Cleanup(func() { require.NoError(t, syscall.Setreuid(0, -1)) })
}

func TestOnlyThePrivateGroupMayWrite(t *testing.T) {
	checkstest.SkipUnlessRoot(t)
	const checkout = "chown -R daemon:daemon .; chmod -R g+w .; "

	for change, isProtected := range map[string]bool{
		"":                     true,
		"chmod g+s bin":        true,
		"chmod o+w bin/check":  false,
		"chmod o+w bin":        false,
		"chgrp root bin/check": false,
		"chgrp bin bin":        false,
		"chown nobody bin":     false,
	} {
		t.Run(change, func(t *testing.T) {
			plugin := installPlugin(t, checkout+change)
			runAsUserWithPrivateGroup(t)

			err := VerifyProtected(plugin)
			assert.Equal(t, isProtected, err == nil, err)
		})
	}

	t.Run("PATH", func(t *testing.T) {
		plugin := installPlugin(t, checkout)
		runAsUserWithPrivateGroup(t)

		assert.Contains(t, newPluginSearch(nil).dirs, filepath.Dir(plugin))
	})

	t.Run("ACL", func(t *testing.T) {
		plugin := installPlugin(t, checkout)
		grantWriteByACL(t, plugin)
		runAsUserWithPrivateGroup(t)

		assert.ErrorContains(t, VerifyProtected(plugin), "/bin/check is writable by group or others")
	})
}

// grantWriteByACL does what "setfacl -m u:65534:rw" does to a file with mode 664.
func grantWriteByACL(t *testing.T, file string) {
	t.Helper()
	const acl = "\x02\x00\x00\x00" + // the version, followed by entries of a tag, the permissions and an ID
		"\x01\x00\x06\x00\xff\xff\xff\xff" + // user::rw-
		"\x02\x00\x06\x00\xfe\xff\x00\x00" + // user:65534:rw-
		"\x04\x00\x06\x00\xff\xff\xff\xff" + // group::rw-
		"\x10\x00\x06\x00\xff\xff\xff\xff" + // mask::rw-
		"\x20\x00\x04\x00\xff\xff\xff\xff" // other::r--

	err := unix.Setxattr(file, "system.posix_acl_access", []byte(acl), 0)
	if errors.Is(err, unix.ENOTSUP) {
		need.Lacks(t, "a file system with ACLs")
	}
	require.NoError(t, err)
}

func TestRootTrustsNoGroup(t *testing.T) {
	checkstest.SkipUnlessRoot(t)
	caller, err := user.Lookup("daemon")
	require.NoError(t, err)
	t.Setenv("SUDO_UID", caller.Uid)

	for _, change := range []string{"chmod g+w bin", "chown daemon:daemon bin; chmod g+w bin"} {
		plugin := installPlugin(t, change)
		assert.ErrorContains(t, VerifyProtected(plugin, caller.Uid), "/bin is writable by group or others", change)
	}
}
