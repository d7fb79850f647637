package runner

import (
	"cmp"
	"runtime"
	"slices"
	"strconv"

	"golang.org/x/sync/errgroup"

	"carbonio-check/checks"
)

// A Judgement is the answer to a run: the findings in the order of the catalogue,
// then of target and vantage; of how much of what was asked they speak; and the
// verdict.
type Judgement struct {
	Findings []checks.Finding
	Clusters []checks.Cluster
	Coverage Coverage
	Verdict  Verdict
}

// Judge has every module judge what was seen of it, and completes what they say:
// what does not apply is skipped with its reason, silence is unknown, and what
// another finding explains names it.
func Judge(suite checks.Suite, record Record) Judgement {
	j := judging{suite: suite, record: record, bySubject: checks.GroupObservations(record.Observations, func(o *checks.Observation) string { return o.Subject }), from: map[place][]*checks.Observation{}, vantages: map[string]bool{"": true}}
	for _, v := range record.Scope.Vantages {
		j.vantages[v.Node] = true
		j.members = append(j.members, newMember(record.Scope, v))
	}
	for i, o := range record.Observations {
		at := place{o.Subject, o.Vantage}
		j.from[at] = append(j.from[at], &record.Observations[i])
	}
	answers, room := j.answers(), len(suite.Checks())*len(record.Scope.Vantages)
	for _, a := range answers {
		room += len(a.findings)
	}
	j.findings = make([]checks.Finding, 0, room) // they are large: growing would copy them again and again
	for i, m := range suite.Modules() {
		j.module(m, answers[i])
	}
	warnings := j.waive()
	j.findings = append(explain(j.findings, checks.Waivers.Value(record.Scope)), warnings...)
	sorted := inOrder(suite, j.findings)
	out := Judgement{Findings: sorted, Clusters: j.clusters, Coverage: coverage(suite, record, sorted)}
	out.Verdict = verdict(out, record)
	return out
}

// inOrder sorts findings by the catalogue, then by target and vantage.
func inOrder(suite checks.Suite, findings []checks.Finding) []checks.Finding {
	rank := map[*checks.Check]int{}
	for i, c := range suite.Checks() {
		rank[c] = i
	}
	slices.SortStableFunc(findings, func(a, b checks.Finding) int {
		if a.Check != b.Check {
			return cmp.Compare(rank[a.Check], rank[b.Check])
		}
		return cmp.Or(natural(a.Target, b.Target), cmp.Compare(a.Vantage, b.Vantage))
	})
	return findings
}

// A place is where observations are from.
type place struct{ subject, vantage string }

// judging is a judgement under way. A large platform has as many observations and findings
// as pairs of nodes: nothing here may go through all of them for each node.
type judging struct {
	suite     checks.Suite
	record    Record
	bySubject map[string][]checks.Observation
	from      map[place][]*checks.Observation
	members   []member        // the vantages
	vantages  map[string]bool // that there are; "" is the whole platform
	findings  []checks.Finding
	clusters  []checks.Cluster
}

// An answer is what the judge of a module says.
type answer struct {
	findings []checks.Finding
	clusters []checks.Cluster
}

// answers are those of all modules. Their judges know nothing of each other, and work side by side.
func (j *judging) answers() []answer {
	modules := j.suite.Modules()
	out := make([]answer, len(modules))
	var judges errgroup.Group
	judges.SetLimit(runtime.GOMAXPROCS(0))
	for i, m := range modules {
		judges.Go(func() error {
			out[i] = j.ask(m)
			return nil
		})
	}
	_ = judges.Wait()
	return out
}

// module takes the findings of a module: those of the selected checks, each with
// something to say for every vantage.
func (j *judging) module(m *checks.Module, judged answer) {
	all := j.record.Scope.NewTally()
	for _, f := range j.conclude(m, judged) {
		switch {
		case f.Check == nil || j.suite.Module(f.Check) != m:
			j.defect(m, "a finding of %s, which %s does not have: %s: %s", id(f.Check), m.Name, f.Status, f.Message)
		case !j.vantages[f.Vantage]:
			j.defect(m, "a finding of %s from %s, which did not look: %s: %s", f.Check.ID, f.Vantage, f.Status, f.Message)
		case slices.ContainsFunc(f.Measurements, func(m checks.Measurement) bool { return !slices.Contains(f.Check.Metrics, m.Metric) }):
			j.defect(m, "a finding of %s with a metric that it does not have", f.Check.ID)
		default:
			all.Add(f)
		}
	}
	said := map[*checks.Check][]*checks.Finding{}
	findings := all.Findings()
	for i, f := range findings {
		said[f.Check] = append(said[f.Check], &findings[i])
	}
	for _, c := range m.Checks {
		if j.record.Asked.Has(c.ID) {
			j.check(m, c, said[c])
		}
	}
}

