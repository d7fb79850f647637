package report

import (
	"fmt"
	"math"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/words/amount"
)

const secondsPerDay = 86400

// FormatAmount returns a measured value in a form for people, such as "3.2 ms", "81 days", "93 %" or "12.4 GB".
// It takes the unit from the suffix of the metric's name.
func FormatAmount(metric string, value float64) string {
	if value == 0 {
		value = 0 // This turns a negative zero, which would print as "-0", into a positive one.
	}

	switch {
	case strings.HasSuffix(metric, "_bytes_per_second"):
		return amount.Size(value).String() + "/s"
	case strings.HasSuffix(metric, "_lag_bytes"): // PostgreSQL, and so our messages, count WAL in binary units.
		return amount.BinarySize(value).String()
	case strings.HasSuffix(metric, "_bytes"):
		return amount.Size(value).String()
	case strings.HasSuffix(metric, "_ratio"):
		return fmt.Sprintf("%.0f %%", 100*value)
	case strings.HasSuffix(metric, "_seconds"):
		return formatSeconds(value)
	}
	return checks.FormatNumber(value, 6)
}

func formatSeconds(seconds float64) string {
	switch {
	case math.Abs(seconds) >= 2*secondsPerDay:
		return amount.Age(seconds * float64(time.Second)).String()
	case math.Abs(seconds) < 1:
		return checks.FormatNumber(1000*seconds, 3) + " ms"
	}
	return time.Duration(seconds * float64(time.Second)).Round(time.Second).String()
}
