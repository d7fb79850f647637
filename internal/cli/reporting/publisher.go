package reporting

import (
	"io"
	"slices"

	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/output"
	"carbonio-check/report"
	"carbonio-check/runner"
)

// A Publisher writes the report of one run to its outputs.
type Publisher struct {
	env          app.Env
	opts         Options
	destinations *output.Destinations[report.Report]
	// nodes holds the observations behind the report, for the support bundle.
	nodes []runner.Node

	// store holds the earlier runs. It is nil without --changes, or if the state directory is unusable.
	store      *runStore
	comparison previousRunComparison
	// vanished describes the problems that a second look has not found again.
	vanished []string
}

// NewPublisher opens the outputs and, with --changes, the state directory. Call it before the probes run,
// so that a wrong path is reported at once. The caller must call [Publisher.Close].
func NewPublisher(env app.Env, opts Options) (*Publisher, error) {
	publisher := &Publisher{env: env, opts: opts}
	if err := publisher.openOutputs(); err != nil {
		return nil, err
	}
	if !opts.ShowsChanges() {
		return publisher, nil
	}

	store, err := opts.storeDir().openStore()
	switch {
	case err != nil:
		publisher.Close()
		return nil, err
	case store.openErr != nil:
		store.close()
		publisher.warnNotCompared(store.openErr)
	default:
		publisher.store = store
	}
	return publisher, nil
}

func (p *Publisher) openOutputs() error {
	formats := output.ReportFormats()
	if p.opts.ShowsChanges() {
		p.useChangeRenderers(formats)
	}

	specs := p.opts.Outputs
	if p.opts.BundlePath != "" {
		formats = append(formats, output.PlainFormat("bundle", p.renderSupportBundle))
		specs = append(slices.Clip(specs), "bundle="+p.opts.BundlePath)
	}

	var err error
	if p.destinations, err = output.Open(formats, specs, p.env.Stdout); err != nil {
		return err
	}
	if p.opts.Verbose {
		p.destinations.SetVerbose()
	}
	if p.opts.Brief {
		p.destinations.SetBrief()
	}
	return nil
}

func (p *Publisher) renderSupportBundle(w io.Writer, result report.Report) error {
	return report.WriteBundle(w, result, p.nodes)
}

// Close closes the outputs and releases the state directory.
func (p *Publisher) Close() {
	p.destinations.Close()
	if p.store != nil {
		p.store.close()
	}
}

// Publish writes the report, which was made from the observations of nodes.
// If the verdict calls for a non-zero exit status, Publish returns that status as an [app.ExitStatus].
func (p *Publisher) Publish(result report.Report, nodes []runner.Node) error {
	p.nodes = nodes
	result.Run.Notes = slices.Concat(p.env.ConfigNotes, result.Run.Notes)

	if err := p.write(result); err != nil {
		return err
	}
	p.showEndingBesideFiles(result)

	if status := app.ExitStatus(p.exitCode(result)); status != app.ExitOK {
		return status
	}
	return nil
}

func (p *Publisher) write(result report.Report) error {
	if p.store == nil {
		return p.destinations.Write(result)
	}
	return p.writeAndStore(result)
}

func (p *Publisher) exitCode(result report.Report) int {
	switch {
	case p.opts.isNagiosPlugin():
		return result.NagiosExitCode()
	case p.failsOnlyOnNew(result):
		return result.ExitCodeForChanges(p.comparison.changes)
	}
	return result.ExitCode()
}
