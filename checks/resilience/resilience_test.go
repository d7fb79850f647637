package resilience

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/impact"
	"carbonio-check/internal/judge/impact/impacttest"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

// These nodes run the clusters in the Carbonio manual's HA platform.
const svc1, svc2, svc3 = "svc1.example.com", "svc2.example.com", "svc3.example.com"

// These checks stand in for the tolerance checks of the other modules.
var (
	kafkaTolerance = &checks.Check{
		ID:         "kafka.tolerance",
		Clusters:   true,
		Components: []platform.Component{platform.ComponentKafka},
	}
	postgresTolerance  = &checks.Check{ID: "postgres.tolerance", Clusters: true}
	directoryTolerance = &checks.Check{ID: "directory.tolerance", Clusters: true}
	meshTolerance      = &checks.Check{ID: "mesh.tolerance", Clusters: true}
)

const mbox1 = "mbox1.example.com"

// referenceClusters returns the clusters of the Carbonio manual's HA platform while the given nodes are down. It has
// three Kafka brokers with two replicas of each partition and min.isr 2 for transactions, two database nodes that
// elect their leader through Consul, two LDAP masters and three Consul servers.
func referenceClusters(down ...string) []checks.Cluster {
	up := func(members ...string) []string { return cluster.Difference(members, down) }
	three := []string{svc1, svc2, svc3}
	two := []string{svc1, svc2}
	inSync := [][]string{up(svc1, svc2), up(svc2, svc3), up(svc1, svc3)}

	return []checks.Cluster{
		{
			Check:    kafkaTolerance,
			Vantage:  mbox1,
			Service:  "Kafka",
			Members:  three,
			Able:     up(three...),
			Needs:    2,
			Together: inSync,
			Least:    1,
		},
		{
			Check:    kafkaTolerance,
			Vantage:  mbox1,
			Service:  "Kafka transactions",
			Members:  three,
			Able:     up(three...),
			Needs:    1,
			Together: inSync,
			Least:    2,
			Rests:    []string{"Kafka"},
		},
		{Check: postgresTolerance, Vantage: mbox1, Service: "PostgreSQL", Members: two, Able: up(two...), Needs: 1},
		{
			Check:   postgresTolerance,
			Vantage: mbox1,
			Service: "PostgreSQL failover",
			Members: two,
			Able:    up(two...),
			Needs:   1,
			Rests:   []string{"mesh"},
		},
		{Check: directoryTolerance, Vantage: mbox1, Service: "directory", Members: two, Able: up(two...), Needs: 1},
		{Check: meshTolerance, Vantage: mbox1, Service: "mesh", Members: three, Able: up(three...), Needs: 2},
	}
}

// findingsWithStatus returns one finding of another module's check, with the given status.
func findingsWithStatus(checked *checks.Check, s checks.Status) []checks.Finding {
	return []checks.Finding{{Check: checked, Target: moduleName(checked), Vantage: mbox1, Status: s}}
}

func TestImpactOfLosingANode(t *testing.T) {
	tests := []struct {
		down     []string
		lostNode string
		want     string
	}{
		{nil, svc1, "Kafka transactions"},
		{nil, svc2, "Kafka transactions"},
		{nil, svc3, "Kafka transactions"},
		{nil, "mbox1.example.com", ""},
		{[]string{svc1}, svc2, "Kafka, PostgreSQL, PostgreSQL failover, LDAP, Consul"},
		{[]string{svc1}, svc3, "Kafka, Consul, and therefore PostgreSQL failover"},
		{[]string{svc3}, svc1, "Kafka, Consul, and therefore PostgreSQL failover"},
		{[]string{svc2, svc3}, svc1, "PostgreSQL, LDAP"}, // The other services had already stopped.
	}

	for _, test := range tests {
		model := modelOf(referenceClusters(test.down...))
		assert.Equal(t, test.want, model.Without(test.lostNode).Stops().Excluding(model.Without().Stops()).String(),
			"%v down, %s lost", test.down, test.lostNode)
	}
}

