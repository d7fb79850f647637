package upgrade

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// everyNode is the target of a verdict on all nodes together.
const everyNode = "all nodes"

func judge(scope checks.Scope, record checks.Observations) ([]checks.Finding, []checks.Cluster) {
	servers := slices.Collect(serverLook.Results(record))
	out := judgePath(scope, servers)
	out = append(out, judgeSteps(scope, servers)...)
	for s := range licenceLook.Results(record) {
		out = append(out, judgeLicence(scope, s))
	}
	for s := range storeLook.Results(record) {
		out = append(out, judgeStores(scope, s))
	}
	for s := range packageLook.Results(record) {
		out = append(out, judgePackages(s)...)
	}
	for s := range repositoryLook.Results(record) {
		out = append(out, judgeRepositories(s))
	}
	for s := range operationLook.Results(record) {
		out = append(out, judgeOperations(s))
	}
	rooms := slices.Collect(roomLook.Results(record))
	for _, s := range rooms {
		out = append(out, judgeSpace(scope, s)...)
	}
	return append(out, judgeDump(scope, rooms)...), nil
}

type serverSight = checks.ProbeResult[checks.NoParams, server]

func judgePath(scope checks.Scope, servers []serverSight) []checks.Finding {
	var out []checks.Finding
	for _, s := range servers {
		out = append(out, judgeNode(scope, s))
	}
	if len(servers) == 0 {
		return nil
	}
	basis := checks.Combine(servers...).PlatformWide()
	missing := xslices.Filter(scope.Topology.Nodes, func(n platform.Node) bool {
		return !slices.ContainsFunc(scope.Vantages, func(v checks.Vantage) bool { return v.Node == n.Name })
	})
	if len(missing) > 0 {
		var names []string
		for _, n := range missing {
			names = append(names, n.Name)
		}
		out = append(out, allowed.Unknown(basis, everyNode, "%d of %d nodes were not checked: run carbonio-check observe on each, and judge the files together", len(missing), len(scope.Topology.Nodes)).
			WithEvidence("not seen", "%s", strings.Join(names, "\n")))
	}
	if to := scope.Upgrade; platform.Newest.Before(to.Series()) {
		out = append(out, allowed.Warn(checks.Inferred(""), "Carbonio "+to.String(), "Carbonio %s is judged as %s, the newest release that this version of carbonio-check knows: what else it requires is in its release notes", to, platform.Newest).
			WithRemedy(checks.Advise("on the machine that judges, install a newer carbonio-check, or read the release notes of Carbonio "+to.String())))
	}
	return out
}

// judgeNode judges whether a node may go to the release, and its system with it.
func judgeNode(scope checks.Scope, s serverSight) checks.Finding {
	v, to := scope.Vantage(s.Vantage), scope.Upgrade
	ubuntu, rhel := to.Systems()
	major, _, _ := strings.Cut(v.OS.Version, ".")
	supported := v.OS.Family() == "ubuntu" && slices.Contains(ubuntu, v.OS.Version) || v.OS.Family() == "rhel" && slices.Contains(rhel, major)
	from := "Carbonio"
	if v.HasKnownRelease() {
		from += " " + v.Release.String()
	}
	system := strings.TrimSpace(v.OS.ID + " " + v.OS.Version)
	_, got := s.Data()
	switch {
	case !got:
		return allowed.UnknownFromProbe(s, s.Vantage)
	case v.OS.ID == "":
		return allowed.Unknown(s, s.Vantage, "the operating system of %s is not known", s.Vantage)
	case !v.HasKnownRelease() && !v.LacksVersionFile():
		return allowed.Unknown(s, s.Vantage, "the release that is installed on %s could not be read: %s", s.Vantage, v.ReleaseFrom)
	case v.HasKnownRelease() && to.Before(v.Release):
		return allowed.Fail(s, s.Vantage, "%s already runs Carbonio %s: it cannot be downgraded to %s", s.Vantage, v.Release, to).
			WithRemedy(checks.Run("carbonio-check all --phase upgrade --to " + v.Release.String()))
	case !supported:
		return allowed.Fail(s, s.Vantage, "%s runs %s, which Carbonio %s does not support", s.Vantage, system, to).
			Got("%s", system).Want("Ubuntu %s, or RHEL %s", strings.Join(ubuntu, " or "), strings.Join(rhel, " or ")).
			WithRemedy(otherSystem(v.OS))
	}
	return allowed.Pass(s, s.Vantage, "%s on %s can be upgraded to %s", from, system, to)
}

