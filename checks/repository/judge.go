package repository

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/platform"
)

// judge decides on every node, then on whether all take the same channel.
func judge(scope checks.Scope, record checks.Record) ([]checks.Finding, []checks.Cluster) {
	var out []checks.Finding
	var views []view
	for s := range configuration.In(record) {
		v := newView(s, scope)
		views = append(views, v)
		out = append(out, v.judge()...)
	}
	return byPlaybook(scope, views, append(out, drift(scope, views)...)), nil
}

// A view is one node's package sources, and what they must match.
type view struct {
	checks.Sight[checks.Nothing, sources]
	sources
	system
	self     checks.Vantage
	entries  []entry  // of all files that concern us
	ours     []parsed // files that are Carbonio's by name, or contain an entry for it
	carbonio []entry  // valid and enabled
	postgres []entry  // the same
	unread   string   // why there may be entries that were not seen; else empty
}

// parsed is a file of the node's own package manager.
type parsed struct {
	source
	entries []entry
}

func newView(s checks.Sight[checks.Nothing, sources], scope checks.Scope) view {
	v := view{Sight: s, self: scope.Vantage(s.Vantage)}
	v.system = systemOf(v.self)
	v.sources, _ = s.Got()
	var read []source
	for _, f := range v.Files {
		if (path.Ext(f.Path) == ".repo") == v.apt {
			continue // the other package manager's
		}
		read = append(read, f)
		switch f.Unseen.Code {
		case checks.Denied:
			v.unread = cmp.Or(v.unread, fmt.Sprintf("user %d cannot read %s: run carbonio-check as root", v.UID, f.Path))
		case checks.Starved, checks.TooLarge:
			v.unread = cmp.Or(v.unread, fmt.Sprintf("%s could not be read: %s", f.Path, f.Unseen))
		}
	}
	v.entries = v.understood(read)
	for _, f := range read {
		f.spoil(v.entries)
		p := parsed{f, cluster.Those(v.entries, func(e entry) bool { return e.File == f.Path })}
		if named(f.Path, "zextras", "carbonio") || slices.ContainsFunc(p.entries, entry.ofCarbonio) {
			v.ours = append(v.ours, p)
		}
		for _, e := range p.entries {
			switch {
			case e.Problem != "" || e.Disabled || e.Source:
			case e.ofCarbonio():
				v.carbonio = append(v.carbonio, e)
			case e.ofPostgres():
				v.postgres = append(v.postgres, e)
			}
		}
	}
	if v.Unlisted.Code != "" {
		v.unread = cmp.Or(v.unread, fmt.Sprintf("not all files could be listed: %s", v.Unlisted))
	}
	return v
}

// understood are the entries of files as the package manager takes them: by its own word
// where it was asked, else by its grammar.
func (v view) understood(files []source) []entry {
	if !v.apt {
		return v.byDNF(repos(files))
	}
	entries := aptLists(files)
	for i := range entries {
		e := &entries[i]
		at := slices.IndexFunc(v.Refused, func(r refusal) bool { return r.Path == e.File })
		switch {
		case at >= 0 && (v.Refused[at].Line == e.Line || v.Refused[at].Line == 0):
			e.Problem, e.Word = v.Refused[at].Code, v.Refused[at].Word
		case v.Apt == nil:
		case at >= 0:
		case e.Problem != "":
			e.Problem = newSyntax
		case len(v.Refused) == 0 && e.active() && !v.Apt.reads(*e):
			e.Problem = notRead
		}
	}
	return entries
}

// active says whether the entry is meant to install packages from.
func (e entry) active() bool { return !e.Disabled && !e.Source && (e.ofCarbonio() || e.ofPostgres()) }

// reads says whether apt would fetch a package list of the entry. Not all of them: of
// an architecture or component that an archive does not have it knows, and asks none.
func (a aptAnswer) reads(e entry) bool {
	components := e.Components[:min(len(e.Components), maxIndexes)]
	if len(components) == 0 {
		components = []string{""}
	}
	var all []string
	for _, archive := range e.archives() {
		for _, c := range components {
			for _, arch := range append([]string{"amd64", "all"}, e.Arches...) {
				all = append(all, archive+path.Join(c, "binary-"+arch, "Packages"))
			}
			all = append(all, archive+"Packages")
		}
	}
	return slices.ContainsFunc(a.Indexes, func(u string) bool { return slices.Contains(all, placeOf(u)) })
}

