// Package report says what was found. A Report is made once, from findings in
// their final order; every rendering draws that same Report and decides nothing.
package report

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// Schema names the shape of the JSON rendering: docs/report.schema.json.
const Schema = "carbonio-check/report/v2"

// A Run is what the observations say about where they come from. There is no
// clock in here: the same observations give the same report, whenever.
type Run struct {
	ID          string           `json:"id"`
	Tool        string           `json:"tool"` // the version of carbonio-check
	Started     time.Time        `json:"started"`
	Duration    time.Duration    `json:"duration_ns"`
	Interrupted bool             `json:"interrupted"`
	Nodes       int              `json:"nodes"`               // of the platform
	Release     string           `json:"release"`             // of Carbonio, that most of the nodes have
	Upgrade     string           `json:"upgrade,omitempty"`   // the release that the verdict is about: fit to upgrade to it
	Inventory   string           `json:"inventory,omitempty"` // its file
	Assumed     string           `json:"assumed,omitempty"`   // what is assumed without an inventory
	Config      []string         `json:"config,omitempty"`    // the files of the configuration
	Vantages    []checks.Vantage `json:"vantages"`            // the observed nodes
	Asked       []string         `json:"asked,omitempty"`     // the subjects and checks asked for; none: all
	Skipped     []string         `json:"skipped,omitempty"`   // those that were left out: --skip
	Inventories []string         `json:"-"`                   // all files of it, for Ansible
	// Notes are what a reader must know of how the report was made.
	Notes []string `json:"notes,omitempty"`
	// Unexamined is what no check can see, and matters to whoever relies on the verdict.
	Unexamined []string `json:"unexamined,omitempty"`
}

// A Result is a finding as it is published.
type Result struct {
	Check    string            `json:"check"`
	Target   string            `json:"target"`
	Vantage  string            `json:"vantage"` // empty: the whole platform
	Status   checks.Status     `json:"status"`
	Message  string            `json:"message"`
	Evidence map[string]string `json:"evidence,omitempty"`
	// Pattern is the message of a problem, or its reason alone, with a gap in place of the target,
	// where it names it: what is said of other targets in the same words has the same.
	Pattern string `json:"pattern,omitempty"`
	// Reason is why something could not be seen, where the message says just that.
	Reason string `json:"reason,omitempty"`
	// Fingerprint is the same in two runs of which a problem differs in nothing but amounts.
	Fingerprint string `json:"fingerprint,omitempty"`
	// Measured are the values of the check's metrics, by their names.
	Measured map[string]float64 `json:"measured,omitempty"`
	Remedy   string             `json:"remedy,omitempty"`
	Steps    checks.Remedy      `json:"steps,omitempty"`  // of the remedy
	Source   string             `json:"source,omitempty"` // the titles of the sources
	Sources  []Source           `json:"sources,omitempty"`
	// BlockedBy is the root cause of a skip that is its consequence.
	BlockedBy *Ref `json:"blocked_by,omitempty"`
	// Stopped: something that the platform needs no longer works. CausedBy
	// is why, where another failure explains it.
	Stopped  bool `json:"stopped,omitempty"`
	CausedBy *Ref `json:"caused_by,omitempty"`
	// Waived is why the finding does not count.
	Waived *Waived `json:"waived,omitempty"`
	// Passes is how many targets passed, where they are counted and not listed.
	Passes int `json:"passes,omitempty"`
	// Took is how long the look lasted; only JUnit has a place for it.
	Took time.Duration `json:"-"`

	title string // of the check
	lines bool   // [checks.Check.Lines]
	form  string // of the message of a problem: [checks.Text.Form]
	own   bool   // [markOwn]
}

// Subject is the first part of the check's ID.
func (r Result) Subject() string {
	subject, _, _ := strings.Cut(r.Check, ".")
	return subject
}

// Today is a result that an earlier release may have written, by the names of this one.
func (r Result) Today() Result {
	r.Check, r.Target = checks.CurrentName(r.Check, r.Target)
	for _, ref := range []**Ref{&r.BlockedBy, &r.CausedBy} {
		if *ref != nil {
			check, target := checks.CurrentName((*ref).Check, (*ref).Target)
			*ref = &Ref{check, target}
		}
	}
	return r
}

// A Source is where a requirement is written.
type Source struct {
	Title   string `json:"title"`
	Address string `json:"address"`
}

// A Waived says until when a finding does not count, and why.
type Waived struct {
	Until  string `json:"until"`
	Reason string `json:"reason"`
	Node   string `json:"node,omitempty"` // that is under maintenance
}

