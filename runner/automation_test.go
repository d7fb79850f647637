package runner

import (
	"net/netip"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

func TestReasonToWithhold(t *testing.T) {
	address := netip.MustParseAddr("10.0.0.1")
	scope := checks.Scope{Identities: map[string]checks.Identity{
		"certain":     {Address: address, IsConfirmed: true},
		"unconfirmed": {Address: address},
		"disputed":    {Conflict: "it is called otherwise"},
	}}
	writing := func(node string, address netip.Addr) *checks.Automation {
		return &checks.Automation{Addresses: []checks.NodeAddress{{Node: node, Address: address}}}
	}
	beforeInstallation := &checks.Automation{OnlyBeforeInstallation: true}

	assert.Empty(t, reasonToWithhold(scope, "certain", checks.Health, writing("certain", address)))
	assert.Empty(t, reasonToWithhold(scope, "unconfirmed", checks.Preinstall, beforeInstallation))

	assert.Equal(t, "it is called otherwise", reasonToWithhold(scope, "disputed", checks.Preinstall, &checks.Automation{}))
	assert.Contains(t, reasonToWithhold(scope, "certain", checks.Health, beforeInstallation), "installed")
	for _, automation := range []*checks.Automation{writing("unconfirmed", address), writing("certain", address.Next())} {
		assert.Contains(t, reasonToWithhold(scope, "certain", checks.Preinstall, automation), "no independent source")
	}
}
