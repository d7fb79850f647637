package hosts

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// problemsAfterDiscovery returns the failures and warnings of the installed node core, which has discovered the peers.
func problemsAfterDiscovery(t *testing.T, text string, peers ...platform.Node) []checks.Finding {
	t.Helper()
	scope := coreScope()
	scope.Vantages[0].Phase = checks.Health
	scope.Topology = platform.Topology{
		Nodes:     append([]platform.Node{checkstest.Node("core.example.com", "10.0.0.1")}, peers...),
		Discovery: &platform.Discovery{},
	}

	findings, _ := checkstest.RunJudge(Module, scope, coreObservations(t, text))
	return xslices.Filter(findings, func(f checks.Finding) bool { return f.Status == checks.Fail || f.Status == checks.Warn })
}

func peerFrom(name, address, origin string) platform.Node {
	node := checkstest.Node(name, address)
	node.AddressFrom = origin
	return node
}

func TestDiscoveredPeersNeedNoLine(t *testing.T) {
	problems := problemsAfterDiscovery(t, localLine+coreLine+"10.0.0.4 kafka1.example.com kafka1\n",
		peerFrom("mbox1.example.com", "10.0.0.2", "DNS"),
		peerFrom("mbox2.example.com", "10.0.0.3", "DNS"),
		peerFrom("kafka1", "10.0.0.4", "/etc/hosts"),
		peerFrom("10.0.0.9", "10.0.0.9", platform.AddressFromConfiguration))

	require.Empty(t, checkstest.RenderFindings(problems))
}

func TestDiscoveredPeerThatNothingResolvesFails(t *testing.T) {
	problems := problemsAfterDiscovery(t, localLine+coreLine, platform.Node{Name: "old.example.com"})

	require.Len(t, problems, 1)
	require.Contains(t, problems[0].Remedy.String(), "no longer in use")
}
