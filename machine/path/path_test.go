package path_test

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/need"
	"carbonio-check/fixtures/netsim"
	"carbonio-check/machine/path"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var (
	liveAddress = netip.MustParseAddr("10.77.1.1")
	deadAddress = netip.MustParseAddr("10.77.255.1")
	localhost   = netip.MustParseAddr("127.0.0.1")
)

func TestTrace(t *testing.T) {
	odd := map[int]netip.Addr{2: netip.MustParseAddr("10.76.0.1"), 3: netip.MustParseAddr("127.0.0.1"), 4: netip.MustParseAddr("224.0.0.1")}
	for name, c := range map[string]struct {
		net    netsim.Network
		target netip.Addr
		want   string
	}{
		"next door":             {netsim.Network{}, liveAddress, "10.77.1.1 reached"},
		"four hops":             {netsim.Network{Hops: 4, RTT: time.Millisecond}, liveAddress, "10.76.1.1 10.76.2.1 10.76.3.1 10.77.1.1 reached"},
		"fifteen hops":          {netsim.Network{Hops: 15}, liveAddress, routerAddresses(1, 14) + "10.77.1.1 reached"},
		"silent routers":        {netsim.Network{Hops: 5, RTT: time.Millisecond, Silent: []int{1, 3}}, liveAddress, "* 10.76.2.1 * 10.76.4.1 10.77.1.1 reached"},
		"all routers silent":    {netsim.Network{Hops: 3, Silent: []int{1, 2}}, liveAddress, "* * 10.77.1.1 reached"},
		"too far":               {netsim.Network{Hops: 40, Silent: []int{2}}, liveAddress, "10.76.1.1 * " + routerAddresses(3, 30) + "no reply"},
		"dead":                  {netsim.Network{Hops: 3}, deadAddress, "10.76.1.1 10.76.2.1 no reply"},
		"dead, and all silent":  {netsim.Network{Hops: 3, Silent: []int{1, 2}}, deadAddress, "no reply"},
		"host mute":             {netsim.Network{Hops: 3, NoUDP: true}, liveAddress, "10.76.1.1 10.76.2.1 no reply"},
		"host unreachable":      {netsim.Network{Hops: 4, Reject: 2, RejectCode: 1}, liveAddress, "10.76.1.1 10.76.2.1 host unreachable"},
		"network unreachable":   {netsim.Network{Hops: 4, Reject: 1, RejectCode: 0}, liveAddress, "10.76.1.1 network unreachable"},
		"prohibited":            {netsim.Network{Hops: 4, Reject: 3, RejectCode: 13}, liveAddress, "10.76.1.1 10.76.2.1 10.76.3.1 administratively prohibited"},
		"reject of a firewall":  {netsim.Network{Hops: 4, Reject: 2, RejectCode: 3}, liveAddress, "10.76.1.1 10.76.2.1 administratively prohibited"},
		"loop":                  {netsim.Network{Loop: 2}, liveAddress, "10.76.1.1 10.76.2.1 10.76.3.1 10.76.2.1 10.76.3.1 10.76.2.1 loop"},
		"odd addresses":         {netsim.Network{Hops: 6, RTT: time.Millisecond, Odd: odd}, liveAddress, "10.76.1.1 * * * 10.76.5.1 10.77.1.1 reached"},
		"a router as the host":  {netsim.Network{Hops: 4, Odd: map[int]netip.Addr{3: liveAddress}}, liveAddress, "10.76.1.1 10.76.2.1 10.77.1.1 reached"},
		"an address of the net": {netsim.Network{Hops: 3, Odd: map[int]netip.Addr{1: deadAddress}}, liveAddress, "10.77.255.1 10.76.2.1 10.77.1.1 reached"},
		"garbage":               {netsim.Network{Hops: 3, RTT: time.Millisecond, Garbage: 20}, liveAddress, "10.76.1.1 10.76.2.1 10.77.1.1 reached"},
		"no route":              {netsim.Network{}, netip.MustParseAddr("192.0.2.1"), "network unreachable"},
	} {
		t.Run(name, func(t *testing.T) {
			netsim.Start(t, c.net)
			netsim.RequireByDeadline(t, c.want, func(ctx context.Context) (string, error) {
				got, err := path.Trace(ctx, c.target)
				return formatTrace(t, got), err
			})
		})
	}
}

