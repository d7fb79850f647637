package network

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// The table is read last: the other looks fill it.
var neighbours = &checks.Probe[[]netip.Addr, arpTable]{
	Kind:     "neighbours",
	Alone:    true,
	Repeats:  true,
	Optional: true,
	Targets:  neighbourTargets,
	Observe:  observeNeighbours,
}

// An arpTable has the hardware addresses of a node, and those that it has for other nodes.
type arpTable struct {
	Own    []string        `json:"own"`
	Others checks.NodeList `json:"others,omitempty"` // "HARDWARE ADDRESS, HARDWARE ADDRESS"
}

func neighbourTargets(scope checks.Scope, host checks.Host) ([]checks.Target[[]netip.Addr], error) {
	if _, can := host.Network.(checks.NeighbourTable); !can || len(scope.Topology.Nodes) < 2 {
		return nil, nil
	}
	var addresses []netip.Addr
	for _, n := range scope.Topology.Nodes {
		addresses = append(addresses, n.Address)
	}
	return []checks.Target[[]netip.Addr]{{Name: scope.Self().Node, Ask: addresses}}, nil
}

func observeNeighbours(_ context.Context, host checks.Host, t checks.Target[[]netip.Addr]) (arpTable, error) {
	own, others, err := host.Network.(checks.NeighbourTable).Neighbours() // or there were no target
	if err != nil {
		return arpTable{}, err
	}
	var entries []string
	for _, a := range t.Ask {
		if hardware := others[a]; hardware != "" {
			entries = append(entries, hardware+" "+a.String())
		}
	}
	return arpTable{own, checks.NodeList(strings.Join(entries, ", "))}, nil
}

// findStrangers marks the links that end at another machine than their node. A hardware address
// that is not the node's proves little, as clouds and bridges put in their own: others must have
// the right one, or the answers to the node must go astray too.
func (d *diagnosis) findStrangers(seen checks.Observations) {
	foreign, confirmed := d.compareTables(seen)
	for e, l := range d.matrix.links() {
		hardware := foreign[e]
		astray := (hardware != "" || l.unheard) && l.passed != 0 && d.matrix[e.to][e.from].dead()
		l.stranger = astray || hardware != "" && confirmed[e.to]
		if l.stranger && hardware != "" {
			d.strangers[e.to] = hardware
		}
	}
}

// compareTables finds the hardware addresses that are not those of their node, and the nodes of
// which somebody has the right one.
func (d *diagnosis) compareTables(seen checks.Observations) (foreign map[edge]string, confirmed []bool) {
	foreign, confirmed = map[edge]string{}, make([]bool, len(d.machines))
	tables, at := make([]arpTable, len(d.machines)), map[string]int{}
	for s := range neighbours.Results(seen) {
		if t, _ := s.Data(); len(t.Own) > 0 && d.known[s.Vantage] != nil {
			m := d.known[s.Vantage]
			tables[m.index], at[address(m.Node)] = t, m.index
		}
	}
	for from, t := range tables {
		answersFor := map[string][]int{}
		for hardware, address := range t.Others.All() {
			if to, looked := at[address]; !looked {
				answersFor[hardware] = append(answersFor[hardware], outsider)
			} else if slices.Contains(tables[to].Own, hardware) {
				confirmed[to] = true
			} else {
				answersFor[hardware] = append(answersFor[hardware], to)
			}
		}
		for hardware, nodes := range answersFor {
			if len(nodes) == 1 { // what answers for several is a router: proxy ARP
				foreign[edge{from: from, to: nodes[0]}] = hardware
			}
		}
	}
	return foreign, confirmed
}
