// Package repository checks where a node takes its packages from: Carbonio's repository and its channel, the key that
// signs it, and PostgreSQL's repository (PGDG).
//
// One probe (observe.go) reads the source files of apt or dnf and removes their secrets (redact.go). It also queries
// the package manager itself (query.go, config.go), without changing anything. Before an installation or upgrade, a second
// probe (download.go) has the package manager download the release file of every repository, and verifies its
// signature (observe_signatures.go).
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
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/cite"
	"carbonio-check/platform"
)

// Module holds the checks whose IDs begin with "repository.".
var Module = &checks.Module{
	Name:      checkid.Repository,
	Topic:     "the repositories",
	Checks:    catalogue,
	Judge:     judge,
	Summarize: summary.Func(summarize),
	Settings:  []checks.AnySetting{channelSetting},
	Local:     true,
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

// Several checks share these limits.
const (
	mirrorFixesLimit = "Fixes never change or disable a mirror's entry, and never replace its key. For servers " +
		"other than repo.zextras.io and postgresql.org, the report gives instructions instead of commands."
	keyFixesLimit = "For apt, the fix downloads a key through apt's proxy, and installs it only if the download " +
		"holds the known key of Zextras or PostgreSQL and no other. If the vendor revokes or replaces that key, you " +
		"must get the new one yourself. If the existing keyring has other keys, the vendor's key goes into a separate " +
		"file."
)

var sourceFileCheck = &checks.Check{
	ID:       "repository.file",
	Title:    "The Carbonio repository is configured and readable",
	Headline: checks.Headline{Problem: "Carbonio's repository is missing", Repair: "Carbonio's repository is back"},
	Why: "Without this repository, the node gets no Carbonio packages, and the Ansible installer uses the RELEASE channel " +
		"without asking. If other nodes use a different channel or a mirror, the platform ends up with mixed versions. An " +
		"unreadable or empty file has the same effect as a missing one.",
	Manual: "# On Ubuntu:\ncat /etc/apt/sources.list.d/zextras.list\napt list 'carbonio*'\n" +
		"# On RHEL:\ncat /etc/yum.repos.d/zextras.repo\ndnf list available 'carbonio*'",
	Remedy: checks.Fixf("Configure the repository as described under Preliminaries > Repositories in Carbonio's documentation."),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA, repositoriesManualSection,
		platform.SourceInstallPlaybook.WithDetail("set-zextras-repos"),
	},
	Probes: sourcesProbes,
	Limits: []string{
		"A mirror without \"carbonio\" in its name is recognized by carbonio-core in its package list. With dnf, that " +
			"works only before the installation, and not for lists that are compressed with zstd. The suite, channel and " +
			"key of such a mirror are not checked.",
		"The fix adds the channel that --channel states. Without that flag, it adds the channel that the other nodes use, " +
			"or RELEASE if none has a repository, and is not automated if they disagree or were not all checked. It is " +
			"never automated if another node uses a mirror.",
		mirrorFixesLimit,
	},
}

var syntaxCheck = &checks.Check{
	ID:       "repository.syntax",
	Title:    "The package manager's configuration is valid, and the Carbonio entry is enabled",
	Headline: checks.Headline{Problem: "a repository entry is invalid", Repair: "repository entries are valid now"},
	Why: "Carbonio cannot be installed or updated if the package manager rejects or ignores its repository. One malformed " +
		"line in any source list, in apt.conf or in a preferences file stops apt completely. dnf skips a malformed " +
		"file. Both apt and dnf ignore a disabled entry.",
	Manual: "# On Ubuntu:\napt-get update --print-uris\napt-cache policy\n# On RHEL:\ndnf repolist -v zextras",
	Remedy: checks.Fixf("Write the entry in %s as described under Preliminaries > Repositories in Carbonio's documentation.",
		shell.PerOS(shell.Sentencef("zextras.list"), shell.Sentencef("zextras.repo"))),
	Sources: []platform.Source{
		repositoriesManualSection,
		cite.Page(cite.APTManual, "sources.list.5.en.html", "sources.list(5)"),
		cite.DNFConf,
	},
	Needs:  []*checks.Check{sourceFileCheck},
	Probes: sourcesProbes,
}

var osSuiteCheck = &checks.Check{
	ID:       "repository.suite",
	Title:    "The repository matches the release of the operating system",
	Headline: checks.Headline{Problem: "the repository is for another OS", Repair: "the repository now fits the OS"},
	Why:      "Packages that were built for a different release either do not install, or fail later because libraries are missing.",
	Manual: ". /etc/os-release; echo $VERSION_CODENAME $VERSION_ID\n" +
		"grep -rE 'zextras' /etc/apt/sources.list.d /etc/yum.repos.d 2>/dev/null",
	Remedy: checks.Fixf("Use %s in the repository entry.",
		shell.PerOS(shell.Sentencef("this system's codename"), shell.Sentencef("this system's release (rhel8 or rhel9)"))),
	Sources: []platform.Source{repositoriesManualSection, platform.SourceManualRequirements},
	Probes:  sourcesProbes,
	Lines:   true,
	Limits: []string{
		"A mirror's suite is reported only if it is the code name of another Ubuntu release.",
		mirrorFixesLimit,
	},
}

