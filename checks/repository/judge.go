package repository

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// judge decides on every node, then on whether all take the same channel.
func judge(scope checks.Scope, record checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var out []checks.Finding
	var views []view
	for s := range configuration.Results(record) {
		v := newView(s, scope)
		views = append(views, v)
		out = append(out, v.judge()...)
	}
	return byPlaybook(scope, views, append(out, drift(scope, views)...)), nil
}

// A view is one node's package sources, and what they must match.
type view struct {
	checks.ProbeResult[checks.NoParams, sources]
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

func newView(s checks.ProbeResult[checks.NoParams, sources], scope checks.Scope) view {
	v := view{ProbeResult: s, self: scope.Vantage(s.Vantage)}
	v.system = systemOf(v.self)
	v.sources, _ = s.Data()
	var read []source
	for _, f := range v.Files {
		if (path.Ext(f.Path) == ".repo") == v.apt {
			continue // the other package manager's
		}
		read = append(read, f)
		switch f.Unseen.Code {
		case checks.CodePermissionDenied:
			v.unread = cmp.Or(v.unread, fmt.Sprintf("user %d cannot read %s: run carbonio-check as root", v.UID, f.Path))
		case checks.CodeOverloaded, checks.CodeTooLarge:
			v.unread = cmp.Or(v.unread, fmt.Sprintf("%s could not be read: %s", f.Path, f.Unseen))
		}
	}
	v.entries = v.understood(read)
	for _, f := range read {
		f.spoil(v.entries)
		p := parsed{f, xslices.Filter(v.entries, func(e entry) bool { return e.File == f.Path })}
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
		switch _, got := v.Data(); {
		case !got:
			out = append(out, c.UnknownFromProbe(v, v.Target.Name))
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
		each(xslices.Filter(v.ours, func(f parsed) bool { return f.Text != "" }), v.judgeSyntax, v.none(syntax)),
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
	case f.Unseen.Code == checks.CodePermissionDenied:
		return file.Unknown(v, f.Path, "user %d cannot read it: run carbonio-check as root, as Ansible does", v.UID)
	case f.Unseen.Code == checks.CodeOverloaded, f.Unseen.Code == checks.CodeTooLarge:
		return file.CouldNotCheck(v, f.Path, "%s", f.Unseen)
	case f.Unseen.Code != "":
		return file.Fail(v, f.Path, "it cannot be read, and the playbook will write one for RELEASE instead").
			Got("%s", f.Unseen).Want("a regular file").WithRemedy(v.propose(pasted("[ -f %s ] || mv --backup=numbered %[1]s %[1]s.bad\n", f.Path) + v.install()))
	case strings.TrimSpace(f.Text) == "" && len(v.carbonio) > 0:
		return file.Skip(v, f.Path, "it is empty; %s is in use", v.carbonio[0].File)
	case strings.TrimSpace(f.Text) == "":
		return file.Fail(v, f.Path, "it is empty, and the playbook will write one for RELEASE instead").WithRemedy(v.create())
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
		f = f.Got("only %s, which the package manager does not read", strings.Join(v.Ignored[:min(len(v.Ignored), 4)], ", "))
	}
	return f.Want("%s", v.expected).WithRemedy(v.create())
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
			Got("%s", v.is).Want("%s", want).WithRemedy(checks.Advise("reinstall the node with " + want)).WithSources(platform.Requirements).CausedBy(checks.OSRef(v.Vantage))}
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
	f := suite.Fail(v, e.String(), "the suite is not the one for this system").Got("%s", clip(suites)).Want("%s", v.is)
	if path.Ext(e.File) == ".list" {
		change := cmp.Or(
			v.changed(e, func(e *entry) { e.Suites = []string{v.is} }),
			edited(e.File, "'%ss| %s | %s |'", lineOf(e.Raw), suites, v.is))
		f = f.WithRemedy(either(v.mend(change, e.File), v.propose(v.anew(e))))
	} else if named(e.File, "zextras", "carbonio") {
		f = f.WithRemedy(v.mend(edited(e.File, "'s|^Suites:\\s*%s\\s*$|Suites: %s|I'", command(strings.ReplaceAll(literal(clip(suites)), " ", `\s\+`)), v.is), e.File))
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
			Got("%s", m[1]).Want("rhel%s", v.is).WithRemedy(v.mend(edited(e.File, "'s|/%s|/rhel%s|'", m[1], v.is), e.File))
	}
}

func (v view) judgeChannel(e entry) checks.Finding {
	url := clip(strings.Join(e.URIs, " "))
	all := e.channels()
	other := xslices.Filter(all, func(c string) bool { return c != release && c != rc && c != "" })
	switch {
	case slices.Contains(all, rc):
		return channel.Warn(v, e.String(), "RC is not for production").
			Got("%s", url).Want("the release channel").WithRemedy(v.propose(edited(e.File, "'s|/rc/|/release/|'")))
	case len(other) > 0:
		return channel.Warn(v, e.String(), "%s is neither RELEASE nor RC", clip(other[0])).Got("%s", url).Want("the release channel")
	case slices.Contains(all, release):
		return channel.Pass(v, e.String(), "RELEASE")
	}
	return channel.Skip(v, e.String(), "the URL names no channel").Got("%s", url)
}

// clip bounds what a finding quotes of a file.
func clip(s string) string {
	const wide = 200
	if len(s) > wide {
		return strings.ToValidUTF8(s[:wide], "") + "…"
	}
	return s
}
