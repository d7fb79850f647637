package cli

import (
	"path/filepath"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/config"
)

// systemConfigPath is a variable so that tests can substitute a file of their own.
var systemConfigPath = config.SystemFile

// newConfiguredEnv is newCommandEnv for a command to which the system's configuration can apply. It updates
// configPaths, the value from addSystemConfigFlag, to the files that the command must read.
func newConfiguredEnv(cmd *cobra.Command, suite checks.Suite, configPaths *[]string) app.Env {
	env := newCommandEnv(cmd, suite)
	if isDisabled, _ := cmd.Flags().GetBool("no-config"); isDisabled {
		*configPaths = nil
		return env
	}

	// This machine's settings and waivers say nothing about a mounted image, or about the servers that the user types.
	root, _ := cmd.Flags().GetString("root")
	if len(*configPaths) > 0 || cmd.Flags().Changed("servers") || root != "" && filepath.Clean(root) != "/" {
		return env
	}

	applies, note := config.AppliesByDefault(suite, systemConfigPath)
	if applies {
		*configPaths = []string{systemConfigPath}
	}
	if note != "" {
		env.ConfigNotes = []string{note}
	}
	return env
}