// byDNF puts what dnf said of its repositories in place of what the files say.
func (v view) byDNF(entries []entry) []entry {
	known := strings.NewReplacer("$releasever", v.is, "${releasever}", v.is, "$basearch", "x86_64", "${basearch}", "x86_64")
	for i := range entries {
		e := &entries[i]
		for name, option := range v.Main {
			if dnfBool(e.options[name]) == "" && dnfBool(option) == "yes" {
				e.Unsigned = false
			}
		}
		if v.DNF == nil {
			for j, url := range e.URIs {
				e.URIs[j] = known.Replace(url)
			}
			continue
		}
		at := slices.IndexFunc(v.DNF.Repos, func(r dnfRepo) bool { return r.Path == e.File && r.ID == e.ID })
		if at < 0 {
			if e.Problem == "" && e.active() {
				e.Problem = notRead
			}
			continue
		}
		r := v.DNF.Repos[at]
		e.URIs, e.Keys, e.Disabled, e.Unsigned = r.URLs, r.Keys, !r.Enabled, !r.Checked
		if e.Problem = ""; r.Enabled && len(r.URLs) == 0 {
			e.Problem = noBaseURL
		}
	}
	return entries
}

// A system is an operating system that Carbonio has packages for, and what selects
// its repository.
type system struct {
	apt      bool // else dnf
	name     string
	is       string   // this one: the codename for apt, the major version for dnf
	known    []string // those that Carbonio has
	expected string   // the file that the manual and the playbook write
	refresh  string
}

// systemOf is the zero value where Carbonio has no packages.
func systemOf(v checks.Vantage) system {
	switch v.OS.Family() {
	case "ubuntu":
		known := []string{"jammy", "noble"}
		if v.Release.Before(platform.R25_6) {
			known = []string{"focal", "jammy"}
		}
		return system{true, "Ubuntu", v.OS.Codename, known, aptDir + "/zextras.list", "apt update"}
	case "rhel":
		major, _, _ := strings.Cut(v.OS.Version, ".")
		return system{false, "RHEL", major, []string{"8", "9"}, dnfDir + "/zextras.repo", "dnf makecache"}
	}
	return system{}
}

func (s system) supported() bool { return slices.Contains(s.known, s.is) }

// judge decides on a node. A system that has neither apt nor dnf, or that is
// unknown, is left to system.os.
func (v view) judge() []checks.Finding {
	var out []checks.Finding
	for _, c := range catalogue {
		switch _, got := v.Got(); {
		case !got:
			out = append(out, c.Unseen(v, v.Target.Name))
		case v.self.OS.ID == "":
			out = append(out, c.Unknown(v, v.Target.Name, "the operating system is unknown, and therefore which files matter"))
		case v.known == nil:
			out = append(out, c.Skip(v, v.Target.Name, "Carbonio has no packages for %s", cmp.Or(v.self.OS.Pretty, v.self.OS.ID)))
		}
	}
	if len(out) > 0 {
		return out
	}
	return slices.Concat(
		each(v.ours, v.judgeFile, v.noFile()),
		each(cluster.Those(v.ours, func(f parsed) bool { return f.Text != "" }), v.judgeSyntax, v.none(syntax)),
		v.judgeOthers(),
		v.judgeSetup(),
		v.judgeSuites(),
		each(v.carbonio, v.judgeChannel, v.none(channel)),
		v.judgeKeys(),
		[]checks.Finding{v.judgePGDG(), v.judgeMixed()},
	)
}

// each judges all, and has something else to say where there is nothing to judge.
func each[T any](all []T, judge func(T) checks.Finding, nothing checks.Finding) []checks.Finding {
	if len(all) == 0 {
		return []checks.Finding{nothing}
	}
	out := make([]checks.Finding, len(all))
	for i, one := range all {
		out[i] = judge(one)
	}
	return out
}

