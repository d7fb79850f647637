package backup

import (
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/amount"
)

// These are the names of the backup's services in the output of "carbonio backup getServices".
const (
	backupModuleServiceName    = "module"
	smartScanServiceName       = "smartscan-cron"
	realtimeScannerServiceName = "backup-realtime"
)

// minBackupToMailSizeRatio is the smallest size of the backup file system that the Carbonio manual allows, as a
// fraction of the space that the mail uses.
const minBackupToMailSizeRatio = 0.8

type destinationResult = checks.LocalResult[destinationData]

// judge returns the findings of all backup checks. It skips every check on a node whose edition or licence has no backup.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding

	skipReasons := map[string]string{}
	for result := range servicesProbe.Results(observations) {
		data, _ := result.Data()
		switch {
		case data.Community:
			skipReasons[result.Vantage] = "backups require carbonio-advanced, which is not installed"
		case data.Unlicensed:
			skipReasons[result.Vantage] = "the license does not include backups"
		}
		findings = append(findings, judgeServices(result))
	}

	destinations := map[string]destinationResult{}
	for result := range destinationProbe.Results(observations) {
		destinations[result.Vantage] = result
		findings = append(findings, judgeSeparateFilesystem(result), judgeSpace(result))
	}

	for result := range smartScanProbe.Results(observations) {
		findings = append(findings, judgeSmartScan(scope, result, destinations[result.Vantage]))
	}
	for result := range ldapDumpProbe.Results(observations) {
		findings = append(findings, judgeLDAPDump(scope, result, destinations[result.Vantage]))
	}
	for result := range bucketsProbe.Results(observations) {
		findings = append(findings, judgeBuckets(result))
	}

	for i, finding := range findings {
		if reason := skipReasons[finding.Vantage]; reason != "" {
			findings[i] = finding.Check.Skip(checks.Unobserved(finding.Vantage), finding.Target, "%s", reason)
		}
	}
	return carbonio.AddCommandCauses(findings), nil
}

// judgeServices returns a finding on whether the backup module and its two scanners, the real-time scanner and
// SmartScan, are running.
func judgeServices(result checks.LocalResult[servicesData]) checks.Finding {
	node := result.Target.Name
	data, ok := result.Data()
	if !ok {
		return moduleRunningCheck.UnknownFromProbe(result, node)
	}

	var finding checks.Finding
	var stopped string
	switch {
	case data.isStopped(backupModuleServiceName):
		stopped = backupModuleServiceName
		finding = moduleRunningCheck.Fail(result, node, "the backup module is not running on %s", node).CausedBy(checks.LicenceRef())
		finding = headline.Mark(finding, "the backup is not running", "the backup runs again")
	case data.isStopped(smartScanServiceName) && data.isStopped(realtimeScannerServiceName):
		stopped = smartScanServiceName
		finding = moduleRunningCheck.Fail(result, node,
			"neither SmartScan nor the Realtime Scanner is running on %s, so nothing is backed up", node)
		finding = headline.Mark(finding, "nothing is being backed up", "the backup runs again")
	case data.isStopped(smartScanServiceName):
		stopped = smartScanServiceName
		finding = moduleRunningCheck.Warn(result, node, "SmartScan is not scheduled on %s", node)
	case data.isStopped(realtimeScannerServiceName):
		stopped = realtimeScannerServiceName
		finding = moduleRunningCheck.Warn(result, node, "the Realtime Scanner is not running on %s", node)
	case data.Services[backupModuleServiceName].Running == nil:
		return moduleRunningCheck.Unknown(result, node,
			"the output of carbonio backup getServices does not show whether the module is running")
	default:
		return moduleRunningCheck.Pass(result, node, "the backup module is running on %s", node)
	}

	if startError := data.Services[stopped].StartError; startError != "" {
		finding = finding.Got("%s", startError)
	}
	return finding.WithRemedy(checks.Fixf("Start the backup module's service named \"%s\".", stopped).
		RunOn(node, "%s", fix.AsZextras("carbonio backup doStartService %s", stopped)))
}