// String gives "waived until 2027-01-31: the new disks arrive in January".
func (w Waived) String() string {
	if w.Node != "" {
		return fmt.Sprintf("maintenance of %s until %s: %s", w.Node, w.Until, w.Reason)
	}
	return fmt.Sprintf("waived until %s: %s", w.Until, w.Reason)
}

// A Ref names a check on a target.
type Ref struct {
	Check  string `json:"check"`
	Target string `json:"target"`
}

// String gives "network.ping mbox2.example.com".
func (r Ref) String() string { return strings.TrimSpace(r.Check + " " + r.Target) }

// Summary counts findings by status, but for those that do not count.
type Summary struct {
	Pass    int `json:"pass"`
	Warn    int `json:"warn"`
	Fail    int `json:"fail"`
	Skip    int `json:"skip"`
	Unknown int `json:"unknown"`
	// Causes are the failures that no other one explains, each check and target
	// once, from however many nodes it was seen, and once what several find of themselves.
	Causes int `json:"causes"`
	// Blocked are the skips that are a consequence of one.
	Blocked int `json:"blocked"`
	// Waived are the findings that do not count, whatever their status.
	Waived int `json:"waived"`
}

func (s *Summary) add(r Result) {
	switch {
	case r.Waived != nil:
		s.Waived++
	case r.Status == checks.Pass:
		s.Pass += max(1, r.Passes)
	case r.Status == checks.Warn:
		s.Warn++
	case r.Status == checks.Fail:
		s.Fail++
	case r.Status == checks.Skip:
		s.Skip++
		if r.BlockedBy != nil {
			s.Blocked++
		}
	default: // what has no verdict was not seen
		s.Unknown++
	}
}

// judged is how many findings are more than a skip.
func (s *Summary) judged() int { return s.Pass + s.Warn + s.Fail + s.Unknown + s.Waived }

// Report is what every rendering draws.
type Report struct {
	Schema   string          `json:"schema"`
	Run      Run             `json:"run"`
	Platform Platform        `json:"platform"`
	Verdict  runner.Verdict  `json:"verdict"`
	Coverage runner.Coverage `json:"coverage"`
	Summary  Summary         `json:"summary"`
	Findings []Result        `json:"findings"`

	options Options
	metrics map[string]string // what was measured, by name: what it is
}

// Options say how a run counts.
type Options struct {
	FailOnWarn bool // warnings count too
}

// New makes the report of a run on a platform of these nodes. Here, and only here, every string that came
// from a file or a server is made safe to show.
func New(run Run, nodes []platform.Node, j runner.Judgement, opts Options) Report {
	r := Report{
		Schema: Schema, Run: clean(run), Platform: newPlatform(nodes, j.Clusters), Verdict: j.Verdict, Coverage: covered(j.Coverage),
		Findings: make([]Result, len(j.Findings)), options: opts, metrics: map[string]string{},
	}
	r.Run.Nodes = len(nodes)
	for i, f := range j.Findings {
		p := publish(f)
		r.Findings[i] = p
		r.Summary.add(p)
		for _, m := range f.Measurements {
			r.metrics[m.Metric.Name] = m.Metric.Doc
		}
	}
	markOwn(r.Findings)
	r.Summary.Causes = countFaults(r.Findings, func(f Result) bool { return f.Waived == nil && f.Status == checks.Fail && f.CausedBy == nil })
	return r
}

// covered makes the reasons safe to show.
func covered(c runner.Coverage) runner.Coverage {
	skipped := map[string]int{}
	for reason, n := range c.Skipped {
		skipped[terminal.Line(reason)] += n
	}
	c.Skipped = skipped
	return c
}

// ExitCode is that of the process. 2, could not run, is never a report's.
func (r Report) ExitCode() int {
	switch {
	case r.Run.Interrupted:
		return 130
	case r.Verdict == runner.NotReady, r.Verdict == runner.Failed:
		return 1
	case r.Verdict == runner.Undetermined, r.Verdict == runner.NothingChecked:
		return 3
	case r.options.FailOnWarn && r.Summary.Warn > 0:
		return 4
	}
	return 0
}

