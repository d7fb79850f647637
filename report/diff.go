package report

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
)

// Read reads what a report that was written as JSON says of its run and what it found,
// and makes it safe to show: the file may come from anywhere. name is that of the file.
func Read(name string, text []byte) (Report, error) {
	var r Report
	if err := json.Unmarshal(text, &r); err != nil {
		return r, fmt.Errorf("%s: %w", name, err)
	}
	if _, err := platform.VersionOf(r.Schema, Schema); err != nil {
		return r, fmt.Errorf("%s: %w", name, err)
	}
	for i, f := range r.Findings { // versions only gain fields
		r.Findings[i] = f.Stored()
	}
	markOwn(r.Findings)
	nodes := make([]Node, len(r.Platform.Nodes))
	for i, n := range r.Platform.Nodes {
		nodes[i].Name = line(n.Name)
	}
	return Report{Run: clean(r.Run), Platform: Platform{Nodes: nodes}, Findings: r.Findings}, nil
}

// Stored is a finding from a file that an earlier release may have written, or anybody: with
// today's names, and safe to show.
func (r Result) Stored() Result {
	if len(r.Steps) == 0 { // of before 0.3
		r.Steps = checks.Run(r.Remedy)
	}
	if len(r.Sources) == 0 && r.Source != "" { // of version 1
		r.Sources = []Source{{Title: r.Source}}
	}
	return r.Today().clean()
}

// Diff writes what changed between two reports, and nothing where nothing did. Worse
// says whether anything is new.
func Diff(w io.Writer, before, after Report, t terminal.Terminal) (worse bool, err error) {
	renamed := Rename(before.Nodes(), after.Names())
	if a, b := before.Nodes(), after.Nodes(); len(renamed) == 0 && len(a) > 0 && len(b) > 0 && !slices.ContainsFunc(a, func(n string) bool { return slices.Contains(b, n) }) {
		return false, fmt.Errorf("the reports are of different nodes, %s and %s: compare two of the same node", list(a, mostNodes), list(b, mostNodes))
	}
	known := before.Known()
	for i := range known {
		known[i].Result = renamed.Result(known[i].Result)
	}
	changes := Compare(known, after)
	return slices.ContainsFunc(changes, func(c Change) bool { return c.Kind == Appeared }),
		Changes(w, after, before.Run.Started, changes, t)
}

// Nodes are those that looked.
func (r Report) Nodes() []string {
	out := make([]string, len(r.Run.Vantages))
	for i, v := range r.Run.Vantages {
		out[i] = v.Node
	}
	return out
}

// Problems are the findings that somebody should look at.
func (r Report) Problems() []Result {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f Result) bool { return !f.Problem() })
}

// Failing is the exit status of a run of which only what is new counts: 1 where a failure
// is, 3 where something can no longer be seen.
func Failing(changes []Change) int {
	code := 0
	for _, c := range changes {
		switch {
		case c.Kind == Appeared && c.Status == checks.Fail:
			return 1
		case c.Kind == Appeared && c.Status == checks.Unknown:
			code = 3
		}
	}
	return code
}
