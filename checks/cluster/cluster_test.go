package cluster_test

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
)

type tristates = []cluster.Tristate

// A statement about several members is unknown if the unobserved ones could change it.
func TestPoll(t *testing.T) {
	const un, no, yes = cluster.Unknown, cluster.No, cluster.Yes
	for _, tt := range []struct {
		said                            tristates
		every, none, one, two, majority cluster.Tristate
	}{
		{tristates{}, un, yes, no, no, no},
		{tristates{yes, yes, yes}, yes, no, no, yes, yes},
		{tristates{yes, yes, un}, un, no, no, yes, yes},
		{tristates{yes, un, un}, un, no, un, un, un},
		{tristates{yes, no, un}, no, no, un, un, un},
		{tristates{yes, no, no}, no, no, yes, no, no},
		{tristates{no, no, no}, no, yes, no, no, no},
		{tristates{no, no, un}, no, un, un, no, no},
		{tristates{un, un, un}, un, un, un, un, un},
	} {
		c := cluster.Poll(tt.said, func(a cluster.Tristate) cluster.Tristate { return a })
		assert.Equal(t, tt.every, c.Every(), "every of %v", tt.said)
		assert.Equal(t, tt.none, c.None(), "none of %v", tt.said)
		assert.Equal(t, tt.one, c.ExactlyOne(), "exactly one of %v", tt.said)
		assert.Equal(t, tt.two, c.AtLeast(2), "two of %v", tt.said)
		assert.Equal(t, tt.majority, c.Majority(3), "a majority of %v", tt.said)
	}
	assert.Equal(t, yes, cluster.FromBool(true))
	assert.Equal(t, no, cluster.FromBool(false))
}

// The lower bound counts the available members, and the upper bound also the unobserved ones.
func TestFailureTolerance(t *testing.T) {
	c := checks.Cluster{Members: []string{"a", "b", "c"}, Able: []string{"a", "b"}, Unseen: []string{"c"}, Needs: 2}
	least, most := cluster.FailureTolerance(c)
	assert.Equal(t, []int{0, 1}, []int{least, most})
	assert.Equal(t, cluster.Yes, cluster.Survives(c, 0))
	assert.Equal(t, cluster.Unknown, cluster.Survives(c, 1))
	assert.Equal(t, cluster.No, cluster.Survives(c, 2))
	least, most = cluster.FailureTolerance(c, "a")
	assert.Equal(t, []int{-1, 0}, []int{least, most})
	c.Together, c.Least = [][]string{{"a", "c"}}, 2
	least, most = cluster.FailureTolerance(c)
	assert.Equal(t, []int{-1, 0}, []int{least, most}, "a set of two of which one was not seen")
}

// A service that works from one vantage is no outage from any.
func TestClearRefutedOutages(t *testing.T) {
	leader, tolerance := &checks.Check{ID: "m.leader"}, &checks.Check{ID: "m.tolerance"}
	said := func() []checks.Finding {
		return []checks.Finding{
			leader.Fail(checks.Inferred("n1"), "m", "no").AsOutage(),
			leader.Fail(checks.Inferred("n1"), "other", "no").AsOutage(),
			tolerance.Fail(checks.Inferred("n1"), "m", "no").AsOutage(),
			leader.Pass(checks.Inferred("n2"), "m", "yes"),
		}
	}
	stopped := func(works func(*checks.Check) bool) []bool {
		var out []bool
		for _, f := range cluster.ClearRefutedOutages(said(), works) {
			out = append(out, f.Stopped)
		}
		return out
	}
	assert.Equal(t, []bool{false, true, true, false}, stopped(func(*checks.Check) bool { return false }))
	assert.Equal(t, []bool{false, true, false, false}, stopped(func(c *checks.Check) bool { return c == tolerance }))
}

type testMember struct {
	checks.ProbeResult[checks.NoParams, int]
}

func (m testMember) Node() string { return m.Target.Node }

func TestViewsByVantage(t *testing.T) {
	look := &checks.Probe[checks.NoParams, int]{
		Kind:    "k",
		Targets: func(checks.Scope, checks.Host) ([]checks.Target[checks.NoParams], error) { return nil, nil },
		Observe: func(context.Context, checks.Host, checks.Target[checks.NoParams]) (int, error) { return 0, nil },
	}
	var all []checks.Observation
	for _, from := range []string{"n2", "n1"} {
		for _, of := range []string{"b", "a"} {
			all = append(all, checks.Observation{Kind: "k", Vantage: from, Target: checks.Target[json.RawMessage]{Node: of}, Data: json.RawMessage("1")})
		}
	}
	views := cluster.ViewsByVantage(checks.NewObservations(all), look, func(s checks.ProbeResult[checks.NoParams, int]) testMember { return testMember{s} })
	assert.Len(t, views, 2)
	assert.Equal(t, "n1", views[0].Vantage)
	assert.Equal(t, []string{"a", "b"}, cluster.NodeNames(views[0].Members))
	check := &checks.Check{ID: "m.mode", Probes: []checks.AnyProbe{look}}
	f := cluster.CausedByMembers(check.Fail(checks.Combine(views[0].Members...), "m", "no"), check, views[0].Members)
	assert.Equal(t, []checks.FindingRef{check.Ref("a"), check.Ref("b")}, f.Needs)
	assert.Len(t, xslices.Filter(views[0].Members, func(m testMember) bool { return m.Node() == "a" }), 1)
}
