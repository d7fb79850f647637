package access

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/fakemail"
	"carbonio-check/internal/cli/tripstate"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/probe/roundtrip"
)

// observeAsRun makes the round trips as a run of its own does that has the state directory, and returns the last error.
func (l *tripLab) observeAsRun(dir string, deadline time.Duration) (err error) {
	ctx, cancel := context.WithTimeout(l.t.Context(), deadline)
	defer cancel()

	scope := l.scope
	roundtrip.Schedule.Set(&scope.Inputs, tripstate.New(dir, false, nil))
	plan, err := tripProbe.Plan(scope, l.host())
	for _, probe := range plan {
		_, err = probe.Observe(ctx, l.host())
	}
	return err
}

// monitor starts four runs at once in each of so many minutes.
func (l *tripLab) monitor(dir string, minutes int) {
	var runs sync.WaitGroup
	for range minutes {
		for range 4 {
			runs.Go(func() { assert.NoError(l.t, l.observeAsRun(dir, time.Minute)) })
		}
		time.Sleep(time.Minute)
	}
	runs.Wait()
}

func TestMonitorsSendOnceAnHour(t *testing.T) {
	inTripLab(t, func(t *testing.T, l *tripLab) {
		l.monitor(t.TempDir(), 62)
		assert.Len(t, l.eventsOf("message"), 6)
	})
}

func TestMonitorsTryAWrongPasswordOnce(t *testing.T) {
	inTripLab(t, func(t *testing.T, l *tripLab) {
		l.mailstore.LogIn = func(client fakemail.Client, _ string) error {
			l.note("refusal")
			return fakemail.AuthFailed(client.User)
		}

		l.monitor(t.TempDir(), 20)
		assert.Len(t, l.eventsOf("refusal"), 1)
	})
}

func TestAShortDeadlineNeitherFillsTheQueueNorHidesLostMail(t *testing.T) {
	inTripLab(t, func(t *testing.T, l *tripLab) {
		dir := t.TempDir()
		l.loseMail("")
		for range 2 {
			require.ErrorIs(t, l.observeAsRun(dir, 50*time.Second), context.DeadlineExceeded)
		}
		assert.Len(t, l.eventsOf("message"), 6)

		l.queue = queuedLine(time.Now())
		time.Sleep(time.Minute)
		roundtrip.Schedule.Set(&l.scope.Inputs, tripstate.New(dir, false, nil))
		assert.Equal(t, []string{"warn: test mail was accepted, but has not arrived within 1 minute"}, l.run().problems())
		assert.Empty(t, l.eventsOf("message"))
	})
}

func TestMailFlowPassesOnlyIfAMessageArrives(t *testing.T) {
	const untested = "unknown: --mail-flow could not test the delivery of a message"

	inTripLab(t, func(t *testing.T, l *tripLab) {
		mailbox := testaccount.Setting.Value(l.scope)
		mailbox.RoundTrip = false
		testaccount.Setting.Set(l.scope.Settings, mailbox)
		l.run()
		assert.Empty(t, l.eventsOf("connection"))

		testaccount.MailFlow.Set(l.scope.Settings, true)
		assert.Empty(t, l.run().problems())
		assert.Len(t, l.eventsOf("message"), 3)

		l.loseMail(":25")
		problems := l.run().problems()
		require.Len(t, problems, 1)
		assert.Contains(t, problems[0], "test mail to port 25 was accepted, but is in no queue")

		l.mailstore.LogIn = func(client fakemail.Client, _ string) error { return fakemail.AuthFailed(client.User) }
		assert.Contains(t, l.run().problems(), untested)
	})
}
