package network

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func contextWithTimeout(t *testing.T, d time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

// toJSON returns probe data in the form that an observations file holds.
func toJSON(t *testing.T, data any) string {
	t.Helper()
	raw, err := json.Marshal(data)
	require.NoError(t, err)
	return string(raw)
}

// observeSvc2 runs the node probe against svc2 and returns its data as JSON.
func observeSvc2(ctx context.Context, t *testing.T, n checkstest.FakeNetwork, trace bool) string {
	t.Helper()

	data, err := observePingTraceMTU(ctx, checks.Host{Network: n}, checks.Target[pingTraceMTUParams]{
		Address: "10.0.0.12",
		Ask:     pingTraceMTUParams{Pings: pingCount, MTU: 1500, Trace: trace},
	})
	require.NoError(t, err)

	return toJSON(t, data)
}

// healthyNetwork returns a network on which everything answers.
func healthyNetwork() checkstest.FakeNetwork {
	return checkstest.FakeNetwork{
		PingFunc: func(_ context.Context, _ netip.Addr, count int) (checks.Echo, error) {
			return checks.Echo{
				Sent:     count,
				Received: count,
				Min:      time.Millisecond,
				Avg:      2 * time.Millisecond,
				Max:      3 * time.Millisecond,
			}, nil
		},
		TraceFunc: func(_ context.Context, a netip.Addr) (checks.Path, error) {
			return checks.Path{Hops: []checks.Hop{{TTL: 1, Address: a, RTT: 1}}, Reached: true}, nil
		},
		MTUFunc: func(_ context.Context, _ netip.Addr, limit int) (checks.MTU, error) {
			return checks.MTU{Bytes: limit}, nil
		},
	}
}

func TestObserveNode(t *testing.T) {
	require.JSONEq(t, `{"echo":{"sent":3,"received":3,"min":1000000,"avg":2000000,"max":3000000},"mtu":{"bytes":1500}}`,
		observeSvc2(contextWithTimeout(t, time.Minute), t, healthyNetwork(), false))
	require.Contains(t, observeSvc2(contextWithTimeout(t, time.Minute), t, healthyNetwork(), true),
		`"path":{"hops":[{"ttl":1,"address":"10.0.0.12","rtt":1}],"reached":true}`)
}

func TestObserveNodeTracesOnlyAfterTheMTU(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hasMTU atomic.Bool
		n := healthyNetwork()
		trace := n.TraceFunc
		n.MTUFunc = func(ctx context.Context, _ netip.Addr, limit int) (checks.MTU, error) {
			<-ctx.Done()
			hasMTU.Store(true)
			return checks.MTU{Bytes: limit}, nil
		}
		n.TraceFunc = func(ctx context.Context, address netip.Addr) (checks.Path, error) {
			assert.True(t, hasMTU.Load(), "the trace takes the ICMP errors that the MTU needs")
			assert.NoError(t, ctx.Err())
			return trace(ctx, address)
		}

		require.Contains(t, observeSvc2(contextWithTimeout(t, time.Minute), t, n, true), `"reached":true`)
	})
}

// If only the path is requested, the probe neither pings nor measures the MTU.
func TestObserveNodeOnlyRequestedMeasurements(t *testing.T) {
	n := healthyNetwork()
	n.PingFunc = nil
	n.MTUFunc = nil

	data, err := observePingTraceMTU(contextWithTimeout(t, time.Minute), checks.Host{Network: n},
		checks.Target[pingTraceMTUParams]{Address: "10.0.0.12", Ask: pingTraceMTUParams{Trace: true}})
	require.NoError(t, err)
	require.JSONEq(t, `{"path":{"hops":[{"ttl":1,"address":"10.0.0.12","rtt":1}],"reached":true}}`, toJSON(t, data))
}

// If a node answers neither ping nor trace, one of its ports may still show that it is alive.
func TestObserveSilentNodeByItsPorts(t *testing.T) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()

	network := healthyNetwork()
	network.PingFunc = func(_ context.Context, _ netip.Addr, count int) (checks.Echo, error) {
		return checks.Echo{Sent: count}, nil
	}
	network.TraceFunc = func(context.Context, netip.Addr) (checks.Path, error) {
		return checks.Path{Stop: traceStopNoReply}, nil
	}

	ports := portsByProtocol{protocolTCP: []int{portNumber(listener.Addr())}}
	data, err := observePingTraceMTU(contextWithTimeout(t, time.Minute), checks.Host{Network: network},
		checks.Target[pingTraceMTUParams]{
			Address: "127.0.0.1",
			Ask:     pingTraceMTUParams{Pings: 1, MTU: 1500, Ports: ports},
		})
	require.NoError(t, err)
	require.JSONEq(t,
		`{"echo":{"sent":1,"received":0},"path":{"hops":null,"reached":false,"stop":"no reply"},`+
			`"ports":[{"state":"open","ports":`+toJSON(t, ports)+`}]}`, toJSON(t, data))
}

