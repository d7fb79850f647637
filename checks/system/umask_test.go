package system

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestObserveUmask(t *testing.T) {
	const (
		session = "etc/pam.d/common-session"
		module  = "session optional pam_umask.so"
	)

	type files = map[string]string

	tests := map[string]struct {
		files files
		want  umaskData
	}{
		"login.defs is ignored without pam_umask": {files: files{session: "# " + module}, want: umaskData{}},
		"pam_umask reads login.defs": {
			files: files{session: module},
			want:  umaskData{Bits: 0o027, File: "/etc/login.defs"},
		},
		"pam_umask has its own value": {
			files: files{session: module + " umask=0022"},
			want:  umaskData{Bits: 0o022, File: "/" + session},
		},
		"for terminals only": {
			files: files{"root/.bashrc": "[ -z \"$PS1\" ] && return\numask 077\n", "etc/profile.d/cis.sh": "umask 077"},
			want:  umaskData{},
		},
		"RHEL reads profile.d": {
			files: files{"etc/bashrc": "    umask 022\n", "etc/profile.d/cis.sh": "umask 077"},
			want:  umaskData{Bits: 0o077, File: "/etc/profile.d/cis.sh"},
		},
		"root's .bashrc takes precedence": {
			files: files{session: module, "root/.bashrc": "umask 022\n"},
			want:  umaskData{Bits: 0o022, File: "/root/.bashrc"},
		},
	}

	for name, test := range tests {
		allFiles := files{"etc/login.defs": "# UMASK 022\nUMASK\t027\n"}
		maps.Copy(allFiles, test.files)
		got, err := observeUmask(t.Context(), checks.Host{Files: checkstest.FakeFiles(allFiles)})
		require.NoError(t, err, name)
		require.Equal(t, test.want, got, name)
	}

	got, err := observeUmask(t.Context(), checks.Host{Files: checkstest.DenyingFS{
		MapFS: checkstest.FakeFiles(files{"etc/login.defs": "", "root/.bashrc": ""}),
		Shut:  func(name string) bool { return name == "root" },
	}})
	require.NoError(t, err)
	require.Equal(t, umaskData{BashrcDenied: true}, got)
}
