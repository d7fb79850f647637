package diagnosis

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
)

// attributeRootCauses returns the findings as they are published after the pass for root causes.
func attributeRootCauses(findings []checks.Finding) []checks.Finding {
	d := &diagnosis{graph: graph.New(findings)}
	d.linkRootCauses()
	d.publish()
	return d.result.Findings
}

func TestAWarningIsAConsequenceOnlyIfItMayBeOne(t *testing.T) {
	cause, logs := &checks.Check{ID: "any.cause"}, &checks.Check{ID: "any.logs"}
	needs := []checks.FindingRef{cause.Ref(node)}

	findings := attributeRootCauses([]checks.Finding{
		{Check: cause, Target: node, Vantage: node, Status: checks.Fail},
		{Check: logs, Target: "no space", Vantage: node, Status: checks.Warn, Needs: needs, MayBeConsequence: true},
		{Check: logs, Target: "other", Vantage: node, Status: checks.Warn, Needs: needs},
	})

	assert.Equal(t, checks.Skip, findings[1].Status)
	assert.Equal(t, checks.Warn, findings[2].Status)
}

func TestWaivableOutageAsAConsequence(t *testing.T) {
	disk, unit := &checks.Check{ID: "m.disk"}, &checks.Check{ID: "m.unit"}
	maintenance, waiver := &checks.Waived{Node: "n2"}, &checks.Waived{}

	for name, test := range map[string]struct{ ofCause, own, want *checks.Waived }{
		"nothing is waived":              {},
		"the cause is under maintenance": {ofCause: maintenance, want: maintenance},
		"only the outage is waived":      {own: waiver, want: waiver},
	} {
		cause := disk.Fail(checks.Inferred("n1"), "n2", "full")
		outage := unit.Fail(checks.Inferred("n1"), "n1", "failed").AsWaivableOutage().CausedBy(disk.Ref("n2"))
		cause.Waived, outage.Waived = test.ofCause, test.own

		got := attributeRootCauses([]checks.Finding{cause, outage})[1]
		assert.Equal(t, checks.Fail, got.Status, name)
		assert.True(t, got.Stopped, name)
		assert.Equal(t, test.want, got.Waived, name)
	}
}

func TestGroupReportsAWaivableOutageForItsMembers(t *testing.T) {
	ping := &checks.Check{ID: "m.ping"}
	group := ping.Fail(checks.Inferred(""), "n2", "is off").AsWaivableOutage().AsGroup()
	member := ping.Fail(checks.Inferred("n1"), "n2", "is silent").AsWaivableOutage().InGroup(group)

	got := attributeRootCauses([]checks.Finding{group, member})
	assert.True(t, got[0].Stopped)
	assert.False(t, got[1].Stopped)
	assert.Equal(t, checks.Skip, got[1].Status)
}

// A waived group loses the members of other checks. If it were dropped too, its subject would look healthy.
func TestWaivedGroupWithOwnEvidenceStaysInTheReport(t *testing.T) {
	resolver, download := &checks.Check{ID: "m.resolver"}, &checks.Check{ID: "m.download"}

	group := resolver.Fail(checks.Inferred("n1"), "n1", "resolves nothing").AsGroup()
	group.Waived = &checks.Waived{}
	member := download.Fail(checks.Inferred("n1"), "repository", "is unreachable").InGroup(group)
	assert.Equal(t, []checks.Finding{member}, attributeRootCauses([]checks.Finding{group, member}))

	group.StandsOnUnknowns = true
	assert.Equal(t, []checks.Finding{group, member}, attributeRootCauses([]checks.Finding{group, member}))
}
