package runner

// Up to version 0.4.0, localhost in an inventory was probed like a node. This file removes it from such runs.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xnetip"
	"carbonio-check/platform"
)

// withoutLocalhost returns the runs without the nodes that [platform.Inventory.Topology] leaves out, and without what was
// observed on them or about them.
func withoutLocalhost(runs []Node) []Node {
	isLocalhost := func(node platform.Node) bool { return xnetip.IsLocalhost(node.Name) }

	var kept []Node
	for _, run := range runs {
		nodes := run.Scope.Topology.Nodes
		if run.hasInventory() && slices.ContainsFunc(nodes, isLocalhost) {
			others := slices.DeleteFunc(slices.Clone(nodes), isLocalhost)
			if len(others) > 0 {
				run.Scope.Topology.Nodes = others
				run.Observations = withoutLocalhostTargets(run.Observations)
			}
			if len(others) > 0 && xnetip.IsLocalhost(run.Name()) && !run.Asked.RunsAnywhere() {
				continue
			}
		}
		kept = append(kept, run)
	}
	return kept
}

func withoutLocalhostTargets(observations []checks.Observation) []checks.Observation {
	var kept []checks.Observation
	for _, observation := range observations {
		target := &observation.Target
		isAboutLocalhost := xnetip.IsLocalhost(target.Node)

		var alike []string
		for name, address := range observation.Alike.All() {
			switch {
			case xnetip.IsLocalhost(name):
			case isAboutLocalhost:
				target.Name, target.Node, target.Address = name, name, address
				isAboutLocalhost = false
			default:
				alike = append(alike, name+" "+address)
			}
		}

		if !isAboutLocalhost {
			observation.Alike = checks.NodeList(strings.Join(alike, ", "))
			kept = append(kept, observation)
		}
	}
	return kept
}
