package mail

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
)

// attempts returns the failures and the successes that the findings state, and whether one of them is a problem.
func (s mailServer) attempts(t *testing.T) (failures, successes mark.Attempts, hasProblem bool) {
	t.Helper()
	for _, finding := range s.check(t) {
		failures = failures.With(finding.Marks.Failures())
		successes = successes.With(finding.Marks.Successes())
		hasProblem = hasProblem || finding.Status == checks.Warn || finding.Status == checks.Fail
	}
	return failures, successes, hasProblem
}

func TestNoProblemIsFixedByLosingItsLines(t *testing.T) {
	for _, name := range []string{
		"store_owned_by_root", "lmtp_times_out", "loop", "relay_wants_a_login", "no_ptr_record", "table_not_built", "node_not_in_mynetworks",
	} {
		server := mailServer{log: recordedLog(t, name)}
		if name == "relay_wants_a_login" {
			server.relayHost = "[mx.example.net]:587"
		}
		failures, _, _ := server.attempts(t)
		require.NotEmpty(t, failures, name)

		lines := strings.SplitAfter(server.log, "\n")
		for kept := len(lines); kept > 0; kept = kept * 3 / 4 {
			server.log = strings.Join(lines[len(lines)-kept:], "")
			_, successes, _ := server.attempts(t)
			assert.Equal(t, failures, failures.NotEndedBy(successes), "%s, with the last %d lines", name, kept)
		}
	}
}

func TestOnlyASuccessOnTheSameRouteIsARepair(t *testing.T) {
	const (
		big, other = "mx.big.test[203.0.113.9]:25", "mx.other.test[203.0.113.10]:25"
		earlier    = 10 * time.Hour
	)
	withID := func(m message) string { return m.with(func(m *message) { m.id = "B#" }).times(1) }
	blocked := outgoing(earlier, big, replied(big, "554 5.7.1 Service unavailable; client host blocked", "RCPT TO")).times(6)
	bouncing := incoming(earlier, otherStore, replied(otherStore, "554 5.0.0 Permanent message delivery failure", "end of DATA")).times(1)
	bouncing += incoming(earlier, otherStore, replied(otherStore, "554 5.0.0 Permanent message delivery failure", "end of DATA")).
		with(func(m *message) { m.id, m.to = "C#", "u1@example.com" }).times(5)

	for name, test := range map[string]struct {
		before, after string
		isRepaired    bool
	}{
		"an empty log":             {blocked, "", false},
		"incoming mail":            {blocked, withID(incoming(time.Minute, ownStore, accepted)), false},
		"mail to another provider": {blocked, withID(outgoing(time.Minute, other, accepted)), false},
		"mail to that provider":    {blocked, withID(outgoing(5*time.Hour, big, accepted)), true},
		"outgoing mail":            {bouncing, withID(outgoing(time.Minute, big, accepted)), false},
		"another mailstore":        {bouncing, withID(incoming(time.Minute, ownStore, accepted)), false},
		"that mailstore":           {bouncing, withID(incoming(time.Minute, otherStore, accepted)), true},
		"the account has moved":    {bouncing, bouncing + withID(incoming(time.Minute, ownStore, accepted)), true},
	} {
		failures, _, _ := mailServer{log: test.before}.attempts(t)
		require.NotEmpty(t, failures, name)

		_, successes, hasProblem := mailServer{log: test.after}.attempts(t)
		assert.False(t, hasProblem, name)
		assert.Equal(t, test.isRepaired, len(failures.NotEndedBy(successes)) == 0, name)
		for route := range successes {
			assert.NotContains(t, route, ".test", "%s: the observation names a provider", name)
		}
	}
}