var channelCheck = &checks.Check{
	ID:       "repository.channel",
	Title:    "The repository uses the expected channel, which is RELEASE by default",
	Headline: checks.Headline{Problem: "the package channel is wrong", Repair: "the package channel is right now"},
	Why: "With the wrong channel, the node gets other versions of Carbonio than you expect. Packages in the RC channel " +
		"are not tested or certified, so they are not suitable for production. If Ansible finds no repository, it installs " +
		"from RELEASE.",
	Manual:  "grep -rhoE 'repo\\.zextras\\.io/[a-z]+' /etc/apt/sources.list.d /etc/yum.repos.d 2>/dev/null | sort -u",
	Remedy:  checks.Fixf("Use the expected channel in the repository URL on every node. For production, that is RELEASE."),
	Sources: []platform.Source{repositoriesManualSection.WithDetail("the channels"), platform.SourceManualScenarioHA},
	Probes:  sourcesProbes,
	Lines:   true,
	Limits: []string{
		"Without --channel or the setting \"channel\", a channel other than RELEASE is only a warning. A mirror whose URL " +
			"names no channel is not checked.",
		"With --channel rc, the entry must be in zextras.list or zextras.repo, because Carbonio's documentation says that " +
			"Ansible looks there. The installer of 26.3 also accepts any other file that offers Carbonio's packages.",
		"The script and the playbook change the channel only with --channel, and only before the installation.",
	},
}

var signingKeyCheck = &checks.Check{
	ID:       "repository.key",
	Title:    "The repository's signing key exists and is readable",
	Headline: checks.Headline{Problem: "Zextras' signing key is not in use", Repair: "Zextras' signing key is now in use"},
	Why: "Without a usable signing key, the package manager rejects the repository, so Carbonio cannot be installed or " +
		"updated. apt reads keys as the user _apt. It cannot use a key file that is empty, has the wrong format or is " +
		"readable only by root.",
	Manual: "ls -lL /usr/share/keyrings/zextras.gpg\ngpg --show-keys /usr/share/keyrings/zextras.gpg",
	Remedy: checks.Fixf("Install the key as described under Preliminaries > Repositories in Carbonio's documentation, and "+
		"check that its fingerprint is %s.",
		zextrasFingerprint),
	Sources: []platform.Source{repositoriesManualSection, cite.Page(cite.APTManual, "apt-key.8.en.html", "apt-key(8)")},
	Probes:  sourcesProbes,
	Lines:   true,
	Limits: []string{
		keyFixesLimit,
		"Carbonio's documentation gives no fingerprint for RHEL, so the fix has only the key's URL. You must confirm " +
			"the fingerprint that dnf shows.",
		"The playbook installs a key with a script, because no Ansible module can verify one. Ansible's --check " +
			"reports the change, but --diff does not show it.",
		mirrorFixesLimit,
	},
}

var pgdgCheck = &checks.Check{
	ID:       "repository.pgdg",
	Title:    "The PostgreSQL repository is configured",
	Headline: checks.Headline{Problem: "PostgreSQL's repository is unusable", Repair: "PostgreSQL's repository works now"},
	Why: "Carbonio needs PostgreSQL 16 from the PostgreSQL project's repository, so a manual installation fails without " +
		"it. Carbonio's Ansible installer adds the repository automatically.",
	Manual: "# On Ubuntu:\napt-cache policy postgresql-16\n# On RHEL, this must list nothing:\ndnf -q module list --enabled postgresql",
	Remedy: checks.Fixf("%s, as described under Preliminaries in Carbonio's documentation.", shell.PerOS(
		shell.Sentencef("Configure apt.postgresql.org"),
		shell.Sentencef("Install pgdg-redhat-repo and disable the postgresql module"))),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("PostgreSQL"),
		platform.SourceInstallPlaybook.WithDetail("set-repos"),
	},
	Components: []platform.Component{platform.ComponentDatabase, platform.ComponentDBConnector, platform.ComponentChats},
	Probes:     sourcesProbes,
	Limits:     []string{keyFixesLimit, mirrorFixesLimit},
}

var mixedChannelsCheck = &checks.Check{
	ID:       "repository.mixed",
	Title:    "All nodes install Carbonio from the same channel",
	Headline: checks.Headline{Problem: "package repositories are mixed", Repair: "package repositories match now"},
	Why: "Mixing channels installs a combination of package versions that nobody has tested. From release 26.9, the " +
		"installation and upgrade playbooks also require exactly one repository URL, which must be the same on all " +
		"nodes. They count " +
		"only URLs that contain the word \"zextras\".",
	Manual: "ansible all -i carbonio-inventory -m shell -a 'grep -rh zextras /etc/apt/sources.list.d /etc/yum.repos.d'",
	Remedy: checks.Fixf("Keep one Carbonio entry on each node, and use the same URL on all nodes."),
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

	pgdgAptURL = "https://apt.postgresql.org/pub/repos/apt"

	// The verbs of these formats stand for the keyring, the URL and the codename.
	zextrasAptLineFormat = "deb [arch=amd64 signed-by=%s] %s %s main"
	pgdgAptLineFormat    = "deb [signed-by=%s] %s %s-pgdg main"

	// The verb of this format stands for RHEL's major version.
	pgdgRepoPackageFormat = "https://download.postgresql.org/pub/repos/yum/reporpms/EL-%s-x86_64/pgdg-redhat-repo-latest.noarch.rpm"
)
