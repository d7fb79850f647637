package reporting

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/history"
	"carbonio-check/internal/model/news"
	"carbonio-check/runner"
)

// addEarlierSilentPorts tells services.ports which programs have answered no probe in the last run of this kind.
func addEarlierSilentPorts(record *runner.MergedRun, opts Options) {
	isSpoiled := func(observation checks.Observation) bool {
		return observation.Unseen != nil && observation.Unseen.Code == checks.CodeOverloaded
	}
	isBusy := func(node runner.Node) bool { return slices.ContainsFunc(node.Observations, isSpoiled) }
	if !opts.ShowsChanges() || !slices.ContainsFunc(record.Nodes(), isBusy) {
		return
	}

	if last, found := ReadLastRun(opts.storeDir()); found {
		news.EarlierSilentPorts.Set(&record.Scope.Inputs, last.Overload.SilentPorts)
	}
}

// ReadLastRun returns the newest readable run of a store, which another process may have open.
func ReadLastRun(dir string) (_ history.Run, found bool) {
	runs, _, _ := history.ReadRuns(dir, func(newer, _ int) bool { return newer == 0 })
	if len(runs) == 0 {
		return history.Run{}, false
	}
	return runs[len(runs)-1], true
}
