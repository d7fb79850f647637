package report

import (
	"embed"
	"fmt"
	"html/template"
	"io"
	"slices"
	"strings"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/timeline"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/browser"
	"carbonio-check/runner"
)

//go:embed html
var htmlFiles embed.FS

// htmlTemplate parses the page on first use, because most runs write no HTML and should start quickly.
var htmlTemplate = sync.OnceValue(func() *template.Template { return browser.ParsePage(htmlFiles, htmlFuncs) })

var htmlFuncs = template.FuncMap{
	"anchorID":              func(title string) string { return strings.ToLower(strings.ReplaceAll(title, " ", "-")) },
	"byCount":               english.ByCount,
	"countNoun":             english.Count,
	"explainCounts":         explainCounts,
	"describeDuration":      describeDuration,
	"describeTotals":        describeTotals,
	"describeVerdictLimits": describeVerdictLimits,
	"offerFixFile":          Report.offerFixFile,
	"headerRows":            headerRows,
	"isHTTPS":               func(address string) bool { return strings.HasPrefix(address, "https://") },
	"join":                  strings.Join,
	"lines":                 func(text string) []string { return strings.Split(text, "\n") },
	"listMissingSettings":   listMissingSettings,
	"listWithAnd":           listWithAnd,
	"reasonsByFrequency":    skipReasonsByFrequency,
	"restartPlan":           describeRestartPlan,
	"serviceName":           cluster.DisplayName,
	"stateSymbol":           func(state subjectState) string { return state.symbol().Text },
	"statusSymbol":          func(status checks.Status) string { return StatusSymbol(status).Text },
	"verdictClass":          verdictCSSClass,
	"verdictHeadline":       verdictHeadline,
	"verdictQualifier":      partialRunSuffix,
}

// WriteHTML writes the report as one self-contained HTML page.
// The page is complete even without its style and script, which Jenkins blocks.
func WriteHTML(w io.Writer, report Report) error {
	return WriteHTMLWithHistory(w, report, timeline.Timeline{}, nil)
}

// WriteHTMLWithHistory is like [WriteHTML], and adds what earlier runs have found, with charts of the values that they measured.
func WriteHTMLWithHistory(w io.Writer, report Report, past timeline.Timeline, trends []Chart) error {
	page := newHTMLPage(report)
	page.Past, page.Trends = past, trends
	return htmlTemplate().Execute(w, page)
}

// A Chart shows how one metric has developed over several runs.
type Chart struct {
	Metric         string
	Title          string // the metric in words; without it, the page shows the metric's name
	IsGettingWorse bool
	Curves         []Curve
	More           int // the number of further curves, omitted because they changed less than those shown
}

// A Curve shows the values of a metric for one target.
type Curve struct {
	Width, Height int    // the size of the drawing, in pixels
	Points        string // the points attribute of an SVG polyline
	Runs          int    // the number of runs that measured a value
	Of            string // a label that names the measured target and the probing node
	Amounts       string // the values, in words
}

// An htmlPage is the data for the templates in the directory html. They use its exported fields and methods,
// including those of the embedded types, by name.
type htmlPage struct {
	Report
	*nodeAndPathIndex
	describer

	Past                timeline.Timeline
	Trends              []Chart
	Subjects            []*resultTotals
	WaivedOutages       []string
	ServiceLines        []htmlService
	Facts               htmlFacts
	Sections            []htmlSection // the sections that have at least one problem
	PlatformWideEntries []*htmlEntry  // the problems that cannot be attributed to a particular node

	healthByNode map[string]*nodeHealth
}

// An htmlSection is a titled part of the page.
// It lists either problems of one category (Entries), or the findings that one waiver covers (Items).
type htmlSection struct {
	Title   string
	Entries []*htmlEntry
	Items   []htmlListItem
}

func newHTMLPage(report Report) *htmlPage {
	page := &htmlPage{
		Report:           report,
		nodeAndPathIndex: newNodeAndPathIndex(report),
		describer:        newDescriber(report),
		healthByNode:     map[string]*nodeHealth{},
	}
	page.automator = report.recommendedAutomator()
	page.showsFixesByHand = true

	// The page links to the causes that have an entry, so its texts need not name them.
	page.quotedCauses = map[string]bool{}
	for cause := range page.entryNumbers {
		page.quotedCauses[cause] = true
	}

	overview := report.overview()
	page.WaivedOutages = page.describeWaivedOutages(overview.waivedOutages)
	page.ServiceLines = newHTMLServices(report)
	page.Facts = newHTMLFacts(report)
	page.Subjects = xslices.Filter(overview.subjects, (*resultTotals).Applies)
	for _, section := range overview.sections {
		entries := xslices.Map(section.entries, page.newHTMLEntry)
		page.Sections = append(page.Sections, htmlSection{Title: section.title, Entries: entries})
	}

	page.assignEntryIDs()
	page.assignProblemsToNodes()
	return page
}

