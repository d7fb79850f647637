package report

import (
	"cmp"
	"embed"
	"fmt"
	"html/template"
	"io"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/report/browser"
	"carbonio-check/runner"
)

var (
	//go:embed html
	files embed.FS

	pages = browser.Parse(files, template.FuncMap{
		"anchor":   func(title string) string { return strings.ToLower(strings.ReplaceAll(title, " ", "-")) },
		"byCount":  byCount,
		"class":    func(v runner.Verdict) string { return cmp.Or(colours[v], "unknown") },
		"counts":   counts,
		"extent":   extent,
		"facts":    facts,
		"first":    func(words string) string { word, _, _ := strings.Cut(words, " "); return word },
		"headline": headline,
		"join":     strings.Join,
		"mark":     func(s checks.Status) string { return mark(s).Text },
		"missing":  notConfigured,
		"online":   func(address string) bool { return strings.HasPrefix(address, "https://") },
		"restarts": restarts,
		"sentence": func(advice string) string { return strings.TrimPrefix(strings.ReplaceAll(advice, "\n# ", "\n"), "# ") },
		"spare":    Cluster.spare,
		"subjects": sumUp,
		"took":     took,
		"words":    Summary.words,
		"worst":    Summary.worst,
	})
)

// colours are the classes of the verdicts.
var colours = map[runner.Verdict]string{runner.Ready: "pass", runner.Passed: "pass", runner.NotReady: "fail", runner.Failed: "fail"}

// HTML writes the report as one page that needs nothing from elsewhere. Without its
// style and its script, which Jenkins forbids, it still says everything.
func HTML(w io.Writer, r Report) error { return HTMLWithTrends(w, r, nil) }

// HTMLWithTrends also has charts of earlier runs.
func HTMLWithTrends(w io.Writer, r Report, trends []Chart) error {
	s := newSurvey(r)
	return pages.Execute(w, &view{Report: r, survey: s, Trends: trends, Drawn: s.drawn(r.Platform.Nodes), wording: newWording(r)})
}

// A Chart shows how a metric has developed.
type Chart struct {
	Metric string
	Curves []Curve
	More   int // that changed less
}

// A Curve is the line of one target, and what there is to say of it.
type Curve struct {
	Width, Height int
	Points        string // of an SVG polyline
	Runs          int
	Of, Amounts   string
}

// A view is what the templates see: the report, and in methods what takes some work.
type view struct {
	Report
	*survey
	wording
	Trends []Chart
	Drawn  []Node
}

// A section has the entries of one status, or what does not count for one reason.
type section struct {
	Title   string
	Entries []article
	Items   []item
}

// An article is an entry: what is wrong, what to do about it, and every finding that it
// combines.
type article struct {
	Status         checks.Status
	ID             string // of the first one of its check, to link to
	Heading, Check string
	Blocks         string
	Evidence       []fact // that all findings share
	Details        string // how many there are
	Remarks        []item
	Findings       []item
	Sources        []Source
	Causes         []string
	Remedy         checks.Remedy
}

// An item is a line of a list.
type item struct {
	Status            checks.Status
	Check, Text, From string
	Evidence          []fact
}

// A fact is a piece of evidence.
type fact struct {
	Name  string
	Lines []string
}

// Problems are the sections of what is wrong or unknown.
func (v *view) Problems() []section {
	var out []section
	linked := map[string]bool{}
	for _, s := range sections {
		var articles []article
		for _, e := range fold(v.Findings, s.status, s.belongs) {
			a := v.article(s.status, e)
			if id := e.remarks[0].check; !linked[id] {
				linked[id], a.ID = true, id
			}
			articles = append(articles, a)
		}
		if len(articles) > 0 {
			out = append(out, section{Title: s.title, Entries: articles})
		}
	}
	return out
}

