package machine

import (
	"io"
	"io/fs"
	"os/user"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
)

// The test machine has no user zextras, so the test switches to the user nobody.
func TestRunAsAnotherUser(t *testing.T) {
	checkstest.SkipUnlessRoot(t)
	nobody, err := user.Lookup("nobody")
	require.NoError(t, err)
	credential, err := credentialForUser(nobody, "it runs")
	require.NoError(t, err)

	output, err := findAndRun(t.Context(), runEnvironment{searchPath: systemBinDirs, env: zextrasEnv, credential: credential, nice: carbonioNiceness, maxOutputBytes: maxCommandOutputBytes}, "sh", []string{"-c", "while [ $(nice) != 10 ]; do :; done; id -u; echo $HOME $TERM"})
	require.NoError(t, err)
	require.Equal(t, nobody.Uid+"\n/opt/zextras xterm-256color\n", output)
}

func TestBecome(t *testing.T) {
	self, err := user.Current()
	require.NoError(t, err)
	credential, err := credentialForUser(self, "it runs")
	require.NoError(t, err)
	require.Nil(t, credential, "the user is itself")

	_, err = credentialForUser(&user.User{Uid: "S-1-5", Gid: "0"}, "it runs")
	require.ErrorContains(t, err, "invalid user ID (S-1-5)")
}

func TestZextrasWithoutCarbonio(t *testing.T) {
	err := newZextrasRunner("no-such-user")(t.Context(), io.Discard, "carbonio")
	require.ErrorIs(t, err, fs.ErrNotExist)
}
