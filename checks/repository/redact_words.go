package repository

import (
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// omissionMark replaces a word that is not recorded. The usual platform.RedactionMarker has square brackets, which
// would begin a section in a .repo file, and end the options of a one-line entry.
const omissionMark = "…"

// recordableWords are recorded even in text that was not understood, because they help a person to recognise the line.
var recordableWords = slices.Concat(aptOptionNames, judgedRepoOptions, strings.Fields(`
	deb deb-src dev debs src rpm type uri url urls suite component architecture signed_by signedby description
	name x-repolib-name proxy username password proxy_username proxy_password machine login
	main contrib non-free universe restricted multiverse stable bionic focal jammy noble bookworm amd64 arm64 i386
	0 1 yes no true false on off with without enable disable http https
	sudo echo tee cat curl wget apt apt-get sh eof head html doctype redacted`))

var (
	wordPattern = lazyregexp.New(`\S+`)

	// urlOrPathPattern matches a URL or a path, even a mistyped one, at the start of a text.
	urlOrPathPattern = lazyregexp.New(`^(?:` + strings.Join([]string{
		`[a-z][a-z\d+]*:/`,
		`[^\s:=,"'<>]{0,8}://`,
		mistypedSchemeRegexp,
		`\.?(?:[a-z\d-]+\.)+[a-z]{2,}(?::\d+)?/`, // A host name without a scheme.
		`/[a-z]+/`,
		`\$\{?[a-z_]+\}?(?:/|$)`, // A variable of dnf.
	}, "|") + `)[^\s"'<>]*`)

	// fragmentPattern matches the text up to the next character that has a meaning in some source file.
	fragmentPattern = lazyregexp.New(`^[^\s:=,;#|"'<>\[\]]+`)

	// vendorNamePattern matches the text by which the checks recognise a repository entry as Carbonio's or
	// PostgreSQL's.
	vendorNamePattern = lazyregexp.New(`(?i)repo\.zextras\.io|` + carbonioOrPGDGPattern.String())
)

// omitUnknownWords returns s with every word that might be a secret replaced by "…". It keeps the words in
// recordableWords, URLs, paths, delimiters and white space.
func omitUnknownWords(s string) string {
	var kept strings.Builder
	followsSecretName := false

	for s != "" {
		location := urlOrPathPattern.FindString(s)
		fragment := fragmentPattern.FindString(s)

		switch {
		case location != "" && !followsSecretName:
			fragment = location
			kept.WriteString(location)
		case fragment == "":
			fragment = s[:1]
			kept.WriteString(fragment)
		case slices.Contains(recordableWords, normalizeWord(fragment)):
			kept.WriteString(fragment)
		case followsSecretName:
			kept.WriteString(omissionMark)
		default:
			kept.WriteString(omitAllButVendorName(fragment))
		}

		followsSecretName = followsSecretName || platform.IsSecretName(fragment)
		s = s[len(fragment):]
	}
	return kept.String()
}

// omitAllButVendorName replaces s with "…", but keeps a vendor's name in s. For example, "myzextras1" becomes
// "…zextras…".
func omitAllButVendorName(s string) string {
	switch owner := vendorNamePattern.FindString(s); owner {
	case "":
		return omissionMark
	case s:
		return s
	default:
		return omissionMark + owner + omissionMark
	}
}

// normalizeWord returns a word as a person reads it, in lower case.
func normalizeWord(word string) string {
	return strings.ToLower(text.TrimBlanks(text.ReplaceOddCharacters(word)))
}

// keepFirstWord returns value with its first word unchanged. In the rest of value, it replaces any word that might be a
// secret with "…".
func keepFirstWord(value string) string {
	first := wordPattern.FindStringIndex(value)
	if first == nil {
		return value
	}
	return value[:first[1]] + omitUnknownWords(value[first[1]:])
}

// omitTrailingComment redacts the end of value, from a comment sign or from a word such as "password" onwards. In that
// part, it replaces any word that might be a secret with "…".
func omitTrailingComment(value string) string {
	for _, bounds := range wordPattern.FindAllStringIndex(value, -1) {
		start, end := bounds[0], bounds[1]
		name := strings.TrimRight(value[start:end], ":=")

		// A word such as "password" at the very end is kept, because no secret follows it.
		// It may be an apt component, or a line of an embedded key.
		introducesSecret := platform.IsSecretName(name) && text.TrimBlanks(value[end:]) != ""
		if introducesSecret || startsLikeComment(name) {
			return value[:start] + omitUnknownWords(value[start:])
		}
	}
	return value
}

// mistypedSchemeRegexp matches "https://" without its colon or its second slash.
const mistypedSchemeRegexp = `[htps]{3,6}(?::/|;?/+)`

// passwordStartRegexp matches the start of "user:password" in a URL. The text after the colon must not look like a port
// number or a variable, so "host:8080/" does not match.
const passwordStartRegexp = `[^\s/:@\[]*:\d*[^\d\s/@"',;>)?$]`

var (
	// loginWithSpacePattern captures a login whose password contains white space. It does not reach into a comment.
	loginWithSpacePattern = lazyregexp.New(`(?:https?|ftp)://(` + passwordStartRegexp + `[^\s@]*(?:\s+[^\s#@]\S*?)+)@`)

	// loginWithoutAtSignPattern captures a URL from its user name onwards, if no @ ends the login.
	loginWithoutAtSignPattern = lazyregexp.New(`(?:https?|ftp)://(` + passwordStartRegexp + `[^\s@]*)(?:\s|$)`)

	// loginAfterBadSchemePattern captures the login of a URL whose scheme is mistyped or missing.
	loginAfterBadSchemePattern = lazyregexp.New(
		`(?:^|[\s=,"'<\]])(?:` + mistypedSchemeRegexp + `)?([^\s/:=,"'<\[]+:[^\s/]\S*)@`)

	// tokenAfterBadSchemePattern captures a login without a password after a mistyped scheme.
	tokenAfterBadSchemePattern = lazyregexp.New(`(?:^|[\s=,"<])` + mistypedSchemeRegexp + `([^\s/:]+)@`)
)

// redactLogins returns a line without the logins of its URLs, including those that are malformed.
// A malformed URL stays malformed, so that the judges still report it.
func redactLogins(line string) string {
	const omittedLogin = omissionMark + ":" + omissionMark

	line = platform.RedactURLLogins(line)
	line = replaceCaptured(loginWithSpacePattern, line, func(string) string { return omittedLogin + " " + omissionMark })
	line = replaceCaptured(tokenAfterBadSchemePattern, line, func(string) string { return omissionMark })

	line = replaceCaptured(loginWithoutAtSignPattern, line, func(location string) string {
		// The text before the colon is kept, because it may be a host with a mistyped port and not a user name.
		name, rest, _ := strings.Cut(location, ":")
		return name + ":" + omitAllButVendorName(rest)
	})

	return replaceCaptured(loginAfterBadSchemePattern, line, func(login string) string {
		// A well-formed URL follows, as in "URIs:https://…", and its login is already redacted.
		if strings.Contains(login, "://") {
			return login
		}
		return omittedLogin
	})
}

// replaceCaptured returns s with the first group of each match of pattern replaced by the result of replace.
func replaceCaptured(pattern *lazyregexp.Regexp, s string, replace func(string) string) string {
	var replaced strings.Builder
	done := 0
	for _, match := range pattern.FindAllStringSubmatchIndex(s, -1) {
		start, end := match[2], match[3]
		replaced.WriteString(s[done:start] + replace(s[start:end]))
		done = end
	}
	return replaced.String() + s[done:]
}
