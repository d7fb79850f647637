package accountsetup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/internal/judge/testaccount"
)

func TestSettingIsAppended(t *testing.T) {
	for name, content := range map[string]string{
		"empty":             "",
		"comments":          "# mailbox:\n#   user: a@example.com",
		"no final newline":  "use_by_default: true",
		"CRLF":              "# Ours\r\nuse_by_default: true\r\n",
		"byte order mark":   "\ufeffuse_by_default: true\n",
		"document start":    "---\n",
		"document end":      "use_by_default: true\n...\n",
		"several documents": "---\nuse_by_default: true\n---\n",
		"other settings":    "waivers:\n- {check: storage.space, accept: fail, until: 2099-01-31, reason: new disks}\n",
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t)
			n.write("etc/config.yaml", content)
			script := n.print()
			assert.Contains(t, n.run(script), "Added the setting")
			assert.Contains(t, n.run(script), "has the setting already")

			after := n.read("etc/config.yaml")
			assert.True(t, strings.HasPrefix(after, content))
			assert.Equal(t, name == "CRLF", strings.Count(after, "\r\n") == strings.Count(after, "\n"))
			assert.Len(t, testaccount.RoundTripLogins(n.scope(n.config)), 1)
		})
	}
}

func TestSettingIsLeftToAPerson(t *testing.T) {
	const existing = "\"mailbox\": {server: webmail.example.com, user: a@example.com, password: {env: A}}\n"

	for _, test := range []struct{ content, reason string }{
		{existing, "mailbox exists"},
		{existing + "---\n", "mailbox exists"},
		{"mailbox:\n", "would not fit"},
		{"{use_by_default: true}\n", "would not fit"},
		{"  use_by_default: true\n", "would not fit"},
		{"\xff\xfe#\x00 \x00a\x00\n\x00", "not in UTF-8"},
	} {
		n := newNode(t)
		n.write("etc/config.yaml", test.content)

		output := n.run(n.print())
		assert.Contains(t, output, test.reason, test.content)
		assert.Contains(t, output, "\nmailbox:\n  user: "+firstAccount)
		assert.Equal(t, test.content, n.read("etc/config.yaml"))
	}
}

func TestFileThatHasChangedOrCanBeChangedIsLeftAlone(t *testing.T) {
	n := newNode(t)
	script := n.print()
	n.write("etc/config.yaml", "{}\n")
	assert.Contains(t, n.run(script), "newer than this script")

	n.remove("etc/config.yaml")
	require.NoError(t, os.Chmod(filepath.Dir(n.config), 0o777))
	assert.Contains(t, n.run(n.print()), "other users can change it")
	assert.NoFileExists(t, n.config)
}

func TestLastCommandReadsTheSetting(t *testing.T) {
	n := newNode(t)
	named := filepath.Join(n.state, "my settings/new.yaml")
	assert.Contains(t, n.run(n.print(named)), "  carbonio-check access -c '"+named+"'\n")
	assert.True(t, n.setting(named).RoundTrip)
	assert.NoFileExists(t, n.config)

	n.write("etc/config.yaml", "use_by_default: false\n")
	assert.Contains(t, n.run(n.print()), "  carbonio-check access -c "+n.config+"\n")
	assert.True(t, n.setting(n.config).RoundTrip)
}

func TestUnusableConfiguration(t *testing.T) {
	n := newNode(t)
	_, err := n.tryPrint(filepath.Join(n.state, "a\nEND\nreboot"))
	assert.ErrorContains(t, err, "not safe in a script")

	n.write("etc/config.yaml", "misspelt: 1\n")
	_, err = n.tryPrint()
	assert.ErrorContains(t, err, "misspelt")
}