// otherSystem is how a node gets a newer system: the manual's order.
func otherSystem(os checks.OS) checks.Remedy {
	if os.Family() == "ubuntu" {
		return checks.RunHere("apt-get update && apt-get dist-upgrade     # Carbonio, to the newest release for this system\n" +
			"do-release-upgrade                           # then the system").
			Then(checks.Advise("then put the codename of the new system into the repositories of Carbonio and PostgreSQL, and upgrade once more"))
	}
	return checks.Advise("install a new node with the newer system, move the data and services there, and remove this one: RHEL is not upgraded in place")
}

func judgePackages(s checks.ProbeResult[checks.NoParams, packageState]) []checks.Finding {
	seen, got := s.Data()
	if !got {
		return []checks.Finding{installed.UnknownFromProbe(s, s.Vantage)}
	}
	var out []checks.Finding
	broken := xslices.Filter(seen.Unusual, func(p packages.Package) bool { return !p.IsFullyInstalled() })
	held := xslices.Filter(seen.Unusual, func(p packages.Package) bool { return p.IsFullyInstalled() && ours(p.Name) })
	if len(broken) > 0 {
		out = append(out, installed.Fail(s, "half-installed", "%s: the installation of %s was not completed", s.Vantage, packages.JoinNames(broken)).
			Got("%s", packages.FormatStates(broken)).CausedBy(checks.InstallationRef(s.Vantage)))
	}
	if len(held) > 0 {
		out = append(out, installed.Fail(s, "held", "%s: the upgrade will skip these held packages: %s", s.Vantage, packages.JoinNames(held)).
			WithRemedy(checks.RunHere("apt-mark unhold "+strings.ReplaceAll(packages.JoinNames(held), ",", "")), strings.Split(packages.JoinNames(held), ", ")...))
	}
	if len(seen.Locked) > 0 {
		h := seen.Locked[0]
		out = append(out, installed.Fail(s, "locked", "%s: packages are being installed or removed right now, by process %d (%s)", s.Vantage, h.PID, h.Name).
			WithRemedy(checks.Advise("wait until the package manager has finished")))
	}
	if len(seen.Undecided) > 0 {
		out = append(out, installed.Warn(s, "configuration files", "%s: the last upgrade left new versions of configuration files that have not been merged", s.Vantage).
			Got("%s", strings.Join(seen.Undecided, "\n")).WithRemedy(compare(seen.Undecided), seen.Undecided...))
	}
	switch {
	case seen.RebootUnseen.Code != "":
		out = append(out, installed.Unknown(s, "reboot", "%s: could not check whether a reboot is pending: %s (dnf install yum-utils)", s.Vantage, seen.RebootUnseen))
	case seen.Reboot:
		out = append(out, installed.Warn(s, "reboot", "%s needs a reboot after its last updates: reboot first, to tell their effects from the upgrade's", s.Vantage).
			WithRemedy(checks.Advise("reboot one node at a time; carbonio-check resilience shows what stops with each")))
	}
	if len(out) == 0 {
		out = append(out, installed.Pass(s, s.Vantage, "every package is fully installed, none of Carbonio's is held, and nothing is left over"))
	}
	return out
}

// ours says whether a package is one that the upgrade is about.
func ours(name string) bool {
	return slices.ContainsFunc([]string{"carbonio-", "service-discover", "postgresql-", "patroni"}, func(p string) bool { return strings.HasPrefix(name, p) })
}

