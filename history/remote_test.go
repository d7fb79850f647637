package history

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/handmade"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report"
	"carbonio-check/runner"
)

// A job is a command that runs again and again. It has no targets if it runs on the node svc1.
type job struct{ targets remote.Targets }

// report returns the job's report, in which each subject has the status for its first target.
func (j job) report(status checks.Status) report.Report {
	if j.targets == nil {
		return reportOf(firstNight, checks.Finding{Check: unitCheck, Target: "svc1", Vantage: "svc1", Status: status})
	}

	run := report.RunInfo{
		Started:  firstNight,
		Vantages: []checks.Vantage{{Node: remote.VantageName, IsRemote: true}},
		Asked:    slices.Sorted(maps.Keys(j.targets)),
		Targets:  j.targets,
	}
	var nodes []platform.Node
	var findings []checks.Finding
	for subject, targets := range j.targets {
		finding := checks.Finding{Check: &checks.Check{ID: subject + ".works"}, Target: targets[0], Vantage: remote.VantageName, Status: status}
		if subject != remote.BucketSubject {
			finding.Node = targets[0]
			nodes = append(nodes, platform.Node{Name: targets[0]})
		}
		findings = append(findings, finding)
	}
	return report.New(run, nodes, handmade.WithIncidents(runner.Judgement{Findings: findings}), report.Options{})
}

// run returns the kinds of the job's changes, and stores the run with save.
func (j job) run(t *testing.T, store *Store, save func(*Store, Run) error, status checks.Status) []report.ChangeKind {
	t.Helper()
	current := j.report(status)
	last, _, err := store.LastComparableRun(current, "the same machine")
	require.NoError(t, err)

	next, changes := last.Advance(current, usualRules)
	next.Machine = "the same machine"
	require.NoError(t, save(store, next))
	return xslices.Map(changes, func(change report.Change) report.ChangeKind { return change.Kind })
}

func openEmptyStore(t *testing.T) *Store {
	t.Helper()
	store, err := Open(t.TempDir())
	require.NoError(t, err)
	t.Cleanup(store.Close)
	return store
}

var (
	production = job{remote.Targets{"kafka": {"a", "b"}}}
	staging    = job{remote.Targets{"kafka": {"x"}}}
	database   = job{remote.Targets{"postgres": {"a"}}}
	primary    = job{remote.Targets{"s3": {"primary at s3"}}}
	secondary  = job{remote.Targets{"s3": {"secondary at s3"}}}

	isNew, isFixed = []report.ChangeKind{report.ChangeNew}, []report.ChangeKind{report.ChangeFixed}
)

// Whatever another job finds in between, a problem is told once, and so is its end.
func TestJobsShareAStore(t *testing.T) {
	jobs := []job{{}, production, staging, database, primary, secondary}
	for _, save := range []func(*Store, Run) error{(*Store).Save, (*Store).Replace} {
		for i, own := range jobs {
			for _, other := range slices.Delete(slices.Clone(jobs), i, i+1) {
				store := openEmptyStore(t)
				assert.Equal(t, isNew, own.run(t, store, save, checks.Fail), own)
				assert.Empty(t, other.run(t, store, save, checks.Pass), "%v after %v", other, own)
				assert.Empty(t, own.run(t, store, save, checks.Fail), "%v after %v", own, other)
				assert.Equal(t, isNew, other.run(t, store, save, checks.Fail), "%v after %v", other, own)
				assert.Equal(t, isFixed, own.run(t, store, save, checks.Pass), "%v after %v", own, other)
			}
		}
	}
}

func TestASimulatedRunNeitherEndsNorRenewsARealProblem(t *testing.T) {
	store := openEmptyStore(t)
	assert.Equal(t, isNew, job{}.run(t, store, (*Store).Save, checks.Fail))

	simulated := job{}.report(checks.Pass)
	simulated.Run.Simulated = true
	last, _, err := store.LastComparableRun(simulated, "")
	require.NoError(t, err)
	next, changes := last.Advance(simulated, usualRules)
	assert.Empty(t, changes)
	require.NoError(t, store.Save(next))

	assert.Empty(t, job{}.run(t, store, (*Store).Save, checks.Fail))
}

func TestAClusterKeepsItsRecordWhenItsJobChanges(t *testing.T) {
	store := openEmptyStore(t)
	grown := job{remote.Targets{"kafka": {"a", "c"}}}
	both := job{remote.Targets{"kafka": {"a"}, "postgres": {"a"}}}

	assert.Equal(t, isNew, production.run(t, store, (*Store).Replace, checks.Fail))
	assert.Empty(t, grown.run(t, store, (*Store).Replace, checks.Fail))
	assert.Equal(t, isNew, both.run(t, store, (*Store).Replace, checks.Fail))
	assert.Equal(t, isFixed, production.run(t, store, (*Store).Replace, checks.Pass))
	assert.Equal(t, isFixed, database.run(t, store, (*Store).Replace, checks.Pass))

	files, err := listRunFiles(store.dir)
	require.NoError(t, err)
	assert.Len(t, files, 1)
}

// Release 0.8.0 has kept one record for all remote runs.
func TestARecordWithoutTargetsGoesToItsOwnJobs(t *testing.T) {
	saveWithoutTargets := func(store *Store, run Run) error {
		run.Targets = nil
		return store.Replace(run)
	}

	for _, test := range []struct{ own, other job }{{production, staging}, {primary, secondary}} {
		store := openEmptyStore(t)
		test.own.run(t, store, saveWithoutTargets, checks.Fail)
		assert.Empty(t, test.other.run(t, store, (*Store).Replace, checks.Pass), test)
		assert.Empty(t, database.run(t, store, (*Store).Replace, checks.Pass), test)
		assert.Empty(t, test.own.run(t, store, (*Store).Replace, checks.Fail), test)
		assert.Equal(t, isFixed, test.own.run(t, store, (*Store).Replace, checks.Pass), test)
	}
}

// The message is that of release 0.8.0.
func TestSilentServersWithoutTargetsGoToTheirOwnJob(t *testing.T) {
	silent := report.Result{
		Check: "kafka.works", Target: "servers", Vantage: remote.VantageName, Status: checks.Unknown,
		Message: "the state of Kafka is unknown, because svc1.example.com refuses connections on port 9092",
	}
	stored := Run{Nodes: []string{remote.VantageName}, Problems: []Problem{{Result: silent}}}

	assert.Len(t, stored.narrowTo(job{remote.Targets{"kafka": {"svc1.example.com:9092"}}}.report(checks.Pass)).Problems, 1)
	assert.Empty(t, stored.narrowTo(job{remote.Targets{"kafka": {"svc11.example.com:9092"}}}.report(checks.Pass)).Problems)
}
