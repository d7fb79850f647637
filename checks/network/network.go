// Package network checks the network between the nodes of the platform, and from each node to the services outside
// that it needs.
//
// Every node pings every other, measures the path MTU and traces the path (observe_node.go), and connects to the ports
// that it needs there (observe_ports.go). With `fleet --listen`, the nodes also listen on their unused ports and
// record who connects (listen.go).
//
// The judge works in two passes. The diagnosis (diagnosis.go) first puts all results into a matrix of links
// (matrix.go), and explains the failures with as few faults as it can (solve.go), such as one firewall or one node
// that is down. Then the results of each node are judged one by one (judge_nodes.go, judge_ports.go), and each problem
// is grouped under the fault that explains it. So a single fault is reported once and not for every pair of nodes.
// A faulty node's own address and netmask are looked at before a firewall is blamed (local_causes.go).
// Start reading at judge in judge.go.
//
// The checks of the node's own interface (interface.go), of its ports for clients (client_ports.go) and of outside
// services (outbound*.go, gateway.go) stand alone.
package network

import (
	"net/netip"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/firewall"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/probe/movedports"
	"carbonio-check/platform"
)

// Module bundles the probes, the judge and the checks whose IDs start with "network.".
var Module = &checks.Module{
	Name:        checkid.Network,
	Topic:       "the network",
	Checks:      allChecks,
	Settings:    []checks.AnySetting{maxRTTSetting, minMTUSetting, outboundSetting, alwaysTraceSetting},
	Judge:       judge,
	Summarize:   summary.Func(summarize),
	RemedyScope: checks.RemedyInNetwork,
	ChecksPaths: true,
}

var (
	pingTraceMTUProbe = &checks.Probe[pingTraceMTUParams, pingTraceMTUData]{
		Kind:    "node",
		Common:  true,
		Targets: pingTraceMTUTargets,
		Observe: observePingTraceMTU,
	}
	portsProbe = &checks.Probe[portsByProtocol, []portsWithSameOutcome]{
		Kind:    "ports",
		Common:  true,
		Targets: portTargets,
		Observe: observePorts,
	}
	rolePortsProbe = &checks.Probe[portsByProtocol, []portsWithSameOutcome]{
		Kind:     "role-ports",
		Common:   true,
		Optional: true,
		Targets:  rolePortTargets,
		Observe:  observePorts,
	}
	interfacesProbe = &checks.LocalProbe[interfacesData]{
		Kind:    "interfaces",
		Targets: interfacesTargets,
		Observe: observeInterfaces,
	}
	outboundProbe = &checks.LocalProbe[outboundData]{
		Kind:    "outbound",
		Grace:   packages.DownloadCleanupTime,
		Targets: outboundTargets,
		Observe: observeOutbound,
	}
	listenerProbe = &checks.Probe[listenerParams, listenerData]{
		Kind:    "listener",
		Timeout: 30 * time.Minute,
		Targets: listenerTargets,
		Observe: observeListener,
	}
	clientPortsProbe = &checks.Probe[clientPortsParams, clientPortsData]{
		Kind:    "client-ports",
		Root:    firewall.RootReason,
		Targets: clientPortsTargets,
		Observe: observeClientPorts,
		Certain: checks.AlwaysConclusive[clientPortsData],
	}
	// firewallProbe only makes the fixes for blocked ports exact.
	firewallProbe = &checks.LocalProbe[firewall.State]{
		Kind:     "firewall",
		Optional: true,
		Targets:  firewallTargets,
		Observe:  observeFirewall,
		Certain:  checks.AlwaysConclusive[firewall.State],
	}
	// exportersProbe tells the judge which exporters the monitoring node must reach on this node.
	exportersProbe = &checks.LocalProbe[exportersData]{
		Kind:     "exporters",
		Optional: true,
		Targets:  exportersTargets,
		Observe:  observeExporters,
		Certain:  checks.AlwaysConclusive[exportersData],
	}
	movedPortsProbe     = movedports.NewProbe()
	movedPeerPortsProbe = movedports.NewPeerProbe()
	// defaultRouteProbe runs after the other probes, because their traffic makes the kernel look for the gateway.
	defaultRouteProbe = &checks.LocalProbe[defaultRouteData]{
		Kind:    "default-route",
		Alone:   true,
		Targets: checks.ThisNode,
		Observe: observeDefaultRoute,
	}
	// arpProbe runs after all other probes, because their traffic fills the ARP table.
	arpProbe = &checks.Probe[[]netip.Addr, arpTable]{
		Kind:     "neighbours",
		Alone:    true,
		Repeats:  true,
		Optional: true,
		Targets:  arpTargets,
		Observe:  observeARPTable,
	}
)

type (
	pingTraceMTUResult = checks.ProbeResult[pingTraceMTUParams, pingTraceMTUData]
	portsProbeResult   = checks.ProbeResult[portsByProtocol, []portsWithSameOutcome]
)

// nodeAddress returns the node's IP address as text, or "" if it is not known.
func nodeAddress(node platform.Node) string {
	if !node.Address.IsValid() {
		return ""
	}
	return node.Address.String()
}
