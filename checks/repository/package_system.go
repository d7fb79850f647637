package repository

import (
	"fmt"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/support"
	"carbonio-check/platform"
)

// A packageSystem describes a node's package manager, and the values that select Carbonio's repository for it.
type packageSystem struct {
	// usesApt is true if the package manager is apt, and false if it is dnf.
	usesApt bool
	// osRelease selects the repository. It is the codename on Ubuntu and the major version on RHEL.
	osRelease string
	// release is the Carbonio release that the node must suit, and support says whether it has packages for osRelease.
	release platform.Release
	support support.Level
	// standardPath is the source file that the Carbonio manual and the playbook write.
	standardPath string
}

// packageSystemFor returns the node's package system, or the zero value if the node is neither Ubuntu nor RHEL.
func packageSystemFor(scope checks.Scope, node checks.Vantage) packageSystem {
	release := support.ReleaseOn(scope, node.Node)
	level := support.OfSystem(release, node.OS)

	switch node.OS.Family() {
	case "ubuntu":
		return packageSystem{
			usesApt:      true,
			osRelease:    node.OS.Codename,
			release:      release,
			support:      level,
			standardPath: aptSourcesDir + "/zextras.list",
		}

	case "rhel":
		major, _, _ := strings.Cut(node.OS.Version, ".")
		return packageSystem{
			osRelease:    major,
			release:      release,
			support:      level,
			standardPath: dnfReposDir + "/zextras.repo",
		}
	}
	return packageSystem{}
}

// isUbuntuOrRHEL reports whether Carbonio has packages for any release of the node's distribution.
func (s packageSystem) isUbuntuOrRHEL() bool { return s.standardPath != "" }

// isSupportedRelease reports whether Carbonio has, or may have, packages for this release of the operating system.
func (s packageSystem) isSupportedRelease() bool {
	return s.osRelease != "" && s.support != support.None
}

// managerName returns "apt" or "dnf".
func (s packageSystem) managerName() string {
	if s.usesApt {
		return "apt"
	}
	return "dnf"
}

// readsFile reports whether a source file belongs to this package manager and not to the other one.
func (s packageSystem) readsFile(file string) bool { return isRepoFile(file) != s.usesApt }

// carbonioURL returns the URL that the manual gives for a channel.
func (s packageSystem) carbonioURL(channel string) string {
	if s.usesApt {
		return "https://repo.zextras.io/" + channel + "/ubuntu"
	}
	return "https://repo.zextras.io/" + channel + "/rhel" + s.osRelease
}

// documentedEntry returns the lines of the manual's entry for a channel, in the format of the given file.
func (s packageSystem) documentedEntry(file, channel string) []string {
	url := s.carbonioURL(channel)

	switch {
	case !s.usesApt:
		return []string{
			"[zextras]", "name=zextras", "baseurl=" + url, "enabled=1", "repo_gpgcheck=1", "gpgcheck=0", "gpgkey=" + zextrasDNFKeyURL,
		}
	case isOneLineList(file):
		return []string{fmt.Sprintf(zextrasAptLineFormat, zextras.keyringPath, url, s.osRelease)}
	}
	return []string{
		"Types: deb", "URIs: " + url, "Suites: " + s.osRelease, "Components: main", "Architectures: amd64",
		"Signed-By: " + zextras.keyringPath,
	}
}

// sampleCarbonioEntry returns Carbonio's entry as the manual prints it. For an unsupported system it has a
// placeholder.
func (s packageSystem) sampleCarbonioEntry(channel string) checks.Text {
	if !s.isSupportedRelease() {
		s.osRelease = "OS-RELEASE"
	}

	if s.usesApt {
		return checks.Textf(zextrasAptLineFormat, zextras.keyringPath, s.carbonioURL(channel), s.osRelease)
	}
	return checks.Textf("[zextras]\nname=zextras\nbaseurl=%s\nenabled=1", s.carbonioURL(channel))
}