// A ping that times out leaves half of the probe's time for the trace.
func TestObserveDeadNode(t *testing.T) {
	network := healthyNetwork()
	var waited time.Time

	network.PingFunc = func(ctx context.Context, _ netip.Addr, count int) (checks.Echo, error) {
		<-ctx.Done()
		waited, _ = ctx.Deadline()
		return checks.Echo{Sent: count}, nil
	}
	network.TraceFunc = func(ctx context.Context, _ netip.Addr) (checks.Path, error) {
		deadline, _ := ctx.Deadline()
		require.True(t, deadline.After(waited), "the ping must leave time for the trace")
		return checks.Path{Stop: "no reply"}, nil
	}
	network.MTUFunc = nil

	require.JSONEq(t, `{"echo":{"sent":3,"received":0},"path":{"hops":null,"reached":false,"stop":"no reply"}}`,
		observeSvc2(contextWithTimeout(t, 50*time.Millisecond), t, network, false))
}

// If the user may not ping, the trace shows whether a node is alive.
func TestObserveNodeWithoutPing(t *testing.T) {
	n := healthyNetwork()
	n.PingFunc = nil
	require.JSONEq(t,
		`{"echo_unseen":{"code":"denied","words":"permission denied"},`+
			`"path":{"hops":[{"ttl":1,"address":"10.0.0.12","rtt":1}],"reached":true},"mtu":{"bytes":1500}}`,
		observeSvc2(contextWithTimeout(t, time.Minute), t, n, false))
}

func TestObserveNodeKeepsPartialData(t *testing.T) {
	n := healthyNetwork()
	n.MTUFunc = nil
	n.TraceFunc = nil

	require.JSONEq(t,
		`{"echo":{"sent":3,"received":3,"min":1000000,"avg":2000000,"max":3000000},`+
			`"path_unseen":{"code":"denied","words":"permission denied"},`+
			`"mtu_unseen":{"code":"denied","words":"permission denied"}}`,
		observeSvc2(contextWithTimeout(t, time.Minute), t, n, true))
}

func TestObserveWithoutAddress(t *testing.T) {
	_, err := observePingTraceMTU(t.Context(), checks.Host{Network: healthyNetwork()},
		checks.Target[pingTraceMTUParams]{Name: "mbox1.example.com"})
	require.ErrorIs(t, err, checks.ErrNoAddress)

	data, err := observePorts(t.Context(), checks.Host{Network: healthyNetwork()},
		checks.Target[portsByProtocol]{Ask: portsByProtocol{protocolTCP: []int{22}}})
	require.ErrorIs(t, err, checks.ErrNoAddress)
	require.Nil(t, data)
}

// observePortsAsJSON runs the ports probe against address and returns its data as JSON.
func observePortsAsJSON(
	ctx context.Context, t *testing.T, n checkstest.FakeNetwork, address string, params portsByProtocol,
) (string, error) {
	t.Helper()
	data, err := observePorts(ctx, checks.Host{Network: n},
		checks.Target[portsByProtocol]{Address: address, Ask: params})
	return toJSON(t, data), err
}

// portNumber returns the port of a socket address.
func portNumber(a net.Addr) int { return int(netip.MustParseAddrPort(a.String()).Port()) }

func TestObserveTCP(t *testing.T) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	require.NoError(t, err)

	// The kernel completes the handshake without Accept.
	at := portsByProtocol{protocolTCP: []int{portNumber(listener.Addr())}}
	got, err := observePortsAsJSON(contextWithTimeout(t, time.Minute), t, checkstest.FakeNetwork{}, "127.0.0.1", at)
	require.NoError(t, err)
	require.JSONEq(t, `[{"state":"open","ports":{"tcp":`+toJSON(t, at[protocolTCP])+`}}]`, got)
	require.NoError(t, listener.Close())

	got, err = observePortsAsJSON(contextWithTimeout(t, time.Minute), t, checkstest.FakeNetwork{}, "127.0.0.1", at)
	require.NoError(t, err)
	require.JSONEq(t, `[{"state":"refused","ports":{"tcp":`+toJSON(t, at[protocolTCP])+`}}]`, got)
}

