package services

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

type packagesResult = checks.LocalResult[packagesData]

// componentsInstalledElsewhere are the components whose packages the Ansible playbooks do not install on the nodes that
// the inventory lists for the component, but on other nodes.
var componentsInstalledElsewhere = []platform.Component{
	platform.ComponentDatabase,
	platform.ComponentDBConnector,
	platform.ComponentSyslog,
}

// judgePackages returns the findings on the packages of each node, and on the comparison between nodes.
func (nodes servicesByNode) judgePackages(scope checks.Scope, observations checks.Observations) []checks.Finding {
	results := slices.Collect(packagesProbe.Results(observations))
	removedRoles := findRemovedRoles(scope, observations)

	var findings []checks.Finding
	for _, result := range results {
		findings = append(findings, nodes.judgeNodePackages(scope, result, removedRoles[result.Vantage])...)
	}

	if len(results) > 0 {
		findings = append(findings, judgeSingletons(scope, results)...)
		findings = append(findings, judgeMissingNewPackages(scope, results)...)
	}
	if len(results) > 1 {
		findings = append(findings, judgePackageVersions(scope, results))
	}
	return findings
}

// judgeNodePackages returns the findings on whether a node's packages match its components in LDAP and in the inventory.
func (nodes servicesByNode) judgeNodePackages(scope checks.Scope, result packagesResult, removedRoles []programs.Role) []checks.Finding {
	node := result.Vantage
	if !result.Proof().IsComplete() {
		return []checks.Finding{packagesCheck.UnknownFromProbe(result, node)}
	}

	var findings []checks.Finding
	for _, role := range removedRoles {
		findings = append(findings, nodes.judgeRemovedRole(scope, result, role))
	}

	// No package can be surplus on a discovered node, because a discovery also takes components from its packages.
	isDiscovered := scope.Topology.Discovery != nil
	if !isDiscovered && scope.Topology.Inventory != nil {
		for _, mismatch := range judgeComponentPackages(scope, result) {
			if !slices.ContainsFunc(findings, func(removed checks.Finding) bool { return removed.Target == mismatch.Target }) {
				findings = append(findings, mismatch)
			}
		}
	}

	switch {
	case len(findings) > 0:
		return findings
	case isDiscovered:
		return []checks.Finding{packagesCheck.Pass(result, node, "%s has the packages for all its components", node)}
	case scope.Topology.Inventory == nil:
		return []checks.Finding{
			pernode.NotApplicable(packagesCheck.Skip(result, node, "the expected components of %s are unknown because no inventory was given (-i)", node)),
		}
	}
	return []checks.Finding{packagesCheck.Pass(result, node, "the packages on %s match its components in the inventory", node)}
}

// judgeComponentPackages returns a failure for each of the node's components whose package is missing, and a warning
// for each installed package whose component the inventory does not give to the node.
func judgeComponentPackages(scope checks.Scope, result packagesResult) []checks.Finding {
	node := scope.Node(result.Vantage)
	data, _ := result.Data()

	var findings []checks.Finding
	for _, info := range platform.Components {
		component, title := info.Component, info.Name
		if len(info.Packages) == 0 || component == platform.ComponentDirectoryReplica ||
			slices.Contains(componentsInstalledElsewhere, component) {
			continue
		}

		// An LDAP replica has the same package as an LDAP master, so the message for that package names both inventory
		// groups.
		groups := "[" + string(component) + "]"
		if component == platform.ComponentDirectory {
			groups += " or [" + string(platform.ComponentDirectoryReplica) + "]"
			if node.Has(platform.ComponentDirectoryReplica) {
				component, title = platform.ComponentDirectoryReplica, platform.ComponentDirectoryReplica.Title()
			}
		}

		target := checks.ServiceTarget(title, node.Name)
		packageName := info.Packages[0]
		isInstalled := slices.ContainsFunc(info.Packages, data.hasAnyEditionOf)

		switch {
		case node.Has(component) && !isInstalled:
			remedy := checks.Fixf("Run Carbonio's installer again, or remove %s from the inventory group [%s].", node.Name, component)
			finding := packagesCheck.Fail(result, target,
				"%s is in the inventory group [%s], but %s is not installed on it", node.Name, component, packageName).
				Got("not installed").
				Want("%s", packageName).
				WithRemedy(remedy)
			finding = headline.Mark(finding, packageName+" is not installed", packageName+" is installed now")
			findings = append(findings, finding)

		case !node.Has(component) && isInstalled:
			finding := packagesCheck.Warn(result, target,
				"%s is installed on %s, but that node is not in the inventory group %s", packageName, node.Name, groups).
				Got("%s", packageName).
				Want("the package only on nodes in the group").
				WithRemedy(checks.Fixf("Add %s to the inventory group %s.", node.Name, groups))
			finding = headline.Mark(finding, "a package is on an unlisted node", "packages now match the inventory")
			findings = append(findings, finding)
		}
	}
	return findings
}

