package summary

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/member"
)

var (
	testCheck  = &checks.Check{ID: "test.check"}
	threeNodes = checks.Scope{Vantages: []checks.Vantage{{Node: "a"}, {Node: "b"}, {Node: "c"}}}
)

func findingOn(node string, status checks.Status) checks.Finding {
	return checks.Finding{Check: testCheck, Vantage: node, Target: node, Status: status}
}

func TestAValueNamesItsNodesUnlessAllHaveIt(t *testing.T) {
	pass := func(node string, value int) checks.Finding { return With(findingOn(node, checks.Pass), value) }
	lowest := Func(func(s Subject) string { return Read[int](s, testCheck).Worst(Lowest, strconv.Itoa) })
	lacksRole := checks.Finding{Check: testCheck, Vantage: "c", Status: checks.Skip}

	for want, findings := range map[string][]checks.Finding{
		"8":            {pass("a", 8), pass("b", 8), lacksRole},
		"4 on b":       {pass("a", 8), pass("b", 4), pass("c", 8)},
		"6 on c":       {pass("a", 8), pass("b", 4), With(findingOn("c", checks.Warn), 6)},
		"8 on a and b": {pass("a", 8), pass("b", 8), findingOn("c", checks.Unknown)},
		"":             {findingOn("c", checks.Unknown)},
	} {
		assert.Equal(t, want, lowest(threeNodes, findings, nil))
	}
}

func TestReadyMembersAreNotCountedWhileOneThatIsUpIsUnknown(t *testing.T) {
	service := checks.Cluster{
		Members:  []string{"a", "b", "c"},
		Able:     []string{"a"},
		Statuses: []member.Status{{Node: "a", Presence: member.Up}, {Node: "b", Presence: member.Up}, {Node: "c", Presence: member.Up}},
	}
	assert.Equal(t, "1 ready", describeReady(service))

	service.Unseen = []string{"c"}
	assert.Equal(t, "1 not ready", describeReady(service))
}

func TestAClusterCannotLoseANodeThatItsBaseNeeds(t *testing.T) {
	database := checks.Cluster{
		Check:    testCheck,
		Service:  "database",
		Members:  []string{"a", "b"},
		Able:     []string{"a", "b"},
		Needs:    1,
		Rests:    []string{"base"},
		Statuses: []member.Status{{Node: "a", Presence: member.Up}, {Node: "b", Presence: member.Up}},
	}
	line := Func(func(s Subject) string { return s.Cluster(Cluster{Members: "nodes", Tolerance: testCheck}) })

	for want, able := range map[string][]string{", can lose 1": {"a", "b", "c"}, ", can lose 0": {"a", "b"}, "": {"c"}} {
		base := checks.Cluster{Service: "base", Members: []string{"a", "b", "c"}, Able: able, Needs: 2}
		assert.Equal(t, "2 of 2 nodes up"+want, line(threeNodes, []checks.Finding{findingOn("a", checks.Pass)}, []checks.Cluster{database, base}))
	}
}
