package streak

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/userservice"
)

// failing returns attempts that are spread over so many subjects and people.
func failing(attempts, subjects, people int, areLost bool) []Failure {
	failures := make([]Failure, attempts)
	for i := range failures {
		failures[i] = Failure{Subject: fmt.Sprint(i % subjects), Person: fmt.Sprint(i % people), Reason: "no"}
		if areLost {
			failures[i].LostBy = failures[i].Person
		}
	}
	return failures
}

func TestGrade(t *testing.T) {
	for name, test := range map[string]struct {
		failures []Failure
		setting  *checks.Setting[int]
		value    int
		want     userservice.State
	}{
		"none":                         {want: userservice.NotSeen},
		"two messages, often retried":  {failures: failing(50, 2, 5, false), want: userservice.NotSeen},
		"three messages":               {failures: failing(3, 3, 1, false), want: userservice.Degraded},
		"ten for two people":           {failures: failing(10, 10, 2, false), want: userservice.Degraded},
		"nine for three people":        {failures: failing(9, 9, 3, false), want: userservice.Degraded},
		"ten for three people":         {failures: failing(10, 10, 3, false), want: userservice.Broken},
		"four messages, often retried": {failures: failing(12, 4, 4, false), want: userservice.Broken},
		"five lost by three users":     {failures: failing(5, 5, 3, true), want: userservice.Broken},
		"four lost":                    {failures: failing(4, 4, 4, true), want: userservice.Degraded},
		"five lost by one user":        {failures: failing(5, 5, 1, true), want: userservice.Degraded},

		"a set limit counts retries":      {failing(6, 1, 3, false), FailedAttempts, 6, userservice.Broken},
		"a set limit applies to the lost": {failing(9, 9, 9, true), FailedAttempts, 20, userservice.Degraded},
		"a set warning counts retries":    {failing(4, 1, 1, false), RepeatedFailures, 4, userservice.Degraded},
	} {
		scope := checks.Scope{Settings: checks.Settings{}}
		if test.setting != nil {
			test.setting.Set(scope.Settings, test.value)
		}
		assert.Equal(t, test.want, Count(test.failures).Grade(scope), name)
	}
}

func TestTheTypicalReasonIsThatOfMostSubjects(t *testing.T) {
	start := time.Now()
	var failures []Failure
	for i, line := range [][2]string{{"a", "full, id=1"}, {"b", "full, id=2"}, {"c", "odd"}, {"c", "odd"}, {"c", "odd"}} {
		failures = append(failures, Failure{At: start.Add(time.Duration(i) * time.Minute), Subject: line[0], Reason: line[1]})
	}

	counted := Count(failures)
	assert.Equal(t, "full, id=2", counted.Typical())
	assert.Equal(t, "odd", counted.Reason)
	assert.Equal(t, 4*time.Minute, counted.Last.Sub(counted.First))
	assert.Empty(t, Count(failures[:2]).CommonReason)
}
