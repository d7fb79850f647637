package checks

import (
	"math"
	"slices"
)

// A Metric is a number that a check measures and that is worth comparing between runs or nodes.
type Metric struct {
	// Name is unique, starts with the module's name and ends with the unit: "network_rtt_seconds".
	// It follows https://prometheus.io/docs/practices/naming/.
	Name string
	// Doc describes the metric in one sentence.
	Doc string
	// Noise is the largest change, in the metric's unit, that says nothing about a trend.
	Noise float64
	// IsHigherBetter is set for a reserve or a speed. Any other value gets worse as it moves away from zero.
	IsHigherBetter bool
}

// A Measurement is one value of a metric.
type Measurement struct {
	Metric *Metric
	Value  float64
}

// WithMeasurement returns f with a value in the metric's unit. NaN and infinite values are ignored.
func (f Finding) WithMeasurement(metric *Metric, value float64) Finding {
	if !math.IsNaN(value) && !math.IsInf(value, 0) {
		f.Measurements = append(slices.Clip(f.Measurements), Measurement{metric, value})
	}
	return f
}
