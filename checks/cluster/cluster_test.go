package cluster_test

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/x/xslices"
)

type tristates = []cluster.Tristate

// A statement about several members is unknown if the unobserved ones could change it.
func TestPoll(t *testing.T) {
	const unknown, no, yes = cluster.Unknown, cluster.No, cluster.Yes
	tests := []struct {
		votes          tristates
		none, one, two cluster.Tristate
	}{
		{votes: tristates{}, none: yes, one: no, two: no},
		{votes: tristates{yes, yes, yes}, none: no, one: no, two: yes},
		{votes: tristates{yes, yes, unknown}, none: no, one: no, two: yes},
		{votes: tristates{yes, unknown, unknown}, none: no, one: unknown, two: unknown},
		{votes: tristates{yes, no, unknown}, none: no, one: unknown, two: unknown},
		{votes: tristates{yes, no, no}, none: no, one: yes, two: no},
		{votes: tristates{no, no, no}, none: yes, one: no, two: no},
		{votes: tristates{no, no, unknown}, none: unknown, one: unknown, two: no},
		{votes: tristates{unknown, unknown, unknown}, none: unknown, one: unknown, two: unknown},
	}

	for _, test := range tests {
		poll := cluster.Poll(test.votes, func(a cluster.Tristate) cluster.Tristate { return a })
		assert.Equal(t, test.none, poll.None(), "none of %v", test.votes)
		assert.Equal(t, test.one, poll.ExactlyOne(), "exactly one of %v", test.votes)
		assert.Equal(t, test.two, poll.AtLeast(2), "two of %v", test.votes)
	}

	assert.Equal(t, yes, cluster.FromBool(true))
	assert.Equal(t, no, cluster.FromBool(false))
}

// The lower bound counts the available members, and the upper bound also the unobserved ones.
func TestFailureTolerance(t *testing.T) {
	replicas := checks.Cluster{
		Members: []string{"a", "b", "c"},
		Able:    []string{"a", "b"},
		Unseen:  []string{"c"},
		Needs:   2,
	}

	lower, upper := cluster.FailureTolerance(replicas)
	assert.Equal(t, []int{0, 1}, []int{lower, upper})
	assert.Equal(t, cluster.Yes, cluster.Survives(replicas, 0))
	assert.Equal(t, cluster.Unknown, cluster.Survives(replicas, 1))
	assert.Equal(t, cluster.No, cluster.Survives(replicas, 2))

	lower, upper = cluster.FailureTolerance(replicas, "a")
	assert.Equal(t, []int{-1, 0}, []int{lower, upper})

	replicas.Together = [][]string{{"a", "c"}}
	replicas.Least = 2
	lower, upper = cluster.FailureTolerance(replicas)
	assert.Equal(t, []int{-1, 0}, []int{lower, upper}, "one member of the replica set was not observed")
}

// A service that works from one vantage is no outage from any.
func TestClearRefutedOutages(t *testing.T) {
	leader, tolerance := &checks.Check{ID: "m.leader"}, &checks.Check{ID: "m.tolerance"}
	newFindings := func() []checks.Finding {
		return []checks.Finding{
			leader.Fail(checks.Inferred("n1"), "m", "no").AsOutage(),
			leader.Fail(checks.Inferred("n1"), "other", "no").AsOutage(),
			tolerance.Fail(checks.Inferred("n1"), "m", "no").AsOutage(),
			leader.Pass(checks.Inferred("n2"), "m", "yes"),
		}
	}

	outageFlags := func(works func(*checks.Check) bool) []bool {
		var flags []bool
		for _, f := range cluster.ClearRefutedOutages(newFindings(), works) {
			flags = append(flags, f.Stopped)
		}
		return flags
	}

	assert.Equal(t, []bool{false, true, true, false}, outageFlags(func(*checks.Check) bool { return false }))
	assert.Equal(t, []bool{false, true, false, false}, outageFlags(func(c *checks.Check) bool { return c == tolerance }))
}

type testMember struct {
	checks.ProbeResult[checks.NoParams, int]
}

func (m testMember) Node() string { return m.Target.Node }

func TestViewsByVantage(t *testing.T) {
	probe := &checks.Probe[checks.NoParams, int]{
		Kind:    "k",
		Targets: func(checks.Scope, checks.Host) ([]checks.Target[checks.NoParams], error) { return nil, nil },
		Observe: func(context.Context, checks.Host, checks.Target[checks.NoParams]) (int, error) { return 0, nil },
	}

	var observations []checks.Observation
	for _, vantage := range []string{"n2", "n1"} {
		for _, node := range []string{"b", "a"} {
			observations = append(observations, checks.Observation{
				Kind:    "k",
				Vantage: vantage,
				Target:  checks.Target[json.RawMessage]{Node: node},
				Data:    json.RawMessage("1"),
			})
		}
	}

	views := cluster.ViewsByVantage(checks.NewObservations(observations), probe,
		func(result checks.ProbeResult[checks.NoParams, int]) testMember { return testMember{result} })
	assert.Len(t, views, 2)
	assert.Equal(t, "n1", views[0].Vantage)
	assert.Equal(t, []string{"a", "b"}, cluster.NodeNames(views[0].Members))

	check := &checks.Check{ID: "m.mode", Probes: []checks.AnyProbe{probe}}
	f := cluster.CausedByMembers(check.Fail(checks.Combine(views[0].Members...), "m", "no"), check, views[0].Members)
	assert.Equal(t, []checks.FindingRef{check.Ref("a"), check.Ref("b")}, f.Needs)
	assert.Len(t, xslices.Filter(views[0].Members, func(m testMember) bool { return m.Node() == "a" }), 1)
}
