package dns

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

func TestLooksTranslated(t *testing.T) {
	node := platform.Node{Name: "core.example.com", Address: netip.MustParseAddr("10.0.0.1"), AddressFrom: hostsPath}
	inventory := &platform.Inventory{}
	looksTranslated := func(record string, interfaces ...string) bool {
		var reply resolverReply
		reply.Values = []string{record}

		vantage := probingNode{interfaceAddresses: map[string][]string{node.Name: interfaces}}
		vantage.topology.Inventory = inventory
		return vantage.looksTranslated(node, []resolverReply{reply})
	}

	assert.True(t, looksTranslated("203.0.113.1", "10.0.0.1"))
	assert.False(t, looksTranslated("10.0.0.9", "10.0.0.1"), "the record is private")
	assert.False(t, looksTranslated("203.0.113.1", "10.0.0.1", "203.0.113.9"), "the node has another public address")
	assert.False(t, looksTranslated("203.0.113.1"), "the node was not probed")

	inventory = nil
	assert.True(t, looksTranslated("203.0.113.1"), "without an inventory, /etc/hosts stands for the interfaces")
}

// A run that selects one check runs only the probes that this check lists.
func TestChecksOfNodeRecordsListTheProbeForInterfaces(t *testing.T) {
	for _, check := range []*checks.Check{forwardLookupCheck, hostsFileAgreementCheck, reverseLookupCheck} {
		assert.True(t, slices.Contains(check.Probes, checks.AnyProbe(resolvConfProbe)), check.ID)
	}
}
