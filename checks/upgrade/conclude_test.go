package upgrade

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// These stand in for the checks of other modules, whose findings concludeRestartReadiness reads.
var (
	toleranceStub   = &checks.Check{ID: checks.ResilienceToleranceID}
	unitsStub       = &checks.Check{ID: checks.ServicesUnitsID}
	meshPendingStub = &checks.Check{ID: "mesh.pending"}
	replicasStub    = &checks.Check{ID: "postgres.replicas"}
	connectionsStub = &checks.Check{ID: "postgres.connections"}
)

func TestConclude(t *testing.T) {
	basis := checks.Inferred("")

	nodes := []platform.Node{
		checkstest.Node("svc1.example.com", "", platform.ComponentMesh, platform.ComponentDatabase,
			platform.ComponentDirectory),
		checkstest.Node("svc2.example.com", "", platform.ComponentMesh, platform.ComponentDatabase,
			platform.ComponentDirectory),
		checkstest.Node("mbox1.example.com", "", platform.ComponentMailstore),
		checkstest.Node("proxy1.example.com", "", platform.ComponentProxy),
		checkstest.Node("proxy2.example.com", "", platform.ComponentProxy),
		checkstest.Node("mta1.example.com", "", platform.ComponentMTA),
	}

	healthy := []checks.Finding{
		toleranceStub.Pass(basis, "platform", "no cluster that was looked at has stopped"),
		toleranceStub.Pass(basis, "svc1.example.com",
			"if svc1.example.com fails, only services configured without redundancy (Kafka transactions) will stop").
			WithEvidence("by design", "Kafka transactions"),
		meshPendingStub.Pass(basis, "svc1.example.com", "nothing is pending"),
		connectionsStub.Warn(basis, "svc1.example.com", "90 of 100 connections are used"),
	}
	for _, node := range nodes {
		healthy = append(healthy, unitsStub.Pass(basis, node.Name, "all units are running"))
	}

	servers := platform.NodeNames(nodes[:2])
	clusters := xslices.Map([]string{"directory", "mesh", "postgres"}, func(subject string) checks.Cluster {
		return checks.Cluster{Check: &checks.Check{ID: subject + ".tolerance"}, Service: subject, Members: servers, Able: servers, Needs: 1}
	})

	lastProxy := toleranceStub.Warn(basis, "proxy1.example.com", "if proxy1.example.com also fails, webmail will stop working")
	lastProxy.Marks.Add(mark.SparesClusters)

	risk := toleranceStub.Warn(basis, "svc2.example.com", "if svc2.example.com also fails, Consul will stop working")
	risk.Remedy = checks.Fixf("Bring back svc1.example.com.")

	tests := map[string][]checks.Finding{
		"at-rest":               healthy,
		"without-a-spare-proxy": append(slices.Clip(healthy), lastProxy),
		"in-motion": append(healthy[:3:3],
			replicasStub.Warn(basis, "svc2.example.com", "svc2.example.com is 4 s behind and catching up"), risk),
		"broken": append(healthy[:3:3],
			replicasStub.Fail(basis, "svc2.example.com", "svc2.example.com does not replicate"), risk),
		"unseen": {
			toleranceStub.Unknown(basis, "svc1.example.com", "the impact of losing svc1.example.com is unknown"),
			replicasStub.Unknown(basis, "svc1.example.com", "could not be seen"),
		},
		"nothing": nil,
	}

	for name, findings := range tests {
		t.Run(name, func(t *testing.T) {
			scope := checks.Scope{Upgrade: platform.Newest, Topology: platform.Topology{Nodes: nodes}}
			got := concludeRestartReadiness(scope, findings, clusters)
			checkstest.RequireValidFindings(t, Module, got, nil)
			checkstest.Golden(t, "testdata/"+name+".golden", checkstest.RenderInFull(got))
		})
	}
}

// A single server has no redundancy to judge, so nothing is unknown if the checks of resilience have no result.
func TestConcludeOnSingleServer(t *testing.T) {
	node := checkstest.Node("mail.example.com", "", platform.ComponentMailstore, platform.ComponentDirectory)
	scope := checks.Scope{Upgrade: platform.Newest, Topology: platform.Topology{Nodes: []platform.Node{node}}}
	basis := checks.Inferred("")

	for _, findings := range [][]checks.Finding{
		nil,
		{toleranceStub.Skip(basis, node.Name, "a single server has no redundancy")},
		{toleranceStub.Unknown(basis, node.Name, "it is unknown which nodes run LDAP")},
	} {
		got := concludeRestartReadiness(scope, findings, nil)
		checkstest.Golden(t, "testdata/single-server.golden", checkstest.RenderInFull(got))
	}
}

func TestPendingWorkLendsItsHeadline(t *testing.T) {
	check := &checks.Check{ID: "mesh.pending", Headline: checks.Headline{Problem: "setup scripts have not run", Repair: "they have run"}}
	pending := check.Warn(checks.Inferred(""), "svc1", "1 setup script is pending")

	findings := judgeClustersSettled([]checks.Finding{pending})

	assert.Equal(t, check.Headline, findings[0].Marks.Headline())
}
