package control

import (
	"context"
	"errors"
	"maps"
	"slices"

	"carbonio-check/checks"
)

// Visits is the key among the settings of what became of the nodes that carbonio-check fleet
// went to: map[string]string, why nothing was seen from a node, or nothing. No user sets it.
const Visits = "fleet"

var visits = &checks.Look[visit, checks.Nothing]{Kind: "visit", Targets: visited, Observe: observeVisit}

// A visit is what became of one.
type visit struct {
	Why string `json:"why,omitempty"` // nothing was seen
}

func visited(scope checks.Scope, _ checks.Host) ([]checks.Target[visit], error) {
	came, _ := scope.Settings[Visits].(map[string]string)
	var out []checks.Target[visit]
	for _, node := range slices.Sorted(maps.Keys(came)) {
		out = append(out, checks.Target[visit]{Name: node, Ask: visit{came[node]}})
	}
	return out, nil
}

func observeVisit(_ context.Context, _ checks.Host, t checks.Target[visit]) (checks.Nothing, error) {
	if t.Ask.Why != "" {
		return checks.Nothing{}, errors.New(t.Ask.Why)
	}
	return checks.Nothing{}, nil
}

func judgeVisits(scope checks.Scope, seen checks.Record) []checks.Finding {
	var out []checks.Finding
	for s := range visits.In(seen) {
		node := s.Target.Name
		if _, got := s.Got(); got {
			out = append(out, EveryNode.Pass(s, node, "%s was looked from", node))
		} else {
			file := scope.Topology.Inventory.File // without one there is no fleet
			out = append(out, EveryNode.Unseen(s, node).Needing(checks.PingOf(node), checks.LineOf(node)).Fix(checks.RunHere("ansible "+node+" -i "+file+" -u root -m ping -vvv"), node, file))
		}
	}
	return out
}
