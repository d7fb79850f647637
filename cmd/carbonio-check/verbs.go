package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"carbonio-check/ansible"
	"carbonio-check/checks"
	"carbonio-check/machine"
	"carbonio-check/platform"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

func newObserve(suite checks.Suite) *cobra.Command {
	f := newFlags(suite)
	cmd := &cobra.Command{
		Use:   "observe [all | SUBJECT… | CHECK…]",
		Short: "Look at this node and write what was seen, without judging it",
		Long: `Look at this node and write what was seen to standard output, as JSON Lines.
The observations contain no secrets. Judge them later, elsewhere, or together with
those of other nodes: carbonio-check judge FILE…`,
		Example: `  carbonio-check observe -i inventory > $(hostname -f).json
  carbonio-check observe dns network | ssh ctl carbonio-check judge -`,
		ValidArgsFunction: completeChecks(suite),
		RunE: func(cmd *cobra.Command, words []string) error {
			ctx, cancel := f.limited(cmd.Context())
			defer cancel()
			write := runner.Write
			if f.briefed {
				var err error
				if f.brief, err = readBrief(cmd.InOrStdin()); err != nil {
					return err
				}
				write = pack
			}
			node, _, err := f.look(ctx, cmd, words)
			if err != nil {
				return err
			}
			if err := write(out(cmd), node); err != nil {
				return fmt.Errorf("cannot write the observations: %w", err)
			}
			if node.Run.Interrupted {
				return exit(exitInterrupted)
			}
			return nil
		},
	}
	f.forLooking(cmd)
	f.forBrief(cmd)
	return cmd
}

func newJudge(suite checks.Suite) *cobra.Command {
	f := newFlags(suite)
	cmd := &cobra.Command{
		Use:   "judge FILE…",
		Short: "Judge observations of one node, or of several together",
		Long: `Judge what carbonio-check observe wrote. With the files of several nodes the
platform is judged as a whole. A file named - is standard input. The same files
always give the same report. What is missing from a truncated or changed file is
unknown. The thresholds are those given here with -c, else the defaults.`,
		Example: `  carbonio-check judge node*.json
  carbonio-check judge -c stricter.yaml yesterday.json -o json`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, files []string) error {
			s, err := f.open(cmd)
			if err != nil {
				return err
			}
			defer s.close()
			ctx, cancel := f.limited(cmd.Context())
			defer cancel()
			r, nodes, err := f.judgeOrEnd(ctx, cmd.InOrStdin(), files)
			if err != nil {
				return err
			}
			return f.tell(r, nodes, s)
		},
	}
	f.forScope(cmd)
	f.forDeadline(cmd)
	f.forReport(cmd)
	return cmd
}

// judgeOrEnd reads and judges until the user has enough, or the time is up: a pipe that nobody
// writes to would hold the program for ever.
func (f *flags) judgeOrEnd(ctx context.Context, stdin io.Reader, files []string) (r report.Report, nodes []runner.Node, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		var record runner.Record
		if record, err = f.read(stdin, files); err == nil {
			r, nodes = f.judged(record), record.Nodes()
		}
	}()
	select {
	case <-done:
		return r, nodes, err
	case <-ctx.Done():
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return report.Report{}, nil, fmt.Errorf("could not read and judge everything within %v: --deadline", f.deadline)
	}
	return report.Report{}, nil, exit(exitInterrupted)
}

// read reads observations, and what today's flags say of how to judge them. A
// file that cannot be read costs itself, unless it is the only one.
func (f *flags) read(stdin io.Reader, files []string) (runner.Record, error) {
	nodes, unreadable := readFiles(stdin, files)
	if len(nodes) == 0 {
		return runner.Record{}, errors.Join(unreadable...)
	}
	if f.release != "" {
		release, err := platform.ParseRelease(f.release)
		if err != nil {
			return runner.Record{}, err
		}
		for _, n := range nodes {
			n.Scope.Vantages[0].Release, n.Scope.Vantages[0].ReleaseFrom = release, "--release"
		}
	}
	record, err := f.merge(withHeard(nodes))
	if err != nil {
		return record, err
	}
	for _, err := range unreadable {
		record.Notes = append(record.Notes, "not judged: "+err.Error())
		record.Partial = true
	}
	if record.Scope.Settings, err = f.settings(); err != nil {
		return record, err
	}
	record.Compare(f.suite, version())
	return record, nil
}

