package confine

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sync/singleflight"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/installation"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/x/xslices"
)

// This file keeps a frequent run from waiting for a mail service whose unit is not active. The mailbox opens its ports
// early in its start, and answers only at the end. Its unit's finding explains each of the timeouts.

const (
	// startPatience is how long a connection may last before its server is looked up. A healthy one mostly ends sooner.
	startPatience = time.Second
	lookupTimeout = 5 * time.Second
)

// A startWatcher ends the wait on connections to this node's mail services that are starting or stopping.
type startWatcher struct {
	host    checks.Host
	lookups singleflight.Group
}

type watchedConn struct {
	net.Conn
	timer *time.Timer
}

func (c watchedConn) Close() error {
	c.timer.Stop()
	return c.Conn.Close()
}

// watch returns the connection, which times out early if it leads to such a service.
func (w *startWatcher) watch(ctx context.Context, conn net.Conn) net.Conn {
	server, isTCP := conn.RemoteAddr().(*net.TCPAddr)
	client, _ := conn.LocalAddr().(*net.TCPAddr)
	if !isTCP || client == nil || !server.IP.IsLoopback() && !server.IP.Equal(client.IP) {
		return conn
	}

	return watchedConn{conn, time.AfterFunc(startPatience, func() {
		if w.isInTransition(ctx, server.AddrPort()) {
			_ = conn.SetDeadline(time.Now()) // The probe may have closed it meanwhile.
		}
	})}
}

// IsInTransition reports whether such a service has the port on this node. The package silence tests that for a probe that waits
// for the mailbox through nginx.
func (n *siteNetwork) IsInTransition(ctx context.Context, server netip.AddrPort) bool {
	return n.starts.isInTransition(ctx, server)
}

func (w *startWatcher) isInTransition(ctx context.Context, server netip.AddrPort) bool {
	// The probes of one program all wait at the same time.
	listeners, _, _ := w.lookups.Do("", func() (any, error) { return w.listListenersInTransition(ctx), nil })

	return slices.ContainsFunc(listeners.([]checks.Listener), func(listener checks.Listener) bool {
		return listener.Protocol == "tcp" && listener.Port == int(server.Port()) &&
			(listener.Address.IsUnspecified() || listener.Address.Unmap() == server.Addr().Unmap())
	})
}

// listListenersInTransition ignores errors, after which the probes only wait as long as in a full run.
func (w *startWatcher) listListenersInTransition(ctx context.Context) []checks.Listener {
	// Other probes share the result, and a connection may outlive the context of its dial.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lookupTimeout)
	defer cancel()

	services := xslices.Filter(programs.All, (*programs.Program).IsMailService)
	units, _ := systemd.ShowDetails(ctx, w.host, xslices.Map(services, (*programs.Program).UnitFile)...)
	if units = xslices.Filter(units, runstate.IsInTransition); len(units) == 0 {
		return nil
	}

	listeners, _ := w.host.Machine.Listeners(ctx)
	return xslices.Filter(listeners, func(listener checks.Listener) bool {
		owner := installation.UnitOf(w.host, listener.PID)
		return slices.ContainsFunc(units, func(unit systemd.UnitDetails) bool { return unit.Name == owner })
	})
}
