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
	remedy := volume.replaceOptionsRemedy(oppositeMountOptions, byHand).
		Then(volume.changeSettingRemedy(typeSetting, "ext4", byHand)).String()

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

func TestLiftingReadOnlyKeepsTheOptionForErrors(t *testing.T) {
	const observed = "UUID=\"0c6d\"\t/opt\text4\terrors=remount-ro,ro 0 2 # mail\n"
	volume := mountedVolume{activeMount{Point: optDir}, nextBootMount{Fstab: &parseFstab(observed, path.Clean)[0]}}
	disk := checkstest.NewDisk(t, map[string]string{"etc/fstab": observed})

	for range 2 {
		disk.RunRemedy(t, volume.replaceOptionsRemedy(oppositeMountOptions, byHand).String())
	}

	got, err := fs.ReadFile(disk.Files(), "etc/fstab")
	require.NoError(t, err)
	require.Equal(t, "UUID=\"0c6d\"\t/opt\text4\terrors=remount-ro,rw 0 2 # mail\n", string(got))
}

func TestNoPlaybookLiftsTheRestrictionsOfASharedFileSystem(t *testing.T) {
	for point, wantTask := range map[string]bool{"/opt": true, "/opt/zextras": true, "/var": false} {
		volume := mountedVolume{Mount: activeMount{Point: point}}

		remedy := volume.askIfShared(mountLayout{}.liftRestrictionsRemedy(volume, []string{"noexec"}, nil))

		require.Equal(t, wantTask, remedy[len(remedy)-1].Automation != nil, point)
	}
}
