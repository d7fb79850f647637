package clock

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/beevik/ntp"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/fakentp"
	"carbonio-check/fixtures/pipe"
)

// offsetTolerance is the error that a busy machine may add to a measured offset.
const offsetTolerance = 500 * time.Millisecond

// observeOneServer runs the server probe on one address, and requires that the data can be encoded as JSON.
func observeOneServer(t testing.TB, ctx context.Context, network checks.Network, address string) (timeServerData, error) {
	data, err := observeTimeServer(ctx, checks.Host{Network: network}, serverTarget{Name: "ntp", Address: address})
	_, marshalErr := json.Marshal(data)
	require.NoError(t, marshalErr)
	return data, err
}

func startFakeNTP(t testing.TB, options fakentp.Options) string {
	server, err := fakentp.Start(options)
	require.NoError(t, err)
	t.Cleanup(func() { server.Close() })
	return server.Addr()
}

// observeFakeNTP runs the server probe on a fake in memory.
func observeFakeNTP(t *testing.T, ctx context.Context, options fakentp.Options) (timeServerData, error) {
	address := netip.MustParseAddrPort("10.0.0.123:123")

	var requests atomic.Int64
	dial := func(context.Context, string, string) (net.Conn, error) {
		// Each request has a socket of its own, and so a fake of its own.
		options := options
		if options.Limit > 0 && requests.Add(1) > int64(options.Limit) {
			options.Silent = true
		}

		clientEnd, serverEnd := pipe.NewUDP(netip.MustParseAddrPort("10.0.0.1:40000"), address)
		server := fakentp.Serve(serverEnd, options)
		t.Cleanup(func() { server.Close() })
		return clientEnd, nil
	}
	return observeOneServer(t, ctx, checkstest.FakeNetwork{DialFunc: dial}, address.String())
}

func TestObserveServer(t *testing.T) {
	tests := map[string]struct {
		options fakentp.Options
		want    func(t *testing.T, data timeServerData)
	}{
		"correct time": {
			options: fakentp.Options{},
			want: func(t *testing.T, data timeServerData) {
				require.Equal(t, queriesPerServer, data.Replies)
				require.Empty(t, data.Best.FailedTest)
				require.Equal(t, 2, data.Best.Stratum)
				require.Less(t, data.Best.Offset.Abs(), offsetTolerance)
			},
		},
		"an hour ahead": {
			options: fakentp.Options{Offset: time.Hour},
			want: func(t *testing.T, data timeServerData) {
				require.InDelta(t, time.Hour, data.Best.Offset, float64(offsetTolerance))
			},
		},
		"a day behind": {
			options: fakentp.Options{Offset: -24 * time.Hour},
			want: func(t *testing.T, data timeServerData) {
				require.InDelta(t, -24*time.Hour, data.Best.Offset, float64(offsetTolerance))
			},
		},
		"after 2036": {
			options: fakentp.Options{Offset: 15 * 365 * 24 * time.Hour},
			want: func(t *testing.T, data timeServerData) {
				require.InDelta(t, 15*365*24*time.Hour, data.Best.Offset, float64(offsetTolerance))
			},
		},
		"far away": {
			options: fakentp.Options{Delay: 30 * time.Millisecond},
			want: func(t *testing.T, data timeServerData) {
				require.GreaterOrEqual(t, data.Best.Delay, 29*time.Millisecond)
				require.Less(t, data.Best.Offset.Abs(), offsetTolerance)
			},
		},
		"not synchronised": {
			options: fakentp.Options{Stratum: 16},
			want: func(t *testing.T, data timeServerData) {
				require.Equal(t, 16, data.Best.Stratum)
				require.NotEmpty(t, data.Best.FailedTest)
			},
		},
		"leap indicator 3": {
			options: fakentp.Options{Leap: 3},
			want: func(t *testing.T, data timeServerData) {
				require.Equal(t, 3, data.Best.Leap)
				require.NotEmpty(t, data.Best.FailedTest)
			},
		},
		"kiss of death": {
			options: fakentp.Options{Kiss: "DENY"},
			want: func(t *testing.T, data timeServerData) {
				require.Equal(t, "DENY", data.Best.Kiss)
				require.NotEmpty(t, data.Best.FailedTest)
			},
		},
		"negative delay": {
			options: fakentp.Options{Offset: 5 * time.Second, Held: 10 * time.Second},
			want: func(t *testing.T, data timeServerData) {
				require.Equal(t, rejectReasonNegativeDelay, data.Best.FailedTest)
			},
		},
		"far from the root": {
			options: fakentp.Options{Root: 17 * time.Second},
			want: func(t *testing.T, data timeServerData) {
				require.Equal(t, rejectReasonRootDistance, data.Best.FailedTest)
			},
		},
		"close enough to the root": {
			options: fakentp.Options{Root: 4 * time.Second},
			want: func(t *testing.T, data timeServerData) {
				require.Empty(t, data.Best.FailedTest)
				require.InDelta(t, 4*time.Second, data.Best.RootDistance, float64(10*time.Millisecond),
					"the judge decides whether the time service accepts this distance")
			},
		},
		"after stray packets": {
			options: fakentp.Options{Stray: 2},
			want: func(t *testing.T, data timeServerData) {
				require.Equal(t, queriesPerServer, data.Replies)
				require.Empty(t, data.Best.FailedTest)
			},
		},
		"garbage": {
			options: fakentp.Options{Garbage: true},
			want: func(t *testing.T, data timeServerData) {
				require.Nil(t, data.Best)
				require.Equal(t, peer.WrongProtocol, data.Contact.State)
				require.Contains(t, data.Contact.Words, "invalid mode")
			},
		},
		"forged": {
			options: fakentp.Options{Forged: true},
			want: func(t *testing.T, data timeServerData) {
				require.Nil(t, data.Best)
				require.Equal(t, peer.WrongProtocol, data.Contact.State)
				require.Contains(t, data.Contact.Words, "didn't match")
			},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			bubble.Run(t, func(t *testing.T) {
				ctx := t.Context()
				if test.options.Garbage || test.options.Forged { // The probe waits for a valid reply until its deadline.
					short, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
					defer cancel()
					ctx = short
				}

				data, err := observeFakeNTP(t, ctx, test.options)
				require.NoError(t, err)

				test.want(t, data)
			})
		})
	}
}

