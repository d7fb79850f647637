package repository

import (
	"context"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/packages"
)

const (
	companyList = "etc/apt/sources.list.d/company.list"
	companyLine = "deb http://mirror.example.com/mail jammy main\n"
)

func TestVendorIsNotAddedBesideAPossibleMirror(t *testing.T) {
	files := checkstest.FakeFiles(withHealthyFiles(map[string]string{companyList: companyLine}))

	problems := problemFindings(t, jammy, hostWithoutPackageManager(files))

	require.Len(t, problems, 1)
	assert.False(t, isAutomated(problems[0].Remedy))
	assert.Contains(t, problems[0].Remedy.String(), "# Unless /"+companyList+" already configures a mirror")
}

func TestMirrorOfUbuntuIsNoMirrorOfAVendor(t *testing.T) {
	files := checkstest.FakeFiles(withHealthyFiles(map[string]string{
		companyList: "deb http://mirror.example.com/os jammy main\ndeb http://mirror.example.com/os jammy-updates main\n",
	}))

	assert.True(t, isAutomated(problemFindings(t, jammy, hostWithoutPackageManager(files))[0].Remedy))
}

func TestSourceThatOffersCarbonioIsItsRepository(t *testing.T) {
	const (
		base   = "http://mirror.example.com/mail/dists/jammy/"
		stored = "var/lib/apt/lists/mirror_Packages"
	)
	host := hostWithoutPackageManager(checkstest.FakeFiles(withHealthyFiles(map[string]string{
		companyList: companyLine, stored: "", "var/lib/dpkg/status": "",
	})))
	host.Run = func(_ context.Context, name string, args ...string) (string, error) {
		switch {
		case name == "apt-get" && args[0] == "update":
			return "'" + base + "InRelease' mirror_InRelease 0\n", nil
		case name == "apt-get":
			return base + "|http://mirror.example.com/mail/|jammy|main|/" + companyList + ":1|" + base + "Packages|/" + stored, nil
		case name == "rm", args[1] == packages.AptTempDirScript, args[1] == packages.WithProxyVariablesScript, args[len(args)-1] == "/"+stored:
			return "", nil
		}
		return "", fs.ErrNotExist
	}

	assert.Empty(t, checkstest.RenderFindings(problemFindings(t, jammy, host)))
}

// The advice for a mirror's key that apt cannot use where it is keeps that key, and has no command.
func TestMirrorKeyIsKept(t *testing.T) {
	const armouredKey = armourHeader + "\n\nmQAIBGZvcmVpZ24=\n-----END PGP PUBLIC KEY BLOCK-----\n"

	tests := map[string]struct {
		dirMode            fs.FileMode
		content, extension string
	}{
		"in a closed directory":   {0o700, foreignKey, "gpg"},
		"armoured in a .gpg file": {0o755, armouredKey, "asc"},
	}

	for name, test := range tests {
		files := checkstest.FakeFiles(withHealthyFiles(map[string]string{
			zextrasList:                "deb [signed-by=/etc/apt/keyrings/our.gpg] https://mirror.example.com/release/ubuntu jammy main\n",
			"etc/apt/keyrings/our.gpg": test.content,
		}))
		files["etc/apt/keyrings"] = &fstest.MapFile{Mode: fs.ModeDir | test.dirMode}

		remedy := problemFindings(t, jammy, hostWithoutPackageManager(files))[0].Remedy.String()

		assert.Regexp(t, `Copy the key to /usr/share/keyrings/zextras-\w+\.`+test.extension, remedy, name)
		assert.NotRegexp(t, "chmod|download|sed ", remedy, name)
	}
}

func TestKeyIsNotWrittenThroughALink(t *testing.T) {
	files := checkstest.FakeFiles(withHealthyFiles(map[string]string{zextrasList: jammyLine, "srv/data": "somebody's data"}))
	files[zextrasKeyring] = &fstest.MapFile{Mode: fs.ModeSymlink, Data: []byte("../../../srv/data")}

	remedy := problemFindings(t, jammy, hostWithoutPackageManager(files))[0].Remedy.String()

	assert.Contains(t, remedy, zextras.spareKeyringPath())
}

func TestTasksNameTheTargetOfALink(t *testing.T) {
	files := checkstest.FakeFiles(withHealthyFiles(map[string]string{"srv/list": strings.Replace(jammyLine, "jammy", "focal", 1)}))
	files[zextrasList] = &fstest.MapFile{Mode: fs.ModeSymlink, Data: []byte("../../../srv/list")}

	automation := problemFindings(t, jammy, hostWithoutPackageManager(files))[0].Remedy[0].Automation

	require.NotNil(t, automation)
	assert.Equal(t, checks.TaskText("/srv/list"), automation.Tasks[0].Args["path"])
}
