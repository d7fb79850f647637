package system

import (
	"io/fs"
	"path"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

// TestSudo in fixtures/real compares the forms of includes with sudo itself.
func TestObserveSudo(t *testing.T) {
	const (
		sudoers = "etc/sudoers"
		include = "@includedir /etc/sudoers.d\n"
	)
	type files = map[string]string
	reads, ignores := sudoData{File: sudoersPath, IncludesCarbonio: true}, sudoData{File: sudoersPath}

	for name, test := range map[string]struct {
		files files
		want  sudoData
	}{
		"the default":        {files{sudoers: "root ALL=(ALL) ALL\n" + include}, reads},
		"the old form":       {files{sudoers: `#includedir "/etc/sudoers.d/"`}, reads},
		"a comment":          {files{sudoers: "# " + include + " #includedir /etc/sudoers.d\n"}, ignores},
		"nested":             {files{sudoers: "@includedir site", "etc/site/a": `@include ../b\ c`, "etc/b c": include}, reads},
		"only in a backup":   {files{sudoers: "@includedir site", "etc/site/a.bak": include, "etc/site/a~": include}, ignores},
		"a loop":             {files{sudoers: "@include sudoers"}, ignores},
		"no file":            {nil, sudoData{File: sudoersPath, IsMissing: true}},
		"files and SSSD":     {files{sudoers: "", "etc/nsswitch.conf": "sudoers: sss files\n"}, ignores},
		"only SSSD":          {files{sudoers: "", "etc/nsswitch.conf": "sudoers: sss # files\n"}, sudoData{OtherSources: []string{"sss"}}},
		"sudo-rs is not run": {files{sudoers: include, "etc/sudoers-rs": ""}, reads},
	} {
		got, err := observeSudo(t.Context(), checks.Host{Files: checkstest.FakeFiles(test.files), Machine: checkstest.FakeMachine{}})
		require.NoError(t, err, name)
		assert.Equal(t, test.want, got, name)
	}
}

func TestSudoRSPrefersItsOwnFile(t *testing.T) {
	files := checkstest.FakeFiles(map[string]string{
		"usr/lib/cargo/bin/sudo": "",
		"etc/nsswitch.conf":      "sudoers: sss\n",
		"etc/sudoers":            "@includedir /etc/sudoers.d\n",
		"etc/sudoers-rs":         "",
	})
	files["usr/bin/sudo"] = &fstest.MapFile{Mode: fs.ModeSymlink, Data: []byte("../lib/cargo/bin/sudo")}

	got, err := observeSudo(t.Context(), checks.Host{Files: files, Machine: checkstest.FakeMachine{}})
	require.NoError(t, err)
	assert.Equal(t, sudoData{IsInstalled: true, File: "/etc/sudoers-rs"}, got)
}

func FuzzParseSudoers(f *testing.F) {
	f.Add("sudoers: files sss\n@include a\\ b.%h\n#includedir \"/etc/sudoers.d\"\n")
	f.Fuzz(func(t *testing.T, content string) {
		parseSudoSources(content)
		for _, include := range parseSudoersIncludes(content, "/etc", "mail") {
			assert.True(t, path.IsAbs(include.path))
		}
	})
}
