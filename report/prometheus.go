package report

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

// maxPrometheusSamples limits the measured values that are written, because Prometheus keeps a series for each.
const maxPrometheusSamples = 1000

// WritePrometheus writes the report for the textfile collector of the node exporter.
//
// It writes one series for each check, whatever the size of the platform, and a limited number of measured values.
// It writes no timestamps, because the collector would reject the whole file.
func WritePrometheus(w io.Writer, report Report) error {
	var output prometheusWriter
	output.writeRunMetrics(report.Run, report.ExitCode())
	output.writeFindingCounts(report.Summary)
	output.writeOutageCounts(report.overview())
	output.writeServiceStates(report.Services)
	output.writeCheckStatuses(report.Findings)
	output.writeCustomStatuses(report.Findings)
	output.writeMeasurements(report)

	_, err := io.WriteString(w, output.String())
	return err
}

// A prometheusWriter builds a file in the Prometheus text format.
type prometheusWriter struct{ strings.Builder }

// declareGauge writes the HELP and TYPE lines that precede the samples of a metric.
func (w *prometheusWriter) declareGauge(name, help string) {
	fmt.Fprintf(w, "# HELP carbonio_check_%s %s\n# TYPE carbonio_check_%s gauge\n", name, help, name)
}

func (w *prometheusWriter) writeRunMetrics(run RunInfo, exitStatus int) {
	if run.Simulated {
		fmt.Fprintln(w, "#", simulatedCaveat)
	}

	w.declareGauge("info", "The version of carbonio-check and the release of Carbonio that it judged by.")
	fmt.Fprintf(w, "carbonio_check_info{version=%s,release=%s} 1\n", quoteLabel(run.Tool), quoteLabel(run.Release))

	w.declareGauge("last_run_timestamp_seconds", "When the last run ended.")
	fmt.Fprintf(w, "carbonio_check_last_run_timestamp_seconds %d\n", run.endTime().Unix())

	w.declareGauge("last_run_duration_seconds", "How long the last run took.")
	fmt.Fprintf(w, "carbonio_check_last_run_duration_seconds %.3f\n", max(run.Duration, 0).Seconds())

	w.declareGauge("exit_status",
		"The exit status of the last run: 0 nothing failed, 1 something failed, 3 something is unknown.")
	fmt.Fprintf(w, "carbonio_check_exit_status %d\n", exitStatus)
}

func (w *prometheusWriter) writeFindingCounts(summary Summary) {
	writeCount := func(status checks.Status, count int) {
		fmt.Fprintf(w, "carbonio_check_findings{status=%s} %d\n", quoteLabel(string(status)), count)
	}

	w.declareGauge("findings", "The findings of the last run, by status.")
	writeCount(checks.Pass, summary.Pass)
	writeCount(checks.Warn, summary.Warn)
	writeCount(checks.Fail, summary.Fail)
	writeCount(checks.Skip, summary.Skip)
	writeCount(checks.Unknown, summary.Unknown)
	writeCount("waived", summary.Waived)
}

func (w *prometheusWriter) writeOutageCounts(overview *overview) {
	w.declareGauge("outages", "The services that have stopped, including those that are waived or under maintenance.")
	fmt.Fprintf(w, "carbonio_check_outages{waived=\"false\"} %d\n", overview.counts.outages)
	fmt.Fprintf(w, "carbonio_check_outages{waived=\"true\"} %d\n", len(overview.waivedOutages))
}

// writeServiceStates writes a series for each state of each service, so that no series comes or goes with an outage.
func (w *prometheusWriter) writeServiceStates(services []serviceResult) {
	if len(services) == 0 {
		return
	}

	w.declareGauge("service_state", "1 for the state of a service that people use, even if its cause is waived, and 0 for the other states.")
	for _, service := range services {
		for _, state := range userservice.States {
			value := 0
			if state == service.State {
				value = 1
			}
			fmt.Fprintf(w, "carbonio_check_service_state{service=%s,state=%s} %d\n",
				quoteLabel(string(service.Name)), quoteLabel(string(state)), value)
		}
	}
}

