package services

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/model/support"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// judgeMissingNewPackages returns a warning for each package that a release introduced and a node lacks, as happens
// after an upgrade with apt or dnf alone. Only the commercial edition is known to have these packages.
func judgeMissingNewPackages(scope checks.Scope, results []packagesResult) []checks.Finding {
	if !scope.Topology.IsMembershipKnown() || !anyNodeHasPackage(results, "carbonio-advanced") {
		return nil
	}

	var findings []checks.Finding
	for _, change := range platform.Releases {
		for _, newPackage := range change.Packages {
			for _, result := range nodesLackingPackage(scope, results, newPackage) {
				vantage := scope.Vantage(result.Vantage)
				if !vantage.HasKnownRelease() || vantage.Release.Before(change.Release) ||
					!support.NeedsPackage(vantage.Release, newPackage) {
					continue
				}

				remedy := checks.Fixf("Run the carbonio_upgrade playbook for %s, which installs and sets up new packages.",
					vantage.Release.Series())
				finding := packagesCheck.Warn(result, checks.ServiceTarget(newPackage.Name, result.Vantage),
					"%s is missing the package %s, which was added in Carbonio %s", result.Vantage, newPackage.Name, change.Release).
					WithRemedy(remedy).
					WithSources(platform.SourceReleaseNotes.WithDetail(change.Release.String()))
				findings = append(findings, finding)
			}
		}
	}
	return findings
}

// nodesLackingPackage returns the probe results of the nodes that should have the required package but lack it.
// Some packages are needed on only one node of the platform. For such a package the function returns at most one
// result, and only if the probes show that every node that might have the package lacks it.
func nodesLackingPackage(scope checks.Scope, results []packagesResult, required platform.AddedPackage) []packagesResult {
	isDeployed := func(component platform.Component) bool { return len(scope.Topology.NodesWith(component)) > 0 }
	i := slices.IndexFunc(required.On, isDeployed)
	isKnown := func(component platform.Component) bool { return knowsAllNodesWith(scope, component) }
	if i < 0 || !isDeployed(required.With) || !xslices.All(required.On, isKnown) {
		return nil
	}

	lackingAmong := func(components ...platform.Component) []packagesResult {
		return xslices.Filter(results, func(result packagesResult) bool {
			return result.Proof().IsComplete() && scope.Node(result.Vantage).Has(components...) &&
				!hasPackage(result, required.Name)
		})
	}
	lacking := lackingAmong(required.On[i])
	if required.Each {
		return lacking
	}

	allCandidatesLackIt := len(lackingAmong(required.On...)) >= len(scope.Topology.NodesWith(required.On...))
	if anyNodeHasPackage(results, required.Name) || !allCandidatesLackIt {
		return nil
	}
	return lacking[:min(len(lacking), 1)]
}

func anyNodeHasPackage(results []packagesResult, name string) bool {
	return slices.ContainsFunc(results, func(result packagesResult) bool { return hasPackage(result, name) })
}

func hasPackage(result packagesResult, name string) bool {
	data, _ := result.Data()
	return slices.ContainsFunc(data.Packages, func(p packages.Package) bool { return p.Name == name })
}
