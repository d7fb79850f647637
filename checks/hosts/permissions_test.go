package hosts

import (
	"io/fs"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

func TestObservePermissions(t *testing.T) {
	withRule := func(rule string) fstest.MapFS {
		return fstest.MapFS{"etc/hosts": {Mode: 0o644}, "etc/tmpfiles.d/cis.conf": {Data: []byte(rule)}}
	}

	tests := map[string]struct {
		files fstest.MapFS
		want  permissionsData
	}{
		"missing":            {fstest.MapFS{}, permissionsData{Missing: true}},
		"only for root":      {fstest.MapFS{"etc/hosts": {Mode: 0o600}}, permissionsData{Mode: 0o600}},
		"a restricting rule": {withRule("z /etc/hosts 0640 root root\n"), permissionsData{Mode: 0o644, RestrictingRule: "/etc/tmpfiles.d/cis.conf"}},
		"harmless rules":     {withRule("z /etc/hosts 0644\nz /etc/hosts.allow 0600\n# z /etc/hosts 0600\n"), permissionsData{Mode: 0o644}},
		"a link into a closed directory": {
			fstest.MapFS{
				"etc/hosts":  {Mode: fs.ModeSymlink, Data: []byte("../root/hosts")},
				"root":       {Mode: fs.ModeDir | 0o700},
				"root/hosts": {Mode: 0o644},
			},
			permissionsData{Mode: 0o644, ClosedDir: "/root"},
		},
	}

	for name, test := range tests {
		data, err := observePermissions(t.Context(), checks.Host{Files: test.files})
		require.NoError(t, err, name)
		assert.Equal(t, test.want, data, name)
	}
}
