package main

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/history"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// defaultState is where a run keeps what the next one compares itself with.
const defaultState = "/var/lib/carbonio-check"

// A watch is what a run is compared with, and how.
type watch struct {
	changes bool
	state   string
	remind  time.Duration
}

// forState adds the flag of a verb that reads what earlier runs kept.
func (w *watch) forState(cmd *cobra.Command) {
	cmd.Flags().StringVar(&w.state, "state", defaultState, "`DIR` that holds the results of earlier runs")
}

func (w *watch) forReport(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.BoolVar(&w.changes, "changes", false, "show only what has changed since the last run; print nothing if nothing has")
	w.forState(cmd)
	fs.DurationVar(&w.remind, "remind", 7*24*time.Hour, "with --changes, report unchanged problems again after this long")
}

// A sink is where the report of a run goes, and what it is compared with.
type sink struct {
	*outputs[report.Report]
	nodes   []runner.Node // what they saw, for a bundle
	warn    func(string)
	machine string         // see history.Run
	store   *history.Store // nil where nothing is compared
	last    history.Run
	next    history.Run // this one
	// compared: the report could be compared with an earlier one, and these are the changes.
	compared bool
	changes  []report.Change
	shown    bool // to somebody, if the outputs could be written
}

// open opens the outputs and, with --changes, the state: what cannot be written is told
// before anything is looked at.
func (f *flags) open(cmd *cobra.Command) (*sink, error) {
	if err := f.check(); err != nil {
		return nil, err
	}
	s := &sink{warn: func(text string) { warn(cmd, []string{text}) }, shown: f.failOn == failOnNew}
	formats := formats
	if f.changes {
		formats = slices.Clone(formats)
		formats[0].write = s.tty
		html := slices.IndexFunc(formats, func(f format[report.Report]) bool { return f.name == "html" })
		formats[html].write = func(w io.Writer, r report.Report, _ terminal.Terminal) error {
			runs, _, _ := history.Runs(f.state, history.Spread) // without them there are no curves
			return report.HTMLWithTrends(w, r, history.Charts(append(runs, s.next)))
		}
	}
	wanted := f.outputs
	if f.bundle != "" {
		formats = append(slices.Clip(formats), format[report.Report]{"bundle", func(w io.Writer, r report.Report, _ terminal.Terminal) error {
			return report.Bundle(w, r, s.nodes)
		}})
		wanted = append(slices.Clip(wanted), "bundle="+f.bundle)
	}
	var err error
	if s.outputs, err = openOutputs(formats, wanted, out(cmd)); err != nil {
		return nil, err
	}
	for i := range s.all {
		s.all[i].terminal.Verbose = s.all[i].terminal.Verbose || f.verbose
	}
	if !f.changes {
		return s, nil
	}
	if s.store, err = history.Open(f.state); errors.Is(err, history.ErrBusy) {
		s.close()
		return nil, err
	} else if err != nil {
		s.incomparable(err)
	}
	return s, nil
}

// incomparable says why the report is a whole one: a state that is of no use costs the
// comparison, and nothing else.
func (s *sink) incomparable(why error) { s.warn("cannot compare with the last run: " + why.Error()) }

func (s *sink) close() {
	s.discard()
	if s.store != nil {
		s.store.Close()
	}
}

// tty writes what has changed, or everything where that is not known.
func (s *sink) tty(w io.Writer, r report.Report, t terminal.Terminal) error {
	s.shown = true
	if !s.compared {
		t.Verbose = true // what is left out would be shown to nobody
		return report.TTY(w, r, t)
	}
	return report.Changes(w, r, s.last.Told, s.changes, t)
}

// write writes the report, and keeps the run for the next one to be compared with. What has
// changed is still new to the next one unless it was shown: by a report that was written whole,
// or by the exit status.
func (s *sink) write(r report.Report, remind time.Duration) error {
	if s.store == nil {
		return s.outputs.write(r)
	}
	last, damaged, err := s.store.Last(r, s.machine)
	for _, file := range damaged {
		s.warn(file)
	}
	if s.last, s.compared = last, err == nil; err != nil {
		s.incomparable(err)
	}
	s.next, s.changes = last.Next(r, remind)
	s.next.Machine = s.machine
	if r.Run.Interrupted { // it saw only a part
		s.changes = slices.DeleteFunc(s.changes, func(c report.Change) bool {
			return c.Status == checks.Unknown || c.Kind == report.Gone || c.Kind == report.Unchecked
		})
		return s.outputs.write(r)
	}
	err = s.outputs.write(r)
	if err != nil || !s.shown {
		s.next = s.next.Untold(last)
	}
	if err := s.store.Keep(s.next); err != nil {
		s.warn(err.Error())
	}
	return err
}

// machine is the same for this machine whatever it is called: a digest of its ID, which is
// confidential (machine-id(5)); empty where it has none.
func (f *flags) machine() string {
	host, err := f.host(runner.Selection{})
	if err != nil {
		return ""
	}
	id, err := host.ReadFile("etc/machine-id")
	if err != nil || len(strings.TrimSpace(id)) != 32 {
		return ""
	}
	digest := sha256.Sum256([]byte("carbonio-check " + id))
	return hex.EncodeToString(digest[:8])
}
