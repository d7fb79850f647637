// Package system checks the machine itself: its operating system, its size, and the software on it that conflicts
// with Carbonio.
//
// Every probe runs once on each node and records facts. The judges turn those facts into findings without any I/O.
// Most judges handle one node at a time. A few also compare the nodes with each other (os.go, release.go,
// installation.go and kernel.go).
//
// # Adding a check
//
// Each check has a file of its own, and user.go is the shortest complete example.
//
//  1. Copy user.go and rewrite its five parts: the catalogue entry, the probe, the probe's data, the function that
//     observes and the function that judges.
//  2. In this file, add the check to catalogue and its judge to judge. If the check applies only to some operating
//     systems, add it to osRestrictionsByCheck too.
//  3. Copy testdata/user-exists.txtar and put your probe's data in it. "go test ./checks/system -update" writes the
//     findings into its "want" section. Read them before you commit.
//  4. Run "make generate" to update the reference pages.
package system

import (
	"slices"

	"carbonio-check/checks"
)

// Module holds the checks whose IDs begin with "system.".
var Module = &checks.Module{
	Name:   "system",
	Checks: catalogue,
	Settings: []checks.AnySetting{
		checks.SizingProfilesSetting, availableMemorySetting, memoryPressureSetting, ioPressureSetting, oomKillAgeSetting,
		kernelTableSetting,
	},
	AddFacts:    addFacts,
	GuardProbes: guardProbes,
	Judge:       judge,
	Local:       true,
}

// catalogue lists the checks in the order in which a report shows them.
var catalogue = []*checks.Check{
	osCheck,
	carbonioReleaseCheck,
	installationCheck,
	archCheck,
	minimizedUbuntuCheck,
	userCheck,
	installLeftoversCheck,
	umaskCheck,
	requiredToolsCheck,
	localeCheck,
	hostnameCheck,
	selinuxCheck,
	packageManagerCheck,
	autoUpdatesCheck,
	conflictingSoftwareCheck,
	occupiedPortsCheck,
	cpuCheck,
	memoryCheck,
	availableMemoryCheck,
	pressureCheck,
	oomKillsCheck,
	kernelTablesCheck,
	failedUnitsCheck,
	sysctlConsistencyCheck,
	rhelRepositoriesCheck,
}

// judge returns the findings of every check in this package. Its second result is always nil, because this package
// examines no clustered service.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	input := judgeInput{scope, observations}

	return slices.Concat(
		judgeEachNode(input, osCheck, osProbe, judgeOS),
		compareOperatingSystems(input),
		judgeEachNodeMultiFinding(input, carbonioReleaseCheck, osProbe, judgeCarbonioRelease),
		compareCarbonioReleases(input),
		warnOfNewerCarbonioRelease(input),
		judgeEachNode(input, installationCheck, installationProbe, judgeInstallation),
		compareCarbonioEditions(input),
		judgeEachNode(input, archCheck, osProbe, judgeArchitecture),
		judgeEachNode(input, minimizedUbuntuCheck, osProbe, judgeMinimizedUbuntu),
		judgeEachNode(input, userCheck, userProbe, judgeUser),
		judgeEachNode(input, installLeftoversCheck, leftoversProbe, judgeLeftovers),
		judgeEachNode(input, umaskCheck, umaskProbe, judgeUmask),
		judgeEachNodeMultiFinding(input, requiredToolsCheck, toolsProbe, judgeTools),
		judgeEachNode(input, localeCheck, localeProbe, judgeLocale),
		judgeEachNode(input, hostnameCheck, hostnameProbe, judgeHostname),
		judgeEachNode(input, selinuxCheck, selinuxProbe, judgeSELinux),
		judgeEachNode(input, packageManagerCheck, packageManagerProbe, judgePackageManager),
		judgeEachNodeMultiFinding(input, autoUpdatesCheck, autoUpdatesProbe, judgeAutoUpdates),
		markWaysOut(input, judgeConflictingSoftware(input)),
		markWaysOut(input, judgeEachNodeMultiFinding(input, occupiedPortsCheck, socketsProbe, judgeOccupiedPorts)),
		judgeEachNode(input, cpuCheck, cpuProbe, judgeCPU),
		judgeEachNode(input, memoryCheck, memoryProbe, judgeMemory),
		judgeEachNode(input, availableMemoryCheck, memoryUseProbe, judgeAvailableMemory),
		judgeEachNode(input, pressureCheck, pressureProbe, judgePressure),
		judgeEachNode(input, oomKillsCheck, oomKillsProbe, judgeOOMKills),
		judgeEachNodeMultiFinding(input, kernelTablesCheck, kernelTablesProbe, judgeKernelTables),
		judgeEachNodeMultiFinding(input, failedUnitsCheck, failedUnitsProbe, judgeFailedUnits),
		judgeSysctlConsistency(input),
		judgeEachNode(input, rhelRepositoriesCheck, rhelRepositoriesProbe, input.judgeRHELRepositories),
	), nil
}

// A checkOSRestriction limits a check to some operating systems.
type checkOSRestriction struct {
	appliesTo  func(checks.OS) bool
	skipReason string
}

// osRestrictionsByCheck lists the checks that are skipped on some operating systems.
var osRestrictionsByCheck = map[*checks.Check]checkOSRestriction{
	minimizedUbuntuCheck:  {isUbuntu, "this check applies only to Ubuntu"},
	selinuxCheck:          {isRHEL, "this check applies only to RHEL"},
	rhelRepositoriesCheck: {isRHEL, "this check applies only to RHEL"},
}

// These are the values of Check.Phases for checks that run only before, or only after, Carbonio is installed.
var (
	preinstallPhases  = []checks.Phase{checks.Preinstall}
	postInstallPhases = []checks.Phase{checks.Health}
)
