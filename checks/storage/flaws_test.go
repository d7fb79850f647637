package storage

import (
	"io/fs"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

// judgeOptWithFstab returns the finding on the mount of /opt for a node with this fstab.
func judgeOptWithFstab(t *testing.T, fstab string) checks.Finding {
	t.Helper()

	host := checks.Host{
		Files:   withUdevDisks(map[string]string{"proc/self/mountinfo": ubuntuMountinfo, "etc/fstab": fstab}),
		Machine: checkstest.FakeMachine{},
	}

	findings := checkstest.ObserveAndJudge(t, Module, singleNodeScope(platform.ComponentMailstore), host)
	return findings[slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == optMountCheck })]
}

// repairFstab returns the fstab after the finding's remedy has run on it.
func repairFstab(t *testing.T, fstab string, finding checks.Finding) string {
	t.Helper()
	disk := checkstest.NewDisk(t, map[string]string{"etc/fstab": fstab})
	disk.RunRemedy(t, finding.Remedy.String())

	repaired, _ := fs.ReadFile(disk.Files(), "etc/fstab")
	return string(repaired)
}

func TestFstabWithInvisibleCharacters(t *testing.T) {
	const good = "UUID=0c6d /opt ext4 defaults 0 2\n"

	tests := map[string]string{
		";" + good:                           "from ;UUID=0c6d, which is not a device",
		"uuid=0c6d /opt ext4 defaults 0 2\n": "from uuid=0c6d, which is not a device",
		"\ufeff" + good:                      "a byte order mark at line 1, column 1",
		"# ours\r" + good:                    "a carriage return at line 1, column 7",
		"UUID=0c6d\u00a0/opt ext4\n":         "a no-break space at line 1, column 10",
		"UUID=0c6d /opt ext4 rw\u00a00 2\n":  "a no-break space at line 1, column 23",
	}

	for fstab, want := range tests {
		finding := judgeOptWithFstab(t, fstab)
		if assert.Contains(t, finding.Message.String(), want) {
			assert.Equal(t, checks.Pass, judgeOptWithFstab(t, repairFstab(t, fstab, finding)).Status, want)
		}
	}

	inComments := judgeOptWithFstab(t, "\ufeff# ours\r\nUUID=0c6d /opt ext4 defaults 0 2 # a\u00a0b\r\n")
	assert.Equal(t, checks.Pass, inComments.Status)

	latin1 := judgeOptWithFstab(t, "UUID=0c6d\xa0/opt ext4\n")
	assert.Contains(t, latin1.Message.String(), "not UTF-8 at line 1, column 10")
	assert.NotContains(t, latin1.Remedy.String(), "iconv")

	// The remedy must leave the dash in another line's password alone.
	const share = "//nas/a /mnt cifs pass=a–b\n"
	const dashedFstab = "UUID=0c6d–11 /opt ext4\n" + share

	dashInUUID := judgeOptWithFstab(t, dashedFstab)
	assert.Contains(t, dashInUUID.Message.String(), "a typographic dash at line 1, column 10")
	assert.Equal(t, "UUID=0c6d-11 /opt ext4\n"+share, repairFstab(t, dashedFstab, dashInUUID))

	dashInPath := judgeOptWithFstab(t, "/dev/disk/by–uuid/0c6d /opt ext4\n")
	assert.Contains(t, dashInPath.Message.String(), "a typographic dash at line 1, column 13")

	// A label may contain any character.
	fstabs := []string{
		"LABEL=a–b /opt ext4\n",
		"/dev/disk/by-label/a–b /opt ext4\n",
		"LABEL=caf\xe9 /opt ext4\n",
		"//nas/a /opt cifs user=j\xf6rg 0 0\n",
	}

	for _, fstab := range fstabs {
		assert.NotContains(t, judgeOptWithFstab(t, fstab).Message.String(), "column")
	}
}
