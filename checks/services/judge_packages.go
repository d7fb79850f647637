package services

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/platform"
)

type packagesSight = checks.ProbeResult[checks.NoParams, inventory]

// judgePackages judges those of each node, and compares the nodes.
func judgePackages(scope checks.Scope, seen checks.Observations) []checks.Finding {
	var out []checks.Finding
	var all []packagesSight
	for s := range packagesLook.Results(seen) {
		all = append(all, s)
		out = append(out, judgeInstallation(scope, s)...)
	}
	if len(all) > 0 {
		out = append(out, judgeAlone(scope, all)...)
		out = append(out, judgeAdded(scope, all)...)
	}
	if len(all) > 1 {
		out = append(out, judgeVersions(scope, all))
	}
	return out
}

func judgeInstallation(scope checks.Scope, s packagesSight) []checks.Finding {
	held, got := s.Data()
	node := s.Vantage
	if !got || s.ProbeError() != (checks.ProbeError{}) {
		return []checks.Finding{installation.UnknownFromProbe(s, node)}
	}
	if scope.Topology.Inventory == nil {
		return []checks.Finding{installation.Skip(s, node, "no inventory (-i) says which components %s should have", node)}
	}
	out := judgeComponents(scope, s, held)
	if len(out) == 0 {
		out = append(out, installation.Pass(s, node, "%s has the packages of its components, and no others", node))
	}
	return out
}

// moved are the components whose packages the playbooks put on other nodes than their own.
var moved = []platform.Component{platform.Database, platform.DBConnector, platform.Syslog}

// judgeComponents compares the packages of a node with its groups in the inventory.
func judgeComponents(scope checks.Scope, s packagesSight, held inventory) []checks.Finding {
	node := scope.Node(s.Vantage)
	has := func(name string) bool {
		return slices.ContainsFunc(held.Packages, func(p packages.Package) bool { return anyEdition(p.Name) == anyEdition(name) })
	}
	var out []checks.Finding
	for _, c := range platform.Components {
		if len(c.Packages) == 0 || c.Component == platform.Replica || slices.Contains(moved, c.Component) {
			continue
		}
		groups := "[" + string(c.Component) + "]"
		if c.Component == platform.Directory { // a replica has the same package as a master
			groups += " or [" + string(platform.Replica) + "]"
			if node.Has(platform.Replica) {
				c.Component, c.Name = platform.Replica, platform.Replica.Title()
			}
		}
		target := checks.ServiceTarget(c.Name, node.Name)
		switch there := slices.ContainsFunc(c.Packages, has); {
		case node.Has(c.Component) && !there:
			out = append(out, installation.Fail(s, target, "%s is in [%s] of the inventory, but %s is not installed there", node.Name, c.Component, c.Packages[0]).
				Got("not installed").Want("%s", c.Packages[0]).WithRemedy(checks.Advise("run the playbook carbonio_install again, or take "+node.Name+" out of ["+string(c.Component)+"]"), node.Name))
		case !node.Has(c.Component) && there:
			out = append(out, installation.Warn(s, target, "%s is installed on %s, which is not in %s of the inventory", c.Packages[0], node.Name, groups).
				Got("%s", c.Packages[0]).Want("in the inventory, or not installed").WithRemedy(checks.Advise("add "+node.Name+" to "+groups+" of the inventory"), node.Name))
		}
	}
	return out
}

// anyEdition is the name of a package without that of its edition.
func anyEdition(name string) string {
	return strings.TrimSuffix(strings.TrimSuffix(name, "-ce"), "-advanced")
}

// judgeVersions compares each package between the nodes that have it, and the same system:
// its name is a part of the version.
func judgeVersions(scope checks.Scope, all []packagesSight) checks.Finding {
	const target = "all nodes"
	basis := checks.Combine(all...).PlatformWide()
	var mixed []spread
	for _, s := range spreads(scope, all) {
		if len(s.versions) > 1 {
			mixed = append(mixed, s)
		}
	}
	if len(mixed) == 0 {
		return installation.Pass(basis, target, "each package of Carbonio has the same version on all nodes")
	}
	// The one that most nodes have says best which node is the odd one.
	widest := slices.MaxFunc(mixed, func(a, b spread) int { return cmp.Compare(len(a.versions[0].nodes), len(b.versions[0].nodes)) })
	var odd, saw, others []string
	for _, v := range widest.versions[1:] {
		odd = append(odd, fmt.Sprintf("%s (%s)", strings.Join(v.nodes, ", "), v.version))
	}
	for _, s := range mixed {
		for _, v := range s.versions {
			saw = append(saw, fmt.Sprintf("%s %s: %s", s.name, v.version, strings.Join(v.nodes, ", ")))
		}
		if s.name != widest.name {
			others = append(others, s.name)
		}
	}
	f := installation.Warn(basis, target, "not all nodes have %s %s: %s", widest.name, widest.versions[0].version, strings.Join(odd, "; ")).
		Got("%s", strings.Join(saw, "\n")).Want("one version of each").
		WithRemedy(checks.Advise("on the nodes that are behind, in the order of the release notes:").Then(checks.Run("apt-get update && apt-get dist-upgrade     # RHEL: dnf upgrade")))
	if len(others) > 0 {
		f = f.WithEvidence("also", "%s", strings.Join(slices.Compact(others), ", "))
	}
	return f
}

// A spread is which nodes of one system have which version of a package: what most have first.
type spread struct {
	name, system string
	versions     []version
}

type version struct {
	version string
	nodes   []string
}

// spreads are those of all packages, by name.
func spreads(scope checks.Scope, all []packagesSight) []spread {
	var out []spread
	for _, s := range all {
		held, _ := s.Data()
		os := scope.Vantage(s.Vantage).OS
		for _, p := range held.Packages {
			i := slices.IndexFunc(out, func(o spread) bool { return o.name == p.Name && o.system == os.ID+os.Version })
			if i < 0 {
				i, out = len(out), append(out, spread{name: p.Name, system: os.ID + os.Version})
			}
			j := slices.IndexFunc(out[i].versions, func(v version) bool { return v.version == p.Version })
			if j < 0 {
				j, out[i].versions = len(out[i].versions), append(out[i].versions, version{version: p.Version})
			}
			out[i].versions[j].nodes = append(out[i].versions[j].nodes, s.Vantage)
		}
	}
	for _, s := range out {
		slices.SortStableFunc(s.versions, func(a, b version) int {
			return cmp.Or(cmp.Compare(len(b.nodes), len(a.nodes)), cmp.Compare(b.version, a.version))
		})
	}
	slices.SortStableFunc(out, func(a, b spread) int { return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.system, b.system)) })
	return out
}
