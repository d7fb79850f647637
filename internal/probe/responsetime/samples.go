// Package responsetime finds a server that works, but is slow.
//
// A probe times the first response that it needs anyway ([Meter]). Only if that is slow does it send further requests,
// so a healthy run takes no longer. Three other causes of a long time are ruled out:
//
//   - One hiccup. The server must be slow again after it has responded.
//   - A distant server. The samples do not include the network's round trips.
//   - A busy probing machine. A sample does not count if this machine's own timers were late.
//
// A judge then compares each member of a cluster with its peers ([ByNode]).
package responsetime

import (
	"slices"
	"time"

	"carbonio-check/internal/probe/timerdelay"
	"carbonio-check/internal/x/xslices"
)

// A Sample is the time that a server took for one response.
type Sample struct {
	Took time.Duration `json:"took"`
	// Unanswered is set if the probe stopped waiting after Took.
	Unanswered bool `json:"unanswered,omitempty"`
	// MachineBusy is set if this machine's timers were overdue for more than a quarter of the time.
	MachineBusy bool `json:"machine_busy,omitempty"`
}

// NewSample returns the sample of a response that took this long from start.
func NewSample(timerDelays *timerdelay.Monitor, start time.Time, took time.Duration) Sample {
	return Sample{
		// Finer differences are only noise.
		Took:        max(time.Millisecond, took.Round(time.Millisecond)),
		MachineBusy: timerDelays.Total(start, start.Add(took)) > took/4,
	}
}

// isSlow reports whether the server is to blame for a time above the limit.
func (s Sample) isSlow(limit time.Duration) bool { return s.Took > limit && !s.MachineBusy }

// Samples are the response times of one server, oldest first.
type Samples []Sample

func (s Samples) slowOnes(limit time.Duration) Samples {
	return xslices.Filter(s, func(sample Sample) bool { return sample.isSlow(limit) })
}

// AreSlow reports whether the server exceeded the limit repeatedly, and in most samples.
func (s Samples) AreSlow(limit time.Duration) bool {
	slow := len(s.slowOnes(limit))
	return slow >= 2 && 2*slow > len(s)
}

// Fastest returns the shortest time. There must be a sample.
func (s Samples) Fastest() time.Duration { return slices.Min(s.times()) }

// SawBusyMachine reports whether this machine was busy during any sample.
func (s Samples) SawBusyMachine() bool {
	return slices.ContainsFunc(s, func(sample Sample) bool { return sample.MachineBusy })
}

func (s Samples) times() []time.Duration {
	return xslices.Map(s, func(sample Sample) time.Duration { return sample.Took })
}
