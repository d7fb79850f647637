package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"path"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/platform"
)

const (
	mailDir            = "/opt/zextras/store"
	mailboxDatabaseDir = "/opt/zextras/db"
)

type targetWithoutParams = checks.Target[checks.NoParams]

// servicesData is the state of the backup module and its scanners.
type servicesData struct {
	// Community is set on the Community Edition, which has no backup.
	Community bool `json:"community,omitempty"`
	// Unlicensed is set if the backup module is stopped and the licence does not include it.
	Unlicensed bool `json:"unlicensed,omitempty"`
	// Services is keyed by service name, such as "module" or "smartscan-cron".
	Services map[string]serviceState `json:"services,omitempty"`
}

// serviceState is one entry in the output of "carbonio backup getServices".
type serviceState struct {
	Running    *bool  `json:"running"`
	StartError string `json:"could_not_start_because,omitempty"`
}

// observeServices returns the state of the backup's services. A missing backup command means the Community Edition.
func observeServices(ctx context.Context, host checks.Host, _ targetWithoutParams) (servicesData, error) {
	var reply struct {
		Services map[string]serviceState `json:"services" carbonio:"required"`
	}
	answer, err := carbonio.QueryJSON(ctx, host, &reply, "backup", "getServices")
	if errors.Is(err, carbonio.ErrCommandMissing) {
		return servicesData{Community: true}, nil
	}
	if err != nil {
		return servicesData{}, err
	}
	if reply.Services[backupModuleServiceName].Running == nil {
		return servicesData{}, answer.Unexpected("did not report whether the module is running")
	}

	data := servicesData{Services: reply.Services}
	if data.isStopped(backupModuleServiceName) {
		// If the licence cannot be read, the module still counts as stopped.
		if licence, err := carbonio.ReadLicenceWithGrants(ctx, host); err == nil {
			grant, _ := licence.FindGrant(carbonio.BackupGrantNames...)
			data.Unlicensed = !grant.Enabled
		}
	}
	return data, nil
}

// smartScanData holds the time of the last SmartScan.
type smartScanData struct {
	// LastRun is the time of the last SmartScan.
	// It is zero if Carbonio reports none.
	LastRun time.Time `json:"last,omitzero"`
}

// observeSmartScan returns the time of the last SmartScan as Carbonio reports it.
func observeSmartScan(ctx context.Context, host checks.Host, _ targetWithoutParams) (smartScanData, error) {
	var reply struct {
		Stat struct {
			Scan struct {
				Last json.Number `json:"lastScan" carbonio:"required"` // Last is a Unix time in milliseconds.
			} `json:"scan"`
		} `json:"backupStat"`
	}
	err := carbonio.RunJSON(ctx, host, &reply, "backup", "getBackupInfo")

	if millis, parseErr := reply.Stat.Scan.Last.Int64(); parseErr == nil && millis > 0 {
		return smartScanData{LastRun: time.UnixMilli(millis).UTC()}, err
	}
	return smartScanData{}, err
}

// destinationData describes the directory that the backup is written to, and the file systems of backup and mail.
type destinationData struct {
	Path   string            `json:"path"`
	Backup filesystemUsage   `json:"backup,omitzero"`
	Mail   []filesystemUsage `json:"mail,omitempty"`
	// NewestArchive is the time of the newest configuration archive that SmartScan wrote.
	NewestArchive time.Time `json:"archive,omitzero"`
	// NewestDump is the time of the newest LDAP dump.
	NewestDump time.Time `json:"dump,omitzero"`
}

// filesystemUsage is one line of df: a directory, the device that holds it, and that device's size in bytes.
type filesystemUsage struct {
	Path   string `json:"path"`
	Source string `json:"source"`
	Size   uint64 `json:"size"`
	Free   uint64 `json:"free"`
}

// observeDestination returns the backup directory, the times of its newest files, and the file systems involved.
func observeDestination(ctx context.Context, host checks.Host, target targetWithoutParams) (destinationData, error) {
	backupDir, err := carbonio.ReadAttribute(ctx, host, "ZxBackup_DestPath", "server", target.Name)
	if err != nil {
		return destinationData{}, err
	}
	if !path.IsAbs(backupDir) {
		return destinationData{}, errors.New("carbonio config get returned no backup path")
	}

	data := destinationData{Path: path.Clean(backupDir)}
	data.NewestArchive, data.NewestDump = findNewestBackupTimes(host, data.Path)

	output, err := host.Run(ctx, "df", "-B1", "--output=file,source,size,avail", data.Path, mailDir, mailboxDatabaseDir)
	for _, volume := range parseDFOutput(output) {
		if volume.Path == data.Path {
			data.Backup = volume
		} else {
			data.Mail = append(data.Mail, volume)
		}
	}

	// Ignore an error from df if the backup and the mail were both measured. df fails if any directory is missing, but
	// still prints a line for each of the others.
	if data.Backup != (filesystemUsage{}) && len(data.Mail) > 0 {
		return data, nil
	}
	return data, err
}