func mergeClusters(clusters []checks.Cluster) serviceSet { return cluster.Merge(clusters) }

func modelOf(clusters []checks.Cluster) impact.Model {
	return impact.For(checks.Scope{}, nil, clusters)
}

// An outage spreads along dependencies in any order. Cycles and unknown services do not make it loop.
func TestDependenciesStopTransitively(t *testing.T) {
	p := modelOf([]checks.Cluster{
		{Check: meshTolerance, Service: "c", Members: []string{"n3"}, Able: []string{"n3"}, Needs: 1, Rests: []string{"b"}},
		{Check: meshTolerance, Service: "b", Members: []string{"n2"}, Able: []string{"n2"}, Needs: 1, Rests: []string{"a", "c"}},
		{Check: meshTolerance, Service: "a", Members: []string{"n1"}, Able: []string{"n1"}, Needs: 1, Rests: []string{"nobody"}},
	})

	assert.Equal(t, "a, and therefore b, c", p.Without("n1").Clusters.String())
	assert.Equal(t, "c, and therefore b", p.Without("n3").Clusters.String())
	assert.True(t, p.Without().Clusters.IsEmpty())
}

func TestMargins(t *testing.T) {
	assert.Equal(t, []string{
		"Kafka: can lose 1 more node",
		"Kafka transactions: no redundancy (depends on Kafka)",
		"PostgreSQL: can lose 1 more node",
		"PostgreSQL failover: can lose 1 more node (depends on mesh)",
		"directory: can lose 1 more node",
		"mesh: can lose 1 more node",
	}, strings.Split(mergeClusters(referenceClusters()).describeTolerances(nil).String(), "\n"))

	assert.Contains(t, mergeClusters(referenceClusters(svc3)).describeTolerances(nil).String(),
		"PostgreSQL failover: no redundancy (depends on mesh)")
	assert.Contains(t, mergeClusters(referenceClusters(svc2, svc3)).describeTolerances(nil).String(),
		"PostgreSQL failover: stopped (depends on mesh)")
}

// clustersWithUnobserved returns the reference clusters, with all members of one service in an unknown state.
func clustersWithUnobserved(service string) []checks.Cluster {
	clusters := referenceClusters()
	for i, c := range clusters {
		if c.Service == service {
			clusters[i].Able = nil
			clusters[i].Unseen = c.Members
		}
	}

	return clusters
}

// toleranceFindings returns the module's findings without those of resilience.order.
func toleranceFindings(scope checks.Scope, findings []checks.Finding, clusters []checks.Cluster) []checks.Finding {
	return slices.DeleteFunc(concludeResilience(scope, findings, clusters), func(f checks.Finding) bool {
		return f.Check == restartOrderCheck
	})
}

