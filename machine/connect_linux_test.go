package machine

import (
	"context"
	"errors"
	"io"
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
	"carbonio-check/fixtures/netsim"
)

// Connect gives the same results as a dial for each port, over IPv4 and IPv6, and leaves no socket open.
func TestConnect(t *testing.T) {
	defer goleak.VerifyNone(t)
	for _, host := range []string{"127.0.0.1", "::1"} {
		l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
		require.NoError(t, err)
		closed, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
		require.NoError(t, err)
		require.NoError(t, closed.Close())

		port := func(l net.Listener) int { return l.Addr().(*net.TCPAddr).Port }

		before := countOpenDescriptors(t)
		errs := Net{}.Connect(t.Context(), netip.MustParseAddr(host), []int{port(l), port(closed), port(l)})
		require.Equal(t, before, countOpenDescriptors(t))
		require.Len(t, errs, 3)
		require.NoError(t, errs[0])
		require.ErrorIs(t, errs[1], syscall.ECONNREFUSED)
		require.EqualError(t, errs[1], "connect: connection refused")
		require.NoError(t, errs[2])

		for range 2 {
			conn, err := l.Accept()
			require.NoError(t, err)
			require.NoError(t, conn.SetReadDeadline(time.Now().Add(10*time.Second)))
			_, err = conn.Read(make([]byte, 1))
			require.ErrorIs(t, err, io.EOF)
			require.NoError(t, conn.Close())
		}

		require.NoError(t, l.Close())
	}
	require.Empty(t, Net{}.Connect(t.Context(), liveAddress, nil))
}

func countOpenDescriptors(t *testing.T) int {
	open, err := os.ReadDir("/proc/self/fd")
	require.NoError(t, err)
	return len(open)
}

func TestConnectRejected(t *testing.T) {
	netsim.Start(t, netsim.Network{Hops: 3, Reject: 2, RejectCode: 3})
	for _, err := range (Net{}).Connect(t.Context(), liveAddress, []int{8301, 8302}) {
		rejected, ok := errors.AsType[*checks.RejectedError](err)
		require.True(t, ok, "%v", err)
		require.Equal(t, checks.RejectedError{By: netip.MustParseAddr("10.76.2.1"), Reason: "port unreachable", Err: unix.ECONNREFUSED}, *rejected)
	}
}

// An attempt on a filtered port ends with the context, or after Net.Patience.
func TestConnectFiltered(t *testing.T) {
	netsim.Start(t, netsim.Network{})
	silent := func(ctx context.Context, n Net) {
		for _, err := range n.Connect(ctx, deadAddress, []int{1, 2, 3}) {
			var timeout net.Error
			require.ErrorAs(t, err, &timeout)
			require.True(t, timeout.Timeout())
		}
	}

	silent(shortContext(t), Net{})
	silent(t.Context(), Net{Patience: time.Millisecond})

	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(time.Millisecond, cancel)
	require.ErrorIs(t, Net{}.Connect(ctx, deadAddress, []int{1})[0], context.Canceled)
}

// Without a route to the address, the attempt fails at once.
func TestConnectNowhere(t *testing.T) {
	netsim.Start(t, netsim.Network{})
	require.ErrorIs(t, Net{}.Connect(t.Context(), netip.MustParseAddr("192.0.2.1"), []int{1})[0], syscall.ENETUNREACH)
}

// One descriptor besides that of epoll is enough for all ports. With fewer, each port gets the error for exhausted
// resources.
func TestConnectWithoutDescriptors(t *testing.T) {
	var limit syscall.Rlimit
	require.NoError(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit))
	defer func() { require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit)) }()
	for free, want := range map[int]int{0: 3, 1: 3, 2: 0} { // The map gives the failed ports for each number of free descriptors.
		var held []*os.File
		for range countOpenDescriptors(t) { // These files fill every gap among the open descriptors.
			f, err := os.Open(os.DevNull)
			require.NoError(t, err)

			held = append(held, f)
		}
		next, err := unix.FcntlInt(held[0].Fd(), unix.F_DUPFD_CLOEXEC, 0)
		require.NoError(t, err)
		require.NoError(t, unix.Close(next))
		require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: uint64(next + free), Max: limit.Max}))

		errs := Net{}.Connect(t.Context(), netip.MustParseAddr("127.0.0.1"), []int{1, 1, 1})
		require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit))
		lacking := 0
		for _, err := range errs {
			if checks.IsResourceExhausted(err) {
				lacking++
			}
		}

		require.Equal(t, want, lacking, "%v", errs)
		for _, f := range held {
			require.NoError(t, f.Close())
		}
	}
}
