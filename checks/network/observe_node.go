package network

import (
	"context"
	"net/netip"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/dial"
)

const (
	// pingCount is the number of pings that are sent to each node for the check network.ping.
	pingCount = 3
	// mtuProbeTimeout limits the measurement of the path MTU. A node that responds at all does so within a second.
	mtuProbeTimeout = time.Second
)

// pingTraceMTUParams selects the measurements that are made of another node.
type pingTraceMTUParams struct {
	Pings int `json:"pings,omitempty"`
	// MTU is the packet size that the setting policy.mtu requires, or 0 to leave the path MTU unmeasured.
	MTU int `json:"mtu,omitempty"`
	// InterfaceMTU is the MTU of this node's interface, if that is larger than the field MTU.
	InterfaceMTU int `json:"interface_mtu,omitempty"`
	// Trace requests a trace of the path even if the node responds to ping.
	Trace bool `json:"trace,omitempty"`
	// Ports are TCP ports to try if the node answers neither ping nor traceroute. The list is empty if the port probe,
	// which runs separately, tries these ports anyway.
	Ports portsByProtocol `json:"ports,omitempty"`
}

// largestSize returns the size of the largest packet that the probe tries.
func (p pingTraceMTUParams) largestSize() int { return max(p.MTU, p.InterfaceMTU) }

// tracesAtOnce reports whether a requested trace starts with the probe. It waits for a measurement of the MTU, because it
// uses up the few ICMP errors that the other node sends each second, and the MTU needs them too.
func (p pingTraceMTUParams) tracesAtOnce() bool { return p.Trace && p.MTU == 0 }

// pingTraceMTUTargets returns all other nodes, with only the measurements that the selected checks need.
func pingTraceMTUTargets(scope checks.Scope, host checks.Host) ([]checks.Target[pingTraceMTUParams], error) {
	params := pingTraceMTUParams{Trace: scope.IsSelected(pathCheckID) && alwaysTraceSetting.Value(scope)}
	if scope.IsSelected(mtuCheckID) {
		params.MTU = minMTUSetting.Value(scope)
		if mtu := ownInterfaceMTU(scope, host); mtu > params.MTU {
			params.InterfaceMTU = mtu
		}
	}
	switch {
	case scope.IsSelected(checks.NetworkPingID):
		params.Pings = pingCount
	case !params.tracesAtOnce():
		params.Pings = 1 // One ping shows whether the node is alive. If it is not, the probe measures more.
	}

	fallbackPorts := map[string]portsByProtocol{}
	if !scope.IsSelected(checks.NetworkPortID) {
		targets, _ := portTargets(scope, host) // portTargets never returns an error.
		for _, target := range targets {
			fallbackPorts[target.Node] = portsByProtocol{protocolTCP: target.Ask[protocolTCP]}
		}
	}

	var targets []checks.Target[pingTraceMTUParams]
	self := scope.Node(scope.Self().Node)
	for _, node := range scope.Topology.Nodes {
		if node.Name == self.Name {
			continue
		}
		params.Ports = fallbackPorts[node.Name]
		targets = append(targets, checks.Target[pingTraceMTUParams]{
			Name:    node.Name,
			Node:    node.Name,
			Address: nodeAddress(node),
			Ask:     params,
		})
	}
	return targets, nil
}

// ownInterfaceMTU returns the MTU of the interface that has this node's address. If none has it, as behind NAT, it
// returns the largest MTU of all, which the kernel lowers to that of the route. It returns 0 if the MTU is unknown.
func ownInterfaceMTU(scope checks.Scope, host checks.Host) int {
	if host.Machine == nil {
		return 0
	}
	interfaces, _ := host.Machine.Interfaces() // The check network.interface reports the error.

	own := interfacesData{Interfaces: interfaces}.interfaceWith(scope.Node(scope.Self().Node).Address)
	if own.Name != "" && !own.Loopback {
		return own.MTU
	}

	largest := 0
	for _, iface := range interfaces {
		if !iface.Loopback {
			largest = max(largest, iface.MTU)
		}
	}
	return largest
}

// pingTraceMTUData holds the measurements of another node. A measurement is nil if it failed or was not made. If it
// failed, the corresponding error field gives the reason.
type pingTraceMTUData struct {
	Ping      *checks.Echo           `json:"echo,omitempty"`
	PingError *checks.ProbeError     `json:"echo_unseen,omitempty"`
	Path      *checks.Path           `json:"path,omitempty"`
	PathError *checks.ProbeError     `json:"path_unseen,omitempty"`
	MTU       *checks.MTU            `json:"mtu,omitempty"`
	MTUError  *checks.ProbeError     `json:"mtu_unseen,omitempty"`
	Ports     []portsWithSameOutcome `json:"ports,omitempty"`
}

