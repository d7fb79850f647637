package report

// This file words what a run has checked, and on which premises, for the header of each format.

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/model/stage"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// A headerLabel says what a row of the header is about. The name of a premise is one too.
type headerLabel string

const (
	labelPlatform   headerLabel = "platform"
	labelNodesFrom  headerLabel = "nodes from"
	labelNotRead    headerLabel = "not read"
	labelDataFrom   headerLabel = "data from"
	labelRoles      headerLabel = "roles"
	labelOtherNodes headerLabel = "other nodes"
	labelCarbonio   headerLabel = "Carbonio"
	labelUpgradeTo  headerLabel = "upgrade to"
	labelConfig     headerLabel = "config"
)

// A headerRow is one fact about a run.
type headerRow struct {
	Label headerLabel
	// Value may end with its origin in parentheses.
	Value string
	// isPremise is set for the mail domain and the like, and isUnknown if such a premise has no value.
	isPremise, isUnknown bool
}

// headerRows returns the facts that head a report: the platform, its Carbonio, the configuration files and the premises.
// A label can appear more than once.
func headerRows(report Report) []headerRow {
	rows := slices.Concat(remoteRows(report.Run), gapRows(report.Run))
	if !report.Run.isRemote() {
		rows = platformRows(report)
	}

	for _, path := range report.Run.Config {
		rows = append(rows, headerRow{Label: labelConfig, Value: path})
	}
	rows = append(rows, xslices.Map(report.Run.Premises, premiseRow)...)
	return xslices.Filter(rows, func(row headerRow) bool { return row.Value != "" })
}

// remoteRows returns where a remote run has its servers from. It knows nothing else about their platform.
func remoteRows(run RunInfo) []headerRow {
	if run.Discovery != nil {
		return []headerRow{{Label: labelNodesFrom, Value: english.List(run.Discovery.Sources)}}
	}
	return []headerRow{{Label: labelNodesFrom, Value: run.Inventory}}
}

func platformRows(report Report) []headerRow {
	rows := []headerRow{{Label: labelPlatform, Value: describePlatform(report)}}
	rows = append(rows, gapRows(report.Run)...)

	vantages := report.platformVantages()
	if total := len(report.Platform.Nodes); len(vantages) > 1 && len(vantages) < total {
		rows = append(rows, headerRow{Label: labelDataFrom, Value: fmt.Sprintf("%d of %d nodes", len(vantages), total)})
	}

	return append(append(rows, roleRows(report)...),
		headerRow{Label: labelCarbonio, Value: describeCarbonio(report.Run, vantages)},
		headerRow{Label: labelUpgradeTo, Value: report.Run.Upgrade},
	)
}

// describePlatform returns a text such as "HA with 15 nodes (discovered from LDAP)", or "" if no node is known.
func describePlatform(report Report) string {
	run, count := report.Run, len(report.Platform.Nodes)
	if count == 0 {
		return ""
	}

	nodes := english.Count(count, "node")
	if run.Discovery != nil && !run.Discovery.Complete && run.Scenario != checks.SingleServer {
		nodes = "at least " + nodes
	}

	text := run.Scenario.Title() + " with " + nodes
	switch {
	case run.Scenario == "", run.PeerOrigin == preinstall.PeersGuessed, report.hasInventoryWithoutRoles():
		text = nodes
	case run.Scenario == checks.SingleServer && count == 1:
		text = "single server"
	}
	return withReason(text, describeOriginOfNodes(report))
}

// hasInventoryWithoutRoles reports whether the inventory has several nodes and no Carbonio group, so that it shows no scenario.
func (r Report) hasInventoryWithoutRoles() bool {
	return r.Run.Inventory != "" && len(r.Platform.Nodes) > 1 && !slices.ContainsFunc(r.Platform.Nodes, Node.hasRoles)
}

func (n Node) hasRoles() bool { return len(n.Components) > 0 }

// roleRows returns the roles that the user has stated, and the nodes whose roles are unknown for lack of an inventory.
func roleRows(report Report) []headerRow {
	if report.Run.Assumed == "" || report.Run.Discovery != nil {
		return nil
	}

	var rows []headerRow
	var withoutRoles []string
	shortNames := english.ShortenNodeNames(report.AllNodeNames())
	for _, node := range report.Platform.Nodes {
		switch {
		case slices.Contains(report.Platform.withStatedRoles, node.Name):
			roles := english.List(node.Components) + " on " + shortNames[node.Name]
			rows = append(rows, headerRow{Label: labelRoles, Value: withReason(roles, "from --role")})
		case !node.hasRoles():
			withoutRoles = append(withoutRoles, shortNames[node.Name])
		}
	}

	switch {
	case len(withoutRoles) == 0:
		return rows
	case len(withoutRoles) == len(report.Platform.Nodes) && report.Run.Login.IsKnown: // fleet has no --role.
		return []headerRow{{Label: labelRoles, Value: "unknown (see -i with an inventory)"}}
	case len(withoutRoles) == len(report.Platform.Nodes):
		return []headerRow{{Label: labelRoles, Value: "unknown (see --role, or -i with an inventory)"}}
	}
	return append(rows, headerRow{Label: labelOtherNodes, Value: listWithAnd(withoutRoles, maxNamesInList) + ", with unknown roles (see -i)"})
}

// describeCarbonio returns a text such as "Advanced 26.9 (/opt/zextras/.version), installed".
func describeCarbonio(run RunInfo, vantages []checks.Vantage) string {
	product := run.Edition.Title()
	if run.Release != "" {
		product = strings.TrimSpace(product + " " + run.Release + releaseSuffix(run.Release, vantages))
	}
	if len(vantages) == 0 {
		return product
	}
	return strings.TrimPrefix(product+", "+describeInstallationPhase(vantages), ", ")
}

// releaseSuffix returns the text that follows the Carbonio release in the report's header. If only some of the probing
// nodes have the release, the text is a count such as " on 3 of 5". If all have it, the text says in parentheses where
// the release number was read. It is "" if the nodes read the number from different places.
func releaseSuffix(release string, vantages []checks.Vantage) string {
	var origins []string
	for _, vantage := range vantages {
		if vantage.Release.String() == release {
			origins = append(origins, vantage.ReleaseFrom)
		}
	}
	if len(origins) < len(vantages) {
		return fmt.Sprintf(" on %d of %d", len(origins), len(vantages))
	}

	if origins = xslices.SortedUnique(origins); len(origins) == 1 && origins[0] != "" {
		return " (" + origins[0] + ")"
	}
	return ""
}

// describeInstallationPhase returns a text that says on how many of the probing nodes Carbonio is installed.
func describeInstallationPhase(vantages []checks.Vantage) string {
	installed := 0
	for _, vantage := range vantages {
		if vantage.Phase == checks.Health && !vantage.Stage.IsPartial() {
			installed++
		}
	}
	isUnfinished := func(vantage checks.Vantage) bool { return vantage.Stage == stage.Unfinished }

	switch {
	case installed == 0 && slices.ContainsFunc(vantages, isUnfinished):
		return "installation unfinished"
	case installed == 0:
		return "before installation"
	case installed == len(vantages):
		return "installed"
	}
	return fmt.Sprintf("installed on %d of %d", installed, len(vantages))
}
