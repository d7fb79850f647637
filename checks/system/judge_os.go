package system

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

func judgeOS(s sight[base]) checks.Finding {
	os, release := s.node.OS, s.node.Release
	name := cmp.Or(os.Pretty, strings.TrimSpace(os.ID+" "+os.Version))
	ubuntu, rhel := release.Systems()
	want := fmt.Sprintf("Ubuntu Server %s, or RHEL %s", strings.Join(ubuntu, " or "), strings.Join(rhel, " or "))
	known := slices.Contains(rhel, major(os))
	var f checks.Finding
	switch {
	case os.ID == "":
		return distribution.Unknown(s, s.Vantage, "/etc/os-release could not be read")
	case os.ID == "ubuntu" && slices.Contains(ubuntu, os.Version), os.ID == "rhel" && known:
		return distribution.Pass(s, s.Vantage, "%s is supported by Carbonio %s", name, release)
	case os.ID == "rhel" && major(os) == "9":
		f = distribution.Warn(s, s.Vantage, "Carbonio %s supports RHEL 9 only as a beta", release)
	case isRHEL(os) && os.ID != "rhel" && known:
		f = distribution.Warn(s, s.Vantage, "%s is not listed as supported, though the playbooks handle it", name)
	default:
		f = distribution.Fail(s, s.Vantage, "%s is not supported by Carbonio %s", name, release).
			WithRemedy(checks.Advise("reinstall "+s.Vantage+" with "+want), s.Vantage)
	}
	return f.Got("%s", name).Want("%s", want)
}

// major is "9" of "9.4": minor versions of RHEL are one system.
func major(os checks.OS) string {
	v, _, _ := strings.Cut(os.Version, ".")
	return v
}

func judgeArchitecture(s sight[base]) checks.Finding {
	switch s.saw.Architecture {
	case "":
		return architecture.Unknown(s, s.Vantage, "could not check the architecture")
	case "amd64":
		return architecture.Pass(s, s.Vantage, "the machine is x86_64")
	}
	return architecture.Fail(s, s.Vantage, "Carbonio has no packages for %s", s.saw.Architecture).Got("%s", s.saw.Architecture).Want("amd64")
}

func judgeMinimized(s sight[base]) checks.Finding {
	switch {
	case s.saw.MinimizedUnseen.Code != "":
		return minimized.CouldNotCheck(s, s.Vantage, "%s", s.saw.MinimizedUnseen)
	case s.saw.Minimized:
		return minimized.Fail(s, s.Vantage, "this is a minimized Ubuntu").
			Got("/etc/update-motd.d/60-unminimize exists").Want("Ubuntu Server")
	}
	return minimized.Pass(s, s.Vantage, "Ubuntu Server is not minimized")
}

// judgeRelease judges the release of a node on which Carbonio is installed.
func judgeRelease(s sight[base]) []checks.Finding {
	r, from := s.node.Release, s.node.ReleaseFrom
	switch {
	case s.node.Phase != checks.Health:
		return nil
	case s.node.LacksVersionFile():
		return []checks.Finding{release.Skip(s, s.Vantage, "there is no /opt/zextras/.version on this node, so it is judged as Carbonio %s", r)}
	case !s.node.HasKnownRelease():
		return []checks.Finding{release.Unknown(s, s.Vantage, "the installed release could not be read, so the node is judged as Carbonio %s: %s", r, from)}
	}
	return []checks.Finding{release.Pass(s, s.Vantage, "Carbonio %s is installed (%s)", r, from)}
}

// judgeNewer says once for all nodes that their release is not known.
func (v view) judgeNewer() []checks.Finding {
	newest := platform.Newest
	for s := range baseLook.Results(v.seen) {
		if r := v.scope.Vantage(s.Vantage).Release.Series(); newest.Before(r) {
			newest = r
		}
	}
	if newest == platform.Newest || !v.scope.Upgrade.IsZero() { // upgrade.path says it then
		return nil
	}
	check := release
	if !slices.ContainsFunc(v.scope.Vantages, func(n checks.Vantage) bool { return n.Phase == checks.Health }) {
		check = distribution // the other one is for installed nodes only
	}
	return []checks.Finding{check.Warn(checks.Inferred(""), "Carbonio "+newest.String(), "Carbonio %s is judged as %s, the newest release that this version of carbonio-check knows", newest, platform.Newest).
		WithRemedy(checks.Advise("on the machine that judges, install a newer carbonio-check"))}
}