// ask calls the judge.
func (j *judging) ask(m *checks.Module) (out answer) {
	defer func() {
		if p := recover(); p != nil {
			out = answer{findings: panicked(m, p)}
		}
	}()
	if m.Judge != nil {
		out.findings, out.clusters = m.Judge(j.scope(m), checks.NewObservations(j.bySubject[m.Name]))
	}
	return out
}

// scope is what a module judges: the machine that the playbooks are run from saw nothing of most.
func (j *judging) scope(m *checks.Module) checks.Scope {
	scope := j.record.Scope
	if !slices.Contains(anywhere, m.Name) {
		scope.Vantages = scope.PlatformVantages()
	}
	return scope
}

// conclude adds to the findings of a module what it concludes from all before them.
func (j *judging) conclude(m *checks.Module, said answer) (out []checks.Finding) {
	for _, c := range said.clusters {
		switch {
		case c.Check == nil || j.suite.Module(c.Check) != m:
			j.defect(m, "a cluster of %s, which %s does not have", id(c.Check), m.Name)
		case j.record.Asked.Has(c.Check.ID):
			j.clusters = append(j.clusters, c)
		}
	}
	if m.Conclude == nil {
		return said.findings
	}
	defer func() {
		if p := recover(); p != nil {
			out = panicked(m, p)
		}
	}()
	all := append(slices.Clip(j.findings), said.findings...)
	return append(said.findings, m.Conclude(j.scope(m), all, slices.Clone(j.clusters))...)
}

// panicked is what is said for a judge that panics: it has judged nothing.
func panicked(m *checks.Module, p any) []checks.Finding {
	var out []checks.Finding
	for _, c := range m.Checks {
		f := c.Unknown(checks.Provenance{}, "", "%s", checks.DefectMessage("panic: %v", p))
		f.Defect = true
		out = append(out, f)
	}
	return out
}

// defect shows what a judge must not say, under the module's first check,
// whatever was asked for.
func (j *judging) defect(m *checks.Module, format string, args ...any) {
	f := m.Checks[0].Unknown(checks.Provenance{}, "", "%s", checks.DefectMessage(format, args...))
	f.Defect = true
	j.findings = append(j.findings, f)
}

func id(c *checks.Check) string {
	if c == nil {
		return "no check"
	}
	return c.ID
}

// check completes what was said of one check.
func (j *judging) check(m *checks.Module, c *checks.Check, said []*checks.Finding) {
	scope := j.record.Scope
	reasons, spoke := map[string]string{}, map[string]bool{}
	for _, m := range j.members {
		reasons[m.Node] = j.notApplicable(c, m)
	}
	passed := true
	tooOld := func(vantage string) bool { return c.Since != "" && j.record.nodes[vantage].Run.before(c.Since) }
	for _, f := range said {
		if tooOld(f.Vantage) {
			continue
		}
		spoke[f.Vantage] = spoke[f.Vantage] || !f.Sums // a sum speaks for its parts only
		if f.Vantage == "" && !f.Sums {
			passed = passed && f.Status == checks.Pass
		}
		if reasons[f.Vantage] == "" {
			j.findings = append(j.findings, complete(*f))
		}
	}
	for _, v := range scope.Vantages {
		switch why := reasons[v.Node]; {
		case why != "":
			j.findings = append(j.findings, c.Skip(checks.Unobserved(v.Node), "", "%s", why))
		case !j.record.asked(v.Node).Has(c.ID):
			j.findings = append(j.findings, c.Unknown(checks.Unobserved(v.Node), "", "was not requested on %s", v.Node))
		case tooOld(v.Node):
			j.findings = append(j.findings, j.notLookedAt(c, v))
		case !spoke[v.Node] && (!spoke[""] || passed && j.blind(c, v)):
			j.findings = append(j.findings, j.silence(m, c, v))
		}
	}
}

// notLookedAt names the release that looked: an earlier one is the usual reason.
func (j *judging) notLookedAt(c *checks.Check, v checks.Vantage) checks.Finding {
	if tool := j.record.nodes[v.Node].Run.Tool; tool != "" {
		return c.Unknown(checks.Unobserved(v.Node), "", "was not checked by carbonio-check %s", tool)
	}
	return c.Unknown(checks.Unobserved(v.Node), "", "was not checked")
}

// asked is what was asked for on a node.
func (r Record) asked(vantage string) Selection {
	if n, ok := r.nodes[vantage]; ok {
		return n.Asked
	}
	return r.Asked
}

