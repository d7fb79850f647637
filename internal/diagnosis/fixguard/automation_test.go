package fixguard

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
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

func TestCommandsForAMachineInDoubtStartWithACaution(t *testing.T) {
	const caution = "First confirm which machine is mail2"
	scope := checks.Scope{
		Vantages:   []checks.Vantage{{Node: "mail1"}, {Node: "mail2"}},
		Identities: map[string]checks.Identity{"mail2": {Conflict: "it is called wiki", MayBeOtherMachine: true}},
	}
	decide := func(vantage string, remedy checks.Remedy) checks.Remedy {
		findings := []checks.Finding{{Vantage: vantage, Remedy: slices.Clone(remedy)}}
		decideAutomation(scope, findings)
		return findings[0].Remedy
	}
	generate := checks.Fixf("Generate the locale.")
	here := generate.RunHere("locale-gen").Repeatable()

	for vantage, remedy := range map[string]checks.Remedy{"mail2": here, "": here, "mail1": generate.RunOn("mail2", "locale-gen")} {
		cautioned := decide(vantage, remedy)
		assert.Regexp(t, "^# "+caution+".* Generate the locale", cautioned.String(), vantage)
		assert.False(t, cautioned[0].Repeatable, vantage)
	}

	assert.Equal(t, here, decide("mail1", here))
	assert.Equal(t, generate, decide("mail2", generate))

	identityFix := fix.IdentityConflictRemedy(scope, "mail2")
	assert.Equal(t, identityFix, decide("mail2", identityFix))

	scope.Vantages = scope.Vantages[1:]
	assert.Equal(t, here, decide("mail2", here), "a local run without an inventory reaches no other machine")
}
