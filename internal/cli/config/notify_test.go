package config

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/need"
	"carbonio-check/internal/cli/notify"
)

const validMailKeys = `server: "smtp://127.0.0.1", from: a@example.net, to: b@example.net`

func TestInvalidNotifyAndSkip(t *testing.T) {
	for content, want := range map[string]string{
		`notify: {mail: {server: "smtp://ann:hunter2@a.example.net"}}`:            "server: expected the form",
		`notify: {mail: {server: "imaps://a.example.net"}}`:                       "server: expected the form",
		`notify: {mail: {server: "smtp://a.example.net:99999"}}`:                  "server: expected the form",
		`notify: {mail: {server: "smtp://a", from: "a@example.net\nBcc: b@c.d"}}`: "from: expected one",
		`notify: {mail: {server: "smtp://a", from: a@example.net}}`:               "to: expected a list",
		`notify: {mail: {` + validMailKeys + `, user: ann}}`:                      "password: expected {file: PATH}",
		`notify: {mail: {` + validMailKeys + `, user: ann, password: hunter2}}`:   "password: expected {file: PATH}",
		`notify: {mail: {` + validMailKeys + `, password: {file: a}}}`:            "needs a user",
		`notify: {webhook: "https://a.example.net/hunter2"}`:                      "expected the keys url",
		`notify: {webhook: {url: "https://a.example.net/hunter2"}}`:               "url: expected {file: PATH}",
		`notify: {webhook: {url: {file: "https://a.example.net/hunter2"}}}`:       "url: expected {file: PATH}",
		`notify: {webhook: {https://a.example.net/hunter2}}`:                      "expected the keys url",
		`notify: {webhook: {url: {env: URL}}}`:                                    "url: expected {file: PATH}",
		`notify: {heartbeat: "https://a.example.net/hunter2"}`:                    "expected the keys url",
		`notify: {heartbeat: {https://a.example.net/hunter2}}`:                    "expected the keys url",
		`notify: {heartbeat: {outages_url: "https://a.example.net/hunter2"}}`:     "url: expected {file: PATH}",
		`notify: {recheck_after: 1h}`:                                             "out of range",
		`skip: [{check: dns.dmarc}]`:                                              "needs a check and a reason",
		`skip: [dns.dmarc]`:                                                       "expected the keys check, reason",
		`skip: [{check: dns.dmark, reason: none}]`:                                "did you mean dns.dmarc?",
		`skip: [{check: control.nodes, reason: none}]`:                            "cannot be skipped",
	} {
		_, err := Load(assembleSuite(t), writeConfig(t, content))
		require.ErrorContains(t, err, want, content)
		assert.NotContains(t, err.Error(), "hunter2")
	}
}

func TestNodesGetSkipButNotNotify(t *testing.T) {
	suite := assembleSuite(t)
	loaded, err := Load(suite, writeConfig(t, `
use_by_default: true
skip: [{check: dns.dmarc, reason: no outgoing mail}]
notify:
  webhook: {url: {file: url}}
  mail: {`+validMailKeys+`, user: ann, password: {file: password}}`))
	require.NoError(t, err)
	assert.Empty(t, loaded.SecretRefs())

	portable, err := loaded.Portable()
	require.NoError(t, err)
	assert.Len(t, portable.Settings, 1)

	onNode, err := portable.Decode(suite)
	require.NoError(t, err)
	assert.Contains(t, SkipReasons(onNode.Scope()), "dns.dmarc")
}

func TestNotifyOfAnotherUserCannotReadRootsSecret(t *testing.T) {
	need.Root(t)
	path := writeConfig(t, "notify: {webhook: {url: {file: url}}}")
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "url"), []byte("no URL"), 0o600))
	require.NoError(t, os.Chown(path, nobodyUID, 0))

	settings, err := LoadNotify(assembleSuite(t), []string{path})
	require.NoError(t, err)
	assert.ErrorContains(t, settings.Channels[0].Send(t.Context(), notify.TestMessage()), "nobody")
}
