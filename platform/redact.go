package platform

import (
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

// RedactionMarker is the text that replaces a secret.
const RedactionMarker = "[redacted]"

// secretWordRegexp matches the words that mark a setting, an option or a header as a secret.
const secretWordRegexp = `password|passwd|passphrase|secret|token|credentials|(?:licen[cs]e|api|access|private)[_-]?key`

// secretKeyRegexp matches the name of a setting whose value is a secret.
// "pass" and "pwd" match only as whole words, so that compress=yes and passno=2 are left alone.
const secretKeyRegexp = `\b(?:[\w.-]*(?:` + secretWordRegexp + `)[\w.-]*|(?:[\w.-]*[._-])?(?:pass|pwd))`

var (
	secretNamePattern = lazyregexp.New(`(?i)^-*` + secretKeyRegexp + `$`)

	// likelySecretNamePattern matches names that may belong to a secret. Besides words such as "password", it matches
	// abbreviations such as "pw", and words such as "community" that mean a secret only in some programs.
	likelySecretNamePattern = lazyregexp.New(
		`(?i)` + secretWordRegexp + `|pas|pwd|community|authorization|(?:pw|auth|key)$`)
)

// IsSecretName reports whether name is that of a setting whose value [Redact] removes, such as "proxy_password".
func IsSecretName(name string) bool { return secretNamePattern.MatchString(name) }

// ResemblesSecretName is like [IsSecretName], but also accepts names that only suggest a secret, such as "--authpass"
// and "--community". Use it where redacting a harmless value cannot change a verdict.
func ResemblesSecretName(name string) bool { return likelySecretNamePattern.MatchString(name) }

// secretKeyHints lists substrings for a quick test before the slower secretKeyRegexp runs.
// Every match of that regexp contains at least one of them.
var secretKeyHints = []string{"pass", "pwd", "secret", "token", "credentials", "key"}

// A redactionRule recognises one syntax in which files, mount options, URLs or headers hold a secret.
type redactionRule struct {
	// hints are lower-case substrings. A text that contains none of them cannot match, so the regexp is skipped.
	hints []string

	// pattern matches the secret. Its two capture groups hold the text before and after the secret, which is kept.
	pattern *lazyregexp.Regexp
}

var redactionRules = []redactionRule{
	// This rule redacts the query of a URL, because a signed URL carries its signature there.
	{[]string{"?"}, lazyregexp.New(`((?i:https?|ftp)://[^\s?"'<>]+\?)[^\s"'<>]+`)},

	// This rule redacts assignments such as password=… in mount options, INI files and connection strings.
	{secretKeyHints, lazyregexp.New(
		`(?i)(` + secretKeyRegexp + `["']?[ \t]*=[ \t]*)(?:"[^"\n]*"|'[^'\n]*'|[^\s,;&"']+)`,
	)},

	// This rule redacts JSON members such as "token": "…".
	{secretKeyHints, lazyregexp.New(`(?i)("` + secretKeyRegexp + `"[ \t]*:[ \t]*)"(?:[^"\\\n]|\\.)*"`)},

	// This rule redacts passwords in the syntax of netrc(5) and apt_auth.conf(5).
	{[]string{"login"}, lazyregexp.New(`(?i)(\blogin[ \t]+\S+[ \t]+password[ \t]+)\S+`)},

	// This rule redacts the credentials in an HTTP Authorization header.
	{[]string{"authorization"}, lazyregexp.New(`(?i)(\bauthorization["']?[ \t]*[:=][ \t]*["']?\w+[ \t]+)[^\s"']+`)},

	// This rule redacts the body of a PEM private key.
	{[]string{"private key"}, lazyregexp.New(`(-----BEGIN [A-Z ]*PRIVATE KEY(?: BLOCK)?-----)[^-]*`)},
}

// Redact returns text with every secret that is recognisable by its syntax replaced by [RedactionMarker].
// The text may come from a file, a mount table, a URL or a remote server.
func Redact(text string) string {
	text = RedactURLLogins(text)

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

// mountPasswordPattern matches the password in a mount source such as curlftpfs#user:password@host or
// //domain/user%password@host/share. It does not match nas:/volume/@mail, where the slash directly after the colon
// begins a path. In a source that begins with //, however, the password may begin with a slash.
var mountPasswordPattern = lazyregexp.New(`^(?:(//[^:%]+[:%]|[^/:%]+%).+|([^/:%]+:)[^/].*)@`)

// RedactMountSource returns the source of a mount without its password. [Redact] does not apply this rule,
// because in other texts the same syntax is a harmless address, such as mailto:reports@example.com.
func RedactMountSource(source string) string {
	return mountPasswordPattern.ReplaceAllString(source, "${1}${2}"+RedactionMarker+"@")
}
