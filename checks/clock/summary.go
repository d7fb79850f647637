package clock

import (
	"fmt"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/summary"
)

// summarize returns a line such as "Etc/UTC, synchronized, accurate to 0.1ms".
func summarize(subject summary.Subject) string {
	zone := summary.Read[string](subject, timezoneCheck).Common(func(name string) string { return name })

	// The kernel also reports a clock as synchronized that follows a wrong source.
	var state string
	if subject.Passes(synchronizedCheck) && !subject.HasProblem(offsetCheck) {
		state = "synchronized"
	}

	offset := summary.Read[measuredOffset](subject, offsetCheck).Worst(
		func(measured measuredOffset) float64 { return measured.offset.Abs().Seconds() },
		func(measured measuredOffset) string { return string(measured.describe()) })
	return summary.Join(zone, state, offset)
}

type measuredOffset struct{ offset, uncertainty time.Duration }

// describe returns the offset, or only its bound if a slow reply alone could explain it.
func (m measuredOffset) describe() checks.Amount {
	if size := m.offset.Abs(); size <= m.uncertainty && roundDuration(size+m.uncertainty) > smallestShownOffset {
		return checks.Amount(fmt.Sprintf("accurate to %v", roundDuration(size+m.uncertainty)))
	}
	return formatOffset(m.offset)
}