// hasAnyEditionOf reports whether the package is installed, with or without the suffix "-ce" or "-advanced".
func (d packagesData) hasAnyEditionOf(name string) bool {
	return slices.ContainsFunc(d.Packages, func(p packages.Package) bool {
		return trimEditionSuffix(p.Name) == trimEditionSuffix(name)
	})
}

func trimEditionSuffix(packageName string) string {
	return strings.TrimSuffix(strings.TrimSuffix(packageName, "-ce"), "-advanced")
}

// judgePackageVersions returns a warning if any package has different versions on different nodes.
func judgePackageVersions(scope checks.Scope, results []packagesResult) checks.Finding {
	basis := checks.Combine(results...).PlatformWide()
	mixed := xslices.Filter(collectPackageVersions(scope, results), func(p packageVersions) bool {
		return len(p.versions) > 1
	})
	if len(mixed) == 0 {
		return packagesCheck.Pass(basis, allNodesTargetName, "all %s have the same version of each Carbonio package",
			pernode.Qualify(scope, "nodes"))
	}

	// Choose one package as the example for the message. Take the package on whose version the most nodes agree,
	// because that package shows best which nodes deviate.
	example := slices.MaxFunc(mixed, func(a, b packageVersions) int {
		return cmp.Compare(len(a.versions[0].nodes), len(b.versions[0].nodes))
	})
	outliers := xslices.Map(example.versions[1:], func(group nodesWithVersion) string {
		return fmt.Sprintf("%s on %s", group.version, english.List(group.nodes))
	})

	var gotLines, otherPackages []string
	for _, pkg := range mixed {
		for _, group := range pkg.versions {
			gotLines = append(gotLines, fmt.Sprintf("%s %s: %s", pkg.name, group.version, strings.Join(group.nodes, ", ")))
		}
		if pkg.name != example.name {
			otherPackages = append(otherPackages, pkg.name)
		}
	}

	// A plain upgrade by apt or dnf is no command to paste, because it may bring a new release of Carbonio.
	remedy := checks.Fixf("Upgrade the outdated nodes in the order given in the release notes. On each node, this "+
		"command lists the available upgrades.").
		Inspect("%s", shell.PerOS(shell.Commandf("apt list --upgradable"), shell.Commandf("dnf check-update")))
	finding := packagesCheck.Warn(basis, allNodesTargetName,
		"%s is at version %s, but %s elsewhere", example.name, english.List(outliers), example.versions[0].version).
		Got("%s", multiline.Join(gotLines)).
		Want("the same version of each package on all nodes").
		WithRemedy(remedy)
	finding = headline.Mark(finding, "Carbonio's package versions differ", "package versions match again")
	if len(otherPackages) > 0 {
		finding = finding.WithEvidence("also", "%s", strings.Join(slices.Compact(otherPackages), ", "))
	}
	return finding
}

// packageVersions lists the versions of one package on the nodes of one operating system. Operating systems are kept
// apart, because the name of the distribution is a part of each package version.
type packageVersions struct {
	name, system string
	// versions holds the nodes that have each version, with the most common version first.
	versions []nodesWithVersion
}

// nodesWithVersion is the set of nodes that have one particular version of a package.
type nodesWithVersion struct {
	version string
	nodes   []string
}

// addNode records that a node has the given version of the package.
func (p *packageVersions) addNode(node, version string) {
	i := slices.IndexFunc(p.versions, func(group nodesWithVersion) bool { return group.version == version })
	if i < 0 {
		i = len(p.versions)
		p.versions = append(p.versions, nodesWithVersion{version: version})
	}
	p.versions[i].nodes = append(p.versions[i].nodes, node)
}

// collectPackageVersions returns the versions of every installed package, sorted by name and operating system.
func collectPackageVersions(scope checks.Scope, results []packagesResult) []packageVersions {
	var collected []packageVersions
	for _, result := range results {
		data, _ := result.Data()
		nodeOS := scope.Vantage(result.Vantage).OS
		system := nodeOS.ID + nodeOS.Version

		for _, pkg := range data.Packages {
			i := slices.IndexFunc(collected, func(p packageVersions) bool {
				return p.name == pkg.Name && p.system == system
			})
			if i < 0 {
				i = len(collected)
				collected = append(collected, packageVersions{name: pkg.Name, system: system})
			}
			collected[i].addNode(result.Vantage, pkg.Version)
		}
	}

	for _, pkg := range collected {
		slices.SortStableFunc(pkg.versions, func(a, b nodesWithVersion) int {
			return cmp.Or(cmp.Compare(len(b.nodes), len(a.nodes)), cmp.Compare(b.version, a.version))
		})
	}
	slices.SortStableFunc(collected, func(a, b packageVersions) int {
		return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.system, b.system))
	})
	return collected
}
