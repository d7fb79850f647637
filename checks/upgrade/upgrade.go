// Package upgrade checks whether an installed platform is ready to be upgraded to the release in Scope.Upgrade.
//
// Most checks have a probe that runs on every node, and a file with the probe's data and its judge:
//
//   - path.go and steps.go: whether the release can be reached, and which manual steps the releases on the way need.
//     Both use the probe in software.go.
//   - licence.go and stores.go: the licence and the S3 connectors, as the mailstores report them.
//   - packages.go, repositories.go and operations.go: anything that would stop or disturb the package manager.
//   - disk_space.go and backup.go: space for the new packages, and a recent LDAP dump.
//
// The checks upgrade.settled and upgrade.window have no probe. conclude.go derives them from other modules' findings.
package upgrade

import (
	"context"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/packages"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/words/limits"
	"carbonio-check/platform"
)

// Module holds the checks whose IDs begin with "upgrade.".
var Module = &checks.Module{
	Name:  "upgrade",
	Topic: "upgrade readiness",
	Checks: []*checks.Check{
		upgradePathCheck,
		manualStepsCheck,
		licenceCheck,
		storesCheck,
		packagesCheck,
		repositoriesCheck,
		runningOperationsCheck,
		clustersSettledCheck, backupCheck, diskSpaceCheck, maintenanceWindowCheck,
	},
	Settings: []checks.AnySetting{maxLDAPDumpAgeSetting, freeSpaceSetting},
	Judge:    judge,
	Conclude: concludeRestartReadiness,
	Local:    true,
}

// Unexamined lists the risks of an upgrade that no check covers. A report shows them to the user.
var Unexamined = []string{
	"whether backups, snapshots and the LDAP dump are stored elsewhere and can be restored",
	"whether the new packages can be installed together (test with apt-get -s dist-upgrade or dnf upgrade --assumeno)",
	"changes that you made to Carbonio's programs and templates, which the new packages overwrite",
	"clients, scripts and monitoring that depend on features that the new release changes or removes",
}

const (
	// allNodesTargetName is the target of a finding about all nodes together.
	allNodesTargetName = "all nodes"

	// maxListedItems limits the packages, files, repositories or connectors that are named for one node.
	maxListedItems = 50
)

// judge returns the findings of every upgrade check that has a probe. Its second result is always nil, because this
// package reports no state of a clustered service.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	software := slices.Collect(softwareProbe.Results(observations))
	findings := slices.Concat(judgeUpgradePath(scope, software), judgeManualSteps(scope, software))

	for result := range licenceProbe.Results(observations) {
		findings = append(findings, judgeLicence(scope, result))
	}
	for result := range storesProbe.Results(observations) {
		findings = append(findings, judgeStores(scope, result))
	}
	for result := range packagesProbe.Results(observations) {
		findings = append(findings, judgePackages(scope, result)...)
	}
	for result := range repositoriesProbe.Results(observations) {
		findings = append(findings, judgeRepositories(result))
	}
	for result := range runningOperationsProbe.Results(observations) {
		findings = append(findings, judgeRunningOperations(result))
	}

	diskSpace := slices.Collect(diskSpaceProbe.Results(observations))
	for _, result := range diskSpace {
		findings = append(findings, judgeSpaceForPackages(scope, result)...)
		findings = append(findings, judgeBackupSpace(result))
	}
	return append(findings, judgeLDAPDump(scope, diskSpace)...), nil
}

var maxLDAPDumpAgeSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.dump_age",
	Default: platform.Duration(24 * time.Hour),
	Doc:     "Before an upgrade, the result is unknown if the newest LDAP dump is older than this.",
	Unit:    "a duration such as 24h",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(platform.Duration(time.Minute), platform.Duration(365*24*time.Hour)),
}

var freeSpaceSetting = &checks.Setting[float64]{
	Key:     "policy.upgrade_space_gb",
	Default: 5,
	Doc:     "Fail if /, /opt/zextras or /var has less free space than this before an upgrade.",
	Unit:    "GB of 10^9 bytes",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(0.0, 1e6),
}

var (
	softwareProbe          = checks.NewLocalProbe("server", observeSoftware)
	diskSpaceProbe         = checks.NewLocalProbe("room", observeDiskSpace)
	runningOperationsProbe = newCarbonioCommandProbe("operations", observeRunningOperations)
	licenceProbe           = newCarbonioCommandProbe("licence", observeLicence)
	storesProbe            = newCarbonioCommandProbe("stores", observeStores)
)

// packagesProbe has a long timeout, because it may run rpm four times.
var packagesProbe = func() *checks.LocalProbe[packageObstaclesData] {
	probe := checks.NewLocalProbe("packages", observePackages)
	probe.Timeout = 20 * time.Second
	return probe
}()

