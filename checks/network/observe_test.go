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
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func within(t *testing.T, d time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

// text is what was seen, as it stands in a file.
func text(t *testing.T, seen any) string {
	t.Helper()
	raw, err := json.Marshal(seen)
	require.NoError(t, err)
	return string(raw)
}

// lookAt looks at svc2.
func lookAt(ctx context.Context, t *testing.T, n checkstest.FakeNetwork, trace bool) string {
	t.Helper()
	seen, err := observeNode(ctx, checks.Host{Network: n}, checks.Target[extent]{Address: "10.0.0.12", Ask: extent{Pings: pings, MTU: 1500, Trace: trace}})
	require.NoError(t, err)
	return text(t, seen)
}

// healthy is a network on which everything answers.
func healthy() checkstest.FakeNetwork {
	return checkstest.FakeNetwork{
		PingFunc: func(_ context.Context, _ netip.Addr, count int) (checks.PingResult, error) {
			return checks.PingResult{Sent: count, Received: count, Min: time.Millisecond, Avg: 2 * time.Millisecond, Max: 3 * time.Millisecond}, nil
		},
		TraceFunc: func(_ context.Context, a netip.Addr) (checks.TraceResult, error) {
			return checks.TraceResult{Hops: []checks.Hop{{TTL: 1, Address: a, RTT: 1}}, Reached: true}, nil
		},
		MTUFunc: func(_ context.Context, _ netip.Addr, limit int) (checks.PathMTU, error) {
			return checks.PathMTU{Bytes: limit}, nil
		},
	}
}

func TestObserveNode(t *testing.T) {
	require.JSONEq(t, `{"echo":{"sent":3,"received":3,"min":1000000,"avg":2000000,"max":3000000},"mtu":{"bytes":1500}}`,
		lookAt(within(t, time.Minute), t, healthy(), false))
	require.Contains(t, lookAt(within(t, time.Minute), t, healthy(), true),
		`"path":{"hops":[{"ttl":1,"address":"10.0.0.12","rtt":1}],"reached":true}`)
}

// Who asks only for the path waits for nothing else.
func TestObserveNodeOnlyWhatWasAsked(t *testing.T) {
	n := healthy()
	n.PingFunc, n.MTUFunc = nil, nil
	seen, err := observeNode(within(t, time.Minute), checks.Host{Network: n}, checks.Target[extent]{Address: "10.0.0.12", Ask: extent{Trace: true}})
	require.NoError(t, err)
	require.JSONEq(t, `{"path":{"hops":[{"ttl":1,"address":"10.0.0.12","rtt":1}],"reached":true}}`, text(t, seen))
}

// Where a node is silent, one of its ports may still show that it is alive.
func TestObserveSilentNodeByItsPorts(t *testing.T) {
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	n := healthy()
	n.PingFunc = func(_ context.Context, _ netip.Addr, count int) (checks.PingResult, error) {
		return checks.PingResult{Sent: count}, nil
	}
	n.TraceFunc = func(context.Context, netip.Addr) (checks.TraceResult, error) {
		return checks.TraceResult{Stop: noReply}, nil
	}
	at := ports{tcp: []int{local(l.Addr())}}
	seen, err := observeNode(within(t, time.Minute), checks.Host{Network: n}, checks.Target[extent]{Address: "127.0.0.1", Ask: extent{Pings: 1, MTU: 1500, Ports: at}})
	require.NoError(t, err)
	require.JSONEq(t, `{"echo":{"sent":1,"received":0},"path":{"hops":null,"reached":false,"stop":"no reply"},"ports":[{"state":"open","ports":`+text(t, at)+`}]}`, text(t, seen))
}

// A ping that waits to its end leaves as much time for the trace.
func TestObserveDeadNode(t *testing.T) {
	n := healthy()
	var waited time.Time
	n.PingFunc = func(ctx context.Context, _ netip.Addr, count int) (checks.PingResult, error) {
		<-ctx.Done()
		waited, _ = ctx.Deadline()
		return checks.PingResult{Sent: count}, nil
	}
	n.TraceFunc = func(ctx context.Context, _ netip.Addr) (checks.TraceResult, error) {
		until, _ := ctx.Deadline()
		require.True(t, until.After(waited), "the ping leaves time for the path")
		return checks.TraceResult{Stop: "no reply"}, nil
	}
	n.MTUFunc = nil
	require.JSONEq(t, `{"echo":{"sent":3,"received":0},"path":{"hops":null,"reached":false,"stop":"no reply"}}`,
		lookAt(within(t, 50*time.Millisecond), t, n, false))
}

// Without the right to ping, the probes of the path show that a node is alive.
func TestObserveNodeWithoutPing(t *testing.T) {
	n := healthy()
	n.PingFunc = nil
	require.JSONEq(t, `{"echo_unseen":{"code":"denied","words":"permission denied"},"path":{"hops":[{"ttl":1,"address":"10.0.0.12","rtt":1}],"reached":true},"mtu":{"bytes":1500}}`,
		lookAt(within(t, time.Minute), t, n, false))
}

func TestObserveNodeKeepsWhatItSaw(t *testing.T) {
	n := healthy()
	n.MTUFunc, n.TraceFunc = nil, nil
	require.JSONEq(t, `{"echo":{"sent":3,"received":3,"min":1000000,"avg":2000000,"max":3000000},"path_unseen":{"code":"denied","words":"permission denied"},"mtu_unseen":{"code":"denied","words":"permission denied"}}`,
		lookAt(within(t, time.Minute), t, n, true))
}

func TestObserveWithoutAddress(t *testing.T) {
	_, err := observeNode(t.Context(), checks.Host{Network: healthy()}, checks.Target[extent]{Name: "mbox1.example.com"})
	require.ErrorIs(t, err, checks.ErrNoAddress)
	seen, err := observePorts(t.Context(), checks.Host{Network: healthy()}, checks.Target[ports]{Ask: ports{tcp: []int{22}}})
	require.ErrorIs(t, err, checks.ErrNoAddress)
	require.Nil(t, seen)
}

// probeAll probes ports of an address.
func probeAll(ctx context.Context, t *testing.T, n checkstest.FakeNetwork, address string, ask ports) (string, error) {
	t.Helper()
	seen, err := observePorts(ctx, checks.Host{Network: n}, checks.Target[ports]{Address: address, Ask: ask})
	return text(t, seen), err
}

// local is the port of a local address.
func local(a net.Addr) int { return int(netip.MustParseAddrPort(a.String()).Port()) }

func TestObserveTCP(t *testing.T) {
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	require.NoError(t, err)
	at := ports{tcp: []int{local(l.Addr())}} // nobody accepts: the kernel does
	got, err := probeAll(within(t, time.Minute), t, checkstest.FakeNetwork{}, "127.0.0.1", at)
	require.NoError(t, err)
	require.JSONEq(t, `[{"state":"open","ports":{"tcp":`+text(t, at[tcp])+`}}]`, got)
	require.NoError(t, l.Close())
	got, err = probeAll(within(t, time.Minute), t, checkstest.FakeNetwork{}, "127.0.0.1", at)
	require.NoError(t, err)
	require.JSONEq(t, `[{"state":"refused","ports":{"tcp":`+text(t, at[tcp])+`}}]`, got)
}

func TestObserveUDP(t *testing.T) {
	conn, err := net.ListenPacket("udp4", "127.0.0.1:0")
	require.NoError(t, err)
	at := ports{udp: []int{local(conn.LocalAddr())}}
	port := text(t, at[udp])
	got, err := probeAll(within(t, 50*time.Millisecond), t, checkstest.FakeNetwork{}, "127.0.0.1", at)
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
	got, err = probeAll(within(t, time.Minute), t, checkstest.FakeNetwork{}, "127.0.0.1", at)
	require.NoError(t, err)
	require.JSONEq(t, `[{"state":"open","ports":{"udp":`+port+`}}]`, got)
	<-done
	require.NoError(t, conn.Close())
	got, err = probeAll(t.Context(), t, checkstest.FakeNetwork{}, "127.0.0.1", at)
	require.NoError(t, err)
	require.JSONEq(t, `[{"state":"refused","ports":{"udp":`+port+`}}]`, got)
}

// A kernel is one that sends an ICMP error a second, and has sent its first six already.
type kernel struct {
	mu    sync.Mutex
	since time.Time // the last error, or when it began
	drops int       // this port gets nothing through
}

// dial is a UDP socket whose datagrams the kernel answers.
func (k *kernel) dial(_ context.Context, _, address string) (net.Conn, error) {
	return &datagrams{kernel: k, port: int(netip.MustParseAddrPort(address).Port())}, nil
}

type datagrams struct {
	net.Conn
	*kernel
	port    int
	until   time.Time
	refused bool
}

func (d *datagrams) Close() error                      { return nil }
func (d *datagrams) SetReadDeadline(t time.Time) error { d.until = t; return nil }

func (d *datagrams) Write([]byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.port != d.drops && time.Since(d.since) >= time.Second {
		d.since, d.refused = time.Now(), true
	}
	return 0, nil
}

func (d *datagrams) Read([]byte) (int, error) {
	if d.refused {
		return 0, syscall.ECONNREFUSED
	}
	<-time.After(time.Until(d.until)) // of the bubble's clock
	return 0, os.ErrDeadlineExceeded
}

// Silence over UDP is asked again as slowly as a kernel sends ICMP errors, one port
// after the other: in a run that follows another none of them comes at first.
func TestObserveUDPAtTheKernelsPace(t *testing.T) {
	look := func(t *testing.T, k *kernel, ask ...int) string {
		t.Helper()
		var got string
		synctest.Test(t, func(t *testing.T) {
			k.since = time.Now()
			var err error
			got, err = probeAll(within(t, 5*time.Second), t, checkstest.FakeNetwork{DialFunc: k.dial}, "10.0.0.12", ports{udp: ask})
			require.NoError(t, err)
		})
		return got
	}
	require.JSONEq(t, `[{"state":"refused","ports":{"udp":[8301,8302,8600]}}]`, look(t, &kernel{}, 8301, 8302, 8600))
	require.JSONEq(t, `[{"state":"silent","paced":true,"ports":{"udp":[8301]}}]`, look(t, &kernel{drops: 8301}, 8301))
	many := []int{1, 2, 3, 4, 5, 6, 7, 8}
	require.Contains(t, look(t, &kernel{}, many...), `{"state":"silent","ports":`, "for so many there is no time: not paced")
}

// A server of a protocol in which it speaks first is read; of the others nothing is known
// but that something listens.
func TestObserveGreetings(t *testing.T) {
	for says, want := range map[string]string{
		"220 mbox1.example.com LMTP ready\r\n": `"state":"open","greeted":true`,
		"HTTP/1.1 400 Bad Request\r\n\r\n":     `"state":"stranger","words":"HTTP/1.1 400 Bad Request"`,
	} {
		at := checkstest.Serve(t, func(conn net.Conn) { _, _ = io.WriteString(conn, says) })
		got, err := probeAll(within(t, time.Minute), t, to(at), "10.0.0.12", ports{tcp: []int{7025, 389}})
		require.NoError(t, err)
		require.JSONEq(t, `[{`+want+`,"ports":{"tcp":[7025]}},{"state":"open","ports":{"tcp":[389]}}]`, got)
	}
}

// to is a network on which one server replaces everybody.
func to(address string) checkstest.FakeNetwork {
	return checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, address)
	}}
}

