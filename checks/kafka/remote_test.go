package kafka

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// asRemoteRun returns what the first node of a case has seen, as if all brokers had been typed with --servers.
func asRemoteRun(recorded checkstest.Case) runner.Node {
	topology := platform.Topology{Discovery: &platform.Discovery{
		KnownComponents: []platform.Component{platform.ComponentKafka},
		BrokerIDs:       recorded.Scope.Topology.BrokerIDs(),
	}}
	for _, node := range recorded.Scope.Topology.NodesWith(platform.ComponentKafka) {
		node.ListedIn = []platform.DiscoverySource{platform.DiscoveredOnCommandLine}
		topology.Nodes = append(topology.Nodes, node)
	}

	vantage := checks.Vantage{Node: remote.VantageName, Phase: checks.Health, Release: platform.Newest, IsRemote: true}
	run := runner.Node{Scope: checks.Scope{Topology: topology, Release: platform.Newest, Vantages: []checks.Vantage{vantage}}}
	for _, observation := range recorded.Seen {
		if observation.Kind == brokerProbe.Kind && observation.Vantage == recorded.Seen[0].Vantage {
			observation.Vantage = remote.VantageName
			run.Observations = append(run.Observations, observation)
		}
	}
	return run
}

func judgeRun(t *testing.T, run runner.Node, name string) runner.Judgement {
	t.Helper()
	suite, err := checks.Assemble(Module)
	require.NoError(t, err)
	asked, err := runner.Select(suite, []string{name})
	require.NoError(t, err)

	return runner.Judge(suite, runner.MergedRun{Asked: asked, Scope: run.Scope, Observations: run.Observations})
}

func TestEntriesOfRemoteRuns(t *testing.T) {
	var entries strings.Builder
	for _, recorded := range checkstest.ReadCases(t, Module, "testdata") {
		judgement := judgeRun(t, asRemoteRun(recorded), "kafka")

		fmt.Fprintf(&entries, "%s: %s\n", recorded.Name, judgement.Verdict)
		for _, incident := range judgement.Incidents.Open {
			head := judgement.Findings[incident.Head.Finding]
			fmt.Fprintf(&entries, "  %s %s: %s\n", head.Status, head.Check.ID, head.Message)
		}
	}
	checkstest.Golden(t, "testdata/remote_entries.txt", entries.String())
}

func TestOneReachableBrokerIsEnough(t *testing.T) {
	for _, contact := range []string{"silent", "refused", "hung-up"} {
		for reachable := range 3 {
			run := asRemoteRun(checkstest.ReadCase(t, Module, "healthy"))
			run.Observations[reachable].At = run.Observations[reachable].At.Add(2 * time.Second) // This is the second look.
			for i := range run.Observations {
				if i != reachable {
					run.Scope.Topology.Nodes[i].ListedIn = []platform.DiscoverySource{platform.DiscoveredInKafka}
					run.Observations[i].Data = json.RawMessage(`{"contact": {"state": "` + contact + `"}}`)
				}
			}

			judgement := judgeRun(t, run, "kafka")
			notes := slices.Concat(xslices.Map(judgement.Findings, func(finding checks.Finding) []string { return finding.Notes })...)
			assert.Empty(t, judgement.Incidents.Open, contact)
			assert.Len(t, xslices.SortedUnique(notes), 2, contact)
			assert.Len(t, judgement.Clusters[0].Able, 3, contact)
		}
	}
}

func TestEveryCheckIsUndeterminedWithoutAnAnswer(t *testing.T) {
	for _, check := range allChecks {
		judgement := judgeRun(t, asRemoteRun(checkstest.ReadCase(t, Module, "all_down")), check.ID)

		assert.Equal(t, runner.VerdictUndetermined, judgement.Verdict, check.ID)
		assert.Len(t, judgement.Incidents.Open, 1, check.ID)
	}
}

func TestLoadBalancerIsNoSecondBroker(t *testing.T) {
	run := asRemoteRun(checkstest.ReadCase(t, Module, "healthy"))
	nodes := run.Scope.Topology.Nodes

	balancer := nodes[0]
	balancer.Name = "kafka.example.com"
	for i := range nodes {
		nodes[i].ListedIn = []platform.DiscoverySource{platform.DiscoveredInKafka}
	}
	run.Scope.Topology.Nodes = append(run.Scope.Topology.Nodes, balancer)

	forwarded := run.Observations[1]
	forwarded.Target = checks.Target[json.RawMessage]{Name: balancer.Name, Node: balancer.Name, Address: "10.0.0.5:9092"}
	run.Observations = slices.Insert(run.Observations, 0, forwarded)

	judgement := judgeRun(t, run, "kafka")
	assert.Empty(t, judgement.Incidents.Open)
	assert.Equal(t, platform.NodeNames(nodes), judgement.Clusters[0].Members)
}

func TestServerThatAnsweredIsNotDown(t *testing.T) {
	for data, want := range map[string]string{
		`{"contact": {"state": "open"}, "is_controller": true}`:            "as a controller, not as a broker",
		`{"contact": {"state": "open"}, "is_too_large": true}`:             "more partitions than carbonio-check can read (about 14,000",
		`{"contact": {"state": "hung-up"}, "requires": ["TLS"]}`:           "requires TLS",
		`{"contact": {"state": "hung-up"}, "requires": ["SASL", "PLAIN"]}`: "requires a SASL login",
	} {
		for answering := range 3 {
			run := asRemoteRun(checkstest.ReadCase(t, Module, "all_down"))
			run.Observations[answering].Data = json.RawMessage(data)

			judgement := judgeRun(t, run, "kafka")
			require.Len(t, judgement.Incidents.Open, 1, data)
			assert.Equal(t, runner.VerdictUndetermined, judgement.Verdict, data)

			entry := checkstest.RenderFindings([]checks.Finding{judgement.Findings[judgement.Incidents.Open[0].Head.Finding]})
			assert.Contains(t, entry, want)
			assert.NotContains(t, entry, "down")
		}
	}
}
