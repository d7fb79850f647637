package secrets

import (
	"context"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

type contextKey struct{}

// NewContext returns a context from which [RedactLogLine] takes the secrets of the run.
func NewContext(ctx context.Context, set *Set) context.Context {
	return context.WithValue(ctx, contextKey{}, set)
}

// secretNameRegexp matches the name of a setting that holds a secret. The name must end with the telling word, because
// password_file and token_ttl hold none.
const secretNameRegexp = `(?:[\w.-]*(?:password|passwd|passphrase|secret|secret_?id|token|credentials|` +
	`(?:api|access|secret|private)[_.-]?key|(?:bind|root)_?pw)|\b(?:[\w.-]*[._-])?(?:pass|pwd|pw))`

// uuidRegexp matches the form of a Consul token.
const uuidRegexp = `[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}`

// quotedRegexp matches a quoted value, also if its closing quote was cut off.
const quotedRegexp = `\\".*?(?:\\"|$)|"(?:[^"\\]|\\.)*"?|'[^']*'?`

// logSecretPatterns match the ways in which programs log a credential. The capture groups hold the text before and
// after it. The patterns guess more than [platform.Redact] may, because nothing is concluded from a log line's values.
var logSecretPatterns = []*lazyregexp.Regexp{
	// password=VALUE. Only a space ends the value, because a password may contain any punctuation.
	lazyregexp.New(`(?i)(` + secretNameRegexp + `\\?["']?\s*=>?\s*)(?:` + quotedRegexp + `|\S)\S*`),
	// password: "VALUE", password 'VALUE', Erlang's {password,<<"VALUE">>} and SQL's IDENTIFIED BY 'VALUE'.
	lazyregexp.New(`(?i)((?:` + secretNameRegexp + `|identified by)(?:\\?["']?\s*[:,]\s*(?:<<)?|\s+))(?:` + quotedRegexp + `)`),
	// password: VALUE, unless the value is a word or a path, as in "cannot read the token: permission denied".
	lazyregexp.New(`(?i)(` + secretNameRegexp + `:\s*)(?:[^\s/]\S*)?[\d!#$%&*+=?@^~]\S*`),
	// --password VALUE
	lazyregexp.New(`(?i)(\s--?` + secretNameRegexp + `\s+)[^\s-]\S*`),
	// The connection string of Go's MySQL driver, user:VALUE@tcp(host).
	lazyregexp.New(`(\b[\w.-]+:)\S+(@(?:tcp|unix)\()`),
	// The credentials of HTTP and SASL.
	lazyregexp.New(`(\b(?:Bearer|Basic|AUTH PLAIN)\s+)[\w.~+/-]{12,}=*`),
	// A Consul token cannot be told from other UUIDs. One that is a part of a path or a name, such as a disk's, stays.
	lazyregexp.New(`((?:^|[^\w/-]))` + uuidRegexp),
}

// quotedConfigPatterns match a credential in a part of a configuration file that a log quotes. The capture group holds
// the text before it.
var quotedConfigPatterns = []*lazyregexp.Regexp{
	// <password>VALUE</password>, and <key name="ldap_password"><value>VALUE</value> as in localconfig.xml.
	lazyregexp.New(`(?i)((?:<(?:\w+:)?` + secretNameRegexp + `(?:\s[^<>]*)?|` + secretAttributeRegexp + `[^<>]*)>` +
		`(?:\s*<value>)?)\s*(?:<!\[CDATA\[|[^<\s])(?:[^<]|<[^/])*`),
	// <property name="password" value="VALUE"/>
	lazyregexp.New(`(?i)(` + secretAttributeRegexp + `\s+value=)(?:` + quotedRegexp + `)`),
	// Consul's encrypt = "VALUE" and other keys. These names also have harmless values, which are shorter or paths.
	lazyregexp.New(`(?i)((?:\bencrypt|(?:encrypt|encryption|gossip|signing|master|auth)[_.-]?key)\\?["']?\s*[=:]\s*\\?["']?)` +
		`(?:[\w+/-]{8,}=+|[\w+][\w+/-]{11,})`),
}

// secretAttributeRegexp matches the attribute that names an XML element as a secret.
const secretAttributeRegexp = `\b(?:name|key|n)=\\?["']` + secretNameRegexp + `\\?["']`

// RedactLogLine returns a line of another program's log without the secrets of the run, and without anything that may
// be a secret. Carbonio keeps the passwords of its databases in Consul, so only their place in a line gives them away.
//
// Call it before the line is shortened or changed in any other way, because a changed secret is no longer found.
func RedactLogLine(ctx context.Context, line string) string {
	if set, ok := ctx.Value(contextKey{}).(*Set); ok {
		line = set.currentMatcher().removeFromText(line)
	}

	line = platform.RedactURLLogins(line)
	for _, pattern := range logSecretPatterns {
		line = pattern.ReplaceAllString(line, "${1}"+platform.RedactionMarker+"${2}")
	}
	line = platform.Redact(line)

	// The widest guesses come last, because they may remove a word by which another rule recognises a secret.
	for _, pattern := range quotedConfigPatterns {
		line = pattern.ReplaceAllString(line, "${1}"+platform.RedactionMarker)
	}
	return strings.ToValidUTF8(redactArguments(line), "")
}
