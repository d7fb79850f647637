package main

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"carbonio-check/checks"
	"carbonio-check/checks/network"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// flags are those of every verb; each verb shows the ones it knows.
type flags struct {
	suite     checks.Suite
	inventory []string
	as        string
	phase     string
	to        string
	release   string
	config    []string
	root      string
	outputs   []string
	timeout   time.Duration
	deadline  time.Duration
	parallel  int
	failOn    string
	verbose   bool
	bundle    string
	skip      []string
	wait      time.Duration
	retry     int
	pause     time.Duration // before each of these
	watch
	pseudonymise bool
	briefed      bool
	everyPass    bool
	listening    string // the file while which to listen; empty where nobody does
	brief        *brief // what a control node sent; nil without one
	key          []byte // of the pseudonyms, new in each run
	// switches and words are the settings that are given on the command line.
	switches map[string]*bool
	words    map[string]*string
}

// levels are the values of --fail-on.
var levels = []string{"fail", "warn", failOnNew}

const failOnNew = "new"

func newFlags(suite checks.Suite) *flags {
	return &flags{suite: suite, switches: map[string]*bool{}, words: map[string]*string{}, pause: betweenLooks, key: []byte(rand.Text())}
}

// forLooking adds the flags of a verb that looks at this machine.
func (f *flags) forLooking(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.StringArrayVarP(&f.inventory, "inventory", "i", nil, "Ansible inventory `PATH`, a file or a folder, with the group_vars and host_vars beside it (repeatable)")
	fs.StringVar(&f.as, "as", "", "`NAME` of this node in the inventory (default: hostname -f)")
	fs.StringVar(&f.phase, "phase", "", "`PHASE`: preinstall, health or upgrade (default: health when Carbonio is installed)")
	fs.StringVar(&f.to, "to", "", "with --phase upgrade, the `RELEASE` to upgrade to")
	f.forScope(cmd)
	fs.StringSliceVar(&f.skip, "skip", nil, "leave out a `CHECK` or a subject (repeatable); the verdict is then PASSED or FAILED, never READY")
	_ = cmd.RegisterFlagCompletionFunc("skip", completeChecks(f.suite))
	fs.DurationVar(&f.timeout, "timeout", runner.DefaultTimeout, "how long one probe may take")
	f.forDeadline(cmd)
	fs.IntVarP(&f.parallel, "parallel", "j", runner.DefaultParallel, "how many probes to run in parallel")
	for _, s := range f.suite.Settings() {
		about := s.About()
		if about.Flag == "" {
			continue
		}
		if _, word := about.Default.(string); word {
			f.words[s.Name()] = fs.String(about.Flag, "", about.Doc)
		} else {
			f.switches[s.Name()] = fs.Bool(about.Flag, false, about.Doc)
		}
	}
	fs.StringVar(&f.root, "root", "/", "read another root file system: a mounted image at `DIR`")
	_ = cmd.RegisterFlagCompletionFunc("phase", cobra.FixedCompletions([]string{string(checks.Preinstall), string(checks.Health), string(checks.Upgrade)}, cobra.ShellCompDirectiveNoFileComp))
}

func (f *flags) forDeadline(cmd *cobra.Command) {
	cmd.Flags().DurationVar(&f.deadline, "deadline", 0, "how long the whole run may take (default: no limit)")
}

// forScope adds the flags that say what to judge against.
func (f *flags) forScope(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.StringVar(&f.release, "release", "", "Carbonio `RELEASE` to judge against (default: what /opt/zextras/.version says, else "+platform.Newest.String()+")")
	f.forConfig(cmd)
}

// forConfig adds the flag that names the configuration.
func (f *flags) forConfig(cmd *cobra.Command) {
	cmd.Flags().StringArrayVarP(&f.config, "config", "c", nil, "YAML `FILE` with thresholds, buckets, logins and waivers (repeatable)")
}

// forReport adds the flags of a verb that writes a report.
func (f *flags) forReport(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.StringArrayVarP(&f.outputs, "output", "o", []string{"tty"}, "`FORMAT[=FILE]`, repeatable: "+strings.Join(formatNames(formats), ", "))
	fs.StringVar(&f.failOn, "fail-on", "fail", "`LEVEL` that counts against the exit status: fail, warn or, with --changes, new")
	f.watch.forReport(cmd)
	fs.StringVar(&f.bundle, "bundle", "", "also write the report and its observations to `FILE`, a .tar.gz, for support")
	fs.BoolVar(&f.pseudonymise, "pseudonymise", false, "replace account names with consistent pseudonyms")
	fs.BoolVar(&f.everyPass, "every-pass", false, fmt.Sprintf("list every result, even if a check has more than %d", checks.MaxListedFindings))
	fs.BoolVar(&f.verbose, "verbose", false, "show everything on the screen, without summaries")
	_ = cmd.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(formatNames(formats), cobra.ShellCompDirectiveNoFileComp))
	_ = cmd.RegisterFlagCompletionFunc("fail-on", cobra.FixedCompletions(levels, cobra.ShellCompDirectiveNoFileComp))
}