// clean makes what a run says of itself safe to show.
func clean(run Run) Run {
	for _, s := range []*string{&run.ID, &run.Tool, &run.Release, &run.Upgrade, &run.Inventory, &run.Assumed} {
		*s = line(*s)
	}
	run.Config, run.Asked, run.Notes, run.Unexamined = lines(run.Config), lines(run.Asked), lines(run.Notes), lines(run.Unexamined)
	run.Skipped = lines(run.Skipped)
	vantages := make([]checks.Vantage, len(run.Vantages))
	for i, v := range run.Vantages {
		v.Node, v.Phase, v.ReleaseFrom = line(v.Node), checks.Phase(line(string(v.Phase))), line(v.ReleaseFrom)
		v.OS = checks.OS{
			ID: line(v.OS.ID), Version: line(v.OS.Version), Codename: line(v.OS.Codename),
			Like: line(v.OS.Like), Pretty: line(v.OS.Pretty),
		}
		vantages[i] = v
	}
	run.Vantages = vantages
	return run
}

var line, text = terminal.Line, terminal.Text

func lines(all []string) []string {
	out := make([]string, len(all))
	for i, s := range all {
		out[i] = line(s)
	}
	return out
}

// publish is the finding with every string made safe to show.
func publish(f checks.Finding) Result {
	r := Result{
		Check: f.Check.ID, Target: f.Target, Vantage: f.Vantage, Status: f.Status,
		Message: f.Message.String(), Reason: f.Reason.String(), Evidence: map[string]string{},
		Steps: f.Remedy.ForVantage(f.Vantage), Stopped: f.Stopped, Passes: f.Passes, Took: f.Took, title: f.Check.Title, lines: f.Check.Lines,
	}
	r.Remedy = r.Steps.String()
	for name, text := range f.Evidence {
		r.Evidence[name] = text.String()
	}
	if f.Status != checks.Pass && f.Status != checks.Skip {
		r.Fingerprint, r.form = fingerprint(f), f.Message.WithoutValues()
		said := f.Message
		if r.Reason != "" {
			said = f.Reason
		}
		if pattern := said.WithoutName(f.Target); pattern != said.String() {
			r.Pattern = pattern
		}
	}
	for _, m := range f.Measurements {
		if r.Measured == nil {
			r.Measured = map[string]float64{}
		}
		r.Measured[m.Metric.Name] = m.Value
	}
	var titles []string
	for _, source := range f.Sources {
		r.Sources = append(r.Sources, Source{source.String(), source.Address})
		titles = append(titles, source.String())
	}
	r.Source = strings.Join(titles, "; ")
	if w := f.Waived; w != nil {
		r.Waived = &Waived{w.Until.String(), w.Reason, w.Node}
	}
	if f.Cause != nil {
		cause := &Ref{f.Cause.Check(), f.Cause.Target()}
		if f.Status == checks.Skip {
			r.BlockedBy = cause
		} else {
			r.CausedBy = cause
		}
	}
	return r.clean()
}

// fingerprint is of all that a finding says, without the amounts.
func fingerprint(f checks.Finding) string {
	h := sha256.New()
	fmt.Fprintln(h, f.Message.WithoutAmounts())
	for _, name := range slices.Sorted(maps.Keys(f.Evidence)) {
		fmt.Fprintln(h, name, f.Evidence[name].WithoutAmounts())
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}

// clean makes every string of a finding safe to show.
func (r Result) clean() Result {
	for _, s := range []*string{&r.Check, &r.Target, &r.Vantage, &r.Message, &r.Pattern, &r.Reason, &r.Fingerprint, &r.Source, &r.form, &r.title} {
		*s = line(*s)
	}
	r.Remedy = text(r.Remedy)
	r.Steps = slices.Clone(r.Steps)
	for i := range r.Steps {
		s := &r.Steps[i]
		if text(s.Run) != s.Run || text(s.State) != s.State { // it is no longer the command that was marked
			s.Repeatable, s.State = false, ""
		}
		s.Node, s.Run, s.Advice = line(s.Node), text(s.Run), text(s.Advice)
	}
	if !slices.Contains(checks.Statuses, r.Status) {
		r.Status = checks.Unknown
	}
	evidence := make(map[string]string, len(r.Evidence))
	for _, name := range slices.Sorted(maps.Keys(r.Evidence)) { // sorted: two names may become one
		evidence[line(name)] = text(r.Evidence[name])
	}
	r.Evidence = evidence
	for i, s := range r.Sources {
		r.Sources[i].Title = line(s.Title)
	}
	for _, ref := range []*Ref{r.BlockedBy, r.CausedBy} {
		if ref != nil {
			ref.Check, ref.Target = line(ref.Check), line(ref.Target)
		}
	}
	if r.Waived != nil {
		r.Waived = &Waived{line(r.Waived.Until), line(r.Waived.Reason), line(r.Waived.Node)}
	}
	return r
}
