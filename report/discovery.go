package report

import (
	"cmp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// maxGapsInHeader limits the reasons for a partial discovery that a header shows. The JSON report has all.
const maxGapsInHeader = 3

// DiscoveryInfo describes how the nodes of a platform were found without an inventory.
type DiscoveryInfo struct {
	Complete bool     `json:"complete"`
	Sources  []string `json:"sources,omitempty"` // the configuration that named the nodes
	Gaps     []string `json:"gaps,omitempty"`    // the reasons why the discovery is not complete
}

// NewDiscoveryInfo returns the description of a topology's discovery, or nil if the topology was not discovered.
func NewDiscoveryInfo(topology platform.Topology) *DiscoveryInfo {
	if topology.Discovery == nil {
		return nil
	}

	return &DiscoveryInfo{
		Complete: topology.IsMembershipKnown(),
		Sources:  xslices.Map(topology.Discovery.Sources, func(source platform.DiscoverySource) string { return string(source) }),
		Gaps:     xslices.Map(topology.Discovery.Gaps, platform.DiscoveryGap.String),
	}
}

// describeOriginOfNodes returns where the list of nodes comes from, or "" if the user has given it.
func describeOriginOfNodes(report Report) string {
	switch run := report.Run; {
	case run.Discovery != nil && run.Discovery.Complete:
		return "discovered from " + cmp.Or(strings.Join(run.Discovery.Sources, ", "), "this node")
	case run.Discovery != nil:
		return "partial discovery"
	case run.Assumed != "" && len(report.Platform.Nodes) == 1:
		if run.Scenario == checks.SingleServer {
			return "assumed"
		}
		return "no other is known; see -i"
	case run.PeerOrigin == preinstall.PeersGuessed:
		return "a guess from /etc/hosts; see -i"
	case run.PeerOrigin == preinstall.PeersFromHostsFile:
		return "from /etc/hosts; see -i"
	}
	return ""
}

// gapRows returns a row for each source that a partial discovery could not read.
func gapRows(run RunInfo) []headerRow {
	if run.Discovery == nil {
		return nil
	}

	gaps := english.Truncate(run.Discovery.Gaps, maxGapsInHeader)
	return xslices.Map(gaps, func(gap string) headerRow { return headerRow{Label: labelNotRead, Value: gap} })
}
