// Package backup checks that Carbonio's built-in backup runs, and that it would survive the loss of the mail disk.
//
// Each mailstore probes itself. The probes in observe.go run the carbonio command and df, and list the backup
// directory. The judges in judge.go compare the age of the last SmartScan and LDAP dump with a limit, and the
// backup's file system or bucket with that of the mail. The Community Edition has no backup, so all checks are
// skipped there. This file declares the checks, probes and settings.
package backup

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/cite"
	"carbonio-check/platform"
)

// Module holds the backup checks, their settings and their judge.
var Module = &checks.Module{
	Name:        "backup",
	Topic:       "the backup",
	Checks:      allChecks,
	Settings:    []checks.AnySetting{maxBackupAgeSetting},
	Judge:       judge,
	Summarize:   summary.Func(summarize),
	Local:       true,
	RemedyScope: checks.RemedyOnStorage,
}

var maxBackupAgeSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.backup_age",
	Default: platform.Duration(36 * time.Hour),
	Doc:     "Fail if the last SmartScan or the last LDAP dump is older than this. Both normally run every night.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(platform.Duration(time.Hour), platform.Duration(90*24*time.Hour)),
}

var allChecks = []*checks.Check{
	moduleRunningCheck,
	smartScanCheck,
	separateFilesystemCheck,
	spaceCheck,
	ldapDumpCheck,
	separateBucketCheck,
}

var (
	servicesProbe = &checks.LocalProbe[servicesData]{
		Kind:    "services",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: mailstoreTargets,
		Observe: observeServices,
		Certain: checks.AlwaysConclusive[servicesData],
	}
	smartScanProbe = &checks.LocalProbe[smartScanData]{
		Kind:    "scan",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: mailstoreTargets,
		Observe: observeSmartScan,
		Certain: checks.AlwaysConclusive[smartScanData],
	}
	destinationProbe = &checks.LocalProbe[destinationData]{
		Kind:    "place",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: mailstoreTargets,
		Observe: observeDestination,
		Certain: checks.AlwaysConclusive[destinationData],
	}
	ldapDumpProbe = &checks.LocalProbe[ldapDumpData]{
		Kind:    "dump",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: mailstoreTargets,
		Observe: observeLDAPDump,
		Certain: func(data ldapDumpData) bool { return data.Refusal == "" },
	}
	bucketsProbe = &checks.LocalProbe[[]bucketUsage]{
		Kind:    "buckets",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: mailstoreTargets,
		Observe: observeBucketUsage,
		Certain: checks.AlwaysConclusive[[]bucketUsage],
	}
)

// mailstoreTargets returns the local node if it is an installed mailstore, and no target otherwise.
func mailstoreTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	node := scope.Node(scope.Self().Node)
	if scope.Self().Phase != checks.Health || !node.Has(platform.ComponentMailstore) {
		return nil, nil
	}
	return []checks.Target[checks.NoParams]{{Name: node.Name, Node: node.Name}}, nil
}

var (
	healthPhaseList        = []checks.Phase{checks.Health}
	mailstoreComponentList = []platform.Component{platform.ComponentMailstore}
)

var moduleRunningCheck = &checks.Check{
	ID:       checks.BackupModuleID,
	Title:    "The backup module and both of its scanners are running",
	Headline: checks.Headline{Problem: "a backup scanner is off", Repair: "the backup scanners run again"},
	Why: "Mail that is not backed up cannot be restored. Each mailstore backs up its own accounts. Without the " +
		"Realtime Scanner, mail that arrives and is deleted between two nightly scans is lost. If SmartScan is " +
		"also stopped, nothing is backed up.",
	Manual: "su - zextras -c 'carbonio backup getServices'",
	Remedy: checks.Fixf("Start the backup module.").
		RunHere("%s", fix.AsZextras("carbonio backup doStartService module")),
	Sources:    []platform.Source{platform.SourceManualBackup},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{servicesProbe},
}

