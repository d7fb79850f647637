package subjects_test

// This file finds out which commands of a fix run if some of them fail. bash decides that: it runs the fix with a stub
// in place of each command, so none of the real commands is ever started.

import (
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/paste"
)

// A pastedCommand is one command or pipeline of a fix.
type pastedCommand struct {
	words []string
	// step is the index of the fix's step that has the command.
	step int
}

func (c pastedCommand) String() string { return strings.Join(c.words, " ") }

// A stubbedScript is a script in which command number N is replaced by "stub N".
type stubbedScript struct {
	text     string
	commands []pastedCommand
}

var (
	// shellTokenPattern matches a comment, an operator, or a word with its quotes.
	shellTokenPattern = regexp.MustCompile(
		`#.*|&&|\|\||[;|\n()]|(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\(?s:.)|>&|[^\s;|&()'"\\])+`)
	hereDocumentPattern = regexp.MustCompile(`(?s)<<'?EOF'?([^\n]*)\n.*?\nEOF`)
	// caseSyntaxPattern matches all of a case statement but the commands of its branches, which then run in turn.
	caseSyntaxPattern = regexp.MustCompile(`(?m)^case .* in$|^\w*\*\)|;;|^esac$`)

	shellSeparators = []string{"&&", "||", ";", "\n", ")"}
	// shellKeywords are syntax if they stand where a command would start.
	shellKeywords = []string{"if", "then", "elif", "else", "fi", "do", "done", "{", "}", "(", "!"}
)

// add appends the commands of one step.
func (s *stubbedScript) add(script string, step int) {
	script = hereDocumentPattern.ReplaceAllString(paste.Unwrap(script), "$1")
	script = caseSyntaxPattern.ReplaceAllString(script, "")

	var words []string
	openSubstitutions := 0

	for _, token := range shellTokenPattern.FindAllString(script+"\n", -1) {
		isInCommand := len(words) > 0
		switch {
		case token[0] == '#', token == "\\\n", token == "\n" && isInCommand && words[len(words)-1] == "|":
		case token == "(" && isInCommand:
			openSubstitutions++
			words = append(words, token)
		case token == ")" && openSubstitutions > 0:
			openSubstitutions--
			words = append(words, token)
		case openSubstitutions == 0 && slices.Contains(shellSeparators, token):
			s.addCommand(words, step)
			s.text += token + " "
			words = nil
		case !isInCommand && slices.Contains(shellKeywords, token):
			s.text += token + " "
		default:
			words = append(words, token)
		}
	}
}

func (s *stubbedScript) addCommand(words []string, step int) {
	command := pastedCommand{words: words, step: step}

	switch {
	case len(words) == 0:
	case slices.Contains([]string{"for", "while", "until"}, words[0]), strings.Contains(command.String(), " | while "):
		s.text += "for _ in 1 2 "
	case slices.Contains([]string{"break", "continue", "exit", "false"}, words[0]):
		s.text += words[0] + " "
	case words[0] == "set" && strings.Contains(command.String(), " -e"):
		s.text += "set -e "
	case words[0] == "su" && len(words) == 5 && words[3] == "-c":
		s.text += "( "
		s.add(unquote(words[4]), step)
		s.text += ") "
	default:
		if strings.ContainsAny(words[0][:1], ">|") {
			s.text += "&& " // The command takes the output of a group.
		}
		s.text += fmt.Sprintf("stub %d ", len(s.commands))
		s.commands = append(s.commands, command)
	}
}

// unquote reverses the quoting of package shell.
func unquote(word string) string {
	if word[0] != '\'' && word[0] != '"' {
		return word
	}
	return strings.ReplaceAll(word[1:len(word)-1], `'\''`, "'")
}

// A commandOutcome is the index of a command that ran, and whether it failed.
type commandOutcome struct {
	index     int
	hasFailed bool
}

// pasteWithFailuresScript pastes a stubbed script once for each choice of at most two failing commands. Two are needed
// to fail both a test and a command that it guards. Each paste prints one line.
const pasteWithFailuresScript = `
stub() { printf '%%s:' $1; if (($1 == first || $1 == second)); then printf 'failed '; false; else printf 'ok '; fi; }
for ((first = -1; first < %d; first++)); do for ((second = first; second < %[1]d; second++)); do
(
%s
printf end
)
echo
done; done
`

// pasteWithFailures returns, for each choice of failing commands, the commands that bash runs.
func (s *stubbedScript) pasteWithFailures(t *testing.T) [][]commandOutcome {
	t.Helper()
	output, err := exec.Command("bash", "-c", fmt.Sprintf(pasteWithFailuresScript, len(s.commands), s.text)).CombinedOutput()
	require.NoError(t, err, "%s\n%v", output, s.commands)

	var pastes [][]commandOutcome
	for line := range strings.Lines(string(output)) {
		line, isComplete := strings.CutSuffix(line, "end\n")
		require.True(t, isComplete, "a failure ends the administrator's session: %v", s.commands)

		var outcomes []commandOutcome
		for field := range strings.FieldsSeq(line) {
			number, result, _ := strings.Cut(field, ":")
			index, err := strconv.Atoi(number)
			require.NoError(t, err)
			outcomes = append(outcomes, commandOutcome{index: index, hasFailed: result == "failed"})
		}
		pastes = append(pastes, outcomes)
	}
	return pastes
}
