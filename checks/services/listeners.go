package services

import (
	"context"
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// observeListeners returns the programs that listen on the TCP ports that the check services.ports knows.
func observeListeners(ctx context.Context, host checks.Host, _ targetWithoutParams) ([]checks.Listener, error) {
	return listProgramsOn(ctx, host, func(port int) bool {
		_, isKnown := protocolsByPort[port]
		return isKnown
	})
}

// listProgramsOn returns the listeners on the wanted TCP ports whose programs are known.
func listProgramsOn(ctx context.Context, host checks.Host, isWanted func(port int) bool) ([]checks.Listener, error) {
	sockets, err := host.Machine.Listeners(ctx)

	listeners := []checks.Listener{}
	for _, socket := range sockets {
		if isWanted(socket.Port) && socket.Protocol == "tcp" && socket.Process != "" {
			socket.PID = 0 // No judge needs it, and it differs from node to node.
			listeners = append(listeners, socket)
		}
	}
	return listeners, err
}

type listenersByNode map[string][]checks.Listener

func findListeners(observations checks.Observations) listenersByNode {
	listeners := listenersByNode{}
	for result := range listenersProbe.Results(observations) {
		listeners[result.Vantage], _ = result.Data()
	}
	return listeners
}

// onPortOf returns the listeners on a probed port, whatever their addresses.
func (l listenersByNode) onPortOf(result portResult) []checks.Listener {
	return xslices.Filter(l[result.Vantage], func(listener checks.Listener) bool { return listener.Port == result.Target.Ask.Port })
}

// programAt returns the program that listens at a probed address, or "" if none is known.
func (l listenersByNode) programAt(result portResult) string {
	address, _ := netip.ParseAddrPort(result.Target.Address)
	listeners := l.onPortOf(result)

	// A socket that is bound to the address takes precedence over one that is bound to all addresses.
	i := slices.IndexFunc(listeners, func(l checks.Listener) bool { return l.Address.Unmap() == address.Addr() })
	if i < 0 {
		i = slices.IndexFunc(listeners, func(l checks.Listener) bool { return l.Address.IsUnspecified() })
	}
	if i < 0 {
		return ""
	}
	return listeners[i].Process
}

// loopbackOnlyProgram returns the program that listens on a probed port only at loopback addresses, although the probe
// expected it at the node's address. It returns "" if there is none.
func (l listenersByNode) loopbackOnlyProgram(result portResult) string {
	address, _ := netip.ParseAddrPort(result.Target.Address)
	listeners := l.onPortOf(result)

	isLoopback := func(listener checks.Listener) bool { return listener.Address.Unmap().IsLoopback() }
	if address.Addr().IsLoopback() || len(listeners) == 0 || !xslices.All(listeners, isLoopback) {
		return ""
	}
	return listeners[0].Process
}
