package diagnosis

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/platform"
)

func newResult(status checks.Status, effect userservice.Effect) checks.Finding {
	result := newFinding(status, "a.result").Shows(effect)
	result.Marks.Add(mark.OnlyShowsResult)
	if status == checks.Warn {
		result.Marks.Add(mark.GuessesServices)
	}
	return result
}

func TestAResultFoldsUnderAFailureThatDoesAsMuchHarm(t *testing.T) {
	webmail := userservice.Webmail

	for _, test := range []struct {
		result, other userservice.Effect
		isFolded      bool
	}{
		{webmail.Broken("x"), webmail.Broken("y"), true},
		{webmail.Degraded("x"), webmail.Broken("y"), true},
		{webmail.Degraded("x"), webmail.Degraded("y"), true},
		{webmail.Broken("x"), webmail.Degraded("y"), false},
		{webmail.Degraded("x"), webmail.MayBeAffectedBy("y"), false},
		{webmail.Broken("x"), userservice.OutgoingMail.Broken("y"), false},
		{webmail.Broken("x").Through(platform.ComponentMailstore, node), webmail.Broken("y").Through(platform.ComponentMailstore, node), true},
		{webmail.Broken("x").Through(platform.ComponentMailstore, node), webmail.Broken("y").Through(platform.ComponentMailstore, "svc2"), false},
	} {
		statuses := statusesOf(diagnose(failure("a.other").Shows(test.other), newResult(checks.Fail, test.result)))
		assert.Equal(t, test.isFolded, statuses["a.result"] == checks.Skip, test)
	}
}

func TestTheCauseOfLateMailDecidesWhichServiceIsAffected(t *testing.T) {
	late := newResult(checks.Warn, userservice.IncomingMail.Degraded("late")).Shows(userservice.OutgoingMail.MayBeAffectedBy("late"))
	assert.Equal(t, userservice.Degraded, diagnose(late).Services[0].State)

	result := diagnose(failure("a.signing").Shows(userservice.OutgoingMail.Broken("down")), late)
	assert.Len(t, result.Incidents.Open, 1)
	assert.Equal(t, -1, result.Services[0].Finding, "no problem decides the state of incoming mail")
}

func TestCrashSharesTheEntryOfTheOutOfMemoryKill(t *testing.T) {
	kill := newFinding(checks.Warn, "a.kill")
	crash := newFinding(checks.Warn, "a.crash").CausedBy(fault.RefOf(&kill))
	require.Len(t, diagnose(crash, kill).Incidents.Open, 2)

	crash.Marks.Add(mark.Event)
	result := diagnose(crash, kill)
	require.Len(t, result.Incidents.Open, 1)
	assert.Equal(t, "a.kill", result.Findings[result.Incidents.Open[0].Head.Finding].Check.ID)
}

func TestLateMailSharesTheEntryOfTheQueuesWarning(t *testing.T) {
	queue := newFinding(checks.Warn, "a.queue")
	queue.Vantage = "svc2"

	late := newResult(checks.Warn, userservice.IncomingMail.Degraded("late")).CausedBy(fault.RefOf(&queue))
	result := diagnose(late, queue)
	require.Len(t, result.Incidents.Open, 1)
	assert.Equal(t, "a.queue", result.Findings[result.Incidents.Open[0].Head.Finding].Check.ID)
	assert.Equal(t, checks.Fail, result.Incidents.Open[0].Status)
}
