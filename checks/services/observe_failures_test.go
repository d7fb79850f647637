package services

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/carbonio"
)

// At whichever query of the journal the time runs out, the probe keeps no part of the unit's history.
func TestHistoryIsReadWholeOrNotAtAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		observe := func(answersLeft int) failuresByUnit {
			host := hostWithUnits(nil, carbonio.RunningUnit("carbonio-opendkim.service", "multi-user.target", "NRestarts=11"))
			showUnits := host.Run
			host.Run = func(ctx context.Context, name string, args ...string) (string, error) {
				switch {
				case name == "systemctl":
					return showUnits(ctx, name, args...)
				case answersLeft == 0:
					<-ctx.Done()
					return "", ctx.Err()
				}
				answersLeft--
				return carbonio.NewestFirst(journalOfRun(0, 0, "")), nil
			}

			failures, err := observeFailures(t.Context(), host, targetWithoutParams{})
			require.NoError(t, err)
			return failures
		}

		const queries = 3 // They read the last run, the retries, and the failures of ExecStartPre.
		for answers := range queries {
			assert.Empty(t, observe(answers), "after %d answers", answers)
		}
		assert.Len(t, observe(queries)["carbonio-opendkim"].Failures, 1)
	})
}