// failing is a network on which every dial fails like that; nil: at the end of
// its time.
func failing(err error) checkstest.FakeNetwork {
	return checkstest.FakeNetwork{
		DialFunc: func(ctx context.Context, _, address string) (net.Conn, error) {
			err := err
			if err == nil {
				<-ctx.Done()
				err = ctx.Err()
			}
			return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: net.TCPAddrFromAddrPort(netip.MustParseAddrPort(address)), Err: err}
		},
		LookupFunc: resolves,
	}
}

func refused(ctx context.Context, _, _ string) (net.Conn, error) {
	return nil, os.NewSyscallError("connect", syscall.ECONNREFUSED)
}

func resolves(context.Context, string) ([]netip.Addr, error) {
	return []netip.Addr{netip.MustParseAddr("192.0.2.1")}, nil
}

// Ports that end alike are put together.
func TestObservePortsThatFail(t *testing.T) {
	for name, c := range map[string]struct {
		err  error
		want string
	}{
		"refused":       {os.NewSyscallError("connect", syscall.ECONNREFUSED), `"state":"refused"`},
		"no host":       {os.NewSyscallError("connect", syscall.EHOSTUNREACH), `"state":"unreachable","words":"no route to host"`},
		"no network":    {os.NewSyscallError("connect", syscall.ENETUNREACH), `"state":"unreachable","words":"network is unreachable"`},
		"kernel's time": {os.NewSyscallError("connect", syscall.ETIMEDOUT), `"state":"silent"`},
		"our time":      {nil, `"state":"silent"`},
		"rejected":      {&checks.RejectedError{By: netip.MustParseAddr("10.0.0.1"), Reason: "administratively prohibited", Err: syscall.EHOSTUNREACH}, `"state":"rejected","by":"10.0.0.1","words":"administratively prohibited"`},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := probeAll(within(t, 20*time.Millisecond), t, failing(c.err), "10.0.0.12", ports{tcp: []int{1, 2}})
			require.NoError(t, err)
			require.JSONEq(t, `[{`+c.want+`,"ports":{"tcp":[1,2]}}]`, got)
		})
	}
}

