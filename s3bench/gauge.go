// This file words the judge's decisions as values against their limits, for the terminal and HTML reports.

package s3bench

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"
)

// defaultLimits holds the limits that apply unless the settings policy.s3_* change them.
var defaultLimits = Limits{Throughput: 100, TTFB: 50 * time.Millisecond, Stability: 2}

// gaugeLimitPlace is the place of the limit on a bar, as a fraction of the bar's length.
const gaugeLimitPlace = 2.0 / 3

// maxSteadyFactor is the slowdown below which reads are called steady. It would be printed as 1.0.
const maxSteadyFactor = 1.05

// A tone is the colour of a verdict or a remark. Its value is a CSS class.
type tone string

const (
	tonePass    tone = "pass"
	toneWarn    tone = "warn"
	toneFail    tone = "fail"
	toneUnknown tone = "unknown"
	toneNeutral tone = "skip"
)

// A gauge is a decision in the words of a report. The exported names are used by html/page.html.
type gauge struct {
	decision
	Name   string
	Value  string
	Limit  string
	Source string // Source names the steps that the value comes from.
	HasBar bool

	shortfall string // shortfall is the clause that says how the limit was missed.
}

// buildGauges returns a gauge for each of the result's verdicts.
//
// A file stores the verdicts without their cells, so the judge decides again. If it comes to another verdict, as it may
// for the file of another release, the stored verdict holds, and its message stands in place of a bar.
func buildGauges(result Result) []gauge {
	decisions := decide(result, result.appliedLimits())

	var gauges []gauge
	for _, stored := range result.Verdicts {
		i := slices.IndexFunc(decisions, func(d decision) bool {
			return d.verdict.Name == stored.Name && d.verdict.Want == stored.Want && d.verdict.Verdict == stored.Verdict
		})

		if i >= 0 {
			gauges = append(gauges, newGauge(decisions[i]))
		} else {
			gauges = append(gauges, gauge{
				verdict:   stored,
				Name:      criterionNames[stored.Name],
				Source:    stored.Message,
				shortfall: "a limit was missed",
			})
		}
	}
	return gauges
}

// appliedLimits returns the limits against which the result was judged. It assumes the default for those that a file
// does not store: the limit on stability, and in release 0.1.0 all three.
func (r Result) appliedLimits() Limits {
	if r.limits != nil {
		return *r.limits
	}

	limits := defaultLimits
	if r.LimitTTFB > 0 {
		limits.Throughput = r.LimitRate
		limits.TTFB = time.Duration(math.Round(r.LimitTTFB * float64(time.Millisecond)))
	}
	return limits
}

// criterionNames maps each criterion to its name in a report.
var criterionNames = map[string]string{
	CriterionThroughput: "read speed",
	CriterionTTFB:       "first byte",
	CriterionStability:  "stability",
}

func newGauge(d decision) gauge {
	g := gauge{decision: d, Name: criterionNames[d.verdict.Name], HasBar: len(d.cells) > 0}
	limit := formatLimit(d.limit)

	switch d.verdict.Name {
	case CriterionThroughput:
		g.Value = d.formatValue(formatMeasurement(d.value)) + " MB/s"
		g.Limit = "needs " + limit + " MB/s"
		g.shortfall = fmt.Sprintf("reads reach %s; %s are needed", g.Value, limit)
	case CriterionTTFB:
		g.Value = d.formatValue(formatMeasurement(d.value)) + " ms"
		g.Limit = "below " + limit + " ms"
		g.shortfall = "the first byte takes " + g.Value
	case CriterionStability:
		factor := d.formatValue(fmt.Sprintf("%.1f", d.value))
		g.Value = factor + "× slower"
		g.Limit = "at most " + limit + "×"
		g.shortfall = "reads get " + factor + " times slower under load"
	}

	switch {
	case !g.HasBar:
		g.Value = "no result"
	case d.verdict.Name == CriterionStability && d.verdict.Verdict == VerdictOK && d.value < maxSteadyFactor:
		// No pair of steps stands out, so none is marked. The first byte may still have grown, below its limit.
		g.Value = "steady"
		g.Source = "speed of all reads"
		g.cells = nil
	case len(d.cells) == 1:
		g.Source = FormatSize(d.cells[0].size) + ", " + formatThreadCount(d.cells[0].threads)
	default:
		g.Source = fmt.Sprintf("%s, %d to %d threads", FormatSize(d.cells[0].size), d.cells[0].threads, d.cells[1].threads)
	}
	return g
}

// formatValue returns the rounded text of the value, or more digits if the value would look equal to its limit.
func (d decision) formatValue(rounded string) string {
	if number, _ := strconv.ParseFloat(rounded, 64); number == d.limit && d.value != d.limit {
		return fmt.Sprintf("%.2f", d.value)
	}
	return rounded
}

// Tone returns the colour of the gauge's verdict.
func (g gauge) Tone() tone {
	return cmp.Or(map[string]tone{VerdictOK: tonePass, VerdictBelowPolicy: toneFail}[g.verdict.Verdict], toneUnknown)
}

// Mark returns the symbol of the gauge's verdict.
func (g gauge) Mark() string {
	return map[tone]string{tonePass: "✓", toneFail: "✗", toneUnknown: "?"}[g.Tone()]
}

// Fill returns the part of the bar that the value fills, from 0 to 1.
func (g gauge) Fill() float64 {
	if g.limit <= 0 {
		return 1
	}
	return max(0, min(1, gaugeLimitPlace*g.value/g.limit))
}

// toneOfCell returns the tone of the gauge whose value comes from the cell, or "" if the cell decides nothing.
// If it decides two, the one that has not passed counts.
func toneOfCell(gauges []gauge, cell cell) tone {
	var found tone
	for _, gauge := range gauges {
		if slices.Contains(gauge.cells, cell) && (found == "" || found == tonePass) {
			found = gauge.Tone()
		}
	}
	return found
}
