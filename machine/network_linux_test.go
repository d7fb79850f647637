package machine

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
	"golang.org/x/sys/unix"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/netsim"
	"carbonio-check/machine/path"
)

var (
	_           checks.Network = Net{}
	liveAddress                = netip.MustParseAddr("10.77.1.1")
	deadAddress                = netip.MustParseAddr("10.77.255.1")
)

func shortContext(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 250*time.Millisecond)
	t.Cleanup(cancel)
	return ctx
}

func TestDialOpenAndClosed(t *testing.T) {
	defer goleak.VerifyNone(t)
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	require.NoError(t, err)
	conn, err := Net{}.Dial(t.Context(), "tcp", l.Addr().String())
	require.NoError(t, err)

	peer, err := l.Accept()
	require.NoError(t, err)
	require.NoError(t, conn.Close())
	// The peer sees the end of the connection only if the duplicate descriptor for the error queue was closed too.
	require.NoError(t, peer.SetReadDeadline(time.Now().Add(10*time.Second)))

	_, err = peer.Read(make([]byte, 1))
	require.ErrorIs(t, err, io.EOF)
	require.NoError(t, peer.Close())
	require.NoError(t, l.Close())
	_, err = Net{}.Dial(t.Context(), "tcp", l.Addr().String())
	require.ErrorIs(t, err, syscall.ECONNREFUSED)

	var rejected *checks.RejectedError
	require.NotErrorAs(t, err, &rejected, "the machine itself refused")
}

// A rejection by a firewall names its sender, although the default REJECT of iptables has the errno of a closed
// port.
func TestDialRejected(t *testing.T) {
	for name, c := range map[string]struct {
		code   byte
		reason string
		errno  error
	}{
		"REJECT":     {3, "port unreachable", unix.ECONNREFUSED},
		"firewalld":  {10, "administratively prohibited", unix.EHOSTUNREACH},
		"router ACL": {13, "administratively prohibited", unix.EHOSTUNREACH},
		"no host":    {1, "host unreachable", unix.EHOSTUNREACH},
		"no network": {0, "network unreachable", unix.ENETUNREACH},
	} {
		t.Run(name, func(t *testing.T) {
			netsim.Start(t, netsim.Network{Hops: 3, Reject: 2, RejectCode: c.code})
			_, err := Net{}.Dial(t.Context(), "tcp", "10.77.1.1:8301")
			var rejected *checks.RejectedError
			require.ErrorAs(t, err, &rejected)
			require.Equal(t, netip.MustParseAddr("10.76.2.1"), rejected.By)
			require.Equal(t, c.reason, rejected.Reason)
			require.ErrorIs(t, err, c.errno)
		})
	}
}

// Over UDP a firewall's REJECT has the errno of a closed port as well.
func TestDialUDPRejected(t *testing.T) {
	sendAndReceive := func(t *testing.T) error {
		conn, err := Net{}.Dial(t.Context(), "udp", "10.77.1.1:8301")
		require.NoError(t, err)
		defer conn.Close()
		_, err = conn.Write(nil)
		require.NoError(t, err)
		require.NoError(t, conn.SetReadDeadline(time.Now().Add(time.Minute)))

		_, err = conn.Read(make([]byte, 1))
		return err
	}
	for code, reason := range map[byte]string{3: "port unreachable", 10: "administratively prohibited", 1: "host unreachable"} {
		t.Run(reason, func(t *testing.T) {
			netsim.Start(t, netsim.Network{Hops: 3, Reject: 2, RejectCode: code})
			var rejected *checks.RejectedError
			require.ErrorAs(t, sendAndReceive(t), &rejected)
			require.Equal(t, netip.MustParseAddr("10.76.2.1"), rejected.By)
			require.Equal(t, reason, rejected.Reason)
		})
	}

	t.Run("closed", func(t *testing.T) {
		netsim.Start(t, netsim.Network{Hops: 3})
		err := sendAndReceive(t)
		require.ErrorIs(t, err, syscall.ECONNREFUSED)
		var rejected *checks.RejectedError
		require.NotErrorAs(t, err, &rejected, "the machine itself refused")
	})
}

