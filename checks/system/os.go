package system

import (
	"cmp"
	"context"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/support"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var osCheck = &checks.Check{
	ID:       checks.SystemOSID,
	Title:    "All nodes run the same supported operating system",
	Headline: checks.Headline{Problem: "the OS is not fully supported", Repair: "the OS is supported now"},
	Why: "Carbonio's packages exist only for the supported distributions. Carbonio's installer expects the same " +
		"operating system on every node.",
	Manual: "cat /etc/os-release",
	Remedy: checks.Fixf("Reinstall the node with a supported system. For Carbonio %s, that is %s.",
		platform.Newest, support.DescribeSystems(platform.Newest)),
	Limits: []string{
		"If the Carbonio release is newer than any that carbonio-check knows, a newer Ubuntu or RHEL passes.",
	},
	Sources: []platform.Source{
		platform.SourceManualRequirements,
		platform.SourceReleaseNotes.WithDetail("25.6.0"),
		platform.SourceManualAnsibleSetup.WithDetail("all nodes run the same supported system"),
	},
	Probes: []checks.AnyProbe{osProbe},

	FixFirst: true,
}

var archCheck = &checks.Check{
	ID:       checkid.SystemArch,
	Title:    "The CPU architecture is x86_64",
	Headline: checks.Headline{Problem: "the CPU type is not supported", Repair: "the CPU type is supported"},
	Why:      "Carbonio's packages are available only for x86_64 (amd64).",
	Manual:   "uname -m",
	Remedy:   checks.Fixf("Move the node to an x86_64 machine."),
	Sources: []platform.Source{
		platform.SourceManualRequirements2025,
		platform.SourceManualPreliminaries.WithDetail("arch=amd64"),
	},
	Probes: []checks.AnyProbe{osProbe},

	FixFirst: true,
}

var minimizedUbuntuCheck = &checks.Check{
	ID:       "system.minimized",
	Title:    "Ubuntu Server is not minimized",
	Headline: checks.Headline{Problem: "Ubuntu is a minimized installation", Repair: "Ubuntu is no longer minimized"},
	Why: "A minimized Ubuntu system is missing commands that Carbonio's packages need during installation. From release " +
		"26.6, Carbonio's installer rejects it.",
	Manual: "ls /etc/update-motd.d/60-unminimize",
	Remedy: checks.Fixf("If the node can be updated now, restore the full Ubuntu Server installation. This upgrades " +
		"existing packages and installs new ones. If the unminimize command is missing, install the package of that name.").
		RunHere("unminimize"),
	Sources: []platform.Source{
		platform.SourceManualRequirements,
		platform.SourceInstallPlaybookDevel.WithDetail("validate_ubuntu_installation"),
	},
	Phases: preinstallPhases,
	Probes: []checks.AnyProbe{osProbe},
}

var osProbe = checks.NewLocalProbe("base", observeOS)

// osData holds facts about the operating system other than its name and version, which [checks.Scope] already has.
type osData struct {
	Architecture string `json:"architecture"`
	Minimized    bool   `json:"minimized"`
	// MinimizedErr is set if the probe could not find out whether Ubuntu is minimized.
	MinimizedErr checks.ProbeError `json:"minimized_unseen,omitzero"`
	// Unregistered is set if subscription-manager manages the repositories, but the node is not registered with it.
	Unregistered bool `json:"unregistered,omitempty"`
	// MirrorHints is recorded only on an unregistered node; see findMirrorHints.
	MirrorHints []string `json:"mirror_hints,omitempty"`
	// IsContainerWithoutSystemd is set in a container that has not booted systemd, such as one from "docker run ubuntu".
	IsContainerWithoutSystemd bool `json:"is_container_without_systemd,omitempty"`
}

func observeOS(ctx context.Context, host checks.Host) (osData, error) {
	minimized, err := host.Exists("/etc/update-motd.d/60-unminimize")
	data := osData{
		Architecture: host.Machine.Architecture(),
		Minimized:    minimized,
		MinimizedErr: checks.ClassifyError(err),
		Unregistered: isUnregistered(host),

		IsContainerWithoutSystemd: isContainerWithoutSystemd(host),
	}

	if data.Unregistered {
		data.MirrorHints = findMirrorHints(ctx, host)
	}
	return data, nil
}

func isContainerWithoutSystemd(host checks.Host) bool {
	hasBooted, err := host.Exists("/run/systemd/system") // See sd_booted(3).
	return err == nil && !hasBooted && systemd.IsInContainer(host)
}

// judgeOS returns the finding on the operating system, with a note for somebody who tries this program in a container.
// An image that was exported from a container keeps its markers, but may yet boot systemd.
func judgeOS(result pernode.Result[osData]) checks.Finding {
	finding := judgeOSSupport(result)

	lacksSystemd := result.Data.IsContainerWithoutSystemd && !result.Node.IsImage && !isCarbonioInstalled(result.Node)
	if lacksSystemd {
		finding.Notes = append(finding.Notes, result.Vantage+" is a container without systemd, which Carbonio needs")
	}
	if (lacksSystemd || isOtherDistribution(result.Node.OS)) && !isMeantForCarbonio(result) {
		finding.Marks.Add(mark.NoCandidate)
	}
	return finding
}

// isMeantForCarbonio reports whether the machine has traces of Carbonio, or the user has named it in an inventory, in a
// list of nodes or with --root.
func isMeantForCarbonio(result pernode.Result[osData]) bool {
	node := result.Node
	return isCarbonioInstalled(node) || node.Stage.IsPartial() || node.IsImage || result.Scope.Topology.InventoryOrList() != nil
}

