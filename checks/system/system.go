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
//     systems, add it to osRestrictions too.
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
	Name:     "system",
	Checks:   catalogue,
	Settings: []checks.AnySetting{checks.SizingProfiles},
	Judge:    judge,
	Local:    true,
}

// catalogue lists the checks in the order in which a report shows them.
var catalogue = []*checks.Check{
	osCheck,
	releaseCheck,
	installationCheck,
	archCheck,
	minimizedCheck,
	userCheck,
	leftoversCheck,
	umaskCheck,
	toolsCheck,
	localeCheck,
	hostnameCheck,
	selinuxCheck,
	packageManagerCheck,
	updatesCheck,
	conflictsCheck,
	portsCheck,
	cpuCheck,
	memoryCheck,
	kernelCheck,
	rhelRepositoriesCheck,
}

// judge returns the findings of every check in the catalogue. It returns no cluster states.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	input := judgeInput{scope, observations}

	return slices.Concat(
		judgeEachNode(input, osCheck, osProbe, judgeOS),
		compareOperatingSystems(input),
		judgeEachNodeMany(input, releaseCheck, osProbe, judgeRelease),
		compareReleases(input),
		warnOfNewerRelease(input),
		judgeEachNode(input, installationCheck, installationProbe, judgeInstallation),
		compareEditions(input),
		judgeEachNode(input, archCheck, osProbe, judgeArchitecture),
		judgeEachNode(input, minimizedCheck, osProbe, judgeMinimized),
		judgeEachNode(input, userCheck, userProbe, judgeUser),
		judgeEachNode(input, leftoversCheck, leftoversProbe, judgeLeftovers),
		judgeEachNode(input, umaskCheck, umaskProbe, judgeUmask),
		judgeEachNodeMany(input, toolsCheck, toolsProbe, judgeTools),
		judgeEachNode(input, localeCheck, localeProbe, judgeLocale),
		judgeEachNode(input, hostnameCheck, hostnameProbe, judgeHostname),
		judgeEachNode(input, selinuxCheck, selinuxProbe, judgeSELinux),
		judgeEachNode(input, packageManagerCheck, packageManagerProbe, judgePackageManager),
		judgeEachNodeMany(input, updatesCheck, updatesProbe, judgeUpdates),
		judgeConflicts(input),
		judgeEachNodeMany(input, portsCheck, socketsProbe, judgePorts),
		judgeEachNode(input, cpuCheck, cpuProbe, judgeCPU),
		judgeEachNode(input, memoryCheck, memoryProbe, judgeMemory),
		judgeKernels(input),
		judgeEachNode(input, rhelRepositoriesCheck, rhelRepositoriesProbe, judgeRHELRepositories),
	), nil
}

// An osRestriction limits a check to some operating systems.
type osRestriction struct {
	appliesTo  func(checks.OS) bool
	skipReason string
}

// osRestrictions lists the checks that are skipped on some operating systems.
var osRestrictions = map[*checks.Check]osRestriction{
	minimizedCheck:        {isUbuntu, "only Ubuntu comes minimized"},
	selinuxCheck:          {isRHEL, "SELinux is checked on RHEL only"},
	rhelRepositoriesCheck: {isRHEL, "only RHEL has these repositories"},
}

// These are the values of Check.Phases for checks that run only before, or only after, Carbonio is installed.
var (
	preinstallOnly = []checks.Phase{checks.Preinstall}
	installedOnly  = []checks.Phase{checks.Health}
)
