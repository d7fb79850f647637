package judged

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
)

func TestTheNodeOfAFinding(t *testing.T) {
	isNode := map[string]bool{"svc1": true, "svc2": true}
	tests := []struct {
		finding  checks.Finding
		wantNode string
		isAbout  string
	}{
		{checks.Finding{Target: "svc1"}, "svc1", "svc1"},
		{checks.Finding{Target: "patroni on svc1"}, "svc1", "svc1"},
		{checks.Finding{Target: "svc1:389/tcp"}, "svc1", "svc1"},
		{checks.Finding{Target: "/opt"}, "", ""},
		{checks.Finding{Target: "repo.example.com:443"}, "", ""},
		{checks.Finding{Target: "postgres", Node: "svc2"}, "svc2", "svc2"},
		{checks.Finding{Target: "svc1"}.Between("svc2", "svc1"), "svc2", "svc1"},
		{checks.Finding{Target: "svc1 and svc2"}.Between("svc1", "svc2"), "svc1", ""},
	}

	for _, test := range tests {
		finding := test.finding
		finding.Check = &checks.Check{ID: "any.check"}
		FillNode(&finding, isNode)

		assert.Equal(t, test.wantNode, finding.Node, finding.Target)
		for node := range isNode {
			assert.Equal(t, node == test.isAbout, fault.IsAboutNode(&finding, node), "%s is about %s", finding.Target, node)
		}
	}
}
