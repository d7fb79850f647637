package loadbalancer

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestDiscoveredPublicName(t *testing.T) {
	scope := checkstest.Scope(
		checkstest.Node("mbox1.example.com", "10.0.0.21", platform.ComponentMailstore, platform.ComponentProxy),
		checkstest.Node("proxy1.example.com", "10.0.0.31", platform.ComponentProxy))
	scope.Topology.Inventory = nil
	scope.Topology.Discovery = &platform.Discovery{WebmailHostname: "mail.example.com"}
	assert.Equal(t, "mail.example.com", publicName(scope, platform.ComponentProxy))

	scope.Topology.Nodes = scope.Topology.Nodes[:1]
	assert.Empty(t, publicName(scope, platform.ComponentProxy), "a single server has no load balancer")

	publicNamesSetting.Set(scope.Settings, platform.PublicNames{Proxy: "front.example.com"})
	assert.Equal(t, "front.example.com", publicName(scope, platform.ComponentProxy), "unless the user names one")
}
