package access

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/internal/model/mark"
)

func TestOnlyALoginInTheSameProtocolIsARepair(t *testing.T) {
	failing := newTestLogs().work(atHome)
	for i := range 12 {
		failing.saslauthd(atHome(i), noToken)
	}
	problem, _ := failing.judge(t, newTestServer())
	failures := problem.Marks.Failures()
	require.NotEmpty(t, failures)

	// The lines of the failures are gone.
	isRepairedBy := func(use func(*testLogs)) bool {
		later := &testLogs{at: failing.at, byPath: map[string]string{}}
		use(later)

		finding, _ := later.judge(t, newTestServer())
		isRepaired := len(failures.NotEndedBy(finding.Marks.Successes())) == 0
		assert.Equal(t, !isRepaired, finding.Marks.Has(mark.SawNothing))
		return isRepaired
	}
	assert.False(t, isRepairedBy(func(*testLogs) {}))
	assert.False(t, isRepairedBy(func(l *testLogs) { l.imap(alice, accepted).request(alice, browser, soapPath, 200) }))
	assert.True(t, isRepairedBy(func(l *testLogs) { l.imap(alice, accepted).submit(alice, accepted) }))
}
