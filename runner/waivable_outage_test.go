package runner

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

func TestWaivableOutageAsAConsequence(t *testing.T) {
	probe := newProbe(0, observeConstant)
	disk, unit := newCheck("m.disk", probe), newCheck("m.unit", probe)
	maintenance, waiver := &checks.Waived{Node: "n2"}, &checks.Waived{}

	for name, test := range map[string]struct{ ofCause, own, want *checks.Waived }{
		"nothing is waived":              {},
		"the cause is under maintenance": {ofCause: maintenance, want: maintenance},
		"only the outage is waived":      {own: waiver, want: waiver},
	} {
		cause := disk.Fail(fromVantage("n1"), "n2", "full")
		outage := unit.Fail(fromVantage("n1"), "n1", "failed").AsWaivableOutage().CausedBy(disk.Ref("n2"))
		cause.Waived, outage.Waived = test.ofCause, test.own

		got := attributeRootCauses([]checks.Finding{cause, outage}, nil)[1]
		assert.Equal(t, checks.Fail, got.Status, name)
		assert.True(t, got.Stopped, name)
		assert.Equal(t, test.want, got.Waived, name)
	}
}

func TestGroupReportsAWaivableOutageForItsMembers(t *testing.T) {
	ping := newCheck("m.ping", newProbe(0, observeConstant))
	group := ping.Fail(fromVantage(""), "n2", "is off").AsWaivableOutage().AsGroup()
	member := ping.Fail(fromVantage("n1"), "n2", "is silent").AsWaivableOutage().InGroup(group)

	got := attributeRootCauses([]checks.Finding{group, member}, nil)
	assert.True(t, got[0].Stopped)
	assert.False(t, got[1].Stopped)
	assert.Equal(t, checks.Skip, got[1].Status)
}
