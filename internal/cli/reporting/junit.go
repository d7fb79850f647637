package reporting

import (
	"io"

	"carbonio-check/internal/cli/notify"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
)

// failsOnlyOnNew reports whether the changes decide the exit status, instead of the verdict. A run that has reached no
// node cannot have seen a new failure.
func (p *Publisher) failsOnlyOnNew(result report.Report) bool {
	return p.opts.FailOn == FailOnNew && p.comparison.isValid && !result.Run.Interrupted && !notify.ReachedNoNode(result)
}

// renderJUnit writes JUnit XML that agrees with the exit status of a run with --changes.
func (p *Publisher) renderJUnit(w io.Writer, result report.Report, _ terminal.Terminal) error {
	if p.failsOnlyOnNew(result) {
		return report.WriteJUnitOfChanges(w, result, p.comparison.changes)
	}
	return report.WriteJUnit(w, result)
}
