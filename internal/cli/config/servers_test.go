package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/internal/judge/mailsetup"
)

const serverSettings = `relay_host: SERVER # from main.cf
mailbox: {server: SERVER, user: a@example.net, password: {file: a}}
notify:
  mail:
    server: SERVER
    from: a@example.net
    to: b@example.net
`

func TestServersTakeTheSameForms(t *testing.T) {
	for server, host := range map[string]string{
		"a.example.net":       "a.example.net",
		"a.example.net:587":   "a.example.net",
		"[a.example.net]":     "a.example.net",
		"[a.example.net]:587": "a.example.net",
		"2001:db8::25":        "2001:db8::25",
		"[::1]:587":           "::1",
	} {
		file := File{Content: []byte(strings.ReplaceAll(serverSettings, "SERVER", server))}
		loaded, err := parseFiles(newSchema(assembleSuite(t)), []File{file})
		require.NoError(t, err, server)
		assert.Equal(t, host, mailsetup.Stated(loaded.Scope()).RelayHost)
		assert.Equal(t, server, mailSetting.Value(loaded.Scope()).Server)
	}
}

func TestErrorNamesTheLineOfTheField(t *testing.T) {
	valid := strings.ReplaceAll(serverSettings, "SERVER", "[a.example.net]:587")
	for recipient, want := range map[string]string{"root": ":7: notify.mail: to: expected", "a: b": ":7:"} {
		_, err := Load(assembleSuite(t), writeConfig(t, strings.Replace(valid, "b@example.net", recipient, 1)))
		assert.ErrorContains(t, err, want)
	}
}

func TestBracketsInOtherValuesStay(t *testing.T) {
	const others = "why: |\n  server: [a]:25\ntitle: \"relay_host: [a]\"\n"
	assert.Equal(t, others+`relay_host: "[a]:25"`, quoteBracketedServers(others+"relay_host: [a]:25"))
}

// Errors name lines, so the lines must keep their numbers.
func FuzzQuoteBracketedServers(f *testing.F) {
	f.Add("mailbox:\r\n  server: [::1]:993\r\n")
	f.Add("a: b\rrelay_host: [a]")
	f.Fuzz(func(t *testing.T, content string) {
		assert.Equal(t, strings.Count(content, "\n"), strings.Count(quoteBracketedServers(content), "\n"))
	})
}

func TestServersThatEarlierReleasesAcceptedStillLoad(t *testing.T) {
	const content = `relay_host: "[a.example.net]:smtp-alt"
mailbox: {server: "imap://a.example.net", user: a@example.net, password: {file: a}}`

	loaded, err := Load(assembleSuite(t), writeConfig(t, content))
	require.NoError(t, err)
	assert.Equal(t, "a.example.net", mailsetup.Stated(loaded.Scope()).RelayHost)
}
