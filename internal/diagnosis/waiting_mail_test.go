package diagnosis

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
)

func TestWaitingMailIsRetriedOnceAndLast(t *testing.T) {
	marked := func(status checks.Status, checkID string, trait mark.Trait) checks.Finding {
		finding := newFinding(status, checkID)
		finding.Marks.Add(trait)
		return finding
	}
	flushes := func(findings ...checks.Finding) map[string][]string {
		byHead := map[string][]string{}
		for _, entry := range diagnose(findings...).Incidents.Open {
			if len(entry.WaitingMail) > 0 {
				byHead[entry.Head.Check] = entry.WaitingMail
			}
		}
		return byHead
	}

	queue := marked(checks.Pass, "a.queue", mark.HasWaitingMail)
	filter := failure("a.filter").Shows(userservice.IncomingMail.Broken("down"))
	relay := failure("a.relay").Shows(userservice.OutgoingMail.Degraded("slow"))
	warning := newFinding(checks.Warn, "a.share").Shows(userservice.OutgoingMail.MayBeAffectedBy("some"))

	assert.Equal(t, map[string][]string{"a.relay": {node}}, flushes(relay, filter, warning, failure("a.clock"), queue))
	assert.Empty(t, flushes(filter), "no mail waits")
	assert.Empty(t, flushes(failure("a.clock"), queue), "the mail waits for another reason")
	assert.Empty(t, flushes(filter, queue, marked(checks.Warn, "a.senders", mark.ForbidsFlush)))
}
