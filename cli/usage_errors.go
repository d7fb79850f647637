package cli

// This file words the mistakes in a command line, which the parsers would report in their own terms.

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"carbonio-check/internal/cli/help"
	"carbonio-check/internal/cli/output"
	"carbonio-check/platform"
)

// A flagGuess holds the flags of other programs that users try, and what to write instead.
type flagGuess struct {
	typed []string
	// meant is the flag that the command must have for the advice to work.
	meant, advice string
}

// flagGuesses are tried in this order.
var flagGuesses = []flagGuess{
	{[]string{"quiet", "silent", "q"}, "brief", "use --brief for a short report, or --changes to print only news"},
	{[]string{"format", "out", "report"}, "output", "use -o FORMAT or -o FORMAT=FILE"},
	{[]string{"host", "hosts", "node", "nodes", "H"}, "servers", "list the nodes with -i, or a cluster's servers with --servers"},
	{[]string{"host", "hosts", "node", "nodes", "H", "servers"}, "inventory", "list the nodes with -i"},
	{[]string{"password", "username", "U", "W", "D"}, "password-file", "give the login for --servers with --user and --password-file"},
}

// explainUsageErrors replaces the errors about flags and arguments for root and all commands below it.
func explainUsageErrors(root *cobra.Command) {
	root.SetFlagErrorFunc(explainFlagError)

	for queue := root.Commands(); len(queue) > 0; queue = append(queue[1:], queue[0].Commands()...) {
		if validate := queue[0].Args; validate != nil {
			queue[0].Args = explainArgumentErrors(validate)
		}
	}
}

func explainArgumentErrors(validate cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case validate(cmd, args) == nil:
			return nil
		case validate(cmd, nil) == nil:
			return explainUnexpectedArgument(cmd, args[0])
		}

		example, _, _ := strings.Cut(strings.TrimSpace(cmd.Example), "\n")
		if example == "" {
			return fmt.Errorf("expected %q", cmd.Use)
		}
		return fmt.Errorf("expected %q, as in %q", cmd.Use, example)
	}
}

// explainUnexpectedArgument returns the error of a command that takes only flags. A path probably lacks its flag.
func explainUnexpectedArgument(cmd *cobra.Command, argument string) error {
	if info, err := os.Stat(argument); err == nil {
		meant := "config"
		if info.IsDir() {
			meant = "state"
		}
		if cmd.Flags().Lookup(meant) != nil {
			return fmt.Errorf("unexpected argument %q: write --%s %s", argument, meant, argument)
		}
	}
	return fmt.Errorf("unexpected argument %q: this command takes only flags; see %s", argument, describeHelpCommand(cmd))
}

func explainFlagError(cmd *cobra.Command, err error) error {
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		return explainUnknownFlag(cmd, unknown)
	}
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return explainInvalidValue(invalid)
	}
	if missing, ok := errors.AsType[*pflag.ValueRequiredError](err); ok {
		return explainMissingValue(missing.GetFlag())
	}
	if malformed, ok := errors.AsType[*pflag.InvalidSyntaxError](err); ok {
		return fmt.Errorf("unknown flag %s: see %s", malformed.GetSpecifiedFlag(), describeHelpCommand(cmd))
	}
	return err
}

func explainMissingValue(flag *pflag.Flag) error {
	placeholder, _ := help.DescribeFlag(flag)
	return fmt.Errorf("--%s needs a value: write --%[1]s %s", flag.Name, placeholder)
}

func explainUnknownFlag(cmd *cobra.Command, unknown *pflag.NotExistError) error {
	name, dashes := unknown.GetSpecifiedName(), "--"
	if unknown.GetSpecifiedShortnames() != "" {
		dashes = "-"
	}

	var known []string
	cmd.Flags().VisitAll(func(flag *pflag.Flag) {
		if !flag.Hidden {
			known = append(known, "--"+flag.Name)
		}
	})

	if slices.Contains(known, "--output") && slices.Contains(output.FormatNames(output.ReportFormats()), name) {
		return fmt.Errorf("unknown flag --%s: write -o %[1]s, or -o %[1]s=FILE", name)
	}
	for _, guess := range flagGuesses {
		if slices.Contains(guess.typed, name) && slices.Contains(known, "--"+guess.meant) {
			return fmt.Errorf("unknown flag %s: %s", dashes+name, guess.advice)
		}
	}
	if nearest := platform.NearestWord(dashes+name, known); nearest != "" && dashes == "--" {
		return fmt.Errorf("unknown flag --%s: did you mean %s?", name, nearest)
	}
	return fmt.Errorf("unknown flag %s: see %s", dashes+name, describeHelpCommand(cmd))
}

// expectedValues describes the values of the flags whose type the library parses.
var expectedValues = map[string]string{
	"bool":        "true or false, or no value",
	"duration":    "a time such as 30s, 5m or 24h",
	"float64":     "a number",
	"int":         "a whole number",
	"int64":       "a whole number",
	"uint64":      "a whole number that is not negative",
	"intSlice":    "whole numbers with commas between them",
	"stringSlice": "words with commas between them",
}

func explainInvalidValue(invalid *pflag.InvalidValueError) error {
	flag, typed := invalid.GetFlag(), invalid.GetValue()

	if errors.Is(invalid, errEmptyValue) {
		return explainMissingValue(flag)
	}
	if _, err := strconv.ParseUint(typed, 10, 16); err == nil && flag.Value.Type() == "duration" {
		return fmt.Errorf("--%s %s needs a unit: write --%[1]s %[2]ss for seconds, %[2]sm for minutes or %[2]sh for hours", flag.Name, typed)
	}
	if expected, isLibraryType := expectedValues[flag.Value.Type()]; isLibraryType {
		return fmt.Errorf("--%s %q: expected %s", flag.Name, typed, expected)
	}
	return fmt.Errorf("--%s %q: %w", flag.Name, typed, invalid.Unwrap())
}

// describeHelpCommand returns the command that lists the flags of cmd. The root's own help is only an overview.
func describeHelpCommand(cmd *cobra.Command) string {
	if !cmd.HasParent() {
		return cmd.Name() + " all --help"
	}
	return cmd.CommandPath() + " --help"
}