// leastShare is how many files are worth a reader of their own: each reader decodes once more what
// the nodes have in common.
const leastShare = 100

// readFiles reads a share of the files on each processor, and keeps their order.
func readFiles(stdin io.Reader, files []string) ([]runner.Node, []error) {
	nodes, errs := make([][]runner.Node, len(files)), make([]error, len(files))
	share := max(leastShare, len(files)/runtime.GOMAXPROCS(0)+1)
	var readers sync.WaitGroup
	for first := 0; first < len(files); first += share {
		readers.Go(func() {
			var reader runner.Reader
			for i := first; i < min(first+share, len(files)); i++ {
				nodes[i], errs[i] = readFile(&reader, stdin, files[i])
			}
		})
	}
	readers.Wait()
	return slices.Concat(nodes...), slices.DeleteFunc(errs, func(err error) bool { return err == nil })
}

func readFile(reader *runner.Reader, stdin io.Reader, name string) ([]runner.Node, error) {
	if name == "-" {
		return reader.Read("standard input", stdin)
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := unpack(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return reader.Read(name, text)
}

func newList(suite checks.Suite) *cobra.Command {
	f := newFlags(suite)
	cmd := &cobra.Command{
		Use:   "list [SUBJECT…]",
		Short: "List the checks, and which apply here",
		Long: `List the checks, one on each line, which begins with its name. A check that does not
apply to this node, or not at present, is followed by the reason. Nothing is probed, so
a run may skip a few more.`,
		Example:           "  carbonio-check list\n  carbonio-check list dns network\n  carbonio-check list -i inventory --as mbox1.example.com",
		ValidArgsFunction: completeChecks(suite),
		RunE: func(cmd *cobra.Command, words []string) error {
			sel, err := f.selection(words)
			if err != nil {
				return err
			}
			reasons, err := f.inapplicable(cmd.Context(), sel)
			if err != nil {
				return err
			}
			for _, c := range suite.Checks() {
				if !sel.AskedFor(c.ID) {
					continue
				}
				why := reasons[c]
				if why != "" {
					why = " (not here: " + terminal.Line(why) + ")"
				}
				fmt.Fprintf(out(cmd), "%-26s %s%s\n", c.ID, c.Title, why)
			}
			return nil
		},
	}
	f.forLooking(cmd)
	return cmd
}

// inapplicable are the checks that do not apply to this node now, and why.
// Where no machine can be looked at, nothing is said.
func (f *flags) inapplicable(ctx context.Context, sel runner.Selection) (map[*checks.Check]string, error) {
	if !machine.Supported {
		return map[*checks.Check]string{}, nil
	}
	if err := f.check(); err != nil {
		return nil, err
	}
	scope, host, err := f.scope(ctx, sel)
	if err != nil {
		return nil, err
	}
	return runner.Inapplicable(ctx, f.suite, sel, scope, host, runner.Options{Timeout: f.timeout})
}

func newExplain(suite checks.Suite) *cobra.Command {
	return &cobra.Command{
		Use:               "explain CHECK…",
		Short:             "Explain why a check matters, how to check by hand, and how to fix it",
		Example:           "  carbonio-check explain hosts.syntax",
		ValidArgsFunction: completeChecks(suite),
		RunE: func(cmd *cobra.Command, words []string) error {
			if len(words) == 0 {
				return errors.New("explain which check? For example hosts.syntax; carbonio-check list shows them all")
			}
			sel, err := runner.Select(suite, words)
			if err != nil {
				return err
			}
			first := true
			for _, c := range suite.Checks() {
				if !sel.AskedFor(c.ID) {
					continue
				}
				if !first {
					fmt.Fprintln(out(cmd))
				}
				first = false
				explain(out(cmd), c)
			}
			return nil
		},
	}
}

// explain prints a catalogue entry.
func explain(w io.Writer, c *checks.Check) {
	fmt.Fprintf(w, "%s  %s\n", c.ID, c.Title)
	paragraph(w, "why", wrap(c.Why, 66))
	paragraph(w, "by hand", c.Manual)
	paragraph(w, "fix", c.Remedy.String())
	paragraph(w, "applies", applies(c))
	var needs, sources []string
	for _, n := range c.Needs {
		needs = append(needs, n.ID)
	}
	for _, s := range c.Sources {
		sources = append(sources, s.String(), "  "+s.Address)
	}
	paragraph(w, "needs", strings.Join(needs, ", "))
	paragraph(w, "as root", wrap(privileges(c), 66))
	paragraph(w, "source", strings.Join(sources, "\n"))
}

func paragraph(w io.Writer, name, text string) {
	for i, line := range strings.Split(strings.TrimSpace(text), "\n") {
		switch {
		case text == "":
		case i == 0:
			fmt.Fprintf(w, "  %-9s %s\n", name, line)
		default:
			fmt.Fprintf(w, "  %-9s %s\n", "", line)
		}
	}
}

// applies says in words when and where a check makes sense.
func applies(c *checks.Check) string {
	var phases []string
	for _, p := range c.Phases {
		phases = append(phases, map[checks.Phase]string{
			checks.Preinstall: "before the installation", checks.Health: "once Carbonio is installed", checks.Upgrade: "before an upgrade",
		}[p])
	}
	when := strings.Join(phases, " and ")
	if when == "" {
		when = "always"
	}
	if len(c.Components) == 0 {
		return when + ", on every node"
	}
	names := make([]string, len(c.Components))
	for i, component := range c.Components {
		names[i] = component.Title()
	}
	return when + ", on nodes with " + strings.Join(names, ", ")
}

// privileges says what of a check another user than root does not see; empty: nothing.
func privileges(c *checks.Check) string {
	var out []string
	for _, l := range c.Probes {
		if why := l.Privilege(); why != "" && !slices.Contains(out, why) {
			out = append(out, why)
		}
	}
	return strings.Join(out, "; ")
}

// wrap breaks text at words.
func wrap(text string, width int) string {
	var b strings.Builder
	column := 0
	for word := range strings.FieldsSeq(text) {
		switch {
		case column == 0:
		case column+1+len(word) > width:
			b.WriteString("\n")
			column = 0
		default:
			b.WriteString(" ")
			column++
		}
		b.WriteString(word)
		column += len(word)
	}
	return b.String()
}

func newVersion() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			fmt.Fprintln(out(cmd), "carbonio-check version", versionLine())
			return nil
		},
	}
}

// versionLine is the version, and what else a report of a defect should name. It holds no
// time of the build: the same source always gives the same program.
func versionLine() string {
	_, date := commit()
	if date != "" {
		date = " of " + date
	}
	return fmt.Sprintf("%s%s (%s, %s/%s), knows Carbonio up to %s",
		version(), date, runtime.Version(), runtime.GOOS, runtime.GOARCH, platform.Newest)
}

// release is the version that the Makefile sets at link time. It is empty after a plain go build.
var release string

// version is the release, and the commit it was built from where that is known.
func version() string {
	number := cmp.Or(release, ansible.Version()+"-dev")
	if revision, _ := commit(); revision != "" {
		return number + "+" + revision
	}
	return number
}

// commit is what the program was built from, and the day of that commit; empty where
// that is not known.
func commit() (revision, date string) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "", ""
	}
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision" && len(s.Value) >= 12:
			revision = s.Value[:12]
		case s.Key == "vcs.time" && len(s.Value) >= len(time.DateOnly):
			date = s.Value[:len(time.DateOnly)]
		}
	}
	return revision, date
}
