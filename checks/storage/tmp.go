package storage

import (
	"context"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/read/symlinks"
)

// tmpMountData describes the mount that holds /tmp. Only its current state matters, because the playbooks do not reboot.
type tmpMountData struct {
	Point  string `json:"point"`
	NoExec bool   `json:"noexec,omitempty"`
}

func observeTmpMount(_ context.Context, host checks.Host) (tmpMountData, error) {
	mounts, err := readMounts(host)
	mount, _ := findMount(mounts, symlinks.Resolve(host, tmpDir))
	return tmpMountData{Point: mount.Point, NoExec: slices.Contains(mount.Options, "noexec")}, err
}

func judgeTmpMount(scope checks.Scope, result checks.LocalResult[tmpMountData]) checks.Finding {
	data, hasData := result.Data()
	if !hasData {
		return tmpExecutableCheck.UnknownFromProbe(result, tmpDir)
	}
	if !data.NoExec {
		return tmpExecutableCheck.Pass(result, tmpDir, "programs can run from /tmp")
	}

	verdict := tmpExecutableCheck.Warn
	if soleserver.UsesPlaybooks(scope) {
		verdict = tmpExecutableCheck.Fail
	}
	finding := verdict(result, tmpDir,
		"/tmp is mounted with noexec, so Carbonio's installer cannot run its setup script there").
		Got("noexec on %s", data.Point).
		Want("exec").
		WithRemedy(remountExecRemedy(data.Point))
	finding.Marks.Add(mark.StopsAnsibleInstallation)
	return finding
}

// remountExecRemedy returns a remedy that is no task of the playbook, because only a person hardens /tmp.
func remountExecRemedy(point string) checks.Remedy {
	return checks.Fixf("If your security policy allows it, temporarily allow programs to run from %s. The change is "+
		"lost at the next reboot, so run Carbonio's installer before you reboot.", point).
		Do(remount{Point: point, Restrictions: []string{"noexec"}})
}
