package runner

import (
	"slices"
	"sync"
	"time"
)

// delaySamplingInterval is the period of the timerDelayMonitor's timer.
const delaySamplingInterval = 20 * time.Millisecond

// A timerDelayMonitor measures when this machine is overloaded. It sets a short timer again and again, and records each
// time that the timer fires late. A timeout during such a delay proves nothing about the probed server.
//
// The delays are measured because GOMAXPROCS and load averages say nothing about a container.
type timerDelayMonitor struct {
	mu         sync.Mutex
	delays     []timerDelay
	nextWakeUp time.Time

	stopRequested chan struct{}
	running       sync.WaitGroup
}

// A timerDelay is the period from when a timer was due until it fired.
type timerDelay struct{ due, fired time.Time }

func startTimerDelayMonitor() *timerDelayMonitor {
	monitor := &timerDelayMonitor{stopRequested: make(chan struct{}), nextWakeUp: time.Now().Add(delaySamplingInterval)}
	monitor.running.Go(monitor.run)
	return monitor
}

func (m *timerDelayMonitor) stop() {
	close(m.stopRequested)
	m.running.Wait()
}

func (m *timerDelayMonitor) run() {
	timer := time.NewTimer(delaySamplingInterval)
	defer timer.Stop()

	for {
		timer.Reset(delaySamplingInterval)
		select {
		case <-m.stopRequested:
			return
		case <-timer.C:
			m.recordWakeUp(time.Now())
		}
	}
}

func (m *timerDelayMonitor) recordWakeUp(now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.recordDelay(m.nextWakeUp, now)
	m.nextWakeUp = now.Add(delaySamplingInterval)
}

// recordDelay stores the delay of a timer, unless it is shorter than delaySamplingInterval. The caller must hold m.mu.
func (m *timerDelayMonitor) recordDelay(due, fired time.Time) {
	if fired.Sub(due) >= delaySamplingInterval {
		m.delays = append(m.delays, timerDelay{due, fired})
	}
}

// delaysSoFar returns the recorded delays, plus the current one if the timer is overdue. The caller must hold m.mu.
//
// After a freeze, such as for a VM snapshot, all goroutines wake at once. The caller may then run before the
// monitor has recorded the delay.
func (m *timerDelayMonitor) delaysSoFar() []timerDelay {
	now := time.Now()
	if !m.nextWakeUp.IsZero() && now.Sub(m.nextWakeUp) >= delaySamplingInterval {
		return append(slices.Clip(m.delays), timerDelay{m.nextWakeUp, now})
	}
	return m.delays
}

// longestDelay returns the full length of the longest timer delay that overlaps the period from start to end.
func (m *timerDelayMonitor) longestDelay(start, end time.Time) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()

	var longest time.Duration
	for _, delay := range m.delaysSoFar() {
		if delay.fired.After(start) && delay.due.Before(end) {
			longest = max(longest, delay.fired.Sub(delay.due))
		}
	}
	return longest
}

// totalDelay returns for how much of the period from start to end the timer was overdue.
// It detects a machine on which every step is a little late, but none is very late.
func (m *timerDelayMonitor) totalDelay(start, end time.Time) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()

	var total time.Duration
	for _, delay := range m.delaysSoFar() {
		if delay.due.Before(start) {
			delay.due = start
		}
		if delay.fired.After(end) {
			delay.fired = end
		}
		total += max(0, delay.fired.Sub(delay.due))
	}
	return total
}
