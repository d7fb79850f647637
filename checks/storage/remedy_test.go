package storage

import (
	"io/fs"
	"path"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
)

func TestARemedyFindsItsLineOfFstab(t *testing.T) {
	const (
		seen   = "LABEL=mail /opt/ xfs noexec 0 2\n"
		others = "tmpfs /tmp tmpfs noexec\n#" + seen + "LABEL=mail /opt/x xfs noexec\nLABEL=new /opt/ xfs noexec\n"
	)

	v := mountedVolume{activeMount{Point: optDir}, bootMount{Fstab: &parseFstab(seen, path.Clean)[0]}}

	for later, want := range map[string]string{others + seen: others + "LABEL=mail /opt/ ext4 exec 0 2\n", others: others} {
		disk := checkstest.NewDisk(t, map[string]string{"etc/fstab": later})
		disk.RunRemedy(t, v.replaceOptionsCommand(permissiveOptions)+"\n"+v.setFieldCommand(2, "Type", "ext4"))
		got, err := fs.ReadFile(disk.Files(), "etc/fstab")
		require.NoError(t, err)
		require.Equal(t, want, string(got))
	}
}
