package responsetime

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/probe/timerdelay"
	"carbonio-check/internal/x/xtime"
)

const ms = time.Millisecond

// A serverDelay returns how long a server needs for a request that arrives at the given time after the probe's start.
type serverDelay func(arrival time.Duration) time.Duration

// measure returns the samples of a probe with the default time limit, and how long it took.
// The probe's first exchange needs four round trips, as StartTLS does.
func measure(t *testing.T, roundTrip time.Duration, delay serverDelay) (samples Samples, took time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 4500*ms)
		defer cancel()
		start := time.Now()

		network := checkstest.FakeNetwork{DialFunc: func(ctx context.Context, _, _ string) (net.Conn, error) {
			xtime.Sleep(ctx, roundTrip)
			return nil, ctx.Err()
		}}
		meter := Start(ctx, network, func(ctx context.Context, network checks.Network) error {
			_, _ = network.Dial(ctx, "tcp", "")
			xtime.Sleep(ctx, roundTrip+delay(time.Since(start)))
			return ctx.Err()
		})

		_, err := meter.Network().Dial(ctx, "tcp", "")
		require.NoError(t, err)
		time.Sleep(3*roundTrip + delay(0))
		meter.Responded(3)
		samples = meter.Finish()
		took = time.Since(start)
	})
	return samples, took
}

func TestHealthyServerGetsNoFurtherRequest(t *testing.T) {
	for _, roundTrip := range []time.Duration{ms, 20 * ms, 400 * ms} {
		samples, took := measure(t, roundTrip, func(time.Duration) time.Duration { return 6 * ms })
		assert.Equal(t, Samples{{Took: 6 * ms}}, samples)
		assert.Equal(t, 4*roundTrip+6*ms, took)
	}
}

// Wherever the first request falls into the pause of a server that runs in short bursts, the server is found.
func TestServerThatRunsInBurstsIsSlow(t *testing.T) {
	for _, cycle := range []struct{ period, burst time.Duration }{{3000 * ms, 100 * ms}, {3000 * ms, 300 * ms}, {1000 * ms, 100 * ms}} {
		for phase := cycle.burst; phase < cycle.period-maxUnsuspiciousTime; phase += 20 * ms {
			samples, _ := measure(t, ms, func(arrival time.Duration) time.Duration {
				if position := (phase + arrival) % cycle.period; position >= cycle.burst {
					return cycle.period - position
				}
				return 0
			})
			require.True(t, samples.AreSlow(MemberLimit), "%v at %s: %v", cycle, phase, samples)
		}
	}
}

func TestOneHiccupIsNotSlow(t *testing.T) {
	for _, roundTrip := range []time.Duration{ms, 150 * ms} {
		for end := 100 * ms; end < 4400*ms; end += 100 * ms {
			samples, _ := measure(t, roundTrip, func(arrival time.Duration) time.Duration { return max(0, end-arrival) })
			require.False(t, samples.AreSlow(MemberLimit), "%v", samples)
		}
	}
}

func TestDistanceNeitherMakesNorHidesASlowServer(t *testing.T) {
	samples, _ := measure(t, 400*ms, func(time.Duration) time.Duration { return 60 * ms })
	assert.Equal(t, Samples{{Took: 60 * ms}, {Took: 60 * ms}}, samples)

	samples, _ = measure(t, 150*ms, func(time.Duration) time.Duration { return 600 * ms })
	assert.True(t, samples.AreSlow(MemberLimit), "%v", samples)
}

func TestBusyMachineIsNotTheServersFault(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	var timerDelays timerdelay.Monitor
	timerDelays.Record(start, start.Add(400*ms))

	sample := NewSample(&timerDelays, start, time.Second)
	assert.False(t, Samples{sample, sample, sample}.AreSlow(MemberLimit))
}

func TestWarnIfSlow(t *testing.T) {
	check := &checks.Check{ID: "m.member"}
	slow := Samples{{Took: 2100 * ms}, {Took: 1900 * ms, Unanswered: true}}

	tests := map[string]struct {
		peer Samples
		want string
	}{
		"the peer is fast":           {Samples{{Took: 3 * ms}}, "LDAP on a takes 2.1s to respond, while the one on b takes 3ms"},
		"the peer is slow too":       {slow, "works"},
		"the peer is not much ahead": {Samples{{Took: 480 * ms}, {Took: 490 * ms}}, "works"},
		"the peer did not respond":   {nil, "works"},
	}
	for name, test := range tests {
		pass := checks.Finding{Check: check, Target: "a", Status: checks.Pass, Message: checks.Textf("works")}
		finding := ByNode{"a": slow, "b": test.peer}.WarnIfSlow(pass, checks.Inferred("v"), "LDAP")
		assert.Equal(t, test.want, finding.Message.String(), name)
	}
}
