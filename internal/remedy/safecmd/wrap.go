package safecmd

// This file keeps commands narrower than the screen. A pager turns a wider line into two when it is copied, and half a
// command can write half a line, or write to another file.

import (
	"slices"
	"strings"
	"unicode/utf8"

	"carbonio-check/checks/shell"
	"carbonio-check/internal/x/lazyregexp"
)

// maxWidth is the room for a command on a screen of 80 columns, where a report indents it by up to 15.
const maxWidth = 65

// A lineBreak is a place at which a line of shell text can be continued on the next.
type lineBreak struct {
	// at is the offset at which the next line starts.
	at   int
	kind breakKind
	// end is added to the first line, and start to the second.
	end, start string
	// startsLongWord is set between words if the second must be broken even on a line of its own.
	startsLongWord bool
}

// A breakKind ranks line breaks from the least to the most readable.
type breakKind int

const (
	insideWord breakKind = iota
	afterPunctuation
	afterQuotedSpace
	betweenWords
	betweenCommands
)

// Wrap returns the same commands in lines of at most maxWidth. They keep their meaning however they are indented.
//
// A longer word is continued through an empty command substitution, "$(" and ")", because after a backslash the next
// line's indentation would end the word. Comments are not wrapped, and neither are commands with a here-document.
// The form for a person stays as it is, because a report fits that to its screen.
func Wrap(command shell.Command) shell.Command {
	if command.IsRefused() {
		return command
	}

	wrap := func(script string) shell.Command { return fromScript(wrapScript(script, maxWidth, insideWord)) }
	if command.String() == command.OnRHEL() {
		return wrap(command.String()).ByHand(command)
	}
	return shell.PerOS(wrap(command.String()), wrap(command.OnRHEL())).ByHand(command)
}

// fromScript returns the command for text that was taken from a finished one, and has only been laid out anew.
func fromScript(script string) shell.Command {
	return shell.Commandf(shell.Format(strings.ReplaceAll(script, "%", "%%")))
}

// WrapBetweenWords is like [Wrap] for a screen of any width, but leaves a line too long before it breaks a word.
func WrapBetweenWords(script string, width int) string {
	return wrapScript(script, width, betweenWords)
}

// brokenWordPattern matches what [Wrap] inserts into a word.
var brokenWordPattern = lazyregexp.New(`'\$\(\n *\)'|"\$\(\n *\)"|\$\(\n *\)`)

// JoinBrokenWords undoes the breaks inside words, which a file does not need.
func JoinBrokenWords(script string) string { return brokenWordPattern.ReplaceAllString(script, "") }

// wrapScript uses no break that is less readable than worst.
func wrapScript(script string, width int, worst breakKind) string {
	if strings.Contains(script, "<<") {
		return script
	}

	var scanner breakScanner
	lines := strings.Split(script, "\n")
	for i, line := range lines {
		breaks := slices.DeleteFunc(scanner.findBreaks(line, width), func(candidate lineBreak) bool { return candidate.kind < worst })
		lines[i] = wrapLine(line, breaks, width)
	}
	return strings.Join(lines, "\n")
}

func wrapLine(line string, breaks []lineBreak, width int) string {
	indent := strings.Repeat(" ", len(line)-len(strings.TrimLeft(line, " "))+2)

	wordEnd := len(line)
	for i, candidate := range slices.Backward(breaks) {
		if candidate.kind >= betweenWords {
			breaks[i].startsLongWord = candidate.kind == betweenWords && len(indent)+wordEnd-candidate.at > width
			wordEnd = candidate.at + len(candidate.end)
		}
	}

	var wrapped strings.Builder
	prefix, from := "", 0
	for len(prefix)+len(line)-from > width && len(breaks) > 0 {
		i := chooseBreak(breaks, from+width-len(prefix), width)
		chosen := breaks[i]
		wrapped.WriteString(strings.TrimRight(prefix+line[from:chosen.at]+chosen.end, " ") + "\n")

		prefix, from = indent+chosen.start, chosen.at
		breaks = breaks[i+1:]
	}
	return wrapped.String() + prefix + line[from:]
}