func (v *view) article(status checks.Status, e *entry) article {
	first, findings, shared := e.remarks[0], e.findings(), e.facts()
	a := article{
		Status: status, Check: first.check, Evidence: newFacts(shared),
		Sources: findings[0].Sources, Causes: e.causes, Remedy: slices.Concat(v.remedies(findings)...),
	}
	switch {
	case len(e.remarks) == 1:
		a.Heading = v.located(first, mostNames)
	case e.oneCheck():
		a.Heading = fmt.Sprintf("%d ×", e.size())
	default:
		a.Heading, a.Check = first.message, ""
	}
	if n := e.blocks(); n > 0 {
		a.Blocks = alsoBlocks(n, e.blocked)
	}
	if len(e.remarks) > 1 {
		a.Remarks = limited(e.remarks, mostRemarks, "", func(r *remark) item { return v.remark(e, r) })
	}
	details := []string{many(len(a.Sources), "source")}
	if len(findings) > 1 {
		details = slices.Insert(details, 0, many(len(findings), "finding"))
		a.Findings = limited(findings, mostFindings, ": -o json has them", func(f Result) item { return v.finding(f, shared) })
	}
	a.Details = nonzero(details...)
	return a
}

// limited makes items of the first ones, and says how many more there are.
func limited[T any](all []T, most int, where string, of func(T) item) []item {
	var out []item
	for _, one := range all[:min(len(all), most)] {
		out = append(out, of(one))
	}
	if more := len(all) - most; more > 0 {
		out = append(out, item{Text: fmt.Sprintf("and %d more%s", more, where)})
	}
	return out
}

// remark is one of several of an entry.
func (v *view) remark(e *entry, r *remark) item {
	if e.oneCheck() {
		return item{Text: v.located(r, mostNames)}
	}
	return item{Check: r.check, Text: v.located(r.targetsAlone(mostNames), mostNames)}
}

// mostFindings of one entry are written: a page of many megabytes opens slowly.
const mostFindings = 500

// finding is one of several of an entry, with the evidence that they do not share.
func (v *view) finding(f Result, shared map[string]string) item {
	own := maps.Clone(f.Evidence)
	maps.DeleteFunc(own, func(name, _ string) bool { _, ok := shared[name]; return ok })
	out := item{Text: v.saying(&remark{message: f.Message, targets: []string{f.Target}}, 1), Evidence: newFacts(own)}
	if len(v.Run.Vantages) > 1 {
		out.From = f.Vantage
	}
	return out
}

// newFacts are what was seen and what was wanted, then the rest.
func newFacts(of map[string]string) []fact {
	var out []fact
	for _, r := range evidence(of, checks.Fail) {
		out = append(out, fact{r.label, strings.Split(r.text, "\n")})
	}
	return out
}

// Waived is what does not count, by the reason.
func (v *view) Waived() []section {
	var out []section
	for _, g := range waived(v.Findings) {
		s := section{Title: g.why.String()}
		for i, r := range g.remarks {
			s.Items = append(s.Items, item{Status: g.statuses[i], Check: r.check, Text: v.located(r, mostNames)})
		}
		out = append(out, s)
	}
	return out
}

// words count what became of checks.
func (s Summary) words() string {
	return nonzero(fmt.Sprintf("%d failed", s.Fail), fmt.Sprintf("%d unknown", s.Unknown), fmt.Sprintf("%d with a warning", s.Warn),
		fmt.Sprintf("%d waived", s.Waived), fmt.Sprintf("%d passed", s.Pass))
}

// mostPassed messages of a check that passed are written. The others are counted.
const mostPassed = 30

// Passed is what was seen where the check passed, and how often.
func (s *sum) Passed() []string {
	times := map[string]int{}
	var out []string
	for _, message := range s.passed {
		if times[message] == 0 && len(out) < mostPassed {
			out = append(out, message)
		}
		times[message]++
	}
	more := s.Pass
	for i, message := range out {
		if n := times[message]; n > 1 {
			out[i] = fmt.Sprintf("%s ×%d", message, n)
		}
		more -= times[message]
	}
	if more > 0 {
		out = append(out, fmt.Sprintf("and %d more", more))
	}
	return out
}

// NotLookedAt is how many did not apply, or were not configured.
func (v *view) NotLookedAt() int { return v.Summary.Skip - v.Summary.Blocked }