func (v view) judgeFile(f parsed) checks.Finding {
	switch {
	case f.Unseen.Code == checks.Denied:
		return file.Unknown(v, f.Path, "user %d cannot read it: run carbonio-check as root, as Ansible does", v.UID)
	case f.Unseen.Code == checks.Starved, f.Unseen.Code == checks.TooLarge:
		return file.NotSeen(v, f.Path, "%s", f.Unseen)
	case f.Unseen.Code != "":
		return file.Fail(v, f.Path, "it cannot be read, and the playbook will write one for RELEASE instead").
			Saw("%s", f.Unseen).Wanted("a regular file").Fix(v.propose(pasted("[ -f %s ] || mv --backup=numbered %[1]s %[1]s.bad\n", f.Path) + v.install()))
	case strings.TrimSpace(f.Text) == "" && len(v.carbonio) > 0:
		return file.Skip(v, f.Path, "it is empty; %s is in use", v.carbonio[0].File)
	case strings.TrimSpace(f.Text) == "":
		return file.Fail(v, f.Path, "it is empty, and the playbook will write one for RELEASE instead").Fix(v.create())
	}
	return file.Pass(v, f.Path, "it exists and is readable")
}

// noFile is a failure before the installation. After it, only updates are missing.
func (v view) noFile() checks.Finding {
	if v.unread != "" {
		return v.none(file)
	}
	f := file.Fail(v, v.expected, "no Carbonio repository is configured: the playbook will choose RELEASE")
	if v.self.Phase == checks.Health {
		f = file.Warn(v, v.expected, "no Carbonio repository is configured: the node gets no updates")
	}
	if len(v.Ignored) > 0 {
		f = f.Saw("only %s, which the package manager does not read", strings.Join(v.Ignored[:min(len(v.Ignored), 4)], ", "))
	}
	return f.Wanted("%s", v.expected).Fix(v.create())
}

// install is the manual's way to configure the repository; empty on a system
// that has none.
func (v view) install() string { return v.write(" > ") }

func (v view) write(redirect string) string {
	switch {
	case !v.supported():
		return ""
	case v.apt:
		return download(zextrasKey, zextrasRing, true) + " &&\n" + `echo "` + v.sample() + `"` + redirect + v.expected
	}
	return fmt.Sprintf(repoCommand, v.is) + redirect + v.expected
}

// create configures the repository where there is none. An installed node may have its packages
// from another channel, or be meant to get no updates.
func (v view) create() checks.Remedy {
	change := unlessWritten(v.expected, v.write(" >> "))
	if v.self.Phase == checks.Health {
		return v.propose(change)
	}
	return v.mend(change, v.expected)
}

// anew replaces an entry for Carbonio's own repository by that of the manual.
func (v view) anew(e entry) string {
	aside := setAside(e.File)
	switch {
	case !e.mentions("repo.zextras.io"), aside == "":
		return ""
	case e.File == v.expected:
		return v.install()
	}
	return aside + "\n" + v.install()
}

// sample is the entry as the manual prints it.
func (v view) sample() string {
	is := v.is
	if !v.supported() {
		is = v.known[len(v.known)-1]
	}
	if v.apt {
		return fmt.Sprintf(aptLine, release, is)
	}
	return "[zextras]\nname=zextras\nbaseurl=https://repo.zextras.io/release/rhel" + is + "\nenabled=1"
}

// none is the finding of a check that has nothing to judge; file or syntax says why.
func (v view) none(c *checks.Check) checks.Finding {
	if v.unread != "" {
		return c.Unknown(v, v.expected, "%s", v.unread)
	}
	return c.Skip(v, v.expected, "no Carbonio entry is in use")
}

