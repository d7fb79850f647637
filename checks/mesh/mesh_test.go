package mesh

import (
	"cmp"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

// The judge returns one cluster for each vantage, from which other modules compute the failure tolerance.
func TestClusters(t *testing.T) {
	servers := []string{"svc1.example.com", "svc2.example.com", "svc3.example.com"}
	singleServer := []string{"mail.example.com"}

	meshCluster := func(able, unknown []string, needs int) checks.Cluster {
		return checks.Cluster{
			Check:   failureToleranceCheck,
			Service: "mesh",
			Members: servers,
			Able:    able,
			Unseen:  unknown,
			Needs:   needs,
		}
	}

	tests := map[string][]checks.Cluster{
		"healthy":     {meshCluster(servers, nil, 2), meshCluster(servers, nil, 2)},
		"server-dead": {meshCluster(servers[:2], nil, 2)},
		"no-leader":   {meshCluster(nil, nil, 2)}, // Two servers are alive, but useless without a leader.
		"one-vote":    {meshCluster(servers[:1], nil, 1)},
		"single-server": {
			{Check: failureToleranceCheck, Service: "mesh", Members: singleServer, Able: singleServer, Needs: 1},
		},
		"agent-refuses": {meshCluster(nil, servers, 2)},
		"agent-silent":  {meshCluster(nil, servers, 2)},
		// The last agent hides its members.
		"tokens": {meshCluster(servers, nil, 2), meshCluster(servers, nil, 2), meshCluster(nil, servers, 2)},
		"no-inventory": {{
			Check:   failureToleranceCheck,
			Service: "mesh",
			Needs:   3, // The mesh has four peers.
			Members: []string{"server-svc1-example-com", "server-svc2-example-com", "server-svc3-example-com"},
			Able:    []string{"server-svc1-example-com", "server-svc2-example-com", "server-svc3-example-com"},
		}},
	}

	for file, want := range tests {
		testCase := checkstest.ReadCase(t, Module, file)
		_, got := judge(testCase.Scope, checks.NewObservations(testCase.Seen))

		for i := range got {
			assert.Contains(t, testCase.Scope.Vantages, testCase.Scope.Vantage(got[i].Vantage), file)

			for _, list := range []*[]string{&got[i].Members, &got[i].Able, &got[i].Unseen} {
				if len(*list) == 0 {
					*list = nil
				}
			}

			if leader := got[i].Leader; file == "healthy" || leader != "" {
				otherLeaders := map[string]string{"single-server": singleServer[0], "no-inventory": "server-svc2-example-com"}
				assert.Equal(t, cmp.Or(otherLeaders[file], servers[1]), leader, file)
			}

			got[i].Vantage = ""
			got[i].Requires = nil
			got[i].Leader = ""
			got[i].Statuses = nil // The recorded cases compare them.
		}

		assert.ElementsMatch(t, want, got, file)
	}
}

// A node that is cut off sees no leader. It must not report an outage if other nodes do see one.
func TestCutOff(t *testing.T) {
	testCase := checkstest.ReadCase(t, Module, "quorum-lost")

	countOutages := func() (count int) {
		findings, _ := judge(testCase.Scope, checks.NewObservations(testCase.Seen))
		for _, finding := range findings {
			if finding.Stopped {
				count++
			}
		}

		return count
	}

	require.Equal(t, 4, countOutages(), "two nodes each report an outage for the leader and the tolerance")

	for _, observation := range checkstest.ReadCase(t, Module, "healthy").Seen {
		if observation.Kind == agentProbe.Kind && observation.Vantage != testCase.Seen[0].Vantage {
			testCase.Seen = append(testCase.Seen[:1:1], observation)
		}
	}

	require.Len(t, testCase.Seen, 2)
	require.Zero(t, countOutages())
}

// Without an inventory and without a member list, the servers and the quorum are unknown, so no cluster is returned.
func TestNoClusterWithoutKnownServers(t *testing.T) {
	for _, name := range []string{"agent-silent", "tokens"} {
		testCase := checkstest.ReadCase(t, Module, name)
		testCase.Scope.Topology.Inventory = nil
		testCase.Scope.Topology.Nodes = testCase.Scope.Topology.Nodes[:1]

		testCase.Seen = slices.DeleteFunc(testCase.Seen, func(o checks.Observation) bool {
			return name == "tokens" && o.Vantage != "svc3.example.com"
		})

		_, got := judge(testCase.Scope, checks.NewObservations(testCase.Seen))
		require.Empty(t, got, name)
	}
}

func TestSetting(t *testing.T) {
	tests := map[string]string{
		`{}`:                           "",
		`{"file": "/root/mesh.token"}`: "",
		`{"env": "A", "file": "/b"}`:   "expected either env",
	}

	for text, wantErr := range tests {
		_, err := meshTokenSetting.Decode(checkstest.StrictDecoder([]byte(text)))
		if wantErr == "" {
			require.NoError(t, err, text)
		} else {
			require.ErrorContains(t, err, wantErr)
		}
	}
}

// A member or service name comes from the network. If it is not shell-safe, it must not appear in a remedy.
func TestOddNames(t *testing.T) {
	require.NotContains(t, meshState{servers: []serverName{"$(reboot)"}}.removeStaleMemberRemedy(gossipMember{Name: "$(reboot)"}).String(),
		"reboot")
	require.True(t, meshState{}.inspectInstanceRemedy(serviceInstance{"carbonio-$(reboot)", "a"}).IsRefused())
}

func TestRemediesNameOnlyUnitsThatExist(t *testing.T) {
	tests := []struct{ service, ubuntuVersion, want string }{
		{"carbonio-files", "24.04", "systemctl status carbonio-files\n"},
		{"carbonio-files-db", "24.04", "'postgresql*'"},
		{"carbonio-files-db-sidecar-proxy", "24.04", "systemctl status carbonio-files-db-sidecar\n"},
		{"carbonio-mailbox-admin", "24.04", "systemctl status carbonio-appserver\n"},
		{"carbonio-clamav", "24.04", "systemctl status carbonio-antivirus\n"},
		{"carbonio-clamav", "22.04", "zmcontrol status"},
		{"carbonio-files", "22.04", "systemctl status carbonio-files\n"},
		{"carbonio-authz", "24.04", "systemctl status carbonio-appserver\n"},
		{"carbonio-preview-db", "24.04", "'postgresql*'"},
		{"carbonio-message-broker-clustered", "24.04", "systemctl status carbonio-message-broker\n"},
		{"carbonio-prometheus-rabbit-exporter", "24.04", "systemctl status carbonio-message-broker\n"},
		{"carbonio-prometheus-node-exporter", "24.04", "systemctl status carbonio-prometheus-node-exporter\n"},
		{"carbonio-psql-cluster", "24.04", "systemctl status patroni\n"},
		{"", "24.04", "systemctl status service-discover\n"},
		{"carbonio-of-tomorrow", "24.04", listUnitsCommand},
		{"grafana", "24.04", "Check the program"},
	}

	for _, test := range tests {
		state := meshState{scope: checkstest.Scope(checkstest.Node("a", ""))}
		state.scope.Vantages[0].OS.Version = test.ubuntuVersion

		remedy := state.inspectInstanceRemedy(serviceInstance{service: test.service, node: "a"})
		require.Contains(t, remedy.String(), test.want, test)
	}
}