// judgeOSSupport returns the finding on whether the node's Carbonio release supports its operating system.
func judgeOSSupport(result pernode.Result[osData]) checks.Finding {
	node, os := result.Vantage, result.Node.OS
	if os.ID == "" {
		return osCheck.Unknown(result, node, "/etc/os-release could not be read")
	}

	release := support.ReleaseOn(result.Scope, node)
	level, rules := support.OfSystem(release, os), support.RulesOf(release)
	name, want := nameOfOS(os), support.DescribeSystems(release)
	isRebuild := isRHEL(os) && os.ID != "rhel"

	var finding checks.Finding
	switch {
	case level == support.Unknown:
		return summary.With(osCheck.Pass(result, node,
			"%s is not too old for Carbonio %s, whose list of supported systems is not known", name, release), os)
	case level == support.Full && !isRebuild:
		return summary.With(osCheck.Pass(result, node, "%s is supported by Carbonio %s", name, rules), os)
	case level == support.Beta && !isRebuild:
		finding = osCheck.Warn(result, node, "Carbonio %s supports RHEL %s only as a beta", release, majorVersion(os))
	case level == support.Full && os.ID == "rocky":
		finding = osCheck.Warn(result, node, "%s is not officially supported, although Carbonio's installer works on it", name)
	case level == support.Full:
		finding = judgeOtherRHELRebuild(result, name)
	default:
		finding = osCheck.Fail(result, node, "the node runs %s, but Carbonio %s needs %s", name, rules, want).
			WithRemedy(unsupportedOSRemedy(result, want))
		finding = headline.Mark(finding, "the OS is not supported", "the OS is supported")
	}
	return summary.With(finding, os).Got("%s", name).Want("%s", want)
}

func nameOfOS(os checks.OS) string { return cmp.Or(os.Pretty, strings.TrimSpace(os.ID+" "+os.Version)) }

// unsupportedOSRemedy returns the remedy for a system that is none of the wanted ones. It does not advise to reinstall
// what may be somebody's laptop.
func unsupportedOSRemedy(result pernode.Result[osData], want string) checks.Remedy {
	switch {
	case isCarbonioInstalled(result.Node):
		return checks.Fixf("Move Carbonio to %s. Make a backup first.", want)
	case isOtherDistribution(result.Node.OS) && result.Scope.Topology.InventoryOrList() == nil:
		return checks.Fixf("Use a server with one of these systems.")
	}
	return checks.Fixf("Reinstall %s with %s. This erases the machine.", result.Vantage, want)
}

// judgeOtherRHELRebuild returns the finding on a rebuild of RHEL other than Rocky Linux, such as AlmaLinux.
// The installation playbook takes such a system for RHEL, and enables Red Hat's repositories with subscription-manager.
func judgeOtherRHELRebuild(result pernode.Result[osData], name string) checks.Finding {
	if isCarbonioInstalled(result.Node) {
		return osCheck.Warn(result, result.Vantage, "%s is not officially supported", name).
			WithRemedy(checks.Fixf("Ask Zextras whether it supports this system, or move the node to a supported one."))
	}

	verdict := osCheck.Warn
	if soleserver.UsesPlaybooks(result.Scope) {
		verdict = osCheck.Fail
	}

	remedy := checks.Fixf("Reinstall the node with Ubuntu Server, RHEL or Rocky Linux, which erases it, or install Carbonio manually.")
	if result.Scope.Scenario() == checks.HA {
		remedy = checks.Fixf("Reinstall the node with Ubuntu Server, RHEL or Rocky Linux, which erases it.")
	}

	finding := verdict(result, result.Vantage,
		"%s is not officially supported, and Carbonio's installer fails at the subscription-manager step", name).
		WithSources(platform.SourceInstallPlaybook.WithDetail("set-repos")).
		WithRemedy(remedy)
	finding.Marks.Add(mark.StopsAnsibleInstallation)
	return finding
}

// compareOperatingSystems returns the finding on whether all nodes run the same operating system.
// The minor versions of RHEL count as one system.
func compareOperatingSystems(input judgeInput) []checks.Finding {
	comparison := nodeComparison{
		check:    osCheck,
		property: "operating system",
		mismatch: osCheck.Warn,
		value: func(node checks.Vantage) string {
			version := chooseByDistribution(node.OS, node.OS.Version, majorVersion(node.OS))
			return strings.TrimSpace(english.DistroName(node.OS.ID) + " " + version)
		},
	}
	return xslices.Map(comparison.judge(input, input.scope.Vantages), func(finding checks.Finding) checks.Finding {
		if finding.Status != checks.Warn {
			return finding
		}
		return headline.Mark(finding, "operating systems differ", "operating systems match again")
	})
}

func judgeArchitecture(result pernode.Result[osData]) checks.Finding {
	architecture := result.Data.Architecture
	switch architecture {
	case "":
		return archCheck.Unknown(result, result.Vantage, "could not determine the CPU architecture")
	case "amd64":
		return archCheck.Pass(result, result.Vantage, "the CPU architecture is x86_64")
	}

	return archCheck.Fail(result, result.Vantage, "the CPU architecture is %s, but Carbonio requires x86_64", architecture).
		Got("%s", architecture).
		Want("amd64")
}

func judgeMinimizedUbuntu(result pernode.Result[osData]) checks.Finding {
	switch {
	case result.Data.MinimizedErr.Code != "":
		return minimizedUbuntuCheck.CouldNotCheck(result, result.Vantage, "%s", result.Data.MinimizedErr)
	case result.Data.Minimized:
		return minimizedUbuntuCheck.Fail(result, result.Vantage, "this Ubuntu installation is minimized, which Carbonio does not support").
			Got("the file /etc/update-motd.d/60-unminimize").
			Want("Ubuntu Server")
	}
	return minimizedUbuntuCheck.Pass(result, result.Vantage, "Ubuntu Server is not minimized")
}
