package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/notify"
	"carbonio-check/report/terminal"
)

func newNotifyTestCommand(suite checks.Suite) *cobra.Command {
	var configPaths []string
	cmd := &cobra.Command{
		Use:   "notify-test",
		Short: "Send a test alert",
		Long: `Send a test message to each mail recipient and to the webhook in the notify section of
the configuration, and request each heartbeat. Like a run, this command reads
` + config.SystemFile + `, unless you specify another file. It runs no checks.

The exit status is 0 if every message was accepted, and 2 otherwise.`,
		Example: "  carbonio-check notify-test",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			env, err := newConfiguredEnv(cmd, suite, &configPaths)
			if err != nil {
				return err
			}
			return sendTestNotifications(cmd.Context(), env, configPaths)
		},
	}

	addSystemConfigFlag(cmd, &configPaths)
	return cmd
}

func sendTestNotifications(ctx context.Context, env app.Env, configPaths []string) error {
	if len(configPaths) == 0 {
		return fmt.Errorf("%s is missing or has use_by_default: false, so name the configuration with -c", systemConfigPath)
	}

	// A mistake in any section would stop the scheduled run, so it fails the test too.
	loaded, err := config.LoadForRun(env.Suite, configPaths...)
	if err != nil {
		return err
	}
	env.Warn(loaded.Notes...)

	settings, err := config.LoadNotify(env.Suite, configPaths)
	if err != nil {
		return err
	}
	// A monitor may start to expect a heartbeat only once it has had one.
	channels := slices.Concat(settings.Channels, settings.Heartbeat.Channels(settings.ReadSecret))
	if len(channels) == 0 {
		return fmt.Errorf("neither notify.mail nor notify.webhook is set in %s; see man carbonio-check.yaml",
			strings.Join(configPaths, ", "))
	}

	var status error
	for _, channel := range channels {
		if err := channel.Send(ctx, notify.TestMessage()); err != nil {
			env.Warn(err.Error())
			status = app.ExitCannotRun
			continue
		}
		fmt.Fprintln(env.Stdout, "Sent a test alert to", channel.Name)
		if reply := channel.LastReply(); reply != "" {
			fmt.Fprintln(env.Stdout, "  The monitor replied:", terminal.SanitizeLine(reply))
		}
	}
	return status
}
