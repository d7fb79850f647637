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

// ears are ports of loopback that stand for those that are asked for.
type ears struct {
	checks.Network
	mu sync.Mutex
	at map[string]string
}

func (e *ears) opened(asked string, at net.Addr) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.at[asked] = at.String()
}

func (e *ears) Listen(address string) (net.Listener, error) {
	if address == "10.0.0.12:22" {
		return nil, os.ErrExist // somebody listens there
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err == nil {
		e.opened(address+"/tcp", l.Addr())
	}
	return l, err
}

func (e *ears) ListenPacket(address string) (net.PacketConn, error) {
	c, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err == nil {
		e.opened(address+"/udp", c.LocalAddr())
	}
	return c, err
}

// The port of a service that is down would look open, and the service could not start.
func TestListenerLeavesAnInstalledNodeAlone(t *testing.T) {
	scope := threeNodes()
	scope.Settings = checks.Settings{Listen: "/listening"}
	for phase, listens := range map[checks.Phase]bool{checks.Preinstall: true, checks.Health: false} {
		scope.Vantages[0].Phase = phase
		targets, err := listenerTargets(scope, checks.Host{})
		require.NoError(t, err)
		require.Equal(t, listens, len(targets[0].Ask.Ports) > 0, phase)
	}
}

// It listens until the file is gone, answers nothing but datagrams, and knows who came.
func TestListener(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "listening")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	e := &ears{at: map[string]string{}}
	ask := listening{At: "10.0.0.12", Ports: ports{tcp: {22, 8301}, udp: {8301}}, While: "/listening"}
	heardIt := make(chan heard)
	go func() {
		h, err := observeListener(t.Context(), checks.Host{Files: os.DirFS(dir), Network: e}, checks.Target[listening]{Ask: ask})
		require.NoError(t, err)
		heardIt <- h
	}()
	at := func(asked string) (address string) {
		require.Eventually(t, func() bool {
			e.mu.Lock()
			defer e.mu.Unlock()
			address = e.at[asked]
			return address != ""
		}, 10e9, 1e6)
		return address
	}
	for _, protocol := range []string{tcp, udp} {
		conn, err := net.Dial(protocol, at("10.0.0.12:8301/"+protocol))
		require.NoError(t, err)
		_, err = conn.Write(nil)
		require.NoError(t, err)
		n, _ := conn.Read(make([]byte, 10))
		require.Equal(t, map[string]int{tcp: 0, udp: 1}[protocol], n)
		require.NoError(t, conn.Close())
	}
	require.NoError(t, os.Remove(file))
	require.Equal(t, heard{ports{tcp: {8301}, udp: {8301}}, map[netip.Addr]ports{netip.MustParseAddr("127.0.0.1"): {tcp: {8301}, udp: {8301}}}}, <-heardIt)
}
