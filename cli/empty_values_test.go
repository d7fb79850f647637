package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// visitFlags calls visit for each flag of cmd and of the commands below it.
func visitFlags(cmd *cobra.Command, visit func(*cobra.Command, *pflag.Flag)) {
	cmd.Flags().VisitAll(func(flag *pflag.Flag) { visit(cmd, flag) })
	for _, child := range cmd.Commands() {
		visitFlags(child, visit)
	}
}

func TestEveryFlagRefusesAnEmptyValue(t *testing.T) {
	root := newTestCommand(t)

	visitFlags(root, func(cmd *cobra.Command, flag *pflag.Flag) {
		for _, value := range []string{"", " "} {
			args := slices.Concat(strings.Fields(cmd.CommandPath())[1:], []string{"--" + flag.Name + "=" + value})

			// The command must not run if the value is accepted.
			require.Error(t, cmd.ParseFlags(args), args)
			assert.Regexp(t, "^--"+flag.Name+` (needs a value|" ?": expected true or false)`, refusalOf(t, root, args...))
		}
	})
}

func TestAnEmptyValueIsRefusedBesideOthers(t *testing.T) {
	for _, args := range [][]string{
		{"clock", "--skip", "dns", "--skip", ""},
		{"clock", "--timezone", "", "--timezone", "UTC"},
		{"clock", "-c", ""},
	} {
		assert.Contains(t, refusalOf(t, newTestCommand(t), args...), "needs a value", args)
	}
}
