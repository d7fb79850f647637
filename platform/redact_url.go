package platform

import (
	"regexp"
	"strings"
)

// brokenLoginMarker replaces a login whose password has a slash. A client takes the text before that slash for a host
// and an invalid port. The marker keeps the colon and the slash, so that a judge can still see the mistake.
const brokenLoginMarker = RedactionMarker + ":" + RedactionMarker + "/" + RedactionMarker

var (
	// plainLoginPattern matches a login without slashes or quotes, and the @ after it (RFC 3986 §3.2.1).
	plainLoginPattern = regexp.MustCompile(`^[^/"']+@`)

	// nameAndColonPattern captures the text after the first colon, which is either a port or a password.
	// It does not match an IPv6 address in brackets.
	nameAndColonPattern = regexp.MustCompile(`^[^\[:"']*:(.*)`)

	// portPattern matches a port, or a variable in its place, and any punctuation that ends the URL there.
	portPattern = regexp.MustCompile(`^(?:\d{1,5}|\$\{?[a-z_]+\}?)(?:$|["',;)>])`)

	// domainNamePattern matches text that begins with a host name of several labels, or with an IPv4 address.
	domainNamePattern = regexp.MustCompile(`^(?:(?:[\w-]+\.)+[A-Za-z]{2,}|\d+(?:\.\d+){3})(?:$|[^\w.-])`)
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

// redactLogin returns the part of a URL after "://" without its login.
// A path may contain an @ too, so the last @ ends the login only if the URL makes no sense otherwise.
func redactLogin(location string) string {
	at := strings.LastIndex(location, "@")
	if at < 0 {
		return location
	}
	login, rest := location[:at], location[at:]

	// A client that follows the standard connects to apparentHost.
	authority, _, hasSlash := strings.Cut(login, "/")
	apparentHost := authority[strings.LastIndex(authority, "@")+1:]

	afterColon := nameAndColonPattern.FindStringSubmatch(apparentHost)
	hasInvalidPort := afterColon != nil && !portPattern.MatchString(afterColon[1])

	// A password such as 12/ab or a@b/c yields a valid URL, but its real host is the more plausible one.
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
