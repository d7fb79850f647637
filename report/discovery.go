package report

import (
	"cmp"
	"strings"

	"carbonio-check/checks"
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

// describeTopologyOrigin returns the line of a header that says where the list of nodes comes from.
// It returns "" for a run with an inventory.
func describeTopologyOrigin(run RunInfo) string {
	discovery := run.Discovery
	switch {
	case discovery == nil:
		return run.Assumed
	case discovery.Complete && run.isRemote():
		return "nodes from " + english.List(discovery.Sources)
	case discovery.Complete:
		return "nodes discovered from " + cmp.Or(strings.Join(discovery.Sources, ", "), "this node")
	}

	gaps := discovery.Gaps
	if len(gaps) > maxGapsInHeader {
		gaps = append(gaps[:maxGapsInHeader:maxGapsInHeader], english.AndMore(len(gaps)-maxGapsInHeader))
	}
	if run.Scenario == checks.SingleServer {
		return "partial discovery, with no sign of other nodes (" + strings.Join(gaps, "; ") + ")"
	}
	return "partial discovery, so nodes may be missing and redundancy is unknown (" + strings.Join(gaps, "; ") + ")"
}
