package storage

import (
	"io/fs"
	"maps"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

func TestModeOfTmpAfterABoot(t *testing.T) {
	const (
		packaged = "usr/lib/tmpfiles.d/tmp.conf"
		stock    = "# Clear tmp directories\nD /tmp 1777 root root 30d\n"
		fstab    = "tmpfs /tmp tmpfs mode=0755 0 0\n"
	)

	tests := map[string]struct {
		files map[string]string
		want  *configuredMode
	}{
		"stock":                     {nil, &configuredMode{0o777, "/" + packaged}},
		"replaced in /etc":          {map[string]string{"etc/tmpfiles.d/tmp.conf": "d /tmp/ 0755\n"}, &configuredMode{0o755, "/etc/tmpfiles.d/tmp.conf"}},
		"an earlier file wins":      {map[string]string{"etc/tmpfiles.d/a.conf": "q /tmp 1770\n"}, &configuredMode{0o770, "/etc/tmpfiles.d/a.conf"}},
		"a later file is ignored":   {map[string]string{"etc/tmpfiles.d/z.conf": "d /tmp 0700\n"}, &configuredMode{0o777, "/" + packaged}},
		"a later file adjusts":      {map[string]string{"etc/tmpfiles.d/z.conf": "z /tmp 0700\n"}, &configuredMode{0o700, "/etc/tmpfiles.d/z.conf"}},
		"a line without a mode":     {map[string]string{"etc/tmpfiles.d/tmp.conf": "#d /tmp 0700\nd /tmp - - - 1d\n"}, nil},
		"tmpfiles.d corrects fstab": {map[string]string{"etc/fstab": fstab}, &configuredMode{0o777, "/" + packaged}},
		"fstab alone":               {map[string]string{"etc/fstab": fstab, "etc/tmpfiles.d/tmp.conf": ""}, &configuredMode{0o755, "/etc/fstab"}},
	}

	for name, test := range tests {
		contents := map[string]string{"proc/self/mountinfo": ubuntuMountinfo, packaged: stock}
		maps.Copy(contents, test.files)
		files := withUdevDisks(contents)
		files["tmp"] = &fstest.MapFile{Mode: fs.ModeDir | fs.ModeSticky | 0o777}

		data, err := observeTmpAccess(t.Context(), checks.Host{Files: files})
		require.NoError(t, err, name)
		require.Equal(t, tmpAccessData{Permissions: 0o777, BootMode: test.want}, data, name)
	}
}