func (v view) judgeSuites() []checks.Finding {
	want := v.name + " " + strings.Join(v.known, " or ")
	switch {
	case v.is == "":
		return []checks.Finding{suite.Unknown(v, v.expected, "/etc/os-release does not say which release of the operating system this is")}
	case !v.supported():
		return []checks.Finding{suite.Fail(v, v.is, "Carbonio %s has no packages for %s", v.self.Release, cmp.Or(v.self.OS.Pretty, v.is)).
			Saw("%s", v.is).Wanted("%s", want).Fix(checks.Advise("# reinstall the node with " + want)).Per(platform.Requirements).Needing(checks.OSOf(v.Vantage))}
	case v.apt:
		return each(v.carbonio, v.aptSuite, v.none(suite))
	}
	return each(v.carbonio, v.dnfRelease, v.none(suite))
}

func (v view) aptSuite(e entry) checks.Finding {
	suites := strings.Join(e.Suites, " ")
	switch {
	case strings.HasSuffix(suites, "/"):
		return suite.Skip(v, e.String(), "the entry names a path, not a suite")
	case suites == v.is:
		return suite.Pass(v, e.String(), "%s, like the system", suites)
	}
	f := suite.Fail(v, e.String(), "the suite is not the one for this system").Saw("%s", clip(suites)).Wanted("%s", v.is)
	if path.Ext(e.File) == ".list" {
		change := cmp.Or(
			v.changed(e, func(e *entry) { e.Suites = []string{v.is} }),
			edited(e.File, "'%ss| %s | %s |'", lineOf(e.Raw), suites, v.is))
		f = f.Fix(either(v.mend(change, e.File), v.propose(v.anew(e))))
	} else if named(e.File, "zextras", "carbonio") {
		f = f.Fix(v.mend(edited(e.File, "'s|^Suites:\\s*%s\\s*$|Suites: %s|I'", command(strings.ReplaceAll(literal(clip(suites)), " ", `\s\+`)), v.is), e.File))
	}
	return f
}

// major is a segment of the path in a URL of RHEL: rhel8, rhel9.
var major = regexp.MustCompile(`(?:^|[/ ])(rhel([0-9]+))(?:[/ ]|$)`)

func (v view) dnfRelease(e entry) checks.Finding {
	urls := strings.Join(e.URIs, " ")
	switch m := major.FindStringSubmatch(urls); {
	case m == nil:
		return suite.Skip(v, e.String(), "the URL does not say which release of the operating system it is for")
	case m[2] == v.is:
		return suite.Pass(v, e.String(), "%s, like the system", m[1])
	default:
		return suite.Fail(v, e.String(), "the repository is for another release of the operating system").
			Saw("%s", m[1]).Wanted("rhel%s", v.is).Fix(v.mend(edited(e.File, "'s|/%s|/rhel%s|'", m[1], v.is), e.File))
	}
}

func (v view) judgeChannel(e entry) checks.Finding {
	url := clip(strings.Join(e.URIs, " "))
	all := e.channels()
	other := cluster.Those(all, func(c string) bool { return c != release && c != rc && c != "" })
	switch {
	case slices.Contains(all, rc):
		return channel.Warn(v, e.String(), "RC is not for production").
			Saw("%s", url).Wanted("the release channel").Fix(v.propose(edited(e.File, "'s|/rc/|/release/|'")))
	case len(other) > 0:
		return channel.Warn(v, e.String(), "%s is neither RELEASE nor RC", clip(other[0])).Saw("%s", url).Wanted("the release channel")
	case slices.Contains(all, release):
		return channel.Pass(v, e.String(), "RELEASE")
	}
	return channel.Skip(v, e.String(), "the URL names no channel").Saw("%s", url)
}

// judgePGDG judges PostgreSQL's repository. A missing one is a warning, as the
// playbook configures it.
func (v view) judgePGDG() checks.Finding {
	const target = "PostgreSQL's repository"
	if len(v.postgres) == 0 {
		i := slices.IndexFunc(v.entries, func(e entry) bool { return e.ofPostgres() && !e.Disabled && !e.Source && e.Problem != "" })
		if i >= 0 {
			e := v.entries[i]
			if e.Problem.undecided() {
				return pgdg.Unknown(v, target, "%s: %s", e, e.Problem.about(e.Word))
			}
			return pgdg.Fail(v, target, "%s is not understood: %s", e, e.Problem.about(e.Word)).Saw("%s", clip(e.Raw)).Needing(syntax.On(e.File)).Fix(v.propose(v.installPGDG()))
		}
		if v.unread != "" {
			return pgdg.Unknown(v, target, "none was found, but %s", v.unread)
		}
		f := pgdg.Warn(v, target, "it is not configured: the playbook configures it, but a manual installation must do so itself")
		return f.Wanted("apt.postgresql.org (Ubuntu), download.postgresql.org (RHEL)").Fix(v.createPGDG())
	}
	for _, e := range v.postgres {
		if f, said := v.judgeURLs(pgdg, target, e); said {
			return f
		}
	}
	if v.apt {
		return v.aptPGDG(target)
	}
	return v.dnfPGDG(target)
}

