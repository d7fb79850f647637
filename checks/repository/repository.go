// Package repository checks where a node takes its packages from: Carbonio's
// repository and its channel, the key that signs it, and PostgreSQL's.
package repository

import (
	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Module is the subject.
var Module = &checks.Module{
	Name:   "repository",
	Checks: catalogue,
	Judge:  judge,
	Local:  true,
}

var catalogue = []*checks.Check{file, syntax, suite, channel, key, pgdg, mixed}

var configuration = &checks.Probe[checks.NoParams, sources]{Kind: "sources", Targets: targets, Observe: observe}

var looks = []checks.AnyProbe{configuration}

var file = &checks.Check{
	ID:    "repository.file",
	Title: "Carbonio's repository is configured, and root can read it",
	Why: "The playbook becomes root and looks for carbonio packages. If it finds none (no file, or one that is unreadable or empty) " +
		"it silently writes a file for the RELEASE channel: a platform meant for another channel, or for a mirror, ends up mixed.",
	Manual: "cat /etc/apt/sources.list.d/zextras.list   # RHEL: /etc/yum.repos.d/zextras.repo\n" +
		"apt list 2>/dev/null | grep -c ^carbonio   # RHEL: dnf list available",
	Remedy:  checks.Advise("configure the repository as the manual says under Preliminaries, Repositories"),
	Sources: []platform.Source{platform.ScenarioHA, repositories, platform.Installer.On("set-zextras-repos")},
	Probes:  looks,
}

var syntax = &checks.Check{
	ID:    "repository.syntax",
	Title: "apt or dnf understands Carbonio's entry, no other file stops it, and the entry is enabled",
	Why: "A single malformed line in any list, in apt.conf or in a pin stops apt altogether, dnf leaves out a " +
		"malformed file, and both ignore a disabled entry: Carbonio is not found.",
	Manual:  "apt-get update --print-uris; apt-cache policy   # RHEL: dnf repolist -v zextras",
	Remedy:  checks.Advise("write the entry as the manual says under Preliminaries, Repositories: for Ubuntu in zextras.list, for RHEL in zextras.repo"),
	Sources: []platform.Source{repositories, platform.ManPages.On("sources.list(5), dnf.conf(5)")},
	Needs:   []*checks.Check{file},
	Probes:  looks,
}

var suite = &checks.Check{
	ID:    "repository.suite",
	Title: "The repository is the one for this release of the operating system",
	Why: "Packages built for another release do not install, or install and fail later because libraries are " +
		"missing.",
	Manual: ". /etc/os-release; echo $VERSION_CODENAME $VERSION_ID\n" +
		"grep -rE 'zextras' /etc/apt/sources.list.d /etc/yum.repos.d 2>/dev/null",
	Remedy:  checks.Advise("put the codename of this system (Ubuntu), or rhel8 or rhel9 (RHEL), in the repository's entry"),
	Sources: []platform.Source{repositories, platform.Requirements},
	Probes:  looks,
	Lines:   true,
}

var channel = &checks.Check{
	ID:    "repository.channel",
	Title: "The repository is the RELEASE channel",
	Why: "RC is updated continuously, untested and uncertified: the manual says that it is not suitable for " +
		"production.",
	Manual:  "grep -rhoE 'repo\\.zextras\\.io/[a-z]+' /etc/apt/sources.list.d /etc/yum.repos.d 2>/dev/null | sort -u",
	Remedy:  checks.Advise("for production, replace rc with release in the repository's URL on every node, then run apt update (RHEL: dnf makecache)"),
	Sources: []platform.Source{repositories.On("the channels"), platform.ScenarioHA},
	Probes:  looks,
	Lines:   true,
}

var key = &checks.Check{
	ID:    "repository.key",
	Title: "The key that signs the repository exists, and apt can read it",
	Why: "apt reads keys as its own user, _apt. If the key is readable only by root, empty or in the wrong " +
		"format, apt ignores the repository.",
	Manual:  "ls -lL /usr/share/keyrings/zextras.gpg\ngpg --show-keys /usr/share/keyrings/zextras.gpg",
	Remedy:  checks.RunHere(download(zextrasKey, zextrasRing, true)),
	Sources: []platform.Source{repositories, platform.ManPages.On("apt-key(8)")},
	Probes:  looks,
	Lines:   true,
}

var pgdg = &checks.Check{
	ID:    "repository.pgdg",
	Title: "PostgreSQL's own repository is configured",
	Why: "Carbonio needs PostgreSQL 16, and the distributions ship another version. The playbook configures the " +
		"repository itself; a manual installation fails without it.",
	Manual:     "apt-cache policy postgresql-16\ndnf -q module list --enabled postgresql   # RHEL: none",
	Remedy:     checks.Advise("configure apt.postgresql.org (Ubuntu), or install pgdg-redhat-repo and run dnf -qy module disable postgresql (RHEL), as the manual says under Preliminaries"),
	Sources:    []platform.Source{platform.Preliminaries.On("PostgreSQL"), platform.Installer.On("set-repos")},
	Components: []platform.Component{platform.Database, platform.DBConnector, platform.Chats},
	Probes:     looks,
}

var mixed = &checks.Check{
	ID:    "repository.mixed",
	Title: "The whole platform takes Carbonio from one channel",
	Why: "With two channels, the newer version of each package wins: the node, or the platform, becomes a " +
		"mixture that nobody has tested. From 26.9 on the playbooks that install and upgrade also stop unless " +
		"all nodes have one and the same URL; they count only those with zextras in them.",
	Manual:  "ansible all -i carbonio-inventory -m shell -a 'grep -rh zextras /etc/apt/sources.list.d /etc/yum.repos.d'",
	Remedy:  checks.Advise("keep one entry for Carbonio on each node, with one URL, the same on all of them"),
	Sources: []platform.Source{platform.ScenarioHA, platform.InstallerGates, platform.UpgradeGates, platform.Policy},
	Probes:  looks,
}

var repositories = platform.Preliminaries.On("Repositories")

// The manual's own commands.
const (
	zextrasKeyDNF = "https://repo.zextras.io/repomd.xml.key"
	postgresKey   = "https://www.postgresql.org/media/keys/ACCC4CF8.asc"
	zextrasKey    = "https://keyserver.ubuntu.com/pks/lookup?op=get&search=0x5dc7680bc4378c471a7fa80f52fd40243e584a21"
	zextrasRing   = "/usr/share/keyrings/zextras.gpg"
	postgresRing  = "/usr/share/keyrings/postgres.gpg"
	pgdgFile      = aptDir + "/pgdg.list"
	aptLine       = "deb [arch=amd64 signed-by=/usr/share/keyrings/zextras.gpg] https://repo.zextras.io/%s/ubuntu %s main"
	pgdgLine      = "deb [signed-by=/usr/share/keyrings/postgres.gpg] https://apt.postgresql.org/pub/repos/apt %s-pgdg main"
	repoCommand   = `printf '%%s\n' '[zextras]' 'name=zextras' 'baseurl=https://repo.zextras.io/release/rhel%s' 'enabled=1' 'repo_gpgcheck=1' 'gpgcheck=0' 'gpgkey=` + zextrasKeyDNF + `'`
)

// targets is the package manager's configuration.
func targets(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	return []checks.Target[checks.NoParams]{{Name: "package sources", Node: scope.Self().Node}}, nil
}
