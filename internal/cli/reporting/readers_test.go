package reporting

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/history"
	"carbonio-check/internal/cli/app"
)

// cron runs "all --changes --fail-on new" on a state directory.
func (s *site) cron(stateDir string, seen scene) runResult {
	job := *s
	job.opts.Notify, job.opts.FailOn, job.opts.StateDir = false, FailOnNew, stateDir
	return job.daily(seen)
}

func TestOutagesNeverChangesWhatACronJobPrintsOrReturns(t *testing.T) {
	simulate(t, fullConfig, func(t *testing.T, s *site) {
		random := rand.New(rand.NewPCG(86, 2))
		scenes := []scene{healthy, postfixStopped, ldapStopped, filesStopped}
		ownDir := t.TempDir()

		for range 10 {
			seen := scenes[random.IntN(len(scenes))]
			s.outages(scenes[random.IntN(len(scenes))])
			s.outages(seen)
			require.Equal(t, s.cron(ownDir, seen), s.cron(s.opts.StateDir, seen))
			s.wait(time.Hour)
		}

		runs, _, err := history.ReadRuns(s.opts.StateDir, history.NewestRuns)
		require.NoError(t, err)
		assert.Len(t, runs, 30, "the history has the runs of both")
	})
}

func TestACronJobRunsDuringTheSecondLookOfOutages(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		job := make(chan runResult, 1)
		time.AfterFunc(10*time.Second, func() { job <- s.cron(s.opts.StateDir, postfixStopped) })

		assert.Equal(t, []string{postfixDown}, s.outages(postfixStopped).subjects())
		assert.Equal(t, app.ExitFailed, (<-job).err)
	})
}

// withBusyProbes returns the scene on a machine that was too busy for the probes whose lines match a pattern.
func (s scene) withBusyProbes(pattern string) scene {
	return s.replacing(`(?m)^(\{"subject":`+pattern+`.*?),"data":.*$`, `$1,"unseen":{"code":"starved","words":"delayed by 2s"}}`)
}

func TestAProgramThatAnswersNoProbeTwiceIsDown(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		onePort := healthy.withBusyProbes(`"services","kind":"port".*:587/tcp`)
		allPorts := healthy.withBusyProbes(`"services","kind":"port".*:(?:25|465|587)/tcp`)
		silent := allPorts.withBusyProbes(`"mail"`)

		assert.Equal(t, []string{
			"6 DOWN mail.example.com: Postfix does not respond",
			"8 OK mail.example.com: Postfix responds again",
		}, s.every(5*time.Minute, s.outages, onePort, onePort, silent, healthy, silent, silent, silent, healthy))
	})
}

func TestNoProgramIsBlamedIfTheLoadSilencesAll(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		silent := healthy.withBusyProbes(`"services","kind":"[\w-]*(?:port|health)"`).withBusyProbes(`"mail"`)

		subjects := s.every(5*time.Minute, s.outages, slices.Repeat([]scene{silent}, 8)...)
		require.Len(t, subjects, 1)
		assert.Contains(t, subjects[0], "busy")
	})
}
