package report

import (
	"fmt"
	"math"
	"strings"
	"time"

	"carbonio-check/checks"
)

// Amount writes what was measured as people do, by the unit with which the name of its
// metric ends: "3.2 ms", "81 days", "93 %", "12.4 GB".
func Amount(metric string, value float64) string {
	if value == 0 {
		value = 0 // not "-0"
	}
	switch {
	case strings.HasSuffix(metric, "_bytes_per_second"):
		return size(value) + "/s"
	case strings.HasSuffix(metric, "_bytes"):
		return size(value)
	case strings.HasSuffix(metric, "_ratio"):
		return fmt.Sprintf("%.0f %%", 100*value)
	case !strings.HasSuffix(metric, "_seconds"):
		return checks.FormatNumber(value, 6)
	case math.Abs(value) >= 2*86400:
		return fmt.Sprintf("%.0f days", value/86400)
	case math.Abs(value) < 1:
		return checks.FormatNumber(1000*value, 3) + " ms"
	}
	return time.Duration(value * float64(time.Second)).Round(time.Second).String()
}

// size is in powers of ten, as disks and networks are sold.
func size(n float64) string {
	for _, unit := range []string{"B", "kB", "MB", "GB"} {
		if math.Abs(n) < 1000 {
			return checks.FormatNumber(n, 3) + " " + unit
		}
		n /= 1000
	}
	return checks.FormatNumber(n, 3) + " TB"
}
