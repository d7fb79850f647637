package machine

import (
	"os/exec"
	"os/user"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestSecretForAnotherUser(t *testing.T) {
	checkstest.SkipUnlessRoot(t)
	nobody, err := user.Lookup("nobody")
	require.NoError(t, err)

	const refused = "belongs to nobody, who cannot read dir/key"
	for change, wantErr := range map[string]string{
		"chown nobody dir/key":                                 "",
		"chgrp $(id -g nobody) dir/key":                        "",
		"chown nobody dir/key; mv dir/key .; ln -s ../key dir": "",
		"true": refused,
		"chgrp $(id -g nobody) dir/key; chmod 600 dir/key":        refused,
		"chown nobody dir/key; chmod 700 dir":                     refused,
		"mv dir/key .; ln -s ../key dir; chown -h nobody dir/key": refused,
		"rm dir/key; chmod 700 dir":                               refused,
		"rm dir/key":                                              "open dir/key: no such file",
		"chmod 644 dir/key":                                       "is accessible to every user",
	} {
		t.Chdir(t.TempDir())
		script := "umask 022; chmod 755 . ..; mkdir dir; echo hunter2 > dir/key; chmod 640 dir/key; " + change
		require.NoError(t, exec.CommandContext(t.Context(), "sh", "-ec", script).Run(), change)

		secret, err := ReadSecretFor(platform.SecretRef{File: "dir/key"}, nobody.Uid)
		if wantErr == "" {
			assert.NoError(t, err, change)
			assert.Equal(t, "hunter2", secret, change)
		} else {
			assert.ErrorContains(t, err, wantErr, change)
			assert.Empty(t, secret, change)
		}
	}
}