// judgeSameOS compares the systems of the nodes that looked: every minor version
// of RHEL is one.
func (v view) judgeSameOS() []checks.Finding {
	return v.judgeSame(distribution, distribution.Warn, "system", v.scope.Vantages, func(n checks.Vantage) string {
		return strings.TrimSpace(n.OS.ID + " " + pick(n.OS, n.OS.Version, major(n.OS)))
	})
}

// judgeReleases compares the releases of the nodes on which Carbonio is installed.
func (v view) judgeReleases() []checks.Finding {
	nodes := xslices.Filter(v.scope.Vantages, func(n checks.Vantage) bool { return n.Phase == checks.Health && !n.LacksVersionFile() })
	var newest platform.Release
	for _, n := range nodes {
		if n.HasKnownRelease() && newest.Before(n.Release) {
			newest = n.Release
		}
	}
	behind := xslices.Filter(nodes, func(n checks.Vantage) bool { return n.HasKnownRelease() && n.Release != newest })
	differ := release.Warn
	if slices.ContainsFunc(behind, func(n checks.Vantage) bool { return n.Release.Series() != newest.Series() }) {
		differ = release.Fail
	}
	out := v.judgeSame(release, differ, "release", nodes, func(n checks.Vantage) string {
		if !n.HasKnownRelease() {
			return ""
		}
		return "Carbonio " + n.Release.String()
	})
	for i := range out {
		out[i] = out[i].WithRemedy(upgrade(behind), namesOf(behind)...)
	}
	return out
}

func namesOf(of []checks.Vantage) []string {
	var out []string
	for _, v := range of {
		out = append(out, v.Node)
	}
	return out
}

// upgrade brings nodes to the newest release, by their system.
func upgrade(nodes []checks.Vantage) checks.Remedy {
	var out checks.Remedy
	for _, n := range nodes {
		out = out.Then(checks.RunOn(n.Node, pick(n.OS, "apt-get update && apt-get dist-upgrade", "dnf upgrade")+"     # in the order of the release notes"))
	}
	return out
}

// everyNode is the target of a verdict on all nodes together.
const everyNode = "all nodes"

// judgeSame judges whether all nodes have the same system, or release. what gives
// that of a node; empty: it is not known.
func (v view) judgeSame(c *checks.Check, differ func(checks.Basis, string, string, ...any) checks.Finding, noun string, nodes []checks.Vantage, what func(checks.Vantage) string) []checks.Finding {
	looked := xslices.Filter(slices.Collect(baseLook.Results(v.seen)), func(s checks.ProbeResult[checks.NoParams, base]) bool {
		_, got := s.Data()
		return got
	})
	if len(nodes) < 2 || len(looked) == 0 {
		return nil
	}
	basis := checks.Combine(looked...).PlatformWide()
	known := func(n checks.Vantage) bool { return what(n) != "" }
	all := groups(xslices.Filter(nodes, known), what)
	unknown := groups(slices.DeleteFunc(slices.Clone(nodes), known), what)
	switch {
	case len(all) < 2 && len(unknown) > 0:
		return []checks.Finding{c.Unknown(basis, everyNode, "could not check the %s of %s", noun, unknown[0].names())}
	case len(all) == 1:
		return []checks.Finding{c.Pass(basis, everyNode, "all observed nodes run %s", all[0].what)}
	}
	var saw, others []string
	for _, g := range all {
		saw = append(saw, g.what+": "+g.names())
		others = append(others, fmt.Sprintf("%s (%s)", g.names(), g.what))
	}
	return []checks.Finding{differ(basis, everyNode, "not all nodes run %s: %s", all[0].what, strings.Join(others[1:], "; ")).
		Got("%s", strings.Join(saw, "\n")).Want("one %s on every node", noun)}
}

// A group is nodes that have something in common: "ubuntu 24.04".
type group struct {
	what  string
	nodes []string
}

func (g group) names() string { return strings.Join(g.nodes, ", ") }

// groups puts nodes together by what they have in common, the largest group first.
func groups(nodes []checks.Vantage, what func(checks.Vantage) string) []group {
	var out []group
	for _, n := range nodes {
		i := slices.IndexFunc(out, func(g group) bool { return g.what == what(n) })
		if i < 0 {
			i, out = len(out), append(out, group{what: what(n)})
		}
		out[i].nodes = append(out[i].nodes, n.Node)
	}
	slices.SortStableFunc(out, func(a, b group) int {
		return cmp.Or(cmp.Compare(len(b.nodes), len(a.nodes)), cmp.Compare(a.what, b.what))
	})
	return out
}
