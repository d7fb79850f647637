package fleetrun

import (
	"context"
	"maps"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/certificate"
	"carbonio-check/checks/control"
	"carbonio-check/checks/inventory"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// minControlNodeProbeTime is the minimum time that the control node gets for its own probes after the playbook. It
// applies even if the playbook was interrupted or used up the deadline.
const minControlNodeProbeTime = 15 * time.Second

// visitCheckIDs are the control node's checks that depend on how the playbook ended on each node.
var visitCheckIDs = []string{control.FleetNodesCheck.ID, "control.ssh"}

// A controlNodeRun runs the selected checks of the modules "inventory" and "control" on this machine. Those in
// visitCheckIDs run after the playbook. The others run at the same time as the playbook, because they start Ansible
// programs, which takes a second or more.
type controlNodeRun struct {
	env     app.Env
	opts    observe.Options
	started time.Time
	// earlyIDs are the checks that run during the playbook, and lateIDs those that run after it.
	earlyIDs, lateIDs []string
	// requested holds the checks of the whole run.
	requested runner.Selection

	cancelEarly context.CancelFunc
	// earlyDone is closed when the fields below it are set.
	earlyDone chan struct{}
	selection runner.Selection
	scope     checks.Scope
	host      checks.Host
	early     runner.Node
	err       error
}

// startControlNodeRun starts the checks that do not depend on the playbook. They continue after Ctrl-C, until the
// context of finish ends or stop is called.
func startControlNodeRun(
	ctx context.Context, env app.Env, opts observe.Options, selection runner.Selection, started time.Time,
) *controlNodeRun {
	run := &controlNodeRun{env: env, opts: opts, started: started, requested: selection, earlyDone: make(chan struct{})}
	for _, check := range slices.Concat(inventory.Module.Checks, control.Module.Checks) {
		switch {
		case !selection.Has(check.ID) && check != control.FleetNodesCheck:
			// The check that reports missing nodes always runs.
		case slices.Contains(visitCheckIDs, check.ID):
			run.lateIDs = append(run.lateIDs, check.ID)
		default:
			run.earlyIDs = append(run.earlyIDs, check.ID)
		}
	}

	ctx, run.cancelEarly = context.WithCancel(context.WithoutCancel(ctx))
	go func() {
		defer close(run.earlyDone)
		run.err = run.observeEarly(ctx)
	}()
	return run
}

func (r *controlNodeRun) observeEarly(ctx context.Context) error {
	var err error
	if r.selection, err = runner.Select(r.env.Suite, slices.Concat(r.lateIDs, r.earlyIDs)); err != nil {
		return err
	}
	if r.scope, r.host, err = observe.BuildScope(ctx, r.env, r.opts, r.selection); err != nil {
		return err
	}

	// An empty list would select all checks.
	if checkIDs := slices.Concat(r.earlyIDs, r.certificateCheckIDs()); len(checkIDs) > 0 {
		r.early, err = r.observe(ctx, checkIDs)
	}
	return err
}

// certificateCheckIDs returns the requested checks of the configured certificate, whose files are on this machine.
// There are none on an installed node, where they would examine the deployed certificates a second time.
func (r *controlNodeRun) certificateCheckIDs() []string {
	if r.scope.Self().Phase != checks.Preinstall {
		return nil
	}

	var checkIDs []string
	for _, check := range certificate.Module.Checks {
		if r.requested.Has(check.ID) && check.Wants != nil && check.Wants.Given(r.scope) {
			checkIDs = append(checkIDs, check.ID)
		}
	}
	return checkIDs
}

// finish runs the remaining checks, and returns all observations of the control node.
// sent is the inventory that the nodes received, with the additions of the playbook.
func (r *controlNodeRun) finish(
	ctx context.Context, sent *platform.Inventory, visits map[string]control.Visit,
) (runner.Node, error) {
	// A node that SSH could not reach is tried once more, which can take as long as the play.
	progress, stopProgress := r.env.StartProgress()
	defer stopProgress()
	if progress != nil {
		progress.Start(0)
		progress.Began("the checks of the control node")
	}

	defer context.AfterFunc(ctx, r.cancelEarly)()
	<-r.earlyDone
	if r.err != nil {
		return runner.Node{}, r.err
	}

	own := r.scope.Topology.InventoryOrList()
	own.Evaluated = sent.Evaluated
	own.Excluded = sent.Excluded
	control.FleetVisits.Set(&r.scope.Inputs, visits)
	node, err := r.observe(ctx, r.lateIDs)
	if err != nil {
		return runner.Node{}, err
	}

	node.Asked = r.selection
	node.UpdateObservations(r.early)
	maps.Copy(node.Planned, r.early.Planned)
	return node, nil
}

// stop ends the checks that are still running, and waits for them.
func (r *controlNodeRun) stop() {
	r.cancelEarly()
	<-r.earlyDone
}

func (r *controlNodeRun) observe(ctx context.Context, checkIDs []string) (runner.Node, error) {
	selection, err := runner.Select(r.env.Suite, checkIDs)
	if err != nil {
		return runner.Node{}, err
	}

	options := runner.Options{Parallel: r.opts.Parallel, Timeout: r.opts.Timeout, Tool: r.env.Version}
	return runner.ObserveNode(ctx, r.env.Suite, selection, r.scope, r.host, options, r.started), nil
}

// controlNodeContext returns the context for the control node's probes after the playbook. It stays usable for a while
// even after the run's deadline or a Ctrl-C, because those probes record whether each node delivered its results.
func controlNodeContext(ctx context.Context, timeLeft time.Duration) (context.Context, context.CancelFunc) {
	if ctx.Err() != nil {
		return context.WithTimeout(context.WithoutCancel(ctx), minControlNodeProbeTime)
	}
	return context.WithTimeout(ctx, max(timeLeft, minControlNodeProbeTime))
}

// addControlNodeObservations returns the nodes with the control node's observations. If the control node is also a node
// of the platform, its observations are added to that node, so that one machine is not counted as two probing nodes.
func addControlNodeObservations(nodes []runner.Node, controlNode runner.Node) []runner.Node {
	i := slices.IndexFunc(nodes, func(node runner.Node) bool { return node.Name() == controlNode.Name() })
	if i < 0 {
		return append(nodes, controlNode)
	}

	nodes[i].UpdateObservations(controlNode)
	return nodes
}
