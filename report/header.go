package report

// This file words what a run has checked, for the header of each format.

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/stage"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// hasInventoryWithoutRoles reports whether the inventory has several nodes and no Carbonio group, so that it shows no scenario.
func (r Report) hasInventoryWithoutRoles() bool {
	for _, node := range r.Platform.Nodes {
		if len(node.Components) > 0 {
			return false
		}
	}
	return r.Run.Inventory != "" && len(r.Platform.Nodes) > 1
}

// headerFacts returns the items of a report's header, which end with the configuration files.
func headerFacts(report Report) []string {
	facts := []string{"remote run"}
	if !report.Run.isRemote() {
		facts = platformFacts(report)
	} else if report.Run.Inventory != "" {
		facts = append(facts, "nodes from "+report.Run.Inventory)
	}

	if paths := report.Run.Config; len(paths) > 0 {
		facts = append(facts, "config "+strings.Join(paths, ", "))
	}
	return facts
}

// platformFacts returns the number of nodes, the scenario, whether Carbonio is installed, its release and its edition.
func platformFacts(report Report) []string {
	vantages := report.platformVantages()
	nodeCount := english.Count(len(report.Platform.Nodes), "node")

	var facts []string
	switch {
	case len(vantages) > 1 && len(vantages) < len(report.Platform.Nodes):
		facts = append(facts, fmt.Sprintf("data from %d of %s", len(vantages), nodeCount))
	case report.Run.IsScenarioGuessed:
		facts = append(facts, nodeCount+" (a guess)")
	case len(report.Platform.Nodes) > 0:
		facts = append(facts, nodeCount)
	}
	if scenario := report.Run.Scenario; scenario != "" && !report.Run.IsScenarioGuessed && !report.hasInventoryWithoutRoles() {
		facts = append(facts, scenario.Title())
	}
	if len(vantages) > 0 {
		facts = append(facts, describeInstallationPhase(vantages))
	}
	if release := report.Run.Release; release != "" {
		facts = append(facts, "Carbonio "+release+releaseSuffix(release, vantages))
	}
	if edition := report.Run.Edition.Title(); edition != "" {
		facts = append(facts, edition)
	}
	if release := report.Run.Upgrade; release != "" {
		facts = append(facts, "upgrade to "+release)
	}
	return facts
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
