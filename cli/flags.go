package cli

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/help"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/internal/cli/output"
	"carbonio-check/internal/cli/reporting"
	"carbonio-check/internal/model/remote"
	"carbonio-check/machine"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

const (
	// defaultStateDir is the directory that holds the results of runs with --changes, and the test account's limits.
	defaultStateDir = "/var/lib/carbonio-check"
	// defaultRemindAfter is the time after which --changes reports an unchanged problem again.
	defaultRemindAfter = 7 * 24 * time.Hour
)

// The titles under which the help lists the flags of a command that has many.
const (
	selectionFlagGroup     = "What to check"
	optionalCheckFlagGroup = "Optional checks"
	timingFlagGroup        = "Timing"
	fleetFlagGroup         = "On the nodes"
	outputFlagGroup        = "Output"
	scheduledFlagGroup     = "Scheduled runs"
)

// addProbeFlags adds the flags of a command that probes this machine.
// It also sets cmd.PreRunE, which collects the flags that the check modules define into opts.FlagSettings.
func addProbeFlags(cmd *cobra.Command, suite checks.Suite, opts *observe.Options) {
	flags := cmd.Flags()
	flags.SortFlags = false

	flags.StringArrayVarP(&opts.InventoryPaths, "inventory", "i", nil,
		"Read the nodes from the Ansible inventory at `PATH`, which is a file, a directory, or hostnames with commas. Can be repeated")
	flags.StringVar(&opts.NodeName, "as", "", "Treat this machine as the inventory host `NAME`. Default: its full hostname")
	flags.StringSliceVar(&opts.Roles, "role", nil,
		"Before the installation and without an inventory, check this node for `ROLES`, such as mailstore,mta. "+
			"Unless -i lists the nodes, they are the hosts of this domain in /etc/hosts")
	flags.BoolVar(&opts.NoDiscovery, "no-discovery", false,
		"Do not search LDAP and the cluster configuration for other nodes when there is no inventory")
	flags.StringVar((*string)(&opts.Phase), "phase", "",
		"Run the checks for `PHASE`: preinstall, health or upgrade. Default: health if Carbonio is installed, "+
			"otherwise preinstall")
	flags.StringVar(&opts.UpgradeTo, "to", "",
		"With upgrade or --phase upgrade, check for an upgrade to `RELEASE`. Default with upgrade: "+platform.Newest.String())
	addReleaseFlag(cmd, &opts.Release)
	addSystemConfigFlag(cmd, &opts.ConfigPaths)
	addNoConfigFlag(cmd)
	opts.FlagSettings = checks.Settings{}
	addStatementFlags(flags, suite, opts.FlagSettings)
	flags.StringSliceVar(&opts.Skip, "skip", nil,
		"Skip `CHECK`, or a whole subject. Can be repeated. Because the run is then incomplete, the overall result is "+
			"PASSED or FAILED instead of READY or NOT READY")
	flags.StringVar(&opts.Root, "root", "/", "Read files from the system image that is mounted at `DIR`")
	help.GroupFlags(flags, selectionFlagGroup)

	readSettingFlags := addSettingFlags(flags, suite)
	validateConfigFlags := cmd.PreRunE
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		opts.NamesConfig = flags.Changed("config")
		maps.Copy(opts.FlagSettings, readSettingFlags())
		return cmp.Or(
			validateConfigFlags(cmd, args),
			rejectSplitHostList(cmd, suite, opts.InventoryPaths),
			rejectSplitServers(cmd, suite, opts.Servers),
		)
	}
	help.GroupFlags(flags, optionalCheckFlagGroup)

	addTimeoutFlag(cmd, &opts.Timeout, runner.DefaultTimeout)
	addDeadlineFlag(cmd, &opts.Deadline)
	flags.IntVarP(&opts.Parallel, "parallel", "j", runner.DefaultParallel, "Run up to `N` probes at the same time")
	help.GroupFlags(flags, timingFlagGroup)

	_ = cmd.RegisterFlagCompletionFunc("skip", completeCheckNames(suite))
	completeFlagValues(cmd, "role", observe.RoleWords()...)
	setFlagChoices(cmd, "phase", string(checks.Preinstall), string(checks.Health), string(checks.Upgrade))
}