// aptPGDG wants the suite of this system, and of that the component main: the servers
// are there, and in the one called 15 there is only what main no longer holds.
func (v view) aptPGDG(target string) checks.Finding {
	want := v.is + "-pgdg"
	servers := func(e entry) bool {
		return slices.Contains(e.Components, "main") && (e.Arches == nil || slices.Contains(e.Arches, "amd64"))
	}
	for _, e := range v.postgres {
		if e.mentions("-pgdg") && !slices.ContainsFunc(e.Suites, func(s string) bool { return strings.HasPrefix(s, want) }) {
			f := pgdg.Fail(v, target, "%s is for another release of the operating system", e).
				Saw("%s", clip(strings.Join(e.Suites, " "))).Wanted("%s", want)
			return f.Fix(either(v.mend(v.changed(e, func(e *entry) { e.Suites = []string{want} }), e.File), v.propose(v.installPGDG())))
		}
	}
	if e := v.postgres[0]; e.mentions("-pgdg") && !slices.ContainsFunc(v.postgres, servers) {
		f := pgdg.Fail(v, target, "%s does not take the component main for amd64, in which PostgreSQL 16 is", e).
			Saw("%s", clip(e.Raw)).Wanted("%s main", want)
		return f.Fix(either(v.mend(v.changed(e, func(e *entry) {
			forAMD64(e)
			e.Components = []string{"main"}
		}), e.File), v.propose(v.installPGDG())))
	}
	return pgdg.Pass(v, target, "%s", v.postgres[0])
}

// dnfPGDG wants the repository of PostgreSQL 16, and RHEL's own module disabled:
// on RHEL 8 its default stream overrides PGDG.
func (v view) dnfPGDG(target string) checks.Finding {
	state := ""
	modules, _, _ := ini(v.Module)
	for _, m := range modules {
		state = m.options["state"]
	}
	const disable = "dnf -qy module disable postgresql"
	switch {
	case !slices.ContainsFunc(v.postgres, func(e entry) bool { return e.mentions("16") }):
		return pgdg.Fail(v, target, "it is configured, but not enabled for PostgreSQL 16").
			Saw("%s", clip(v.postgres[0].Raw)).Wanted("[pgdg16] with enabled=1").Fix(checks.RunHere("dnf config-manager --set-enabled pgdg16"))
	case state == "enabled":
		return pgdg.Fail(v, target, "the system's own postgresql module is enabled and overrides this repository").
			Saw("state=%s", state).Wanted("state=disabled in %s", moduleFile).Fix(checks.RunHere(disable))
	case state != "disabled" && v.is == "8":
		return pgdg.Warn(v, target, "the system's own postgresql module is not disabled, and its default stream overrides this repository: the playbook disables the module, but a manual installation must do so itself").
			Wanted("state=disabled in %s", moduleFile).Fix(checks.RunHere(disable))
	}
	return pgdg.Pass(v, target, "%s", v.postgres[0])
}

// createPGDG configures it where there is none. An installed node would get another PostgreSQL
// with its next update.
func (v view) createPGDG() checks.Remedy {
	if !v.apt || !v.supported() || v.self.Phase == checks.Health {
		return v.propose(v.installPGDG())
	}
	add := fmt.Sprintf(`printf '\n%%s\n' '`+pgdgLine+`' >> `+pgdgFile, v.is)
	return v.mend(unlessWritten(pgdgFile, download(postgresKey, postgresRing, true)+" &&\n"+add), pgdgFile)
}

