package checkstest

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"carbonio-check/checks"
)

// RequireHarmlessRemedy fails on a remedy that writes over a file that it reads, or whose advice is no words.
func RequireHarmlessRemedy(t *testing.T, check *checks.Check, remedy checks.Remedy) {
	t.Helper()
	byNode := map[string]string{}
	for _, step := range remedy {
		byNode[step.Node] += step.Run + "\n"
		if strings.Contains("\n"+step.Advice, "\n#") {
			t.Errorf("%s: advice is given without #, which a report adds where it is needed: %q", check.ID, step.Advice)
		}
	}
	for _, script := range byNode {
		if file := overwritten(script); file != "" {
			t.Errorf("%s: a remedy writes over %s, which it reads: write to another name, then && mv\n%s", check.ID, file, remedy)
		}
	}
}

// harmlessByAnyName judges a case again with each file that a remedy reads called like each
// that it writes to the current folder: people choose the same names as we do.
func harmlessByAnyName(t *testing.T, m *checks.Module, suite checks.Suite, c Case, findings []checks.Finding) {
	t.Helper()
	pairs := map[[2]string]bool{}
	for _, f := range findings {
		var reads, writes []string
		for _, command := range commands(f.Remedy.String()) {
			reads, writes = append(reads, command.reads...), append(writes, command.writes...)
		}
		for _, written := range slices.DeleteFunc(writes, path.IsAbs) {
			for _, read := range reads {
				pairs[[2]string{read, written}] = path.IsAbs(read)
			}
		}
	}
	maps.DeleteFunc(pairs, func(_ [2]string, isFile bool) bool { return !isFile })
	for pair := range pairs {
		if renamed, ok := c.replaced(t, suite, pair[0], path.Join(path.Dir(pair[0]), pair[1])); ok {
			again, _ := m.Judge(renamed.Scope, checks.NewObservations(renamed.Seen))
			for _, f := range again {
				RequireHarmlessRemedy(t, f.Check, f.Remedy)
			}
		}
	}
}

// overwritten is the first file that a script reads and then writes over. It may replace one by
// mv or cp, if that runs only where all since the reading has succeeded.
func overwritten(script string) string {
	read := map[string]int{} // in which list of commands, last
	var made []string
	for _, c := range commands(script) {
		for _, file := range c.reads {
			read[file] = c.list
		}
		for _, file := range c.writes {
			for source, list := range read {
				replaces := c.copies && list == c.list && !slices.Contains(c.reads, source)
				if sameFile(source, file) && !replaces && (!slices.Contains(made, file) || slices.Contains(c.reads, source)) {
					return file
				}
			}
			made = append(made, file)
		}
		if c.name == "mv" && len(c.reads) > 0 {
			delete(read, c.reads[0]) // it is in safety
		}
	}
	return ""
}

// sameFile says whether two names may be of one file: the current folder is not known.
func sameFile(a, b string) bool {
	a, b = path.Clean(a), path.Clean(b)
	return a == b || strings.HasSuffix(a, "/"+b) || strings.HasSuffix(b, "/"+a)
}

// A command is a simple one of the shell. Whatever it is given and does not write, it may read.
type command struct {
	name          string
	reads, writes []string
	copies        bool
	list          int // commands joined by && or | have the same
}

var (
	token = regexp.MustCompile(`#.*|&&|\|\||\d?>&\d|\d?>>?|[;|<\n()]|(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\(?s:.)|[^\s;|&<>()'"\\])+`)
	// outputs are the options that name the file which a program writes.
	outputs = map[string][]string{"openssl": {"-out", "-keyout"}, "wget": {"-O"}, "curl": {"-o"}, "gpg": {"-o", "--output"}, "iconv": {"-o"}}
	// readNothing are the programs that take nothing out of the files which they are given.
	readNothing = []string{"echo", "printf", "ls", "test", "[", "chmod", "chown", "mkdir", "rm", "touch"}
)

// commands cuts a script into its commands, also those that it gives to su -c.
func commands(script string) []command {
	var out []command
	var words []string
	list := 0
	for tokens := token.FindAllString(script+"\n", -1); len(tokens) > 0; tokens = tokens[1:] {
		switch t := tokens[0]; {
		case t[0] == '#':
		case t == "-c" && len(tokens) > 1 && slices.ContainsFunc(words, func(w string) bool { return w == "su" || w == "sh" || w == "bash" }):
			tokens, words = slices.Concat(tokens[:1], token.FindAllString(unquoted(tokens[1]), -1), tokens[2:]), nil
		case !slices.Contains([]string{"&&", "|", "(", ")", "||", ";", "\n"}, t):
			words = append(words, unquoted(t))
		case len(words) > 0:
			out, words = append(out, newCommand(words, list)), nil
			if t == "||" || t == ";" || t == "\n" {
				list++
			}
		}
	}
	return out
}

func unquoted(word string) string {
	if n := len(word); n > 1 && word[0] == word[n-1] && (word[0] == '\'' || word[0] == '"') {
		return word[1 : n-1]
	}
	return word
}

func newCommand(words []string, list int) command {
	for len(words) > 1 && slices.Contains([]string{"sudo", "!", "if", "then", "else", "do", "{"}, words[0]) {
		words = words[1:]
	}
	c := command{name: path.Base(words[0]), list: list}
	for i, word := range words[1:] {
		switch before := strings.TrimLeft(words[i], "12"); {
		case word == "", word[0] == '-', word == "/dev/null", strings.ContainsAny(word, "<>"), before == ">>":
		case before == ">", slices.Contains(outputs[c.name], before), c.name == "tee" && !slices.Contains(words, "-a"):
			c.writes = append(c.writes, word)
		case !slices.Contains(readNothing, c.name):
			c.reads = append(c.reads, word)
		}
	}
	if last := len(c.reads) - 1; last > 0 && slices.Contains([]string{"mv", "cp", "scp", "rsync", "install"}, c.name) && !slices.Contains(words, "-d") {
		c.copies, c.reads, c.writes = true, c.reads[:last], append(c.writes, c.reads[last])
	}
	return c
}
