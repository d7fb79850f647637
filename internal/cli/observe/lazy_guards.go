package observe

import (
	"context"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/records"
	"carbonio-check/report"
	"carbonio-check/runner"
)

// ReportWithLazyGuards runs the probes of the selected checks, and returns the report that build makes of them.
//
// The guard probes, which keep fixes away from what is not ours to change, run only if there is something to fix. They
// read all packages and sockets, and would double the time of a quick check such as network.port.
func (o *Observer) ReportWithLazyGuards(
	ctx context.Context, merger records.Merger, build func(runner.MergedRun) report.Report,
) (report.Report, error) {
	reportOn := func(node runner.Node) (report.Report, error) {
		record, err := mergedRunForNode(merger, node)
		if err != nil {
			return report.Report{}, err
		}
		return build(record), nil
	}

	unguarded, guards := o.Selection.SplitGuards()
	node := o.Observe(ctx, unguarded)
	result, err := reportOn(node)
	if err != nil || !slices.ContainsFunc(result.Findings, o.needsGuards) {
		return result, err
	}

	// An interrupted run still prints its fixes. Each probe has a time limit of its own.
	guarded := o.Observe(context.WithoutCancel(ctx), guards)
	node.ApplyRetry(guarded)
	node.Run.Took = guarded.Run.Took
	return reportOn(node)
}

// needsGuards reports whether the guard probes could change the result's fix.
func (o *Observer) needsGuards(result report.Result) bool {
	// A machine that runs Carbonio has no other use, so only its files can belong to somebody else.
	if o.scope.Self().Phase == checks.Health {
		return slices.ContainsFunc(result.Steps, func(step checks.Step) bool { return len(step.Writes()) > 0 })
	}
	return result.IsProblem() || len(result.Steps) > 0
}
