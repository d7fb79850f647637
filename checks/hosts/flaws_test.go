package hosts

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestInvisibleCharacters(t *testing.T) {
	const own = "10.0.0.1 core.example.com core\n"

	wants := []findingCase{
		{
			files:   filesWithHosts("\ufeff127.0.0.1 localhost\n" + own),
			check:   syntaxCheck,
			message: "a byte order mark at line 1, column 1",
		},
		{
			files:   filesWithHosts("10.0.0.1\u00a0core.example.com core\n"),
			check:   syntaxCheck,
			message: "a no-break space at line 1, column 9",
		},
		{
			files:   filesWithHosts("10.0.0.1 core.example.com\u200b\r\n"),
			check:   syntaxCheck,
			message: "a zero-width space at line 1, column 26",
		},
		{
			files:   filesWithHosts("127.0.0.1 localhost\r" + own),
			check:   syntaxCheck,
			message: "a carriage return at line 1, column 20",
		},
		{files: filesWithHosts("# ours\r" + own), check: syntaxCheck, message: "a carriage return at line 1, column 7"},
		{
			files:   filesWithHosts("\xff\xfe:\x00:\x001\x00 \x00a\x00\n\x00"),
			check:   syntaxCheck,
			message: "UTF-16 encoding",
		},
		{
			files:   filesWithNsswitch("# “ours”\nhosts: files\u00a0dns\n"),
			check:   lookupOrderCheck,
			message: "a no-break space at line 2, column 13",
		},
	}

	for _, want := range wants {
		finding := want.find(t, checkstest.FakeFiles(want.files))
		assert.Equal(t, checks.Fail, finding.Status, want.message)

		if assert.Contains(t, finding.Message.String(), want.message) {
			disk := checkstest.NewDisk(t, want.files)
			disk.RunRemedy(t, finding.Remedy.String())
			assert.Equal(t, checks.Pass, want.find(t, disk.Files()).Status, want.message)
		}
	}

	ansi := findingCase{check: syntaxCheck}.find(t,
		checkstest.FakeFiles(filesWithHosts("10.0.0.1\xa0core.example.com core\n")))
	assert.Equal(t, checks.Fail, ansi.Status)
	assert.Contains(t, ansi.Message.String(), "not UTF-8 at line 1, column 9")
	assert.Equal(t, "# Save /etc/hosts as UTF-8 in an editor, or retype that line.", ansi.Remedy.String())

	unmarked := findingCase{check: syntaxCheck}.find(t,
		checkstest.FakeFiles(filesWithHosts(strings.Join(strings.Split("# ours\r\n"+own, ""), "\x00")+"\x00")))
	assert.Equal(t, checks.Fail, unmarked.Status)
	assert.Contains(t, unmarked.Message.String(), "a NUL byte at line 1, column 2")
	assert.Equal(t, ansi.Remedy.String(), unmarked.Remedy.String())

	lost := findingCase{check: localhostCheck}.find(t,
		checkstest.FakeFiles(filesWithHosts("\ufeff127.0.0.1 localhost\n")))
	assert.Contains(t, lost.Needs, syntaxCheck.Ref("/etc/hosts:1"))

	harmless := findingCase{check: syntaxCheck}.find(t, checkstest.FakeFiles(filesWithHosts("\ufeff# caf\xe9\n"+own)))
	assert.Equal(t, checks.Pass, harmless.Status)
}