// What is our own trouble is never said of a port; the others keep their word.
func TestObservePortsOwnTrouble(t *testing.T) {
	for code, trouble := range map[string]error{"starved": syscall.EMFILE, "denied": syscall.EPERM} {
		n := failing(os.NewSyscallError("socket", trouble))
		fails := n.DialFunc
		n.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
			if address == "10.0.0.12:3" {
				return refused(ctx, network, address)
			}
			return fails(ctx, network, address)
		}
		got, err := probeAll(within(t, time.Minute), t, n, "10.0.0.12", ports{tcp: []int{1, 2, 3}})
		require.ErrorIs(t, err, trouble, "the run may look again")
		require.JSONEq(t, `[{"unseen":{"code":"`+code+`","words":"socket: `+trouble.Error()+`"},"ports":{"tcp":[1,2]}},{"state":"refused","ports":{"tcp":[3]}}]`, got)
	}
}

// A dead node costs one time-out, whatever the number of its ports.
func TestObservePortsSideBySide(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		n := failing(nil)
		dead := n.DialFunc
		begun := time.Now()
		got, err := probeAll(ctx, t, n, "10.0.0.12", ports{tcp: []int{1, 2, 3, 22, 25, 7025}})
		require.NoError(t, err)
		require.JSONEq(t, `[{"state":"silent","ports":{"tcp":[1,2,3,22,25,7025]}}]`, got)
		require.Equal(t, 2*time.Second, time.Since(begun))

		// One that responds is not taken for dead: the look ends in time.
		n.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
			if address == "10.0.0.12:1" {
				return refused(ctx, network, address)
			}
			return dead(ctx, network, address)
		}
		ctx, cancel = context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		begun = time.Now()
		got, err = probeAll(ctx, t, n, "10.0.0.12", ports{tcp: []int{1, 2}})
		require.NoError(t, err)
		require.JSONEq(t, `[{"state":"refused","ports":{"tcp":[1]}},{"state":"silent","ports":{"tcp":[2]}}]`, got)
		require.Equal(t, 1800*time.Millisecond, time.Since(begun))
	})
}

