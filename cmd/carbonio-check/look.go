package main

import (
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"carbonio-check/checks/upgrade"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// all is the verb without a name: look at this machine, judge, report.
func (f *flags) all(cmd *cobra.Command, words []string) error {
	if !f.knowsPlatform() && slices.ContainsFunc(f.outputs, isPlaybook) {
		return report.ErrNoInventory // before a run that may take minutes
	}
	s, err := f.open(cmd)
	if err != nil {
		return err
	}
	defer s.close()
	ctx, cancel := f.limited(cmd.Context())
	defer cancel()
	node, again, err := f.look(ctx, cmd, words)
	if err != nil {
		return err
	}
	s.machine = f.machine()
	watcher := io.Discard
	if screen, live := terminal.Live(cmd.ErrOrStderr()); live {
		watcher = screen
	}
	record, err := f.again(ctx, watcher, node, again)
	if err != nil {
		return err
	}
	return f.report(record, s)
}

func isPlaybook(output string) bool {
	name, _, _ := strings.Cut(output, "=")
	return name == "playbook"
}

// record is what one node saw, to be judged by the settings that it looked with.
func (f *flags) record(node runner.Node) (runner.Record, error) {
	record, err := f.merge([]runner.Node{node})
	record.Scope.Settings = node.Scope.Settings
	return record, err
}

// merge puts together what nodes saw, without the names of accounts where they are nobody's
// business.
func (f *flags) merge(nodes []runner.Node) (runner.Record, error) {
	if f.pseudonymise {
		for i, n := range nodes {
			nodes[i] = n.Pseudonymised(f.key)
		}
	}
	return runner.Merge(nodes)
}

// limited is a context that ends with the run's --deadline.
func (f *flags) limited(ctx context.Context) (context.Context, context.CancelFunc) {
	if f.deadline > 0 {
		return context.WithTimeout(ctx, f.deadline)
	}
	return context.WithCancel(ctx)
}

// look observes this machine, and returns how to look at some of it again.
func (f *flags) look(ctx context.Context, cmd *cobra.Command, words []string) (runner.Node, func(runner.Selection) runner.Node, error) {
	return f.lookWith(ctx, words, func() (runner.Progress, func()) { return newProgress(cmd) })
}

// lookWith shows its progress in another way.
func (f *flags) lookWith(ctx context.Context, words []string, show func() (runner.Progress, func())) (runner.Node, func(runner.Selection) runner.Node, error) {
	if err := f.check(); err != nil {
		return runner.Node{}, nil, err
	}
	sel, err := f.selection(words)
	if err != nil {
		return runner.Node{}, nil, err
	}
	started := time.Now()
	scope, host, err := f.scope(ctx, sel)
	if err != nil {
		return runner.Node{}, nil, err
	}
	look := func(sel runner.Selection) runner.Node {
		progress, stop := show()
		defer stop()
		opts := runner.Options{Parallel: f.parallel, Timeout: f.timeout, Progress: progress, Tool: version()}
		node := runner.ObserveNode(ctx, f.suite, sel, scope, host, opts, started)
		if f.brief != nil {
			node.Run.ID = f.brief.Run
		}
		return node
	}
	return look(sel), look, nil
}

// newProgress shows what is going on where a person is watching.
func newProgress(cmd *cobra.Command) (runner.Progress, func()) {
	f, live := terminal.Live(cmd.ErrOrStderr())
	if !live {
		return nil, func() {}
	}
	p := report.NewProgress(f, terminal.Width(f))
	return p, p.Stop
}

// judged is the report of a record.
func (f *flags) judged(record runner.Record) report.Report {
	record.Scope.EveryPass = f.everyPass
	s := record.Scope
	run := report.Run{
		ID: record.Run.ID, Tool: record.Run.Tool, Started: record.Run.Started,
		Duration: record.Run.Took, Interrupted: record.Run.Interrupted,
		Release: s.Release.String(), Assumed: s.Topology.Assumed, Config: f.config,
		Vantages: s.Vantages, Asked: record.Asked.Asked(), Skipped: record.Asked.Skipped(),
		Notes: slices.Concat(record.Notes, s.Settings.Notes(), record.Misnamed()),
	}
	if !s.Upgrade.IsZero() {
		run.Upgrade = s.Upgrade.String()
		if record.Asked.All() {
			run.Unexamined = upgrade.Unexamined
		}
	}
	if inv := s.Topology.Inventory; inv != nil {
		run.Inventory, run.Inventories = inv.File, append([]string{inv.File}, inv.Others...)
	}
	return report.New(run, s.Topology.Nodes, runner.Judge(f.suite, record), report.Options{FailOnWarn: f.failOn == "warn"})
}

// report judges a record, and tells what was found.
func (f *flags) report(record runner.Record, to *sink) error {
	return f.tell(f.judged(record), record.Nodes(), to)
}

// tell writes a report on what nodes saw, and gives the verdict as exit code.
func (f *flags) tell(r report.Report, nodes []runner.Node, to *sink) error {
	to.nodes = nodes
	if err := to.write(r, f.remind); err != nil {
		return err
	}
	code := r.ExitCode()
	switch {
	case f.asPlugin():
		code = r.NagiosCode()
	case f.failOn == failOnNew && to.compared && !r.Run.Interrupted:
		code = report.Failing(to.changes)
	}
	if code != exitOK {
		return exit(code)
	}
	return nil
}
