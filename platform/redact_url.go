package platform

import (
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

// brokenLoginMarker replaces "user:password" in a URL if the password contains a slash. Such a URL is broken: in
// https://user:pa/ss@host, a client reads "user" as the host and "pa" as an invalid port. The marker keeps the colon
// and the slash, so that a check can still detect this mistake after redaction.
const brokenLoginMarker = RedactionMarker + ":" + RedactionMarker + "/" + RedactionMarker

var (
	// plainLoginPattern matches a login without slashes or quotes, and the @ after it (RFC 3986 §3.2.1).
	plainLoginPattern = lazyregexp.New(`^[^/"']+@`)

	// nameAndColonPattern captures the text after the first colon, which is either a port or a password.
	// It does not match an IPv6 address in brackets.
	nameAndColonPattern = lazyregexp.New(`^[^\[:"']*:(.*)`)

	// portPattern matches the text after the colon in a URL if that text is a port number or a variable such as $port.
	// Punctuation that ends the URL, such as a closing quote, may follow.
	portPattern = lazyregexp.New(`^(?:\d{1,5}|\$\{?[a-z_]+\}?)(?:$|["',;)>])`)

	// domainNamePattern matches text that begins with a host name of several labels, or with an IPv4 address.
	domainNamePattern = lazyregexp.New(`^(?:(?:[\w-]+\.)+[A-Za-z]{2,}|\d+(?:\.\d+){3})(?:$|[^\w.-])`)
)

// RedactURLLogins returns text without the login of any URL in it, even if the password has characters that a URL
// does not allow there, such as a slash. It is one of the rules that [Redact] applies.
func RedactURLLogins(text string) string {
	if !strings.Contains(text, "@") {
		return text
	}

	parts := strings.Split(text, "://")
	for i := 1; i < len(parts); i++ {
		end := strings.IndexAny(parts[i], " \t\n\f\r")
		if end < 0 {
			end = len(parts[i])
		}
		parts[i] = redactLogin(parts[i][:end]) + parts[i][end:]
	}
	return strings.Join(parts, "://")
}

// redactLogin takes the part of a URL after "://", and returns that part with its "user:password" redacted. An @ after
// the first slash usually belongs to the path. Such an @ counts as the end of the password only if the URL would
// otherwise have an invalid port or an implausible host.
func redactLogin(location string) string {
	at := strings.LastIndex(location, "@")
	if at < 0 {
		return location
	}
	login, rest := location[:at], location[at:]

	// Find the host and port that a standard URL parser would see: the text before the first slash, after any @.
	authority, _, hasSlash := strings.Cut(login, "/")
	apparentHost := authority[strings.LastIndex(authority, "@")+1:]

	afterColon := nameAndColonPattern.FindStringSubmatch(apparentHost)
	hasInvalidPort := afterColon != nil && !portPattern.MatchString(afterColon[1])

	// With a password such as 12/ab, the text user:12/ab@example.com is a valid URL for the host "user", port 12.
	// Detect this case: the apparent host is not a domain name, but a domain name follows the last @.
	hasLaterHost := strings.Contains(authority, ":") && !strings.ContainsAny(login, `"'[`) &&
		!domainNamePattern.MatchString(apparentHost) && domainNamePattern.MatchString(rest[1:])

	switch {
	case hasInvalidPort && hasSlash:
		return brokenLoginMarker + rest
	case hasInvalidPort, hasLaterHost:
		return RedactionMarker + rest
	}
	return plainLoginPattern.ReplaceAllString(location, RedactionMarker+"@")
}
