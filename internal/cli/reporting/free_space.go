package reporting

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/growth"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
	"carbonio-check/runner"
)

// addEarlierFreeSpace hands the free space of earlier days to storage.space, in a run with --changes that would
// report a forecast.
func addEarlierFreeSpace(record *runner.MergedRun, opts Options) {
	if !opts.ShowsChanges() || opts.isOutagesRun() || !record.Asked.Has(checks.StorageSpaceID) {
		return
	}

	// Without readable runs there is no forecast. The comparison with the last run reports an unusable state.
	runs, _, _ := NewStateDir(opts.StateDir).ReadDays(nil)
	nodes := xslices.Map(record.Scope.Vantages, func(vantage checks.Vantage) string { return vantage.Node })

	samples := map[growth.Filesystem][]growth.Sample{}
	for _, run := range runs {
		if len(run.Measured) == 0 || run.OnlyOutages || run.Simulated != record.Run.Simulated {
			continue
		}

		renames := report.DetectRenames(run.Nodes, nodes)
		for _, measured := range run.Measured {
			if measured.Metric == growth.Metric {
				filesystem := growth.Filesystem{Node: renames.Node(measured.Vantage), Point: measured.Target}
				samples[filesystem] = append(samples[filesystem], growth.Sample{At: run.Started, FreeBytes: measured.Value})
			}
		}
	}
	growth.Input.Set(&record.Scope.Inputs, growth.History{Now: record.Run.Started, Samples: samples})
}
