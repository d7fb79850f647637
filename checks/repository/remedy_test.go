package repository

import (
	"io/fs"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

const (
	zextrasKeyring = "usr/share/keyrings/zextras.gpg"
	ubuntuKeyring  = "usr/share/keyrings/ubuntu-archive-keyring.gpg"
	ubuntuSources  = "etc/apt/sources.list.d/ubuntu.sources"

	// foreignKey is a complete OpenPGP packet with a key that is not a vendor's.
	foreignKey = "\x99\x00\x08\x04foreign"
)

// isAutomated reports whether a playbook may apply any step of the remedy.
func isAutomated(remedy checks.Remedy) bool {
	return slices.ContainsFunc(remedy, func(step checks.Step) bool { return step.Automation != nil })
}

// pasteRemedy runs a remedy on the disk. Every key that it downloads is the constant binary, and passes for the right one.
// The tests in fixtures/real download and compare real keys.
func pasteRemedy(t *testing.T, disk checkstest.Disk, remedy checks.Remedy) {
	t.Helper()
	disk.RunRemedy(t, remedy.String(),
		"mkdir -p /var/cache/apt/archives/partial",
		` /usr/lib/apt/apt-helper() { printf '\x99\x02\x0d\x04 a key \x52\xfd\x40\x24\x3e\x58\x4a\x21' > "$3"; }`,
		`gpg() { [ "$1" != --dearmor ] || cat; }`,
		"diff() { cat >/dev/null; }",
		`dnf() { [ "$3" != --setopt=zextras.enabled=1 ] || sed -i s/enabled=0/enabled=1/ /etc/yum.repos.d/zextras.repo; }`)
}

// pasteAllRemedies returns a disk with the files, after the remedies of all their problems were pasted twice.
func pasteAllRemedies(t *testing.T, files map[string]string) checkstest.Disk {
	t.Helper()
	disk := checkstest.NewDisk(t, withHealthyFiles(files))

	problems := problemFindings(t, jammy, hostWithoutPackageManager(disk.Files()))
	require.NotEmpty(t, problems)
	for _, finding := range slices.Concat(problems, problems) {
		pasteRemedy(t, disk, finding.Remedy)
	}
	return disk
}

func readDiskFile(t *testing.T, disk checkstest.Disk, name string) string {
	t.Helper()
	content, err := fs.ReadFile(disk.Files(), name)
	require.NoError(t, err)
	return string(content)
}

func requireNoProblems(t *testing.T, disk checkstest.Disk) {
	t.Helper()
	require.Empty(t, checkstest.RenderFindings(problemFindings(t, jammy, hostWithoutPackageManager(disk.Files()))))
}

// A remedy never writes over a file that may be somebody else's. Zextras' key goes to a file of its own.
func TestOtherKeysSurvive(t *testing.T) {
	withKeyring := func(entry, keyring string) string { return strings.Replace(entry, zextrasKeyring, keyring, 1) }
	withLogin := strings.Replace(jammyLine, "//", "//me:secret@", 1)

	tests := map[string]struct {
		keyring, content string
		sources          map[string]string
	}{
		"Ubuntu's keyring":    {ubuntuKeyring, foreignKey, map[string]string{zextrasList: withKeyring(jammyLine, ubuntuKeyring)}},
		"in a stanza":         {ubuntuKeyring, foreignKey, map[string]string{zextrasSources: withKeyring(oneStanza, ubuntuKeyring)}},
		"with a login":        {ubuntuKeyring, foreignKey, map[string]string{zextrasList: withKeyring(withLogin, ubuntuKeyring)}},
		"under Zextras' name": {zextrasKeyring, foreignKey, map[string]string{zextrasList: jammyLine}},
		"without an entry":    {zextrasKeyring, foreignKey, nil},
		"a keybox":            {zextrasKeyring, "\x00\x00\x00\x20\x01\x01\x00\x02KBXf" + binary, map[string]string{zextrasList: jammyLine}},
		"encrypted data":      {"opt/dump.gpg", "\x85 data", map[string]string{zextrasList: withKeyring(jammyLine, "opt/dump.gpg")}},
		"with an entry for source packages": {ubuntuKeyring, foreignKey, map[string]string{
			zextrasList: withKeyring(jammyLine, ubuntuKeyring) + "deb-src" + withKeyring(jammyLine, ubuntuKeyring)[3:],
		}},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{zextrasKeyring: "", test.keyring: test.content}
			maps.Copy(files, test.sources)

			disk := pasteAllRemedies(t, files)

			assert.Equal(t, test.content, readDiskFile(t, disk, test.keyring))
			requireNoProblems(t, disk)
		})
	}
}

// Whichever of two conflicting entries is in a .sources file, one entry for Carbonio is left, and so are other vendors'.
func TestConflictWithEarlierStanzaIsResolved(t *testing.T) {
	const otherStanza = "\nTypes: deb\nURIs: https://vendor.example.com\nSuites: x\nComponents: main\n"
	rival := strings.Replace(oneStanza, "zextras.gpg", "old.gpg", 1)

	disk := pasteAllRemedies(t, map[string]string{
		"etc/apt/sources.list.d/carbonio.sources": rival,
		"usr/share/keyrings/old.gpg":              binary,
		zextrasList:                               jammyLine,
	})
	requireNoProblems(t, disk)

	disk = pasteAllRemedies(t, map[string]string{
		"etc/apt/sources.list.d/all.sources": rival + otherStanza,
		"usr/share/keyrings/old.gpg":         binary,
		zextrasList:                          jammyLine,
	})
	requireNoProblems(t, disk)
	assert.Equal(t, rival+otherStanza, readDiskFile(t, disk, "etc/apt/sources.list.d/all.sources"))
}

