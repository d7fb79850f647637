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
	"carbonio-check/platform"
)

// Module holds the checks whose IDs begin with "upgrade.".
var Module = &checks.Module{
	Name: "upgrade",
	Checks: []*checks.Check{
		upgradePathCheck,
		manualStepsCheck,
		licenceCheck,
		s3ConnectorsCheck,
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
	"whether backups, snapshots and the directory's dump are kept elsewhere, and can be restored",
	"whether the new packages install together: apt-get -s dist-upgrade, or dnf upgrade --assumeno",
	"programs and templates of Carbonio that you changed: the packages replace them",
	"clients, scripts and monitoring that need what the new release changes or removes",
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
	for result := range s3ConnectorsProbe.Results(observations) {
		findings = append(findings, judgeS3Connectors(scope, result))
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
	Doc:     "How old the newest dump of the directory may be before an upgrade.",
	Unit:    "a duration such as 24h",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(platform.Duration(time.Minute), platform.Duration(365*24*time.Hour)),
}

var freeSpaceSetting = &checks.Setting[float64]{
	Key:     "policy.upgrade_space_gb",
	Default: 5,
	Doc:     "How much space the file systems of /, /opt/zextras and /var must each have free before an upgrade.",
	Unit:    "GB of 10^9 bytes",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(0.0, 1e6),
}

var (
	softwareProbe          = checks.NewLocalProbe("server", observeSoftware)
	diskSpaceProbe         = checks.NewLocalProbe("room", observeDiskSpace)
	runningOperationsProbe = newCarbonioCommandProbe("operations", observeRunningOperations)
	licenceProbe           = newCarbonioCommandProbe("licence", observeLicence)
	s3ConnectorsProbe      = newCarbonioCommandProbe("stores", observeS3Connectors)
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
	ID:    "upgrade.path",
	Title: "Every node can be upgraded to the release, and its operating system supports it",
	Why: "The packages of a release exist only for the systems that it supports, and one node that is left " +
		"behind breaks the platform. Carbonio is upgraded first, then the system, then Carbonio's packages once " +
		"more from the repository of the new system.",
	Manual: "cat /opt/zextras/.version /etc/os-release     # on every node",
	Remedy: checks.Fixf("Upgrade the operating system first, as the manual says under Operating System Upgrade."),
	Sources: []platform.Source{
		platform.SourceManualOSUpgrade,
		platform.SourceReleaseNotes.WithDetail("25.6.0 drops Ubuntu 20.04"),
	},
	Phases: upgradePhaseList,
	Probes: []checks.AnyProbe{softwareProbe},
}

var manualStepsCheck = &checks.Check{
	ID:    "upgrade.steps",
	Title: "The releases on the way require nothing to be done by hand",
	Why: "The playbook upgrades packages. What a release changes besides, such as quotas, Kafka's metadata or " +
		"the version of PostgreSQL, it leaves to the administrator, and the release notes of every release on " +
		"the way name it.",
	Manual: "cat /opt/zextras/.version     # then read the release notes from there on\n" +
		"ls -d /var/lib/postgresql/*/main\n" +
		"grep -E '^(process.roles|zookeeper.connect)=' /opt/kafka/config/server.properties",
	Remedy: checks.Fixf("Follow the release notes of every release on the way."),
	Sources: []platform.Source{
		platform.SourceReleaseNotes,
		platform.SourceManualUpgrade,
		platform.SourceUpgradePlaybookGates,
	},
	Phases: upgradePhaseList,
	Probes: []checks.AnyProbe{softwareProbe},
}

var licenceCheck = &checks.Check{
	ID:    "upgrade.licence",
	Title: "The licence is active, and covers the new release",
	Why: "From 26.9 on the playbook asks each mailstore for the licence. If there is none, if it has expired, " +
		"or if it ends at an older release, the playbook goes on only when somebody types IAMSURE, and the " +
		"platform may be unsupported afterwards.",
	Manual: "su - zextras -c 'carbonio core getLicenseInfo' | grep -iE 'carbonioVersion|expired'",
	Remedy: checks.Fixf("Before the upgrade, get a licence for the new release from Zextras, and activate it in the admin panel under Subscriptions."),
	Sources: []platform.Source{
		platform.SourceUpgradePlaybookGates.WithDetail("confirm_carbonio_license"),
		platform.SourceManualLicense,
	},
	Phases:     upgradePhaseList,
	Components: []platform.Component{platform.ComponentMailstore},
	Probes:     []checks.AnyProbe{licenceProbe},
}

var s3ConnectorsCheck = &checks.Check{
	ID:    "upgrade.stores",
	Title: "No S3 connector is of a type that the new release drops",
	Why: "26.9 knows local storage, Standard S3 and Carbonio S3 for AWS. Its release notes require that " +
		"connectors for Custom S3, Scality, Ceph and MinIO be migrated to Standard S3; mail and backups are " +
		"kept behind them.",
	Manual:     "su - zextras -c 'carbonio core listBuckets all' | grep -E 'bucketName|storeType'",
	Remedy:     checks.Fixf("Before the upgrade, agree with Zextras on how to migrate them to Standard S3. The release notes name no procedure."),
	Sources:    []platform.Source{platform.SourceReleaseNotes.WithDetail("26.9: Storage types and S3 connectors")},
	Phases:     upgradePhaseList,
	Components: []platform.Component{platform.ComponentMailstore},
	Probes:     []checks.AnyProbe{s3ConnectorsProbe},
}

var packagesCheck = &checks.Check{
	ID:    "upgrade.packages",
	Title: "The package manager can upgrade everything, and nothing is left over from the last time",
	Why: "A held package stays behind, a half-configured one or a lock stops the playbook on that node with the " +
		"others upgraded already, and after a reboot that was put off nobody knows which change broke what.",
	Manual: "# On Ubuntu:\napt-mark showhold\ndpkg --audit\nls /run/reboot-required\n" +
		"# On RHEL:\ngrep -rE '^(exclude|includepkgs)' /etc/dnf/dnf.conf /etc/yum.repos.d\ndnf versionlock list\n" +
		"dnf check --duplicates\ndnf needs-restarting -r\n" +
		"# On both:\nfind /etc/carbonio /etc/zextras /etc/janus /opt/zextras/conf -name '*.dpkg-dist' -o -name '*.rpmnew'",
	Remedy:  checks.Fixf("Release held packages, finish interrupted installations, and merge new configuration files."),
	Sources: []platform.Source{platform.SourceManualUpgrade, platform.SourceManPages.WithDetail("dpkg(1), apt-mark(8), dnf.conf(5)")},
	Phases:  upgradePhaseList,
	Probes:  []checks.AnyProbe{packagesProbe},
}

var repositoriesCheck = &checks.Check{
	ID:    "upgrade.repositories",
	Title: "Only the repositories of the system, Carbonio and PostgreSQL are enabled",
	Why: "The playbook upgrades all packages of all enabled repositories, not only Carbonio's: other software " +
		"is upgraded too, untested, in the middle of it.",
	Manual:  "# On Ubuntu:\napt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' | sort -u\n# On RHEL:\ndnf repolist --enabled",
	Remedy:  checks.Fixf("Disable the repositories that the playbook must not upgrade from, and enable them again afterwards."),
	Sources: []platform.Source{platform.SourceManualUpgrade},
	Phases:  upgradePhaseList,
	Probes:  []checks.AnyProbe{repositoriesProbe},
}

var runningOperationsCheck = &checks.Check{
	ID:    "upgrade.operations",
	Title: "No operation of Carbonio is running",
	Why: "The upgrade restarts every mailstore. A move of mailboxes or volumes, a backup or a restore that runs " +
		"then is cut off half way.",
	Manual: "su - zextras -c 'carbonio core getAllOperations'",
	Remedy: checks.Fixf("Wait until this lists no operation.").
		RunHere("%s", fix.AsZextras("carbonio core getAllOperations")).Repeatable(),
	Sources:    []platform.Source{platform.SourceManualCoreModule},
	Phases:     upgradePhaseList,
	Components: []platform.Component{platform.ComponentMailstore},
	Probes:     []checks.AnyProbe{runningOperationsProbe},
}

var clustersSettledCheck = &checks.Check{
	ID:    "upgrade.settled",
	Title: "The clusters have settled, and each node can be restarted without stopping more than usual",
	Why: "The upgrade restarts one node after the other. A replica that still catches up, a setup that waits, " +
		"or a member that is down turns the next restart into an outage.",
	Manual: "carbonio-check kafka zookeeper postgres directory mesh resilience",
	Remedy: checks.Fixf("Postpone the upgrade until none of these checks warns.").
		Run("carbonio-check kafka zookeeper postgres directory mesh resilience"),
	Sources: []platform.Source{
		platform.SourceUpgradePlaybook.WithDetail("the order of its plays"),
		platform.SourcePolicy,
	},
	Phases: upgradePhaseList,
}

var backupCheck = &checks.Check{
	ID:    "upgrade.backup",
	Title: "The directory has been dumped recently, and /bck has room for what the playbook saves",
	Why: "Nothing undoes an upgrade of the directory but its dump. The playbook writes one, and a copy of the " +
		"configuration, to /bck on each node: if the file system fills up, the upgrade ends there, and so does " +
		"the node.",
	Manual: "ls -l /bck/*/ldap.bak; df -h /bck /\n" +
		"du -shc /opt/zextras/conf /opt/zextras/common/conf /etc/zextras /etc/carbonio /opt/zextras/data/ldap/mdb",
	Remedy: dumpLDAPRemedy,
	Sources: []platform.Source{
		platform.SourceManualUpgrade.WithDetail("make a backup"),
		platform.SourceUpgradePlaybook.WithDetail("pre-upgrade-cmds.yml"),
	},
	Phases: upgradePhaseList,
	Probes: []checks.AnyProbe{diskSpaceProbe},
}

var diskSpaceCheck = &checks.Check{
	ID:    "upgrade.space",
	Title: "The file systems have room for the new packages",
	Why: "All packages are downloaded before the first is unpacked, and old and new files exist side by side. A " +
		"disk that fills up meanwhile leaves packages half installed. Where /boot and /var/log are file systems " +
		"of their own, each needs 200 MB.",
	Manual: "df -h / /opt/zextras /var /boot /var/log",
	Remedy: checks.Fixf("If you did not download packages in advance for the upgrade, delete the downloaded ones. "+
		"Then see how much space the journal takes.").
		RunHere("%s\njournalctl --disk-usage", shell.PerOS(shell.Commandf("apt-get clean"), shell.Commandf("dnf clean packages"))),
	Sources: []platform.Source{platform.SourcePolicy.WithDetail("upgrade_space_gb")},
	Phases:  upgradePhaseList,
	Probes:  []checks.AnyProbe{diskSpaceProbe},
}

var maintenanceWindowCheck = &checks.Check{
	ID:    checks.UpgradeWindowID,
	Title: "It is known in which order the nodes restart, and what stops meanwhile",
	Why: "Users notice an upgrade when what they use restarts. The playbook restarts some nodes one after the " +
		"other, and others all at once, however redundant they are.",
	Manual:  "ansible-playbook -i carbonio-inventory zxbot.carbonio_upgrade.carbonio_upgrade --list-hosts",
	Remedy:  checks.Fixf("Find out what stops with each node.").Run("carbonio-check resilience"),
	Sources: []platform.Source{platform.SourceUpgradePlaybook.WithDetail("playbooks/carbonio_upgrade.yml")},
	Phases:  upgradePhaseList,
}

// dumpLDAPRemedy dumps LDAP in the way that the Carbonio manual describes.
var dumpLDAPRemedy = checks.Fixf("Dump LDAP and its configuration.").
	Run("%s\n%s", fix.AsZextras("/opt/zextras/libexec/zmslapcat /tmp"), fix.AsZextras("/opt/zextras/libexec/zmslapcat -c /tmp")).
	Then(checks.Fixf("Then copy /tmp/ldap.bak, /tmp/ldap-config.bak and /opt/zextras/conf/localconfig.xml to another machine. " +
		"They hold passwords, so let nobody else read them."))
