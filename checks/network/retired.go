package network

import (
	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// withRetirementHint takes a finding that a node responds to nothing. If the node was discovered, it adds that the node
// may be retired, because nobody has confirmed that it should exist. Otherwise it returns the finding unchanged.
//
// The fix has no command that removes the server, because that cannot be undone and the server may only be down.
func withRetirementHint(finding checks.Finding, node platform.Node) checks.Finding {
	if len(node.ListedIn) == 0 {
		return finding
	}

	sources := xslices.Map(node.ListedIn, func(source platform.DiscoverySource) string { return string(source) })
	finding.Message = checks.Textf("%s; the node is either down, or retired but still listed in %s",
		finding.Message, english.List(sources))

	start := checks.Fixf("If no other node can reach %s either, start it.", node.Name)
	remove := checks.Fixf("If the node is no longer in use, make sure that no account or service depends on it, and "+
		"remove it from %s.", sources)

	// A node that still has an address has far more often just gone down than been retired.
	if node.Address.IsValid() {
		remove = asAside(remove)
	}
	return finding.WithRemedy(start.Then(remove, finding.Remedy))
}

// asAside marks the steps as advice on a rare case.
func asAside(remedy checks.Remedy) checks.Remedy {
	for i := range remedy {
		remedy[i].IsAside = true
	}
	return remedy
}