// The fake NTP server cannot fail every sanity test, so this test builds the replies directly.
func TestInsane(t *testing.T) {
	now := time.Now()

	valid := ntp.Response{
		Stratum:       2,
		ReferenceTime: now.Add(-72 * time.Hour),
		Timestamps: ntp.ProtocolTimestamps{
			ClientXmit: now,
			ServerRecv: now.Add(time.Millisecond),
			ServerXmit: now.Add(time.Millisecond),
			ClientRecv: now.Add(2 * time.Millisecond),
		},
	}

	require.Empty(t, failedSanityTest(&valid), "an old reference time is valid if the root distance is small")

	tests := map[string]func(refclock *ntp.Response){
		rejectReasonKissOfDeath:         func(r *ntp.Response) { r.Stratum = 0 },
		rejectReasonUnsynchronized:      func(r *ntp.Response) { r.Leap = ntp.LeapNotInSync },
		rejectReasonRootDistance:        func(r *ntp.Response) { r.RootDelay = 32 * time.Second },
		rejectReasonBeforeReferenceTime: func(r *ntp.Response) { r.ReferenceTime = now.Add(time.Second) },
		rejectReasonNegativeDelay:       func(r *ntp.Response) { r.Timestamps.ServerRecv = now.Add(-10 * time.Second) },
	}

	for want, change := range tests {
		response := valid
		change(&response)
		require.Equal(t, want, failedSanityTest(&response))
	}
}

// A server that does not respond is a result, which the probe must return before its deadline.
func TestObserveServerSilent(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		data, err := observeFakeNTP(t, ctx, fakentp.Options{Silent: true})
		require.NoError(t, err)
		require.NoError(t, ctx.Err())
		require.Equal(t, timeServerData{Contact: peer.Contact{State: peer.NoResponse}}, data)
	})
}

func TestObserveServerNobodyListens(t *testing.T) {
	server, err := fakentp.Start(fakentp.Options{})
	require.NoError(t, err)
	server.Close()
	data, err := observeOneServer(t, t.Context(), checkstest.FakeNetwork{}, server.Addr())
	require.NoError(t, err)
	require.Equal(t, peer.Contact{State: peer.Refused}, data.Contact)
}

// An interrupted probe returns an error. It must not report the server as unresponsive.
func TestObserveServerInterrupted(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(20*time.Millisecond, cancel)
		_, err := observeFakeNTP(t, ctx, fakentp.Options{Silent: true})
		require.ErrorIs(t, err, context.Canceled)
	})
}

// A rate-limited server replies only to the first request. The probe must not wait until its deadline for the rest.
func TestObserveServerThatLimitsItsRate(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		start := time.Now()
		data, err := observeFakeNTP(t, ctx, fakentp.Options{Limit: 1})
		require.NoError(t, err)
		require.Equal(t, 1, data.Replies)
		require.Empty(t, data.Best.FailedTest)
		require.Less(t, time.Since(start), 10*time.Second)
	})
}

