package services

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// judgeAdded finds the packages that came with a release and are missing, as after an upgrade
// with apt or dnf alone. Only the commercial edition is known to have them.
func judgeAdded(scope checks.Scope, all []packagesSight) []checks.Finding {
	if scope.Topology.Inventory == nil || !anyHolds(all, "carbonio-advanced") {
		return nil
	}
	var out []checks.Finding
	for _, c := range platform.Releases {
		for _, p := range c.Packages {
			for _, s := range lacking(scope, all, p) {
				if v := scope.Vantage(s.Vantage); v.HasKnownRelease() && !v.Release.Before(c.Release) {
					out = append(out, installation.Warn(s, checks.ServiceTarget(p.Name, s.Vantage), "%s lacks %s, which the playbooks install from %s on", s.Vantage, p.Name, c.Release).
						WithRemedy(checks.Advise("run the playbook carbonio_upgrade of "+v.Release.Series().String()+": it installs new packages and sets them up")).WithSources(platform.Changelog.On(c.Release.String())))
				}
			}
		}
	}
	return out
}

// lacking are the nodes that should get the package. Where one is enough, it is the first,
// and only if all that might have it were seen.
func lacking(scope checks.Scope, all []packagesSight, p platform.Package) []packagesSight {
	at := slices.IndexFunc(p.On, func(c platform.Component) bool { return len(scope.Topology.With(c)) > 0 })
	if at < 0 || len(scope.Topology.With(p.With)) == 0 {
		return nil
	}
	without := func(of ...platform.Component) []packagesSight {
		return xslices.Filter(all, func(s packagesSight) bool {
			return s.Proof().IsComplete() && scope.Node(s.Vantage).Has(of...) && !anyHolds([]packagesSight{s}, p.Name)
		})
	}
	switch {
	case p.Each:
		return without(p.On[at])
	case anyHolds(all, p.Name) || len(without(p.On...)) < len(scope.Topology.With(p.On...)):
		return nil
	}
	first := without(p.On[at])
	return first[:min(len(first), 1)]
}

func anyHolds(all []packagesSight, name string) bool {
	return slices.ContainsFunc(all, func(s packagesSight) bool {
		held, _ := s.Data()
		return slices.ContainsFunc(held.Packages, func(p packages.Package) bool { return p.Name == name })
	})
}
