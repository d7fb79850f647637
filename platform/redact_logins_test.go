package platform

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRedactPasswordWithReservedCharacters(t *testing.T) {
	const brokenLogin = "https://[redacted]:[redacted]/[redacted]@h.example.com/x"

	for text, want := range map[string]string{
		"https://bob:hun/ter2@h.example.com/x":             brokenLogin,
		"https://bob:/hunter2/@h.example.com/x":            brokenLogin,
		"https://bob@example.com:hun/ter2@h.example.com/x": brokenLogin,
		"https://bob:hun/t@e?r2@h.example.com/x":           brokenLogin,
		"https://bob:12/hunter2@h.example.com/x":           "https://[redacted]@h.example.com/x",
		"https://bob:h@un/ter2@h.example.com/x":            "https://[redacted]@h.example.com/x",
		`https://bob:hun'te"r2@h/x`:                        "https://[redacted]@h/x",
		"https://bob:hunter2@@h/x":                         "https://[redacted]@h/x",
		"ldap://a:389,ldap://bob:it's@b,ldap://bob:x@c":    "ldap://a:389,ldap://[redacted]@b,ldap://[redacted]@c",
		"https://bob:hunter2@h.example.com/@group/x":       "https://[redacted]@h.example.com/@group/x",
		"api-key=hunter2":                                  "api-key=[redacted]",
		"-----BEGIN PGP PRIVATE KEY BLOCK-----\nhunter2\n": "-----BEGIN PGP PRIVATE KEY BLOCK-----[redacted]",
	} {
		assert.Equal(t, want, Redact(text), text)
		assert.Equal(t, want, Redact(want), "a second pass changes nothing")
	}
}

func TestRedactKeepsAtSignOutsideLogin(t *testing.T) {
	for _, text := range []string{
		"https://copr.example.com/results/@group/x",
		"https://mail.example.com:8443/home/bob@example.com",
		"http://nexus:8081/repository/zextras@26.6/ubuntu",
		"http://nexus:$port/a@b",
		"http://[fd00::1]:8080/home/bob@example.com",
		"file:///srv/a:b/@repo",
		`{"url":"http://db:80","mail":"bob@example.com"}`,
		`{"url":"http://db","mail":"bob@example.com"}`,
	} {
		assert.Equal(t, text, Redact(text))
	}
}

func TestRedactMountSourceWithUnusualLogin(t *testing.T) {
	for _, source := range []string{"//bob:/hunter2@nas/mail", "//DOMAIN/bob%hunter2@nas/mail", "bob%/hunter2@nas"} {
		assert.NotContains(t, RedactMountSource(source), "hunter2")
	}
}
