package reporting

import (
	"path/filepath"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/platform"
)

// nameNodeSource returns where the list of nodes comes from, or "" if a part of that source could not be read.
// The state of --changes stores these words.
func nameNodeSource(topology platform.Topology, findings []checks.Finding) string {
	isUnreadHostsFile := func(finding checks.Finding) bool {
		return finding.Check.ID == checkid.HostsSyntax && finding.Status == checks.Unknown
	}

	switch {
	case topology.IsPartlyDiscovered():
		return ""
	case topology.Inventory != nil:
		// A CI job may check out the same inventory into another directory each time.
		return "the inventory (-i " + filepath.Base(topology.Inventory.File) + ")"
	case topology.HostList != nil:
		return "the list of nodes (-i)"
	case topology.Discovery != nil:
		return "the discovered platform"
	case slices.ContainsFunc(findings, isUnreadHostsFile):
		return ""
	}
	return "/etc/hosts"
}
