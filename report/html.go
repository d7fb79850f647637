package report

import (
	"cmp"
	"embed"
	"fmt"
	"html/template"
	"io"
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
		"headline": headline,
		"join":     strings.Join,
		"list":     list,
		"many":     many,
		"mark":     func(s checks.Status) string { return mark(s).Text },
		"missing":  notConfigured,
		"online":   func(address string) bool { return strings.HasPrefix(address, "https://") },
		"restarts": restarts,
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
	return pages.Execute(w, newView(r, trends))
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
	Trends   []Chart
	Problems []section  // what is wrong or unknown
	Shared   []*article // those of them that lie on no node

	standings map[string]*standing
}

func newView(r Report, trends []Chart) *view {
	v := &view{Report: r, survey: newSurvey(r), wording: newWording(r), Trends: trends, standings: map[string]*standing{}}
	for _, s := range sections {
		var articles []*article
		for _, e := range fold(v.Findings, s.status, s.belongs) {
			articles = append(articles, v.article(s.status, e))
		}
		if len(articles) > 0 {
			v.Problems = append(v.Problems, section{Title: s.title, Entries: articles})
		}
	}
	v.number()
	v.assign()
	return v
}

// Name is what the report is about: a node, or the domain of several.
func (v *view) Name() string {
	members := v.wording.members
	if len(members) < 2 {
		return strings.Join(members, "")
	}
	return strings.TrimPrefix(sharedDomain(members), ".")
}

// A section has the entries of one status, or what does not count for one reason.
type section struct {
	Title   string
	Entries []*article
	Items   []item
}

// Waived is what does not count, by the reason.
func (v *view) Waived() []section {
	var out []section
	for _, g := range waived(v.Findings, false) {
		s := section{Title: g.why.String()}
		for i, r := range g.remarks {
			s.Items = append(s.Items, item{Status: g.statuses[i], Check: r.check, Text: v.located(r, mostListed)})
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

// nonzero joins counts, without those that are zero.
func nonzero(counts ...string) string {
	return strings.Join(slices.DeleteFunc(counts, func(c string) bool { return strings.HasPrefix(c, "0 ") }), ", ")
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
