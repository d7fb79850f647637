package reporting

import (
	"carbonio-check/internal/cli/output"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
)

// showEndingBesideFiles gives the answer to a person at a terminal, who would see nothing if all outputs are files.
// A script or cron has no terminal, and so gets no output that it has not asked for.
func (p *Publisher) showEndingBesideFiles(result report.Report) {
	files := p.destinations.OnlyFiles()
	isUnchanged := p.comparison.isValid && len(p.comparison.changes) == 0
	if len(files) == 0 || isUnchanged || !output.IsTerminal(p.env.Stderr) {
		return
	}

	screen := terminal.Detect(p.env.Stderr)
	screen.Brief = p.opts.Brief

	// The files are complete, so a terminal that has gone away must not change the exit status.
	_ = report.WriteEnding(p.env.Stderr, result, screen, files)
}
