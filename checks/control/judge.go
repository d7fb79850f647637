package control

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// A view is a machine as it saw itself.
type view struct {
	checks.ProbeResult[place, controller]
	controller
	scope checks.Scope
	why   string // the playbooks are not run from it
}

func judge(scope checks.Scope, seen checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var out []checks.Finding
	views := viewed(scope, seen)
	tried := map[string]bool{}
	for s := range logins.Results(seen) {
		if views[s.Vantage].why == "" {
			tried[s.Vantage] = true
			out = append(out, judgeLogin(s, next(scope, s.Vantage, ssh)))
		}
	}
	asked := map[string]checks.ProbeResult[[]string, reading]{}
	for s := range readings.Results(seen) {
		asked[s.Vantage] = s
	}
	for _, vantage := range slices.Sorted(maps.Keys(views)) {
		v := views[vantage]
		out = append(out, v.judgeReading(asked))
		_, got := v.Data()
		switch {
		case !got:
			out = append(out, ansible.UnknownFromProbe(v, vantage), collections.UnknownFromProbe(v, vantage))
		case v.why != "":
			out = append(out, ansible.Skip(v, vantage, "%s", v.why), collections.Skip(v, vantage, "%s", v.why))
		default:
			out = append(out, v.judgeAnsible())
			out = append(out, v.judgeCollections()...)
		}
		switch {
		case tried[vantage]:
		case !got:
			out = append(out, ssh.UnknownFromProbe(v, vantage))
		case v.why != "" || scope.Topology.Inventory == nil:
			out = append(out, ssh.Skip(v, vantage, "%s", cmp.Or(v.why, "no inventory given: -i FILE")))
		}
	}
	return append(out, judgeVisits(scope, seen)...), nil
}

// viewed are the machines that looked. Where one has the Carbonio collections, another that
// has Ansible, and none of them, has it for something else; and so have all but the one that
// carbonio-check fleet was run on.
func viewed(scope checks.Scope, seen checks.Observations) map[string]view {
	out := map[string]view{}
	found, fleet := false, ""
	for s := range visits.Results(seen) {
		fleet = s.Vantage
	}
	for s := range controllers.Results(seen) {
		c, got := s.Data()
		v := view{ProbeResult: s, controller: c, scope: scope}
		if got {
			v.why = c.elsewhere(scope, s.Vantage)
		}
		if got && fleet != "" && fleet != s.Vantage {
			v.why = other
		}
		out[s.Vantage] = v
		found = found || v.why == "" && len(c.Collections) > 0
	}
	for vantage, v := range out {
		if _, got := v.Data(); got && found && v.why == "" && len(v.Collections) == 0 {
			v.why = other
			out[vantage] = v
		}
	}
	return out
}

// A verdict is a method of a check.
type verdict func(checks.Basis, string, string, ...any) checks.Finding

// next is how bad it is that a playbook could not be run: a failure where one is to be run
// next, and a warning on a platform that works without.
func next(scope checks.Scope, vantage string, check *checks.Check) verdict {
	if scope.Vantage(vantage).Phase == checks.Health && scope.Upgrade.IsZero() {
		return check.Warn
	}
	return check.Fail
}

// other is why most machines are skipped.
const other = "this is not an Ansible control node"

// elsewhere is why the playbooks are not run from a machine, or not by this user; empty
// where they are.
func (c controller) elsewhere(scope checks.Scope, vantage string) string {
	_, isNode := scope.Topology.Node(vantage)
	switch {
	case len(c.Collections) > 0 && !c.Foreign:
		return ""
	case len(c.Others) > 0:
		return fmt.Sprintf("the playbooks are run by %s: run carbonio-check control as this user", strings.Join(c.Others, " or "))
	case c.Program == "" || scope.Topology.Inventory == nil:
		return other
	case isNode && scope.Vantage(vantage).Phase == checks.Health:
		return other // a node may have Ansible for something else
	case c.Foreign:
		return fmt.Sprintf("%s has no Carbonio collections: run carbonio-check control as the user who runs the playbooks", c.User)
	}
	return ""
}

// What the manual asks of a control node.
const (
	leastCore   = "2.15.13"
	leastPython = "3.9"
)

