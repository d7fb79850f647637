package control

import (
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A collection is one installed copy of an Ansible collection.
type collection struct {
	Name string `json:"name"`
	// Version is empty if the collection's files do not state a version.
	Version string `json:"version,omitempty"`
	Path    string `json:"path"`
	// Dependencies maps each required collection to its version constraint.
	Dependencies map[string]string `json:"needs,omitempty"`
}

// Carbonio's Ansible collections have names such as zxbot.carbonio_install.
const (
	carbonioNamespace        = "zxbot"
	carbonioNamePrefix       = "carbonio_"
	carbonioCollectionPrefix = carbonioNamespace + "." + carbonioNamePrefix

	installerCollectionName = carbonioCollectionPrefix + "install"
	upgradeCollectionName   = carbonioCollectionPrefix + "upgrade"
)

// anyVersion is the version constraint that every version of a collection satisfies.
const anyVersion = "*"

func isCarbonioCollection(name string) bool { return strings.HasPrefix(name, carbonioCollectionPrefix) }

// findCollections returns every copy of Carbonio's collections in the directories, followed by their dependencies.
func findCollections(host checks.Host, searchDirs []string) []collection {
	var found []collection
	var dependencies []string
	for _, searchDir := range searchDirs {
		// The error is ignored because Ansible cannot use an unreadable directory either.
		dirs, _ := host.Glob(searchDir + "/ansible_collections/" + carbonioNamespace + "/" + carbonioNamePrefix + "*")
		for _, dir := range dirs {
			installed := readCollection(host, searchDir, carbonioNamespace+"."+path.Base(dir))
			found = append(found, installed)
			dependencies = slices.AppendSeq(dependencies, maps.Keys(installed.Dependencies))
		}
	}

	for _, name := range xslices.SortedUnique(dependencies) {
		for _, searchDir := range searchDirs {
			dependency := readCollection(host, searchDir, name)
			if exists, err := host.Exists(dependency.Path); err == nil && exists && !isCarbonioCollection(name) {
				found = append(found, dependency)
			}
		}
	}
	return found
}

var (
	// collectionNamePattern matches a fully qualified collection name, such as "ansible.utils".
	collectionNamePattern = lazyregexp.New(`^[a-z][a-z0-9_]*\.[a-z][a-z0-9_]*$`)
	galaxyVersionPattern  = lazyregexp.New(`(?m)^version:[ \t]*["']?([\w.+-]+)`)
)

// readCollection reads a collection's version and dependencies from its MANIFEST.json.
// A copy of the source repository has a galaxy.yml, whose version takes precedence.
func readCollection(host checks.Host, searchDir, name string) collection {
	c := collection{Name: name, Path: searchDir + "/ansible_collections/" + strings.Replace(name, ".", "/", 1)}

	manifest, _ := host.ReadFile(c.Path + "/MANIFEST.json")
	c.Version, c.Dependencies = parseManifest(manifest)

	if galaxy, err := host.ReadFile(c.Path + "/galaxy.yml"); err == nil {
		if match := galaxyVersionPattern.FindStringSubmatch(galaxy); match != nil {
			c.Version = match[1]
		}
	}

	c.Dependencies = c.declaredAndImplicitDependencies()
	return c
}

// parseManifest returns the version and the dependencies in a MANIFEST.json, or zero values if the JSON is invalid.
func parseManifest(content string) (version string, dependencies map[string]string) {
	var manifest struct {
		Info struct {
			Version      string            `json:"version"`
			Dependencies map[string]string `json:"dependencies"`
		} `json:"collection_info"`
	}
	if json.Unmarshal([]byte(content), &manifest) != nil {
		return "", nil
	}

	for name, constraint := range manifest.Info.Dependencies {
		// A dependency's name becomes part of a file path, so malformed names are dropped.
		if !collectionNamePattern.MatchString(name) {
			continue
		}
		if dependencies == nil {
			dependencies = map[string]string{}
		}
		dependencies[name] = checks.TruncateErrorDetail(constraint)
	}
	return checks.TruncateErrorDetail(manifest.Info.Version), dependencies
}

// validatesInventory reports whether c is a Carbonio collection whose playbooks validate the values in the inventory.
// Only the collections of newer Carbonio releases do that.
func (c collection) validatesInventory() bool {
	release, err := platform.ParseRelease(c.Version)
	return isCarbonioCollection(c.Name) && err == nil && release.Requires(platform.GateLowerCaseNames)
}

// declaredAndImplicitDependencies returns the declared dependencies plus those that the playbooks use without declaring
// them. The 26.6.0 installer collection omits ansible.utils, the 26.3 upgrade collection omits community.general, and a
// copy of the source repository has no manifest at all.
func (c collection) declaredAndImplicitDependencies() map[string]string {
	dependencies := map[string]string{}
	if c.validatesInventory() {
		dependencies["ansible.utils"] = anyVersion
		dependencies[carbonioNamespace+".sps_ansible_addons"] = anyVersion
	}
	if c.Name == upgradeCollectionName {
		dependencies["community.general"] = anyVersion
	}

	maps.Copy(dependencies, c.Dependencies)
	return dependencies
}

// compareVersions compares dotted versions numerically, so that 2.9.27 is older than 2.15.13.
// It ignores a suffix after a number, such as "rc1" in 2.16.0rc1.
func compareVersions(a, b string) int {
	partsA, partsB := strings.Split(a, "."), strings.Split(b, ".")
	for i := range max(len(partsA), len(partsB)) {
		if order := cmp.Compare(versionNumberAt(partsA, i), versionNumberAt(partsB, i)); order != 0 {
			return order
		}
	}
	return 0
}

// versionNumberAt returns the number at the start of parts[i], or 0 if that part is absent or has no number.
func versionNumberAt(parts []string, i int) int {
	if i >= len(parts) {
		return 0
	}

	digits := parts[i]
	if end := strings.IndexFunc(digits, func(r rune) bool { return r < '0' || r > '9' }); end >= 0 {
		digits = digits[:end]
	}
	number, _ := strconv.Atoi(digits)
	return number
}
