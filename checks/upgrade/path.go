package upgrade

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/support"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// judgeUpgradePath returns a finding for each node on whether it can be upgraded to the new release. It adds a finding
// if some nodes were not checked, and another if the new release is newer than any that carbonio-check knows.
func judgeUpgradePath(scope checks.Scope, results []softwareResult) []checks.Finding {
	if len(results) == 0 {
		return nil
	}
	findings := xslices.Map(results, func(result softwareResult) checks.Finding {
		return judgeNodeUpgradePath(scope, result)
	})

	unchecked := xslices.Filter(platform.NodeNames(scope.Topology.Nodes), func(name string) bool {
		return !slices.ContainsFunc(scope.Vantages, func(vantage checks.Vantage) bool { return vantage.Node == name })
	})
	switch {
	case len(unchecked) == 0:
	case xslices.All(unchecked, func(name string) bool { return pernode.IsExcluded(scope, name) }):
		findings = append(findings, upgradePathCheck.Skip(checks.Unobserved(""), allNodesTargetName,
			"--limit left out %d of %d nodes", len(unchecked), len(scope.Topology.Nodes)))
	default:
		findings = append(findings, upgradePathCheck.Unknown(checks.Combine(results...).PlatformWide(), allNodesTargetName,
			"%d of %d nodes could not be checked because no data was collected there",
			len(unchecked), len(scope.Topology.Nodes)).
			WithEvidence("not seen", "%s", multiline.Join(unchecked)).
			WithRemedy(checks.Fixf("Run the \"observe\" command on every node to collect its data, then evaluate all the resulting files together.")))
	}

	if newRelease := scope.Upgrade; support.IsBeyondKnown(newRelease) {
		findings = append(findings, upgradePathCheck.Warn(checks.Inferred(""), "Carbonio "+newRelease.String(),
			"this version of carbonio-check does not support Carbonio %s, so it checks only the requirements of %s",
			newRelease, platform.Newest).
			WithRemedy(checks.Fixf(
				"Install a newer carbonio-check on the machine that evaluates the results, or read the release "+
					"notes for Carbonio %s.", newRelease)))
	}
	return findings
}

// judgeNodeUpgradePath returns a failure if the upgrade would be a downgrade, or if the new release does not support
// the node's operating system.
func judgeNodeUpgradePath(scope checks.Scope, result softwareResult) checks.Finding {
	name := result.Vantage
	if _, hasData := result.Data(); !hasData {
		return upgradePathCheck.UnknownFromProbe(result, name)
	}

	node, newRelease := scope.Vantage(name), scope.Upgrade
	osName := strings.TrimSpace(english.DistroName(node.OS.ID) + " " + node.OS.Version)
	level := support.OfSystem(newRelease, node.OS)

	switch {
	case node.OS.ID == "":
		return upgradePathCheck.Unknown(result, name, "the operating system of %s is unknown", name)

	case !node.HasKnownRelease() && !node.LacksVersionFile():
		return upgradePathCheck.Unknown(result, name,
			"the Carbonio release installed on %s could not be read", name).
			WithEvidence("from", "%s", node.ReleaseFrom)

	case node.HasKnownRelease() && isDowngrade(node.Release, newRelease):
		return upgradePathCheck.Fail(result, name,
			"%s already runs Carbonio %s and cannot be downgraded to %s", name, node.Release, newRelease).
			WithRemedy(checks.Fixf("Specify the installed release or a newer one.").
				Inspect("carbonio-check all --phase upgrade --to %s", node.Release))

	case level == support.None, level == support.Beta:
		return upgradePathCheck.Fail(result, name,
			"%s runs %s, which Carbonio %s does not support", name, osName, support.RulesOf(newRelease)).
			Got("%s", osName).
			Want("%s", support.DescribeSystems(newRelease)).
			WithRemedy(upgradeOSRemedy(node.OS))
	}

	installed := "Carbonio"
	if node.HasKnownRelease() {
		installed += " " + node.Release.String()
	}
	if support.IsBeyondKnown(newRelease) {
		return upgradePathCheck.Pass(result, name, "no known requirement keeps %s on %s from an upgrade to %s", installed, osName, newRelease)
	}
	return upgradePathCheck.Pass(result, name, "%s on %s can be upgraded to %s", installed, osName, newRelease)
}

// isDowngrade reports whether the target is older than the installed release. A target without a patch number stands
// for its whole series, so 26.9 is no downgrade from 26.9.1.
func isDowngrade(installed, target platform.Release) bool {
	return target.Before(installed) && target != installed.Series()
}

// upgradeOSRemedy returns the steps that give a node a newer operating system, in the order of the Carbonio manual.
func upgradeOSRemedy(os checks.OS) checks.Remedy {
	if os.Family() == "ubuntu" {
		return checks.Fixf("Upgrade the operating system in a maintenance window, as described under \"Operating "+
			"System Upgrade\" in Carbonio's documentation.").
			Then(
				checks.Fixf("First upgrade Carbonio to the newest release for the current operating system, and "+
					"then run do-release-upgrade."),
				checks.Fixf("Then change the codename in the Carbonio and PostgreSQL repositories, and upgrade the "+
					"packages again."))
	}
	return checks.Fixf("Install a new node with the newer operating system, move the data and services to it, and " +
		"remove this node. In-place upgrades of RHEL are not supported.")
}