// parseDFOutput returns the volumes in the output of "df --output=file,source,size,avail".
func parseDFOutput(output string) []filesystemUsage {
	var volumes []filesystemUsage
	for line := range strings.Lines(output) {
		fields := strings.Fields(line)
		if len(fields) != 4 {
			continue
		}

		size, sizeErr := strconv.ParseUint(fields[2], 10, 64)
		free, freeErr := strconv.ParseUint(fields[3], 10, 64)
		if sizeErr != nil || freeErr != nil {
			continue
		}

		volumes = append(volumes, filesystemUsage{
			Path:   fields[0],
			Source: platform.RedactMountSource(fields[1]),
			Size:   size,
			Free:   free,
		})
	}
	return volumes
}

// findNewestBackupTimes returns the times of the newest configuration archive and the newest LDAP dump in backupDir.
// The Carbonio manual calls the archives' subdirectory both "server" and "servers", and names no subdirectory for the
// dump.
func findNewestBackupTimes(host checks.Host, backupDir string) (archive, dump time.Time) {
	for _, subdir := range []string{"", "server", "servers"} {
		// An unreadable directory proves nothing, so it is treated as empty.
		entries, _ := fs.ReadDir(host.Files, strings.TrimPrefix(path.Join(backupDir, subdir), "/"))

		for _, entry := range entries {
			info, err := entry.Info()
			if err != nil || !info.Mode().IsRegular() {
				continue
			}

			modified := info.ModTime().UTC()
			isDump := strings.Contains(strings.ToLower(entry.Name()), "ldap")
			switch {
			case isDump && modified.After(dump):
				dump = modified
			case !isDump && subdir != "" && modified.After(archive):
				archive = modified
			}
		}
	}
	return archive, dump
}

// ldapDumpData is the outcome of "carbonio backup check-ldap-dump".
type ldapDumpData struct {
	// Refusal is Carbonio's error message if it cannot dump LDAP.
	Refusal string `json:"refused,omitempty"`
	Output  string `json:"words,omitempty"`
}

// observeLDAPDump returns whether Carbonio can dump LDAP for the backup.
func observeLDAPDump(ctx context.Context, host checks.Host, _ targetWithoutParams) (ldapDumpData, error) {
	var reply json.RawMessage
	err := carbonio.RunJSON(ctx, host, &reply, "backup", "check-ldap-dump")
	if refused, ok := errors.AsType[*carbonio.RefusedError](err); ok {
		return ldapDumpData{Refusal: checks.TruncateErrorDetail(refused.Words)}, nil
	}
	return ldapDumpData{Output: checks.TruncateErrorDetail(string(reply))}, err
}

// bucketUsage records whether an S3 bucket holds mail, the backup, or both.
type bucketUsage struct {
	Name   string `json:"name"`
	URL    string `json:"url,omitempty"`
	Mail   bool   `json:"mail,omitempty"`
	Backup bool   `json:"backup,omitempty"`
}

// observeBucketUsage returns the buckets that are configured in Carbonio, with their uses.
func observeBucketUsage(ctx context.Context, host checks.Host, _ targetWithoutParams) ([]bucketUsage, error) {
	var reply struct {
		Values []struct {
			Name, BucketName, URL string
			Mail                  json.RawMessage `json:"usage in powerstore volumes" carbonio:"required"`
			Backup                json.RawMessage `json:"usage in external backup" carbonio:"required"`
		} `json:"values" carbonio:"required"`
	}
	if err := carbonio.DecodeBuckets(ctx, host, &reply); err != nil {
		return nil, err
	}

	buckets := []bucketUsage{}
	for _, entry := range reply.Values {
		buckets = append(buckets, bucketUsage{
			Name:   cmp.Or(entry.BucketName, entry.Name),
			URL:    entry.URL,
			Mail:   isBucketInUse(entry.Mail),
			Backup: isBucketInUse(entry.Backup),
		})
	}
	return buckets, nil
}

// isBucketInUse reports whether a bucket is in use, according to a field "usage in …" of Carbonio's bucket list. The
// field names the things that use the bucket. If there are none, the field is empty or says "unused".
func isBucketInUse(usage json.RawMessage) bool {
	switch strings.Trim(string(usage), `" `) {
	case "", "unused", "null", "[]", "{}":
		return false
	}
	return true
}
