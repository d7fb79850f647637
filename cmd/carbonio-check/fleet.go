package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/checks/control"
	"carbonio-check/checks/inventory"
	"carbonio-check/fleet"
	"carbonio-check/runner"
)

// nodeTime is how long a run may take where no --deadline is given: a healthy node needs
// seconds, and one on which Carbonio's commands hang a few minutes.
const nodeTime = 10 * time.Minute

const (
	// overtime is for the tasks that follow the deadline: four at most, of carbonio_check_grace each.
	overtime = time.Minute
	// lastLook is the least time in which the control node looks at itself, however the playbook ended.
	lastLook = 15 * time.Second
)

func newFleet(suite checks.Suite) *cobra.Command {
	f := newFlags(suite)
	var play fleet.Play
	cmd := &cobra.Command{
		Use:   "fleet -i INVENTORY [all | SUBJECT… | CHECK…] [-- OPTIONS OF ansible-playbook]",
		Short: "Check the whole platform at once, from all of its nodes, through Ansible",
		Long: `Look from every node of the inventory at once, and judge what all of them saw
together. This runs ansible-playbook, as the Carbonio playbooks are run: from the
control node, with its inventory, its ansible.cfg and its SSH keys. The program is
copied to the nodes, and removed afterwards. A node that cannot be reached is
unknown, and costs no other.`,
		Example: `  carbonio-check fleet -i inventory
  carbonio-check fleet -i inventory kafka postgres -o html=report.html
  carbonio-check fleet -i inventory -- --limit mbox1.example.com,mbox2.example.com
  carbonio-check fleet -i inventory -- --user admin --become --ask-become-pass`,
		ValidArgsFunction: completeChecks(suite),
		RunE: func(cmd *cobra.Command, words []string) error {
			if dash := cmd.ArgsLenAtDash(); dash >= 0 {
				words, play.Ansible = words[:dash], words[dash:]
			}
			s, err := f.open(cmd)
			if err != nil {
				return err
			}
			defer s.close()
			record, err := f.fleet(cmd, words, play)
			if err != nil {
				return err
			}
			return f.report(record, s)
		},
	}
	f.forLooking(cmd)
	cmd.Flags().Lookup("deadline").Usage = "how long the run may take, before it cleans up (default: 10m)"
	for _, name := range []string{"root", "as"} { // of one node
		_ = cmd.Flags().MarkHidden(name)
	}
	cmd.Flags().BoolVar(&play.Listen, "listen", false, "before the installation, listen on the ports of each node, so that connections are tested end to end")
	cmd.Flags().BoolVar(&play.Keep, "keep", false, "leave the program on the nodes, so that the next run need not copy it; a run without --keep removes it")
	f.forReport(cmd)
	cmd.AddCommand(newFleetS3bench(suite))
	return cmd
}

// fleet looks from every node, and from this one at what is needed to reach them.
func (f *flags) fleet(cmd *cobra.Command, words []string, play fleet.Play) (runner.Record, error) {
	sel, err := f.selection(words)
	if err != nil {
		return runner.Record{}, err
	}
	if slices.Contains(f.skip, control.EveryNode.ID) {
		return runner.Record{}, errors.New("--skip: control.nodes says which nodes are missing from the report: leave a node out with -- --limit")
	}
	b, program, err := newBrief(f.suite, f.inventory, f.config)
	if err != nil {
		return runner.Record{}, err
	}
	b.Controlled = true
	dir, leave, err := workplace()
	if err != nil {
		return runner.Record{}, err
	}
	defer leave()
	others := playbooks("/proc")
	play.Playbook, play.Inventory, play.Program, play.Brief, play.Subjects, play.Options = fleet.Look, f.inventory, program, b, sel.Asked(), f.ofNodes()
	if !sel.All() {
		play.Subjects = append(slices.Clip(play.Subjects), control.EveryNode.ID)
	}
	play.ID, play.Time, play.Nodes = b.Run, f.deadline, len(b.Inventory.Topology().Nodes)
	if play.Time == 0 {
		play.Time = nodeTime
	}
	started := time.Now()
	outcome, err := perform(cmd, play, dir)
	if err != nil {
		return runner.Record{}, err
	}
	nodes, came := b.read(outcome)
	if err := cmd.Context().Err(); err != nil && len(nodes) == 0 {
		warn(cmd, leftBehind(outcome, b.Run))
		return runner.Record{}, exit(exitInterrupted)
	}
	for host, visit := range came {
		visit.Options, visit.Withheld = login(play.Inventory, play.Ansible)
		came[host] = visit
	}
	ctx, cancel := afterwards(cmd.Context(), play.Time-time.Since(started))
	defer cancel()
	here, err := f.here(ctx, sel, came, started)
	if err != nil {
		return runner.Record{}, err
	}
	nodes = join(nodes, here)
	nodes[0].Run.Interrupted = nodes[0].Run.Interrupted || cmd.Context().Err() != nil // of one is of the run
	record, err := f.merge(nodes)
	if err != nil {
		return record, err
	}
	record.Notes = slices.Concat(record.Notes, others, leftBehind(outcome, b.Run))
	record.Scope.Settings, err = f.settings()
	return record, err
}

