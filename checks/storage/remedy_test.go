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
		observed = "LABEL=mail /opt/ xfs noexec 0 2\n"
		others   = "tmpfs /tmp tmpfs noexec\n#" + observed +
			"LABEL=mail /opt/x xfs noexec\nLABEL=new /opt/ xfs noexec\n"
	)

	volume := mountedVolume{activeMount{Point: optDir}, nextBootMount{Fstab: &parseFstab(observed, path.Clean)[0]}}
	remedy := volume.replaceOptionsCommand(oppositeMountOptions) + "\n" + volume.setMountFieldCommand(2, "Type", "ext4")

	tests := map[string]string{
		others + observed: others + "LABEL=mail /opt/ ext4 exec 0 2\n",
		others:            others,
	}

	for laterFstab, want := range tests {
		disk := checkstest.NewDisk(t, map[string]string{"etc/fstab": laterFstab})

		disk.RunRemedy(t, remedy)

		got, err := fs.ReadFile(disk.Files(), "etc/fstab")
		require.NoError(t, err)
		require.Equal(t, want, string(got))
	}
}