func (v view) judgeAnsible() checks.Finding {
	e, wrong := v.Engine, next(v.scope, v.Vantage, ansible)
	fix := installation(v.scope.Vantage(v.Vantage))
	if e.Python != "" && compare(e.Python, leastPython) < 0 && fix == remedies["ubuntu"] {
		fix = strings.ReplaceAll(fix, "python3", "python"+leastPython) // Ubuntu 20.04 has both
	}
	switch {
	case v.Program == "":
		return ansible.Warn(v, v.Vantage, "%s is not in the search path of %s, which has the Carbonio collections", playbook, v.User).
			Want("installed, or its virtual environment activated").WithRemedy(checks.RunHere(fix))
	case v.controller.Unseen.Code != "":
		return ansible.Unknown(v, v.Vantage, "could not determine the version of %s: %s", v.Program, v.controller.Unseen)
	case e.Core == "" && e.Bundle == "":
		return ansible.Unknown(v, v.Vantage, "could not determine the version of %s: %s does not report it", v.Program, e.Interpreter)
	case compare(e.Python, leastPython) < 0:
		return wrong(v, v.Vantage, "Ansible runs with Python %s, which is too old", e.Python).
			Got("%s %s", e.Interpreter, e.Python).Want("%s or newer", leastPython).WithRemedy(checks.RunHere(fix))
	case compare(cmp.Or(e.Core, e.Bundle), leastCore) < 0:
		return wrong(v, v.Vantage, "ansible-core %s is too old for the Carbonio playbooks", cmp.Or(e.Core, e.Bundle)).
			Got("%s", v.Program).Want("%s or newer", leastCore).WithRemedy(checks.RunHere(fix))
	case e.Virtual && !e.Netaddr && v.needsNetaddr():
		return wrong(v, v.Vantage, "the virtual environment of Ansible has no netaddr: the playbook stops").
			Got("%s", e.Interpreter).Want("the Python package netaddr").WithSources(platform.InstallerDevel.On("ansible_controller_dependencies")).
			WithRemedy(checks.RunHere(e.Interpreter+" -m pip install netaddr"), e.Interpreter)
	case e.Bundle == "":
		return ansible.Warn(v, v.Vantage, "only ansible-core is installed: the playbooks may lack modules").
			Got("ansible-core %s", e.Core).Want("the package ansible, which contains the collections too").WithRemedy(checks.RunHere(fix))
	case e.Virtual && !e.Netaddr:
		return ansible.Warn(v, v.Vantage, "the virtual environment of Ansible has no netaddr: the playbooks need it from 26.6 on").
			Got("%s", e.Interpreter).Want("the Python package netaddr").WithSources(platform.Cluster.On("ansible_controller_dependencies")).
			WithRemedy(checks.RunHere(e.Interpreter+" -m pip install netaddr"), e.Interpreter)
	}
	return ansible.Pass(v, v.Vantage, "Ansible %s with ansible-core %s and Python %s is installed", e.Bundle, e.Core, e.Python)
}

// used is the copy of a collection that Ansible uses, and those behind it.
func (v view) used(name string) (first collection, hidden []collection) {
	for _, c := range v.Collections {
		switch {
		case c.Name != name:
		case first.Name == "":
			first = c
		default:
			hidden = append(hidden, c)
		}
	}
	return first, hidden
}