// repositoriesProbe has a long timeout, because apt may have to read all package lists first.
var repositoriesProbe = func() *checks.LocalProbe[[]packages.Repository] {
	probe := checks.NewLocalProbe("repositories", observeRepositories)
	probe.Timeout = 20 * time.Second
	return probe
}()

// newCarbonioCommandProbe returns a local probe that runs Carbonio's command line, which needs root and is slow.
func newCarbonioCommandProbe[Data any](
	kind string, observe func(context.Context, checks.Host) (Data, error),
) *checks.LocalProbe[Data] {
	probe := checks.NewLocalProbe(kind, observe)
	probe.Root = checks.RootForCarbonioCommands
	probe.Timeout = checks.CarbonioCommandTimeout
	probe.Certain = checks.AlwaysConclusive[Data]
	return probe
}

// upgradePhaseList is the value of Check.Phases for checks that run only when an upgrade is planned.
var upgradePhaseList = []checks.Phase{checks.Upgrade}

var upgradePathCheck = &checks.Check{
	ID:       "upgrade.path",
	Title:    "Every node can be upgraded to the new release on its current operating system",
	Headline: checks.Headline{Problem: "the upgrade path is not supported", Repair: "the upgrade path is supported"},
	Why: "If even one node cannot be upgraded, the platform stops working correctly. The packages of a release exist only for the " +
		"operating systems that it supports. To change the operating system, first upgrade Carbonio, " +
		"and then upgrade the operating system. Finally, upgrade Carbonio's packages again from the repository for the new operating system.",
	Manual: "cat /opt/zextras/.version /etc/os-release     # on every node",
	Remedy: checks.Fixf("Upgrade the operating system first, as described under \"Operating System Upgrade\" in " +
		"Carbonio's documentation."),
	Sources: []platform.Source{
		platform.SourceManualOSUpgrade,
		platform.SourceReleaseNotes.WithDetail("25.6.0 drops Ubuntu 20.04"),
	},
	Phases: upgradePhaseList,
	Probes: []checks.AnyProbe{softwareProbe},
}

var manualStepsCheck = &checks.Check{
	ID:       "upgrade.steps",
	Title:    "The upgrade needs no manual steps",
	Headline: checks.Headline{Problem: "the upgrade needs a manual step", Repair: "the upgrade needs no manual step"},
	Why: "The upgrade playbook only upgrades packages, so a missed manual step can leave features broken. The administrator must make all other " +
		"changes, for example to quotas, Kafka's metadata or the PostgreSQL version. These steps " +
		"are listed in the release notes of each intermediate release.",
	Manual: "cat /opt/zextras/.version     # then read the release notes of all later releases\nls -d " +
		"/var/lib/postgresql/*/main\ngrep -E '^(process.roles|zookeeper.connect)=' /opt/kafka/config/server.properties",
	Remedy: checks.Fixf("Follow the release notes of the new release and of each intermediate release."),
	Sources: []platform.Source{
		platform.SourceReleaseNotes,
		platform.SourceManualUpgrade,
		platform.SourceUpgradePlaybookGates,
	},
	Phases: upgradePhaseList,
	Probes: []checks.AnyProbe{softwareProbe},
}

var licenceCheck = &checks.Check{
	ID:       "upgrade.licence",
	Title:    "The license is active and covers the new release",
	Headline: checks.Headline{Problem: "the license will stop the upgrade", Repair: "the license covers the upgrade"},
	Why: "Without a license for the new release, the upgrade stops at a prompt, and the platform may be " +
		"unsupported afterward. Since 26.9, the upgrade playbook checks the license on each mailstore. If the license is " +
		"missing, has expired or covers only older releases, the playbook continues only after someone types IAMSURE.",
	Manual: "su - zextras -c 'carbonio core getLicenseInfo' | grep -iE 'carbonioVersion|expired'",
	Remedy: checks.Fixf("Before the upgrade, get a license for the new release from Zextras, and activate it in " +
		"the Admin Panel under Subscriptions."),
	Sources: []platform.Source{
		platform.SourceUpgradePlaybookGates.WithDetail("confirm_carbonio_license"),
		platform.SourceManualLicense,
	},
	Phases:     upgradePhaseList,
	Components: []platform.Component{platform.ComponentMailstore},
	Probes:     []checks.AnyProbe{licenceProbe},
}

