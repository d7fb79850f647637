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

	return finding.WithRemedy(checks.Fixf("Start %s, unless other nodes still reach it. If the node is no longer in use, make sure that no account or service depends "+
		"on it, and remove it from %s.", node.Name, sources).Then(finding.Remedy))
}
