// Package fleetrun implements carbonio-check fleet, which probes from all nodes of a platform at once.
//
// On the control node, [Observe] builds a fleetproto.Request, runs the playbook through package fleet, verifies
// each node's reply (replies.go), and adds the control node's own observations (control_node.go). On a node, the
// playbook runs carbonio-check observe --brief, and with --listen also the listener in listen.go.
//
// The fleet uses Ansible because anybody who installs Carbonio already has Ansible, an inventory and root's
// SSH keys. Another way to reach the nodes would be one more thing to set up, and to break into.
package fleetrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/control"
	"carbonio-check/fleet"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/internal/cli/records"
	"carbonio-check/internal/words/english"
	"carbonio-check/machine"
	"carbonio-check/runner"
)

// DefaultDeadline limits a fleet run without --deadline. A healthy node needs seconds, and a node on which
// Carbonio's commands hang needs a few minutes.
const DefaultDeadline = 10 * time.Minute

// Options are the flags of carbonio-check fleet.
type Options struct {
	// Probes holds the flags that fleet shares with a run on a single node.
	Probes observe.Options
	// Listen makes each node listen on its ports before the installation, so that connections are tested end to end.
	Listen bool
	// KeepProgram leaves the binary on the nodes for the next run.
	KeepProgram bool
	// Unattended makes the run refuse files that another user can change, and nodes whose SSH host keys are not known.
	Unattended bool
	// AnsibleArgs are the arguments after --, which are passed to ansible-playbook.
	AnsibleArgs []string
}

// Observe runs the named modules and checks on every node, and returns the record of all observations.
// The record includes the control node's observations of the inventory and of its access to the nodes.
func Observe(
	ctx context.Context, env app.Env, opts Options, merger records.Merger, names []string,
) (runner.MergedRun, error) {
	selection, err := selectChecks(env.Suite, opts.Probes.AddMailFlow(names), opts.Probes.Skip)
	if err != nil {
		return runner.MergedRun{}, err
	}

	if opts.Unattended {
		if err := verifyAnsibleFiles(opts.Probes.InventoryPaths); err != nil {
			return runner.MergedRun{}, err
		}
	}

	request, err := fleetproto.NewRequest(env.Suite, env.Version, opts.Probes.InventoryPaths, opts.Probes.ConfigPaths)
	if err != nil {
		return runner.MergedRun{}, err
	}
	if len(request.Inventory.Topology().Nodes) == 0 {
		return runner.MergedRun{}, fmt.Errorf("there is no host in %s; add the nodes, or list them, as in -i core.example.com,mbox.example.com",
			english.List(opts.Probes.InventoryPaths))
	}
	request.ControlNodeTestsLogins = true
	request.NodesListen = opts.Listen
	request.IsUpgradeAssumed = opts.Probes.IsUpgradeAssumed
	request.NeedsKnownHostKeys = opts.Unattended
	if hasExtraVars(opts.AnsibleArgs) {
		request.AskAnsibleForVariables()
	}

	loaded, err := observe.LoadConfig(env.Suite, opts.Probes)
	if err != nil {
		return runner.MergedRun{}, err
	}
	if err := loaded.ValidateCustomIDs(selection); err != nil {
		return runner.MergedRun{}, err
	}
	selection = config.WithoutSkipped(env.Suite, loaded.Scope(), selection)

	workDir, release, err := AcquireWorkDir()
	if err != nil {
		return runner.MergedRun{}, err
	}
	defer release()

	endRoundTrips := beginRoundTrips(ctx, opts.Probes.RoundTrips, loaded, selection, request)
	defer endRoundTrips(nil)

	playbookNotes := runningPlaybookWarnings("/proc")
	play := newObservePlay(opts, request, selection)
	started := time.Now()
	controlNode := startControlNodeRun(ctx, env, opts.Probes, selection, started)
	defer controlNode.stop()

	outcome, err := RunPlay(ctx, env, play, workDir)
	if err != nil {
		return runner.MergedRun{}, err
	}

	if err := request.ReadInventoryAdditions(filepath.Join(workDir, request.RunID)); err != nil {
		return runner.MergedRun{}, err
	}

	nodes, visits := readNodeReplies(request, outcome)
	endRoundTrips(nodes)
	leftovers := LeftoverNotes(outcome, request.RunID)
	if ctx.Err() != nil && len(nodes) == 0 {
		env.Warn(leftovers...)
		return runner.MergedRun{}, app.ExitInterrupted
	}
	addLoginOptions(visits, play.Inventory, play.Ansible)

	controlCtx, cancel := controlNodeContext(ctx, play.Time-time.Since(started))
	defer cancel()
	controlObservations, err := controlNode.finish(controlCtx, request.Inventory, visits)
	if err != nil {
		return runner.MergedRun{}, err
	}

	nodes = addControlNodeObservations(nodes, controlObservations)
	if ctx.Err() != nil {
		// The merged run counts as interrupted if any one of its nodes does.
		nodes[0].Run.Interrupted = true
	}

	records.MaskSecrets(nodes, loaded)
	record, err := merger.Merge(nodes)
	if err != nil {
		return runner.MergedRun{}, err
	}
	// The nodes' own times lack Ansible's work, and come from clocks that may be wrong.
	record.Run.Started, record.Run.Took = started.UTC(), time.Since(started)
	record.Notes = slices.Concat(record.Notes, playbookNotes, leftovers)

	loaded.ApplyTo(&record.Scope)
	return record, nil
}

