package platform

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"carbonio-check/internal/x/xslices"
)

// MergeTopologies returns the union of the topologies that several nodes found without an inventory. The map holds each
// topology under the name of the node that found it, and must not be empty.
//
// Each node probed only the cluster members that it had found itself. So the union is partial if any discovery was, and
// a component is known only if no node had a different list of its members.
func MergeTopologies(byNode map[string]Topology) Topology {
	finders := slices.Sorted(maps.Keys(byNode))
	merged := byNode[finders[0]]
	if len(finders) == 1 {
		return merged
	}

	merged.Nodes = mergeNodes(finders, byNode)
	if slices.ContainsFunc(finders, func(finder string) bool { return byNode[finder].Discovery != nil }) {
		merged.Discovery = mergeDiscoveries(finders, byNode, merged)
		merged.Assumed = ""
	}
	return merged
}

// mergeNodes returns the nodes of all topologies. A node's own account of its components wins over what others found.
func mergeNodes(finders []string, byNode map[string]Topology) []Node {
	var nodes []Node
	indexByName := map[string]int{}
	for _, finder := range finders {
		for _, found := range byNode[finder].Nodes {
			name := strings.ToLower(found.Name)
			i, isKnown := indexByName[name]
			if !isKnown {
				indexByName[name] = len(nodes)
				nodes = append(nodes, found)
				continue
			}

			node := &nodes[i]
			node.ListedIn = union(node.ListedIn, found.ListedIn)
			node.Components = union(node.Components, found.Components)
			if !node.Address.IsValid() {
				node.Address, node.AddressFrom = found.Address, found.AddressFrom
			}
		}
	}

	for _, finder := range finders {
		if own, found := byNode[finder].Node(finder); found && len(own.Components) > 0 {
			node := &nodes[indexByName[strings.ToLower(finder)]]
			node.Components = own.Components
			node.HasStatedRoles = own.HasStatedRoles
		}
	}
	return nodes
}

func mergeDiscoveries(finders []string, byNode map[string]Topology, merged Topology) *Discovery {
	result := &Discovery{BrokerIDs: map[string]string{}}
	for _, finder := range finders {
		discovery := byNode[finder].Discovery
		if discovery == nil && merged.HostList != nil {
			continue // The node is not installed yet.
		}
		if discovery == nil {
			discovery = &Discovery{Gaps: []DiscoveryGap{{DiscoveredInLDAP, "discovery did not run"}}}
		}

		for _, gap := range discovery.Gaps {
			result.Gaps = append(result.Gaps, DiscoveryGap{gap.Source, "on " + finder + ", " + gap.Reason})
		}
		result.Sources = union(result.Sources, discovery.Sources)
		result.KnownComponents = union(result.KnownComponents, discovery.KnownComponents)
		result.HasMeshPeers = result.HasMeshPeers || discovery.HasMeshPeers
		result.WebmailHostname = cmp.Or(result.WebmailHostname, discovery.WebmailHostname)
		if len(result.MailDomains) == 0 {
			result.MailDomains = discovery.MailDomains
		}
		maps.Copy(result.BrokerIDs, discovery.BrokerIDs)
	}

	result.KnownComponents = xslices.Filter(result.KnownComponents, func(component Component) bool {
		members := merged.namesOfNodesWith(component)
		return xslices.All(finders, func(finder string) bool {
			found := byNode[finder].namesOfNodesWith(component)
			return len(found) == 0 || slices.Equal(found, members)
		})
	})
	return result
}

// namesOfNodesWith returns the sorted names, in lower case, of the nodes that have the component.
func (t Topology) namesOfNodesWith(component Component) []string {
	return xslices.SortedUnique(xslices.Map(t.NodesWith(component), func(node Node) string {
		return strings.ToLower(node.Name)
	}))
}

// union returns the elements of a, followed by those of b that a lacks. It does not modify a.
func union[T comparable](a, b []T) []T {
	return slices.Concat(a, xslices.Filter(b, func(element T) bool { return !slices.Contains(a, element) }))
}