// notApplicable is why a check makes no sense from a vantage. A look that was
// made all the same is judged.
func (j *judging) notApplicable(c *checks.Check, m member) string {
	why := m.notApplicable(c, j.record.asked(m.Node), j.record.Scope)
	if why != "" && c.Wants != nil && j.looked(c, m.Vantage) {
		return ""
	}
	return why
}

// looked says whether a look that the check is judged from was made from a
// vantage, with or without success.
func (j *judging) looked(c *checks.Check, v checks.Vantage) bool {
	return slices.ContainsFunc(j.from[place{j.suite.Module(c).Name, v.Node}], func(o *checks.Observation) bool { return judgedFrom(c, o) })
}

// judgedFrom says whether an observation is of a look of the check, or stands for
// one whose targets could not be listed.
func judgedFrom(c *checks.Check, o *checks.Observation) bool {
	kind := kindOf(o)
	return slices.ContainsFunc(c.Probes, func(l checks.AnyProbe) bool { return l.Name() == kind && l.Needed() })
}

// kindOf is that of the look which an observation is of, or stands for.
func kindOf(o *checks.Observation) string {
	if o.Kind == KindPlan {
		return o.Target.Name
	}
	return o.Kind
}

// blind says whether none of the looks that a check is judged from saw anything
// from a vantage. That others saw enough to pass says nothing of it.
func (j *judging) blind(c *checks.Check, v checks.Vantage) bool {
	looked, saw := false, false
	for _, o := range j.from[place{j.suite.Module(c).Name, v.Node}] {
		if judgedFrom(c, o) {
			looked, saw = true, saw || len(o.Data) > 0
		}
	}
	return looked && !saw
}

// complete fills in from the catalogue what a finding need not repeat.
func complete(f checks.Finding) checks.Finding {
	if !slices.Contains(checks.Statuses, f.Status) {
		f.Message = checks.Textf("%s", checks.DefectMessage("the status %q of: %s", f.Status, f.Message))
		f.Status, f.Defect = checks.Unknown, true
	}
	f.Stopped = f.Stopped && f.Status == checks.Fail
	if f.Status == checks.Fail || f.Status == checks.Warn {
		if len(f.Remedy) == 0 {
			f.Remedy = f.Check.Remedy
		}
		if len(f.Sources) == 0 {
			f.Sources = f.Check.Sources
		}
	}
	return f
}

// silence is the finding for a check for which its judge returned none: unknown,
// with the reason why its looks saw nothing; a skip only when there was nothing
// to look at in the first place.
func (j *judging) silence(m *checks.Module, c *checks.Check, v checks.Vantage) checks.Finding {
	if concluded(c) {
		return j.unconcluded(c, v)
	}
	from := checks.Unobserved(v.Node)
	if c.Wants != nil && !j.looked(c, v) {
		return c.Skip(from, "", "%s", notConfigured(c.Wants))
	}
	out := j.notLookedAt(c, v)
	if j.planned(m, c, v) {
		out = c.Skip(from, "", "nothing to check")
	}
	for _, o := range j.from[place{m.Name, v.Node}] {
		if !judgedFrom(c, o) {
			continue
		}
		out = c.Unknown(from, "", "checked, but without a result")
		if o.Unseen != nil && o.Unseen.Code == checks.CodeNotInEdition {
			return c.Skip(from, "", "%s", o.Unseen)
		} else if o.Unseen != nil {
			return c.CouldNotCheck(from, "", "%s", o.Unseen)
		}
	}
	return out
}

// planned says whether every look that a check is judged from was asked, on a
// node, what there is to look at.
func (j *judging) planned(m *checks.Module, c *checks.Check, v checks.Vantage) bool {
	return !slices.ContainsFunc(c.Probes, func(l checks.AnyProbe) bool {
		_, asked := j.record.nodes[v.Node].Planned[m.Name+"."+l.Name()]
		return !asked && l.Needed()
	})
}

// notConfigured is the reason to skip what only the user can make possible.
func notConfigured(wanted checks.AnySetting) string {
	about := wanted.About()
	if about.Flag != "" {
		return "not configured: --" + about.Flag
	}
	return "not configured: " + about.Key + " in the configuration (-c)"
}

// unconcluded is said for a subject that concludes and had nothing to conclude
// from: unknown where there should have been a cluster.
func (j *judging) unconcluded(c *checks.Check, v checks.Vantage) checks.Finding {
	for _, f := range j.findings {
		if f.Check.Clusters && f.Vantage == v.Node && f.Status == checks.Unknown {
			return c.Unknown(checks.Unobserved(v.Node), "", "could not check any cluster")
		}
	}
	return c.Skip(checks.Unobserved(v.Node), "", "nothing to check")
}

