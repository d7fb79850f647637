package history

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/internal/model/remote"
)

func TestRemoteRunIsNoRenamedNode(t *testing.T) {
	ofNode := Run{Machine: "same", Nodes: []string{"mta1"}}
	ofCluster := Run{Machine: "same", Nodes: []string{remote.VantageName}}

	assert.Empty(t, ofNode.detectNodeRenames(ofCluster.Nodes, "same"))
	assert.Empty(t, ofCluster.detectNodeRenames(ofNode.Nodes, "same"))
}
