package services

import (
	"context"
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
)

// observeListeners returns the programs that listen on the TCP ports that the check services.ports knows.
func observeListeners(ctx context.Context, host checks.Host, _ targetWithoutParams) ([]checks.Listener, error) {
	sockets, err := host.Machine.Listeners(ctx)

	listeners := []checks.Listener{}
	for _, socket := range sockets {
		if _, isKnown := protocolsByPort[socket.Port]; isKnown && socket.Protocol == "tcp" && socket.Process != "" {
			socket.PID = 0 // No judge needs it, and it differs from node to node.
			listeners = append(listeners, socket)
		}
	}
	return listeners, err
}

// findListeningPrograms maps the target of each probed port to the program that listens there, if it is known.
func findListeningPrograms(observations checks.Observations) map[string]string {
	listenersByNode := map[string][]checks.Listener{}
	for result := range listenersProbe.Results(observations) {
		listenersByNode[result.Vantage], _ = result.Data()
	}

	programs := map[string]string{}
	for result := range portProbe.Results(observations) {
		address, _ := netip.ParseAddrPort(result.Target.Address)
		listeners := xslices.Filter(listenersByNode[result.Vantage], func(listener checks.Listener) bool {
			return listener.Port == int(address.Port())
		})

		// A socket that is bound to the address takes precedence over one that is bound to all addresses.
		i := slices.IndexFunc(listeners, func(l checks.Listener) bool { return l.Address.Unmap() == address.Addr() })
		if i < 0 {
			i = slices.IndexFunc(listeners, func(l checks.Listener) bool { return l.Address.IsUnspecified() })
		}
		if i >= 0 {
			programs[result.Target.Name] = listeners[i].Process
		}
	}
	return programs
}