func (v view) installPGDG() string {
	switch {
	case !v.supported():
		return ""
	case v.apt:
		return download(postgresKey, postgresRing, true) + " &&\n" + fmt.Sprintf(`echo "`+pgdgLine+`" > `+pgdgFile, v.is)
	}
	return fmt.Sprintf("dnf -y install https://download.postgresql.org/pub/repos/yum/reporpms/EL-%s-x86_64/pgdg-redhat-repo-latest.noarch.rpm", v.is) +
		"\ndnf -qy module disable postgresql"
}

// judgeMixed finds several channels, several suites, or a duplicate on a node.
func (v view) judgeMixed() checks.Finding {
	node, all := v.Vantage, v.channels()
	var wrong []checks.Need
	var saw []string
	suites, same := map[string]bool{}, map[string]bool{}
	for _, e := range v.carbonio {
		what := strings.Join(slices.Concat(e.URIs, e.Suites), " ")
		same[what] = true
		saw = append(saw, e.String()+" "+clip(what))
		for _, s := range e.Suites {
			suites[s] = true
			if s != v.is {
				wrong = append(wrong, suite.On(e.String()))
			}
		}
	}
	var f checks.Finding
	switch {
	case len(v.carbonio) == 0:
		return v.none(mixed)
	case len(all) > 1:
		f = differ(all)(v, node, "the node takes Carbonio from %d channels: %s", len(all), some(all))
	case len(suites) > 1:
		f = mixed.Fail(v, node, "the node takes Carbonio from %d suites", len(suites)).Needing(wrong...)
	case len(same) < len(v.carbonio):
		f = mixed.Warn(v, node, "the same repository is configured more than once: the package manager warns at every update")
	case v.unread != "":
		return mixed.Unknown(v, node, "one channel was seen, %s, but %s", some(all), v.unread)
	default:
		return mixed.Pass(v, node, "one channel: %s", some(all))
	}
	return f.Saw("%s", strings.Join(saw[:min(len(saw), 6)], "\n")).Wanted("one entry").Fix(v.keepOne())
}

// keepOne disables all entries but one: of the release channel, for this system, and in
// the file that the manual writes, as far as there is such a one.
func (v view) keepOne() checks.Remedy {
	merit := func(e entry) int {
		n := 0
		for i, good := range []bool{e.File == v.expected, slices.Equal(e.Suites, []string{v.is}), slices.Equal(e.channels(), []string{release})} {
			if good {
				n += 1 << i
			}
		}
		return n
	}
	best := slices.MaxFunc(v.carbonio, func(a, b entry) int { return merit(a) - merit(b) })
	var out, files []string
	for _, e := range v.carbonio {
		off := ""
		switch {
		case e.String() == best.String():
			continue
		case e.ID != "":
			off = pasted("dnf config-manager --save --setopt=%s.enabled=0", e.ID)
		case path.Ext(e.File) == ".list" && e.File == best.File && e.Raw == best.Raw:
			off = keptOnce(e.File, e.Raw)
		case path.Ext(e.File) == ".list":
			off = commentedOut(e.File, e.Raw)
		case e.File != best.File && named(e.File, "zextras", "carbonio"):
			off = setAside(e.File)
		}
		if off == "" {
			return nil
		}
		out, files = append(out, off), append(files, e.File)
	}
	change := strings.Join(slices.Compact(out), "\n")
	if slices.ContainsFunc(v.carbonio, func(e entry) bool { return path.Ext(e.File) != ".list" || e.Raw != best.Raw }) {
		return v.propose(change)
	}
	return v.mend(change, slices.Compact(files)...)
}

