package backup

import (
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
)

func judge(scope checks.Scope, seen checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var out []checks.Finding
	community := map[string]bool{}
	for s := range running.Results(seen) {
		all, _ := s.Data()
		community[s.Vantage] = all.Community
		out = append(out, judgeServices(s, all.Services))
	}
	at := map[string]checks.ProbeResult[checks.NoParams, place]{}
	for s := range places.Results(seen) {
		at[s.Vantage] = s
		out = append(out, judgeFilesystem(s), judgeSpace(s))
	}
	for s := range scans.Results(seen) {
		out = append(out, judgeScan(scope, s, at[s.Vantage]))
	}
	for s := range dumps.Results(seen) {
		out = append(out, judgeDump(scope, s, at[s.Vantage]))
	}
	for s := range buckets.Results(seen) {
		out = append(out, judgeBuckets(s))
	}
	for i, f := range out {
		if community[f.Vantage] {
			out[i] = f.Check.Skip(checks.Unobserved(f.Vantage), f.Target, "carbonio-advanced, which provides the backup, is not installed")
		}
	}
	return out, nil
}

func judgeServices(s checks.ProbeResult[checks.NoParams, services], all map[string]service) checks.Finding {
	node := s.Target.Name
	if _, got := s.Data(); !got {
		return module.UnknownFromProbe(s, node)
	}
	stopped := func(name string) bool { return all[name].Running != nil && !*all[name].Running }
	start := func(f checks.Finding, name string) checks.Finding {
		if why := all[name].Because; why != "" {
			f = f.Got("%s", why)
		}
		return f.WithRemedy(carbonio.CommandRemedy(node, "backup", "doStartService", name), node)
	}
	const smart, realtime = "smartscan-cron", "backup-realtime"
	switch {
	case stopped("module"):
		return start(module.Fail(s, node, "the backup of %s is not running", node), "module")
	case stopped(smart) && stopped(realtime):
		return start(module.Fail(s, node, "neither SmartScan nor the Realtime Scanner runs on %s: nothing is backed up", node), smart)
	case stopped(smart):
		return start(module.Warn(s, node, "SmartScan is not scheduled on %s", node), smart)
	case stopped(realtime):
		return start(module.Warn(s, node, "the Realtime Scanner is not running on %s", node), realtime)
	case all["module"].Running == nil:
		return module.Unknown(s, node, "carbonio backup getServices does not say whether the module runs")
	}
	return module.Pass(s, node, "the backup of %s is running", node)
}

// judgeScan takes Carbonio's word for the last SmartScan, or the archive that each makes.
func judgeScan(scope checks.Scope, s checks.ProbeResult[checks.NoParams, scan], at checks.ProbeResult[checks.NoParams, place]) checks.Finding {
	node := s.Target.Name
	info, _ := s.Data()
	if !info.Last.IsZero() {
		return judgeAge(scope, smartScan, s, node, "the last SmartScan of "+node, s.At, info.Last)
	}
	if p, _ := at.Data(); !p.Archive.IsZero() {
		return judgeAge(scope, smartScan, at, node, "the last archive of a SmartScan on "+node, at.At, p.Archive)
	}
	if _, got := s.Data(); !got {
		return smartScan.UnknownFromProbe(s, node)
	}
	return smartScan.Unknown(s, node, "neither carbonio backup getBackupInfo nor the files of the backup say when SmartScan last ran")
}

func judgeAge(scope checks.Scope, c *checks.Check, b checks.Basis, node, what string, now, last time.Time) checks.Finding {
	date := checks.Amount(last.Format("2006-01-02 15:04"))
	if limit := time.Duration(maxAge.Value(scope)); now.Sub(last) > limit {
		return c.Fail(b.Proof().AcceptPartial(), node, "%s is too old", what).Got("%s UTC", date).Want("within the last %.0f hours", limit.Hours())
	}
	return c.Pass(b.Proof().AcceptPartial(), node, "%s dates from %s UTC", what, date) // df says nothing of it
}

