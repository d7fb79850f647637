package storage

import (
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestFstabWithInvisibleCharacters(t *testing.T) {
	judged := func(fstab string) checks.Finding {
		found := checkstest.ObserveAndJudge(t, Module, singleNodeScope(platform.ComponentMailstore), checks.Host{
			Files: withUdevDisks(map[string]string{"proc/self/mountinfo": ubuntuMountinfo, "etc/fstab": fstab}), Machine: checkstest.FakeMachine{},
		})

		return found[slices.IndexFunc(found, func(f checks.Finding) bool { return f.Check == optMountCheck })]
	}

	const good = "UUID=0c6d /opt ext4 defaults 0 2\n"

	for fstab, want := range map[string]string{
		";" + good:                           "from ;UUID=0c6d, which is not a device",
		"uuid=0c6d /opt ext4 defaults 0 2\n": "from uuid=0c6d, which is not a device",
		"\ufeff" + good:                      "a byte order mark at line 1, column 1",
		"# ours\r" + good:                    "a carriage return at line 1, column 7",
		"UUID=0c6d\u00a0/opt ext4\n":         "a no-break space at line 1, column 10",
		"UUID=0c6d /opt ext4 rw\u00a00 2\n":  "a no-break space at line 1, column 23",
	} {
		if f := judged(fstab); assert.Contains(t, f.Message.String(), want) {
			disk := checkstest.NewDisk(t, map[string]string{"etc/fstab": fstab})
			disk.RunRemedy(t, strings.TrimSuffix(f.Remedy.String(), "systemctl daemon-reload"))
			mended, _ := fs.ReadFile(disk.Files(), "etc/fstab")
			assert.Equal(t, checks.Pass, judged(string(mended)).Status, want)
		}
	}
	assert.Equal(t, checks.Pass, judged("\ufeff# ours\r\nUUID=0c6d /opt ext4 defaults 0 2 # a\u00a0b\r\n").Status)
	assert.Contains(t, judged("UUID=0c6d\xa0/opt ext4\n").Message.String(), "not UTF-8 (Latin-1?) at line 1, column 10")

	const share = "//nas/a /mnt cifs pass=a–b\n"
	dashed := judged("UUID=0c6d–11 /opt ext4\n" + share)
	assert.Contains(t, dashed.Message.String(), "a typographic dash at line 1, column 10")

	disk := checkstest.NewDisk(t, map[string]string{"etc/fstab": "UUID=0c6d–11 /opt ext4\n" + share})
	disk.RunRemedy(t, strings.TrimSuffix(dashed.Remedy.String(), "systemctl daemon-reload"))
	mended, _ := fs.ReadFile(disk.Files(), "etc/fstab")
	assert.Equal(t, "UUID=0c6d-11 /opt ext4\n"+share, string(mended))
	assert.Contains(t, judged("/dev/disk/by–uuid/0c6d /opt ext4\n").Message.String(), "a typographic dash at line 1, column 13")

	for _, meant := range []string{"LABEL=a–b /opt ext4\n", "/dev/disk/by-label/a–b /opt ext4\n", "LABEL=caf\xe9 /opt ext4\n"} {
		assert.NotContains(t, judged(meant).Message.String(), "column")
	}
}