// A reply's arrival time is the kernel's timestamp, not the time at which the probe read the reply.
func TestObserveServerUsesKernelTimestamp(t *testing.T) {
	server := startFakeNTP(t, fakentp.Options{})

	fakeNetwork := checkstest.FakeNetwork{
		DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := (&net.Dialer{}).DialContext(ctx, network, address)
			return &lateTimestampConn{Conn: conn}, err
		},
	}

	got, err := observeOneServer(t, t.Context(), fakeNetwork, server)
	require.NoError(t, err)
	require.NotNil(t, got.Best)

	// The reply appears to take four hours, and the request no time.
	require.InDelta(t, 4*time.Hour, got.Best.Delay, float64(time.Minute))
	require.InDelta(t, -2*time.Hour, got.Best.Offset, float64(time.Minute))
}

// lateTimestampConn is a connection that reports every packet as received four hours in the future.
type lateTimestampConn struct {
	net.Conn
	read bool
}

func (c *lateTimestampConn) Read(b []byte) (int, error) {
	c.read = true
	return c.Conn.Read(b)
}

func (c *lateTimestampConn) Received() time.Time {
	if !c.read {
		return time.Time{}
	}
	return time.Now().Add(4 * time.Hour)
}

func TestObserveServerByName(t *testing.T) {
	_, port, _ := strings.Cut(startFakeNTP(t, fakentp.Options{}), ":")
	deadAddress := netip.MustParseAddr("127.0.0.2")

	network := checkstest.FakeNetwork{LookupFunc: func(_ context.Context, name string) ([]netip.Addr, error) {
		switch name {
		case "ntp.example.com":
			return []netip.Addr{deadAddress, netip.MustParseAddr("127.0.0.1")}, nil
		case "empty.example.com":
			return nil, nil
		}
		return nil, fmt.Errorf("lookup %s: no such host", name)
	}}

	data, err := observeOneServer(t, t.Context(), network, "ntp.example.com:"+port)
	require.NoError(t, err)
	require.Equal(t, "127.0.0.1:"+port, data.Best.Address, "one of the two addresses is enough")
	require.Equal(t, queriesPerServer/2, data.Replies)

	data, err = observeOneServer(t, t.Context(), network, "gone.example.com:"+port)
	require.NoError(t, err)
	require.Equal(t, timeServerData{ResolveErr: "lookup gone.example.com: no such host"}, data)

	data, err = observeOneServer(t, t.Context(), network, "empty.example.com:"+port)
	require.NoError(t, err)
	require.Equal(t, timeServerData{ResolveErr: "it has no address"}, data)
}

// A failure on this machine is a probe error, because it proves nothing about the server.
func TestObserveServerLocalFailure(t *testing.T) {
	tests := map[string]syscall.Errno{
		"no descriptors":   syscall.EMFILE,
		"a local firewall": syscall.EPERM,
	}

	for name, cause := range tests {
		t.Run(name, func(t *testing.T) {
			network := checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
				return nil, &net.OpError{Op: "dial", Net: "udp", Err: os.NewSyscallError("socket", cause)}
			}}
			data, err := observeOneServer(t, t.Context(), network, "10.0.0.1:123")
			require.ErrorIs(t, err, cause)
			require.Zero(t, data)
		})
	}

	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()

	silentResolver := checkstest.FakeNetwork{LookupFunc: func(ctx context.Context, _ string) ([]netip.Addr, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	}}

	_, err := observeOneServer(t, ctx, silentResolver, "ntp.example.com:123")
	require.ErrorIs(t, err, context.DeadlineExceeded, "the resolver does not respond")
}

func TestIsBetterReply(t *testing.T) {
	slow := ntpReply{Delay: 40 * time.Millisecond}
	quick := ntpReply{Delay: 9 * time.Millisecond}
	refused := ntpReply{Delay: time.Millisecond, FailedTest: "kiss of death received"}

	tests := []struct {
		reply, other ntpReply
		want         bool
	}{{quick, slow, true}, {slow, quick, false}, {slow, refused, true}, {refused, slow, false}}

	for _, test := range tests {
		require.Equal(t, test.want, isBetterReply(test.reply, test.other), "%v %v", test.reply, test.other)
	}
}

// The four queries run concurrently, so a server that is 20 ms away should cost one round trip.
func BenchmarkOffset(b *testing.B) {
	address := startFakeNTP(b, fakentp.Options{Delay: 20 * time.Millisecond})
	for b.Loop() {
		data, err := observeOneServer(b, b.Context(), checkstest.FakeNetwork{}, address)
		if err != nil || data.Replies != queriesPerServer {
			b.Fatal(data, err)
		}
	}
}