var smartScanCheck = &checks.Check{
	ID:       "backup.smartscan",
	Title:    "The last SmartScan is recent",
	Headline: checks.Headline{Problem: "the backup scan is overdue", Repair: "the backup scan has run again"},
	Why: "Changes to accounts, domains and the configuration since the last SmartScan cannot be restored. Only SmartScan backs up this data. " +
		"It runs once a day, and a missed run is not repeated.",
	Manual: "su - zextras -c 'carbonio --json backup getBackupInfo'",
	Remedy: checks.Fixf("Start a SmartScan. On a busy server, run it outside peak hours, because it reads every changed mailbox.").
		RunHere("%s", fix.AsZextras("carbonio backup doSmartScan start")),
	Sources:    []platform.Source{platform.SourceManualBackup, cite.Settings(maxBackupAgeSetting)},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{smartScanProbe, destinationProbe},
	Needs:      []*checks.Check{moduleRunningCheck},
}

var separateFilesystemCheck = &checks.Check{
	ID:       "backup.filesystem",
	Title:    "The backup is on a different file system from the mail",
	Headline: checks.Headline{Problem: "backup and mail share a disk", Repair: "the backup now has its own disk"},
	Why: "If the backup and the mail share a file system, one disk failure destroys both. By default, both are " +
		"under /opt/zextras.",
	Manual: "su - zextras -c 'carbonio config get server $(zmhostname) ZxBackup_DestPath'\n" +
		"df -h /opt/zextras/backup/zextras /opt/zextras/store /opt/zextras/db",
	Remedy: checks.Fixf("Move the backup, including its existing files, to a separate disk."),
	Sources: []platform.Source{
		platform.SourceManualBackup.WithDetail("mount a storage device at your target location"),
	},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{destinationProbe},
}

var spaceCheck = &checks.Check{
	ID:       "backup.space",
	Title:    "The backup file system is large enough for the stored mail",
	Headline: checks.Headline{Problem: "the backup disk is too small", Repair: "the backup disk is now big enough"},
	Why: "Backups stop when their file system is full. Carbonio's documentation requires the backup file system to be at least 80% of the size " +
		"of the mail volumes.",
	Manual: "df -h /opt/zextras/backup/zextras /opt/zextras/store",
	Remedy: checks.Fixf("Enlarge the backup file system."),
	Sources: []platform.Source{
		platform.SourceManualBackup.WithDetail("at least 80% of primary + secondary volume size"),
	},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{destinationProbe},
}

var ldapDumpCheck = &checks.Check{
	ID:       "backup.ldap",
	Title:    "The backup contains a recent LDAP dump",
	Headline: checks.Headline{Problem: "the LDAP backup is overdue", Repair: "LDAP is backed up again"},
	Why: "Without an LDAP dump, the accounts, domains and configuration stored in LDAP may be lost. If the LDAP " +
		"password on the mailstore is wrong, SmartScan skips the dump and reports no error.",
	Manual: "su - zextras -c 'carbonio backup check-ldap-dump'\n" +
		"find /opt/zextras/backup/zextras -maxdepth 2 -iname '*ldap*' -mtime -2",
	Remedy: checks.Fixf("Add an LDAP dump to the backup.").
		RunHere("%s", fix.AsZextras("carbonio backup doBackupLDAP start")),
	Sources: []platform.Source{
		platform.SourceManualBackup.WithDetail("LDAP backup"),
		cite.Settings(maxBackupAgeSetting),
	},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{ldapDumpProbe, destinationProbe},
	Needs:      []*checks.Check{moduleRunningCheck},
}

var separateBucketCheck = &checks.Check{
	ID:       "backup.bucket",
	Title:    "Backups and mail use separate object storage buckets",
	Headline: checks.Headline{Problem: "backup and mail share a bucket", Repair: "the backup now has its own bucket"},
	Why: "If mail and backups share a bucket, both are lost when that bucket is emptied or deleted. Carbonio does not " +
		"support using one bucket for both.",
	Manual: "su - zextras -c 'carbonio powerstore s3Connector list'     # from 26.9\n" +
		"su - zextras -c 'carbonio core listBuckets all'            # before 26.9",
	Remedy: checks.Fixf("Create a separate bucket, and move the backup there with the backup module's " +
		"migrateBackupVolume command."),
	Sources:    []platform.Source{platform.SourceManualCoreModule.WithDetail("one bucket for either storage or backup")},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{bucketsProbe},
}
