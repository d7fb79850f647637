// Package backup checks that Carbonio's own backup runs, and that it survives the loss of
// the mail's disk.
package backup

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Module is the subject.
var Module = &checks.Module{
	Name:        "backup",
	Checks:      catalogue,
	Settings:    []checks.AnySetting{maxAge},
	Judge:       judge,
	Local:       true,
	RemedyScope: checks.RemedyOnStorage,
}

var maxAge = &checks.Setting[platform.Duration]{
	Key:     "policy.backup_age",
	Default: platform.Duration(36 * time.Hour),
	Doc:     "How old the last SmartScan, and the last dump of the directory, may be. Both are made every night.",
	Sources: []platform.Source{platform.Policy},
	Within:  checks.Between(platform.Duration(time.Hour), platform.Duration(90*24*time.Hour)),
}

var catalogue = []*checks.Check{module, smartScan, filesystem, space, dump, bucket}

var (
	running = &checks.Probe[checks.NoParams, services]{
		Kind:    "services",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: self,
		Observe: observeServices,
		Certain: checks.AlwaysConclusive[services],
	}
	scans = &checks.Probe[checks.NoParams, scan]{
		Kind:    "scan",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: self,
		Observe: observeScan,
		Certain: checks.AlwaysConclusive[scan],
	}
	places = &checks.Probe[checks.NoParams, place]{
		Kind:    "place",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: self,
		Observe: observePlace,
		Certain: checks.AlwaysConclusive[place],
	}
	dumps = &checks.Probe[checks.NoParams, possible]{
		Kind:    "dump",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: self,
		Observe: observeDump,
		Certain: func(p possible) bool { return p.Refused == "" },
	}
	buckets = &checks.Probe[checks.NoParams, []store]{
		Kind:    "buckets",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: self,
		Observe: observeBuckets,
		Certain: checks.AlwaysConclusive[[]store],
	}
)

func self(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	node := scope.Node(scope.Self().Node)
	if scope.Self().Phase != checks.Health || !node.Has(platform.Mailstore) {
		return nil, nil
	}
	return []checks.Target[checks.NoParams]{{Name: node.Name, Node: node.Name}}, nil
}

var (
	phases     = []checks.Phase{checks.Health}
	mailstores = []platform.Component{platform.Mailstore}
)

var module = &checks.Check{
	ID:    "backup.module",
	Title: "The backup module runs, with both of its scanners",
	Why: "Each mailstore backs up its own accounts. Without the Realtime Scanner, what is deleted between two " +
		"nights is lost; without SmartScan too, nothing is backed up.",
	Manual:     "su - zextras -c 'carbonio backup getServices'",
	Remedy:     checks.RunHere("su - zextras -c 'carbonio backup doStartService module'"),
	Sources:    []platform.Source{platform.BackupPages},
	Phases:     phases,
	Components: mailstores,
	Probes:     []checks.AnyProbe{running},
}

var smartScan = &checks.Check{
	ID:    "backup.smartscan",
	Title: "The last SmartScan is recent",
	Why: "SmartScan runs once a day, and one that was missed is not made up for. What the Realtime Scanner does " +
		"not see, such as accounts, domains and the configuration, is only in the last SmartScan.",
	Manual:     "su - zextras -c 'carbonio --json backup getBackupInfo'",
	Remedy:     checks.RunHere("su - zextras -c 'carbonio backup doSmartScan start'"),
	Sources:    []platform.Source{platform.BackupPages, platform.Policy.On("backup_age")},
	Phases:     phases,
	Components: mailstores,
	Probes:     []checks.AnyProbe{scans, places},
	Needs:      []*checks.Check{module},
}

var filesystem = &checks.Check{
	ID:    "backup.filesystem",
	Title: "The backup is on a different file system from the mail",
	Why: "By default the backup is below /opt/zextras, beside the mail: one broken disk or file system loses " +
		"both.",
	Manual: "su - zextras -c 'carbonio config get server $(zmhostname) ZxBackup_DestPath'\n" +
		"df -h /opt/zextras/backup/zextras /opt/zextras/store /opt/zextras/db",
	Remedy:     checks.RunHere("lsblk -f     # mount a disk of its own at /opt/zextras/backup/zextras, with the files that are there now").Repeatable(),
	Sources:    []platform.Source{platform.BackupPages.On("mount a storage device at your target location")},
	Phases:     phases,
	Components: mailstores,
	Probes:     []checks.AnyProbe{places},
}

var space = &checks.Check{
	ID:    "backup.space",
	Title: "The backup's file system is large enough for the mail",
	Why: "The manual asks for at least 80 % of the size of the mail's volumes. A full file system ends the " +
		"backup.",
	Manual:     "df -h /opt/zextras/backup/zextras /opt/zextras/store",
	Remedy:     checks.RunHere("df -h /opt/zextras/backup/zextras /opt/zextras/store     # enlarge the first").Repeatable(),
	Sources:    []platform.Source{platform.BackupPages.On("at least 80% of primary + secondary volume size")},
	Phases:     phases,
	Components: mailstores,
	Probes:     []checks.AnyProbe{places},
}

var dump = &checks.Check{
	ID:    "backup.ldap",
	Title: "The backup has a recent dump of the directory",
	Why: "Accounts, domains and the configuration are in the directory. When its login is wrong, SmartScan " +
		"leaves the dump out without an error.",
	Manual: "su - zextras -c 'carbonio backup check-ldap-dump'\n" +
		"find /opt/zextras/backup/zextras -maxdepth 2 -iname '*ldap*' -mtime -2",
	Remedy:     checks.RunHere("su - zextras -c 'carbonio backup doBackupLDAP start'"),
	Sources:    []platform.Source{platform.BackupPages.On("LDAP backup"), platform.Policy.On("backup_age")},
	Phases:     phases,
	Components: mailstores,
	Probes:     []checks.AnyProbe{dumps, places},
	Needs:      []*checks.Check{module},
}

var bucket = &checks.Check{
	ID:         "backup.bucket",
	Title:      "A backup on object storage does not share its bucket with the mail",
	Why:        "What empties or loses the bucket, loses mail and backup together; Carbonio does not support it either.",
	Manual:     "su - zextras -c 'carbonio core listBuckets all'",
	Remedy:     checks.RunHere("su - zextras -c 'carbonio core listBuckets all'     # create another bucket, and move the backup there: carbonio backup migrateBackupVolume").Repeatable(),
	Sources:    []platform.Source{platform.CoreModule.On("one bucket for either storage or backup")},
	Phases:     phases,
	Components: mailstores,
	Probes:     []checks.AnyProbe{buckets},
}
