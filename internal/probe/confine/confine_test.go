package confine_test

import (
	"context"
	"io"
	"net"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/platform"
)

func TestCommands(t *testing.T) {
	var started []string
	host := confine.Commands(checks.Host{
		Zextras: func(_ context.Context, name string, _ ...string) (string, error) {
			started = append(started, name)
			return "", nil
		},
		StreamZextras: func(_ context.Context, _ io.Writer, name string, _ ...string) error {
			started = append(started, name)
			return nil
		},
	})

	const postqueue = "/opt/zextras/common/sbin/postqueue"
	for _, name := range []string{postqueue, "carbonio", "zmcontrol", "sh", "/opt/zextras/libexec/zmreplchk"} {
		ctx, wasRefused := confine.WatchRefusals(t.Context())
		_, err := host.Zextras(ctx, name)

		assert.Equal(t, err, host.StreamZextras(ctx, io.Discard, name), name)
		assert.Equal(t, name != postqueue, wasRefused(), name)
		assert.Equal(t, name != postqueue, checks.ClassifyError(err).Code == confine.CodeLeftOut, name)
	}
	assert.Equal(t, []string{postqueue, postqueue}, started)
}

func newConfinedNetwork() checks.Network {
	host := checks.Host{
		Machine: checkstest.FakeMachine{Links: []checks.Interface{{Addresses: []netip.Prefix{netip.MustParsePrefix("192.0.2.1/24")}}}},
		Network: checkstest.FakeNetwork{
			DialFunc: func(context.Context, string, string) (net.Conn, error) { return nil, io.EOF },
			LookupFunc: func(context.Context, string) ([]netip.Addr, error) {
				return []netip.Addr{netip.MustParseAddr("192.0.2.3")}, nil
			},
		},
	}
	return confine.Network(host, checks.Scope{
		Topology: platform.Topology{Nodes: []platform.Node{{Name: "mta1.example.com", Address: netip.MustParseAddr("192.0.2.2")}}},
		Vantages: []checks.Vantage{{LDAPURL: "ldap://ldap.example.com:389"}},
	}).Network
}

func TestDial(t *testing.T) {
	network := newConfinedNetwork()
	for address, want := range map[string]error{
		"127.78.0.7:20025":      io.EOF,
		"10.0.0.9:389":          io.EOF,
		"192.0.2.1:25":          io.EOF,
		"192.0.2.2:25":          io.EOF,
		"198.51.100.53:53":      io.EOF,
		"localhost:10024":       io.EOF,
		"MTA1.example.com:25":   io.EOF,
		"mta1:25":               io.EOF,
		"192.0.2.3:389":         confine.ErrLeftOut,
		"[::ffff:192.0.2.3]:25": confine.ErrLeftOut,
		"[2001:db8::1]:25":      confine.ErrLeftOut,
		"mx.example.net:25":     confine.ErrLeftOut,
		"mx.example.net":        confine.ErrLeftOut,
	} {
		_, err := network.Dial(t.Context(), "tcp", address)
		assert.ErrorIs(t, err, want, address)
	}

	_, err := network.Dial(t.Context(), "unix", "/run/clamd.sock")
	assert.ErrorIs(t, err, io.EOF)
}

func TestOnlyThePlatformsNamesAllowAnAddress(t *testing.T) {
	network, address := newConfinedNetwork(), netip.MustParseAddr("192.0.2.3")

	_, lookupErr := network.Lookup(t.Context(), "mx.example.net.")
	_, pingErr := network.Ping(t.Context(), address, 1)
	_, traceErr := network.Trace(t.Context(), address)
	_, mtuErr := network.PathMTU(t.Context(), address, 1500)
	for _, err := range append(network.Connect(t.Context(), address, []int{25, 389}), lookupErr, pingErr, traceErr, mtuErr) {
		require.ErrorIs(t, err, confine.ErrLeftOut)
	}

	_, err := network.Lookup(t.Context(), "ldap.example.com")
	require.NoError(t, err)
	_, err = network.Dial(t.Context(), "tcp", "192.0.2.3:389")
	assert.ErrorIs(t, err, io.EOF)
}
