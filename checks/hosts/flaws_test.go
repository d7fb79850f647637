package hosts

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestInvisibleCharacters(t *testing.T) {
	const own = "10.0.0.1 core.example.com core\n"
	for _, want := range []found{
		{files: hostsOf("\ufeff127.0.0.1 localhost\n" + own), check: syntax, message: "a byte order mark at line 1, column 1"},
		{files: hostsOf("10.0.0.1\u00a0core.example.com core\n"), check: syntax, message: "a no-break space at line 1, column 9"},
		{files: hostsOf("10.0.0.1 core.example.com\u200b\r\n"), check: syntax, message: "a zero-width space at line 1, column 26"},
		{files: hostsOf("127.0.0.1 localhost\r" + own), check: syntax, message: "a carriage return at line 1, column 20"},
		{files: hostsOf("# ours\r" + own), check: syntax, message: "a carriage return at line 1, column 7"},
		{files: hostsOf("\xff\xfe:\x00:\x001\x00 \x00a\x00\n\x00"), check: syntax, message: "the encoding UTF-16"},
		{files: nsswitch("# “ours”\nhosts: files\u00a0dns\n"), check: precedence, message: "a no-break space at line 2, column 13"},
	} {
		f := want.find(t, checkstest.FakeFiles(want.files))
		assert.Equal(t, checks.Fail, f.Status, want.message)
		if assert.Contains(t, f.Message.String(), want.message) {
			disk := checkstest.NewDisk(t, want.files)
			disk.RunRemedy(t, f.Remedy.String())
			assert.Equal(t, checks.Pass, want.find(t, disk.Files()).Status, want.message)
		}
	}
	ansi := found{check: syntax}.find(t, checkstest.FakeFiles(hostsOf("10.0.0.1\xa0core.example.com core\n")))
	assert.Equal(t, checks.Fail, ansi.Status)
	assert.Contains(t, ansi.Message.String(), "not UTF-8 (Latin-1?) at line 1, column 9")
	lost := found{check: localhost}.find(t, checkstest.FakeFiles(hostsOf("\ufeff127.0.0.1 localhost\n")))
	assert.Contains(t, lost.Needs, syntax.Ref("/etc/hosts:1"))
	harmless := found{check: syntax}.find(t, checkstest.FakeFiles(hostsOf("\ufeff# ours\n"+own)))
	assert.Equal(t, checks.Pass, harmless.Status)
}