// compare shows what is new in the first few files.
func compare(files []string) checks.Remedy {
	var out []string
	for _, f := range files[:min(len(files), 5)] {
		out = append(out, "diff "+f[:strings.LastIndex(f, ".")]+" "+f)
	}
	return checks.RunHere(strings.Join(out, "\n")).Repeatable().Then(checks.Advise("merge what you need, then delete the new version"))
}

func judgeRepositories(s checks.ProbeResult[checks.NoParams, []repository]) checks.Finding {
	seen, got := s.Data()
	if !got {
		return repositories.UnknownFromProbe(s, s.Vantage)
	}
	foreign := xslices.Filter(seen, repository.foreign)
	if len(foreign) == 0 {
		return repositories.Pass(s, s.Vantage, "every enabled repository is the system's, Carbonio's or PostgreSQL's")
	}
	var all, words []string
	var disable checks.Remedy
	for _, r := range foreign {
		all = append(all, r.Name)
		shared := slices.ContainsFunc(seen, func(o repository) bool { return o.File == r.File && !o.foreign() })
		command := checks.RunHere("[ ! -e " + r.File + " ] || mv " + r.File + " " + r.File + ".disabled")
		switch {
		case r.File == "":
			command = checks.RunHere("dnf config-manager --set-disabled " + r.Name)
		case shared:
			command = checks.Advise("in " + r.File + ", comment out " + r.Name)
		}
		if !slices.Contains(disable, command[0]) {
			disable, words = disable.Then(command), append(words, r.Name, cmp.Or(r.File, r.Name))
		}
	}
	return repositories.Warn(s, s.Vantage, "%s: the playbook would also upgrade everything from %s", s.Vantage, strings.Join(all, ", ")).
		WithRemedy(disable, words...)
}

