package observe

import (
	"context"
	"maps"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/catalogue"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/model/outages"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/machine"
	"carbonio-check/runner"
)

// An Observer runs probes on this machine.
// It determines the node's identity, topology and settings (the scope) once, so that retries use the same ones.
type Observer struct {
	// Selection holds the checks that the user asked for.
	Selection runner.Selection

	env     app.Env
	opts    Options
	scope   checks.Scope
	host    checks.Host
	started time.Time

	// progress is nil without a terminal. All stages of the run share it, so that its seconds keep counting.
	progress     runner.Progress
	stopProgress func()
}

// scopeProgressLabel names what a run waits for before its first probe.
const scopeProgressLabel = "the names and addresses of the nodes"

// NewObserver validates the options, selects the modules and checks with the given names, and builds the scope.
// The duration of the run is counted from this call.
func NewObserver(ctx context.Context, env app.Env, opts Options, names []string) (*Observer, error) {
	if err := opts.Validate(); err != nil {
		return nil, err
	}
	names = opts.AddMailFlow(names)
	selection, err := SelectChecks(env.Suite, names, opts.Skip)
	if err != nil {
		return nil, err
	}
	if len(opts.Servers) > 0 {
		if opts.typedLogin, err = opts.readLogin(ctx, selection); err != nil {
			return nil, err
		}
		opts.Bucket.CAFile = "" // No bucket is meant.
	}
	if err := opts.validateBucketFlags(selection); err != nil {
		return nil, err
	}

	progress, stopProgress := env.StartProgress()
	defer stopProgress()
	if progress != nil {
		progress.Start(0)
		progress.Began(scopeProgressLabel)
		defer progress.Ended(scopeProgressLabel)
	}

	started := time.Now()
	scope, host, err := BuildScope(ctx, env, opts, selection)
	if err != nil {
		return nil, err
	}

	if opts.Kind == runkind.Outages {
		// Only the scope tells which clusters the node belongs to.
		names = slices.Concat(names, opts.listOutageLogins(scope), outages.ClusterChecks(scope))
		if selection, err = SelectChecks(env.Suite, names, opts.Skip); err != nil {
			return nil, err
		}
	}

	return &Observer{
		Selection:    config.WithoutSkipped(env.Suite, scope, selection).WithKind(opts.Kind),
		env:          env,
		opts:         opts,
		scope:        scope,
		host:         host,
		started:      started,
		progress:     progress,
		stopProgress: stopProgress,
	}, nil
}

// Scope returns what the observer has found out about this node and its platform.
func (o *Observer) Scope() checks.Scope { return o.scope }

// Observe runs the probes of the selected checks and returns their observations. It shows progress on a terminal.
func (o *Observer) Observe(ctx context.Context, selection runner.Selection) runner.Node {
	defer o.stopProgress()
	return o.ObserveWithProgress(ctx, selection, o.progress)
}

// ObserveWithProgress is like [Observer.Observe], but reports the start and end of each probe to progress.
func (o *Observer) ObserveWithProgress(
	ctx context.Context, selection runner.Selection, progress runner.Progress,
) runner.Node {
	runnerOpts := runner.Options{
		Parallel: o.opts.Parallel,
		Timeout:  o.opts.Timeout,
		Progress: progress,
		Tool:     o.env.Version,
	}

	scope := o.scope
	if trips := o.opts.RoundTrips; trips != nil {
		// The records of a fleet's control node take precedence.
		if _, isSet := roundtrip.Schedule.Value(scope); !isSet {
			roundtrip.Schedule.Set(&scope.Inputs, trips)
		}
		defer trips.EndLook()
	}
	node := runner.ObserveNode(ctx, o.env.Suite, selection, scope, o.host, runnerOpts, o.started)

	if o.opts.FleetRequest != nil {
		node.Run.ID = o.opts.FleetRequest.RunID
	}
	return node
}

// ListChecks returns the requested checks, and the reason for each that does not apply to this node at present.
// On a system that cannot be probed, it returns neither reasons nor custom checks.
func ListChecks(ctx context.Context, env app.Env, opts Options, selection runner.Selection) (catalogue.List, error) {
	list := catalogue.List{Checks: catalogue.RequestedChecks(env.Suite, selection)}
	if !machine.Supported {
		return list, nil
	}
	if err := opts.Validate(); err != nil {
		return list, err
	}

	scope, host, err := BuildScope(ctx, env, opts, selection)
	if err != nil {
		return list, err
	}
	list.SkipReasons, err = runner.PredictSkipReasons(ctx, env.Suite, selection, scope, host, runner.Options{Timeout: opts.Timeout})
	if err != nil {
		return list, err
	}

	maps.Copy(list.SkipReasons, config.SkipReasonsByCheck(env.Suite, scope))
	list.AddCustomChecks(scope, selection)
	return list, nil
}
