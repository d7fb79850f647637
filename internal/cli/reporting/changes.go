package reporting

import (
	"io"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/history"
	"carbonio-check/internal/cli/output"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
)

// changesFormat is the only output format that shows changes.
const changesFormat = "tty"

// A previousRunComparison is the result of comparing this run with the previous one.
type previousRunComparison struct {
	// isValid is false if the stored results of the previous run could not be used. The terminal then shows the whole
	// report instead of the changes.
	isValid  bool
	previous history.Run
	current  history.Run
	changes  []report.Change
}

// useChangeRenderers replaces the renderers of the formats that look different with --changes.
func (p *Publisher) useChangeRenderers(formats []output.Format[report.Report]) {
	for i, format := range formats {
		switch format.Name {
		case changesFormat:
			formats[i].Render = p.renderChanges
		case "junit":
			formats[i].Render = p.renderJUnit
		case "html":
			formats[i].Render = p.renderHTMLWithHistory
		}
	}
}

// renderChanges writes the changes since the previous run, or the whole report if they are not known.
func (p *Publisher) renderChanges(w io.Writer, result report.Report, screen terminal.Terminal) error {
	if !p.comparison.isValid {
		// Show every problem in full, without summaries, because the next run with --changes assumes that the user has
		// seen them all.
		screen.Verbose = true
		return report.WriteTerminal(w, result, screen)
	}
	return report.WriteChanges(w, result, p.comparison.previous.Told, p.comparison.changes, screen)
}

// renderHTMLWithHistory writes the HTML report with the results and the measurements of earlier runs.
func (p *Publisher) renderHTMLWithHistory(w io.Writer, result report.Report, _ terminal.Terminal) error {
	runs, _, _ := NewStateDir(p.opts.StateDir).ReadDays(history.EvenlySpacedRuns) // If the runs are unreadable, the page has no history.
	return history.WriteHTML(w, result, append(runs, p.comparison.current), p.env.Suite)
}

// writeAndStore compares the report with the previous run, writes the report, and stores this run for the next
// comparison. If the user could not see the changes, they are stored as unreported, and the next run reports them
// again. The changes count as seen if they were completely written to an output, or if "--fail-on new" signals them
// through the exit status.
func (p *Publisher) writeAndStore(result report.Report) error {
	p.compareWithPrevious(result)

	if result.Run.Interrupted {
		// An interrupted run is incomplete. It is not stored, and its missing results do not count as changes.
		p.comparison.changes = slices.DeleteFunc(p.comparison.changes, isChangeToMissingResult)
		return p.destinations.Write(result)
	}

	writeErr := p.destinations.Write(result)

	run := p.comparison.current
	wasShown := p.destinations.Delivers(changesFormat) || p.opts.FailOn == FailOnNew
	if writeErr != nil || !wasShown {
		run = run.WithChangesUnreported(p.comparison.previous)
	}

	hadUsedSpare := p.store.usesSpare()
	if err := p.saveRun(run, result); err != nil {
		p.env.Warn(err.Error())
	} else if p.store.usesSpare() && !hadUsedSpare {
		p.env.Warn(p.opts.StateDir + " cannot be written, so the state stays in memory until it can")
	}
	return writeErr
}

func (p *Publisher) compareWithPrevious(result report.Report) {
	previous, damagedFiles, err := p.readPreviousRun(result)
	p.env.Warn(damagedFiles...)
	if err != nil {
		p.warnNotCompared(err)
	}

	rules := p.opts.rules(result)
	rules.IsGate = p.opts.FailOn == FailOnNew

	current, changes := previous.Advance(result, rules)
	current.Machine = p.opts.Invocation.Machine.Fingerprint
	current.Vanished = p.vanished
	p.comparison = previousRunComparison{isValid: err == nil, previous: previous, current: current, changes: changes}
}

// lastRun returns the previous run, or the zero Run if there is none that can be read.
func (p *Publisher) lastRun(result report.Report) history.Run {
	if p.store == nil {
		return history.Run{}
	}
	previous, _, _ := p.readPreviousRun(result) // The comparison warns of an error.
	return previous
}

// warnNotCompared explains why the whole report is shown.
// An unusable state directory only prevents the comparison with the previous run; it does not stop the run.
func (p *Publisher) warnNotCompared(reason error) {
	p.env.Warn("cannot compare with the last run: " + reason.Error())
}

// isChangeToMissingResult reports whether a change since the previous run means only that a check's result is now
// unknown or absent.
func isChangeToMissingResult(change report.Change) bool {
	return change.Status == checks.Unknown || change.Kind == report.ChangeGone || change.Kind == report.ChangeUnchecked
}
