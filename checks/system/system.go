// Package system checks the machine itself: its operating system, its size, and the software on it that conflicts
// with Carbonio.
//
// Every probe runs once on each node and records facts. The judges turn those facts into findings without any I/O.
// Most judges handle one node at a time. A few also compare the nodes with each other (os.go, release.go,
// installation.go and kernel.go).
//
// Each check has a file of its own, and user.go is the shortest complete example. CONTRIBUTING.md shows how to add one.
package system

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/checkid"
)

// Module holds the checks whose IDs begin with "system.".
var Module = &checks.Module{
	Name:   checkid.System,
	Topic:  "the system",
	Checks: catalogue,
	Settings: []checks.AnySetting{
		checks.SizingProfilesSetting, availableMemorySetting, memoryPressureSetting, ioPressureSetting, oomKillAgeSetting,
		kernelTableSetting,
	},
	AddFacts:    addFacts,
	GuardProbes: guardProbes,
	Judge:       judge,
	Summarize:   summary.Func(summarize),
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
	sudoCheck,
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
	input := newJudgeInput(scope, observations)

	return slices.Concat(
		pernode.Judge(scope, observations, osCheck, osProbe, judgeOS),
		compareOperatingSystems(input),
		pernode.JudgeMany(scope, observations, carbonioReleaseCheck, osProbe, judgeCarbonioRelease),
		compareCarbonioReleases(input),
		warnOfNewerCarbonioRelease(input),
		markWaysOut(input, judgeInstallations(input)),
		compareCarbonioEditions(input),
		pernode.Judge(scope, observations, archCheck, osProbe, judgeArchitecture),
		pernode.Judge(scope, observations, minimizedUbuntuCheck, osProbe, judgeMinimizedUbuntu, onlyUbuntu),
		pernode.Judge(scope, observations, userCheck, userProbe, input.judgeUser),
		judgeLeftovers(input),
		pernode.Judge(scope, observations, umaskCheck, umaskProbe, judgeUmask),
		pernode.Judge(scope, observations, sudoCheck, sudoProbe, judgeSudo),
		pernode.JudgeMany(scope, observations, requiredToolsCheck, toolsProbe, judgeTools),
		pernode.Judge(scope, observations, localeCheck, localeProbe, judgeLocale),
		pernode.Judge(scope, observations, hostnameCheck, hostnameProbe, judgeHostname),
		pernode.Judge(scope, observations, selinuxCheck, selinuxProbe, judgeSELinux, onlyRHEL),
		pernode.Judge(scope, observations, packageManagerCheck, packageManagerProbe, input.judgePackageManager),
		pernode.JudgeMany(scope, observations, autoUpdatesCheck, autoUpdatesProbe, judgeAutoUpdates),
		markWaysOut(input, judgeConflictingSoftware(input)),
		markWaysOut(input, pernode.JudgeMany(scope, observations, occupiedPortsCheck, socketsProbe, input.judgeOccupiedPorts)),
		pernode.Judge(scope, observations, cpuCheck, cpuProbe, judgeCPU),
		pernode.Judge(scope, observations, memoryCheck, memoryProbe, judgeMemory),
		pernode.Judge(scope, observations, availableMemoryCheck, memoryUseProbe, judgeAvailableMemory),
		pernode.Judge(scope, observations, pressureCheck, pressureProbe, judgePressure),
		pernode.Judge(scope, observations, oomKillsCheck, oomKillsProbe, judgeOOMKills),
		pernode.JudgeMany(scope, observations, kernelTablesCheck, kernelTablesProbe, judgeKernelTables),
		pernode.JudgeMany(scope, observations, failedUnitsCheck, failedUnitsProbe, judgeFailedUnits),
		judgeSysctlConsistency(input),
		pernode.Judge(scope, observations, rhelRepositoriesCheck, rhelRepositoriesProbe, input.judgeRHELRepositories, onlyRHEL),
	), nil
}

// These restrictions skip a check on other operating systems.
var (
	onlyUbuntu = pernode.OSRestriction{AppliesTo: isUbuntu, SkipReason: "this check applies only to Ubuntu"}
	onlyRHEL   = pernode.OSRestriction{AppliesTo: isRHEL, SkipReason: "this check applies only to RHEL"}
)

// These are the values of Check.Phases for checks that run only before, or only after, Carbonio is installed.
var (
	preinstallPhases  = []checks.Phase{checks.Preinstall}
	postInstallPhases = []checks.Phase{checks.Health}
)