// Nodes share a restart round if each component keeps one node. No order is given while a node is down.
func TestOrder(t *testing.T) {
	scope := checks.Scope{Topology: platform.Topology{
		Inventory: &platform.Inventory{},
		Nodes: []platform.Node{
			checkstest.Node(svc1, "", platform.ComponentKafka, platform.ComponentMesh),
			checkstest.Node(svc2, "", platform.ComponentKafka, platform.ComponentMesh),
			checkstest.Node(svc3, "", platform.ComponentKafka, platform.ComponentMesh),
			checkstest.Node(mbox1, "", platform.ComponentMailstore),
			checkstest.Node("mbox2.example.com", "", platform.ComponentMailstore),
			checkstest.Node("mta1.example.com", "", platform.ComponentMTA),
			checkstest.Node("mta2.example.com", "", platform.ComponentMTA),
			checkstest.Node("docs1.example.com", "", platform.ComponentDocs),
		},
	}}

	running := xslices.Map(scope.Topology.Nodes, func(node platform.Node) checks.Finding {
		return impacttest.Finding(checks.Pass, fault.Ref(checks.ServicesUnitsID, node.Name), node.Name)
	})
	orderFinding := func(clusters []checks.Cluster) checks.Finding {
		findings := concludeResilience(scope, running, clusters)
		return findings[len(findings)-1]
	}

	require.Equal(t, strings.Join([]string{
		"1. svc1.example.com, mbox1.example.com, mta1.example.com, docs1.example.com: stops Kafka transactions for everyone; " +
			"stops access to the mailboxes on mbox1.example.com for their users; stops Docs, which no other node has; " +
			"assumes that a balancer takes the users off mta1.example.com",
		"2. svc2.example.com, mbox2.example.com, mta2.example.com: stops Kafka transactions for everyone; " +
			"stops access to the mailboxes on mbox2.example.com for their users; assumes that a balancer takes the users off mta2.example.com",
		"3. svc3.example.com: stops Kafka transactions for everyone",
	}, "\n"), orderFinding(referenceClusters()).Evidence["seen"].String())

	require.Equal(t, checks.Skip, orderFinding(referenceClusters(svc3)).Status)
	require.Contains(t, orderFinding(referenceClusters(svc3)).Message.String(),
		"are repaired: svc3.example.com (Kafka")
	require.Equal(t, checks.Skip, orderFinding(clustersWithUnobserved("mesh")).Status,
		"resilience.tolerance says what was not seen")

	// A discovery does not know every node with Docs, so no two nodes restart together.
	scope.Topology.Inventory = nil
	scope.Topology.Discovery = &platform.Discovery{KnownComponents: []platform.Component{platform.ComponentMailstore}}
	discovered := orderFinding(referenceClusters())
	require.Equal(t, checks.Pass, discovered.Status)
	require.Contains(t, discovered.Message.String(), "8 rounds")
	require.NotContains(t, discovered.Evidence["seen"].String(), "Docs")
	require.Contains(t, discovered.Evidence["not considered"].String(), "Docs")
}

// Nothing passes unless all nodes are known, because a whole cluster may be missing. Problems are still reported.
func TestUnknownMembership(t *testing.T) {
	statuses := func(discovery *platform.Discovery, clusters []checks.Cluster) []checks.Status {
		topology := platform.Topology{Nodes: []platform.Node{{Name: svc1}, {Name: svc2}}, Discovery: discovery}
		findings := toleranceFindings(checks.Scope{Topology: topology}, nil, clusters)
		return xslices.SortedUnique(xslices.Map(findings, func(f checks.Finding) checks.Status { return f.Status }))
	}
	partial := &platform.Discovery{Gaps: []platform.DiscoveryGap{{Source: platform.DiscoveredInLDAP}}}

	require.Equal(t, []checks.Status{checks.Pass}, statuses(&platform.Discovery{}, referenceClusters()))
	require.Equal(t, []checks.Status{checks.Unknown}, statuses(nil, referenceClusters()))
	require.Equal(t, []checks.Status{checks.Unknown}, statuses(partial, referenceClusters()))
	require.Equal(t, []checks.Status{checks.Unknown}, statuses(partial, nil))
	require.Contains(t, statuses(partial, referenceClusters(svc2, svc3)), checks.Fail)
}

func TestNotNeededOnASingleServer(t *testing.T) {
	for _, check := range Module.Checks {
		require.ElementsMatch(t, []checks.Scenario{checks.MultiServer, checks.HA}, check.Scenarios, check.ID)
	}
}

