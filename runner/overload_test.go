package runner

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/timeouts"
	"carbonio-check/internal/probe/timerdelay"
	"carbonio-check/internal/x/xslices"
)

// A fakePort is a port of a local program, with its replies at the first attempt and at the retry.
type fakePort struct {
	unit         string
	first, retry timeouts.Reply
}

// countSpoiled probes the ports with a limit that is far below the probe's own, and counts the results that are discarded.
func countSpoiled(t *testing.T, areTimersLate bool, ports ...fakePort) int {
	o := probeRunner{options: Options{Timeout: time.Minute}.withDefaults(), timerDelays: &timerdelay.Monitor{}}
	for at := time.Duration(0); areTimersLate && at < time.Minute; at += 200 * time.Millisecond {
		o.timerDelays.Record(time.Now().Add(at), time.Now().Add(at+40*time.Millisecond))
	}

	var plan Plan
	for _, port := range ports {
		reply := port.first
		run := func(ctx context.Context, _ checks.Host) (checks.ProbeOutput, error) {
			timeouts.NoteReply(ctx, port.unit, reply)
			isSilent := reply != timeouts.Answered
			reply = port.retry

			var err error
			if isSilent {
				ctx, cancel := context.WithTimeout(ctx, time.Second)
				defer cancel()
				<-ctx.Done()
				_, err = peer.ClassifyIOError(ctx, ctx.Err())
			}
			return checks.ProbeOutput{JSON: []byte("{}")}, err
		}
		plan.probes = append(plan.probes, scheduledProbe{"m", checks.PlannedProbe{Kind: "port", Run: run}})
	}

	attempts := o.runPlan(t.Context(), plan)
	o.retryOverloaded(t.Context(), plan, attempts)
	return len(xslices.Filter(attempts, func(attempt probeAttempt) bool { return attempt.Unseen != nil }))
}

func TestWhichTimeoutsAnOverloadExcuses(t *testing.T) {
	var (
		silent    = fakePort{"mailbox", timeouts.AcceptedInVain, timeouts.AcceptedInVain}
		slow      = fakePort{"mailbox", timeouts.AcceptedInVain, timeouts.Answered}
		unreached = fakePort{"mailbox", timeouts.NotConnected, timeouts.NotConnected}
		other     = fakePort{"nginx", timeouts.Answered, timeouts.Answered}
	)

	synctest.Test(t, func(t *testing.T) {
		assert.Equal(t, 0, countSpoiled(t, false, silent, slow, other), "no timer was late")
		assert.Equal(t, 1, countSpoiled(t, true, silent, slow, other), "the program has answered at the retry")
		assert.Equal(t, 2, countSpoiled(t, true, silent, silent), "no program has answered")
		assert.Equal(t, 1, countSpoiled(t, true, unreached, other), "we may never have connected")
		assert.Equal(t, 0, countSpoiled(t, true, silent, unreached, other), "the program is frozen")
	})
}

func TestTimeoutNamesTheTimeThatWasWaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		run := func(ctx context.Context, _ checks.Host) (checks.ProbeOutput, error) {
			ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
			defer cancel()
			<-ctx.Done()
			return checks.ProbeOutput{}, ctx.Err()
		}

		o := probeRunner{options: Options{Timeout: time.Minute}.withDefaults()}
		attempt := o.runProbe(t.Context(), scheduledProbe{"m", checks.PlannedProbe{Run: run}})
		assert.Equal(t, &checks.ProbeError{Code: checks.CodeTimeout, Words: "2s"}, attempt.Unseen)
	})
}

func TestRaisedTimeoutLetsASlowProbeFinishOnABusyMachine(t *testing.T) {
	const took = 4 * time.Second
	start := time.Now()
	delays := &timerdelay.Monitor{}
	delays.Record(start, start.Add(took/2))

	isDoubted := func(runTimeout, ownTimeout time.Duration) bool {
		o := probeRunner{options: Options{Timeout: runTimeout}, timerDelays: delays}
		probe := scheduledProbe{"m", checks.PlannedProbe{Timeout: ownTimeout}}
		return o.mayBeOverloaded(probe, probeAttempt{At: start, Took: took})
	}

	assert.True(t, isDoubted(DefaultTimeout, 0))
	assert.False(t, isDoubted(time.Minute, 0))
	assert.True(t, isDoubted(time.Minute, 30*time.Second), "the run's timeout does not extend this probe's limits")
}