func TestDialFiltered(t *testing.T) {
	netsim.Start(t, netsim.Network{})
	_, err := Net{}.Dial(shortContext(t), "tcp", "10.77.255.1:8301")
	var timeout net.Error
	require.ErrorAs(t, err, &timeout)
	require.True(t, timeout.Timeout())

	_, err = Net{Patience: time.Millisecond}.Dial(t.Context(), "tcp", "10.77.255.1:8301")
	require.ErrorAs(t, err, &timeout, "and not only when the look ends")
	require.True(t, timeout.Timeout())
}

func TestReceived(t *testing.T) {
	server, err := net.ListenPacket("udp4", "127.0.0.1:0")
	require.NoError(t, err)
	defer server.Close()
	conn, err := Net{}.Dial(t.Context(), "udp", server.LocalAddr().String())
	require.NoError(t, err)
	defer conn.Close()
	stamped := conn.(checks.TimestampedConn)
	require.Zero(t, stamped.Received())

	before := time.Now()
	_, err = server.WriteTo([]byte("now"), conn.LocalAddr())
	require.NoError(t, err)
	b := make([]byte, 10)
	n, err := conn.Read(b)
	require.NoError(t, err)
	require.Equal(t, "now", string(b[:n]))
	require.WithinRange(t, stamped.Received(), before.Round(0), time.Now().Round(0))
}

func TestLookup(t *testing.T) {
	got, err := Net{}.Lookup(t.Context(), "localhost")
	require.NoError(t, err)
	require.Contains(t, got, netip.MustParseAddr("127.0.0.1"))
}

func TestPing(t *testing.T) {
	defer goleak.VerifyNone(t)
	runWithBothPingSockets(t, netsim.Network{Hops: 2, RTT: 2 * time.Millisecond, Garbage: 3}, func(t *testing.T) {
		echo, err := Net{}.Ping(t.Context(), liveAddress, 3)
		require.NoError(t, err)
		require.Equal(t, 3, echo.Received)
		require.GreaterOrEqual(t, echo.Min, 4*time.Millisecond)
		require.LessOrEqual(t, echo.Min, echo.Avg)
		require.LessOrEqual(t, echo.Avg, echo.Max)

		netsim.RequireByDeadline(t, checks.Echo{Sent: 3}, func(ctx context.Context) (checks.Echo, error) {
			return Net{}.Ping(ctx, deadAddress, 3)
		})
	})
}

func TestPingNotAllowed(t *testing.T) {
	checkstest.SkipUnlessRoot(t)
	netsim.Start(t, netsim.Network{}) // In a new namespace, ping_group_range allows no group.
	becomeNobody(t)
	_, err := Net{}.Ping(t.Context(), liveAddress, 1)
	require.ErrorIs(t, err, fs.ErrPermission)
	require.ErrorContains(t, err, "sysctl net.ipv4.ping_group_range")
}

// becomeNobody drops root for the test's own thread, to which netsim has locked the test.
func becomeNobody(t *testing.T) {
	t.Helper()
	const id = 65534
	for _, call := range []uintptr{syscall.SYS_SETRESGID, syscall.SYS_SETRESUID} {
		_, _, errno := syscall.RawSyscall(call, id, id, id)
		require.Zero(t, errno)
	}
}

func TestPingWithoutRoute(t *testing.T) {
	netsim.Start(t, netsim.Network{})
	echo, err := Net{}.Ping(t.Context(), netip.MustParseAddr("192.0.2.1"), 3)
	require.NoError(t, err)
	require.Equal(t, checks.Echo{Sent: 3, Stop: "network unreachable"}, echo)
}

// runWithBothPingSockets runs a test with a raw socket, and again as an ordinary user with a datagram socket.
func runWithBothPingSockets(t *testing.T, n netsim.Network, test func(t *testing.T)) {
	t.Helper()
	for name, unprivileged := range map[string]bool{"raw": false, "datagram": true} {
		t.Run(name, func(t *testing.T) {
			netsim.Start(t, n)
			if unprivileged {
				checkstest.SkipUnlessRoot(t)
				require.NoError(t, os.WriteFile("/proc/sys/net/ipv4/ping_group_range", []byte("0 2147483647"), 0))
				becomeNobody(t)
			}

			test(t)
		})
	}
}