// wasPinged reports whether any ping was sent to the node. An unprivileged user may not be allowed to send one.
func (d pingTraceMTUData) wasPinged() bool { return d.Ping != nil && d.Ping.Sent > 0 }

func (d pingTraceMTUData) answeredPing() bool { return d.wasPinged() && d.Ping.Received > 0 }

func (d pingTraceMTUData) answeredTrace() bool { return d.Path != nil && d.Path.Reached }

func (d pingTraceMTUData) answeredPingOrTrace() bool { return d.answeredPing() || d.answeredTrace() }

// observePingTraceMTU makes the requested measurements of a node (ping, traceroute, path MTU) concurrently. They get
// the first half of the time until the deadline of ctx. If the node does not respond, the second half is used to trace
// the route and try the node's ports, which may show the reason.
func observePingTraceMTU(
	ctx context.Context, host checks.Host, target checks.Target[pingTraceMTUParams],
) (pingTraceMTUData, error) {
	address, err := netip.ParseAddr(target.Address)
	if err != nil {
		return pingTraceMTUData{}, checks.ErrNoAddress
	}

	params := target.Ask
	var data pingTraceMTUData
	var workers sync.WaitGroup
	ping := func(ctx context.Context, count int) {
		result, err := host.Network.Ping(ctx, address, count)
		data.Ping, data.PingError = valueOrProbeError(result.Rounded(), err)
	}
	trace := func(ctx context.Context) {
		data.Path, data.PathError = valueOrProbeError(host.Network.Trace(ctx, address))
	}

	firstHalf, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()
	if params.Pings > 0 {
		workers.Go(func() { ping(firstHalf, params.Pings) })
	}
	if params.tracesAtOnce() {
		workers.Go(func() { trace(firstHalf) })
	}
	if params.MTU > 0 {
		workers.Go(func() { data.MTU, data.MTUError = valueOrProbeError(measureMTU(firstHalf, host, address, params)) })
	}
	workers.Wait()
	if data.answeredPingOrTrace() {
		if params.Trace && !params.tracesAtOnce() {
			trace(ctx)
		}
		return data, nil
	}

	if params.Pings == 0 {
		workers.Go(func() { ping(ctx, 1) })
	}
	if !params.tracesAtOnce() {
		workers.Go(func() { trace(ctx) })
	}
	if len(params.Ports) > 0 {
		workers.Go(func() {
			// Try the node's ports as a last sign of life.
			// The returned error is dropped, because each port's outcome records it too.
			fallback := checks.Target[portsByProtocol]{Address: target.Address, Ask: params.Ports}
			data.Ports, _ = observePorts(ctx, host, fallback)
		})
	}
	workers.Wait()

	// The path MTU to a node that does not respond is meaningless.
	if !data.answeredPingOrTrace() {
		data.MTU = nil
		data.MTUError = nil
	}
	return data, nil
}

// measureMTU measures the path MTU at the size of the interface. If that does not show that packets of the required
// size arrive, it measures again at the required size.
func measureMTU(ctx context.Context, host checks.Host, address netip.Addr, params pingTraceMTUParams) (checks.MTU, error) {
	measure := func(limit int) (checks.MTU, error) {
		ctx, cancel := context.WithTimeout(ctx, mtuProbeTimeout)
		defer cancel()
		return host.Network.PathMTU(ctx, address, limit)
	}

	mtu, err := measure(params.largestSize())
	gotNoReply := checks.ClassifyError(err).Code == checks.CodeOther
	if params.largestSize() == params.MTU || !gotNoReply && (!mtu.BlackHole || mtu.Bytes >= params.MTU) {
		return mtu, err
	}

	// If packets of the required size arrive, the larger ones were lost.
	mtu, err = measure(params.MTU)
	mtu.BlackHole = mtu.BlackHole || mtu.Bytes == params.MTU
	return mtu, err
}

// valueOrProbeError returns a pointer to value if err is nil, and the classified error otherwise.
func valueOrProbeError[T any](value T, err error) (*T, *checks.ProbeError) {
	if err != nil {
		return nil, dial.OptionalError(err)
	}
	return &value, nil
}