// foreign says whether a repository is neither the system's, nor Carbonio's, nor
// PostgreSQL's. A mirror of Ubuntu says itself whose packages it has.
func (r repository) foreign() bool {
	name := strings.ToLower(r.Name)
	if u, err := url.Parse(name); err == nil && u.Host != "" {
		own := []string{".ubuntu.com", ".debian.org", ".postgresql.org", ".zextras.io", ".zextras.com"}
		return !strings.HasPrefix(r.Origin, "Ubuntu") && r.Origin != "Debian" && r.Origin != "Canonical" &&
			!strings.Contains(name, "zextras") && !strings.Contains(name, "carbonio") &&
			!slices.ContainsFunc(own, func(host string) bool { return strings.HasSuffix(u.Hostname(), host) })
	}
	own := []string{"rhel-", "rhui-", "codeready-", "baseos", "appstream", "crb", "powertools", "extras", "epel", "pgdg", "zextras", "carbonio"}
	return !slices.ContainsFunc(own, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

func judgeOperations(s checks.ProbeResult[checks.NoParams, running]) checks.Finding {
	seen, got := s.Data()
	switch {
	case !got:
		return operations.UnknownFromProbe(s, s.Vantage)
	case seen.Count > 0:
		return operations.Fail(s, s.Vantage, "%s: the upgrade would interrupt running operations (%d)", s.Vantage, seen.Count)
	}
	return operations.Pass(s, s.Vantage, "no operation is running")
}

const gb = 1e9

func size(bytes uint64) checks.Amount {
	return checks.Amount(fmt.Sprintf("%.1f GB", float64(bytes)/gb))
}

// leastSmall is room for a kernel with its initramfs, or for the logs of an upgrade, in bytes.
const leastSmall = 200e6

// judgeSpace judges the file systems of a node: for new packages, and for /bck.
func judgeSpace(scope checks.Scope, s checks.ProbeResult[checks.NoParams, room]) []checks.Finding {
	seen, got := s.Data()
	if !got {
		return []checks.Finding{space.UnknownFromProbe(s, s.Vantage), backup.UnknownFromProbe(s, "/bck")}
	}
	least := uint64(freeSpace.Value(scope) * gb)
	var out []checks.Finding
	for _, d := range seen.Disks {
		if d.Free < least {
			out = append(out, space.Fail(s, d.Path, "%s: %s has only %s free", s.Vantage, d.Path, size(d.Free)).
				Got("%s", size(d.Free)).Want("%s", size(least)))
		}
	}
	for _, d := range xslices.Filter(seen.Small, func(d disk) bool { return d.Free < min(least, leastSmall) }) {
		f := space.Fail(s, d.Path, "%s: %s has only %s free", s.Vantage, d.Path, size(d.Free)).Got("%s", size(d.Free)).Want("%s", size(leastSmall))
		fix := checks.RunHere("du -xah /var/log | sort -h | tail -20     # find what fills it")
		if d.Path == "/boot" {
			fix = packages.RemoveOldKernelsRemedy(scope.Vantage(s.Vantage).OS)
		}
		out = append(out, f.WithRemedy(fix).CausedBy(checks.FreeSpaceRef(d.Path)))
	}
	if len(out) == 0 {
		out = append(out, space.Pass(s, s.Vantage, "the file systems of /, /opt/zextras and /var have %s free or more", size(least)))
	}
	f := backup.Pass(s, "/bck", "what the playbook saves takes %s, and %s are free", size(seen.Saves), size(seen.Backup.Free))
	if seen.Backup.Free < seen.Saves+seen.Saves/10 {
		f = backup.Fail(s, "/bck", "%s: the playbook saves %s to /bck, where %s are free", s.Vantage, size(seen.Saves), size(seen.Backup.Free)).
			Got("%s", size(seen.Backup.Free)).Want("%s", size(seen.Saves+seen.Saves/10)).
			WithRemedy(checks.RunHere("ls -lt /bck     # remove what is old, or mount a larger file system there\ndu -xh --max-depth=2 / | sort -h | tail").Repeatable())
	}
	return append(out, f)
}

// judgeDump judges the newest dump of the directory, on whichever of its servers.
func judgeDump(scope checks.Scope, rooms []checks.ProbeResult[checks.NoParams, room]) []checks.Finding {
	masters := xslices.Filter(rooms, func(s checks.ProbeResult[checks.NoParams, room]) bool {
		return scope.Node(s.Vantage).Has(platform.Directory)
	})
	if len(masters) == 0 {
		return nil
	}
	const target = "directory"
	basis := checks.Combine(masters...).PlatformWide()
	var newest room
	at := masters[0]
	for _, s := range masters {
		if seen, got := s.Data(); got && seen.Dumped.After(newest.Dumped) {
			newest, at = seen, s
		}
	}
	most := time.Duration(dumpAge.Value(scope))
	age := at.At.Sub(newest.Dumped).Round(time.Hour)
	remedy := dump.OnNode(masters[0].Vantage)
	switch {
	case !newest.Dumped.IsZero() && age <= most:
		return []checks.Finding{backup.Pass(basis.AcceptPartial(), target, "%s on %s is from the last %s", newest.Dump, at.Vantage, hours(most))}
	case !basis.IsComplete():
		return []checks.Finding{backup.UnknownFromProbe(basis, target)}
	case newest.Dumped.IsZero():
		return []checks.Finding{backup.Warn(basis, target, "no dump of the directory was found in /bck or /tmp of its servers").WithRemedy(remedy)}
	}
	return []checks.Finding{backup.Warn(basis, target, "the newest dump of the directory, %s on %s, is %s old", newest.Dump, at.Vantage, hours(age)).
		Got("%s", checks.Amount(newest.Dumped.Format(time.DateTime+" UTC"))).WithRemedy(remedy)}
}

// hours are what people count in here.
func hours(d time.Duration) checks.Amount {
	if d > 48*time.Hour {
		return checks.Amount(fmt.Sprintf("%d days", int(d.Hours()/24)))
	}
	return checks.Amount(fmt.Sprintf("%d hours", int(d.Hours())))
}
