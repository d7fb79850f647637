package storage

import (
	"fmt"
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestFstabPasswordsAreNotRecorded(t *testing.T) {
	lines := []string{
		"//nas/mail /opt cifs username=bob,password=hunter,hunter,vers=3.0",
		"//nas/mail /opt cifs password=hunter,,hunter=x",
		`//nas/mail /opt cifs password="hunter,hunter"`,
		"//nas/mail /opt cifs pasword=hunter,hunter",
		"//nas/mail /opt cifs password:hunter2",
		`//nas/mail /opt cifs password\040hunter2=`,
		"//nas/mail /opt cifs username=bob,hunter2",
		"//nas/mail /opt cifs password,hunter2",
		"//nas/mail /opt cifs bob%hunter2",
		"//nas/mail /opt cifs password=x,comment=hunter2",
		"//nas/mail /opt auto user=bob%hunter2",
		"//nas/mail /opt nfs pasword=hunter,hunter",
		"//nas/mail /opt username=bob%hunter2 0 0",
		"//nas/mail /opt cifs,pass=hunter,hunter 0 0",
		"//nas/mail,user=bob%hunter2 /opt cifs",
	}

	for _, line := range lines {
		entries := parseFstab(line, path.Clean)

		require.Len(t, entries, 1)
		assert.NotContains(t, fmt.Sprint(entries), "hunter", line)
		assert.Equal(t, entries[0], entries[0].withoutCredentials(), "a second pass changes nothing")
	}
}

func TestAutofsPasswordsAreNotRecorded(t *testing.T) {
	lines := []string{
		"-fstype=cifs,password=hunter,hunter ://nas/mail",
		"-fstype=cifs,password=hunter hunter",
		"-fstype=cifs ://nas/mail hunter2",
		"-user=bob%hunter2 ://nas/mail",
		"-fstype=cifs;password=hunter2 ://nas/mail",
	}

	for _, line := range lines {
		assert.NotContains(t, fmt.Sprint(*parseAutofsEntry(strings.Fields(line), "opt", nil)), "hunter", line)
	}
}

func TestJudgedOptionsSurviveRedaction(t *testing.T) {
	const judged = "noauto,ro,noexec,nosuid,users,x-systemd.automount,x-systemd.wanted-by=a.target,comment=systemd.automount"

	entry := parseFstab("//nas/mail /opt cifs password=x,"+judged, path.Clean)[0]

	assert.Equal(t, "password=[redacted],"+judged, strings.Join(entry.Options, ","))
}

func TestEntriesWithoutCredentialsAreRecordedUnchanged(t *testing.T) {
	lines := []string{
		"LABEL=passwords /opt btrfs subvol=@opt,compress=zstd:3,ssd,x-systemd.passno=2",
		"nas:/mail /opt nfs4 vers=4.2,sec=krb5,nconnect=4,fsc",
		"UUID=1 /opt defaults,errors=remount-ro 0",
		"/dev/sdb1 /opt f2fs lazytime,inline_xattr",
		"admin@1.cephfs=/mail /opt ceph noatime",
	}

	for _, line := range lines {
		entry := parseFstab(line, path.Clean)[0]

		assert.Equal(t, line, entry.Spec+" /opt "+entry.Type+" "+strings.Join(entry.Options, ","))
	}
}

func TestFlawInHiddenOptionIsFound(t *testing.T) {
	assert.Contains(t, findFstabEncodingFlaws("//nas/mail /opt cifs vers=3.0,rare\u200boption\n"), "/opt")
}
