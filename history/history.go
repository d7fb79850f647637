// Package history remembers findings from one run to the next, to report what has changed and how values develop.
//
// A [Store] is a directory with one compressed file for each [Run]. The newest file is also the state: it lists
// the known problems, and when each was last shown. So no two files can disagree, and a damaged file costs only
// one run. See store.go and read.go.
//
// [Run.Advance] compares a new report with the last run. It returns the next Run to store, and the changes to
// show, which include reminders and leave out the noise of flapping problems. Each problem has a state (state.go). The
// run gives it an event (events.go), and one table decides the next state and what to tell (transitions.go). Then
// incidents.go leaves out what the reader has heard through another problem of the same incident, and jobs.go what
// only another configuration can judge.
//
// [WriteTerminal] and [WriteHTML] show what the stored runs have found (timeline.go), and which of the [Trends] of the
// measured values have really moved (movement.go).
package history

import (
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/remote"
	"carbonio-check/report"
	"carbonio-check/runner"
)

// Schema identifies the format in which runs are written. The code in read.go reads every released format.
const Schema = "carbonio-check/history/v1"

// A Run is the stored record of one run. The order of the fields matters: decodeRunSummary stops reading at Problems,
// so the summary fields must come before it.
type Run struct {
	Schema  string    `json:"schema"`
	Started time.Time `json:"started"`
	Tool    string    `json:"tool"`  // the version of carbonio-check
	Nodes   []string  `json:"nodes"` // the nodes that ran probes
	// Machine identifies the computer on which a single-node run took place, so that it is recognised after a hostname
	// change.
	Machine string `json:"machine,omitempty"`
	// Targets is set for a remote run.
	Targets remote.Targets `json:"targets,omitempty"`
	Verdict runner.Verdict `json:"verdict"`
	Summary report.Summary `json:"summary"`
	// Found lists the run's own problems, the most serious first. Releases up to 0.8.0 did not store it.
	Found []news.Sighting `json:"found,omitempty"`
	// Vanished describes the problems that had gone when the run looked a second time. Nobody was told about them.
	Vanished []string `json:"vanished,omitempty"`
	// OnlyOutages is set for a run of "outages". Release 0.6.0 did not store it.
	OnlyOutages bool `json:"only_outages,omitempty"`
	// AllChecks is set for a full run; see [Run.IsFull].
	AllChecks bool `json:"all_checks,omitempty"`
	// Simulated is set for a run of the demo. It is never compared with a real one.
	Simulated bool `json:"simulated,omitempty"`

	// Told is the start time of the last run whose changes were shown to the user.
	Told time.Time `json:"told"`
	// Problems lists the problems that the user has been told about, including recently fixed ones. A problem that
	// appeared in a run whose changes were not shown is left out, so that the next run still reports it as new.
	Problems  []Problem      `json:"problems"`
	Overload  news.Overload  `json:"overload,omitzero"`
	NodeLists news.NodeLists `json:"node_lists,omitempty"`
	Measured  []Measurement  `json:"measured"`

	// config is the [news.Rules.Config] of a run that has just taken place.
	config string
}

// A Measurement is one value that a check measured.
type Measurement struct {
	Metric  string  `json:"metric"`
	Target  string  `json:"target,omitempty"`
	Vantage string  `json:"vantage,omitempty"`
	Value   float64 `json:"value"`
}

// seriesKey returns a string that is the same for the measurements of one metric, target and probing node in all runs.
func (m Measurement) seriesKey() string { return m.Metric + "\x00" + m.Target + "\x00" + m.Vantage }

// collectMeasurements returns all values that the report's checks measured, sorted by metric, target and probing node.
func collectMeasurements(current report.Report) []Measurement {
	var measurements []Measurement
	for _, result := range current.Findings {
		for metric, value := range result.Measured {
			measurements = append(measurements, Measurement{metric, result.Target, result.Vantage, value})
		}
	}

	slices.SortStableFunc(measurements, func(a, b Measurement) int {
		return strings.Compare(a.seriesKey(), b.seriesKey())
	})
	return measurements
}