var storesCheck = &checks.Check{
	ID:       "upgrade.stores",
	Title:    "The new release supports all configured storage types",
	Headline: checks.Headline{Problem: "a storage type is not supported", Repair: "all storage types are supported"},
	Why: "Mail and backups on an unsupported type of storage may be unavailable after the upgrade. Carbonio 26.9 " +
		"supports local storage, Standard S3 and Carbonio S3 for AWS. The upgrade itself migrates connectors for " +
		"Custom S3, Scality, Ceph and MinIO. The release notes do not mention the other types, such as " +
		"Alibaba, Cloudian, EMC and Swift, so these fail.",
	Manual: "su - zextras -c 'carbonio powerstore s3Connector list'     # from 26.9\n" +
		"su - zextras -c 'carbonio core listBuckets all' | grep -E 'bucketName|storeType'     # before 26.9\n" +
		"su - zextras -c 'carbonio powerstore getAllVolumes' | grep -E 'name|storeType'",
	Remedy: checks.Fixf("Before the upgrade, ask Zextras how to migrate this storage to Standard S3. The " +
		"release notes do not describe a procedure."),
	Sources:    []platform.Source{platform.SourceReleaseNotes.WithDetail("26.9: Storage types and S3 connectors")},
	Phases:     upgradePhaseList,
	Components: []platform.Component{platform.ComponentMailstore},
	Probes:     []checks.AnyProbe{storesProbe},
}

var packagesCheck = &checks.Check{
	ID:       "upgrade.packages",
	Title:    "The package manager is ready for the upgrade, and the previous upgrade is complete",
	Headline: checks.Headline{Problem: "packages are not ready to upgrade", Repair: "packages are ready to upgrade"},
	Why: "If a package is held, half-configured or locked, this node stays on the old release while the other nodes are " +
		"upgraded. A pending reboot makes it hard to tell whether a later problem comes from the upgrade or from " +
		"earlier updates.",
	Manual: "# On Ubuntu:\napt-mark showhold\ndpkg --audit\nls /run/reboot-required\n" +
		"# On RHEL:\ngrep -rE '^(exclude|includepkgs)' /etc/dnf/dnf.conf /etc/yum.repos.d\ndnf versionlock list\n" +
		"dnf check --duplicates\ndnf needs-restarting -r\n" +
		"# On both:\nfind /etc/carbonio /etc/zextras /etc/janus /opt/zextras/conf -name '*.dpkg-dist' -o -name '*.rpmnew'",
	Remedy: checks.Fixf("Release any held packages, finish interrupted installations, and merge new configuration files."),
	Sources: []platform.Source{
		platform.SourceManualUpgrade,
		cite.ManPage("dpkg", 1),
		cite.Page(cite.APTManual, "apt-mark.8.en.html", "apt-mark(8)"),
		cite.DNFConf,
	},
	Phases: upgradePhaseList,
	Probes: []checks.AnyProbe{packagesProbe},
	Limits: []string{limits.HeldPackages, limits.DuplicatePackages},
}

var repositoriesCheck = &checks.Check{
	ID:       "upgrade.repositories",
	Title:    "Only the operating system, Carbonio and PostgreSQL repositories are enabled",
	Headline: checks.Headline{Problem: "extra repositories are enabled", Repair: "no extra repository is enabled"},
	Why: "The upgrade playbook upgrades packages from every enabled repository, so unrelated software would change " +
		"at the same time.",
	Manual:  "# On Ubuntu:\napt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' | sort -u\n# On RHEL:\ndnf repolist --enabled",
	Remedy:  checks.Fixf("Disable the repositories that should not be part of the upgrade, and enable them again afterward."),
	Sources: []platform.Source{platform.SourceManualUpgrade},
	Phases:  upgradePhaseList,
	Probes:  []checks.AnyProbe{repositoriesProbe},
}

var runningOperationsCheck = &checks.Check{
	ID:       "upgrade.operations",
	Title:    "No Carbonio operations are running",
	Headline: checks.Headline{Problem: "Carbonio operations are still running", Repair: "no operation blocks the upgrade"},
	Why:      "The upgrade restarts every mailstore, which interrupts any running backup, restore, mailbox move or volume move.",
	Manual:   "su - zextras -c 'carbonio core getAllOperations'",
	Remedy: checks.Fixf("Wait until the following command lists no operations.").
		InspectHere("%s", fix.AsZextras("carbonio core getAllOperations")),
	Sources:    []platform.Source{platform.SourceManualCoreModule},
	Phases:     upgradePhaseList,
	Components: []platform.Component{platform.ComponentMailstore},
	Probes:     []checks.AnyProbe{runningOperationsProbe},
}

