// Package shell builds the commands that administrators paste into a root shell.
//
// Names, paths and addresses come from files and servers, so they must never be read as shell syntax. This package is
// the only place that puts such values into a command. A command is a constant [Format] with arguments, and each
// argument is inserted as it is, quoted, or refused:
//
//	shell.Commandf("ls %s", "/opt/zextras") // ls /opt/zextras
//	shell.Commandf("ls %s", "/mnt/my disk") // ls '/mnt/my disk'
//	shell.Commandf("ls %s", "/opt; reboot") // refused
//
// Quoting would make the last value harmless too. It is refused because no real name looks like that, and a person
// cannot see at a glance that such a command is safe.
package shell

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unique"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// A Format is the constant part of a command or a sentence. It has the verbs of package fmt, so a percent sign is
// written as "%%". A string constant converts to Format by itself. A string variable does not, and must not be
// converted.
type Format string

// A Command is shell text in which no observed value can be read as syntax. It has one form for Ubuntu and one for RHEL;
// see [PerOS]. The zero value is the empty command.
type Command struct {
	ubuntu, rhel string
	isRefused    bool
	// byHand is zero unless a person does something else; see [Command.ByHand]. A handle keeps commands small and comparable.
	byHand unique.Handle[handForms]
}

// Refused is the command that results from an unsafe argument. A command that contains it is refused too.
var Refused = Command{isRefused: true}

// Commandf returns the command that the format and the arguments describe.
//
// An argument of type [Command] is inserted unchanged. A []string becomes several words, and any other value becomes
// one. A word is quoted if necessary. It is refused if it is empty, starts with a hyphen like an option, or fails
// [IsHarmless]. Inside quotes or a comment nothing can be quoted, so there it must pass [IsPlain].
func Commandf(format Format, args ...any) Command {
	command := expand(format, args, formatWord)
	if slices.ContainsFunc(args, isArgumentWithHandForm) {
		return command.withHandForms(expandByHand(format, args))
	}
	return command
}

// Sentencef is like [Commandf] for text that a person reads, which is shown between commands.
// It quotes nothing, and separates the items of a []string with commas. It refuses arguments that fail [IsHarmless].
func Sentencef(format Format, args ...any) Command { return expand(format, args, formatProse) }

// PerOS returns a command, or a part of one, that differs between the operating systems.
func PerOS(ubuntu, rhel Command) Command {
	return Command{ubuntu: ubuntu.ubuntu, rhel: rhel.rhel, isRefused: ubuntu.isRefused || rhel.isRefused}.
		withHandForms(handForms{ubuntu.handForms().ubuntu, rhel.handForms().rhel})
}

// Lines returns the commands that are not empty, one a line.
func Lines(commands ...Command) Command { return Join("\n", commands...) }

// Join returns the commands that are not empty, with a separator between them.
func Join(separator Format, commands ...Command) Command {
	var joined Command
	for _, command := range commands {
		joined.ubuntu = joinNonEmpty(joined.ubuntu, string(separator), command.ubuntu)
		joined.rhel = joinNonEmpty(joined.rhel, string(separator), command.rhel)
		joined.isRefused = joined.isRefused || command.isRefused
	}
	if !slices.ContainsFunc(commands, Command.differsByHand) {
		return joined
	}

	var forms handForms
	for _, command := range commands {
		forms = forms.then(separator, command.handForms())
	}
	return joined.withHandForms(forms)
}

func joinNonEmpty(left, separator, right string) string {
	if left == "" || right == "" {
		return left + right
	}
	return left + separator + right
}

// Quote returns text as one word, whatever special characters it has. It is for text that the program has composed,
// such as a sed script. The caller must check the observed values in it with [IsHarmless].
func Quote(text string) Command { return Command{ubuntu: text, rhel: text}.Quoted() }

// Quoted returns the command as one word, such as the argument of "su -c".
func (c Command) Quoted() Command {
	quoted := Command{ubuntu: quote(c.ubuntu), rhel: quote(c.rhel), isRefused: c.isRefused}
	if !c.differsByHand() {
		return quoted
	}

	commands, rest := c.handForms().cutCommands()
	return quoted.withHandForms(commands.Quoted().handForms().then("\n", rest))
}

// IsRefused reports whether an argument of the command was unsafe.
func (c Command) IsRefused() bool { return c.isRefused }

// String returns the command for Ubuntu, or "" if it is refused.
func (c Command) String() string {
	if c.isRefused {
		return ""
	}
	return c.ubuntu
}

// OnRHEL returns the command for RHEL, or "" if it is refused.
func (c Command) OnRHEL() string {
	if c.isRefused {
		return ""
	}
	return c.rhel
}

// plainCharacters have no special meaning to a shell.
const plainCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_/:@+,=%"