// An htmlService is the state of a service, with the number of the entry that explains it, or 0.
type htmlService struct {
	serviceResult
	EntryNumber int
}

func newHTMLServices(report Report) []htmlService {
	overview := report.overview()
	return xslices.Map(report.Services, func(service serviceResult) htmlService {
		if entry := overview.entryOfService(service); entry != nil {
			return htmlService{service, entry.number}
		}
		return htmlService{serviceResult: service}
	})
}

// An htmlFacts names each subject that applies, once.
type htmlFacts struct {
	Lines        []factLine // those that are not green come first
	OthersPassed []string   // the green subjects that have no facts
}

func newHTMLFacts(report Report) htmlFacts {
	order := []subjectState{stateFailed, stateUnknown, stateWarning, stateAffected, stateWaived, statePartlyChecked, statePassed}

	lines := report.factLines()
	slices.SortStableFunc(lines, func(a, b factLine) int { return slices.Index(order, a.State) - slices.Index(order, b.State) })
	return htmlFacts{Lines: lines, OthersPassed: report.overview().subjectsWithoutLine(lines)}
}

// verdictCSSClass returns the CSS class for a verdict.
func verdictCSSClass(verdict runner.Verdict) string {
	switch verdict {
	case runner.VerdictReady, runner.VerdictPassed:
		return "pass"
	case runner.VerdictNotReady, runner.VerdictFailed:
		return "fail"
	case runner.VerdictInMaintenance:
		return "warn"
	}
	return "unknown"
}

// PlatformName returns the name of the only observed node, or the common domain of several.
func (p *htmlPage) PlatformName() string {
	if len(p.observedNodes) < 2 {
		return strings.Join(p.observedNodes, "")
	}
	return strings.TrimPrefix(commonDomainSuffix(p.observedNodes), ".")
}

// ShortQualifier returns a suffix such as " (only dns)" for the banner, where a long list would bury the counts.
func (p *htmlPage) ShortQualifier() string { return describePartialRun(p.Report, maxNamesInSummary) }

// WaiverSections returns a section for each waiver, with the problems that it covers.
func (p *htmlPage) WaiverSections() []htmlSection {
	var sections []htmlSection
	for _, waived := range findWaiverSections(p.Findings, false) {
		section := htmlSection{Title: waived.waiver.String()}
		for _, line := range waived.lines {
			section.Items = append(section.Items, htmlListItem{
				Status: line.status,
				Check:  line.check,
				Text:   p.describeLine(line.entryLine, maxPreviewItems),
			})
		}
		sections = append(sections, section)
	}
	return sections
}

// InapplicableCount returns how many findings are skips because their check does not apply or is not configured.
func (p *htmlPage) InapplicableCount() int { return p.Summary.Skip - p.Summary.Blocked }

// describeTotals returns a text such as "1 failed, 12 passed, affected by network.ping svc3.example.com".
func describeTotals(totals *resultTotals) string {
	parts := []string{
		fmt.Sprintf("%d failed", totals.Fail),
		fmt.Sprintf("%d unknown", totals.Unknown),
		fmt.Sprintf("%d with a warning", totals.Warn),
		fmt.Sprintf("%d waived", totals.Waived),
		fmt.Sprintf("%d passed", totals.Pass),
	}
	if causes := totals.CauseNames(); causes != "" {
		parts = append(parts, "affected by "+causes)
	}
	return joinNonZeroCounts(parts...)
}

// joinNonZeroCounts joins phrases such as "3 failed" with commas, and leaves out those whose number is 0.
func joinNonZeroCounts(counts ...string) string {
	nonZero := slices.DeleteFunc(counts, func(count string) bool { return strings.HasPrefix(count, "0 ") })
	return strings.Join(nonZero, ", ")
}

// maxPassMessages is how many distinct pass messages of one check the page lists before it counts the rest.
const maxPassMessages = 30

// PassSummary returns the distinct messages of a check's passes, each with the number of times that it occurred.
func (t *resultTotals) PassSummary() []string {
	var messages []string
	occurrences := map[string]int{}
	for _, message := range t.passMessages {
		if occurrences[message] == 0 && len(messages) < maxPassMessages {
			messages = append(messages, message)
		}
		occurrences[message]++
	}

	unlisted := t.Pass
	for i, message := range messages {
		unlisted -= occurrences[message]
		if occurrences[message] > 1 {
			messages[i] = fmt.Sprintf("%s ×%d", message, occurrences[message])
		}
	}

	if unlisted > 0 {
		messages = append(messages, english.AndMore(unlisted))
	}
	return messages
}
