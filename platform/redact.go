package platform

import (
	"regexp"
	"slices"
	"strings"
)

// RedactionMarker is the text that replaces a secret.
const RedactionMarker = "[redacted]"

// secretKeyRegexp matches the name of a setting whose value is a secret.
// "pass" and "pwd" match only as whole words, so that compress=yes and passno=2 are left alone.
const secretKeyRegexp = `\b(?:[\w.-]*(?:password|passwd|passphrase|secret|token|credentials|licen[cs]e_?key|api_?key|access_?key|private_?key)[\w.-]*|(?:[\w.-]*[._-])?(?:pass|pwd))`

// secretKeyHints lists substrings for a quick test before the slower secretKeyRegexp runs.
// Every match of that regexp contains at least one of them.
var secretKeyHints = []string{"pass", "pwd", "secret", "token", "credentials", "key"}

// A redactionRule recognises one syntax in which files, mount options, URLs or headers hold a secret.
type redactionRule struct {
	// hints are lower-case substrings. A text that contains none of them cannot match, so the regexp is skipped.
	hints []string

	// pattern matches the secret. Its two capture groups hold the text before and after the secret, which is kept.
	pattern *regexp.Regexp
}

var redactionRules = []redactionRule{
	// This rule redacts user:password, or a token, before the @ of a URL (RFC 3986 §3.2.1).
	{[]string{"@"}, regexp.MustCompile(`(\w://)[^/\s"'@]+(?:@[^/\s"'@]+)*(@)`)},

	// This rule redacts the query of a URL, because a signed URL carries its signature there.
	{[]string{"?"}, regexp.MustCompile(`((?i:https?|ftp)://[^\s?"'<>]+\?)[^\s"'<>]+`)},

	// This rule redacts assignments such as password=… in mount options, INI files and connection strings.
	{secretKeyHints, regexp.MustCompile(
		`(?i)(` + secretKeyRegexp + `["']?[ \t]*=[ \t]*)(?:"[^"\n]*"|'[^'\n]*'|[^\s,;&"']+)`,
	)},

	// This rule redacts JSON members such as "token": "…".
	{secretKeyHints, regexp.MustCompile(`(?i)("` + secretKeyRegexp + `"[ \t]*:[ \t]*)"(?:[^"\\\n]|\\.)*"`)},

	// This rule redacts passwords in the syntax of netrc(5) and apt_auth.conf(5).
	{[]string{"login"}, regexp.MustCompile(`(?i)(\blogin[ \t]+\S+[ \t]+password[ \t]+)\S+`)},

	// This rule redacts the credentials in an HTTP Authorization header.
	{[]string{"authorization"}, regexp.MustCompile(`(?i)(\bauthorization["']?[ \t]*[:=][ \t]*["']?\w+[ \t]+)[^\s"']+`)},

	// This rule redacts the body of a PEM private key.
	{[]string{"private key"}, regexp.MustCompile(`(-----BEGIN [A-Z ]*PRIVATE KEY-----)[^-]*`)},
}

// Redact returns text with every secret that is recognisable by its syntax replaced by [RedactionMarker].
// The text may come from a file, a mount table, a URL or a remote server.
func Redact(text string) string {
	lowerCase := strings.ToLower(text)
	for _, rule := range redactionRules {
		if containsAnySubstring(lowerCase, rule.hints) {
			text = rule.pattern.ReplaceAllString(text, "${1}"+RedactionMarker+"${2}")
		}
	}
	return text
}

func containsAnySubstring(s string, substrings []string) bool {
	return slices.ContainsFunc(substrings, func(substring string) bool { return strings.Contains(s, substring) })
}

// mountPasswordPattern matches the password in a mount source such as curlftpfs#user:password@host
// or //user%password@host/share.
var mountPasswordPattern = regexp.MustCompile(`^((?://)?[^/:%]+[:%])(?:[^/].*)(@)`)

// RedactMountSource returns the source of a mount without its password. [Redact] does not apply this rule,
// because in other texts the same syntax is a harmless address, such as mailto:reports@example.com.
func RedactMountSource(source string) string {
	return mountPasswordPattern.ReplaceAllString(source, "${1}"+RedactionMarker+"${2}")
}