// afterwards is the context for what follows the playbook. What became of the nodes is known, and
// is said, also when no time is left or the run was interrupted.
func afterwards(ctx context.Context, left time.Duration) (context.Context, context.CancelFunc) {
	if ctx.Err() != nil {
		ctx, left = context.WithoutCancel(ctx), 0
	}
	return context.WithTimeout(ctx, max(left, lastLook))
}

// perform runs the playbook, and shows which nodes it still waits for.
func perform(cmd *cobra.Command, play fleet.Play, dir string) (fleet.Outcome, error) {
	progress, stop := newProgress(cmd)
	defer stop()
	if progress != nil {
		progress.Start(play.Nodes)
	}
	play.Overtime = overtime
	return play.Run(cmd.Context(), dir, watcher{cmd, progress, stop})
}

// A watcher tells a person how far a playbook is.
type watcher struct {
	cmd      *cobra.Command
	progress runner.Progress // nil without a terminal
	stop     func()
}

// Began shows a node.
func (w watcher) Began(host string) {
	if w.progress != nil {
		w.progress.Began(host)
	}
}

// Ended counts it.
func (w watcher) Ended(host string) {
	if w.progress != nil {
		w.progress.Ended(host)
	}
}

// Cleaning says why Ctrl-C does not end the program at once.
func (w watcher) Cleaning() {
	w.stop()
	if w.cmd.Context().Err() != nil {
		fmt.Fprintln(w.cmd.ErrOrStderr(), "interrupted: cleaning up on the nodes")
	}
}

// leftBehind names the nodes that could not be cleaned.
func leftBehind(outcome fleet.Outcome, run string) []string {
	if len(outcome.Left) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("the folder .carbonio-check-*-%s may be left on %s (in the home, /var/lib or /opt): the next run removes it", run, strings.Join(outcome.Left, ", "))}
}

// ofNodes are the options that the nodes look with.
func (f *flags) ofNodes() []string {
	out := []string{"--timeout=" + f.timeout.String(), fmt.Sprintf("--parallel=%d", f.parallel)}
	for name, value := range map[string]string{"phase": f.phase, "to": f.to, "release": f.release, "skip": strings.Join(f.skipped(), ",")} {
		if value != "" {
			out = append(out, "--"+name+"="+value)
		}
	}
	for name, on := range f.switches {
		if *on {
			out = append(out, name)
		}
	}
	for name, word := range f.words {
		if *word != "" {
			out = append(out, name+"="+*word)
		}
	}
	slices.Sort(out)
	return out
}

// skipped is what the nodes leave out. Of the subject control that is all but the check that
// says which of them are missing.
func (f *flags) skipped() []string {
	out := slices.DeleteFunc(slices.Clone(f.skip), func(word string) bool { return word == control.Module.Name })
	for _, c := range control.Module.Checks {
		if slices.Contains(f.skip, control.Module.Name) && c != control.EveryNode {
			out = append(out, c.ID)
		}
	}
	return out
}

// read reads what the nodes wrote. What is not of this run, or of another node, counts for
// nothing: a node speaks for itself alone.
func (b *brief) read(outcome fleet.Outcome) (nodes []runner.Node, came map[string]control.Visit) {
	came = map[string]control.Visit{}
	var reader runner.Reader
	for host, file := range outcome.Files {
		node, err := b.readNode(&reader, host, file)
		if err != nil {
			came[host] = control.Visit{Why: err.Error()}
			continue
		}
		came[host] = control.Visit{}
		nodes = append(nodes, node)
	}
	for host, failure := range outcome.Failed {
		came[host] = control.Visit{Why: failure.Why, Task: failure.Task, Silent: failure.Silent}
	}
	return nodes, came
}

