// Package timeline holds what the stored runs have found, in words. The terminal and the HTML report both draw it.
package timeline

import "carbonio-check/checks"

// A Timeline tells what has happened in the stored runs. Its times are in UTC.
type Timeline struct {
	// Strip has a mark for each recent run, or for each recent day if the runs are many. Unit is "run" or "day".
	Strip []Mark
	Unit  string
	// Lines describe the runs that matter, the oldest first. Omitted counts the others.
	Lines   []Line
	Omitted int
	// Conclusion has a sentence each on the failures in the strip, on its gaps, and on what is getting worse.
	Conclusion []string
}

// A Mark is the result of a run, or the worst result of a day.
type Mark struct {
	Date string
	// Status is [checks.Skip] if nothing was checked.
	Status   checks.Status
	IsOutage bool
}

// A Line describes one run.
type Line struct {
	Time   string
	Status checks.Status
	// Result is the verdict, or a word for the harm that the run has found.
	Result string
	// Problems name what the run has found, the most serious first.
	Problems []string
}

// From returns the date of the strip's first mark.
func (t Timeline) From() string { return t.Strip[0].Date }

// To returns the date of the strip's last mark.
func (t Timeline) To() string { return t.Strip[len(t.Strip)-1].Date }
