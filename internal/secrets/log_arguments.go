package secrets

import (
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// These limits bound the work on one line, which a remote client may have filled.
const (
	// maxCommandBytes is how far before an option its program is sought.
	maxCommandBytes = 512
	// maxLoggedArguments is the number of arguments after which the rest of a line is removed. No report shows as many.
	maxLoggedArguments = 100
)

// argumentPunctuation is what a log puts around an argument.
const argumentPunctuation = "\"'`\\,;:.()[]"

var (
	// argumentNamePattern captures an option, or the name in NAME=VALUE.
	argumentNamePattern = lazyregexp.New(`(?:^|[\s"'\x60\[(,=])(--?[A-Za-z][\w.-]*=?|\w[\w.-]*=)`)
	// argumentGapPattern matches what separates two arguments, in a command line or in a list such as ['-w', 'VALUE'].
	argumentGapPattern = lazyregexp.New(`^(?:\\?["'],\s*|(?:\\?["']|,)?\s+)`)
	// argumentValuePattern matches a value. Only a space ends it, because a password may contain any punctuation.
	argumentValuePattern = lazyregexp.New(`^(?:` + quotedRegexp + `)?(?:\\ |\S)*`)
)

// Unlike the command of a custom check, a log holds prose and the commands of all programs. These patterns match the
// harmless text that would look like one of passwordOptions.
var (
	// harmlessLeadPattern matches the text before an option that takes no password.
	harmlessLeadPattern = lazyregexp.New(`(?:^|[^\w.-])(?:[Oo]ption|flag|mkdir|cp|rsync|tar|git|make|ssh|scp|ps|grep|` +
		`sysctl|ip6?tables|systemctl(?: [a-z-]+)?|journalctl|check_procs)(?: -\w+)* ["']?$`)
	// harmlessOptionPattern matches the JVM's options, an HTTP method, and long options with one dash.
	harmlessOptionPattern = lazyregexp.New(`^-(?:X(?:X:|(?:m[nsx]|ss)\d|log)|X ?(?:GET|HEAD|POST|PUT|PATCH|DELETE)\b|` +
		`(?:[a-z]+(?:-[a-z]+)+|pass(?:word|in|out)?|port|path|print|addr(?:ess)?|advertise|agentlib)(?:[\s=:]|$))`)
	// harmlessValuePattern matches a path, a boolean, or the next option.
	harmlessValuePattern = lazyregexp.New(`^(?:/[a-z]+/[\w./@-]*|true|false|--[a-z-]+)$`)
)

// redactArguments returns a log line without the passwords among the arguments of the commands that it quotes.
func redactArguments(line string) string {
	var redacted strings.Builder
	copied := 0

	for i, match := range argumentNamePattern.FindAllStringSubmatchIndex(line, maxLoggedArguments+1) {
		start, end := match[2], match[3]
		if i == maxLoggedArguments {
			return redacted.String() + line[copied:max(copied, start)] + platform.RedactionMarker
		}
		if end < copied {
			continue
		}

		before := line[max(0, start-maxCommandBytes):start]
		for _, value := range findPasswordValues(before, line[start:end], line[start:]) {
			if start+value.start >= copied {
				redacted.WriteString(line[copied:start+value.start] + platform.RedactionMarker)
			}
			copied = max(copied, start+value.end)
		}
	}
	return redacted.String() + line[copied:]
}

// findPasswordValues returns the passwords that the argument at the start of text sets, in their order. There may be two,
// because -proxypass is either -p with a value, or a name that a value follows.
func findPasswordValues(before, name, text string) []loggedValue {
	var values []loggedValue
	for _, option := range passwordOptions {
		optionName := option.name.FindString(text)
		if optionName == "" || harmlessLeadPattern.MatchString(before) {
			continue
		}

		value := readLoggedValue(text, len(optionName))
		isWrongGuess := option.program == nil && (harmlessOptionPattern.MatchString(text) || value.isHarmless())
		if !isWrongGuess && option.takes(before, value.text) {
			values = append(values, value)
			break
		}
	}

	// In a structured log, "key=" names an entry of a map or a store.
	if name != "key=" && platform.ResemblesSecretName(strings.TrimSuffix(name, "=")) {
		if value := readLoggedValue(text, len(name)); mayBePassword(value.text) && !value.isHarmless() {
			values = append(values, value)
		}
	}
	return values
}

// A loggedValue is the value of an argument in a log line.
type loggedValue struct {
	start, end int
	// text is the value without the punctuation around it.
	text string
}

// readLoggedValue returns the value that follows the name in text[:nameEnd].
func readLoggedValue(text string, nameEnd int) loggedValue {
	start := nameEnd
	if text[nameEnd-1] != '=' {
		start += len(argumentGapPattern.FindString(text[nameEnd:]))
	}

	raw := argumentValuePattern.FindString(text[start:])
	return loggedValue{start: start, end: start + len(raw), text: strings.Trim(raw, argumentPunctuation)}
}

func (v loggedValue) isHarmless() bool {
	return harmlessValuePattern.MatchString(v.text) || v.text == strings.Trim(platform.RedactionMarker, argumentPunctuation)
}
