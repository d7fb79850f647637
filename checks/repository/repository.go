// Package repository checks where a node takes its packages from: Carbonio's repository and its channel, the key that
// signs it, and PostgreSQL's repository (PGDG).
//
// One probe (observe.go) reads the source files of apt or dnf and removes their secrets (redact.go). It also queries
// the package manager itself (query.go, config.go), without changing anything. Before an installation or upgrade, a second
// probe (download.go) has the package manager download the release file of every repository.
//
// The judge parses the recorded files with the package manager's grammar (apt_list.go, apt_deb822.go, dnf.go), and
// then lets the package manager's own answer override the result (node.go). So an entry that apt rejects is a failure,
// in apt's words, and an entry that only a newer apt understands is unknown. Without apt or dnf the grammar decides
// alone. The tests in fixtures/real compare the parsers with the real programs.
//
// Each check has a file judge_*.go. The files remedy*.go choose the remedies, whose actions are mostly in edit.go and
// install_key.go. Start reading at judge.go.
package repository

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/checks/shell"
	"carbonio-check/platform"
)

// Module holds the checks whose IDs begin with "repository.".
var Module = &checks.Module{
	Name:   "repository",
	Checks: catalogue,
	Judge:  judge,
	Local:  true,
}

var catalogue = append(slices.Clip(configurationChecks), downloadCheck)

// configurationChecks are the checks that are judged from the source files alone.
var configurationChecks = []*checks.Check{
	sourceFileCheck, syntaxCheck, osSuiteCheck, channelCheck, signingKeyCheck, pgdgCheck, mixedChannelsCheck,
}

var sourcesProbe = &checks.LocalProbe[sourcesData]{
	Kind:    "sources",
	Grace:   packages.DownloadCleanupTime,
	Targets: sourcesTargets,
	Observe: observeSources,
}

var sourcesProbes = []checks.AnyProbe{sourcesProbe}

// sourcesTargets returns what the probe examines. That is always one item, this node's package manager configuration.
func sourcesTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	return []checks.Target[checks.NoParams]{{Name: "package sources", Node: scope.Self().Node}}, nil
}

var sourceFileCheck = &checks.Check{
	ID:    "repository.file",
	Title: "Carbonio's repository is configured, and root can read it",
	Why: "The playbook becomes root and looks for carbonio packages. If it finds none (no file, or one that is unreadable or empty) " +
		"it silently writes a file for the RELEASE channel: a platform meant for another channel, or for a mirror, ends up mixed.",
	Manual: "# On Ubuntu:\ncat /etc/apt/sources.list.d/zextras.list\napt list 'carbonio*'\n" +
		"# On RHEL:\ncat /etc/yum.repos.d/zextras.repo\ndnf list available 'carbonio*'",
	Remedy: checks.Fixf("Configure the repository as the manual says under Preliminaries, Repositories."),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA, repositoriesManualSection,
		platform.SourceInstallPlaybook.WithDetail("set-zextras-repos"),
	},
	Probes: sourcesProbes,
}

var syntaxCheck = &checks.Check{
	ID:    "repository.syntax",
	Title: "apt or dnf understands Carbonio's entry, no other file stops it, and the entry is enabled",
	Why: "A single malformed line in any list, in apt.conf or in a pin stops apt altogether, dnf leaves out a " +
		"malformed file, and both ignore a disabled entry: Carbonio is not found.",
	Manual: "# On Ubuntu:\napt-get update --print-uris\napt-cache policy\n# On RHEL:\ndnf repolist -v zextras",
	Remedy: checks.Fixf("Write the entry in %s as the manual says under Preliminaries, Repositories.",
		shell.PerOS(shell.Sentencef("zextras.list"), shell.Sentencef("zextras.repo"))),
	Sources: []platform.Source{repositoriesManualSection, platform.SourceManPages.WithDetail("sources.list(5), dnf.conf(5)")},
	Needs:   []*checks.Check{sourceFileCheck},
	Probes:  sourcesProbes,
}

var osSuiteCheck = &checks.Check{
	ID:    "repository.suite",
	Title: "The repository is the one for this release of the operating system",
	Why: "Packages built for another release do not install, or install and fail later because libraries are " +
		"missing.",
	Manual: ". /etc/os-release; echo $VERSION_CODENAME $VERSION_ID\n" +
		"grep -rE 'zextras' /etc/apt/sources.list.d /etc/yum.repos.d 2>/dev/null",
	Remedy: checks.Fixf("Put %s in the repository's entry.",
		shell.PerOS(shell.Sentencef("the codename of this system"), shell.Sentencef("rhel8 or rhel9, like this system,"))),
	Sources: []platform.Source{repositoriesManualSection, platform.SourceManualRequirements},
	Probes:  sourcesProbes,
	Lines:   true,
}