// addServersFlags adds --servers and the flags for its login to a command that can query a cluster from any machine.
func addServersFlags(flags *pflag.FlagSet, opts *observe.Options) {
	flags.StringArrayVar(&opts.Servers, "servers", nil,
		"With kafka, postgres or ldap, check the cluster of the servers in `LIST` from any machine. The list has the form "+
			"HOST[:PORT],… with the port of Kafka's clients (9092), Patroni's REST API (8008) or LDAP (389)")

	login := &opts.Login
	flags.StringVar(&login.User, "user", "",
		"With --password-file, log in as `USER`, which is a PostgreSQL role or an LDAP bind DN. Default: the user in the "+
			"configuration (-c), or else "+remote.Patroni.DefaultUser+" or "+remote.LDAP.DefaultUser)
	flags.StringVar(&login.PasswordFile, "password-file", "",
		"Log in to the PostgreSQL or LDAP servers of --servers with the password on the first line of `FILE`, or of standard "+
			"input for -. PostgreSQL gets the login even without a valid certificate")
	login.ReadPassword = sync.OnceValues(func() (string, error) { return machine.ReadTypedSecret(login.PasswordFile) })
	help.GroupFlags(flags, selectionFlagGroup)
}

// addReportFlags adds the flags of a command that writes a report.
func addReportFlags(cmd *cobra.Command, opts *reporting.Options) {
	flags := cmd.Flags()
	flags.SortFlags = false

	addOutputFlag(cmd, &opts.Outputs, output.FormatNames(output.ReportFormats()))
	// "script" stands outside the list of formats, because programs read that list and expect each to work in any run.
	outputFlag := flags.Lookup("output")
	outputFlag.Usage = strings.TrimSuffix(outputFlag.Usage, ", script") + ". For one node there is also script, which saves its fixes for bash"
	flags.BoolVarP(&opts.Verbose, "verbose", "v", false, "Also show the fixes of warnings, skipped subjects, all evidence, long lists in full, and what has passed on a single node")
	flags.BoolVar(&opts.Brief, "brief", false, "Show only the end of the report, with one line for every problem and warning")
	flags.StringVar(&opts.FailOn, "fail-on", reporting.FailOnFail,
		"Exit with a nonzero status for results of the given `LEVEL`: "+
			`"fail" (failures), "warn" (failures and warnings) or "new" (new failures only; implies --changes)`)
	setFlagChoices(cmd, "fail-on", reporting.FailOnLevels...)
	flags.StringVar(&opts.BundlePath, "bundle", "",
		"Also save the report and the collected data in `FILE`, a .tar.gz archive to send to support. It has pseudonyms for account names")
	flags.BoolVar(&opts.Pseudonymise, "pseudonymise", false, "Replace account names with pseudonyms")
	flags.BoolVar(&opts.EveryPass, "every-pass", false,
		fmt.Sprintf("List every passed result. By default, the terminal merges similar results, "+
			"and the other formats summarize a check that has more than %d", checks.MaxListedFindings))
	flags.BoolVar(&opts.ApplicableOnly, "applicable-only", true,
		"Leave the checks that do not apply out of the JUnit report. With --applicable-only=false, they are skipped tests")
	help.GroupFlags(flags, outputFlagGroup)

	flags.BoolVar(&opts.ChangesOnly, "changes", false,
		"Show only the changes since the last run. Print nothing if there are none. "+
			"A problem that keeps coming and going is reported once")
	addStateDirFlag(cmd, &opts.StateDir)
	flags.DurationVar(&opts.RemindAfter, "remind", defaultRemindAfter,
		"With --changes, report an unchanged problem again after `DURATION`. Without this option, an outage is repeated daily")
	opts.RemindOfOutageAfter = reporting.Daily
	remindFlag := flags.Lookup("remind")
	remindFlag.Value = &remindValue{Value: remindFlag.Value, opts: opts}
	help.GroupFlags(flags, scheduledFlagGroup)
}