// routerAddresses returns the addresses of the simulated routers in a range of distances, each followed by a space.
func routerAddresses(from, to int) (s string) {
	for hop := from; hop <= to; hop++ {
		s += fmt.Sprintf("10.76.%d.1 ", hop)
	}
	return s
}

// formatTrace returns a trace in the form "10.76.1.1 * reached".
func formatTrace(t *testing.T, p checks.Path) string {
	t.Helper()
	var parts []string
	for i, h := range p.Hops {
		require.Equal(t, i+1, h.TTL)
		if !h.Address.IsValid() {
			parts = append(parts, "*")
			continue
		}

		require.Positive(t, h.RTT)
		parts = append(parts, h.Address.String())
	}
	if p.Reached {
		parts = append(parts, "reached")
	}

	if p.Stop != "" {
		parts = append(parts, p.Stop)
	}
	return strings.Join(parts, " ")
}

func TestMTU(t *testing.T) {
	for name, c := range map[string]struct {
		net   netsim.Network
		limit int
		want  checks.MTU
		err   error
	}{
		"ethernet":              {netsim.Network{Hops: 3, RTT: time.Millisecond}, 1500, checks.MTU{Bytes: 1500}, nil},
		"tunnel":                {netsim.Network{Hops: 3, MTUHop: 2, MTU: 1420}, 1500, checks.MTU{Bytes: 1420, Hop: routerAddress(2)}, nil},
		"narrower than floor":   {netsim.Network{Hops: 3, MTUHop: 1, MTU: 600}, 1500, checks.MTU{Bytes: 600, Hop: routerAddress(1)}, nil},
		"black hole":            {netsim.Network{Hops: 3, MTUHop: 2, MTU: 1400, BlackHole: true}, 1500, checks.MTU{Bytes: 1400, BlackHole: true}, nil},
		"black hole, VXLAN":     {netsim.Network{Hops: 3, MTUHop: 2, MTU: 1450, BlackHole: true}, 1500, checks.MTU{Bytes: 1450, BlackHole: true}, nil},
		"tight black hole":      {netsim.Network{Hops: 3, MTUHop: 2, MTU: 1300, BlackHole: true}, 1500, checks.MTU{Bytes: 1280, BlackHole: true}, nil},
		"nine of ten are lost":  {netsim.Network{Hops: 3, Limited: 1450, Spared: 10}, 1500, checks.MTU{Bytes: 1500}, nil},
		"own interface":         {netsim.Network{Hops: 2}, 9000, checks.MTU{Bytes: 1500}, nil},
		"a lie of the router":   {netsim.Network{Hops: 3, MTUHop: 2, MTU: 20}, 1500, checks.MTU{}, path.ErrNoReply},
		"host mute":             {netsim.Network{Hops: 3, NoUDP: true}, 1500, checks.MTU{}, path.ErrNoReply},
		"tunnel, and host mute": {netsim.Network{Hops: 3, NoUDP: true, MTUHop: 1, MTU: 1400}, 1500, checks.MTU{Bytes: 1400, Hop: routerAddress(1)}, nil},
		"small limit":           {netsim.Network{Hops: 3}, 576, checks.MTU{Bytes: 576}, nil},
		"garbage":               {netsim.Network{Hops: 3, MTUHop: 2, MTU: 1400, Garbage: 50}, 1500, checks.MTU{Bytes: 1400, Hop: routerAddress(2)}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			netsim.Start(t, c.net)
			netsim.RequireByDeadline(t, c.want, func(ctx context.Context) (checks.MTU, error) {
				got, err := path.DiscoverMTU(ctx, liveAddress, c.limit)
				if c.err != nil {
					require.ErrorIs(t, err, c.err)
					return got, nil
				}
				return got, err
			})
		})
	}
}

func routerAddress(hop byte) netip.Addr { return netip.AddrFrom4([4]byte{10, 76, hop, 1}) }

// Trace and DiscoverMTU need no privileges.
func TestAsNobody(t *testing.T) {
	checkstest.SkipUnlessRoot(t)
	netsim.Start(t, netsim.Network{Hops: 3, MTUHop: 2, MTU: 1400})
	const nobody = 65534 // Only this thread changes its user, and it ends with the test.
	_, _, errno := syscall.RawSyscall(syscall.SYS_SETRESUID, nobody, nobody, nobody)
	require.Zero(t, errno)

	got, err := path.Trace(t.Context(), liveAddress)
	require.NoError(t, err)
	require.Equal(t, "10.76.1.1 10.76.2.1 10.77.1.1 reached", formatTrace(t, got))
	mtu, err := path.DiscoverMTU(t.Context(), liveAddress, 1500)
	require.NoError(t, err)
	require.Equal(t, checks.MTU{Bytes: 1400, Hop: routerAddress(2)}, mtu)
}

