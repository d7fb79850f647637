package runner

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

func TestOnlyADiskExplainsAWarning(t *testing.T) {
	const node = "mbox1.example.com"
	space, logs := &checks.Check{ID: checks.StorageSpaceID}, &checks.Check{ID: "services.logs"}
	units := &checks.Check{ID: checks.ServicesUnitsID}
	disk := checks.DataDiskRef(checks.MailboxData, node)

	findings := attributeRootCauses([]checks.Finding{
		{Check: space, Target: "/opt", Vantage: node, Status: checks.Fail, Aliases: []checks.FindingRef{disk}},
		{Check: units, Target: node, Vantage: node, Status: checks.Fail},
		{Check: logs, Target: "no space", Vantage: node, Status: checks.Warn, Needs: []checks.FindingRef{disk}},
		{Check: logs, Target: "other", Vantage: node, Status: checks.Warn, Needs: []checks.FindingRef{units.Ref(node)}},
	}, nil)

	assert.Equal(t, checks.Skip, findings[2].Status)
	assert.Equal(t, checks.Warn, findings[3].Status)
}
