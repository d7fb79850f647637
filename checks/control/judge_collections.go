package control

import (
	"maps"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// findCollectionCopies returns the copy of a collection that Ansible uses, and the copies later in the search path.
// If the collection is not installed, active is the zero value.
func (m controllerResult) findCollectionCopies(name string) (active collection, shadowed []collection) {
	copies := xslices.Filter(m.Collections, func(c collection) bool { return c.Name == name })
	if len(copies) == 0 {
		return collection{}, nil
	}
	return copies[0], copies[1:]
}

func (m controllerResult) hasCollection(name string) bool {
	active, _ := m.findCollectionCopies(name)
	return active.Name != ""
}

// judgeCollections judges the required Carbonio collections, and the other collections that they depend on.
func (m controllerResult) judgeCollections() []checks.Finding {
	var findings []checks.Finding
	release, mismatchVerdict := m.expectedRelease()

	minVersions := map[string]string{}
	for _, name := range m.requiredCollections() {
		findings = append(findings, m.judgeCollection(name, release, mismatchVerdict))

		active, _ := m.findCollectionCopies(name)
		for dependency, constraint := range active.Dependencies {
			version := strings.TrimPrefix(constraint, ">=")
			if minVersions[dependency] == "" || compareVersions(version, minVersions[dependency]) > 0 {
				minVersions[dependency] = version
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(minVersions)) {
		if !isCarbonioCollection(name) {
			findings = append(findings, m.judgeDependency(name, minVersions[name]))
		}
	}

	if len(findings) == 0 {
		return []checks.Finding{collectionsCheck.Skip(m, m.Vantage, "Carbonio is installed, so no collection is needed now")}
	}
	return findings
}

// requiredCollections returns the Carbonio collections that the upcoming installation or upgrade needs.
// For a running platform without a planned upgrade, it returns the installed ones.
func (m controllerResult) requiredCollections() []string {
	isRunning := slices.ContainsFunc(m.scope.Vantages, func(v checks.Vantage) bool { return v.Phase == checks.Health })

	// Assume that the platform was installed by hand if this control node has the upgrade collection but not the
	// installer collection, and is not itself a node of the platform.
	_, isPlatformNode := m.scope.Topology.Node(m.Vantage)
	installedByHand := !isPlatformNode && m.hasCollection(upgradeCollectionName) &&
		!m.hasCollection(installerCollectionName)

	switch {
	case !m.scope.Upgrade.IsZero():
		return []string{upgradeCollectionName}
	case isRunning, installedByHand:
		return m.installedCarbonioCollections()
	case len(m.scope.Topology.NodesWith(platform.ComponentKafka)) > 0:
		return []string{
			installerCollectionName,
			carbonioCollectionPrefix + "kafka",
			carbonioCollectionPrefix + "patroni",
			carbonioCollectionPrefix + "ldap",
		}
	}
	return []string{installerCollectionName}
}

func (m controllerResult) installedCarbonioCollections() []string {
	var names []string
	for _, installed := range m.Collections {
		if isCarbonioCollection(installed.Name) && !slices.Contains(names, installed.Name) {
			names = append(names, installed.Name)
		}
	}
	return names
}

// expectedRelease returns the Carbonio release that the collections must belong to, and the function that reports a
// mismatch. The release is zero if nothing is about to be installed.
func (m controllerResult) expectedRelease() (platform.Release, verdictFunc) {
	vantage := m.scope.Vantage(m.Vantage)
	switch {
	case !m.scope.Upgrade.IsZero():
		return m.scope.Upgrade, collectionsCheck.Fail
	case vantage.Phase == checks.Health:
		return platform.Release{}, collectionsCheck.Warn
	case vantage.HasKnownRelease():
		return vantage.Release, collectionsCheck.Fail
	}

	// If no release was specified, the installer collection's version sets the release that the other collections must
	// match. An invalid installer version is reported by judgeCollection.
	installer, _ := m.findCollectionCopies(installerCollectionName)
	release, _ := platform.ParseRelease(installer.Version)
	return release, collectionsCheck.Warn
}

func (m controllerResult) judgeCollection(
	name string, expected platform.Release, mismatchVerdict verdictFunc,
) checks.Finding {
	active, shadowed := m.findCollectionCopies(name)
	release, err := platform.ParseRelease(active.Version)

	switch {
	case active.Name == "":
		return collectionsCheck.Fail(m, name, "the Ansible collection %s is not installed for the user %s", name, m.User).
			WithRemedy(installCollectionRemedy(name, expected))
	case err != nil:
		return collectionsCheck.Unknown(m, name, "could not determine the version of the collection %s in %s", name, active.Path)
	case m.scope.IsUpgradeAssumed && expected.Before(release.Series()):
		return collectionsCheck.Warn(m, name, "the installed collection %s is for Carbonio %s, but this run checks an upgrade to %s",
			name, release.Series(), expected).
			WithRemedy(checks.Fixf("If you are going to upgrade to %s, check again with --to %[1]s.", release.Series()))
	case !expected.IsZero() && (release.Year != expected.Year || release.Month != expected.Month):
		return mismatchVerdict(m, name, "the installed collection %s is for Carbonio %s, but the expected release is %s", name, release.Series(), expected.Series()).
			Got("%s in %s", active.Version, active.Path).
			Want("%s.x", expected.Series()).
			WithRemedy(active.replaceRemedy(expected))
	}

	if i := slices.IndexFunc(shadowed, func(c collection) bool { return c.Version != active.Version }); i >= 0 {
		return m.judgeDuplicateCollection(active, shadowed[i])
	}
	return collectionsCheck.Pass(m, name, "%s %s is installed", name, active.Version)
}

// judgeDuplicateCollection returns the warning for a collection that is installed in two different versions.
func (m controllerResult) judgeDuplicateCollection(active, shadowed collection) checks.Finding {
	older := active
	if compareVersions(shadowed.Version, active.Version) < 0 {
		older = shadowed
	}

	return collectionsCheck.Warn(m, active.Name, "%s is installed twice, and Ansible uses version %s", active.Name,
		active.Version).
		Got("%s in %s\n%s in %s", active.Version, active.Path, shadowed.Version, shadowed.Path).
		Want("only the newer version").
		WithRemedy(older.removeRemedy())
}

// installCollectionRemedy returns a remedy that installs the collection's version for the given Carbonio release.
// For a zero release, it installs the newest version.
func installCollectionRemedy(name string, release platform.Release) checks.Remedy {
	if release.IsZero() {
		return checks.Fixf("Install the newest version of %s.", name).RunHere("ansible-galaxy collection install %s -U", name)
	}
	return checks.Fixf("Install %s for Carbonio %s.", name, release.Series()).
		RunHere("%s", installCollectionCommand(name, release))
}

func installCollectionCommand(name string, release platform.Release) shell.Command {
	return shell.Commandf("ansible-galaxy collection install '%s:>=%d.%d.0,<%d.%d.0' --force",
		name, release.Year, release.Month, release.Year, release.Month+1)
}

// replaceRemedy returns a remedy that replaces this copy of the collection with the version for a Carbonio release.
// ansible-galaxy deletes the copy, which may hold someone's changes. The backup goes to the home directory, because the
// user may be unable to write beside the copy.
func (c collection) replaceRemedy(release platform.Release) checks.Remedy {
	backup := shell.Commandf("cp -aT --backup=numbered %s ~/%s", c.Path+"/", c.Name+".before-fix.bak")
	return checks.Fixf("Keep a copy of the installed collection, and install %s for Carbonio %s.", c.Name, release.Series()).
		RunHere("%s", safecmd.Chain(backup, installCollectionCommand(c.Name, release)))
}

// removeRemedy returns a remedy that takes this copy of the collection out of Ansible's search path, unless another
// version has replaced it in the meantime. The copy is hidden and not deleted, because it may hold someone's changes.
func (c collection) removeRemedy() checks.Remedy {
	hiddenPath := path.Join(path.Dir(c.Path), "."+path.Base(c.Path)+"-"+c.Version)
	move := shell.Commandf("mv -T --backup=numbered %s %s", c.Path, hiddenPath)
	hide := shell.Commandf("! grep -qswF %s %s/MANIFEST.json %[2]s/galaxy.yml || %s", c.Version, c.Path, move).
		ByHand(safecmd.StopIf("that directory now holds another version"), move)
	return checks.Fixf("If Ansible still finds version %s of the collection, move that copy out of Ansible's search path.", c.Version).
		RunHere("%s", safecmd.Wrap(hide))
}

// judgeDependency judges whether a collection that Carbonio's playbooks need is installed in at least minVersion.
func (m controllerResult) judgeDependency(name, minVersion string) checks.Finding {
	problem := func(format string, args ...any) checks.Finding {
		finding := verdictForPlaybookBlocker(m.scope, m.Vantage, collectionsCheck)(m, name, format, args...)
		install := checks.Fixf("Install the collection %s.", name)
		if minVersion == anyVersion {
			return finding.WithRemedy(install.RunHere("ansible-galaxy collection install %s", name))
		}
		return finding.Want("%s or newer", minVersion).
			WithRemedy(install.RunHere("ansible-galaxy collection install '%s:>=%s' --force", name, minVersion))
	}

	active, _ := m.findCollectionCopies(name)
	switch {
	case active.Name == "":
		return problem("the collection %s is not installed, but the Carbonio playbooks need it", name)
	case active.Version == "":
		return collectionsCheck.Unknown(m, name, "could not determine the version of the collection %s in %s", name, active.Path)
	case minVersion != anyVersion && compareVersions(active.Version, minVersion) < 0:
		return problem("the collection %s is too old for the Carbonio playbooks", name).
			Got("%s in %s", active.Version, active.Path)
	}
	return collectionsCheck.Pass(m, name, "%s %s is installed", name, active.Version)
}
