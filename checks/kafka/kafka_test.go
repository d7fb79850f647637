package kafka

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type brokerTarget = checks.Target[brokerParams]

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

// threeBrokerScope returns the scope of a platform with three brokers, as seen from the first.
func threeBrokerScope() checks.Scope {
	var nodes []platform.Node
	group := platform.InventoryGroup{Name: string(platform.ComponentKafka)}

	for i := range 3 {
		name := fmt.Sprintf("svc%d.example.com", i+1)
		nodes = append(nodes, checkstest.Node(name, fmt.Sprintf("10.0.0.%d", 11+i), platform.ComponentKafka))
		group.Hosts = append(group.Hosts, platform.InventoryHost{
			Name: name,
			Vars: []platform.InventoryVar{{Key: "broker_id", Value: fmt.Sprint(i)}},
		})
	}

	s := checkstest.Scope(nodes...)
	s.Topology.Inventory = &platform.Inventory{Groups: []platform.InventoryGroup{group}}
	return s
}

func TestTargets(t *testing.T) {
	scope := threeBrokerScope()
	scope.Topology.Nodes[2].Address = netip.Addr{}
	scope.Topology.Nodes = append(scope.Topology.Nodes,
		checkstest.Node("mbox1.example.com", "10.0.0.20", platform.ComponentMailstore))

	got, err := brokerTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Len(t, got, 3)
	require.Equal(t, brokerTarget{
		Name:    "svc1.example.com",
		Node:    "svc1.example.com",
		Address: "10.0.0.11:9092",
		Ask:     brokerParams{ID: "0"},
	}, got[0])

	require.Empty(t, got[2].Address)

	scope.Topology.Inventory = nil
	got, err = brokerTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Empty(t, got[0].Ask.ID)
}

// KRaft needs a majority, each partition needs one in-sync replica, and transactions need two. Brokers that could
// not be checked count neither as working nor as failed.
func TestClusters(t *testing.T) {
	nodes := []string{"svc1.example.com", "svc2.example.com", "svc3.example.com"}
	pairs := [][]string{{nodes[0], nodes[1]}, {nodes[1], nodes[2]}, {nodes[0], nodes[2]}}
	left := [][]string{nodes[:2], {nodes[1]}, {nodes[0]}}

	kafka := func(needs int, able, unknown []string, together [][]string, rests ...string) checks.Cluster {
		return checks.Cluster{
			Service:  "Kafka",
			Able:     able,
			Unseen:   unknown,
			Needs:    needs,
			Together: together,
			Least:    1,
			Rests:    rests,
		}
	}

	log := func(able, unknown []string, together [][]string, least int) checks.Cluster {
		return checks.Cluster{
			Service:  "Kafka transactions",
			Able:     able,
			Unseen:   unknown,
			Needs:    1,
			Together: together,
			Least:    least,
			Rests:    []string{"Kafka"},
		}
	}

	leaders := map[string]string{"broker_down": nodes[1], "no_topics": nodes[1]}
	for _, name := range []string{"healthy", "zookeeper_25.6", "min_isr", "stranger"} {
		leaders[name] = nodes[0]
	}

	tests := map[string][]checks.Cluster{
		"healthy":        {kafka(2, nodes, nil, pairs), log(nodes, nil, pairs, 2)},
		"broker_down":    {kafka(2, nodes[:2], nil, left), log(nodes[:2], nil, left, 2)},
		"zookeeper_25.6": {kafka(1, nodes, nil, pairs, "ZooKeeper"), log(nodes, nil, pairs, 2)},
		"no_topics":      {kafka(2, nodes, nil, nil)},
		"no_address":     {kafka(2, nil, nodes, nil), log(nil, nodes, nil, 1)},
		"all_down":       {kafka(2, nil, nil, nil), log(nil, nil, nil, 1)},
		"quorum_unseen":  {kafka(2, nil, nodes, pairs), log(nil, nodes, pairs, 2)},
		"hidden_topics":  {kafka(2, nil, nodes, nil), log(nil, nodes, nil, 1)},
		"stranger": {
			kafka(2, append(nodes[:2:2], "old.example.com"), nodes[2:], pairs),
			log(append(nodes[:2:2], "old.example.com"), nodes[2:], pairs, 2),
		},
		"min_isr": {
			kafka(2, nodes, nil, nil),
			{
				Service:  "Kafka topics with min.insync.replicas=2",
				Able:     nodes,
				Needs:    1,
				Together: pairs,
				Least:    2,
				Rests:    []string{"Kafka"},
			},
		},
	}

	for name, want := range tests {
		t.Run(name, func(t *testing.T) {
			c := checkstest.ReadCase(t, Module, name)
			_, got := judgeKafka(c.Scope, checks.NewObservations(c.Seen))
			require.Len(t, got, len(want))

			for i, w := range want {
				require.ElementsMatch(t, w.Together, got[i].Together)
				require.ElementsMatch(t, w.Able, got[i].Able)
				require.ElementsMatch(t, w.Unseen, got[i].Unseen)

				w.Together = got[i].Together
				w.Able = got[i].Able
				w.Unseen = got[i].Unseen
				w.Check = failureToleranceCheck
				w.Vantage = "svc1.example.com"
				w.Members = nodes
				w.Leader = leaders[name]

				if name == "stranger" { // The extra broker is a member, but not a voter.
					w.Members = append(nodes[:3:3], "old.example.com")
					w.Voters = map[string][]string{"Kafka": nodes}[w.Service]
				}

				w.Requires = failoverNeeds().Of(w.Members)
				got[i].Statuses = nil // The recorded cases compare them.
				require.Equal(t, w, got[i])
			}
		})
	}
}

