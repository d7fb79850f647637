package runner

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

// A waived group loses the members of other checks. If it were dropped too, its subject would look healthy.
func TestWaivedGroupWithOwnEvidenceStaysInTheReport(t *testing.T) {
	probe := newProbe(0, observeConstant)
	resolver, download := newCheck("m.resolver", probe), newCheck("m.download", probe)

	group := resolver.Fail(fromVantage("n1"), "n1", "resolves nothing").AsGroup()
	group.Waived = &checks.Waived{}
	member := download.Fail(fromVantage("n1"), "repository", "is unreachable").InGroup(group)
	assert.Equal(t, []checks.Finding{member}, attributeRootCauses([]checks.Finding{group, member}, nil))

	group.StandsOnUnknowns = true
	assert.Equal(t, []checks.Finding{group, member}, attributeRootCauses([]checks.Finding{group, member}, nil))
}