func judgeFilesystem(s checks.ProbeResult[checks.NoParams, place]) checks.Finding {
	node := s.Target.Name
	p, _ := s.Data()
	if p.Backup == (volume{}) || len(p.Mail) == 0 {
		return filesystem.UnknownFromProbe(s, node)
	}
	if i := slices.IndexFunc(p.Mail, func(v volume) bool { return v.Source == p.Backup.Source }); i >= 0 {
		return filesystem.Warn(s, node, "the backup of %s is on the same file system as its mail", node).
			Got("%s and %s on %s", p.Path, p.Mail[i].Path, p.Backup.Source).Want("a file system of its own").
			WithRemedy(checks.RunOn(node, "lsblk -f     # mount a disk of its own at "+p.Path+", with the files that are there now").Repeatable(), p.Path)
	}
	return filesystem.Pass(s, node, "the backup of %s has a file system of its own", node).WithEvidence("path", "%s", p.Path)
}

func judgeSpace(s checks.ProbeResult[checks.NoParams, place]) checks.Finding {
	const share = 0.8
	node := s.Target.Name
	p, _ := s.Data()
	i := slices.IndexFunc(p.Mail, func(v volume) bool { return v.Path == mailDir })
	switch {
	case p.Backup == (volume{}):
		return space.UnknownFromProbe(s, node)
	case i < 0:
		return space.Unknown(s, node, "df shows no %s on %s", mailDir, node)
	case p.Mail[i].Source == p.Backup.Source:
		return space.Skip(s, node, "it shares the file system of the mail, which storage.space judges")
	}
	mail := p.Mail[i].Size - min(p.Mail[i].Free, p.Mail[i].Size)
	seen := checks.Textf("%d GB for %d GB of mail", p.Backup.Size/1e9, mail/1e9)
	if float64(p.Backup.Size) < share*float64(mail) {
		return space.Warn(s, node, "the backup file system of %s is too small", node).Got("%s", seen).Want("at least 80 %%").
			WithRemedy(checks.RunOn(node, "df -h "+p.Path+" "+mailDir+"     # enlarge the first").Repeatable(), p.Path)
	}
	return space.Pass(s, node, "the backup of %s has room: %s", node, seen)
}

func judgeDump(scope checks.Scope, s checks.ProbeResult[checks.NoParams, possible], at checks.ProbeResult[checks.NoParams, place]) checks.Finding {
	node := s.Target.Name
	d, got := s.Data()
	p, _ := at.Data()
	switch {
	case d.Refused != "":
		return dump.Warn(s, node, "Carbonio cannot dump the directory for the backup of %s", node).Got("%s", d.Refused).
			WithRemedy(checks.RunOn(node, "su - zextras -c 'zmlocalconfig ldap_master_url'     # ldap_root_password must be that of this server, on each mailstore").Repeatable())
	case !p.Dump.IsZero():
		return judgeAge(scope, dump, at, node, "the last dump of the directory on "+node, at.At, p.Dump)
	case !got:
		return dump.UnknownFromProbe(s, node)
	}
	return dump.Unknown(s, node, "no dump of the directory was found in the backup of %s", node).WithEvidence("check-ldap-dump", "%s", d.Words)
}

func judgeBuckets(s checks.ProbeResult[checks.NoParams, []store]) checks.Finding {
	node := s.Target.Name
	all, got := s.Data()
	if !got {
		return bucket.UnknownFromProbe(s, node)
	}
	var backups []string
	for _, b := range all {
		if !b.Backup {
			continue
		}
		if slices.ContainsFunc(all, func(m store) bool { return m.Mail && m.Name == b.Name && m.URL == b.URL }) {
			return bucket.Fail(s, node, "mail and backup are in the same bucket").Got("%s", b.Name)
		}
		backups = append(backups, b.Name)
	}
	if len(backups) == 0 {
		return bucket.Skip(s, node, "no backup is on object storage")
	}
	return bucket.Pass(s, node, "the backup has a bucket of its own: %s", strings.Join(backups, ", "))
}
