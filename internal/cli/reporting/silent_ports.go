package reporting

import (
	"slices"

	"carbonio-check/checks"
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

	if last, found := opts.storeDir().ReadLastRun(); found {
		news.EarlierSilentPorts.Set(&record.Scope.Inputs, last.Overload.SilentPorts)
	}
}
