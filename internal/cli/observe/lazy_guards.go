package observe

import (
	"context"
	"slices"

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
	if err != nil || !slices.ContainsFunc(result.Findings, mayShowFix) {
		return result, err
	}

	// An interrupted run still prints its fixes. Each probe has a time limit of its own.
	guarded := o.Observe(context.WithoutCancel(ctx), guards)
	node.ApplyRetry(guarded)
	node.Run.Took = guarded.Run.Took
	return reportOn(node)
}

func mayShowFix(result report.Result) bool { return result.IsProblem() || result.Remedy != "" }
