package platform

import (
	"regexp"
	"strings"
)

// Redacted stands where a secret stood.
const Redacted = "[redacted]"

// secretKinds are the forms in which files, mounts, URLs and headers hold secrets.
// The first group of each is what stays.
var secretKinds = []struct {
	words []string // one of them is in every text that the form matches, in lower case
	form  *regexp.Regexp
}{
	// https://user:password@host, and a token in the place of the user (RFC 3986 3.2.1).
	{[]string{"@"}, regexp.MustCompile(`(\w://)[^/\s"'@]+(?:@[^/\s"'@]+)*(@)`)},
	// A signed URL: the signature is in the query.
	{[]string{"?"}, regexp.MustCompile(`((?i:https?|ftp)://[^\s?"'<>]+\?)[^\s"'<>]+`)},
	// password=…, license_key = "…": mount options, INI files, connection strings.
	{keyWords, regexp.MustCompile(`(?i)(` + secretKey + `["']?[ \t]*=[ \t]*)(?:"[^"\n]*"|'[^'\n]*'|[^\s,;&"']+)`)},
	// "token": "…" of JSON.
	{keyWords, regexp.MustCompile(`(?i)("` + secretKey + `"[ \t]*:[ \t]*)"(?:[^"\\\n]|\\.)*"`)},
	// netrc(5) and apt_auth.conf(5).
	{[]string{"login"}, regexp.MustCompile(`(?i)(\blogin[ \t]+\S+[ \t]+password[ \t]+)\S+`)},
	{[]string{"authorization"}, regexp.MustCompile(`(?i)(\bauthorization["']?[ \t]*[:=][ \t]*["']?\w+[ \t]+)[^\s"']+`)},
	{[]string{"private key"}, regexp.MustCompile(`(-----BEGIN [A-Z ]*PRIVATE KEY-----)[^-]*`)},
}

// secretKey is the name of a value that is a secret. pass and pwd are whole words:
// compress=yes and passno are none.
const secretKey = `\b(?:[\w.-]*(?:password|passwd|passphrase|secret|token|credentials|licen[cs]e_?key|api_?key|access_?key|private_?key)[\w.-]*|(?:[\w.-]*[._-])?(?:pass|pwd))`

var keyWords = []string{"pass", "pwd", "secret", "token", "credentials", "key"}

// Redact leaves the secrets out of a text of a file, a mount, a URL or a peer: those
// that are recognised by their form.
func Redact(text string) string {
	lower := strings.ToLower(text)
	for _, kind := range secretKinds {
		for _, word := range kind.words {
			if strings.Contains(lower, word) {
				text = kind.form.ReplaceAllString(text, "${1}"+Redacted+"${2}")
				break
			}
		}
	}
	return text
}

// sourceLogin is a password in what is mounted: curlftpfs#user:password@host, //user%password@host/share.
var sourceLogin = regexp.MustCompile(`^((?://)?[^/:%]+[:%])(?:[^/].*)(@)`)

// RedactSource leaves the password out of the source of a mount. Elsewhere the same form is
// an address, as in mailto:reports@example.com.
func RedactSource(source string) string {
	return sourceLogin.ReplaceAllString(source, "${1}"+Redacted+"${2}")
}