func TestOtherLinesSurvive(t *testing.T) {
	const others = "# ours\ndeb https://vendor.example.com/rc/ubuntu x main\n"

	tests := map[string]struct{ file, content, want string }{
		"another vendor's channel": {"etc/apt/sources.list", others + strings.Replace(jammyLine, "release", "rc", 1), others},
		"comments beside an entry that cannot be repaired": {
			zextrasList, "# ours\n" + strings.Replace(jammyLine, "arch=amd64", "arch", 1), "# ours\n",
		},
		"only comments": {zextrasList, "# ours", "# ours\n"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			disk := pasteAllRemedies(t, map[string]string{test.file: test.content})

			assert.Contains(t, readDiskFile(t, disk, test.file), test.want)
			requireNoProblems(t, disk)
		})
	}
}

// The manual's line is so long that a page or an editor may wrap it.
func TestWrappedLineIsRepairedInOneRound(t *testing.T) {
	words := strings.Fields(jammyLine)
	for i := 1; i < len(words); i++ {
		t.Run("before "+words[i], func(t *testing.T) {
			wrapped := strings.Join(words[:i], " ") + "\n" + strings.Join(words[i:], " ") + "\n"

			requireNoProblems(t, pasteAllRemedies(t, map[string]string{zextrasList: wrapped}))
		})
	}
}

func TestChannelInCapitalsIsNotTakenForThatChannel(t *testing.T) {
	disk := checkstest.NewDisk(t, withHealthyFiles(map[string]string{zextrasList: strings.Replace(jammyLine, "release", "RELEASE", 1)}))

	problems := checkstest.RenderFindings(problemFindings(t, jammy, hostWithoutPackageManager(disk.Files())))
	assert.Contains(t, problems, "is set to the path /RELEASE/ (the channel's path is /release/) instead of RELEASE")
}

func TestUbuntuSourcesAreNotDisabled(t *testing.T) {
	disk := pasteAllRemedies(t, map[string]string{zextrasList: jammyLine, ubuntuSources: "URIs: http://archive.ubuntu.com\n"})

	assert.NotEmpty(t, readDiskFile(t, disk, ubuntuSources))
}

// A leftover entry for source packages would conflict with the new entry, which stops apt.
func TestNewEntryLeavesNoConflict(t *testing.T) {
	requireNoProblems(t, pasteAllRemedies(t, map[string]string{
		zextrasList: "deb-src" + strings.Replace(jammyLine, "zextras.gpg", "old.gpg", 1)[3:],
	}))
}

func TestPrivateFilesStayClosed(t *testing.T) {
	tests := map[string]fstest.MapFS{
		"a directory": {"root": {Mode: fs.ModeDir | 0o700}, "root/key.gpg": {Mode: 0o644, Data: []byte(binary)}},
		"a file":      {"root": {Mode: fs.ModeDir | 0o755}, "root/key.gpg": {Mode: 0o600, Data: []byte("\x95 a secret key")}},
	}

	for name, private := range tests {
		files := checkstest.FakeFiles(withHealthyFiles(map[string]string{
			zextrasList: strings.Replace(jammyLine, zextrasKeyring, "root/key.gpg", 1),
		}))
		files["root"] = private["root"]
		files["root/key.gpg"] = private["root/key.gpg"]

		problems := problemFindings(t, jammy, hostWithoutPackageManager(files))

		require.Len(t, problems, 1, name)
		assert.NotContains(t, problems[0].Remedy.String(), "chmod", name)
	}
}

func TestGPGIsInstalledIfItIsMissing(t *testing.T) {
	files := checkstest.FakeFiles(map[string]string{"usr/bin/apt-get": ""})
	remedy := func() string { return problemFindings(t, jammy, hostWithoutPackageManager(files))[0].Remedy.String() }

	assert.Contains(t, remedy(), "apt-get install -y gpg")

	files["usr/bin/gpg"] = &fstest.MapFile{}
	assert.NotContains(t, remedy(), "apt-get install")
}

// A playbook makes only the changes that leave nothing to choose.
func TestWhatIsAutomated(t *testing.T) {
	const carbonioList = "etc/apt/sources.list.d/carbonio.list"
	mirrorLine := strings.Replace(jammyLine, "repo.zextras.io", "mirror.example.com", 1)

	tests := map[string]struct {
		files map[string]string
		want  bool
	}{
		"a missing repository":       {nil, true},
		"an entry that is a comment": {map[string]string{zextrasList: "# " + jammyLine}, false},
		"the vendor's key":           {map[string]string{zextrasList: jammyLine, zextrasKeyring: ""}, true},
		"a mirror's key":             {map[string]string{zextrasList: mirrorLine, zextrasKeyring: ""}, false},
		"another key":                {map[string]string{zextrasList: jammyLine, zextrasKeyring: foreignKey}, false},
		"the same line twice":        {map[string]string{zextrasList: jammyLine, carbonioList: jammyLine}, true},
		"two different lines": {
			map[string]string{zextrasList: jammyLine, carbonioList: strings.Replace(jammyLine, "arch=amd64 ", "", 1)}, false,
		},
		"the same stanza twice": {
			map[string]string{zextrasSources: oneStanza, "etc/apt/sources.list.d/carbonio.sources": oneStanza}, false,
		},
	}

	for name, test := range tests {
		problems := problemFindings(t, jammy, hostWithoutPackageManager(checkstest.FakeFiles(withHealthyFiles(test.files))))

		require.Len(t, problems, 1, name)
		assert.Equal(t, test.want, isAutomated(problems[0].Remedy), name)
	}
}
