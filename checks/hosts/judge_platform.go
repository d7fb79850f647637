package hosts

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// judgeNodes judges what a file says of each node.
func (v view) judgeNodes(out *checks.Tally, unknown map[string]checks.Finding, unlisted []platform.Node) []checks.Finding {
	var found []checks.Finding
	gaps, several := v.judgeGaps(unlisted)
	if several {
		found = append(found, gaps)
	}
	for _, n := range v.scope.Topology.Nodes {
		name := strings.ToLower(n.Name)
		if exact(v.named[name], name, v.own[name]) && out.CountPasses(nodes, v.Proof(), 1) {
			continue
		}
		one := v.judgeNode(n, v.own[name])
		if sum, is := unknown[n.Name]; is {
			one = one.InGroup(sum)
		} else if several && v.lacks(n) {
			one = one.InGroup(gaps)
		}
		if one.Status == checks.Pass && len(v.scope.Topology.Nodes) > checks.MaxListedFindings { // the tally counts only after it has had as many
			out.Add(one)
			continue
		}
		found = append(found, one)
	}
	return found
}

// lacks says whether the file has nothing on another node, not even a line with a problem.
func (v view) lacks(n platform.Node) bool {
	name := strings.ToLower(n.Name)
	return len(v.named[name]) == 0 && len(v.spoilt[name]) == 0 && !strings.EqualFold(name, v.Vantage)
}

// unlisted are the known nodes that some file lacks.
func (f fleet) unlisted(t platform.Topology, unknown map[string]checks.Finding) []platform.Node {
	return xslices.Filter(t.Nodes, func(n platform.Node) bool {
		_, gone := unknown[n.Name]
		return !gone && slices.ContainsFunc(f.views, func(v view) bool { return v.lacks(n) })
	})
}

// judgeGaps makes one cause of a file that lacks several nodes. The remedy is for all that any
// file lacks, so that it is the same command on every node.
func (v view) judgeGaps(unlisted []platform.Node) (f checks.Finding, several bool) {
	var names []string
	guesses := false
	for _, n := range xslices.Filter(unlisted, v.lacks) {
		_, guess := v.addressOf(n)
		names, guesses = append(names, n.Name), guesses || guess
	}
	if len(names) < 2 {
		return f, false
	}
	f = nodes.Fail(v, checks.ServiceTarget(hostsFile, v.Vantage), "%s on %s lacks %d other nodes", hostsFile, v.Vantage, len(names)).
		Got("no line for %s", some(names)).Want("a line for each node").WithRemedy(v.listAll(unlisted))
	if guesses {
		f = f.WithEvidence("address", guessed)
	}
	return f.AsGroup(), true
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
		out[n.Name] = nodes.Fail(checks.Combine(f.views...), n.Name, "%s is in the inventory, but no node has an address for it", n.Name).
			Got("no line in %s on %d nodes", hostsFile, len(f.views)).Want("a line on each node, and a record in DNS").
			WithRemedy(checks.Advise("take it out of the inventory if it is gone; otherwise add it to DNS, and to " + hostsFile + " on each node")).AsGroup()
	}
	return out
}
