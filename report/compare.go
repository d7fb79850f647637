package report

import (
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
)

// A Kind says how a finding differs from an earlier run.
type Kind string

// The kinds of change, in the order in which they are shown.
const (
	Appeared  Kind = "new"               // it was not there, or was less bad
	Changed   Kind = "changed"           // its evidence is different, or it is less bad
	Settled   Kind = "settled"           // it no longer comes and goes, and is still there
	Still     Kind = "still"             // it is there for so long that it is shown again
	Flapping  Kind = "flapping"          // it comes and goes
	Excused   Kind = "waived"            // it is there, and does not count any more
	Unchecked Kind = "no longer checked" // nobody looks any more: it may still be there
	Gone      Kind = "gone"              // what was looked at no longer has it, and nothing passes in its place
	Fixed     Kind = "fixed"             // its check passes
)

// kinds are all of them, in that order.
var kinds = []Kind{Appeared, Changed, Settled, Still, Flapping, Excused, Unchecked, Gone, Fixed}

// A Change is a finding that differs from an earlier run. One that is not there now is as it was.
type Change struct {
	Kind Kind
	Result
	Since  time.Time // when it was first found; zero where that is unknown
	Reason string    // why it is no longer checked
}

// Key is what makes a finding the same one in another run: never its text.
func (r Result) Key() string { return r.Check + "\x00" + r.Target + "\x00" + r.Vantage }

// Problem says whether somebody should look at the finding. What another one explains is
// not, unless something has stopped; nor is what is waived.
func (r Result) Problem() bool {
	return r.Waived == nil && (r.Status == checks.Warn || r.Status == checks.Unknown || r.Status == checks.Fail)
}

// A Known is a problem of an earlier run, with what tells later whether it is fixed, gone, or
// only no longer looked for.
type Known struct {
	Result
	// Alone: the same check passed nothing else from there. Such a check names what is wrong, and
	// when that is put right it passes as a whole.
	Alone bool     `json:"alone,omitempty"`
	Given []string `json:"given,omitempty"` // the options that said what to look at
}

// Known are the problems of the report.
func (r Report) Known() []Known {
	passes := map[place]bool{}
	for _, f := range r.Findings {
		passes[f.place()] = passes[f.place()] || f.Status == checks.Pass
	}
	var out []Known
	for _, f := range r.Problems() {
		out = append(out, Known{f, !passes[f.place()], r.Run.given()})
	}
	return out
}

// given are the options without which less is looked at.
func (r Run) given() []string {
	var out []string
	if r.Inventory != "" {
		out = append(out, "inventory (-i)")
	}
	if len(r.Config) > 0 {
		out = append(out, "configuration (-c)")
	}
	return out
}

// Compare says what has changed since a run that had these problems. Only a pass fixes one.
// What could not be seen this time, or is hidden behind another problem, has not changed.
func Compare(before []Known, after Report) []Change {
	known, seen := map[string]Known{}, map[string]bool{}
	for _, b := range before {
		known[b.Key()] = b
	}
	var out []Change
	restated := restated(known, after)
	for _, f := range after.Findings {
		seen[f.Key()] = true
		b, was := known[f.Key()]
		if !was && !f.Problem() {
			continue
		}
		switch kind := compare(b.Result, f, was); kind {
		case "":
		case Fixed:
			out = append(out, Change{Kind: kind, Result: b.Result})
		case Appeared:
			if !was && restated[Ref{f.Check, f.Target}] == f.Status {
				kind = Changed
			}
			out = append(out, Change{Kind: kind, Result: f})
		case Unchecked:
			out = append(out, Change{Kind: kind, Result: b.Result, Reason: f.Message})
		default:
			out = append(out, Change{Kind: kind, Result: f})
		}
	}
	v := newOutcomes(after)
	for _, b := range before {
		if seen[b.Key()] {
			continue
		}
		if kind, why := v.missing(b); kind != "" {
			out = append(out, Change{Kind: kind, Result: b.Result, Reason: why})
		}
	}
	return out
}