// The findings for each state of the platform match a golden file, whatever the order of the clusters.
func TestConclude(t *testing.T) {
	seenTwice := referenceClusters(svc3)
	for _, c := range referenceClusters() { // svc2 can still reach svc3.
		c.Vantage = svc2
		seenTwice = append(seenTwice, c)
	}

	half := clustersWithUnobserved("PostgreSQL")
	half[2].Able = []string{svc1}
	half[2].Unseen = []string{svc2}

	single := []checks.Cluster{
		{Check: meshTolerance, Vantage: svc1, Service: "mesh", Members: []string{svc1}, Able: []string{svc1}, Needs: 1},
	}

	lagging := referenceClusters()
	for i := range lagging[:2] {
		lagging[i].Together = [][]string{{svc2}, {svc2, svc3}, {svc1, svc3}}
	}

	unheard := []checks.Finding{
		{Check: kafkaTolerance, Target: "kafka", Vantage: svc1, Status: checks.Unknown, Defect: true},
	}

	tests := map[string]struct {
		clusters []checks.Cluster
		findings []checks.Finding
	}{
		"healthy":  {referenceClusters(), nil},
		"one-down": {referenceClusters(svc1), findingsWithStatus(kafkaTolerance, checks.Fail)},
		"two-down": {
			referenceClusters(svc2, svc3),
			slices.Concat(findingsWithStatus(kafkaTolerance, checks.Fail),
				findingsWithStatus(meshTolerance, checks.Fail)),
		},
		"seen-by-another": {seenTwice, nil},
		"mesh-unseen":     {clustersWithUnobserved("mesh"), findingsWithStatus(meshTolerance, checks.Unknown)},
		"mesh-unseen-elsewhere-down": {
			append(clustersWithUnobserved("mesh"), referenceClusters(svc3)[:5]...),
			findingsWithStatus(meshTolerance, checks.Unknown),
		},
		"postgres-in-part":    {half, findingsWithStatus(postgresTolerance, checks.Unknown)},
		"single-server":       {single, nil},
		"one-replica-in-sync": {lagging, findingsWithStatus(kafkaTolerance, checks.Fail)},
		"stopped-on-its-own":  {stoppedServiceClusters(), findingsWithStatus(kafkaTolerance, checks.Warn)},
		"judge-broken":        {referenceClusters()[2:], unheard},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			scope := checks.Scope{Topology: platform.Topology{Inventory: &platform.Inventory{}, Nodes: []platform.Node{
				checkstest.Node(svc1, "", platform.ComponentKafka),
				checkstest.Node(svc2, "", platform.ComponentKafka),
				checkstest.Node(svc3, "", platform.ComponentKafka),
			}}}

			got := toleranceFindings(scope, test.findings, test.clusters)
			checkstest.RequireValidFindings(t, Module, got, nil)
			checkstest.Golden(t, "testdata/"+name+".golden", checkstest.RenderInFull(got))

			backwards := slices.Clone(test.clusters)
			slices.Reverse(backwards)

			for i, f := range toleranceFindings(scope, test.findings, backwards) {
				assert.Equal(t, got[i].Status, f.Status)
				assert.Equal(t, got[i].Message.String(), f.Message.String())
			}
		})
	}
}

// A node that runs an unobserved service is unknown, unless its loss is certain to stop another service.
func TestUnobservedServiceMakesItsNodesUnknown(t *testing.T) {
	for _, service := range []string{"Kafka", "PostgreSQL", "directory", "mesh"} {
		for _, f := range toleranceFindings(checks.Scope{}, nil, clustersWithUnobserved(service)) {
			if f.Target != mbox1 && f.Target != svc3 || service == "Kafka" || service == "mesh" {
				assert.Equal(t, checks.Unknown, f.Status, "%s unseen: %s %s", service, f.Target, f.Message)
			}
		}
	}
}

// stoppedServiceClusters returns one cluster that has too few working members.
func stoppedServiceClusters() []checks.Cluster {
	return []checks.Cluster{
		{
			Check:   kafkaTolerance,
			Vantage: mbox1,
			Service: "Kafka transactions",
			Members: []string{svc1, svc2},
			Able:    []string{svc1},
			Needs:   2,
		},
	}
}

// A stopped service is a failure, unless its own module only warns about it.
func TestStoppedStatus(t *testing.T) {
	tests := map[checks.Status]checks.Status{
		checks.Pass: checks.Fail,
		checks.Warn: checks.Warn,
		checks.Fail: checks.Fail,
	}

	for checkStatus, want := range tests {
		got := toleranceFindings(checks.Scope{}, findingsWithStatus(kafkaTolerance, checkStatus),
			stoppedServiceClusters())
		assert.Equal(t, want, got[0].Status, "when it says %s itself", checkStatus)
	}
}

