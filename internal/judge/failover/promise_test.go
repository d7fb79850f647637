package failover_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/platform"
)

var (
	lockTolerance = &checks.Check{ID: "lock.tolerance", Clusters: true}
	client        = checks.Inferred("client")
)

func TestSeenFrom(t *testing.T) {
	scope := checks.Scope{Topology: platform.Topology{Nodes: []platform.Node{{Name: "a"}, {Name: "b"}, {Name: "c"}}}}
	vantages := []checks.Vantage{{Node: "a"}, {Node: "b"}, {Node: "c"}}

	for i, want := range []string{"as seen from a, it holds", "as seen from 2 of 3 nodes, it holds", "it holds"} {
		scope.Vantages = slices.Clone(vantages[:i+1])
		promise := lockTolerance.Pass(client, "lock", "it holds")
		failover.SeenFrom(scope, &promise)
		require.Equal(t, want, promise.Message.String())
	}
}