// judgeCollections judges those that are needed next, and what they need themselves.
func (v view) judgeCollections() []checks.Finding {
	var out []checks.Finding
	needs := map[string]string{}
	release, verdict := v.release()
	for _, name := range v.needed() {
		out = append(out, v.judgeCollection(name, release, verdict))
		c, _ := v.used(name)
		for other, version := range c.Needs {
			if least := strings.TrimPrefix(version, ">="); needs[other] == "" || compare(least, needs[other]) > 0 {
				needs[other] = least
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(needs)) {
		if !strings.HasPrefix(name, carbonio) {
			out = append(out, v.judgeDependency(name, needs[name]))
		}
	}
	return out
}

// needed are the collections whose playbooks are run next; on a platform that stays as it
// is, those that are there.
func (v view) needed() []string {
	has := func(name string) bool { c, _ := v.used(name); return c.Name != "" }
	_, isNode := v.scope.Topology.Node(v.Vantage)
	const install, upgrade = carbonio + "install", carbonio + "upgrade"
	switch {
	case !v.scope.Upgrade.IsZero():
		return []string{upgrade}
	case slices.ContainsFunc(v.scope.Vantages, func(w checks.Vantage) bool { return w.Phase == checks.Health }),
		!isNode && has(upgrade) && !has(install): // of a platform that was installed by hand
		var out []string
		for _, c := range v.Collections {
			if strings.HasPrefix(c.Name, carbonio) && !slices.Contains(out, c.Name) {
				out = append(out, c.Name)
			}
		}
		return out
	case len(v.scope.Topology.With(platform.Kafka)) > 0:
		return []string{install, carbonio + "kafka", carbonio + "patroni", carbonio + "ldap"}
	}
	return []string{install}
}

// release is the one that the collections must be of, and how bad another one is. Where
// nobody named it, that of the installer is taken: they must fit together. It is zero where
// nothing is to be installed.
func (v view) release() (platform.Release, verdict) {
	self := v.scope.Vantage(v.Vantage)
	switch {
	case !v.scope.Upgrade.IsZero():
		return v.scope.Upgrade, collections.Fail
	case self.Phase == checks.Health:
		return platform.Release{}, collections.Warn
	case self.HasKnownRelease():
		return self.Release, collections.Fail
	}
	c, _ := v.used(carbonio + "install")
	r, _ := platform.ParseRelease(c.Version) // none: a finding of its own
	return r, collections.Warn
}

func (v view) judgeCollection(name string, release platform.Release, another verdict) checks.Finding {
	c, hidden := v.used(name)
	install := fmt.Sprintf("ansible-galaxy collection install %s -U", name)
	if !release.IsZero() {
		install = fmt.Sprintf("ansible-galaxy collection install '%s:>=%d.%d.0,<%d.%d.0' --force",
			name, release.Year, release.Month, release.Year, release.Month+1)
	}
	of, err := platform.ParseRelease(c.Version)
	behind := slices.IndexFunc(hidden, func(h collection) bool { return h.Version != c.Version })
	older := c
	if behind >= 0 && compare(hidden[behind].Version, c.Version) < 0 {
		older = hidden[behind]
	}
	switch {
	case c.Name == "":
		return collections.Fail(v, name, "the Ansible collection %s is missing for %s", name, v.User).WithRemedy(checks.RunHere(install), name)
	case err != nil:
		return collections.Unknown(v, name, "could not determine the version of %s", c.Path)
	case !release.IsZero() && (of.Year != release.Year || of.Month != release.Month):
		return another(v, name, "%s is for Carbonio %s, not %s", name, of.Series(), release.Series()).
			Got("%s in %s", c.Version, c.Path).Want("%s.x", release.Series()).WithRemedy(checks.RunHere(install), name)
	case behind >= 0:
		return collections.Warn(v, name, "%s is installed twice, and Ansible uses %s", name, c.Version).
			Got("%s in %s\n%s in %s", c.Version, c.Path, hidden[behind].Version, hidden[behind].Path).Want("only the newer one").
			WithRemedy(checks.RunHere(older.removal()), older.Version, older.Path)
	}
	return collections.Pass(v, name, "%s %s is installed", name, c.Version)
}

// removal deletes a copy, unless another version has been installed there since.
func (c collection) removal() string {
	return fmt.Sprintf(`! grep -qswE 'version"?: .?%s' %s/MANIFEST.json %[2]s/galaxy.yml || rm -r %[2]s`, c.Version, c.Path)
}

// judgeDependency judges a collection that Carbonio's need, in the least version.
func (v view) judgeDependency(name, least string) checks.Finding {
	c, _ := v.used(name)
	say := func(format string, args ...any) checks.Finding {
		f := next(v.scope, v.Vantage, collections)(v, name, format, args...)
		if least == anyVersion {
			return f.WithRemedy(checks.RunHere("ansible-galaxy collection install "+name), name)
		}
		return f.Want("%s or newer", least).
			WithRemedy(checks.RunHere(fmt.Sprintf("ansible-galaxy collection install '%s:>=%s' --force", name, least)), name, least)
	}
	switch {
	case c.Name == "":
		return say("the collection %s is not installed, and the Carbonio playbooks need it", name)
	case c.Version == "":
		return collections.Unknown(v, name, "could not determine the version of %s", c.Path)
	case least != anyVersion && compare(c.Version, least) < 0:
		return say("the collection %s is too old for the Carbonio playbooks", name).Got("%s in %s", c.Version, c.Path)
	}
	return collections.Pass(v, name, "%s %s is installed", name, c.Version)
}