func (b *brief) readNode(reader *runner.Reader, host, file string) (runner.Node, error) {
	nodes, err := readFile(reader, nil, file)
	switch {
	case err != nil:
		return runner.Node{}, errors.New(strings.TrimPrefix(err.Error(), file+": "))
	case len(nodes) != 1 || !strings.EqualFold(nodes[0].Name(), host):
		return runner.Node{}, errors.New("its output is from another node")
	case nodes[0].Run.ID != b.Run:
		return runner.Node{}, errors.New("its output is from another run")
	case !b.told(nodes[0].Scope.Topology):
		return runner.Node{}, errors.New("its output does not match the control node's inventory")
	}
	nodes[0].File = host
	if heard, err := readFile(reader, nil, file+fleet.Heard); err == nil && len(heard) == 1 && heard[0].Run.ID == b.Run && heard[0].Name() == nodes[0].Name() {
		nodes[0].Renew(heard[0])
	}
	return nodes[0], nil
}

// here is what this machine sees of the inventory and of the way to the nodes.
func (f *flags) here(ctx context.Context, sel runner.Selection, came map[string]control.Visit, started time.Time) (runner.Node, error) {
	words := []string{control.EveryNode.ID}
	for _, m := range []*checks.Module{inventory.Module, control.Module} {
		for _, c := range m.Checks {
			if sel.Has(c.ID) && !slices.Contains(words, c.ID) {
				words = append(words, c.ID)
			}
		}
	}
	sel, err := runner.Select(f.suite, words)
	if err != nil {
		return runner.Node{}, err
	}
	scope, host, err := f.scope(ctx, sel)
	if err != nil {
		return runner.Node{}, err
	}
	scope.Settings[control.Visits] = came
	return runner.ObserveNode(ctx, f.suite, sel, scope, host, runner.Options{Parallel: f.parallel, Timeout: f.timeout, Tool: version()}, started), nil
}

// join adds what the control node saw. Where it is a node of the platform itself, it is one
// vantage and not two.
func join(nodes []runner.Node, here runner.Node) []runner.Node {
	i := slices.IndexFunc(nodes, func(n runner.Node) bool { return n.Name() == here.Name() })
	if i < 0 {
		return append(nodes, here)
	}
	nodes[i].Renew(here)
	return nodes
}

// workplace is a folder for a run that has the nodes to itself.
func workplace() (dir string, leave func(), err error) {
	unlock, err := alone()
	if err != nil {
		return "", nil, err
	}
	if dir, err = os.MkdirTemp("", "carbonio-check-fleet-"); err != nil {
		unlock()
		return "", nil, err
	}
	return dir, func() { _ = os.RemoveAll(dir); unlock() }, nil
}

// alone keeps a second run away, whoever starts it: both would look at what the other one does.
// The lock is an abstract socket (unix(7)), which needs no folder that all may write to, and ends
// with the process.
func alone() (unlock func(), err error) {
	const name = "@carbonio-check-fleet"
	lock, err := net.Listen("unix", name)
	if errors.Is(err, syscall.EADDRINUSE) {
		return nil, errors.New("another carbonio-check fleet is running on this machine: wait for it to finish (ss -xlp src " + name + " shows it to root)")
	} else if err != nil {
		return nil, err
	}
	return func() { lock.Close() }, nil
}

// playbooks says which playbooks run at the same time, of the processes below a folder such as
// /proc: what they change may look like a fault. A playbook has a fork for each of some nodes.
func playbooks(processes string) []string {
	parents := map[string]string{}
	files, _ := filepath.Glob(processes + "/[0-9]*/cmdline")
	for _, file := range files {
		words, _ := os.ReadFile(file) // it may have ended
		args := strings.Split(string(bytes.TrimRight(words, "\x00")), "\x00")
		if i := slices.IndexFunc(args, func(a string) bool { return filepath.Base(a) == "ansible-playbook" }); i < 0 || i > 1 {
			continue
		}
		status, _ := os.ReadFile(filepath.Join(filepath.Dir(file), "status"))
		_, parent, _ := strings.Cut(string(status), "\nPPid:\t")
		parent, _, _ = strings.Cut(parent, "\n")
		parents[filepath.Base(filepath.Dir(file))] = parent
	}
	var out []string
	for _, process := range slices.Sorted(maps.Keys(parents)) {
		if _, fork := parents[parents[process]]; !fork {
			out = append(out, fmt.Sprintf("a playbook ran at the same time (process %s): what it was changing may look like a fault", process))
		}
	}
	return out
}
