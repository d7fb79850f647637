package preinstall

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/stage"
	"carbonio-check/platform"
)

func TestAnUnfinishedNodeOnlyGuessesItsPeers(t *testing.T) {
	topology := platform.Topology{Nodes: []platform.Node{{Name: "a.example.com"}, {Name: "b.example.com"}}, Assumed: "from /etc/hosts"}

	for nodeStage, want := range map[stage.Stage]PeerOrigin{stage.Unfinished: PeersGuessed, stage.Running: PeersFromHostsFile} {
		vantages := []checks.Vantage{{Node: "a.example.com", Phase: checks.Health, Stage: nodeStage}}
		assert.Equal(t, want, FindPeerOrigin(checks.Scope{Topology: topology, Vantages: vantages}), nodeStage)
	}
}
