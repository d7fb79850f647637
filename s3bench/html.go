package s3bench

import (
	"embed"
	"fmt"
	"html/template"
	"io"
	"slices"
	"sync"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/browser"
)

//go:embed html
var htmlTemplateFiles embed.FS

// htmlReportTemplate parses the page on first use, because most runs write no HTML and should start quickly.
var htmlReportTemplate = sync.OnceValue(func() *template.Template { return browser.ParsePage(htmlTemplateFiles, htmlFuncs) })

var htmlFuncs = template.FuncMap{
	"blocks":         latencyKindsForGroup,
	"columns":        func() []string { return latencyColumnNames },
	"conclude":       conclude,
	"decidingCharts": buildDecidingCharts,
	"gauges":         buildGauges,
	"groups":         groupSteps,
	"limitPlace":     func() float64 { return gaugeLimitPlace },
	"number":         formatMeasurement,
	"otherCharts":    buildOtherCharts,
	"percent":        func(fraction float64) string { return fmt.Sprintf("%.1f%%", 100*fraction) },
	"problems":       describeStepProblems,
	"px":             func(coordinate float64) string { return fmt.Sprintf("%.1f", coordinate) },
	"rate":           StepResult.formatRate,
	"remarks":        listRemarks,
	"run":            Result.describeRun,
	"spread":         StepResult.formatSpread,
	"summary":        summarizeGroup,
	"times":          func(kind latencyKind, step StepResult) []float64 { return kind.extract(step).columnValues() },
	"title":          StepResult.operationAndSizeTitle,
}

// WriteHTML writes a result as a self-contained HTML page, without scripts or external resources.
func WriteHTML(w io.Writer, result Result) error { return htmlReportTemplate().Execute(w, result) }

// summarizeGroup returns what stands for a folded group of steps: their highest rate, and whether requests failed.
func summarizeGroup(group []StepResult) string {
	summary := "not measured"
	if measured := xslices.Filter(group, StepResult.isMeasured); len(measured) > 0 {
		rates := xslices.Map(measured, func(step StepResult) float64 { return step.Rate })
		summary = "up to " + formatRateWithUnit(slices.Max(rates), group[0].Unit)
	}

	if slices.ContainsFunc(group, func(step StepResult) bool { return step.describeFailures() != "" }) {
		summary += ", with failed requests"
	}
	return summary
}
