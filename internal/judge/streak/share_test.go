package streak

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// isIntermittent takes a dot for each success, and a letter for the reason of each failure. The people take turns.
func isIntermittent(attempts string, people int) bool {
	var failures []Failure
	for i, result := range attempts {
		if result != '.' {
			person := strconv.Itoa(len(failures) % people)
			failures = append(failures, Failure{Person: person, Reason: string(result), LaterSuccesses: strings.Count(attempts[i:], ".")})
		}
	}

	_, outOf := FindIntermittent(failures, strings.Count(attempts, "."), func(failure Failure) Failure { return failure })
	return outOf > 0
}

func TestFailuresBetweenSuccesses(t *testing.T) {
	times := strings.Repeat

	for name, test := range map[string]struct {
		attempts string
		want     bool
	}{
		"a fifth":                              {times("x....", 10), true},
		"a sixth":                              {times("x.....", 10), false},
		"five of ten":                          {times("x.", 5), true},
		"four of eight":                        {times("x.", 4), false},
		"three restarts":                       {times("xxxx.", 3), false},
		"four outages that have ended":         {times(times("x", 10)+".", 4), false},
		"a long run by chance":                 {times("x.", 10) + times("x", 12), true},
		"an outage with another reason":        {times("x.", 10) + times("y", 5), false},
		"an outage after three lapses":         {times("x.", 3) + times("x", 12), false},
		"an outage that has filled the window": {times("x.", 10) + times("x", 45), false},
		"a repair":                             {times("xxxx.", 10) + times(".", 45), false},
	} {
		assert.Equal(t, test.want, isIntermittent(test.attempts, 7), name)
	}
	assert.False(t, isIntermittent(times("x.", 25), 2), "two damaged mailboxes")
}