func TestInterrupted(t *testing.T) {
	conn, err := net.ListenPacket("udp4", "127.0.0.1:0")
	require.NoError(t, err)
	defer conn.Close()
	stuck := checkstest.FakeNetwork{LookupFunc: func(ctx context.Context, name string) ([]netip.Addr, error) {
		<-ctx.Done()
		return nil, &net.DNSError{Err: "operation was canceled", Name: name}
	}}
	repo := checks.Target[checks.NoParams]{Name: "repo.zextras.io:443"}
	for name, look := range map[string]func(context.Context) (any, error){
		"tcp": func(ctx context.Context) (any, error) {
			return observePorts(ctx, checks.Host{Network: failing(nil)}, checks.Target[ports]{Address: "10.0.0.12", Ask: ports{tcp: make([]int, 40)}})
		},
		"udp": func(ctx context.Context) (any, error) {
			return observePorts(ctx, checks.Host{Network: checkstest.FakeNetwork{}}, checks.Target[ports]{Address: "127.0.0.1", Ask: ports{udp: []int{local(conn.LocalAddr())}}})
		},
		"lookup": func(ctx context.Context) (any, error) {
			return observeService(ctx, checks.Host{Network: stuck}, repo)
		},
		"outbound": func(ctx context.Context) (any, error) {
			return observeService(ctx, checks.Host{Network: hanging()}, repo)
		},
		"own name": func(ctx context.Context) (any, error) {
			return observeSelf(ctx, checks.Host{Network: stuck, Machine: checkstest.FakeMachine{}}, repo)
		},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			time.AfterFunc(10*time.Millisecond, cancel)
			seen, err := look(ctx)
			require.ErrorIs(t, err, context.Canceled)
			require.NotContains(t, text(t, seen), "state")
			require.NotContains(t, text(t, seen), "unresolved")
		})
	}
}

// hanging is a network on which every dial takes all its time.
func hanging() checkstest.FakeNetwork {
	return checkstest.FakeNetwork{
		DialFunc: func(ctx context.Context, _, _ string) (net.Conn, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		},
		LookupFunc: resolves,
	}
}

func TestObserveInterfaces(t *testing.T) {
	target := checks.Target[checks.NoParams]{Name: "svc1.example.com"}
	host := checks.Host{
		Machine: checkstest.FakeMachine{Links: []checks.Interface{{Name: "eth0", MTU: 1500, Addresses: []netip.Prefix{netip.MustParsePrefix("10.0.0.11/24")}}}},
		Network: checkstest.FakeNetwork{},
	}
	seen, err := observeSelf(t.Context(), host, target)
	require.NoError(t, err)
	require.JSONEq(t, `{"interfaces":[{"name":"eth0","mtu":1500,"addresses":["10.0.0.11/24"]}],"unresolved":"lookup svc1.example.com: no such host"}`, text(t, seen))

	host.Machine = checkstest.FakeMachine{Err: errors.New("netlink: no")}
	_, err = observeSelf(t.Context(), host, target)
	require.ErrorContains(t, err, "netlink")
}