// asPlugin says whether only Nagios reads the report: it has exit codes of its own.
func (f *flags) asPlugin() bool { return slices.Equal(f.outputs, []string{"nagios"}) }

// monitored says whether a command line, of which anything else may be wrong, is that of a plugin
// of Nagios. In its codes 2, could not run, would be a critical service.
func monitored(args []string) bool {
	fs := pflag.NewFlagSet("", pflag.ContinueOnError)
	fs.SetOutput(io.Discard)
	fs.ParseErrorsAllowlist.UnknownFlags = true
	outputs := fs.StringArrayP("output", "o", nil, "")
	_ = fs.Parse(args) // what was read until then counts
	return slices.Contains(*outputs, "nagios")
}

// check refuses values that no run could mean.
func (f *flags) check() error {
	switch {
	case f.failOn != "" && !slices.Contains(levels, f.failOn):
		return fmt.Errorf("--fail-on %q: want one of %s", f.failOn, strings.Join(levels, ", "))
	case f.failOn == failOnNew && !f.changes:
		return errors.New("--fail-on new: only with --changes")
	case f.pseudonymise && f.changes:
		return errors.New("--pseudonymise and --changes: pseudonyms differ in each run, so runs cannot be compared")
	case f.retry < 0 || f.wait < 0 || f.remind < 0:
		return errors.New("--retry, --wait and --remind cannot be negative")
	case !slices.Contains([]checks.Phase{"", checks.Preinstall, checks.Health, checks.Upgrade}, checks.Phase(f.phase)):
		return fmt.Errorf("--phase %q: want %s, %s or %s", f.phase, checks.Preinstall, checks.Health, checks.Upgrade)
	case f.phase == string(checks.Upgrade) && f.to == "":
		return fmt.Errorf("--phase %s: to which release? For example --to %s", checks.Upgrade, platform.Newest)
	case f.phase != string(checks.Upgrade) && f.to != "":
		return fmt.Errorf("--to %s: only with --phase %s", f.to, checks.Upgrade)
	case f.as != "" && !platform.ValidFQDN(f.as+".example"): // a short name will do
		return fmt.Errorf("--as %q: want the name of a node", f.as)
	case f.timeout < 0 || f.deadline < 0:
		return errors.New("--timeout and --deadline cannot be negative")
	case f.parallel < 0:
		return fmt.Errorf("--parallel %d: want at least 1", f.parallel)
	}
	return nil
}

// selection is what the words ask for, without what is to be skipped.
func (f *flags) selection(words []string) (runner.Selection, error) {
	skipped, err := runner.Select(f.suite, f.skip)
	if slices.Contains(f.skip, runner.All) {
		err = errors.New("no check would be left")
	}
	if err != nil {
		return runner.Selection{}, fmt.Errorf("--skip: %w", err)
	}
	sel, err := runner.Select(f.suite, words)
	return sel.Without(skipped), err
}

// readSettings are those of the configuration, here or on the control node.
func (f *flags) readSettings() (checks.Settings, error) {
	if f.brief != nil {
		return f.brief.settings(f.suite)
	}
	return readConfig(f.suite, f.config...)
}

// settings are what the configuration and the command line set.
func (f *flags) settings() (checks.Settings, error) {
	settings, err := f.readSettings()
	if err != nil {
		return nil, err
	}
	if f.listening != "" {
		settings[network.Listen] = f.listening
	}
	for name, on := range f.switches {
		if *on {
			settings[name] = true
		}
	}
	for name, word := range f.words {
		if *word != "" {
			settings[name] = *word
		}
	}
	return settings, nil
}

func visit(cmd *cobra.Command, name func(string)) {
	each := func(f *pflag.Flag) { name(f.Name) }
	cmd.Flags().VisitAll(each)
	cmd.InheritedFlags().VisitAll(each)
}

// withNearest adds to an error about an unknown --flag what was likely meant.
func withNearest(err error, known []string, help string) error {
	_, word, found := strings.Cut(err.Error(), "unknown flag: ")
	if !found {
		return fmt.Errorf("%w (see %s)", err, help)
	}
	if n := platform.Nearest(word, known); n != "" {
		return fmt.Errorf("unknown flag %s: did you mean %s?", word, n)
	}
	return fmt.Errorf("unknown flag %s: see %s", word, help)
}
