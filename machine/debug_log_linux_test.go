package machine

import (
	"log"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/netsim"
)

// captureLog makes the default logger write records of at least the given level until the test ends,
// and returns their text.
func captureLog(t *testing.T, level slog.Level) *strings.Builder {
	t.Helper()
	previous, previousOutput, previousFlags := slog.Default(), log.Writer(), log.Flags()
	t.Cleanup(func() {
		slog.SetDefault(previous)
		log.SetOutput(previousOutput)
		log.SetFlags(previousFlags)
	})

	output := &strings.Builder{}
	slog.SetDefault(slog.New(slog.NewTextHandler(output, &slog.HandlerOptions{Level: level})))
	return output
}

func TestDebugLogOfCommandsHasNoSecrets(t *testing.T) {
	plugin := installPlugin(t, `echo 'echo SEKRET1 "$@"; echo SEKRET2 >&2; exit 2' >> bin/check`)
	t.Setenv("SSH_AUTH_SOCK", "/run/SEKRET3")
	host, err := Local("/", 0)
	require.NoError(t, err)
	logged := captureLog(t, slog.LevelDebug)

	_, err = host.Run(t.Context(), "check", "-v", "password=SEKRET4", "https://user:SEKRET5@example.com/")
	require.ErrorContains(t, err, "SEKRET2")
	_, err = host.Run(t.Context(), "check", "https://example.com/SEKRET7/InRelease", "/var/lib/apt/lists/example.com_SEKRET8_Packages")
	require.Error(t, err)
	_, err = host.Plugin("")(t.Context(), plugin, "-P", "SEKRET6")
	require.ErrorContains(t, err, "SEKRET2")
	_, err = host.Run(t.Context(), "no-such-tool")
	require.Error(t, err)

	assert.NotContains(t, logged.String(), "SEKRET")
	assert.Regexp(t,
		`program=check args="\[-v password=\[redacted\] https://\[redacted\]@example.com/\]" user=\S+ duration=\S+ exit_status=2\n`,
		logged.String())
	assert.Regexp(t, `program=\S+/check user=\S+ duration=\S+ exit_status=2\n`, logged.String())
	assert.Regexp(t, `program=no-such-tool user=\S+ duration=\S+ outcome="not found"\n`, logged.String())
}

func TestDebugLogOfConnections(t *testing.T) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	address := netip.MustParseAddrPort(listener.Addr().String())
	logged := captureLog(t, slog.LevelDebug)

	conn, err := Net{}.Dial(t.Context(), "tcp", address.String())
	require.NoError(t, err)
	require.NoError(t, conn.Close())
	require.NoError(t, listener.Close())
	Net{}.Connect(t.Context(), address.Addr(), []int{int(address.Port())})
	_, err = Net{}.Lookup(t.Context(), "localhost")
	require.NoError(t, err)

	assert.Regexp(t, `msg="dial ended" address=`+address.String()+` duration=\S+ outcome=ok network=tcp\n`, logged.String())
	assert.Regexp(t, `msg="port probed" address=`+address.String()+` duration=\S+ outcome="connection refused"\n`, logged.String())
	assert.Regexp(t, `msg="lookup ended" address=localhost duration=\S+ outcome=ok found=.*127\.0\.0\.1`, logged.String())
}

func TestDebugLogOfPathProbes(t *testing.T) {
	netsim.Start(t, netsim.Network{Hops: 3})
	logged := captureLog(t, slog.LevelDebug)

	_, err := Net{}.Ping(t.Context(), liveAddress, 1)
	require.NoError(t, err)
	_, err = Net{}.Trace(t.Context(), liveAddress)
	require.NoError(t, err)
	_, err = Net{}.PathMTU(t.Context(), liveAddress, 1500)
	require.NoError(t, err)

	assert.Regexp(t, `msg="ping ended" address=10.77.1.1 duration=\S+ outcome=ok sent=1 received=1`, logged.String())
	assert.Regexp(t, `msg="trace ended" address=10.77.1.1 duration=\S+ outcome=ok hops=3 reached=true`, logged.String())
	assert.Regexp(t, `msg="path MTU search ended" address=10.77.1.1 duration=\S+ outcome=ok bytes=1500`, logged.String())
}

func TestNothingIsLoggedAboveDebugLevel(t *testing.T) {
	host, err := Local("/", 0)
	require.NoError(t, err)
	logged := captureLog(t, slog.LevelInfo)

	_, err = host.Run(t.Context(), "true")
	require.NoError(t, err)
	_, err = host.Network.Lookup(t.Context(), "localhost")
	require.NoError(t, err)

	assert.Empty(t, logged.String())
}