// Coverage says of how much a judgement speaks. It counts checks, on each node
// from which they were asked for.
type Coverage struct {
	Asked   int            `json:"asked"`
	Looked  int            `json:"looked_at"`
	Skipped map[string]int `json:"skipped,omitempty"` // by reason
	Unseen  int            `json:"unseen"`
}

// coverage counts. A check was looked at on a node where one of its findings is a
// verdict, unseen where none is and one is unknown, and skipped where all are skips.
func coverage(suite checks.Suite, record Record, findings []checks.Finding) Coverage {
	type key struct {
		check   *checks.Check
		vantage string
	}
	of := map[key]outcome{}
	for i := range findings {
		f := &findings[i]
		k := key{f.Check, f.Vantage}
		of[k] = of[k].with(f)
	}
	out := Coverage{Skipped: map[string]int{}}
	for _, c := range suite.Checks() {
		if !record.Asked.Has(c.ID) {
			continue
		}
		for _, v := range record.Scope.Vantages {
			own, everywhere := of[key{c, v.Node}], of[key{c, ""}]
			out.add(outcome{own.looked || everywhere.looked, own.unseen || everywhere.unseen, cmp.Or(own.reason, everywhere.reason)})
		}
	}
	return out
}

// An outcome is what became of one check on a node.
type outcome struct {
	looked, unseen bool
	reason         string // of the first skip
}

func (o outcome) with(f *checks.Finding) outcome {
	switch {
	case f.Status == checks.Unknown, f.Cause != nil && f.Status == checks.Skip:
		o.unseen = true
	case f.Status == checks.Skip:
		o.reason = cmp.Or(o.reason, f.Message.String())
	default:
		o.looked = true
	}
	return o
}

func (c *Coverage) add(o outcome) {
	c.Asked++
	switch {
	case o.looked:
		c.Looked++
	case o.unseen:
		c.Unseen++
	default:
		c.Skipped[o.reason]++
	}
}

// Verdict is the answer to the question that was asked.
type Verdict string

// The verdicts. Ready and not ready are for a node or a platform, of which
// everything was asked that applies; the others of what was asked.
const (
	Ready          Verdict = "ready"           // nothing failed, and everything was seen, but for what is waived
	NotReady       Verdict = "not-ready"       // something failed
	Passed         Verdict = "passed"          // nothing that was asked for failed, and all of it was seen
	Failed         Verdict = "failed"          // something that was asked for failed
	Undetermined   Verdict = "undetermined"    // nothing failed, but not all was seen
	NothingChecked Verdict = "nothing-checked" // nothing that was asked for applies here
)

func verdict(j Judgement, record Record) Verdict {
	failed, unknown, looked := false, false, false
	for _, f := range j.Findings {
		switch {
		case f.Status == checks.Pass && f.Check.ID == checks.ControlNodesID: // fleet adds it to whatever is asked
			looked = looked || record.Asked.Only("control")
		case f.Waived != nil, f.Status == checks.Pass, f.Status == checks.Warn:
			looked = true
		case f.Status == checks.Fail:
			failed = true
		case f.Status == checks.Unknown:
			unknown = true
		}
	}
	whole := record.Asked.All() && len(record.Asked.skipped) == 0
	switch {
	case failed && whole:
		return NotReady
	case failed:
		return Failed
	case unknown, record.Run.Interrupted, record.Partial:
		return Undetermined
	case !looked:
		return NothingChecked
	case whole:
		return Ready
	}
	return Passed
}

// natural compares names as a person would: mbox2 before mbox10.
func natural(a, b string) int {
	for a != "" && b != "" {
		if isDigit(a[0]) && isDigit(b[0]) {
			na, nb := digits(a), digits(b)
			x, _ := strconv.ParseUint(na, 10, 64)
			y, _ := strconv.ParseUint(nb, 10, 64)
			if c := cmp.Or(cmp.Compare(x, y), cmp.Compare(len(na), len(nb))); c != 0 {
				return c
			}
			a, b = a[len(na):], b[len(nb):]
			continue
		}
		if a[0] != b[0] {
			return cmp.Compare(a[0], b[0])
		}
		a, b = a[1:], b[1:]
	}
	return cmp.Compare(len(a), len(b))
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// digits are the leading ones of s, not more than a uint64 holds.
func digits(s string) string {
	end := 0
	for end < min(len(s), 18) && isDigit(s[end]) {
		end++
	}
	return s[:end]
}