// restated are the checks and targets that sum up what a release before 0.3 knew one by one, with
// the worst status that was known. Since then a sum in the place of an edge is a fault that has grown.
func restated(known map[string]Known, after Report) map[Ref]checks.Status {
	out := map[Ref]checks.Status{}
	for _, f := range after.Findings {
		if f.BlockedBy == nil || out[*f.BlockedBy] == checks.Fail {
			continue
		}
		b, was := known[f.Key()]
		if was && b.Fingerprint == "" && (f.unsummed().Status == b.Status || f.BlockedBy.Check == checks.NetworkPingID && f.Check == checks.NetworkPingID) {
			out[*f.BlockedBy] = b.Status
		}
	}
	return out
}

// compare says how a finding differs from what it was; empty where it does not.
func compare(before, now Result, was bool) Kind {
	rank := func(r Result) int { return slices.Index(checks.Statuses, r.Status) }
	switch {
	case now.Waived != nil && was:
		return Excused
	case now.Waived != nil, !now.Problem() && now.BlockedBy != nil:
		return ""
	case now.Status == checks.Skip:
		return Unchecked
	case now.Status == checks.Pass:
		return Fixed
	case !was, rank(now) > rank(before), now.Stopped && !before.Stopped:
		return Appeared
	case now.Status != before.Status, now.differs(before):
		return Changed
	}
	return ""
}

// differs says whether the evidence is another, but for amounts: a disk that fills has other
// numbers each night and is one problem. Runs of before 0.3 have no fingerprints.
func (r Result) differs(before Result) bool {
	return before.Fingerprint != "" && r.Fingerprint != before.Fingerprint
}

// A place is a check, and from where it looked.
type place struct{ check, vantage string }

func (r Result) place() place { return place{r.Check, r.Vantage} }

// outcomes are what a run found of each check, so that what is missing from it can be explained.
type outcomes struct {
	Report
	names   []string
	of      map[place]*outcome
	anybody map[string]*outcome // the same from all nodes together
}

// An outcome is what was found of one check.
type outcome struct {
	judged, passes, problems, counted, unseen bool

	skipped string // why
}

func newOutcomes(r Report) outcomes {
	v := outcomes{r, r.Names(), map[place]*outcome{}, map[string]*outcome{}}
	for _, f := range r.Findings {
		if v.of[f.place()] == nil {
			v.of[f.place()] = &outcome{}
		}
		if v.anybody[f.Check] == nil {
			v.anybody[f.Check] = &outcome{}
		}
		v.of[f.place()].add(f)
		v.anybody[f.Check].add(f)
	}
	return v
}

func (o *outcome) add(f Result) {
	switch {
	case f.Status == checks.Unknown, f.BlockedBy != nil:
		o.unseen = true
	case f.Status == checks.Skip:
		o.skipped = f.Message
	default:
		o.judged = true
		o.passes, o.problems = o.passes || f.Status == checks.Pass, o.problems || f.Problem()
		o.counted = o.counted || f.Passes > 0
	}
}

// missing says what has become of a problem of which the run says nothing; empty where that is
// not known.
func (v outcomes) missing(b Known) (Kind, string) {
	if from := b.Vantage; from != "" && !slices.Contains(v.Nodes(), from) {
		switch {
		case len(v.Platform.Nodes) > 0 && !slices.Contains(v.names, from):
			return Gone, ""
		case slices.ContainsFunc(v.Findings, func(f Result) bool { return f.Target == from && f.Problem() }):
			return "", "" // which says why the node did not look
		}
		return Unchecked, from + " sent no observations"
	}
	o := v.of[b.place()]
	if o == nil { // the nodes speak together, or no longer do
		o = v.anybody[b.Check]
		if o != nil && o.problems {
			return "", ""
		}
	}
	_, node, _ := cutNode(b.Target)
	lacking := slices.DeleteFunc(slices.Clone(b.Given), func(option string) bool { return slices.Contains(v.Run.given(), option) })
	switch {
	case o == nil && len(v.Run.Asked)+len(v.Run.Skipped) > 0:
		return Unchecked, "not requested"
	case o == nil:
		return Unchecked, "this version has no such check"
	case o.unseen && (b.Alone || !o.judged):
		return "", ""
	case !o.judged:
		return Unchecked, o.skipped
	case len(lacking) > 0:
		return Unchecked, "not configured: no " + strings.Join(lacking, ", no ")
	case o.passes && b.Alone, o.counted && slices.Contains(v.names, node):
		return Fixed, ""
	}
	return Gone, ""
}
