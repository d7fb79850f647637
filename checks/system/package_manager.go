package system

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/stage"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/limits"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var packageManagerCheck = &checks.Check{
	ID:       "system.packages",
	Title:    "The package manager is idle, and no package is blocked or partly installed",
	Headline: checks.Headline{Problem: "package installation is blocked", Repair: "packages can be installed again"},
	Why: "Carbonio cannot be installed while the package manager is busy, or while a package is blocked or partly installed. " +
		"Carbonio's installer waits only one minute for another installation, such as Ubuntu's automatic updates after " +
		"the first boot. apt retries a partly installed package every time, and then fails. " +
		"A package that dnf excludes or apt holds cannot be installed at all.",
	Manual: "dpkg --audit\nfuser -v /var/lib/dpkg/lock-frontend\napt-mark showhold\n" +
		"grep -rsE '^(exclude|includepkgs)' /etc/dnf/dnf.conf /etc/yum.repos.d",
	Remedy: packages.FinishInstallationRemedy,
	Sources: []platform.Source{
		platform.SourceAnsibleAptDocs.WithDetail("lock_timeout"),
		cite.ManPage("dpkg", 1),
	},
	Phases: preinstallPhases,
	Probes: []checks.AnyProbe{packageManagerProbe},
	Limits: []string{limits.HeldPackages, limits.DuplicatePackages},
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
	// Blocked lists the packages of any component that are excluded or held. Observations of 0.3.0 lack it.
	Blocked []packages.Block `json:"blocked,omitempty"`
}

func observePackageManager(ctx context.Context, host checks.Host) (packageManagerData, error) {
	manager := packages.ManagerOf(host)

	broken, listErr := manager.Incomplete(ctx)
	broken = broken[:min(len(broken), maxBrokenPackages)]

	holders, lockErr := packages.LockHolders(host)
	blocked, blockErr := manager.Blocked(mainPackagesOf(nil))
	return packageManagerData{Broken: broken, LockHolders: holders, Blocked: blocked}, cmp.Or(errors.Join(listErr, lockErr), blockErr)
}

// mainPackagesOf returns the main packages that the installation of the components needs, on Ubuntu or on RHEL.
// Without components it returns those of all components.
func mainPackagesOf(components []platform.Component) []string {
	names := []string{"carbonio-core"}
	for _, info := range platform.Components {
		if len(components) > 0 && !slices.Contains(components, info.Component) {
			continue
		}

		names = append(names, info.Packages...)
		if info.Component == platform.ComponentDatabase {
			names = append(names, "postgresql-16", "postgresql16-server")
		}
	}
	return names
}

// judgePackageManager returns a failure for blocked or half-installed packages, or a warning if the package manager is
// busy. The warning hides half-installed packages, because a busy package manager may be about to finish those packages.
func (in judgeInput) judgePackageManager(result pernode.Result[packageManagerData]) checks.Finding {
	node, data := result.Vantage, result.Data
	if in.installations[node].isPastPackages(in.scope) {
		return packageManagerCheck.Skip(result, node, "Carbonio's packages are already installed")
	}

	needed := mainPackagesOf(result.Scope.Node(node).Components)
	blocked := xslices.Filter(data.Blocked, func(b packages.Block) bool { return slices.Contains(needed, b.Package) })
	if len(blocked) > 0 {
		settings := xslices.SortedUnique(xslices.Map(blocked, packages.Block.String))
		names := xslices.Map(blocked, func(b packages.Block) string { return b.Package })
		return packageManagerCheck.Fail(result, node, "Carbonio cannot be installed because of %s", english.List(settings)).
			Got("a block on %s", english.List(names)).
			Want("no exclusion or hold of these packages").
			WithRemedy(packages.UnblockRemedy(blocked))
	}

	if len(data.LockHolders) > 0 {
		holder := data.LockHolders[0]
		finding := packageManagerCheck.Warn(result, node,
			"packages are currently being installed or removed by process %d (%s)", holder.PID, holder.Name).
			WithRemedy(checks.Fixf("Wait for the package manager to finish."))
		return in.asPartOfInstallation(finding)
	}

	if len(data.Broken) > 0 {
		finding := packageManagerCheck.Fail(result, node,
			"the installation of %s is incomplete",
			english.List(xslices.Map(data.Broken, func(p packages.Package) string { return p.Name }))).
			Got("%s", multiline.Text(packages.FormatStates(data.Broken))).
			Want("installed").
			CausedBy(checks.FreeSpaceRef("/boot"), checks.FreeSpaceRef("/"), checks.FreeSpaceRef("/var"))
		finding = headline.Mark(finding, "a package is only half installed", "all packages are fully installed")
		return in.asPartOfInstallation(finding)
	}

	message := chooseByDistribution(result.Node.OS,
		"the package manager is idle, and no package is partly installed", "the package manager is idle")
	return packageManagerCheck.Pass(result, node, "%s", message)
}

// asPartOfInstallation returns the finding as a consequence if the package manager works on Carbonio's own packages, or
// was interrupted in them.
func (in judgeInput) asPartOfInstallation(finding checks.Finding) checks.Finding {
	node := in.installations[finding.Vantage]
	if node.stage != stage.Unfinished || len(node.Unfinished)+len(node.LockHolders) == 0 {
		return finding
	}

	finding.Needs = []checks.FindingRef{checks.InstallationRef(finding.Vantage)}
	finding.MayBeConsequence = true
	return finding
}
