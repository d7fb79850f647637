package storage

import (
	"context"
	"slices"

	"carbonio-check/checks"
)

const tmpDir = "/tmp"

var scratches = &checks.Probe[checks.NoParams, scratch]{
	Kind:    "tmp",
	Targets: layoutTargets,
	Observe: observeScratch,
}

// A scratch is the mount that holds /tmp. The playbooks do not reboot: only how it is now counts.
type scratch struct {
	Point  string `json:"point"`
	NoExec bool   `json:"noexec,omitempty"`
}

func observeScratch(_ context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (scratch, error) {
	mounts, err := readMounts(host)
	m, _ := holder(mounts, follow(host, tmpDir))
	return scratch{m.Point, slices.Contains(m.Options, "noexec")}, err
}

func judgeScratch(s checks.ProbeResult[checks.NoParams, scratch]) checks.Finding {
	seen, got := s.Data()
	switch {
	case !got:
		return tmpOptions.UnknownFromProbe(s, tmpDir)
	case seen.NoExec:
		return tmpOptions.Fail(s, tmpDir, "/tmp is mounted noexec: the playbook cannot run its script for pending-setups there").
			Got("noexec on %s", seen.Point).Want("exec").WithRemedy(remountExec(seen.Point), seen.Point)
	}
	return tmpOptions.Pass(s, tmpDir, "programs in /tmp may be run")
}

func remountExec(point string) checks.Remedy {
	return remount(point, "exec").Then(checks.Advise("this lasts until the next boot: run Carbonio's playbook before it"))
}
