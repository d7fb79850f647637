package owners

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/platform"
)

type refs = []checks.FindingRef

func haScope() checks.Scope {
	node := func(name, ip string, components ...platform.Component) platform.Node {
		return platform.Node{Name: name, Address: netip.MustParseAddr(ip), Components: components}
	}
	return checks.Scope{Release: platform.Release26_6, Topology: platform.Topology{Nodes: []platform.Node{
		node("svc1", "10.0.0.1", platform.ComponentDirectory, platform.ComponentDatabase),
		node("svc2", "10.0.0.2", platform.ComponentDirectory, platform.ComponentDatabase),
		node("replica", "10.0.0.3", platform.ComponentDirectoryReplica),
		node("mbox1", "10.0.0.4", platform.ComponentMailstore, platform.ComponentDBConnector),
		node("mbox2", "10.0.0.5", platform.ComponentMailstore, platform.ComponentDBConnector),
		node("edge1", "10.0.0.6", platform.ComponentMTA),
	}}}
}

// explain returns those of the failures that are possible causes of a finding from edge1, in their order as causes.
func explain(scope checks.Scope, causes, failures refs) refs {
	check := &checks.Check{ID: "any.check"}
	findings := []checks.Finding{check.Fail(checks.Inferred("edge1"), "consequence", "failed").CausedBy(causes...)}
	for _, name := range failures {
		findings = append(findings, check.Fail(checks.Inferred("edge1"), "cause", "failed").WithAliases(name))
	}
	Resolve(scope, []judged.Output{{Findings: findings}})

	var found refs
	for _, cause := range findings[0].Needs {
		if slices.Contains(failures, cause) && !slices.Contains(found, cause) {
			found = append(found, cause)
		}
	}
	return found
}

func TestMovedPortBelongsToTheUnitOfItsDefault(t *testing.T) {
	ports, client := &checks.Check{ID: checks.ServicesPortsID}, &checks.Check{ID: "any.check"}
	findings := []checks.Finding{
		client.Fail(checks.Inferred("edge1"), "consequence", "failed").CausedBy(address.Port("mbox2", 2003)),
		ports.Skip(checks.Inferred("mbox2"), "mbox2:2003/tcp", "starting").WithAliases(checks.LocalPortRef("mbox2", 7025)),
	}
	Resolve(haScope(), []judged.Output{{Findings: findings}})

	assert.Contains(t, findings[0].Needs, checks.UnitRef("carbonio-appserver", "mbox2"))
}

