package system

import (
	"context"
	"errors"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/platform"
)

var packageManagerCheck = &checks.Check{
	ID:    "system.packages",
	Title: "The package manager is free, and no package is half installed",
	Why: "The playbook installs Carbonio package by package. While another program installs some, as Ubuntu " +
		"does by itself after the first boot, it waits for a minute and gives up on that node. And where a " +
		"package was broken off earlier, apt tries that one again each time, and returns its error for any " +
		"other.",
	Manual: "dpkg --audit\nfuser -v /var/lib/dpkg/lock-frontend",
	Remedy: packages.FinishInstallationRemedy,
	Sources: []platform.Source{
		platform.SourceAnsibleAptDocs.WithDetail("lock_timeout"),
		platform.SourceManPages.WithDetail("dpkg(1)"),
	},
	Phases: preinstallPhases,
	Probes: []checks.AnyProbe{packageManagerProbe},
}

var packageManagerProbe = checks.NewLocalProbe("manager", observePackageManager)

// maxBrokenPackages limits the number of half-installed packages that the probe records.
const maxBrokenPackages = 50

// packageManagerData lists the obstacles that may keep apt or dnf from installing anything.
type packageManagerData struct {
	// Broken lists the half-installed packages. For rpm, those are installed in two versions.
	Broken []packages.Package `json:"broken,omitempty"`
	// LockHolders lists the processes that are installing packages now.
	LockHolders []packages.LockHolder `json:"busy,omitempty"`
}

func observePackageManager(ctx context.Context, host checks.Host) (packageManagerData, error) {
	broken, listErr := packages.ManagerOf(host).Incomplete(ctx)
	broken = broken[:min(len(broken), maxBrokenPackages)]

	holders, lockErr := packages.LockHolders(host)
	return packageManagerData{Broken: broken, LockHolders: holders}, errors.Join(listErr, lockErr)
}

// judgePackageManager returns a warning if the package manager is busy, or a failure for half-installed packages.
// The warning takes precedence, because a busy package manager may be about to finish those packages.
func judgePackageManager(result nodeResult[packageManagerData]) checks.Finding {
	node, data := result.Vantage, result.data

	if len(data.LockHolders) > 0 {
		holder := data.LockHolders[0]
		return packageManagerCheck.Warn(result, node,
			"packages are being installed or removed right now, by process %d (%s)", holder.PID, holder.Name).
			WithRemedy(checks.Fixf("Wait until it has finished."))
	}

	if len(data.Broken) > 0 {
		return packageManagerCheck.Fail(result, node,
			"the installation of %s was not completed", packages.JoinNames(data.Broken)).
			Got("%s", packages.FormatStates(data.Broken)).
			Want("installed").
			CausedBy(checks.FreeSpaceRef("/boot"), checks.FreeSpaceRef("/"), checks.FreeSpaceRef("/var"))
	}

	message := chooseByDistribution(result.node.OS,
		"nothing is being installed, and no package is half installed", "nothing is being installed")
	return packageManagerCheck.Pass(result, node, "%s", message)
}