// A remindValue is the value of --remind. Once it is given, it also applies to outages.
type remindValue struct {
	pflag.Value
	opts *reporting.Options
}

func (v *remindValue) Set(typed string) error {
	err := v.Value.Set(typed)
	v.opts.RemindOfOutageAfter = v.opts.RemindAfter
	return err
}

// addNotifyFlag adds --notify to a command that calls reporting.PublishAndNotify.
func addNotifyFlag(cmd *cobra.Command, opts *reporting.Options) {
	cmd.Flags().BoolVar(&opts.Notify, "notify", false,
		"Send the changes to the recipients in the notify section of the configuration. Implies --changes. "+
			"A new failure is first checked again, by default after a minute")
	help.GroupFlags(cmd.Flags(), scheduledFlagGroup)
}

func addOutputFlag(cmd *cobra.Command, outputs *[]string, formatNames []string) {
	cmd.Flags().StringArrayVarP(outputs, "output", "o", []string{"tty"},
		"Write the result in FORMAT to FILE, or to standard output if no file is given. Can be repeated. Formats: "+
			strings.Join(formatNames, ", "))
	help.SetPlaceholder(cmd.Flags(), "output", "FORMAT[=FILE]")
	setFlagChoices(cmd, "output", formatNames...)
}

// setFlagChoices declares the fixed values of a flag. The shell offers them, and the flag accepts them in any case.
func setFlagChoices(cmd *cobra.Command, flagName string, choices ...string) {
	flag := cmd.Flags().Lookup(flagName)
	flag.Value = &choiceValue{Value: flag.Value, choices: choices}
	completeFlagValues(cmd, flagName, choices...)
}

// A choiceValue is the value of a flag with fixed choices, all in lower case.
type choiceValue struct {
	pflag.Value
	choices []string
}

// Set corrects the case of a choice, but not of the file in FORMAT=FILE. The command itself rejects other values.
func (v *choiceValue) Set(typed string) error {
	name, _, _ := strings.Cut(typed, "=")
	if choice := strings.ToLower(name); slices.Contains(v.choices, choice) {
		typed = choice + typed[len(name):]
	}
	return v.Value.Set(typed)
}

func addReleaseFlag(cmd *cobra.Command, release *string) {
	cmd.Flags().StringVar(release, "release", "",
		"Check against the requirements of Carbonio `RELEASE`. Default: the installed release, or "+
			platform.Newest.String()+" if Carbonio is not installed")
}

func addTimeoutFlag(cmd *cobra.Command, timeout *time.Duration, defaultTimeout time.Duration) {
	cmd.Flags().DurationVar(timeout, "timeout", defaultTimeout, "Stop waiting for a single probe after `DURATION`")
}

func addDeadlineFlag(cmd *cobra.Command, deadline *time.Duration) {
	cmd.Flags().DurationVar(deadline, "deadline", 0, "Stop the whole run after `DURATION`. Default: no limit")
}

func addStateDirFlag(cmd *cobra.Command, stateDir *string) {
	cmd.Flags().StringVar(stateDir, "state", defaultStateDir, "Keep the results of earlier runs in `DIR`")
}

// addDebugFlag adds --debug to a command that runs probes or judges. The flag is read by newCommandEnv.
func addDebugFlag(cmd *cobra.Command) {
	cmd.Flags().Bool("debug", false, "Log each probe, command, connection and diagnosis step to standard error")
}

// addFleetRequestFlag adds the hidden flag --brief, with which the playbook runs a command on a node of a fleet.
func addFleetRequestFlag(cmd *cobra.Command, isFleetNode *bool) {
	cmd.Flags().BoolVar(isFleetNode, "brief", false, "Read the request of carbonio-check fleet from standard input")
	hideFlags(cmd, "brief")
}

// hideFlags leaves the named flags out of the command's help.
func hideFlags(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		_ = cmd.Flags().MarkHidden(name)
	}
}