func TestObserveUDP(t *testing.T) {
	conn, err := net.ListenPacket("udp4", "127.0.0.1:0")
	require.NoError(t, err)

	at := portsByProtocol{protocolUDP: []int{portNumber(conn.LocalAddr())}}
	port := toJSON(t, at[protocolUDP])

	got, err := observePortsAsJSON(contextWithTimeout(t, 50*time.Millisecond), t, checkstest.FakeNetwork{}, "127.0.0.1",
		at)
	require.NoError(t, err)
	require.JSONEq(t, `[{"state":"silent","ports":{"udp":`+port+`}}]`, got)
	require.NoError(t, conn.SetReadDeadline(time.Now().Add(time.Minute)))

	n, from, err := conn.ReadFrom(make([]byte, 10))
	require.NoError(t, err)
	require.Zero(t, n, "an empty datagram")
	require.NotNil(t, from)

	done := make(chan struct{})

	go func() {
		defer close(done)
		_, from, err := conn.ReadFrom(make([]byte, 10))
		if err == nil {
			_, _ = conn.WriteTo([]byte("who is there?"), from)
		}
	}()

	got, err = observePortsAsJSON(contextWithTimeout(t, time.Minute), t, checkstest.FakeNetwork{}, "127.0.0.1", at)
	require.NoError(t, err)
	require.JSONEq(t, `[{"state":"open","ports":{"udp":`+port+`}}]`, got)

	<-done
	require.NoError(t, conn.Close())

	got, err = observePortsAsJSON(t.Context(), t, checkstest.FakeNetwork{}, "127.0.0.1", at)
	require.NoError(t, err)
	require.JSONEq(t, `[{"state":"refused","ports":{"udp":`+port+`}}]`, got)
}

// A rateLimitedKernel sends one ICMP error a second. It has already used up its initial burst of six.
type rateLimitedKernel struct {
	mu    sync.Mutex
	since time.Time // This is the time of the last ICMP error, or of the start.
	drops int       // A firewall drops the datagrams to this port.
}

// dial returns a UDP socket whose datagrams the kernel answers.
func (k *rateLimitedKernel) dial(_ context.Context, _, address string) (net.Conn, error) {
	return &fakeUDPConn{rateLimitedKernel: k, port: int(netip.MustParseAddrPort(address).Port())}, nil
}

type fakeUDPConn struct {
	net.Conn
	*rateLimitedKernel
	port    int
	until   time.Time
	refused bool
}

func (d *fakeUDPConn) Close() error { return nil }
func (d *fakeUDPConn) SetReadDeadline(t time.Time) error {
	d.until = t
	return nil
}

func (d *fakeUDPConn) Write([]byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.port != d.drops && time.Since(d.since) >= time.Second {
		d.since = time.Now()
		d.refused = true
	}

	return 0, nil
}

func (d *fakeUDPConn) Read([]byte) (int, error) {
	if d.refused {
		return 0, syscall.ECONNREFUSED
	}
	<-time.After(time.Until(d.until)) // This waits on the fake clock of synctest.
	return 0, os.ErrDeadlineExceeded
}

// Silent UDP ports are retried one after the other, as slowly as a kernel sends ICMP errors.
// That matters when a previous run has just used up the kernel's burst.
func TestObserveUDPAtTheKernelsPace(t *testing.T) {
	observe := func(t *testing.T, kernel *rateLimitedKernel, params ...int) string {
		t.Helper()

		var got string

		synctest.Test(t, func(t *testing.T) {
			kernel.since = time.Now()
			var err error
			got, err = observePortsAsJSON(contextWithTimeout(t, 5*time.Second), t,
				checkstest.FakeNetwork{DialFunc: kernel.dial}, "10.0.0.12", portsByProtocol{protocolUDP: params})
			require.NoError(t, err)
		})

		return got
	}

	require.JSONEq(t, `[{"state":"refused","ports":{"udp":[8301,8302,8600]}}]`,
		observe(t, &rateLimitedKernel{}, 8301, 8302, 8600))
	require.JSONEq(t, `[{"state":"silent","paced":true,"ports":{"udp":[8301]}}]`,
		observe(t, &rateLimitedKernel{drops: 8301}, 8301))

	many := []int{1, 2, 3, 4, 5, 6, 7, 8}
	require.Contains(t, observe(t, &rateLimitedKernel{}, many...), `{"state":"silent","ports":`,
		"for so many there is no time: not paced")
}

