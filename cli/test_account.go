package cli

import (
	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/accountsetup"
	"carbonio-check/internal/cli/config"
)

func newTestAccountCommand(suite checks.Suite) *cobra.Command {
	var configPaths []string
	cmd := &cobra.Command{
		Use:   "test-account",
		Short: "Print a script that sets up a test account",
		Long: `Print a script that sets up a test account. With that account, each run logs in, sends
mail and receives it, so it can show that webmail and mail clients work on a quiet server.
This command changes nothing. Run it as root on a mailstore, read the script, and run it
with bash.

The script creates one account for each mailstore, saves the passwords in files that only
root can read, and adds the setting mailbox to ` + config.SystemFile + `,
unless you specify another file. It changes no existing account, and is safe to run twice.
See docs/reference/test-account.md.`,
		Example: "  carbonio-check test-account > test-account.sh",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return accountsetup.PrintScript(cmd.Context(), newCommandEnv(cmd, suite), configPaths, systemConfigPath)
		},
	}

	addSystemConfigFlag(cmd, &configPaths)
	return cmd
}