const severityLegend = "0 passed, 1 skipped or waived, 2 warning, 3 unknown, 4 failed."

func (w *prometheusWriter) writeCheckStatuses(results []Result) {
	w.declareGauge("status", "The worst finding of a check: "+severityLegend)
	w.writeWorstSeverities("status", "check", results, func(result Result) string { return result.Check })
}

// writeCustomStatuses writes a series for each custom check, because one that fails would hide the next in their common series.
func (w *prometheusWriter) writeCustomStatuses(results []Result) {
	if results = xslices.Filter(results, func(result Result) bool { return result.customName() != "" }); len(results) > 0 {
		w.declareGauge("custom_status", "The worst finding of a custom check: "+severityLegend)
		w.writeWorstSeverities("custom_status", "name", results, Result.customName)
	}
}

// writeWorstSeverities writes a sample for each value of the label, with the worst of the results that have this value.
func (w *prometheusWriter) writeWorstSeverities(metric, label string, results []Result, valueOf func(Result) string) {
	var values []string
	worstSeverities := map[string]int{}
	for _, result := range results {
		value := valueOf(result)
		if _, isKnown := worstSeverities[value]; !isKnown {
			values = append(values, value)
		}

		status := result.Status
		if result.Waived != nil {
			status = checks.Skip
		}
		worstSeverities[value] = max(worstSeverities[value], judged.Severity(status))
	}

	for _, value := range values {
		fmt.Fprintf(w, "carbonio_check_%s{%s=%s} %d\n", metric, label, quoteLabel(value), worstSeverities[value])
	}
}

// writeMeasurements writes up to maxPrometheusSamples measured values, and the number of omitted ones.
func (w *prometheusWriter) writeMeasurements(report Report) {
	room := maxPrometheusSamples
	omitted := 0
	for _, family := range collectMetricFamilies(report.Findings) {
		samples := family.sampleLines[:min(len(family.sampleLines), room)]
		room -= len(samples)
		omitted += len(family.sampleLines) - len(samples)

		if len(samples) > 0 {
			w.declareGauge(family.name, report.metricDocs[family.name])
			w.WriteString(strings.Join(samples, ""))
		}
	}

	w.declareGauge("omitted_measurements",
		fmt.Sprintf("How many measured values are missing here: only %d are written.", maxPrometheusSamples))
	fmt.Fprintf(w, "carbonio_check_omitted_measurements %d\n", omitted)
}

// A metricFamily holds the samples of one metric, each as a complete line.
type metricFamily struct {
	name        string
	sampleLines []string
}

// collectMetricFamilies returns the measured values, grouped by metric. The metrics with the fewest samples come first,
// because the output is cut off at maxPrometheusSamples. Otherwise the many round-trip times between nodes could crowd
// out values such as the free disk space.
func collectMetricFamilies(results []Result) []metricFamily {
	linesByMetric := map[string][]string{}
	isWritten := map[string]bool{}
	for _, result := range results {
		for metric, value := range result.Measured {
			series := fmt.Sprintf("carbonio_check_%s{target=%s,vantage=%s}",
				metric, quoteLabel(result.Target), quoteLabel(result.Vantage))
			// Each series is written only once, because a duplicate would make the whole file invalid.
			if !isWritten[series] {
				isWritten[series] = true
				linesByMetric[metric] = append(linesByMetric[metric], fmt.Sprintf("%s %v\n", series, value))
			}
		}
	}

	var families []metricFamily
	for _, metric := range slices.Sorted(maps.Keys(linesByMetric)) {
		families = append(families, metricFamily{metric, linesByMetric[metric]})
	}
	slices.SortStableFunc(families, func(a, b metricFamily) int { return len(a.sampleLines) - len(b.sampleLines) })
	return families
}

// quoteLabel returns a label value, quoted and escaped for the Prometheus text format.
func quoteLabel(value string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace(value) + `"`
}
