package terminal

import "math"

// Sparkline returns a chart with one character for each value, on a scale from zero to the largest value.
// A NaN leaves a gap. The values must not be negative.
func Sparkline(values []float64, ascii bool) string {
	bars := []rune("▁▂▃▄▅▆▇█")
	if ascii {
		bars = []rune("_.-=oO0#")
	}

	largest := 0.0
	for _, value := range values {
		if !math.IsNaN(value) {
			largest = max(largest, value)
		}
	}

	chart := make([]rune, len(values))
	for i, value := range values {
		switch {
		case math.IsNaN(value):
			chart[i] = ' '
		case largest == 0:
			chart[i] = bars[0]
		default:
			chart[i] = bars[int(math.Round(value/largest*float64(len(bars)-1)))]
		}
	}
	return string(chart)
}
