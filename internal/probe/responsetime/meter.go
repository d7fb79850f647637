package responsetime

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/timerdelay"
	"carbonio-check/internal/x/xtime"
)

const (
	// maxUnsuspiciousTime is the time of a first response above which further samples are taken. It is far below
	// MemberLimit, because the first request may arrive just before the end of a server's long pause.
	maxUnsuspiciousTime = 50 * time.Millisecond
	// samplePause is the wait before each further sample. A server that runs only in short bursts is running when it
	// responds, so a request that followed at once would be fast.
	samplePause = 350 * time.Millisecond

	// lastSampleTimeout limits the wait for a sample that can only confirm the earlier ones.
	lastSampleTimeout = 2 * MemberLimit

	// Sampling ends after this many slow samples, or after this many others.
	enoughSlowSamples  = 3
	enoughOtherSamples = 2
)

// A Request connects to the server through the network, sends one cheap request and waits for the response.
type Request func(context.Context, checks.Network) error

// A Meter times the first response of a cluster member. If that is slow, it takes further samples while the probe
// continues.
type Meter struct {
	ctx     context.Context
	network checks.Network
	request Request

	started     time.Time
	firstDial   *connectTimingNetwork
	timerDelays *timerdelay.Monitor
	sampling    sync.WaitGroup
	samples     Samples
}

// Start returns a meter for a probe that is about to connect. The caller must call [Meter.Finish].
// Sampling ends with ctx at the latest.
func Start(ctx context.Context, network checks.Network, request Request) *Meter {
	return &Meter{
		ctx:         ctx,
		network:     network,
		request:     request,
		started:     time.Now(),
		firstDial:   &connectTimingNetwork{Network: network},
		timerDelays: timerdelay.Start(),
	}
}

// Network returns the network over which the probe must open the connection for its first request.
func (m *Meter) Network() checks.Network { return m.firstDial }

// Responded notes that the probe has received its first response, which took this many exchanges with the server after
// connecting. Call it at most once.
func (m *Meter) Responded(exchanges int) {
	first := m.firstDial.sampleSince(m.started, exchanges, m.timerDelays)
	m.samples = Samples{first}

	if first.isSlow(maxUnsuspiciousTime) {
		m.sampling.Go(func() { m.samples = Repeat(m.ctx, m.network, m.request, first, MemberLimit) })
	}
}

// Finish waits for the samples and returns them. There are none if the server has not responded.
func (m *Meter) Finish() Samples {
	m.sampling.Wait()
	m.timerDelays.Stop()
	return m.samples
}

// Repeat returns the first sample, followed by as many as it takes to show whether the server exceeds the limit.
// It stops early if ctx ends or a request fails.
func Repeat(ctx context.Context, network checks.Network, request Request, first Sample, limit time.Duration) Samples {
	timerDelays := timerdelay.Start()
	defer timerDelays.Stop()

	samples := Samples{first}
	for !samples.areEnough(limit) && xtime.Sleep(ctx, samplePause) {
		sampleCtx, cancel := ctx, func() {}
		if len(samples.slowOnes(limit)) == enoughSlowSamples-1 {
			sampleCtx, cancel = context.WithTimeout(ctx, lastSampleTimeout)
		}
		sample, err := takeSample(sampleCtx, network, request, timerDelays)
		cancel()

		// A sample that was cut short counts only if it had already exceeded the limit.
		if err != nil || sample.Unanswered && sample.Took <= limit {
			break
		}
		samples = append(samples, sample)
	}
	return samples
}

// takeSample returns the time of one request without the network's round trips.
// It returns an error if the request failed before ctx ended.
func takeSample(ctx context.Context, network checks.Network, request Request, timerDelays *timerdelay.Monitor) (Sample, error) {
	timed := &connectTimingNetwork{Network: network}
	start := time.Now()
	if err := request(ctx, timed); err != nil && ctx.Err() == nil {
		return Sample{}, err
	}

	sample := timed.sampleSince(start, 1, timerDelays)
	sample.Unanswered = ctx.Err() != nil
	return sample, nil
}

func (s Samples) areEnough(limit time.Duration) bool {
	slow := len(s.slowOnes(limit))
	return slow >= enoughSlowSamples || len(s)-slow >= enoughOtherSamples
}

// PauseIfSlow waits for a moment if an exchange with a cluster member has been slow since start. Discovery calls it,
// because a member that runs only in short bursts would otherwise still be running when the probes take their first sample.
func PauseIfSlow(ctx context.Context, start time.Time) {
	if time.Since(start) > MemberLimit {
		xtime.Sleep(ctx, samplePause)
	}
}

// A connectTimingNetwork records how long its last connection attempt took.
type connectTimingNetwork struct {
	checks.Network
	connectTime atomic.Int64
}

func (n *connectTimingNetwork) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	start := time.Now()
	defer func() { n.connectTime.Store(int64(time.Since(start))) }()

	return n.Network.Dial(ctx, network, address)
}

// sampleSince returns the time since start without the network's round trips. The kernel accepts a connection even for
// a stalled server, so connecting takes one round trip. Each exchange takes another.
func (n *connectTimingNetwork) sampleSince(start time.Time, exchanges int, timerDelays *timerdelay.Monitor) Sample {
	roundTrip := time.Duration(n.connectTime.Load())
	connected := start.Add(roundTrip)
	return NewSample(timerDelays, connected, time.Since(connected)-time.Duration(exchanges)*roundTrip)
}
