package upgrade

import (
	"errors"
	"io/fs"
	"path"
	"syscall"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	// backupDir is where the upgrade playbook saves the configuration and the LDAP dump.
	backupDir = "/bck"

	ldapDatabasePath = "opt/zextras/data/ldap/mdb/db/data.mdb"
)

// estimateBackupSize returns the number of bytes that the upgrade playbook saves in /bck. The playbook saves Carbonio's
// configuration and, on an LDAP server, two copies of an LDAP dump. The size of the LDAP database serves as an upper
// limit for the size of one dump.
func estimateBackupSize(host checks.Host) (uint64, error) {
	configDirs := []string{"opt/zextras/conf", "opt/zextras/common/conf", "etc/zextras", "etc/carbonio"}

	var total uint64
	err := walkFiles(host, configDirs, func(_ string, entry fs.DirEntry) {
		// An error means that the file was removed during the walk.
		if info, err := entry.Info(); err == nil {
			total += allocatedBytes(info)
		}
	})
	if err != nil {
		return total, err
	}

	database, err := fs.Stat(host.Files, ldapDatabasePath)
	if errors.Is(err, fs.ErrNotExist) {
		return total, nil
	}
	if err != nil {
		return total, err
	}
	return total + 2*allocatedBytes(database), nil
}

// allocatedBytes returns the disk space that a file occupies.
// The file's length would mislead, because an LMDB file is sparse and as long as the database may ever become.
func allocatedBytes(info fs.FileInfo) uint64 {
	const bytesPerBlock = 512
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return uint64(stat.Blocks) * bytesPerBlock
	}
	return uint64(info.Size())
}

// findNewestLDAPDump returns the newest non-empty dump in the places that the playbook and the Carbonio manual use.
func findNewestLDAPDump(host checks.Host) (dumpPath string, modified time.Time, err error) {
	playbookDumps, err := host.Glob("bck/*/ldap.bak")

	for _, name := range append(playbookDumps, "tmp/ldap.bak") {
		info, statErr := fs.Stat(host.Files, name)
		switch {
		case errors.Is(statErr, fs.ErrPermission):
			err = statErr
		case statErr == nil && info.Size() > 0 && info.ModTime().After(modified):
			dumpPath = path.Join("/", name)
			modified = info.ModTime().UTC()
		}
	}
	return dumpPath, modified, err
}

// judgeBackupSpace returns a failure unless /bck has room for the playbook's backup, with a margin of 10%.
func judgeBackupSpace(result diskSpaceResult) checks.Finding {
	data, hasData := result.Data()
	if !hasData {
		return backupCheck.UnknownFromProbe(result, backupDir)
	}

	backupSize, free := amount.Size(data.BackupBytes), amount.Size(data.Backup.Free)
	neededBytes := data.BackupBytes + data.BackupBytes/10
	if data.Backup.Free >= neededBytes {
		return backupCheck.Pass(result, backupDir, "the upgrade backup needs %s, and %s is free", backupSize, free)
	}

	tooLittle := formatSizeBelow(free, amount.Size(neededBytes))
	finding := backupCheck.Fail(result, backupDir,
		"the upgrade backup on %s needs %s, but /bck has %s free", result.Vantage, amount.Size(neededBytes), tooLittle).
		Got("%s", tooLittle).
		Want("%s", amount.Size(neededBytes)).
		WithRemedy(checks.Fixf("Remove old backups from /bck, or mount a larger file system there. These commands " +
			"show what is using the space.").
			InspectHere("ls -lt /bck\ndu -xh --max-depth=2 / | sort -h | tail"))
	return headline.Mark(finding, "too little disk space for the backup", "enough disk space for the backup")
}

// judgeLDAPDump returns one finding on the age of the newest dump on any LDAP master, or nil if no master ran the
// probe.
func judgeLDAPDump(scope checks.Scope, results []diskSpaceResult) []checks.Finding {
	const target = "directory"

	masters := xslices.Filter(results, func(result diskSpaceResult) bool {
		return scope.Node(result.Vantage).Has(platform.ComponentDirectory)
	})
	if len(masters) == 0 {
		return nil
	}

	var newest diskSpaceData
	newestResult := masters[0]
	for _, result := range masters {
		if data, _ := result.Data(); data.DumpedAt.After(newest.DumpedAt) {
			newest, newestResult = data, result
		}
	}

	basis := checks.Combine(masters...).PlatformWide()
	remedy := dumpLDAPRemedy.OnNode(masters[0].Vantage).
		Then(checks.Fixf("If you keep a recent dump elsewhere, waive upgrade.backup with the target %s.", target))
	maxAge := time.Duration(maxLDAPDumpAgeSetting.Value(scope))
	age := newestResult.At.Sub(newest.DumpedAt).Round(time.Hour)

	var finding checks.Finding
	switch {
	case !newest.DumpedAt.IsZero() && age <= maxAge:
		// One recent dump is enough, even if another master could not be examined.
		finding = backupCheck.Pass(basis.AcceptPartial(), target,
			"the LDAP dump %s on %s was made in the last %s", newest.DumpPath, newestResult.Vantage, amount.Period(maxAge))

	case !basis.IsComplete():
		finding = backupCheck.UnknownFromProbe(basis, target)

	case newest.DumpedAt.IsZero():
		finding = backupCheck.Unknown(basis, target, "no LDAP dump was found in /bck or /tmp on the LDAP masters").
			WithRemedy(remedy).
			WithSources(backupCheck.Sources...)
		finding = headline.Mark(finding, "there is no LDAP dump", "there is a recent LDAP dump")

	default:
		finding = backupCheck.Unknown(basis, target,
			"the newest LDAP dump (%s on %s) is %s old, but the limit is %s", newest.DumpPath, newestResult.Vantage,
			amount.AgeAbove(age, maxAge), amount.Period(maxAge)).
			Got("a dump from %s", checks.Amount(newest.DumpedAt.Format(time.DateTime+" UTC"))).
			WithRemedy(remedy).
			WithSources(backupCheck.Sources...)
		finding = headline.Mark(finding, "the LDAP dump is too old", "there is a recent LDAP dump")
	}
	return []checks.Finding{finding}
}
