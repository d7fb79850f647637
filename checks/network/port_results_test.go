package network

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

func TestPortsThatNeedNotListen(t *testing.T) {
	const (
		from = "node1.example.com"
		to   = "node2.example.com"
	)

	scope := checkstest.Scope(checkstest.Node(from, "10.0.0.1", platform.ComponentProxy, platform.ComponentMailstore),
		checkstest.Node(to, "10.0.0.2", platform.ComponentMailstore, platform.ComponentVideo))
	scope.EveryPass = true

	targets, err := portTargets(scope, checks.Host{})
	require.NoError(t, err)

	tests := map[string]struct {
		ports []int
		state peer.ContactState
		want  checks.Status
	}{
		"the video servlet":          {[]int{8090}, peer.Refused, checks.Pass},
		"POP3 and IMAP are off":      {[]int{7110, 7143, 7993, 7995}, peer.Refused, checks.Pass},
		"the Community Edition":      {[]int{8735, 8742, 8743}, peer.Refused, checks.Pass},
		"one of the advanced ports":  {[]int{8735}, peer.Refused, checks.Fail},
		"the mailstore does not run": {[]int{7071, 7110, 8735, 8742, 8743}, peer.Refused, checks.Fail},
		"a firewall":                 {[]int{7143, 8735, 8742, 8743}, peer.NoResponse, checks.Fail},
	}

	for name, test := range tests {
		open := slices.DeleteFunc(slices.Clone(targets[0].Ask[protocolTCP]), func(n int) bool {
			return slices.Contains(test.ports, n)
		})

		data, err := json.Marshal([]portsWithSameOutcome{
			{portOutcome{State: peer.Open}, portsByProtocol{protocolTCP: open}},
			{portOutcome{State: test.state}, portsByProtocol{protocolTCP: test.ports}},
		})
		require.NoError(t, err)

		findings, _ := judge(scope, checks.NewObservations([]checks.Observation{
			{
				Kind:    portsProbe.Kind,
				Vantage: from,
				Data:    data,
				Target:  checks.Target[json.RawMessage]{Name: to, Node: to, Address: "10.0.0.2"},
			},
		}))

		got := map[checks.FindingRef]checks.Status{}
		for _, finding := range findings {
			got[finding.Check.Ref(finding.Target)] = finding.Status
		}

		for _, n := range test.ports {
			assert.Equal(t, test.want, got[checks.PortRef(to, n, protocolTCP)], "%s: %d", name, n)
		}
	}
}
