package network

import (
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

// loopbackListeners is a network that opens a loopback port in place of each requested address.
type loopbackListeners struct {
	checks.Network
	mu sync.Mutex
	at map[string]string
}

func (e *loopbackListeners) opened(requested string, bound net.Addr) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.at[requested] = bound.String()
}

func (e *loopbackListeners) Listen(address string) (net.Listener, error) {
	if address == "10.0.0.12:22" {
		return nil, os.ErrExist // Another program already listens on this port.
	}

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err == nil {
		e.opened(address+"/tcp", listener.Addr())
	}

	return listener, err
}

func (e *loopbackListeners) ListenPacket(address string) (net.PacketConn, error) {
	c, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err == nil {
		e.opened(address+"/udp", c.LocalAddr())
	}
	return c, err
}

// On an installed node, a listener would hide a stopped service and keep it from starting.
func TestListenerLeavesAnInstalledNodeAlone(t *testing.T) {
	scope := threeNodes()
	ListenFile.Set(&scope.Inputs, "/listening")

	for phase, listens := range map[checks.Phase]bool{checks.Preinstall: true, checks.Health: false} {
		scope.Vantages[0].Phase = phase
		targets, err := listenerTargets(scope, checks.Host{})
		require.NoError(t, err)
		require.Equal(t, listens, len(targets[0].Ask.Ports) > 0, phase)
	}
}

// The listener runs until its marker file is removed, replies only to datagrams, and records its clients.
func TestListener(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "listening")
	require.NoError(t, os.WriteFile(file, nil, 0o600))

	listeners := &loopbackListeners{at: map[string]string{}}
	params := listenerParams{
		Address:    "10.0.0.12",
		Ports:      portsByProtocol{protocolTCP: {22, 8301}, protocolUDP: {8301}},
		MarkerPath: "/listening",
	}

	recorded := make(chan listenerData)

	go func() {
		handle, err := observeListener(t.Context(), checks.Host{Files: os.DirFS(dir), Network: listeners},
			checks.Target[listenerParams]{Ask: params})
		require.NoError(t, err)
		recorded <- handle
	}()

	boundAddress := func(requested string) (address string) {
		require.Eventually(t, func() bool {
			listeners.mu.Lock()
			defer listeners.mu.Unlock()
			address = listeners.at[requested]
			return address != ""
		}, 10e9, 1e6)

		return address
	}

	for _, protocol := range []string{protocolTCP, protocolUDP} {
		conn, err := net.Dial(protocol, boundAddress("10.0.0.12:8301/"+protocol))
		require.NoError(t, err)

		_, err = conn.Write(nil)
		require.NoError(t, err)

		n, _ := conn.Read(make([]byte, 10))
		require.Equal(t, map[string]int{protocolTCP: 0, protocolUDP: 1}[protocol], n)
		require.NoError(t, conn.Close())
	}

	require.NoError(t, os.Remove(file))
	require.Equal(t, listenerData{
		portsByProtocol{protocolTCP: {8301}, protocolUDP: {8301}},
		map[netip.Addr]portsByProtocol{netip.MustParseAddr("127.0.0.1"): {protocolTCP: {8301}, protocolUDP: {8301}}},
	}, <-recorded)
}