var channelCheck = &checks.Check{
	ID:    "repository.channel",
	Title: "The repository is the RELEASE channel",
	Why: "RC is updated continuously, untested and uncertified: the manual says that it is not suitable for " +
		"production.",
	Manual:  "grep -rhoE 'repo\\.zextras\\.io/[a-z]+' /etc/apt/sources.list.d /etc/yum.repos.d 2>/dev/null | sort -u",
	Remedy:  checks.Fixf("For production, use the channel release in the repository's URL on every node."),
	Sources: []platform.Source{repositoriesManualSection.WithDetail("the channels"), platform.SourceManualScenarioHA},
	Probes:  sourcesProbes,
	Lines:   true,
}

var signingKeyCheck = &checks.Check{
	ID:    "repository.key",
	Title: "The key that signs the repository exists, and apt can read it",
	Why: "apt reads keys as its own user, _apt. If the key is readable only by root, empty or in the wrong " +
		"format, apt ignores the repository.",
	Manual: "ls -lL /usr/share/keyrings/zextras.gpg\ngpg --show-keys /usr/share/keyrings/zextras.gpg",
	Remedy: checks.Fixf("Install the key as the manual says under Preliminaries, Repositories, and compare its fingerprint with %s.",
		zextrasFingerprint),
	Sources: []platform.Source{repositoriesManualSection, platform.SourceManPages.WithDetail("apt-key(8)")},
	Probes:  sourcesProbes,
	Lines:   true,
}

var pgdgCheck = &checks.Check{
	ID:    "repository.pgdg",
	Title: "PostgreSQL's own repository is configured",
	Why: "Carbonio needs PostgreSQL 16, and the distributions ship another version. The playbook configures the " +
		"repository itself; a manual installation fails without it.",
	Manual: "# On Ubuntu:\napt-cache policy postgresql-16\n# On RHEL, this must list nothing:\ndnf -q module list --enabled postgresql",
	Remedy: checks.Fixf("%s, as the manual says under Preliminaries.", shell.PerOS(
		shell.Sentencef("Configure apt.postgresql.org"),
		shell.Sentencef("Install pgdg-redhat-repo and disable the module postgresql"))),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("PostgreSQL"),
		platform.SourceInstallPlaybook.WithDetail("set-repos"),
	},
	Components: []platform.Component{platform.ComponentDatabase, platform.ComponentDBConnector, platform.ComponentChats},
	Probes:     sourcesProbes,
}

var mixedChannelsCheck = &checks.Check{
	ID:    "repository.mixed",
	Title: "The whole platform takes Carbonio from one channel",
	Why: "With two channels, the newer version of each package wins: the node, or the platform, becomes a " +
		"mixture that nobody has tested. From 26.9 on the playbooks that install and upgrade also stop unless " +
		"all nodes have one and the same URL; they count only those with zextras in them.",
	Manual: "ansible all -i carbonio-inventory -m shell -a 'grep -rh zextras /etc/apt/sources.list.d /etc/yum.repos.d'",
	Remedy: checks.Fixf("Keep one entry for Carbonio on each node, with the same URL on all of them."),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA,
		platform.SourceInstallPlaybookGates,
		platform.SourceUpgradePlaybookGates,
		platform.SourcePolicy,
	},
	Probes: sourcesProbes,
}

var repositoriesManualSection = platform.SourceManualPreliminaries.WithDetail("Repositories")

// These are the URLs, paths and entries that the Carbonio manual uses to configure the repositories.
const (
	zextrasDNFKeyURL = "https://repo.zextras.io/repomd.xml.key"
	pgdgListPath     = aptSourcesDir + "/pgdg.list"

	// The verbs of these formats stand for the keyring and the codename.
	zextrasAptLineFormat = "deb [arch=amd64 signed-by=%s] https://repo.zextras.io/release/ubuntu %s main"
	pgdgAptLineFormat    = "deb [signed-by=%s] https://apt.postgresql.org/pub/repos/apt %s-pgdg main"
)