// syntaxCharacters end a quotation, start another command, or redirect one.
const syntaxCharacters = "'\"`$\\;&|<>"

// IsPlain reports whether all words can be put into a command without quoting.
// A word is not plain if it is empty, starts with a hyphen like an option, or has a character that a shell interprets.
func IsPlain(words ...string) bool {
	for _, word := range words {
		if word == "" || word[0] == '-' || strings.Trim(word, plainCharacters) != "" {
			return false
		}
	}
	return true
}

// IsHarmless reports whether none of the texts could be mistaken for a command, or hide one. Text from which a secret
// was removed is not harmless either, because a command with it would act on something that does not exist.
func IsHarmless(texts ...string) bool {
	isSuspicious := func(r rune) bool {
		return strings.ContainsRune(syntaxCharacters, r) || !unicode.IsPrint(r) || r == unicode.ReplacementChar
	}

	for _, text := range texts {
		if strings.ContainsFunc(text, isSuspicious) || strings.Contains(text, platform.RedactionMarker) {
			return false
		}
	}
	return true
}

// quote returns text as one word. It prefers double quotes to the hard to read '\” where they mean the same.
func quote(text string) string {
	switch {
	case IsPlain(text):
		return text
	case strings.Contains(text, "'") && !strings.ContainsAny(text, "\"`$\\!"):
		return `"` + text + `"`
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// A valueFormatter returns the values of one argument as they appear after the text before, and whether they are safe.
type valueFormatter func(before string, values []string) (text string, isSafe bool)

func formatWord(before string, values []string) (string, bool) {
	if !canQuoteAfter(before) {
		return strings.Join(values, " "), len(values) > 0 && IsPlain(values...)
	}

	words := make([]string, len(values))
	for i, value := range values {
		if value == "" || value[0] == '-' || !IsHarmless(value) {
			return "", false
		}
		words[i] = quote(value)
	}
	return strings.Join(words, " "), len(words) > 0
}

func formatProse(_ string, values []string) (string, bool) {
	return strings.Join(values, ", "), IsHarmless(values...)
}

// canQuoteAfter reports whether quotation marks that follow the script would be read as such. They would not inside
// other quotes, a comment or a here-document.
func canQuoteAfter(script string) bool {
	if strings.Contains(script, "<<") {
		return false
	}

	var closer byte // closer is the character that ends the current quotation or comment.
	for i := 0; i < len(script); i++ {
		switch c := script[i]; {
		case c == '\\' && (closer == 0 || closer == '"'):
			i++
		case closer != 0:
			if c == closer {
				closer = 0
			}
		case c == '\'', c == '"':
			closer = c
		case c == '#' && (i == 0 || unicode.IsSpace(rune(script[i-1]))):
			closer = '\n'
		}
	}
	return closer == 0
}

// verbPattern matches a verb of package fmt. The groups are the argument's index, as in "%[2]s", and the rest.
var verbPattern = lazyregexp.New(`%(?:\[([1-9])\])?([0-9.]*[a-z%])`)

// expand replaces the verbs of the format. It panics if the arguments do not fit them, which is a bug in the caller.
func expand(format Format, args []any, formatValues valueFormatter) Command {
	var command Command
	appendText := func(ubuntu, rhel string) {
		command.ubuntu += ubuntu
		command.rhel += rhel
	}

	rest := string(format)
	next, used := 0, 0
	for match := verbPattern.FindStringSubmatch(rest); match != nil; match = verbPattern.FindStringSubmatch(rest) {
		var literal string
		literal, rest, _ = strings.Cut(rest, match[0])
		appendText(literal, literal)

		index, verb := match[1], match[2]
		if verb == "%" {
			appendText("%", "%")
			continue
		}
		if index != "" {
			next = int(index[0] - '1')
		}
		if next >= len(args) {
			panic(fmt.Sprintf("shell: too few arguments for %q", format))
		}

		if part, isCommand := args[next].(Command); isCommand {
			appendText(part.ubuntu, part.rhel)
			command.isRefused = command.isRefused || part.isRefused
		} else {
			values := valuesOf(verb, args[next])
			ubuntu, isSafeOnUbuntu := formatValues(command.ubuntu, values)
			rhel, isSafeOnRHEL := formatValues(command.rhel, values)
			appendText(ubuntu, rhel)
			command.isRefused = command.isRefused || !isSafeOnUbuntu || !isSafeOnRHEL
		}

		next++
		used = max(used, next)
	}
	if used < len(args) {
		panic(fmt.Sprintf("shell: too many arguments for %q", format))
	}

	appendText(rest, rest)
	return command
}

func valuesOf(verb string, arg any) []string {
	if values, isList := arg.([]string); isList {
		return values
	}
	return []string{fmt.Sprintf("%"+verb, arg)}
}
