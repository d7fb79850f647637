package machine

import (
	"net"
	"net/netip"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOwner(t *testing.T) {
	current, err := user.Current()
	require.NoError(t, err)
	for network, address := range map[string]string{
		"tcp4": "127.0.0.1:0", "tcp": ":0", "unix": filepath.Join(t.TempDir(), "socket"),
	} {
		l, err := net.Listen(network, address)
		require.NoError(t, err)
		defer l.Close()
		address = l.Addr().String()
		if network == "tcp" { // Connect over IPv4 to the dual-stack socket.
			network, address = "tcp4", "127.0.0.1"+address[strings.LastIndex(address, ":"):]
		}

		conn, err := net.Dial(network, address)
		require.NoError(t, err)
		defer conn.Close()
		username, err := localPeerUsername(conn)
		require.NoError(t, err, address)
		require.Equal(t, current.Username, username)
	}
}

func TestListening(t *testing.T) {
	const list = `  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 0B00000A:2134 00000000:0000 0A 00000000:00000000 00:00000000 00000000  1000        0 1 1 0000000000000000 100 0 0 10 0
   1: 0100007F:2134 00000000:0000 0A 00000000:00000000 00:00000000 00000000 65534        0 2 1 0000000000000000 100 0 0 10 0
   2: 00000000:0016 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 3 1 0000000000000000 100 0 0 10 0
   3: 0100007F:1538 0100007F:2134 01 00000000:00000000 00:00000000 00000000   112        0 4 1 0000000000000000 20 4 30 10 -1
   4: 0100007F:1539 00000000:0000 0A 00000000:00000000 00:00000000 00000000   112        0 5 1 0000000000000000 100 0 0 10 0
`
	const list6 = `  sl  local_address                         remote_address                        st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 0000000000000000FFFF00000100007F:2134 00000000000000000000000000000000:0000 0A 00000000:00000000 00:00000000 00000000   112        0 1 1 0000000000000000 100 0 0 10 0
   1: 00000000000000000000000001000000:0050 00000000000000000000000000000000:0000 0A 00000000:00000000 00:00000000 00000000    33        0 1 1 0000000000000000 100 0 0 10 0
`
	for address, want := range map[string]string{
		"127.0.0.1:8500": "65534", "10.0.0.11:8500": "1000", "10.0.0.12:8500": "", "127.0.0.1:22": "0",
		"127.0.0.1:5432": "", "127.0.0.1:5433": "", // The search stops at the first socket that is not listening.
	} {
		require.Equal(t, want, findListenerUID(strings.NewReader(list), netip.MustParseAddrPort(address)), address)
	}

	for address, want := range map[string]string{"127.0.0.1:8500": "112", "[::1]:80": "33", "127.0.0.1:80": ""} {
		require.Equal(t, want, findListenerUID(strings.NewReader(list6), netip.MustParseAddrPort(address)), address)
	}
}
