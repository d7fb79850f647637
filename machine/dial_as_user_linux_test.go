package machine

import (
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/need"
)

func TestDialUnixAsUser(t *testing.T) {
	need.Root(t)

	// An abstract socket has no file that the other user would need to reach.
	socket := "@" + t.TempDir()
	listener, err := net.Listen("unix", socket)
	require.NoError(t, err)
	defer listener.Close()

	client, err := dialUnixAsUser(t.Context(), "nobody", socket)
	require.NoError(t, err)
	defer client.Close()
	server, err := listener.Accept()
	require.NoError(t, err)
	defer server.Close()

	peer, err := localPeerUsername(server)
	require.NoError(t, err)
	require.Equal(t, "nobody", peer)

	threads, err := filepath.Glob("/proc/self/task/*/status")
	require.NoError(t, err)
	for _, thread := range threads {
		// A thread may have ended meanwhile.
		if status, err := os.ReadFile(thread); err == nil {
			require.Contains(t, string(status), "Uid:\t0\t0\t0\t0\n")
		}
	}

	_, err = dialUnixAsUser(t.Context(), "no-such-user", socket)
	require.Error(t, err)
}
