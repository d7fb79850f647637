package checkstest

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// A shellCommand is one simple command of a script. Each operand counts as an input file, unless the command is known
// to write to that operand.
type shellCommand struct {
	name          string
	reads, writes []string
	isCopy        bool
	// isBackup is set for a copy that keeps both its source and any earlier copy.
	isBackup bool
	// chain numbers the command chains of a script. Commands that are joined by && or | have the same number.
	chain int
}

// shellTokenPattern matches a comment, an operator, a redirection, or a word with its quotes.
var shellTokenPattern = regexp.MustCompile(
	`#.*|&&|\|\||\d?>&\d|\d?>>?|[;|<\n()]|(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\(?s:.)|[^\s;|&<>()'"\\])+`)

var (
	commandSeparators       = []string{"&&", "|", "(", ")", "||", ";", "\n"}
	commandChainTerminators = []string{"||", ";", "\n"}
	// wordsBeforeProgramName are the words that can precede the name of a program.
	wordsBeforeProgramName = []string{"sudo", "!", "if", "then", "else", "do", "{"}
	// fileCopyPrograms lists the programs whose last operand is the file that they write.
	fileCopyPrograms = []string{"mv", "cp", "scp", "rsync", "install"}
	// programsIgnoringFileContent lists the programs that never read the content of the files that they are given.
	programsIgnoringFileContent = []string{"echo", "printf", "ls", "test", "[", "chmod", "chown", "mkdir", "rm", "touch"}
	// outputFileOptionsByProgram lists, for each program, the options that name a file to write.
	outputFileOptionsByProgram = map[string][]string{
		"openssl": {"-out", "-keyout"},
		"wget":    {"-O"},
		"curl":    {"-o"},
		"gpg":     {"-o", "--output"},
		"iconv":   {"-o"},
	}
)

// parseShellCommands splits a script into its commands, including those that it passes to su -c or sh -c.
func parseShellCommands(script string) []shellCommand {
	var commands []shellCommand
	var words []string
	chain := 0

	tokens := shellTokenPattern.FindAllString(script+"\n", -1)
	for len(tokens) > 0 {
		token := tokens[0]
		tokens = tokens[1:]

		switch {
		case strings.HasPrefix(token, "#"):
		case token == "-c" && len(tokens) > 0 && slices.ContainsFunc(words, startsNestedShell):
			tokens = append(shellTokenPattern.FindAllString(unquoteWord(tokens[0]), -1), tokens[1:]...)
			words = nil
		case !slices.Contains(commandSeparators, token):
			words = append(words, unquoteWord(token))
		case len(words) > 0:
			commands = append(commands, newShellCommand(words, chain))
			words = nil
			if slices.Contains(commandChainTerminators, token) {
				chain++
			}
		}
	}
	return commands
}

func startsNestedShell(program string) bool {
	return program == "su" || program == "sh" || program == "bash"
}

func unquoteWord(word string) string {
	if n := len(word); n > 1 && word[0] == word[n-1] && (word[0] == '\'' || word[0] == '"') {
		return word[1 : n-1]
	}
	return word
}

func newShellCommand(words []string, chain int) shellCommand {
	for len(words) > 1 && slices.Contains(wordsBeforeProgramName, words[0]) {
		words = words[1:]
	}

	command := shellCommand{name: path.Base(words[0]), chain: chain}
	overwritesOperands := command.name == "tee" && !slices.Contains(words, "-a")
	for i, word := range words[1:] {
		previous := strings.TrimLeft(words[i], "12") // drops the descriptor of a redirection such as 2>
		isFile := word != "" && word[0] != '-' && word != "/dev/null" && !strings.ContainsAny(word, "<>")

		switch {
		case !isFile, previous == ">>":
		case previous == ">", slices.Contains(outputFileOptionsByProgram[command.name], previous), overwritesOperands:
			command.writes = append(command.writes, word)
		case !slices.Contains(programsIgnoringFileContent, command.name):
			command.reads = append(command.reads, word)
		}
	}

	last := len(command.reads) - 1
	if last > 0 && slices.Contains(fileCopyPrograms, command.name) && !slices.Contains(words, "-d") {
		command.isCopy = true
		command.isBackup = command.name == "cp" && slices.Contains(words, "--backup=numbered")
		command.writes = append(command.writes, command.reads[last])
		command.reads = command.reads[:last]
	}
	return command
}
