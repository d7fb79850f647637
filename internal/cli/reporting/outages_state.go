package reporting

// This file keeps the five-minute run out of the way of the other runs. It has a store of its own, for its lock and for what
// it has printed. The history gets a copy of each run, which tells the other runs nothing.

import (
	"errors"
	"path/filepath"

	"carbonio-check/history"
	"carbonio-check/report"
)

// OutagesStateDir returns the directory of the store that has the last run of "outages".
func OutagesStateDir(stateDir string) string { return filepath.Join(stateDir, "outages") }

// storeDir returns the directory of the store that has what this kind of run has printed.
func (o Options) storeDir() string {
	if o.isOutagesRun() {
		return OutagesStateDir(o.StateDir)
	}
	return o.StateDir
}

// readPreviousRun returns the run to compare with. The first run of "outages" takes it from the history, in which release
// 0.6.0 has kept what both kinds of run have printed.
func (p *Publisher) readPreviousRun(result report.Report) (previous history.Run, damaged []string, err error) {
	machine := p.opts.Invocation.Machine.Fingerprint
	previous, damaged, err = p.store.LastComparableRun(result, machine)
	if err != nil || !previous.Started.IsZero() || !p.opts.isOutagesRun() {
		return previous, damaged, err
	}

	shared, err := history.Open(p.opts.StateDir)
	if err != nil {
		return history.Run{}, nil, ignoreBusy(err)
	}
	defer shared.Close()
	return shared.LastComparableRun(result, machine)
}

func (p *Publisher) saveRun(run history.Run, result report.Report) error {
	if !p.opts.isOutagesRun() {
		return p.store.Save(run)
	}
	if err := p.store.Replace(run); err != nil {
		return err
	}

	shared, err := history.Open(p.opts.StateDir)
	if err != nil {
		return ignoreBusy(err) // The other run is about to add itself to the history.
	}
	defer shared.Close()

	// Without a readable run, the next full one shows all problems, as it would have anyway.
	last, _, _ := shared.LastComparableRun(result, run.Machine)
	run = run.WithChangesUnreported(last)
	run.Overload = last.Overload
	return shared.Save(run)
}

func ignoreBusy(err error) error {
	if errors.Is(err, history.ErrBusy) {
		return nil
	}
	return err
}