// A cluster without members, or one that its module could not observe, is not reported as stopped.
func TestAClusterWithoutMembersHasNotStopped(t *testing.T) {
	require.Empty(t,
		toleranceFindings(checks.Scope{}, nil, []checks.Cluster{{Check: meshTolerance, Service: "mesh", Needs: 1}}))

	scope := checks.Scope{
		Topology: platform.Topology{Nodes: []platform.Node{checkstest.Node(mbox1, "", platform.ComponentMailstore)}},
	}

	for _, f := range toleranceFindings(scope, findingsWithStatus(meshTolerance, checks.Unknown), nil) {
		require.Equal(t, checks.Unknown, f.Status, f.Message)
	}
}

// If a module fails and returns no cluster, the failure tolerance of its nodes is unknown.
func TestFailedWithoutACluster(t *testing.T) {
	scope := checks.Scope{
		Topology: platform.Topology{Nodes: []platform.Node{checkstest.Node(svc1, "", platform.ComponentKafka)}},
	}

	for _, f := range toleranceFindings(scope, findingsWithStatus(kafkaTolerance, checks.Fail),
		referenceClusters()[4:5]) {
		if f.Target != svc2 {
			require.Equal(t, checks.Unknown, f.Status, f.Message)
		}
	}
}

// A pass must not promise that unobserved services survive. An MTA, for example, cannot probe every cluster.
func TestPassNamesOnlyObservedServices(t *testing.T) {
	for _, f := range toleranceFindings(checks.Scope{}, nil, referenceClusters()[5:]) {
		if f.Target != platformTarget {
			require.Equal(t, "Consul", f.Evidence["looked at"].String())
			require.NotContains(t, f.Message.String(), "no cluster")
		}
	}
}

func TestNoFindingsWithoutClusters(t *testing.T) {
	require.Empty(t, toleranceFindings(checks.Scope{}, nil, nil))
	require.Empty(t,
		toleranceFindings(checks.Scope{},
			[]checks.Finding{{Check: &checks.Check{ID: "hosts.self"}, Status: checks.Fail}}, nil))
}

// The simulation ends for any clusters, and losing one more node never stops fewer services.
func FuzzLose(f *testing.F) {
	f.Add("abc", "ab", 2, "b", "")
	f.Add("ab", "", -1, "", "s0")

	f.Fuzz(func(t *testing.T, members, alive string, needs int, together, dependencies string) {
		clusters := []checks.Cluster{
			{
				Check:   meshTolerance,
				Service: "s0",
				Members: strings.Split(members, ""),
				Able:    strings.Split(alive, ""),
				Needs:   needs,
				Rests:   []string{"s1"},
			},
			{
				Check:    meshTolerance,
				Service:  "s1",
				Members:  strings.Split(members, ""),
				Together: [][]string{strings.Split(together, "")},
				Least:    needs,
				Rests:    strings.Split(dependencies, ","),
			},
		}
		model, services := modelOf(clusters), mergeClusters(clusters)

		baseline := model.Without().Stops()
		for _, n := range services.possiblyWorkingNodes() {
			afterLoss := model.Without(n).Stops()
			require.True(t, baseline.Excluding(afterLoss).IsEmpty(), "losing %q starts something", n)
		}

		require.Len(t, services.describeTolerances(nil), 2)
	})
}

func TestClusterOfThousandsIsRefused(t *testing.T) {
	clusters := clustersWithUnobserved("mesh")
	for i := range impact.MaxClusterMembers {
		clusters[0].Members = append(slices.Clip(clusters[0].Members), fmt.Sprint("node", i))
	}

	findings := toleranceFindings(checks.Scope{}, nil, clusters)
	require.Len(t, findings, 1)
	require.Equal(t, checks.Unknown, findings[0].Status)
}