// selectChecks returns the checks that the given names select, without the skipped checks. It returns an error if the
// user skips the check "control.nodes", which reports the nodes that are missing from the report.
func selectChecks(suite checks.Suite, names, skip []string) (runner.Selection, error) {
	selection, err := observe.SelectChecks(suite, names, skip)
	if err != nil {
		return runner.Selection{}, err
	}

	if slices.Contains(skip, control.FleetNodesCheck.ID) {
		return runner.Selection{}, errors.New(
			"control.nodes cannot be skipped because it reports missing nodes; to exclude a node, use -- --limit")
	}
	return selection, nil
}

// newObservePlay returns the play that runs the selected checks on every node.
func newObservePlay(opts Options, request *fleetproto.Request, selection runner.Selection) fleet.Play {
	subjects := selection.RequestedNames()
	if !selection.IsAll() {
		subjects = append(slices.Clip(subjects), control.FleetNodesCheck.ID)
	}

	return fleet.Play{
		Playbook:   fleet.PlaybookObserve,
		Inventory:  opts.Probes.InventoryPaths,
		Program:    request.Program.Path,
		ID:         request.RunID,
		Brief:      request,
		Options:    nodeObserveArgs(opts.Probes),
		Subjects:   subjects,
		Time:       cmp.Or(opts.Probes.Deadline, DefaultDeadline),
		Nodes:      len(request.Inventory.Topology().Nodes),
		Keep:       opts.KeepProgram,
		Listen:     opts.Listen,
		Ansible:    opts.AnsibleArgs,
		SearchPath: machine.InheritedSearchPath(),
	}
}

// nodeObserveArgs returns the flags with which the nodes run carbonio-check observe, in sorted order.
func nodeObserveArgs(opts observe.Options) []string {
	args := []string{"--timeout=" + opts.Timeout.String(), fmt.Sprintf("--parallel=%d", opts.Parallel)}

	optionalFlags := map[string]string{
		"phase":   string(opts.Phase),
		"to":      opts.UpgradeTo,
		"release": opts.Release,
		"skip":    strings.Join(config.SpareNodesCheck(opts.Skip), ","),
	}
	for name, value := range optionalFlags {
		if value != "" {
			args = append(args, "--"+name+"="+value)
		}
	}

	// Pass on the settings that were given as flags. A setting with a key is also listed under its flag's name.
	for name, value := range opts.FlagSettings {
		if !strings.HasPrefix(name, "--") {
			continue
		}
		if word, isString := value.(string); isString {
			args = append(args, name+"="+word)
		} else {
			args = append(args, name)
		}
	}

	slices.Sort(args)
	return args
}
