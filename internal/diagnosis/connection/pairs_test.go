package connection

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/fault"
)

func TestOnlyABlockedServerPortIsNoPathToConsul(t *testing.T) {
	check := &checks.Check{ID: checks.NetworkPortID}
	blocked := func(port int) checks.Finding {
		failure := check.Fail(checks.Inferred("svc1"), checks.PortRef("svc2", port, "tcp").Target(), "is blocked")
		return fault.Blocked.OnPort("svc2", port).Mark(failure.Between("svc2", "svc1"))
	}
	findings := []checks.Finding{blocked(8300), blocked(389)}

	Explain(Run{
		Scope:      checks.Scope{Vantages: []checks.Vantage{{Node: "svc1"}, {Node: "svc2"}}},
		Outputs:    []judged.Output{{Module: &checks.Module{Checks: []*checks.Check{check}}, Findings: findings}},
		IsSelected: func(string) bool { return true },
	})

	assert.True(t, fault.NoPathToConsul.On("svc1").IsShownBy(&findings[0]))
	assert.False(t, fault.NoPathToConsul.IsShownBy(&findings[1]))
}
