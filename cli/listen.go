package cli

import (
	"os"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/fleetrun"
	"carbonio-check/internal/cli/observe"
)

// newListenCommand returns the hidden command "listen", which carbonio-check fleet --listen runs on each node. The
// command starts a background copy of itself with the flag --stay, and returns once that copy has opened its ports.
func newListenCommand(suite checks.Suite) *cobra.Command {
	var opts observe.Options
	var inForeground bool
	cmd := &cobra.Command{
		Use:    "listen --brief --as NAME DIRECTORY",
		Short:  "Listen on the ports that other nodes must reach (used by fleet --listen)",
		Args:   cobra.ExactArgs(1),
		Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			runDir := args[0]
			if inForeground {
				return fleetrun.Listen(cmd.Context(), newCommandEnv(cmd, suite), opts, runDir)
			}
			return fleetrun.StartListener(cmd.InOrStdin(), runDir, append(os.Args[1:], "--stay"))
		},
	}

	addProbeFlags(cmd, suite, &opts)
	// The flag --brief is accepted because the playbook passes it. Its value is unused, because this command always
	// reads the control node's request from standard input.
	addFleetRequestFlag(cmd, new(bool))
	cmd.Flags().BoolVar(&inForeground, "stay", false, "Run in the foreground")
	return cmd
}