// chooseBreak returns the index of the last of the most readable breaks that end the line by the limit, or else 0.
func chooseBreak(breaks []lineBreak, limit, width int) int {
	best := 0
	for i := 0; i < len(breaks) && breaks[i].at <= limit; i++ {
		// A break that leaves more than half of the line empty is only worth it if it keeps the next word whole.
		isBestTooEarly := breaks[best].at < limit-width/2 && (breaks[best].kind < betweenWords || breaks[best].startsLongWord)
		if breaks[i].at+len(breaks[i].end) <= limit && (breaks[i].kind >= breaks[best].kind || isBestTooEarly) {
			best = i
		}
	}
	return best
}

// A breakScanner finds the possible line breaks in the lines of a script.
type breakScanner struct {
	// quote is the mark of the open quotation, or 0. A quotation may span lines.
	quote byte
	// isInScript is set in the plain start of a quoted script for su, whose own shell understands the usual breaks.
	isInScript bool
}

// findBreaks returns no breaks for a line that fits the width, but still follows its quotes.
func (s *breakScanner) findBreaks(line string, width int) []lineBreak {
	var breaks []lineBreak
	// A substitution inside double quotes has quotes of its own, so the rest of its line stays whole.
	hasNestedQuotes := false

	for i := 0; i < len(line); i++ {
		c := line[i]
		s.isInScript = s.isInScript && strings.IndexByte("'\"`#\\", c) < 0

		switch {
		case c == '\\' && s.quote != '\'':
			i++
		case s.quote != 0 && c == s.quote:
			s.quote = 0
		case s.quote == 0 && (c == '\'' || c == '"'):
			s.quote = c
			s.isInScript = c == '\'' && strings.HasSuffix(line[:i], "su - zextras -c ")
		case s.quote == 0 && c == '#' && (i == 0 || line[i-1] == ' '):
			return breaks
		case s.quote == '"' && (c == '`' || strings.HasPrefix(line[i:], "$(") || strings.HasPrefix(line[i:], "${")):
			hasNestedQuotes = true
		case len(line) > width && !hasNestedQuotes && i+1 < len(line):
			if found, canBreak := s.breakBetween(line[:i+1], line[i+1]); canBreak {
				breaks = append(breaks, found)
			}
		}
	}
	return breaks
}

// punctuation has the characters that end a part of a path, a list, a pattern or a URL.
const punctuation = "/,+="

// breakBetween returns the line break between the start of a line and the next byte, if there can be one.
func (s *breakScanner) breakBetween(before string, next byte) (found lineBreak, canBreak bool) {
	found.at = len(before)
	last := before[len(before)-1]
	if strings.IndexByte(punctuation, last) >= 0 {
		found.kind = afterPunctuation
	}

	switch {
	case s.quote != 0 && !(s.isInScript && last == ' '):
		found.end, found.start = string(s.quote)+"$(", ")"+string(s.quote)
		if last == ' ' {
			found.kind = afterQuotedSpace
		}
		// Double quotes may hold variables.
		return found, utf8.RuneStart(next) && (s.quote == '\'' || found.kind > insideWord)

	case last != ' ':
		// Outside quotes, a break elsewhere could split an operator or the name of a variable.
		found.end, found.start = "$(", ")"
		return found, (found.kind == afterPunctuation || last == '.') && next != ' ' && next != '('

	case strings.HasSuffix(before, " && "), strings.HasSuffix(before, " || "), strings.HasSuffix(before, " | "):
		found.kind = betweenCommands
	case strings.HasSuffix(before, "; ") && next == '}':
		found.kind = betweenWords
	default:
		found.kind, found.end = betweenWords, `\`
	}

	// An operator stays with the word before it, and a redirection with its file.
	return found, strings.IndexByte(` \&|;#`, next) < 0 && !strings.HasSuffix(before, "> ") && strings.TrimSpace(before) != ""
}
