package hosts

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// judgeNodes judges what a file says of each node.
func (f fleet) judgeNodes(v view, out *checks.Tally, unknown map[string]checks.Finding) []checks.Finding {
	var found []checks.Finding
	for _, n := range v.scope.Topology.Nodes {
		name := strings.ToLower(n.Name)
		if exact(v.named[name], name, f.own[name]) && out.Count(nodes, v.Proof(), 1) {
			continue
		}
		one := v.judgeNode(n, f.own[name])
		if sum, is := unknown[n.Name]; is {
			one = one.PartOf(sum)
		}
		found = append(found, one)
	}
	return found
}

// exact says whether a node has one line, which begins with an address of its own and its name.
func exact(lines []platform.HostsLine, name string, own []netip.Addr) bool {
	return len(lines) == 1 && isIPv4(lines[0]) && lines[0].Address.IsGlobalUnicast() && lines[0].Names[0] == name && slices.Contains(own, lines[0].Address)
}

// judgeUnknown finds the nodes that only the inventory knows, by name: they may be gone.
func (f fleet) judgeUnknown(t platform.Topology) map[string]checks.Finding {
	out := map[string]checks.Finding{}
	for _, n := range t.Nodes {
		_, looked := f.own[strings.ToLower(n.Name)]
		if len(f.views) < 2 || looked || n.Address.IsValid() || slices.ContainsFunc(f.views, func(v view) bool { return len(v.lookup(n.Name)) > 0 }) {
			continue
		}
		out[n.Name] = nodes.Fail(checks.Together(f.views...), n.Name, "%s is in the inventory, but no node has an address for it", n.Name).
			Saw("no line in %s on %d nodes", hostsFile, len(f.views)).Wanted("a line on each node, and a record in DNS").
			Fix(checks.Advise("# take it out of the inventory if it is gone; otherwise add it to DNS, and to " + hostsFile + " on each node")).Summing()
	}
	return out
}
