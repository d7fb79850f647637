package machine

import (
	"net"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// A fork copies every socket, as Dup does here.
func TestConnectBatchReportsACopiedSocketOnce(t *testing.T) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	address := netip.MustParseAddrPort(listener.Addr().String())

	batch, err := newConnectBatch(t.Context(), 1)
	require.NoError(t, err)
	defer batch.close()
	require.NoError(t, batch.startAttempt(0, address.Addr(), int(address.Port())))
	for fd := range batch.pending {
		copied, err := unix.Dup(int(fd))
		require.NoError(t, err)
		t.Cleanup(func() { unix.Close(copied) })
	}

	batch.waitForAny(t.Context())
	assert.False(t, batch.collectFinished())
	assert.NoError(t, batch.errs[0])
}
