package system

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// carbonioReleaseCheck checks the installed Carbonio release. It needs no probe of its own, because [checks.Scope]
// already holds each node's release. The check uses the operating system probe only as proof that a node was examined.
var carbonioReleaseCheck = &checks.Check{
	ID:       "system.release",
	Title:    "All nodes run the same Carbonio release, and carbonio-check supports it",
	Headline: checks.Headline{Problem: "Carbonio releases differ", Repair: "Carbonio releases match again"},
	Why: "Nodes with different Carbonio releases may not work together, because only services of the same release are " +
		"tested together. For a release that is newer than carbonio-check, the expected ports, services and requirements may " +
		"be out of date.",
	Manual: "cat /opt/zextras/.version     # on every node",
	Remedy: upgradeAdvice,
	Sources: []platform.Source{
		platform.SourceReleaseNotes,
		platform.SourcePolicy.WithDetail("a different patch release causes only a warning"),
	},
	Phases: postInstallPhases,
	Probes: []checks.AnyProbe{osProbe},
}

// judgeCarbonioRelease returns the finding on whether the node's Carbonio release could be read.
// It returns nil for a node without Carbonio.
func judgeCarbonioRelease(result pernode.Result[osData]) []checks.Finding {
	node := result.Node
	if node.Phase != checks.Health {
		return nil
	}

	var finding checks.Finding
	switch {
	case node.LacksVersionFile():
		finding = carbonioReleaseCheck.Skip(result, result.Vantage,
			"/opt/zextras/.version does not exist on this node, so Carbonio %s is assumed", node.Release)
	case !node.HasKnownRelease():
		finding = carbonioReleaseCheck.Unknown(result, result.Vantage,
			"the installed release could not be read, so Carbonio %s is assumed", node.Release).
			WithEvidence("from", "%s", node.ReleaseFrom)
	default:
		finding = carbonioReleaseCheck.Pass(result, result.Vantage,
			"Carbonio %s is installed (%s)", node.Release, node.ReleaseFrom)
	}
	return []checks.Finding{finding}
}

// warnOfNewerCarbonioRelease returns one warning for the whole platform if a node has a Carbonio release that is newer
// than any that carbonio-check knows. If an upgrade is planned, it leaves that warning to the check upgrade.path.
func warnOfNewerCarbonioRelease(input judgeInput) []checks.Finding {
	newest := platform.Newest
	for result := range osProbe.Results(input.observations) {
		if series := input.scope.Vantage(result.Vantage).Release.Series(); newest.Before(series) {
			newest = series
		}
	}
	if newest == platform.Newest || !input.scope.Upgrade.IsZero() {
		return nil
	}

	// Choose the check that reports the warning. The release check applies only to nodes with Carbonio installed. If
	// there is no such node, the operating system check reports the warning instead.
	check := osCheck
	if slices.ContainsFunc(input.scope.Vantages, isCarbonioInstalled) {
		check = carbonioReleaseCheck
	}

	finding := check.Warn(checks.Inferred(""), "Carbonio "+newest.String(),
		"Carbonio %s is newer than this version of carbonio-check, so it is treated as release %s",
		newest, platform.Newest).
		WithRemedy(checks.Fixf("Install a newer version of carbonio-check on the machine that generates the report."))
	finding = headline.Mark(finding, "this monitor needs an update", "this monitor is up to date again")
	return []checks.Finding{finding}
}

// isCarbonioInstalled reports whether the node is in the phase Health, which begins when Carbonio is installed.
func isCarbonioInstalled(node checks.Vantage) bool { return node.Phase == checks.Health }

// compareCarbonioReleases returns the finding on whether all installed nodes run the same Carbonio release.
// A different patch number is a warning, and a different year or month (26.3 and 26.6) is a failure.
func compareCarbonioReleases(input judgeInput) []checks.Finding {
	nodes := xslices.Filter(input.scope.Vantages, func(node checks.Vantage) bool {
		return isCarbonioInstalled(node) && !node.LacksVersionFile()
	})

	var newest platform.Release
	for _, node := range nodes {
		if node.HasKnownRelease() && newest.Before(node.Release) {
			newest = node.Release
		}
	}
	outdated := xslices.Filter(nodes, func(node checks.Vantage) bool {
		return node.HasKnownRelease() && node.Release != newest
	})

	comparison := nodeComparison{
		check:    carbonioReleaseCheck,
		property: "release",
		mismatch: carbonioReleaseCheck.Warn,
		value:    carbonioReleaseName,
	}
	if slices.ContainsFunc(outdated, func(node checks.Vantage) bool { return node.Release.Series() != newest.Series() }) {
		comparison.mismatch = carbonioReleaseCheck.Fail
	}

	return xslices.Map(comparison.judge(input, nodes), func(finding checks.Finding) checks.Finding {
		return finding.WithRemedy(upgradeCarbonioRemedy(outdated))
	})
}

// carbonioReleaseName returns a name such as "Carbonio 26.6.0", or "" if the node's release could not be read.
func carbonioReleaseName(node checks.Vantage) string {
	if !node.HasKnownRelease() {
		return ""
	}
	return "Carbonio " + node.Release.String()
}

// upgradeAdvice has no command that upgrades, because an upgrade needs backups and the manual steps of its release.
var upgradeAdvice = checks.Fixf("Make a backup, then upgrade the outdated nodes in the order given in the release notes.")

// upgradeCarbonioRemedy returns upgradeAdvice, with the command that lists the pending upgrades of each node.
func upgradeCarbonioRemedy(nodes []checks.Vantage) checks.Remedy {
	listUpgrades := shell.PerOS(shell.Commandf("apt list --upgradable"), shell.Commandf("dnf list --upgrades"))

	remedy := upgradeAdvice
	for _, node := range nodes {
		remedy = remedy.InspectOn(node.Node, "%s", listUpgrades)
	}
	return remedy
}
