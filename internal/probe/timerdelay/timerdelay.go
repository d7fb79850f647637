// Package timerdelay measures how busy this machine is, so that its own delays are not blamed on a server.
package timerdelay

import (
	"slices"
	"sync"
	"time"
)

// samplingInterval is the period of the Monitor's timer.
const samplingInterval = 20 * time.Millisecond

// A Monitor measures when this machine is overloaded. It sets a short timer again and again, and records each
// time that the timer fires late. A timeout during such a delay proves nothing about the probed server.
//
// The delays are measured because GOMAXPROCS and load averages say nothing about a container.
type Monitor struct {
	mu         sync.Mutex
	delays     []timerDelay
	nextWakeUp time.Time

	stopRequested chan struct{}
	running       sync.WaitGroup
}

// A timerDelay is the period from when a timer was due until it fired.
type timerDelay struct{ due, fired time.Time }

// Start returns a running monitor, which the caller must stop.
func Start() *Monitor {
	monitor := &Monitor{stopRequested: make(chan struct{}), nextWakeUp: time.Now().Add(samplingInterval)}
	monitor.running.Go(monitor.run)
	return monitor
}

// Stop ends the measurement.
func (m *Monitor) Stop() {
	close(m.stopRequested)
	m.running.Wait()
}

func (m *Monitor) run() {
	timer := time.NewTimer(samplingInterval)
	defer timer.Stop()

	for {
		timer.Reset(samplingInterval)
		select {
		case <-m.stopRequested:
			return
		case <-timer.C:
			m.recordWakeUp(time.Now())
		}
	}
}

func (m *Monitor) recordWakeUp(now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.Record(m.nextWakeUp, now)
	m.nextWakeUp = now.Add(samplingInterval)
}

// Record stores the delay of a timer, unless it is shorter than samplingInterval. A running monitor calls it with
// m.mu held. Tests call it on a zero Monitor, to simulate a busy machine.
func (m *Monitor) Record(due, fired time.Time) {
	if fired.Sub(due) >= samplingInterval {
		m.delays = append(m.delays, timerDelay{due, fired})
	}
}

// delaysSoFar returns the recorded delays, plus the current one if the timer is overdue. The caller must hold m.mu.
//
// After a freeze, such as for a VM snapshot, all goroutines wake at once. The caller may then run before the
// monitor has recorded the delay.
func (m *Monitor) delaysSoFar() []timerDelay {
	now := time.Now()
	if !m.nextWakeUp.IsZero() && now.Sub(m.nextWakeUp) >= samplingInterval {
		return append(slices.Clip(m.delays), timerDelay{m.nextWakeUp, now})
	}
	return m.delays
}

// Longest returns the full length of the longest timer delay that overlaps the period from start to end.
func (m *Monitor) Longest(start, end time.Time) time.Duration {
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

// Total returns for how much of the period from start to end the timer was overdue.
// It detects a machine on which every step is a little late, but none is very late.
func (m *Monitor) Total(start, end time.Time) time.Duration {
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