// The greeting is read if the server speaks first in the port's protocol. Any other port is only reported as open.
func TestObserveGreetings(t *testing.T) {
	tests := map[string]string{
		"220 mbox1.example.com LMTP ready\r\n": `"state":"open","greeted":true`,
		"HTTP/1.1 400 Bad Request\r\n\r\n":     `"state":"stranger","words":"HTTP/1.1 400 Bad Request"`,
	}

	for greetings, want := range tests {
		address := checkstest.Serve(t, func(conn net.Conn) { _, _ = io.WriteString(conn, greetings) })
		got, err := observePortsAsJSON(contextWithTimeout(t, time.Minute), t, networkDialing(address), "10.0.0.12",
			portsByProtocol{protocolTCP: []int{7025, 389}})
		require.NoError(t, err)
		require.JSONEq(t, `[{`+want+`,"ports":{"tcp":[7025]}},{"state":"open","ports":{"tcp":[389]}}]`, got)
	}
}

// networkDialing returns a network on which every connection goes to address.
func networkDialing(address string) checkstest.FakeNetwork {
	return checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, address)
	}}
}

// failingNetwork returns a network on which every dial fails with err. If err is nil, every dial times out.
func failingNetwork(err error) checkstest.FakeNetwork {
	return checkstest.FakeNetwork{
		DialFunc: func(ctx context.Context, _, address string) (net.Conn, error) {
			err := err
			if err == nil {
				<-ctx.Done()
				err = ctx.Err()
			}

			return nil, &net.OpError{
				Op:   "dial",
				Net:  "tcp",
				Addr: net.TCPAddrFromAddrPort(netip.MustParseAddrPort(address)),
				Err:  err,
			}
		},
		LookupFunc: lookupSucceeds,
	}
}

func dialRefused(ctx context.Context, _, _ string) (net.Conn, error) {
	return nil, os.NewSyscallError("connect", syscall.ECONNREFUSED)
}

func lookupSucceeds(context.Context, string) ([]netip.Addr, error) {
	return []netip.Addr{netip.MustParseAddr("192.0.2.1")}, nil
}

// Ports with the same outcome are grouped.
func TestObservePortsThatFail(t *testing.T) {
	tests := map[string]struct {
		err  error
		want string
	}{
		"refused": {err: os.NewSyscallError("connect", syscall.ECONNREFUSED), want: `"state":"refused"`},
		"no host": {
			err:  os.NewSyscallError("connect", syscall.EHOSTUNREACH),
			want: `"state":"unreachable","words":"no route to host"`,
		},
		"no network": {
			err:  os.NewSyscallError("connect", syscall.ENETUNREACH),
			want: `"state":"unreachable","words":"network is unreachable"`,
		},
		"kernel's time": {err: os.NewSyscallError("connect", syscall.ETIMEDOUT), want: `"state":"silent"`},
		"our time":      {want: `"state":"silent"`},
		"rejected": {
			err: &checks.RejectedError{
				By:     netip.MustParseAddr("10.0.0.1"),
				Reason: "administratively prohibited",
				Err:    syscall.EHOSTUNREACH,
			},
			want: `"state":"rejected","by":"10.0.0.1","words":"administratively prohibited"`,
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			got, err := observePortsAsJSON(contextWithTimeout(t, 20*time.Millisecond), t, failingNetwork(test.err),
				"10.0.0.12", portsByProtocol{protocolTCP: []int{1, 2}})
			require.NoError(t, err)
			require.JSONEq(t, `[{`+test.want+`,"ports":{"tcp":[1,2]}}]`, got)
		})
	}
}

// A local failure is recorded as a probe error and not as a port state. The other ports keep their outcome.
func TestObservePortsLocalFailure(t *testing.T) {
	for code, localErr := range map[string]error{"starved": syscall.EMFILE, "denied": syscall.EPERM} {
		n := failingNetwork(os.NewSyscallError("socket", localErr))
		failingDial := n.DialFunc

		n.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
			if address == "10.0.0.12:3" {
				return dialRefused(ctx, network, address)
			}
			return failingDial(ctx, network, address)
		}

		got, err := observePortsAsJSON(contextWithTimeout(t, time.Minute), t, n, "10.0.0.12",
			portsByProtocol{protocolTCP: []int{1, 2, 3}})
		require.ErrorIs(t, err, localErr, "the run may repeat the probe")
		require.JSONEq(t,
			`[{"unseen":{"code":"`+code+`","words":"socket: `+localErr.Error()+
				`"},"ports":{"tcp":[1,2]}},{"state":"refused","ports":{"tcp":[3]}}]`, got)
	}
}