// A reply from another address does not count, and does not displace the target's reply.
func TestPingImpostor(t *testing.T) {
	runWithBothPingSockets(t, netsim.Network{Impostor: netip.MustParseAddr("10.77.1.99")}, func(t *testing.T) {
		netsim.RequireByDeadline(t, checks.Echo{Sent: 3}, func(ctx context.Context) (checks.Echo, error) {
			return Net{}.Ping(ctx, deadAddress, 3)
		})

		echo, err := Net{}.Ping(t.Context(), liveAddress, 3)
		require.NoError(t, err)
		require.Equal(t, 3, echo.Received)
		require.False(t, isLargePingAnswered(shortContext(t), deadAddress, 1400))
	})
}

// A router's ICMP error ends the wait, and the result names the router and the reason.
func TestPingNotDelivered(t *testing.T) {
	for code, reason := range map[byte]string{0: "network unreachable", 1: "host unreachable", 13: "administratively prohibited"} {
		runWithBothPingSockets(t, netsim.Network{Hops: 3, Reject: 2, RejectCode: code}, func(t *testing.T) {
			echo, err := Net{}.Ping(t.Context(), liveAddress, 3)
			require.NoError(t, err)
			require.Equal(t, checks.Echo{Sent: 3, Stop: reason, By: netip.MustParseAddr("10.76.2.1")}, echo)
		})
	}
}

// ICMP errors about requests that were never sent are ignored.
func TestPingGarbage(t *testing.T) {
	runWithBothPingSockets(t, netsim.Network{Hops: 3, Reject: 2, RejectCode: 1, Garbage: 4}, func(t *testing.T) {
		netsim.RequireByDeadline(t, checks.Echo{Sent: 1, Stop: "host unreachable", By: netip.MustParseAddr("10.76.2.1")}, func(ctx context.Context) (checks.Echo, error) {
			return Net{}.Ping(ctx, liveAddress, 1)
		})
	})
}

// A lateContext ends later than its deadline, as on a busy machine.
type lateContext struct {
	context.Context
	deadline time.Time
}

func (c lateContext) Deadline() (time.Time, bool) { return c.deadline, true }

// Requests that were not sent before the deadline do not count as lost.
func TestPingHalfWay(t *testing.T) {
	netsim.Start(t, netsim.Network{})

	netsim.RequireByDeadline(t, checks.Echo{Sent: 1}, func(ctx context.Context) (checks.Echo, error) {
		// The second request is due after 50 ms.
		return Net{}.Ping(lateContext{ctx, time.Now().Add(40 * time.Millisecond)}, deadAddress, 3)
	})
}

func TestPingInterrupted(t *testing.T) {
	netsim.Start(t, netsim.Network{})
	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(10*time.Millisecond, cancel)
	_, err := Net{}.Ping(ctx, deadAddress, 3)
	require.True(t, errors.Is(err, context.Canceled), "%v", err)
}

// A host that drops UDP in silence may still answer a ping of that size.
func TestPathMTUByPing(t *testing.T) {
	netsim.Start(t, netsim.Network{Hops: 3, NoUDP: true})
	netsim.RequireByDeadline(t, checks.MTU{Bytes: 1500}, func(ctx context.Context) (checks.MTU, error) {
		return Net{}.PathMTU(ctx, liveAddress, 1500)
	})
}

// A host that has reached its rate limit for ICMP errors is not mistaken for a black hole.
func TestPathMTUOfALimitedHost(t *testing.T) {
	netsim.Start(t, netsim.Network{Hops: 3, Limited: 1280})
	netsim.RequireByDeadline(t, checks.MTU{Bytes: 1500}, func(ctx context.Context) (checks.MTU, error) {
		return Net{}.PathMTU(ctx, liveAddress, 1500)
	})
}

func TestPathMTUUnknown(t *testing.T) {
	netsim.Start(t, netsim.Network{Hops: 3, NoUDP: true, MTUHop: 2, MTU: 1400, BlackHole: true})
	_, err := Net{}.PathMTU(shortContext(t), liveAddress, 1500)
	require.ErrorIs(t, err, path.ErrNoReply)
}