// isStopped reports whether Carbonio explicitly lists the service as not running.
func (d servicesData) isStopped(service string) bool {
	running := d.Services[service].Running
	return running != nil && !*running
}

// judgeSmartScan returns a finding on how long ago the backup's periodic scan, SmartScan, last ran. If Carbonio does
// not report that time, the function uses the time of the newest configuration archive, because every SmartScan writes
// such an archive.
func judgeSmartScan(
	scope checks.Scope, result checks.LocalResult[smartScanData], destination destinationResult,
) checks.Finding {
	node := result.Target.Name
	data, ok := result.Data()
	files, _ := destination.Data()

	switch {
	case !data.LastRun.IsZero():
		return judgeBackupAge(scope, smartScanCheck, result.Origin, node, "SmartScan", data.LastRun)
	case !files.NewestArchive.IsZero():
		return judgeBackupAge(scope, smartScanCheck, destination.Origin, node, "SmartScan archive", files.NewestArchive)
	case !ok:
		return smartScanCheck.UnknownFromProbe(result, node)
	}
	return smartScanCheck.Unknown(result, node,
		"the time of the last SmartScan was not found in the output of carbonio backup getBackupInfo or in the backup files")
}

// judgeBackupAge returns a failure if a part of the backup, such as the LDAP dump, was older than the setting
// policy.backup_age at the time of the probe. Otherwise it returns a pass.
func judgeBackupAge(
	scope checks.Scope, check *checks.Check, origin checks.Origin, node, part string, created time.Time,
) checks.Finding {
	// Accept a partial probe result, because a file's age is known even if the probe's later call of df failed.
	provenance := origin.Proof().AcceptPartial()
	date := checks.Amount(created.Format("2006-01-02 15:04"))

	item := "the last " + part + " on " + node
	age := origin.At.Sub(created)

	finding := check.Pass(provenance, node, "%s is dated %s UTC", item, date)
	if maxAge := time.Duration(maxBackupAgeSetting.Value(scope)); age > maxAge {
		finding = check.Fail(provenance, node, "%s is %s old, which exceeds the limit of %s", item,
			amount.AgeAbove(age, maxAge), amount.Period(maxAge)).
			Got("%s UTC", date).
			Want("at most %s old", amount.Period(maxAge))
	}
	return summary.With(finding, backupAge{part: part, age: amount.Age(age)})
}

// judgeSeparateFilesystem returns a warning if the backup shares a file system with the mail store or its database.
func judgeSeparateFilesystem(result destinationResult) checks.Finding {
	node := result.Target.Name
	data, _ := result.Data()
	if data.Backup == (filesystemUsage{}) || len(data.Mail) == 0 {
		return separateFilesystemCheck.UnknownFromProbe(result, node)
	}

	shared := slices.IndexFunc(data.Mail, func(v filesystemUsage) bool { return v.Source == data.Backup.Source })
	if shared < 0 {
		return separateFilesystemCheck.Pass(result, node, "the backup on %s is on a separate file system", node).
			WithEvidence("path", "%s", data.Path)
	}

	remedy := checks.Fixf("Copy the files in %s to a separate disk, and mount that disk at the same path. This command lists "+
		"the disks.", data.Path).
		InspectOn(node, "lsblk -f")
	return separateFilesystemCheck.Warn(result, node, "the backup on %s is on the same file system as the mail", node).
		Got("both %s and %s on %s", data.Path, data.Mail[shared].Path, data.Backup.Source).
		Want("a separate file system").
		WithRemedy(remedy)
}