func TestWhatOwnsOrBlocksAnAddress(t *testing.T) {
	const throughHAProxy = "ldap://localhost:389"
	var (
		slapd1, slapd2 = checks.UnitRef("carbonio-openldap", "svc1"), checks.LDAPReachableRef("svc2")
		mailbox        = checks.UnitRef("carbonio-appserver", "mbox2")
		firewall       = checks.PortRef("mbox2", 7025, "tcp")
		stopped        = func(node string, port int) checks.FindingRef { return fault.Stopped.OnPort(node, port).Ref() }
	)

	tests := map[string]struct {
		address checks.FindingRef
		ldapURL string
		// causes are the failures that explain it, in their order, and unrelated are further failures.
		causes, unrelated refs
	}{
		"a port belongs to its unit, lies behind a firewall, and its mailbox needs LDAP": {
			address:   address.Port("mbox2", 7025),
			causes:    refs{mailbox, checks.LocalPortRef("mbox2", 7025), firewall, checks.PingRef("mbox2"), stopped("mbox2", 389)},
			unrelated: refs{checks.UnitRef("carbonio-appserver", "mbox1"), checks.PortRef("mbox2", 8080, "tcp"), stopped("edge1", 389)},
		},
		"the network does not explain a reply": {
			address:   address.Program("mbox2", 7025),
			causes:    refs{mailbox, fault.LockedOutOfLDAP.On("mbox2").Ref(), fault.Unhealthy.Of("carbonio-appserver", "mbox2").Ref()},
			unrelated: refs{firewall, checks.PingRef("mbox2")},
		},
		"nor a connection to the node itself": {
			address:   address.Port("edge1", 25),
			causes:    refs{checks.UnitRef("carbonio-postfix", "edge1")},
			unrelated: refs{checks.PingRef("edge1"), stopped("edge1", 389)},
		},

		"LDAP is behind HAProxy, which is in front of all masters": {
			address: address.LDAP("edge1"), ldapURL: throughHAProxy,
			causes:    refs{stopped("edge1", 389), fault.NotForwarded.OnPort("edge1", 389).Ref(), slapd1, slapd2},
			unrelated: refs{stopped("mbox1", 389), checks.LDAPReachableRef("replica")},
		},
		"older observations have no URL": {address: address.LDAP("edge1"), causes: refs{stopped("edge1", 389), slapd1, slapd2}},
		"one stopped master explains nothing": {
			address: address.LDAP("edge1"), ldapURL: throughHAProxy,
			unrelated: refs{slapd1, fault.PartlyForwarded.OnPort("edge1", 389).Ref()},
		},
		"unless the URL names no other": {address: address.LDAP("edge1"), ldapURL: "ldap://SVC2:389", causes: refs{slapd2}},
		"a replica is named by its address": {
			address: address.LDAP("edge1"), ldapURL: "ldap://10.0.0.3:389",
			causes:    refs{checks.LDAPReachableRef("replica")},
			unrelated: refs{slapd1, slapd2},
		},
		"a client waits for a silent first server": {
			address: address.LDAP("edge1"), ldapURL: "ldap://svc2:389 ldap://svc1:389",
			causes: refs{checks.PingRef("svc2")},
		},
		"but not for a second one": {
			address: address.LDAP("edge1"), ldapURL: "ldap://svc2:389 ldap://svc1:389",
			unrelated: refs{checks.PingRef("svc1")},
		},

		"a connector uses its own HAProxy": {
			address:   address.PostgreSQL("mbox1"),
			causes:    refs{checks.PostgresLeaderRef(), stopped("mbox1", 5432)},
			unrelated: refs{stopped("mbox2", 5432), checks.PostgresServerRef("svc1")},
		},
		"another node uses any connector": {address: address.PostgreSQL("edge1"), unrelated: refs{stopped("mbox1", 5432)}},
		"and so needs one":                {address: address.PostgreSQL("edge1"), causes: refs{stopped("mbox1", 5432), stopped("mbox2", 5432)}},
	}

	for name, test := range tests {
		scope := haScope()
		scope.Vantages = []checks.Vantage{{Node: "edge1", LDAPURL: test.ldapURL}}
		assert.Equal(t, test.causes, explain(scope, refs{test.address}, slices.Concat(test.unrelated, test.causes)), name)
	}
}

func TestAnAddressKeepsItsPlaceAmongTheCauses(t *testing.T) {
	first, unit, last := checks.ResolversRef("edge1"), checks.UnitRef("carbonio-postfix", "edge1"), fault.Slow.On("edge1").Ref()

	got := explain(haScope(), refs{first, address.Port("edge1", 25), last}, refs{last, unit, first})
	assert.Equal(t, refs{first, unit, last}, got)
}

func TestTheHealthChecksOfOneUnitDoNotExplainEachOther(t *testing.T) {
	unhealthy := fault.Unhealthy.Of("carbonio-appserver", "mbox2")
	critical := (&checks.Check{ID: "any.check"}).Fail(checks.Inferred("edge1"), "mailbox", "is critical")
	findings := []checks.Finding{unhealthy.Mark(critical).CausedBy(address.Program("mbox2", 8080))}

	Resolve(haScope(), []judged.Output{{Findings: findings}})
	assert.NotContains(t, findings[0].Needs, unhealthy.Ref())
}

func TestLDAPExplainsMissingNodesOnlyIfTheDiscoveryCouldNotReadIt(t *testing.T) {
	scope, password := haScope(), refs{fault.LockedOutOfLDAP.On("edge1").Ref()}
	assert.Empty(t, explain(scope, refs{address.Discovery("edge1")}, password))

	scope.Topology.Discovery = &platform.Discovery{Gaps: []platform.DiscoveryGap{{Source: platform.DiscoveredInLDAP}}}
	assert.Equal(t, password, explain(scope, refs{address.Discovery("edge1")}, password))
}
