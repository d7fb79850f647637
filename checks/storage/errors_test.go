package storage

import (
	"encoding/json"
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestObserveDiskErrors(t *testing.T) {
	const (
		root   = "29 1 8:2 / / rw,relatime shared:1 - xfs /dev/sda2 rw\n"
		opt    = "96 29 253:0 / /opt rw,relatime shared:48 - ext4 /dev/mapper/vg-opt rw\n"
		arrays = `Personalities : [raid1] [raid6] [raid5] [raid4]
md0 : active raid1 sdb1[1] sda1[0]
      1048512 blocks super 1.2 [2/2] [UU]
      bitmap: 0/1 pages [0KB], 65536KB chunk

md1 : active (auto-read-only) raid5 sdd1[3](F) sdc1[1] sdb1[0]
      2096128 blocks super 1.2 level 5, 512k chunk, algorithm 2 [3/2] [UU_]

md2 : active raid1 sdf1[2] sde1[0]
      1048512 blocks super 1.2 [2/1] [U_]
      [===>.................]  recovery = 17.3% (181632/1048064) finish=0.5min speed=25947K/sec

md127 : inactive sdg[1](S) sdh[0](S)
      6306 blocks super external:imsm

unused devices: <none>
`
	)

	tests := map[string]struct {
		files map[string]string
		want  string
	}{
		"XFS": {want: `{}`},
		"healthy": {
			files: map[string]string{"sys/fs/ext4/sda2/errors_count": "0\n", "sys/fs/ext4/dm-0/errors_count": "0\n"},
			want:  `{"looked": 2}`,
		},
		"errors on a volume with another name": {
			files: map[string]string{
				"sys/fs/ext4/dm-0/errors_count":    "3\n",
				"sys/fs/ext4/dm-0/last_error_time": "1798078328\n",
				"sys/class/block/dm-0/dev":         "253:0\n",
			},
			want: `{"looked": 1, "files": [{"point": "/opt", "source": "/dev/mapper/vg-opt", "errors": 3, ` +
				`"last": "2026-12-24T02:12:08Z"}]}`,
		},
		"errors on a volume that is not mounted": {
			files: map[string]string{"sys/fs/ext4/sdx1/errors_count": "1\n"},
			want:  `{"looked": 1, "files": [{"source": "/dev/sdx1", "errors": 1}]}`,
		},
		"arrays": {
			files: map[string]string{"proc/mdstat": arrays},
			want: `{"looked": 3, "arrays": [{"name": "md1", "disks": 3, "missing": 1},` +
				` {"name": "md2", "disks": 2, "missing": 1, "rebuilding": true}]}`,
		},
		"no arrays": {
			files: map[string]string{"proc/mdstat": "Personalities : \nunused devices: <none>\n"},
			want:  `{}`,
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{"proc/self/mountinfo": root}
			if strings.Contains(test.want, "/opt") {
				files["proc/self/mountinfo"] += opt
			}

			maps.Copy(files, test.files)

			got, err := observeDiskErrors(t.Context(), checks.Host{Files: checkstest.FakeFiles(files)})
			require.NoError(t, err)

			encoded, err := json.Marshal(got)
			require.NoError(t, err)
			require.JSONEq(t, test.want, string(encoded))
		})
	}

	// The files of another system, read with --root, do not show the kernel's error counts.
	files := checkstest.FakeFiles(map[string]string{"proc/self/mountinfo": root + opt})
	_, err := observeDiskErrors(t.Context(), checks.Host{Files: files})
	require.Error(t, err)
}
