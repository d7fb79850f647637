package reporting

// This file keeps the five-minute run out of the way of the other runs. It has a store of its own, for its lock and for what
// it has printed. The history gets a copy of each run, which tells the other runs nothing.

import (
	"carbonio-check/history"
	"carbonio-check/report"
)

// Outages returns the directory of the store that has the last run of "outages".
func (d StateDir) Outages() StateDir { return d.subdir("outages") }

// storeDir returns the directory of the store that has what this kind of run has printed.
func (o Options) storeDir() StateDir {
	if o.isOutagesRun() {
		return NewStateDir(o.StateDir).Outages()
	}
	return NewStateDir(o.StateDir)
}

// readPreviousRun returns the run to compare with. The first run of "outages" takes it from the history, in which release
// 0.6.0 has kept what both kinds of run have printed.
func (p *Publisher) readPreviousRun(result report.Report) (previous history.Run, damaged []string, err error) {
	machine := p.opts.Invocation.Machine.Fingerprint
	previous, damaged, err = p.store.lastComparableRun(result, machine)
	if err != nil || !previous.Started.IsZero() || !p.opts.isOutagesRun() {
		return previous, damaged, err
	}

	shared, busyErr := NewStateDir(p.opts.StateDir).openStore()
	if busyErr != nil {
		return history.Run{}, nil, nil // Another run has the history.
	}
	defer shared.close()
	return shared.lastComparableRun(result, machine)
}

func (p *Publisher) saveRun(run history.Run, result report.Report) error {
	if !p.opts.isOutagesRun() {
		return p.store.write((*history.Store).Save, run)
	}
	if err := p.store.write((*history.Store).Replace, run); err != nil {
		return err
	}

	shared, busyErr := NewStateDir(p.opts.StateDir).openStore()
	if busyErr != nil {
		return nil // The other run is about to add itself to the history.
	}
	defer shared.close()

	// Without a readable run, the next full one shows all problems, as it would have anyway.
	last, _, _ := shared.lastComparableRun(result, run.Machine)
	run = run.WithChangesUnreported(last)
	run.Overload = last.Overload
	return shared.write((*history.Store).Save, run)
}
