package storage

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestLargeHomeIsNamed(t *testing.T) {
	const (
		root = "30 1 253:0 / / rw - xfs /dev/mapper/rhel-root rw\n"
		home = "31 30 253:2 / /home rw - xfs /dev/mapper/rhel-home rw\n"
	)
	scope := checkstest.ReadCase(t, Module, "vps").Scope

	for name, test := range map[string]struct {
		mounts string
		// gigabytes holds the sizes of / and /home, and that of any other file system.
		gigabytes     [3]uint64
		inLine, inFix bool
	}{
		"large disk":             {root + home, [3]uint64{75, 450}, true, false},
		"small disk":             {root + home, [3]uint64{39, 19}, true, true},
		"below the floor":        {root + home, [3]uint64{15, 15}, true, true},
		"larger than a large /":  {root + home, [3]uint64{200, 200}, true, false},
		"smaller than a large /": {root + home, [3]uint64{100, 99}, false, false},
		"less than a third":      {root + home, [3]uint64{39, 12}, false, false},
		"too little to gain":     {root + home, [3]uint64{20, 9}, false, false},
		"on a file server":       {root + "31 30 0:50 / /home rw - nfs4 nas:/home rw\n", [3]uint64{39, 900}, false, false},
		"a subvolume":            {root + "31 30 253:0 /home /home rw - btrfs /dev/vda rw\n", [3]uint64{39, 39}, false, false},
		"holds the mail":         {root + home + "32 30 253:2 /opt /opt rw - xfs /dev/dm-2 rw\n", [3]uint64{20, 20, 20}, false, false},
		"only /opt is too small": {root + home + "32 30 253:3 / /opt rw - xfs /dev/vdb rw\n", [3]uint64{75, 450, 2}, false, false},
		"only /var is too small": {root + home + "32 30 253:3 / /var rw - xfs /dev/vdb rw\n", [3]uint64{75, 450, 1}, true, false},
	} {
		usages := map[string]checks.Usage{}
		for point, i := range map[string]int{"/": 0, "/home": 1, "/opt": 2, "/var": 2} {
			usages[point] = checks.Usage{Total: test.gigabytes[i] * bytesPerGB, Free: test.gigabytes[i] * bytesPerGB * 9 / 10}
		}

		findings := checkstest.ObserveAndJudge(t, Module, scope, checks.Host{
			Files:   checkstest.FakeFiles(map[string]string{"proc/self/mountinfo": test.mounts}),
			Machine: checkstest.FakeMachine{Usages: usages},
		})

		size := findings[slices.IndexFunc(findings, func(finding checks.Finding) bool { return finding.Check == diskSizeCheck })]
		startsWithBackup := len(size.Remedy) > 0 && strings.HasPrefix(size.Remedy[0].Advice, "Back up /home")
		assert.Equal(t, test.inFix, startsWithBackup, name)
		assert.Equal(t, test.inLine, strings.Contains(Module.Summarize(scope, findings, nil), "/home has"), name)
	}
}
