package timerdelay

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestDelayMonitor(t *testing.T) {
	monitor := &Monitor{}
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	after := func(d time.Duration) time.Time { return start.Add(d) }
	monitor.Record(after(time.Second), after(time.Second+samplingInterval/2)) // This delay is too short to count.
	monitor.Record(after(2*time.Second), after(3*time.Second))
	monitor.Record(after(4*time.Second), after(4500*time.Millisecond))

	assert.Zero(t, monitor.Longest(start, after(1900*time.Millisecond)))
	assert.Equal(t, time.Second, monitor.Longest(start, after(5*time.Second)))
	assert.Equal(t, 500*time.Millisecond,
		monitor.Longest(after(3500*time.Millisecond), after(4100*time.Millisecond)))
	assert.Zero(t, monitor.Total(start, after(1900*time.Millisecond)))
	assert.Equal(t, 1500*time.Millisecond, monitor.Total(start, after(5*time.Second)))
	assert.Equal(t, 600*time.Millisecond, monitor.Total(after(2500*time.Millisecond), after(4100*time.Millisecond)))
}

// After a freeze all goroutines wake at once, so a caller may query the monitor before it has recorded the delay.
func TestOngoingDelayCounts(t *testing.T) {
	begin := time.Now().Add(-time.Minute)
	monitor := &Monitor{nextWakeUp: begin}
	assert.Greater(t, monitor.Longest(begin, time.Now()), 59*time.Second)
	assert.Greater(t, monitor.Total(begin, time.Now()), 59*time.Second)
	monitor.recordWakeUp(time.Now())
	assert.Len(t, monitor.delays, 1)
}

func TestDelayMonitorRecordsNothingWhenOnTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		monitor := Start()
		start := time.Now()
		time.Sleep(time.Second)
		monitor.Stop()
		assert.Zero(t, monitor.Longest(start, time.Now()))
	})
}
