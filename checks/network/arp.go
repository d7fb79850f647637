package network

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// An arpTable holds a node's own MAC addresses, and those that its kernel has learned for the other nodes.
type arpTable struct {
	LocalMACs []string `json:"own"`
	// Entries pairs each learned MAC address with its IP address, in the form "MAC IP, MAC IP".
	Entries checks.NodeList `json:"others,omitempty"`
}

// arpTargets returns a single probe target: this node, together with the addresses of all nodes to look up in its ARP
// table. It returns nothing if the platform has only one node, or if the host has no ARP table to read.
func arpTargets(scope checks.Scope, host checks.Host) ([]checks.Target[[]netip.Addr], error) {
	if _, hasTable := host.Network.(checks.NeighbourTable); !hasTable || len(scope.Topology.Nodes) < 2 {
		return nil, nil
	}

	return []checks.Target[[]netip.Addr]{{Name: scope.Self().Node, Ask: nodeAddresses(scope)}}, nil
}

func observeARPTable(_ context.Context, host checks.Host, target checks.Target[[]netip.Addr]) (arpTable, error) {
	// The type assertion cannot fail, because arpTargets schedules this probe only on a host that has an ARP table.
	localMACs, macByAddress, err := host.Network.(checks.NeighbourTable).Neighbours()
	if err != nil {
		return arpTable{}, err
	}

	var entries []string
	for _, address := range target.Ask {
		if mac := macByAddress[address]; mac != "" {
			entries = append(entries, mac+" "+address.String())
		}
	}
	return arpTable{LocalMACs: localMACs, Entries: checks.NodeList(strings.Join(entries, ", "))}, nil
}

// markDuplicateAddressLinks detects duplicate IP addresses. It marks the link from node A to node B if A's packets
// reach another machine that uses B's IP address. It is not enough that A has learned a wrong MAC address for B,
// because clouds and bridges substitute their own MAC addresses. The link is therefore marked only if a third node has
// learned B's real MAC address, or if traffic from B to A fails. A duplicate address goes unnoticed while no node's
// packets reach the other machine.
func (d *networkDiagnosis) markDuplicateAddressLinks(observations checks.Observations) {
	foreignMACs, hasConfirmedMAC := d.compareARPTables(observations)
	for pair, link := range d.links.allLinks() {
		foreignMAC := foreignMACs[pair]
		isSuspicious := foreignMAC != "" || link.answeredElsewhere
		repliesGoAstray := isSuspicious && link.passed != 0 && d.links.linkAt(pair.reversed()).isDead()

		link.reachesImpostor = repliesGoAstray || foreignMAC != "" && hasConfirmedMAC[pair.to]
		if link.reachesImpostor && foreignMAC != "" {
			d.impostorMACs[pair.to] = foreignMAC
		}
	}
}

// compareARPTables compares the MAC addresses in each node's ARP table with the real MAC addresses of the other nodes.
// The first result maps a pair of nodes to the wrong MAC address that the source has learned for the destination. The
// second result tells, for each node, whether any ARP table holds that node's real MAC address.
func (d *networkDiagnosis) compareARPTables(
	observations checks.Observations,
) (foreignMACs map[trafficEdge]string, hasConfirmedMAC []bool) {
	tables := make([]arpTable, len(d.nodes))
	nodeByAddress := map[string]int{}
	for result := range arpProbe.Results(observations) {
		table, _ := result.Data()
		if node := d.nodesByName[result.Vantage]; node != nil && len(table.LocalMACs) > 0 {
			tables[node.index] = table
			nodeByAddress[nodeAddress(node.Node)] = node.index
		}
	}

	foreignMACs = map[trafficEdge]string{}
	hasConfirmedMAC = make([]bool, len(d.nodes))
	for from, table := range tables {
		nodesByForeignMAC := map[string][]int{}
		for mac, address := range table.Entries.All() {
			to, hasTable := nodeByAddress[address]
			switch {
			case !hasTable:
				nodesByForeignMAC[mac] = append(nodesByForeignMAC[mac], unknownNodeIndex)
			case slices.Contains(tables[to].LocalMACs, mac):
				hasConfirmedMAC[to] = true
			default:
				nodesByForeignMAC[mac] = append(nodesByForeignMAC[mac], to)
			}
		}

		for mac, nodes := range nodesByForeignMAC {
			if len(nodes) == 1 { // A MAC address that answers for several nodes is a router that does proxy ARP.
				foreignMACs[trafficEdge{from: from, to: nodes[0]}] = mac
			}
		}
	}
	return foreignMACs, hasConfirmedMAC
}
