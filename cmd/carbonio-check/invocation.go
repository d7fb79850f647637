package main

// This file tells a report how the program was started.

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"carbonio-check/checks/shell"
	"carbonio-check/internal/cli/help"
	"carbonio-check/internal/model/invocation"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/machine"
	"carbonio-check/report/terminal"
)

// programName is the word with which the user has started the program.
var programName = "carbonio-check"

// describeInvocation returns what the command line tells about a run of checks.
func describeInvocation(cmd *cobra.Command) invocation.Invocation {
	wordsWithInventory := func(flag *pflag.Flag) []string {
		if flag.Name == "inventory" {
			return []string{"-i", invocation.InventoryPath}
		}
		return flagWords(flag)
	}

	return invocation.Invocation{
		Command:          repeatCommand(cmd, flagWords),
		InventoryCommand: repeatCommand(cmd, wordsWithInventory),
		IsUnderSudo:      isUnderSudo(),
	}
}

// repeatCommand returns a command line that runs the same checks as cmd, with the default output. It ends before "--".
func repeatCommand(cmd *cobra.Command, wordsOf func(*pflag.Flag) []string) string {
	words := append([]string{programName}, strings.Fields(cmd.CommandPath())[1:]...)
	if isUnderSudo() {
		words = slices.Insert(words, 0, "sudo")
	}

	words = append(words, namesBeforeDash(cmd)...)

	cmd.Flags().Visit(func(flag *pflag.Flag) {
		if group := help.GroupOf(flag); group != outputFlagGroup && group != scheduledFlagGroup && flag.Name != "debug" {
			words = append(words, wordsOf(flag)...)
		}
	})

	for i, word := range words {
		words[i] = terminal.SanitizeLine(word)
		if !shell.IsPlain(strings.TrimLeft(word, "-")) {
			words[i] = shell.Quote(words[i]).String()
		}
	}
	return strings.Join(words, " ")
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

	list, isList := flag.Value.(pflag.SliceValue)
	if !isList {
		return []string{name, flag.Value.String()}
	}

	var words []string
	for _, value := range list.GetSlice() {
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