func TestLoopback(t *testing.T) {
	got, err := path.Trace(t.Context(), localhost)
	require.NoError(t, err)
	require.Equal(t, "127.0.0.1 reached", formatTrace(t, got))
	mtu, err := path.DiscoverMTU(t.Context(), localhost, 1500)
	require.NoError(t, err)
	require.Equal(t, checks.MTU{Bytes: 1500}, mtu)
}

// If no neighbour answers the ARP request, the local kernel reports the host as unreachable.
func TestNothingLeftTheNode(t *testing.T) {
	netsim.Start(t, netsim.Network{})
	for _, args := range []string{
		"link add near type veth peer name far", "addr add 192.0.2.1/24 dev near", "link set far up", "link set near up",
	} {
		if output, err := exec.Command("ip", strings.Fields(args)...).CombinedOutput(); err != nil {
			need.Lacks(t, "ip %s: %v: %s", args, err, output)
		}
	}

	for name, value := range map[string]string{"mcast_solicit": "1", "retrans_time_ms": "10"} {
		require.NoError(t, os.WriteFile("/proc/sys/net/ipv4/neigh/near/"+name, []byte(value), 0))
	}
	got, err := path.Trace(t.Context(), netip.MustParseAddr("192.0.2.2"))
	require.NoError(t, err)
	require.Equal(t, "host unreachable", formatTrace(t, got))
}

func TestIPv6(t *testing.T) {
	_, err := path.Trace(t.Context(), netip.IPv6Loopback())
	require.ErrorContains(t, err, "only IPv4")
}

func TestInterrupt(t *testing.T) {
	netsim.Start(t, netsim.Network{Hops: 3})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := path.Trace(ctx, deadAddress)
	require.ErrorIs(t, err, context.Canceled)

	// It returns what was seen by then. Such a trace may end by itself, so it is interrupted early.
	netsim.RequireByDeadline(t, "10.76.1.1 10.76.2.1 no reply", func(attempt context.Context) (string, error) {
		deadline, _ := attempt.Deadline()
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		time.AfterFunc(time.Until(deadline)/25, cancel)

		got, err := path.Trace(ctx, deadAddress)
		if !errors.Is(err, context.Canceled) {
			return "not interrupted", err
		}
		return formatTrace(t, got), nil
	})
}

func BenchmarkPathAlive(b *testing.B) {
	netsim.Start(b, netsim.Network{Hops: 8, RTT: 5 * time.Millisecond})
	for b.Loop() {
		got, err := path.Trace(b.Context(), liveAddress)
		require.NoError(b, err)
		require.Len(b, got.Hops, 8)
	}

	b.ReportMetric(float64(b.Elapsed())/float64(b.N)/float64(40*time.Millisecond), "RTTs/op")
}

func BenchmarkPathSilentHop(b *testing.B) {
	netsim.Start(b, netsim.Network{Hops: 8, RTT: 5 * time.Millisecond, Silent: []int{3}})
	for b.Loop() {
		got, err := path.Trace(b.Context(), liveAddress)
		require.NoError(b, err)
		require.Len(b, got.Hops, 8)
	}
}

func BenchmarkPathDead(b *testing.B) {
	netsim.Start(b, netsim.Network{Hops: 8, RTT: 5 * time.Millisecond})
	for b.Loop() {
		ctx, cancel := context.WithTimeout(b.Context(), time.Second)
		got, err := path.Trace(ctx, deadAddress)
		cancel()
		require.NoError(b, err)
		require.Len(b, got.Hops, 7)
	}
}

func BenchmarkMTU(b *testing.B) {
	netsim.Start(b, netsim.Network{Hops: 8, RTT: 5 * time.Millisecond})
	for b.Loop() {
		got, err := path.DiscoverMTU(b.Context(), liveAddress, 1500)
		require.NoError(b, err)
		require.Equal(b, 1500, got.Bytes)
	}
}
