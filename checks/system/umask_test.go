package system

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestObserveUmask(t *testing.T) {
	const session, module = "etc/pam.d/common-session", "session optional pam_umask.so"
	type files = map[string]string

	for name, c := range map[string]struct {
		files files
		want  umaskData
	}{
		"nobody reads login.defs": {files{session: "# " + module}, umaskData{}},
		"PAM does":                {files{session: module}, umaskData{Bits: 0o027, File: "/etc/login.defs"}},
		"PAM has its own":         {files{session: module + " umask=0022"}, umaskData{Bits: 0o022, File: "/" + session}},
		"for terminals only":      {files{"root/.bashrc": "[ -z \"$PS1\" ] && return\numask 077\n", "etc/profile.d/cis.sh": "umask 077"}, umaskData{}},
		"RHEL reads profile.d":    {files{"etc/bashrc": "    umask 022\n", "etc/profile.d/cis.sh": "umask 077"}, umaskData{Bits: 0o077, File: "/etc/profile.d/cis.sh"}},
		"root has the last word":  {files{session: module, "root/.bashrc": "umask 022\n"}, umaskData{Bits: 0o022, File: "/root/.bashrc"}},
	} {
		all := files{"etc/login.defs": "# UMASK 022\nUMASK\t027\n"}
		maps.Copy(all, c.files)
		got, err := observeUmask(t.Context(), checks.Host{Files: checkstest.FakeFiles(all)})
		require.NoError(t, err, name)
		require.Equal(t, c.want, got, name)
	}

	got, err := observeUmask(t.Context(), checks.Host{Files: checkstest.DenyingFS{
		MapFS: checkstest.FakeFiles(files{"etc/login.defs": "", "root/.bashrc": ""}), Shut: func(name string) bool { return name == "root" },
	}})
	require.NoError(t, err)
	require.Equal(t, umaskData{BashrcDenied: true}, got)
}