// drift compares the channels of all nodes. One that did not look, or whose sources are not
// in the record or were not seen whole, may have another.
func drift(scope checks.Scope, views []view) []checks.Finding {
	const target = "all nodes"
	who := map[string][]string{}
	var nodes, all, seen, hidden []string
	var why []checks.Need
	for _, at := range scope.Vantages {
		nodes = append(nodes, at.Node)
	}
	looked := slices.Clip(nodes)
	for _, n := range scope.Topology.Nodes {
		if len(n.Components) > 0 && !slices.Contains(looked, n.Name) {
			nodes, why = append(nodes, n.Name), append(why, checks.PingOf(n.Name))
		}
	}
	for _, n := range nodes {
		if !slices.ContainsFunc(views, func(v view) bool { return v.Vantage == n && v.complete() }) {
			hidden = append(hidden, n)
		}
	}
	for _, v := range views {
		if c := v.channels(); len(c) > 0 {
			seen, all = append(seen, v.Vantage), append(all, c...)
			who[some(c)] = append(who[some(c)], v.Vantage)
		}
	}
	names := slices.Sorted(maps.Keys(who))
	proof := checks.Together(views...).Platform()
	switch {
	case len(nodes) < 2, len(seen) < 2 && len(hidden) == 0:
		return nil
	case len(scope.Vantages) < 2:
		return []checks.Finding{mixed.Skip(checks.From(""), target, "checked from one node only")}
	case len(seen) < 2:
		return []checks.Finding{mixed.Unknown(proof, target, "could not check the channel of every node").With("unseen", "%s", some(hidden)).Needing(why...)}
	case len(names) == 1 && len(hidden) > 0:
		return []checks.Finding{mixed.Unknown(proof, target, "%d nodes take Carbonio from one channel, %s; could not check the others", len(seen), names[0]).
			With("unseen", "%s", some(hidden)).Needing(why...)}
	case len(names) == 1:
		return []checks.Finding{mixed.Pass(proof, target, "all %d nodes take Carbonio from one channel: %s", len(seen), names[0])}
	}
	var saw, odd []string
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(len(who[b]), len(who[a])) })
	for _, c := range names {
		saw, odd = append(saw, c+" on "+some(who[c])), append(odd, fmt.Sprintf("%s (%s)", some(who[c]), c))
	}
	return []checks.Finding{differ(all)(proof, target, "not all nodes take Carbonio from %s: %s", names[0], strings.Join(odd[1:], "; ")).
		Saw("%s", strings.Join(saw, "\n")).Wanted("one channel on all nodes")}
}

// complete says whether every entry for Carbonio was seen.
func (v view) complete() bool { return v.Proof().Whole() && v.self.OS.ID != "" && v.unread == "" }

// unnamed is the channel of a repository whose URL names none.
const unnamed = "unnamed"

// channels are those of the node, sorted, each once.
func (v view) channels() []string {
	var out []string
	for _, e := range v.carbonio {
		for _, c := range e.channels() {
			out = append(out, cmp.Or(clip(c), unnamed))
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// differ is the finding that there are several channels: a warning if one is
// unnamed, as it may be a mirror of another.
func differ(channels []string) func(b checks.Basis, target, format string, args ...any) checks.Finding {
	if slices.Contains(channels, unnamed) {
		return mixed.Warn
	}
	return mixed.Fail
}

func some(names []string) string {
	const few = 4
	if len(names) > few {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:few], ", "), len(names)-few)
	}
	return strings.Join(names, ", ")
}

// A command is text of our own, which a remedy may hold as it is.
type command string

// A listLine is an entry of apt, for between single quotes.
type listLine string

// What is safe to paste of a file: as a word, and between single quotes.
const (
	inWord  = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._:-"
	inQuote = inWord + " []=,+@~"
)

// pasted is a remedy; empty, and the catalogue speaks, where a word from a file is not
// safe to paste.
func pasted(format string, words ...any) string {
	for _, w := range words {
		safe, text := "", ""
		switch w := w.(type) {
		case string:
			safe, text = inWord, w
		case listLine:
			safe, text = inQuote, string(w)
		}
		if strings.Trim(text, safe) != "" || strings.Contains(text, platform.Redacted) {
			return ""
		}
	}
	return fmt.Sprintf(format, words...)
}

// clip bounds what a finding quotes of a file.
func clip(s string) string {
	const wide = 200
	if len(s) > wide {
		return strings.ToValidUTF8(s[:wide], "") + "…"
	}
	return s
}
