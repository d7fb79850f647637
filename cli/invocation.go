package cli

// This file tells a report how the program was started.

import (
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"carbonio-check/checks/shell"
	"carbonio-check/internal/cli/help"
	"carbonio-check/internal/cli/reporting"
	"carbonio-check/internal/model/invocation"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/machine"
	"carbonio-check/report/terminal"
)

// programName is the word with which the user has started the program.
var programName = "carbonio-check"

// goRunPattern matches the path of a program that "go run" has started, from a temporary directory or from Go's cache.
var goRunPattern = regexp.MustCompile(`/(go-build\d+/b\d+/exe|[0-9a-f]{64}-d)/[^/]+$`)

// describeInvocation returns what the command line tells about a run of checks.
func describeInvocation(cmd *cobra.Command) invocation.Invocation {
	wordsWithInventory := func(flag *pflag.Flag) []string {
		if flag.Name == "inventory" {
			return []string{"-i", invocation.InventoryPath}
		}
		return flagWords(flag)
	}

	return invocation.Invocation{
		Program:          repeatProgram(),
		Command:          repeatCommand(cmd, flagWords),
		InventoryCommand: repeatCommand(cmd, wordsWithInventory),
		IsUnderSudo:      isUnderSudo(),
	}
}

// newJob returns what the command line tells about the job of a command that has --notify. configPaths and configErr are
// those of [newConfiguredEnv].
func newJob(cmd *cobra.Command, configPaths []string, configErr error) reporting.Job {
	words := slices.Concat(strings.Fields(cmd.CommandPath())[1:], namesBeforeDash(cmd))
	return reporting.Job{Command: strings.Join(words, " "), ConfigPaths: configPaths, ConfigErr: configErr}
}

// repeatCommand returns a command line that runs the same checks as cmd, with the default output. It ends before "--".
func repeatCommand(cmd *cobra.Command, wordsOf func(*pflag.Flag) []string) string {
	words := slices.Concat(programWords(), strings.Fields(cmd.CommandPath())[1:], namesBeforeDash(cmd))
	cmd.Flags().Visit(func(flag *pflag.Flag) {
		if group := help.GroupOf(flag); group != outputFlagGroup && group != scheduledFlagGroup && flag.Name != "debug" {
			words = append(words, wordsOf(flag)...)
		}
	})
	return joinForShell(words)
}

// repeatProgram returns the beginning of a command line that starts the program as the user did.
func repeatProgram() string { return joinForShell(programWords()) }

// programWords returns the words of [repeatProgram]. The file that "go run" has built may be deleted when the run ends,
// so such a program is named by its package.
func programWords() []string {
	words := []string{programName}
	if build, ok := debug.ReadBuildInfo(); ok && goRunPattern.MatchString(programName) {
		words = []string{"go", "run", build.Path}
	}

	if isUnderSudo() {
		return slices.Insert(words, 0, "sudo")
	}
	return words
}

// joinForShell returns the words as a command line that is safe to paste.
func joinForShell(words []string) string {
	return strings.Join(xslices.Map(words, func(word string) string {
		if shell.IsPlain(strings.TrimLeft(word, "-")) {
			return word
		}
		return shell.Quote(terminal.SanitizeLine(word)).String()
	}), " ")
}

// namesBeforeDash returns the arguments of cmd without the options that a subcommand passes on to Ansible.
func namesBeforeDash(cmd *cobra.Command) []string {
	names := cmd.Flags().Args()
	if dash := cmd.ArgsLenAtDash(); dash >= 0 && cmd.HasParent() {
		return names[:dash]
	}
	return names
}

// flagWords returns the arguments that give a flag its present value.
func flagWords(flag *pflag.Flag) []string {
	name := "--" + flag.Name
	if flag.NoOptDefVal != "" {
		return []string{strings.TrimSuffix(name+"="+flag.Value.String(), "="+flag.NoOptDefVal)}
	}
	if flag.Shorthand != "" {
		name = "-" + flag.Shorthand
	}

	var words []string
	for _, value := range listValues(flag) {
		words = append(words, name, value)
	}
	return words
}

// isUnderSudo reports whether the user's own shell is not root's. After "sudo -i" or "sudo su -", sudo's variables are
// set too, but its command is a shell.
func isUnderSudo() bool {
	command := strings.Fields(os.Getenv("SUDO_COMMAND"))
	isInteractiveShell := len(command) > 0 &&
		slices.Contains([]string{"su", "sh", "bash", "zsh", "fish"}, filepath.Base(command[0])) &&
		xslices.All(command[1:], func(word string) bool { return word == "root" || word[0] == '-' })

	return machine.SudoCallerUID() != "" && machine.SudoCallerUID() != "0" && !isInteractiveShell
}
