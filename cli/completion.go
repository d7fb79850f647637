package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/runner"
)

// addCompletionCommand adds cobra's completion command to root, and makes it fail for an unknown shell.
func addCompletionCommand(root *cobra.Command) {
	root.InitDefaultCompletionCmd()
	completion, _, err := root.Find([]string{"completion"})
	if err != nil {
		return
	}

	completion.Short = "Print a completion script for your shell"
	completion.Long = `Print a completion script for your shell. To see how to install the script, run
"carbonio-check completion SHELL --help".`
	completion.Args = cobra.ArbitraryArgs
	completion.RunE = func(cmd *cobra.Command, _ []string) error {
		shells := xslices.Map(cmd.Commands(), (*cobra.Command).Name)
		return fmt.Errorf("specify one of these shells: %s", strings.Join(shells, ", "))
	}
}

// completeCheckNames returns a shell completion that offers the names of all modules and checks.
func completeCheckNames(suite checks.Suite) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		candidates := []string{runner.AllChecksKeyword + "\tAll checks"}
		if !cmd.HasParent() {
			candidates = append(candidates, observe.OutagesKeyword+"\tWhether mail, webmail and Carbonio's programs work")
		}
		for _, module := range suite.Modules() {
			candidates = append(candidates, module.Name+"\t"+describeSubject(module))
			for _, check := range module.Checks {
				candidates = append(candidates, check.ID+"\t"+check.Title)
			}
		}
		return candidates, cobra.ShellCompDirectiveNoFileComp
	}
}

// completeFlagValues makes the shell offer a fixed list of values for a flag of cmd.
func completeFlagValues(cmd *cobra.Command, flagName string, values ...string) {
	_ = cmd.RegisterFlagCompletionFunc(flagName, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
}
