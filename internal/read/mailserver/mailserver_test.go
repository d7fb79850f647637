package mailserver

import (
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestParseSMTP(t *testing.T) {
	for text, want := range map[string]Server{
		"localhost":                  {"smtp", "localhost", 25},
		"a.example.net:587":          {"smtp", "a.example.net", 587},
		"a.example.net:465":          {"smtps", "a.example.net", 465},
		"[a.example.net]":            {"smtp", "a.example.net", 25},
		"[a.example.net]:submission": {"smtp", "a.example.net", 587},
		"2001:db8::25":               {"smtp", "2001:db8::25", 25},
		"[IPv6:2001:db8::25]:2525":   {"smtp", "2001:db8::25", 2525},
		"SMTPS://[::1]/":             {"smtps", "::1", 465},
		"smtp://a.example.net:465":   {"smtp", "a.example.net", 465},
	} {
		got, err := ParseSMTP(text)
		require.NoError(t, err, text)
		assert.Equal(t, want, got)
	}
}

func TestRefusalsRepeatNothing(t *testing.T) {
	for text, want := range map[string]string{
		"":                     "none of these forms",
		"smtp://a/hunter2":     "none of these forms",
		"smtp://::1:587":       "none of these forms",
		"smtp://ann:hunter2@a": "a login",
		"ann:hunter2":          "the port",
		"a:0":                  "the port",
		"a:65536":              "the port",
		"[ann:hunter2]":        "the brackets",
		"hunter2://a":          "the scheme",
		"imap://a":             "the scheme",
	} {
		_, err := ParseSMTP(text)
		require.ErrorContains(t, err, want, text)
		assert.NotContains(t, err.Error(), "hunter2")
	}
}

func TestExplain(t *testing.T) {
	for server, want := range map[Server]string{
		{"smtp", "a", 465}:  "try smtps://a:465$",
		{"smtps", "a", 587}: "try smtp://a:587$",
		{"smtps", "a", 465}: "^EOF$",
	} {
		assert.Regexp(t, want, server.Explain(io.EOF))
	}
}

// Errors show a valid server, so it must not be able to hold a login.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{"smtp://a.example.net:587", "smtps://[::1]/", "smtp://ann:secret@a", "[a]:smtps", "fe80::1%a"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		server, err := ParseSMTP(text)
		if err != nil {
			return
		}
		assert.NotContains(t, text, "@")

		again, err := ParseSMTP(server.Scheme + "://" + server.Address())
		require.NoError(t, err)
		assert.Equal(t, server, again)
	})
}
