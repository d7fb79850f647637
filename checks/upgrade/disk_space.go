package upgrade

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/words/amount"
)

// diskSpaceData describes how much the upgrade writes on a node, and the free space for that.
type diskSpaceData struct {
	// Disks holds the free space of /, /opt/zextras and /var.
	Disks []freeDiskSpace `json:"disks"`
	// Small holds the free space of /boot and /var/log, if they are separate file systems.
	Small []freeDiskSpace `json:"small,omitempty"`
	// Backup holds the free space of /bck, where the playbook saves its backup.
	Backup freeDiskSpace `json:"backup"`
	// BackupBytes is the estimated size of the backup that the playbook saves.
	BackupBytes uint64 `json:"saves"`
	// DumpedAt is the time of the newest LDAP dump on the node. It is zero if there is no dump.
	DumpedAt time.Time `json:"dumped,omitzero"`
	DumpPath string    `json:"dump,omitempty"`
}

// freeDiskSpace is the number of free bytes in the file system that holds a path.
type freeDiskSpace struct {
	Path string `json:"path"`
	Free uint64 `json:"free"`
}

type diskSpaceResult = checks.LocalResult[diskSpaceData]

func observeDiskSpace(ctx context.Context, host checks.Host) (diskSpaceData, error) {
	var data diskSpaceData

	for _, dir := range []string{"/", "/opt/zextras", "/var"} {
		usage, err := host.Machine.Usage(ctx, dir)
		if errors.Is(err, fs.ErrNotExist) && dir != "/" {
			// Skip a missing directory. For example, a node that runs only Kafka has no /opt/zextras.
			continue
		}
		if err != nil {
			return data, err
		}
		data.Disks = append(data.Disks, freeDiskSpace{dir, usage.Free})
	}

	// If /bck does not exist yet, the playbook creates it on the root file system.
	data.Backup = freeDiskSpace{backupDir, data.Disks[0].Free}
	if exists, _ := host.Exists("bck"); exists {
		usage, err := host.Machine.Usage(ctx, backupDir)
		if err != nil {
			return data, err
		}
		data.Backup.Free = usage.Free
	}

	var smallErr, dumpErr, sizeErr error
	data.Small, smallErr = findBootAndLogFilesystems(ctx, host)
	data.DumpPath, data.DumpedAt, dumpErr = findNewestLDAPDump(host)
	data.BackupBytes, sizeErr = estimateBackupSize(host)
	return data, cmp.Or(smallErr, dumpErr, sizeErr)
}

// findBootAndLogFilesystems returns the free space of /boot and /var/log, if they are separate file systems.
// A directory counts as separate if its file system has another total size than that of its parent.
func findBootAndLogFilesystems(ctx context.Context, host checks.Host) ([]freeDiskSpace, error) {
	var separate []freeDiskSpace
	for _, dir := range []string{"/boot", "/var/log"} {
		usage, err := host.Machine.Usage(ctx, dir)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}

		parentUsage, parentErr := host.Machine.Usage(ctx, path.Dir(dir))
		if err = cmp.Or(err, parentErr); err != nil {
			return separate, err
		}
		if usage.Total != parentUsage.Total {
			separate = append(separate, freeDiskSpace{dir, usage.Free})
		}
	}
	return separate, nil
}

const (
	bytesPerGB = 1e9

	// minBootAndLogFreeBytes is enough for a kernel with its initramfs in /boot, or for an upgrade's logs.
	minBootAndLogFreeBytes = 200e6
)

// judgeSpaceForPackages returns a failure for each file system that is too full for the new packages, or one pass.
func judgeSpaceForPackages(scope checks.Scope, result diskSpaceResult) []checks.Finding {
	node := result.Vantage

	data, hasData := result.Data()
	if !hasData {
		return []checks.Finding{diskSpaceCheck.UnknownFromProbe(result, node)}
	}

	minFree := uint64(freeSpaceSetting.Value(scope) * bytesPerGB)
	tooFull := func(disk freeDiskSpace, wantFree uint64) checks.Finding {
		free := formatSizeBelow(amount.Size(disk.Free), amount.Size(wantFree))
		return diskSpaceCheck.Fail(result, disk.Path, "%s has %s free in %s, but the upgrade needs %s",
			node, free, disk.Path, amount.Size(wantFree)).
			Got("%s", free).
			Want("%s", amount.Size(wantFree))
	}

	var findings []checks.Finding
	for _, disk := range data.Disks {
		if disk.Free < minFree {
			findings = append(findings, tooFull(disk, minFree))
		}
	}

	for _, disk := range data.Small {
		if disk.Free >= min(minFree, minBootAndLogFreeBytes) {
			continue
		}

		remedy := checks.Fixf("Find out what is filling /var/log.").InspectHere("du -xah /var/log | sort -h | tail -20")
		if disk.Path == "/boot" {
			remedy = packages.RemoveOldKernelsRemedy(scope.Vantage(node).OS)
		}
		findings = append(findings,
			tooFull(disk, minBootAndLogFreeBytes).WithRemedy(remedy).CausedBy(checks.FreeSpaceRef(disk.Path)))
	}

	if len(findings) == 0 {
		return []checks.Finding{diskSpaceCheck.Pass(result, node,
			"/, /opt/zextras and /var each have at least %s free", amount.Size(minFree))}
	}
	return findings
}

// formatSizeBelow returns a size that is less than the needed one, in words that differ even if both round alike.
func formatSizeBelow(size, needed amount.Size) checks.Amount {
	if size.String() == needed.String() {
		return checks.Amount("just under " + size.String())
	}
	return checks.Amount(size.String())
}