// judgeSpace returns a warning if the backup file system is too small for the space that the mail store uses.
func judgeSpace(result destinationResult) checks.Finding {
	node := result.Target.Name
	data, _ := result.Data()
	if data.Backup == (filesystemUsage{}) {
		return spaceCheck.UnknownFromProbe(result, node)
	}

	i := slices.IndexFunc(data.Mail, func(v filesystemUsage) bool { return v.Path == mailDir })
	if i < 0 {
		return spaceCheck.Unknown(result, node, "the output of df does not include %s on %s", mailDir, node)
	}
	store := data.Mail[i]
	if store.Source == data.Backup.Source {
		return spaceCheck.Skip(result, node, "the backup shares a file system with the mail, so the check storage.space "+
			"covers its free space")
	}

	backupSize := amount.Size(data.Backup.Size)
	mailSize := amount.Size(store.Size - min(store.Free, store.Size))
	sizes := checks.Textf("%s for %s of mail", backupSize, mailSize)
	if neededSize := minBackupToMailSizeRatio * mailSize; backupSize < neededSize {
		remedy := checks.Fixf("Enlarge the file system that holds %s. This command shows its size and the space that the mail uses.", data.Path).
			InspectOn(node, "df -h %s %s", data.Path, mailDir)
		return spaceCheck.Warn(result, node, "the backup file system on %s is only %s, but %s of mail requires %s", node,
			backupSize, mailSize, neededSize).
			Got("%s", sizes).
			Want("at least 80%% of the mail size").
			WithRemedy(remedy)
	}
	return spaceCheck.Pass(result, node, "the backup file system on %s is large enough (%s)", node, sizes)
}

// judgeLDAPDump returns a finding on whether Carbonio can dump LDAP, and on the age of the newest dump.
func judgeLDAPDump(
	scope checks.Scope, result checks.LocalResult[ldapDumpData], destination destinationResult,
) checks.Finding {
	node := result.Target.Name
	data, ok := result.Data()
	files, _ := destination.Data()

	switch {
	case data.Refusal != "":
		remedy := checks.Fixf("On each mailstore, set ldap_root_password to the LDAP master's password. This "+
			"command shows which server is the master.").
			InspectOn(node, "%s", fix.AsZextras("zmlocalconfig ldap_master_url"))
		finding := ldapDumpCheck.Warn(result, node, "Carbonio cannot create the LDAP dump for the backup on %s", node).
			Got("%s", data.Refusal).
			WithRemedy(remedy)
		return headline.Mark(finding, "the LDAP backup fails", "LDAP is backed up again")
	case !files.NewestDump.IsZero():
		return judgeBackupAge(scope, ldapDumpCheck, destination.Origin, node, "LDAP dump", files.NewestDump)
	case !ok:
		return ldapDumpCheck.UnknownFromProbe(result, node)
	}
	return ldapDumpCheck.Unknown(result, node, "no LDAP dump was found in the backup on %s", node).
		WithEvidence("check-ldap-dump", "%s", data.Output)
}

// judgeBuckets returns a failure if a bucket holds both mail and the backup.
func judgeBuckets(result checks.LocalResult[[]bucketUsage]) checks.Finding {
	node := result.Target.Name
	buckets, ok := result.Data()
	if !ok {
		return separateBucketCheck.UnknownFromProbe(result, node)
	}

	var backupBuckets []string
	for _, bucket := range buckets {
		if !bucket.Backup {
			continue
		}

		// Carbonio may list the same bucket twice, once for each use.
		holdsMail := slices.ContainsFunc(buckets, func(other bucketUsage) bool {
			return other.Mail && other.Name == bucket.Name && other.URL == bucket.URL
		})
		if holdsMail {
			return separateBucketCheck.Fail(result, node, "the mail and the backup are stored in the same bucket").Got("the bucket %s", bucket.Name)
		}
		backupBuckets = append(backupBuckets, bucket.Name)
	}

	if len(backupBuckets) == 0 {
		return separateBucketCheck.Skip(result, node, "the backup does not use object storage")
	}
	return separateBucketCheck.Pass(result, node,
		"the backup uses a separate bucket (%s)", strings.Join(backupBuckets, ", "))
}
