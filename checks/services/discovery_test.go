package services

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

// discoveredScope returns the scope of a run on the first of the nodes, all of which LDAP lists.
func discoveredScope(nodes ...platform.Node) checks.Scope {
	scope := checkstest.Scope(nodes...)
	scope.Topology.Discovery = &platform.Discovery{
		KnownComponents: []platform.Component{platform.ComponentProxy, platform.ComponentMTA, platform.ComponentMailstore},
	}
	return scope
}

func hostWithPackages(names ...string) checks.Host {
	var status strings.Builder
	for _, name := range names {
		status.WriteString("Package: " + name + "\nStatus: install ok installed\nVersion: 1\n\n")
	}
	return checks.Host{Files: checkstest.FakeFiles(map[string]string{"var/lib/dpkg/status": status.String()})}
}

// Only an inventory has an order that tells which proxy is the first.
func TestMemcachedIsProbedWhereItIsInstalled(t *testing.T) {
	proxyA := checkstest.Node("a", "10.0.0.1", platform.ComponentProxy)
	proxyB := checkstest.Node("b", "10.0.0.2", platform.ComponentProxy)
	isProbed := func(scope checks.Scope, files map[string]string) bool {
		targets, err := portTargets(scope, checks.Host{Files: checkstest.FakeFiles(files)})
		require.NoError(t, err)
		return slices.ContainsFunc(targets, func(target checks.Target[portProtocol]) bool {
			return target.Ask.Port == memcachedPort
		})
	}

	assert.False(t, isProbed(checkstest.Scope(proxyA), nil))
	assert.False(t, isProbed(discoveredScope(proxyA, proxyB), nil))

	fromB := discoveredScope(proxyA, proxyB)
	fromB.Vantages[0].Node = "b"
	assert.True(t, isProbed(fromB, map[string]string{"opt/zextras/common/bin/memcached": ""}))
}

func TestMemcachedIsMissedOnlyIfAllNodesAreKnown(t *testing.T) {
	proxy := checkstest.Node("a", "", platform.ComponentProxy)
	host := hostWithPackages("carbonio-proxy")

	_, got := runCheck(t, singletonCheck, checkstest.Scope(proxy), host)
	assert.Regexp(t, "^skip ", got)

	_, got = runCheck(t, singletonCheck, discoveredScope(proxy), host)
	assert.Regexp(t, "^fail memcached is not installed on any node", got)
}

func TestPackagesOfADiscoveredNode(t *testing.T) {
	scope := discoveredScope(checkstest.Node("a", "", platform.ComponentMTA, platform.ComponentKafka))

	_, got := runCheck(t, packagesCheck, scope, hostWithPackages("carbonio-mta", "carbonio-files"))
	assert.Equal(t, "pass a has the packages for all its components", got)

	_, got = runCheck(t, packagesCheck, scope, hostWithPackages("carbonio-core"))
	assert.Equal(t, "fail LDAP lists a as MTA, but carbonio-mta is not installed on that node", got)
}

func TestChatsOnASingleServerNeedNoVideoServer(t *testing.T) {
	chats := checkstest.Node("a", "", platform.ComponentChats)

	_, got := runHealthCheck(t, discoveredScope(chats), "ws-collaboration.video-down")
	assert.Regexp(t, "^pass ", got)

	_, got = runHealthCheck(t, discoveredScope(chats, checkstest.Node("b", "")), "ws-collaboration.video-down")
	assert.Regexp(t, "^warn ", got, "LDAP does not record which nodes have a video server")
}
