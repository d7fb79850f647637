package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/internal/cli/output"
	"carbonio-check/internal/cli/reporting"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

const (
	// defaultStateDir is the directory in which a run with --changes stores its results for the next run.
	defaultStateDir = "/var/lib/carbonio-check"
	// defaultRemindAfter is the time after which --changes reports an unchanged problem again.
	defaultRemindAfter = 7 * 24 * time.Hour
)

// addProbeFlags adds the flags of a command that probes this machine.
// It also sets cmd.PreRun, which collects the flags that the check modules define into opts.FlagSettings.
func addProbeFlags(cmd *cobra.Command, suite checks.Suite, opts *observe.Options) {
	flags := cmd.Flags()
	flags.SortFlags = false

	flags.StringArrayVarP(&opts.InventoryPaths, "inventory", "i", nil,
		"Ansible inventory `PATH`, a file or a folder, with the group_vars and host_vars beside it (repeatable)")
	flags.StringVar(&opts.NodeName, "as", "", "`NAME` of this node in the inventory (default: hostname -f)")
	flags.BoolVar(&opts.NoDiscovery, "no-discovery", false,
		"without an inventory, do not look for the other nodes in LDAP and the clusters' configuration")
	flags.StringVar((*string)(&opts.Phase), "phase", "",
		"`PHASE`: preinstall, health or upgrade (default: health when Carbonio is installed)")
	flags.StringVar(&opts.UpgradeTo, "to", "", "with --phase upgrade, the `RELEASE` to upgrade to")
	addReleaseFlag(cmd, &opts.Release)
	addConfigFlag(cmd, &opts.ConfigPaths)

	flags.StringSliceVar(&opts.Skip, "skip", nil,
		"leave out a `CHECK` or a subject (repeatable); the verdict is then PASSED or FAILED, never READY")
	flags.DurationVar(&opts.Timeout, "timeout", runner.DefaultTimeout, "how long one probe may take")
	addDeadlineFlag(cmd, &opts.Deadline)
	flags.IntVarP(&opts.Parallel, "parallel", "j", runner.DefaultParallel, "how many probes to run in parallel")

	readSettingFlags := addSettingFlags(flags, suite)
	cmd.PreRun = func(*cobra.Command, []string) { opts.FlagSettings = readSettingFlags() }

	flags.StringVar(&opts.Root, "root", "/", "read another root file system: a mounted image at `DIR`")

	_ = cmd.RegisterFlagCompletionFunc("skip", completeCheckNames(suite))
	completeFlagValues(cmd, "phase", string(checks.Preinstall), string(checks.Health), string(checks.Upgrade))
}

// addSettingFlags adds the flags that the check modules declare for their settings, such as --trace. Call the returned
// function after the command line has been parsed, to get the settings that the user gave as flags.
func addSettingFlags(flags *pflag.FlagSet, suite checks.Suite) func() checks.Settings {
	boolFlags := map[string]*bool{}
	stringFlags := map[string]*string{}
	for _, setting := range suite.Settings() {
		info := setting.About()
		if info.Flag == "" {
			continue
		}

		if _, isString := info.Default.(string); isString {
			stringFlags[setting.Name()] = flags.String(info.Flag, "", info.Doc)
		} else {
			boolFlags[setting.Name()] = flags.Bool(info.Flag, false, info.Doc)
		}
	}

	return func() checks.Settings {
		given := checks.Settings{}
		for name, value := range boolFlags {
			if *value {
				given[name] = true
			}
		}
		for name, value := range stringFlags {
			if *value != "" {
				given[name] = *value
			}
		}
		return given
	}
}

// addReportFlags adds the flags of a command that writes a report.
func addReportFlags(cmd *cobra.Command, opts *reporting.Options) {
	flags := cmd.Flags()
	flags.SortFlags = false

	addOutputFlag(cmd, &opts.Outputs, output.FormatNames(output.ReportFormats()))
	flags.StringVar(&opts.FailOn, "fail-on", reporting.FailOnFail,
		"`LEVEL` that counts against the exit status: fail, warn or, with --changes, new")
	completeFlagValues(cmd, "fail-on", reporting.FailOnLevels...)

	flags.BoolVar(&opts.ChangesOnly, "changes", false,
		"show only what has changed since the last run; print nothing if nothing has")
	addStateDirFlag(cmd, &opts.StateDir)
	flags.DurationVar(&opts.RemindAfter, "remind", defaultRemindAfter,
		"with --changes, report unchanged problems again after this long")

	flags.StringVar(&opts.BundlePath, "bundle", "",
		"also write the report and its observations to `FILE`, a .tar.gz, for support")
	flags.BoolVar(&opts.Pseudonymise, "pseudonymise", false, "replace account names with consistent pseudonyms")
	flags.BoolVar(&opts.EveryPass, "every-pass", false,
		fmt.Sprintf("list every result, even if a check has more than %d", checks.MaxListedFindings))
	flags.BoolVar(&opts.Verbose, "verbose", false, "show everything on the screen, without summaries")
}

func addOutputFlag(cmd *cobra.Command, outputs *[]string, formatNames []string) {
	cmd.Flags().StringArrayVarP(outputs, "output", "o", []string{"tty"},
		"`FORMAT[=FILE]`, repeatable: "+strings.Join(formatNames, ", "))
	completeFlagValues(cmd, "output", formatNames...)
}

func addReleaseFlag(cmd *cobra.Command, release *string) {
	cmd.Flags().StringVar(release, "release", "",
		"Carbonio `RELEASE` to judge against (default: what /opt/zextras/.version says, else "+platform.Newest.String()+")")
}

func addConfigFlag(cmd *cobra.Command, paths *[]string) {
	cmd.Flags().StringArrayVarP(paths, "config", "c", nil,
		"YAML `FILE` with thresholds, buckets, logins and waivers (repeatable)")
}

func addDeadlineFlag(cmd *cobra.Command, deadline *time.Duration) {
	cmd.Flags().DurationVar(deadline, "deadline", 0, "how long the whole run may take (default: no limit)")
}

func addStateDirFlag(cmd *cobra.Command, stateDir *string) {
	cmd.Flags().StringVar(stateDir, "state", defaultStateDir, "`DIR` that holds the results of earlier runs")
}

// addDebugFlag adds --debug to a command that runs probes. The flag is read by newCommandEnv.
func addDebugFlag(cmd *cobra.Command) {
	cmd.Flags().Bool("debug", false, "log each probe, command and connection to standard error")
}

// addFleetRequestFlag adds the hidden flag --brief, with which the playbook runs a command on a node of a fleet.
func addFleetRequestFlag(cmd *cobra.Command, isFleetNode *bool) {
	cmd.Flags().BoolVar(isFleetNode, "brief", false, "read from standard input what carbonio-check fleet sends")
	hideFlags(cmd, "brief")
}

// hideFlags leaves the named flags out of the command's help.
func hideFlags(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		_ = cmd.Flags().MarkHidden(name)
	}
}
