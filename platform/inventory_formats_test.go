package platform

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The tests in fixtures/real verify that Ansible itself treats these files in the same way.

func TestParseErrorsNameTheirCause(t *testing.T) {
	const vars = "all:\n  vars:\n    k: "
	tests := map[string]string{
		vars + "{{ hunter2 }}":       `inv:3: a value that begins with {{ needs quotes`,
		vars + "{{ hunter2 }}/a":     `inv:3: a value that begins with {{ needs quotes`,
		vars + "!hunter2":            "inv:3: Ansible does not support this tag",
		vars + "*hunter2":            "inv:3: a value that begins with * needs quotes",
		vars + "@hunter2":            "inv:3: a value that begins with @, % or ` needs quotes",
		vars + "=":                   "inv:3: = alone needs quotes",
		vars + "2026-02-30":          "inv:3: the date does not exist",
		vars + "caf\xe9":             "inv has a character that is not UTF-8 at line 3, column 11",
		"all:\n---\nb:":              "inv:2: a second YAML document",
		"all:\n\t# c\n  hosts:":      "inv:2: the indentation contains a tab",
		"all:\n```":                  "inv:2: the file contains a Markdown code fence",
		"---\n a: 1\nb: 2":           "inv:3: the indentation differs from the first",
		"all:\n\thosts:":             "inv:2: the indentation contains a tab",
		"all:\n  hosts:\n  - a":      "inv:3: expected keys and values, found a list",
		"all:\n\u00a0\u00a0hosts:":   "inv has a no-break space at line 2, column 1",
		"# “a”\n[a]\nx.y.z\u00a0k=1": `inv has a no-break space at line 3, column 6; to fix it, run: cp -p --backup=numbered inv inv.before-fix.bak && sed -i --follow-symlinks 's/\xc2\xa0/ /gM' inv`,
		"[mtaServers\u200b]":         "inv has a zero-width space at line 1, column 12",
		"[a]\nx.y.z k=a\u00a0b c":    "inv:2: expected key=value",
		"\xff\xfea\x00:\x00\n\x00":   "inv has UTF-16 encoding",
	}

	for content, want := range tests {
		_, err := ParseInventory("inv", strings.NewReader(content))
		if assert.ErrorContains(t, err, want, "%q", content) {
			assert.NotContains(t, err.Error(), "hunter2")
		}
	}
}

func TestFormsThatAnsibleReads(t *testing.T) {
	for _, content := range []string{
		"\ufeffg:\n  hosts: b", "g:\r  hosts: b\r", "# c\r[g]\rb\r",
		"g: {hosts: a}\ng: {hosts: b}", "g:\n  hosts: a\n  hosts: b",
		"f: {hosts: &x {b: }}\ng: {hosts: *x}", "f: &x {hosts: a}\ng: {<<: *x, hosts: b}",
	} {
		for _, file := range []string{"inv", "inv.yml"} {
			inv, err := ParseInventory(file, strings.NewReader(content))
			if assert.NoError(t, err, "%q", content) && assert.Len(t, inv.Members("g"), 1, "%q", content) {
				assert.Equal(t, "b", inv.Members("g")[0].Name, "%q", content)
				assert.False(t, inv.BOM)
			}
		}
	}
}

func TestDirectoryWithINIFile(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("hosts.ini", []byte("[a]\n"), 0o600))

	_, err := ReadInventory(".")
	assert.ErrorContains(t, err, "-i hosts.ini")
	require.NoError(t, os.WriteFile("more", []byte("\ufeff[b]\n"), 0o600))

	_, err = ReadInventory("hosts.ini", "more")
	assert.ErrorContains(t, err, "more has a byte order mark")
}

// Another odd character in the file must not take the place of the cause.
func TestVarsFileThatIsNotUTF8(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("inv", []byte("[a]\nb\n"), 0o600))
	require.NoError(t, os.Mkdir("group_vars", 0o700))

	for content, want := range map[string]string{
		"\xff\xfek\x00:\x00\r\x00\n\x00": "all.yml has UTF-16 encoding; to fix it, run: .* iconv -f UTF-16 ",
		"k\x00:\x00\r\x00\n\x00":         "all.yml has a NUL byte at line 1, column 2; save the file",
		"# caf\xe9\nk: “a”\n":            "all.yml has a character that is not UTF-8 at line 1, column 6; save the file",
	} {
		require.NoError(t, os.WriteFile("group_vars/all.yml", []byte(content), 0o600))
		_, err := ReadInventory("inv")
		if assert.Error(t, err) {
			assert.Regexp(t, want, err.Error())
		}
	}
}

// Ansible skips one byte order mark, but treats a second one as indentation.
func TestVarsFileWithTwoByteOrderMarks(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("inv", []byte("[a]\nb\n"), 0o600))
	require.NoError(t, os.Mkdir("group_vars", 0o700))
	require.NoError(t, os.WriteFile("group_vars/all.yml", []byte("\ufeff\ufeffk: 1\nl: 2\n"), 0o600))

	_, err := ReadInventory("inv")
	assert.ErrorContains(t, err, "all.yml has a byte order mark at line 1, column 1")
}
