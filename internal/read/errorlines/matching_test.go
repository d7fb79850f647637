package errorlines

import (
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/x/lazyregexp"
)

func TestMatchingLeavesOutOldAndRoutineExceptions(t *testing.T) {
	now := time.Now()
	entry := func(age time.Duration, message, exception string) string {
		return now.Add(-age).Format("2006-01-02 15:04:05,000") + " WARN  [qtp1-2] [] " + message + "\n" + exception + "\n"
	}
	log := entry(time.Hour, "soap - failure", "java.io.IOException: old") +
		entry(time.Minute, "soap - failure", "java.io.IOException: new") +
		entry(0, "perf - Exception in stats thread", "java.io.IOException: Read-only file system") +
		now.Format("[2006-01-02 15:04:05,000]") + " INFO Error processing describe configs request for resource\n" +
		"org.apache.kafka.common.errors.InvalidRequestException: Unexpected broker id, expected 3 or empty string, but received 1\n"
	host := checks.Host{Files: fstest.MapFS{"mailbox.log": {Data: []byte(log), ModTime: now}}, Machine: checkstest.FakeMachine{}}

	lines := Matching(t.Context(), host, programs.Log{Path: "/mailbox.log"}, now.Add(-10*time.Minute), lazyregexp.New(`^(java|org)\.`))
	assert.Equal(t, Lines{"java.io.IOException: new"}, lines)
}