// A cluster holds the in-sync replicas as the brokers reported them. A broker that is unreachable from here may
// still be the replica that keeps a partition alive.
func TestInSyncAsReported(t *testing.T) {
	c := checkstest.ReadCase(t, Module, "quorum_unseen")
	_, clusters := judgeKafka(c.Scope, checks.NewObservations(c.Seen))
	c.Seen[2].Data = json.RawMessage(`{"contact": {"state": "silent"}}`)
	_, got := judgeKafka(c.Scope, checks.NewObservations(c.Seen))
	require.Equal(t, clusters[0].Together, got[0].Together)
	require.Contains(t, got[0].Unseen, "svc3.example.com")
}

// The failure tolerance is unknown if no broker reports how many replicas must be in sync.
func TestMinISRUnseen(t *testing.T) {
	testCase := checkstest.ReadCase(t, Module, "healthy")
	var clusters []checks.Cluster
	for i, o := range testCase.Seen { // The check passes as long as one broker reports min_isr.
		testCase.Seen[i].Data = bytes.ReplaceAll(o.Data, []byte(`"min_isr"`), []byte(`"not_reported"`))
		var findings []checks.Finding
		findings, clusters = judgeKafka(testCase.Scope, checks.NewObservations(testCase.Seen))
		index := slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == failureToleranceCheck })
		want := checks.Pass

		if i == len(testCase.Seen)-1 {
			want = checks.Unknown
		}

		require.Equal(t, want, findings[index].Status)
	}

	for _, got := range clusters {
		require.Empty(t, got.Able)
	}
}

// Kafka 4.0 acknowledges writes to a topic that has fewer replicas than min.insync.replicas, but 3.1 does not.
func TestMinISRAboveTheNumberOfReplicas(t *testing.T) {
	for name, want := range map[string]checks.Status{"healthy": checks.Pass, "zookeeper_25.6": checks.Fail} {
		testCase := checkstest.ReadCase(t, Module, name)
		for i, o := range testCase.Seen {
			testCase.Seen[i].Data = regexp.MustCompile(`"min_isr": *\d`).ReplaceAll(o.Data, []byte(`"min_isr":3`))
		}

		findings, _ := judgeKafka(testCase.Scope, checks.NewObservations(testCase.Seen))
		index := slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == partitionsCheck })
		require.Equal(t, want, findings[index].Status, name)
	}
}

// Without an inventory the size of the cluster is unknown, so the judge returns no cluster.
func TestNoClusterWithoutInventory(t *testing.T) {
	c := checkstest.ReadCase(t, Module, "no_inventory")
	_, clusters := judgeKafka(c.Scope, checks.NewObservations(c.Seen))
	require.Empty(t, clusters)
}

// A firewall that rejects looks like a port on which nothing listens.
func TestBrokersThatRefuseOneNodeAreNotRestarted(t *testing.T) {
	c := checkstest.ReadCase(t, Module, "stopped_only_from_here")
	findings, _ := judgeKafka(c.Scope, checks.NewObservations(c.Seen))
	require.NotContains(t, checkstest.RenderFindings(findings), "systemctl restart")
	require.Contains(t, checkstest.RenderFindings(findings), "systemctl start")
}

func TestConnectivityRemedyOmitsUnsafeNodeNames(t *testing.T) {
	var state clusterState
	for _, node := range []string{"svc1.example.com", "svc2.example.com", "svc3; reboot"} {
		state.Members = append(state.Members, newBrokerState(brokerResult{Target: brokerTarget{Node: node}}))
	}

	remedy := state.controllerConnectivityRemedy(state.Members[:1]).String()
	require.Contains(t, remedy, "nc -zv -w 5 svc2.example.com 9093")
	require.NotContains(t, remedy, "reboot")
}
