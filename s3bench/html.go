package s3bench

import (
	"embed"
	"fmt"
	"html/template"
	"io"
	"sync"
	"time"

	"carbonio-check/report/browser"
)

//go:embed html
var htmlTemplateFiles embed.FS

// htmlReportTemplate parses the page on first use, because most runs write no HTML and should start quickly.
var htmlReportTemplate = sync.OnceValue(func() *template.Template { return browser.ParsePage(htmlTemplateFiles, htmlFuncs) })

var htmlFuncs = template.FuncMap{
	"blocks":  latencyKindsForGroup,
	"charts":  buildCharts,
	"class":   verdictCSSClass,
	"columns": func() []string { return latencyColumnNames },
	"groups":  groupSteps,
	"number":  formatMeasurement,
	"px":      func(coordinate float64) string { return fmt.Sprintf("%.1f", coordinate) },
	"rate":    StepResult.formatRate,
	"remarks": describeStepProblems,
	"seconds": func(duration Seconds) string { return fmt.Sprintf("%.0f", time.Duration(duration).Seconds()) },
	"size":    FormatSize,
	"spread":  StepResult.formatSpread,
	"times":   func(kind latencyKind, step StepResult) []float64 { return kind.extract(step).columnValues() },
	"title":   StepResult.operationAndSizeTitle,
}

// WriteHTML writes a result as a self-contained HTML page, without scripts or external resources.
func WriteHTML(w io.Writer, result Result) error { return htmlReportTemplate().Execute(w, result) }

// verdictCSSClass returns the CSS class that colours a verdict.
func verdictCSSClass(verdict string) string {
	switch verdict {
	case VerdictOK:
		return "ok"
	case VerdictNotJudged:
		return ""
	}
	return "bad"
}