// A dead node costs one time-out, whatever the number of its ports.
func TestObservePortsConcurrently(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()

		n := failingNetwork(nil)
		dead := n.DialFunc
		start := time.Now()

		got, err := observePortsAsJSON(ctx, t, n, "10.0.0.12",
			portsByProtocol{protocolTCP: []int{1, 2, 3, 22, 25, 7025}})
		require.NoError(t, err)
		require.JSONEq(t, `[{"state":"silent","ports":{"tcp":[1,2,3,22,25,7025]}}]`, got)
		require.Equal(t, 2*time.Second, time.Since(start))

		// If any port responds, the probe ends before its deadline, so that the runner considers the node alive.
		n.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
			if address == "10.0.0.12:1" {
				return dialRefused(ctx, network, address)
			}
			return dead(ctx, network, address)
		}

		ctx, cancel = context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()

		start = time.Now()
		got, err = observePortsAsJSON(ctx, t, n, "10.0.0.12", portsByProtocol{protocolTCP: []int{1, 2}})
		require.NoError(t, err)
		require.JSONEq(t, `[{"state":"refused","ports":{"tcp":[1]}},{"state":"silent","ports":{"tcp":[2]}}]`, got)
		require.Equal(t, 1800*time.Millisecond, time.Since(start))
	})
}

func TestInterrupted(t *testing.T) {
	conn, err := net.ListenPacket("udp4", "127.0.0.1:0")
	require.NoError(t, err)
	defer conn.Close()

	hanging := checkstest.FakeNetwork{LookupFunc: func(ctx context.Context, name string) ([]netip.Addr, error) {
		<-ctx.Done()
		return nil, &net.DNSError{Err: "operation was canceled", Name: name}
	}}

	repo := checks.Target[checks.NoParams]{Name: "repo.zextras.io:443"}

	tests := map[string]func(context.Context) (any, error){
		"tcp": func(ctx context.Context) (any, error) {
			return observePorts(ctx, checks.Host{Network: failingNetwork(nil)}, checks.Target[portsByProtocol]{
				Address: "10.0.0.12",
				Ask:     portsByProtocol{protocolTCP: make([]int, 40)},
			})
		},
		"udp": func(ctx context.Context) (any, error) {
			return observePorts(ctx, checks.Host{Network: checkstest.FakeNetwork{}}, checks.Target[portsByProtocol]{
				Address: "127.0.0.1",
				Ask:     portsByProtocol{protocolUDP: []int{portNumber(conn.LocalAddr())}},
			})
		},
		"lookup": func(ctx context.Context) (any, error) {
			return connectToService(ctx, checks.Host{Files: checkstest.FakeFiles(nil), Network: hanging}, repo.Name, tryNoProxy)
		},
		"outbound": func(ctx context.Context) (any, error) {
			return connectToService(ctx, checks.Host{Files: checkstest.FakeFiles(nil), Network: hangingNetwork()}, repo.Name, tryNoProxy)
		},
		"own name": func(ctx context.Context) (any, error) {
			return observeInterfaces(ctx, checks.Host{Network: hanging, Machine: checkstest.FakeMachine{}}, repo)
		},
	}

	for name, observe := range tests {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			time.AfterFunc(10*time.Millisecond, cancel)
			data, err := observe(ctx)
			require.ErrorIs(t, err, context.Canceled)
			require.NotContains(t, toJSON(t, data), "state")
			require.NotContains(t, toJSON(t, data), "unresolved")
		})
	}
}

// hangingNetwork returns a network on which every dial blocks until its context ends.
func hangingNetwork() checkstest.FakeNetwork {
	return checkstest.FakeNetwork{
		DialFunc: func(ctx context.Context, _, _ string) (net.Conn, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		},
		LookupFunc: lookupSucceeds,
	}
}

func TestObserveInterfaces(t *testing.T) {
	target := checks.Target[checks.NoParams]{Name: "svc1.example.com"}

	host := checks.Host{
		Machine: checkstest.FakeMachine{
			Links: []checks.Interface{
				{Name: "eth0", MTU: 1500, Addresses: []netip.Prefix{netip.MustParsePrefix("10.0.0.11/24")}},
			},
		},
		Network: checkstest.FakeNetwork{},
	}

	data, err := observeInterfaces(t.Context(), host, target)
	require.NoError(t, err)
	require.JSONEq(t,
		`{"interfaces":[{"name":"eth0","mtu":1500,"addresses":["10.0.0.11/24"]}],`+
			`"unresolved":"lookup svc1.example.com: no such host"}`, toJSON(t, data))

	host.Machine = checkstest.FakeMachine{Err: errors.New("netlink: no")}
	_, err = observeInterfaces(t.Context(), host, target)
	require.ErrorContains(t, err, "netlink")
}
