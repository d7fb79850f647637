package repository

import (
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// The functions in this file decide which parts of a source file are recorded. The values that the judges need are
// kept, without logins. Any other text could be a password, so redact_words.go keeps only its known words.
// The result must parse like the original, with the same entries on the same lines, and the same problems.

var (
	// judgedRepoOptions are the options of a .repo file whose values the judges need.
	judgedRepoOptions = []string{"baseurl", "mirrorlist", "metalink", "gpgkey", "enabled", "gpgcheck", "repo_gpgcheck"}

	// aptOptionNames are the fields and options of sources.list(5). None of them takes a secret.
	aptOptionNames = slices.Concat(judgedDeb822Fields, deb822OptionFields, []string{
		"arch", "lang", "languages", "target", "targets", "pdiffs", "by-hash", "inrelease-path", "snapshot",
		"allow-insecure", "allow-weak", "allow-downgrade-to-insecure",
	})

	// aptOptionModifierPattern matches the end of an option's name that adds to its default, or removes from it.
	aptOptionModifierPattern = lazyregexp.New(`(?:[+-]|-add|-remove)$`)

	// linePartPattern matches a run of text without a carriage return or a NUL byte. An editor or apt may treat those
	// two characters as the end of a line.
	linePartPattern = lazyregexp.New(`[^\r\x00]+`)

	// listEntryPattern matches the start of a one-line entry.
	listEntryPattern = lazyregexp.New(`^\s*deb(?:-src)?(?:[\s\[]|$)`)

	// listOptionsPattern captures the options of a one-line entry, even if their closing bracket is missing.
	listOptionsPattern = lazyregexp.New(`^\W*deb(?:-src)?[^\[\w]*\[(.*?)(?:\](?:\W|$|[a-z+]+:)|\shttps?:|$)`)
)

// stripSecrets returns a source file in the form in which it may be recorded. Every line keeps its number.
func stripSecrets(file, content string) string {
	redactor := sourceRedactor{file: file, keepsContinuation: true}
	lines := xslices.Map(strings.Split(content, "\n"), redactor.redactLine)
	return platform.Redact(strings.Join(lines, "\n"))
}

// A sourceRedactor redacts the lines of one source file, in order.
type sourceRedactor struct {
	file string
	// keepsContinuation is set if the judges may need the next line, should that line be indented. An indented line
	// continues the value of the previous setting.
	keepsContinuation bool
}

func (r *sourceRedactor) redactLine(line string) string {
	// start is the position after a byte order mark, if the line has one.
	start := len(line) - len(text.TrimByteOrderMark(line))
	if strings.HasPrefix(line[start:], "#") || isRepoFile(r.file) && strings.HasPrefix(line[start:], ";") {
		return line[:start+1]
	}

	// The logins in URLs are redacted first, because a password may contain any of the characters at which the line is
	// split.
	line = redactLogins(line)

	switch {
	case isOneLineList(r.file):
		line = line[:min(len(stripAptListComment(line))+1, len(line))]
		return linePartPattern.ReplaceAllStringFunc(line, redactListLine)
	case isRepoFile(r.file):
		return line[:start] + linePartPattern.ReplaceAllStringFunc(line[start:], r.redactRepoLine)
	}
	return linePartPattern.ReplaceAllStringFunc(line, r.redactDeb822Line)
}

// redactListLine returns the part of a line in apt's one-line format that may be recorded.
func redactListLine(line string) string {
	if !isListEntry(line) {
		return omitUnknownWords(line)
	}

	match := listOptionsPattern.FindStringSubmatchIndex(line)
	if match == nil {
		return omitTrailingComment(line)
	}

	start, end := match[2], match[3]
	options := wordPattern.ReplaceAllStringFunc(line[start:end], redactListOption)
	return line[:start] + options + omitTrailingComment(line[end:])
}

// isListEntry reports whether a line, as a person sees it, begins with deb or deb-src.
func isListEntry(line string) bool {
	return listEntryPattern.MatchString(text.ReplaceOddCharacters(line))
}

func redactListOption(option string) string {
	name, _, hasValue := strings.Cut(option, "=")

	switch {
	case isAptOption(name):
		return option
	case hasValue && platform.IsSecretName(name):
		// Omit the option's name as well as its value. If the name stayed, platform.Redact would later replace the
		// value with a marker in square brackets. The marker's "]" would then look like the end of apt's "[options]".
		return omissionMark + "=" + omissionMark
	}
	return omitUnknownWords(option)
}

func isAptOption(name string) bool {
	return slices.Contains(aptOptionNames, aptOptionModifierPattern.ReplaceAllString(normalizeWord(name), ""))
}

// redactDeb822Line returns the part of a line in a .sources file that may be recorded.
func (r *sourceRedactor) redactDeb822Line(line string) string {
	if isSpaceByte(line[0]) {
		if r.keepsContinuation {
			return omitTrailingComment(line)
		}
		return omitUnknownWords(line)
	}

	name, value, isField := strings.Cut(line, ":")
	isKnownField := isField && isAptOption(name)
	r.keepsContinuation = false

	switch field := normalizeWord(name); {
	case isKnownField && field == "enabled" && parseAptBool(strings.TrimSpace(value)) != "":
		return line
	case !isKnownField, field == "types", field == "enabled":
		return omitUnknownWords(line)
	case field == "uris":
		return name + ":" + keepFirstWord(value)
	}

	r.keepsContinuation = true
	return name + ":" + omitTrailingComment(value)
}

// redactRepoLine returns the part of a line in a .repo file that may be recorded.
func (r *sourceRedactor) redactRepoLine(line string) string {
	trimmed := strings.Trim(line, " \t")
	if trimmed == "" {
		return line
	}

	isIndented := line[0] != trimmed[0]
	name, value, isOption := strings.Cut(line, "=")

	switch {
	case trimmed[0] == '[':
		r.keepsContinuation = true
		return redactSectionHeader(line)
	case isIndented && !r.keepsContinuation:
		return " " + omissionMark
	case isIndented, !isOption:
		return omitUnknownWords(line)
	}

	r.keepsContinuation = slices.Contains(judgedRepoOptions, strings.TrimRight(name, " \t"))
	if r.keepsContinuation {
		return name + "=" + keepFirstWord(value)
	}
	return omitUnknownWords(name) + "=" + platform.RedactionMarker
}

// redactSectionHeader returns a line "[name]" with any unknown words after the closing bracket replaced by "…". A
// single character after the bracket is kept. dnf accepts one stray byte there, but "…" is three bytes long and would
// be a syntax error.
func redactSectionHeader(line string) string {
	header, rest, isClosed := strings.Cut(line, "]")

	switch {
	case !isClosed:
		return omitUnknownWords(line)
	case len(strings.Trim(rest, " \t")) <= 1:
		return line
	}
	return header + "]" + omitUnknownWords(rest)
}

// redactRejections replaces the text that the rejections quote from the source lists by its redacted form.
func redactRejections(rejections []rejectedSourceList, aptLists []sourceFile) {
	for i := range rejections {
		rejected := &rejections[i]
		j := slices.IndexFunc(aptLists, func(file sourceFile) bool { return file.Path == rejected.Path })
		if j >= 0 && rejected.Line > 0 {
			rejected.requoteFromRedacted(stripSecrets(rejected.Path, aptLists[j].Text))
		}
	}
}

// requoteFromRedacted takes the rejection's line and offending word from the redacted content of its file.
func (r *rejectedSourceList) requoteFromRedacted(redactedContent string) {
	var entry repoEntry
	if entries := parseSourceFile(r.Path, redactedContent); len(entries) > 0 {
		entry = entries[entryIndexForLine(entries, r.Line)]
	}
	r.Raw = truncateQuotedText(entry.Raw)

	// For conflicting options, the offending word is an option's name, which is no secret.
	isWordHarmless := r.Code == problemConflictingOptions || strings.Contains(redactedContent, r.Word)

	switch {
	case isWordHarmless:
	case entry.Problem == r.Code:
		r.Word = truncateQuotedText(entry.ProblemWord)
	default:
		r.Word = omissionMark
	}
}

var (
	// aptTypeErrorPattern captures the first word of a malformed line in an error message of apt.
	aptTypeErrorPattern = lazyregexp.New(`^Type '(.*)' is not known`)

	// dnfValueErrorPattern captures the value in a message of dnf about an option, such as proxy.
	dnfValueErrorPattern = lazyregexp.New(`configuration (?:value|option): [^=]*=(.*?)(?: in /|$)`)

	// misreadLoginPattern captures the text of a word up to its last @, which may be a user name and a password. The
	// pattern requires no colon, because apt drops the colon when it prints a login that it has misread.
	misreadLoginPattern = lazyregexp.New(`(?:^|\s)'?(?:[\w+]+://)?(\S+)(?:@|%40)`)
)

// redactMessage returns a message of apt or dnf without the secrets that it may quote from a file.
func redactMessage(message string) string {
	message = redactLogins(message)
	message = replaceCaptured(aptTypeErrorPattern, message, redactListLine)
	message = replaceCaptured(dnfValueErrorPattern, message, omitUnknownWords)
	message = replaceCaptured(misreadLoginPattern, message, func(string) string { return platform.RedactionMarker })
	return platform.Redact(message)
}

// redactDNFURLs returns the URLs that dnf reports for an option, without secrets and empty items.
// dnf splits the value into words, so an item after the first may be any text, such as the rest of a password.
func redactDNFURLs(urls []string) []string {
	var redacted []string
	for _, url := range xslices.Filter(urls, func(url string) bool { return url != "" }) {
		url = redactLogins(url)
		if len(redacted) > 0 {
			url = omitUnknownWords(url)
		}
		redacted = append(redacted, platform.Redact(url))
	}
	return redacted
}