var clustersSettledCheck = &checks.Check{
	ID:       "upgrade.settled",
	Title:    "The clusters are stable, and each node can be restarted without an unexpected outage",
	Headline: checks.Headline{Problem: "clusters are not ready to upgrade", Repair: "clusters are ready to upgrade"},
	Why: "If a cluster member is down or not ready, restarting another one during the upgrade causes an outage. " +
		"The upgrade restarts the nodes one at a time. A member is also considered not ready if its replica is still catching up " +
		"or if it has a pending setup.",
	Manual: "carbonio-check all",
	Remedy: checks.Fixf("Postpone the upgrade until the following command reports no warning about a cluster.").
		Inspect("carbonio-check all"),
	Sources: []platform.Source{
		platform.SourceUpgradePlaybook.WithDetail("the order of its plays"),
		platform.SourcePolicy,
	},
	Phases: upgradePhaseList,
}

var backupCheck = &checks.Check{
	ID:       "upgrade.backup",
	Title:    "A recent LDAP dump exists, and /bck has enough space for the upgrade backup",
	Headline: checks.Headline{Problem: "the pre-upgrade backup is not ready", Repair: "the pre-upgrade backup is ready"},
	Why: "Without an LDAP dump, you cannot roll back the LDAP upgrade. The upgrade playbook writes a dump and a copy of the " +
		"configuration to /bck on each node. If that file system fills up, the upgrade stops and the node may stop working. " +
		"A missing or old dump is unknown and no failure, because yours may be elsewhere.",
	Manual: "ls -l /bck/*/ldap.bak; df -h /bck /\n" +
		"du -shc /opt/zextras/conf /opt/zextras/common/conf /etc/zextras /etc/carbonio /opt/zextras/data/ldap/mdb",
	Remedy: dumpLDAPRemedy,
	Sources: []platform.Source{
		platform.SourceManualUpgrade.WithDetail("make a backup"),
		platform.SourceUpgradePlaybook.WithDetail("pre-upgrade-cmds.yml"),
		cite.Settings(maxLDAPDumpAgeSetting),
	},
	Phases: upgradePhaseList,
	Probes: []checks.AnyProbe{diskSpaceProbe},
}

var diskSpaceCheck = &checks.Check{
	ID:       "upgrade.space",
	Title:    "The file systems have enough space for the new packages",
	Headline: checks.Headline{Problem: "too little disk space to upgrade", Repair: "enough disk space to upgrade"},
	Why: "If a disk fills up during the upgrade, packages are left half installed. All packages are downloaded " +
		"before the first one is unpacked, and old and new files exist at the same time. If /boot and /var/log " +
		"are separate file systems, each needs 200 MB.",
	Manual: "df -h / /opt/zextras /var /boot /var/log",
	Remedy: checks.Fixf("Delete the cached packages, unless you downloaded them in advance for the upgrade. Then "+
		"check how much space the journal uses.").
		RunHere("%s\njournalctl --disk-usage", shell.PerOS(shell.Commandf("apt-get clean"), shell.Commandf("dnf clean packages"))),
	Sources: []platform.Source{cite.Settings(freeSpaceSetting)},
	Phases:  upgradePhaseList,
	Probes:  []checks.AnyProbe{diskSpaceProbe},
}

var maintenanceWindowCheck = &checks.Check{
	ID:       checks.UpgradeWindowID,
	Title:    "The restart order of the nodes and the impact of each restart are known",
	Headline: checks.Headline{Problem: "the upgrade will interrupt services", Repair: "the upgrade's restart order is known"},
	Why: "Users lose access to a service while its nodes restart during the upgrade. The upgrade playbook restarts " +
		"some nodes one at a time, but it restarts other nodes all at once, even if they are redundant.",
	Manual:  "ansible-playbook -i carbonio-inventory zxbot.carbonio_upgrade.carbonio_upgrade --list-hosts",
	Remedy:  checks.Fixf("Find out which services become unavailable when each node restarts.").Inspect("carbonio-check resilience"),
	Sources: []platform.Source{platform.SourceUpgradePlaybook.WithDetail("playbooks/carbonio_upgrade.yml")},
	Phases:  upgradePhaseList,
	Plan:    true,
}

// dumpLDAPRemedy dumps LDAP in the way that the Carbonio manual describes.
var dumpLDAPRemedy = checks.Fixf("Create a dump of the LDAP data and the LDAP configuration.").
	Run("%s &&\n%s", fix.AsZextras("/opt/zextras/libexec/zmslapcat /tmp"), fix.AsZextras("/opt/zextras/libexec/zmslapcat -c /tmp")).
	Then(checks.Fixf("Then copy /tmp/ldap.bak, /tmp/ldap-config.bak and /opt/zextras/conf/localconfig.xml to " +
		"another machine. They contain passwords, so do not let anyone else read them."))
