package runner

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

func TestAnUncheckedSubjectHasTheReasonOfANodeThatItConcerns(t *testing.T) {
	check := newCheck("m.a", newProbe(1, observeConstant))
	scope := checks.Scope{Topology: platform.Topology{Nodes: []platform.Node{{Name: "mta"}, {Name: "mbox"}}}}

	ofControlNode := exclusion{reason: "Carbonio is not installed yet", isForOthers: true}.finding(check, "control")
	ofOtherRole := exclusion{reason: "this node has no mailstore", isForOthers: true}.finding(check, "mta")
	ofMailstore := exclusion{reason: "not configured"}.finding(check, "mbox")

	assert.Same(t, &ofMailstore, chooseTellingSkip(scope, []*checks.Finding{&ofControlNode, &ofOtherRole, &ofMailstore}))
	assert.Same(t, &ofOtherRole, chooseTellingSkip(scope, []*checks.Finding{&ofControlNode, &ofOtherRole}))
	assert.Same(t, &ofControlNode, chooseTellingSkip(scope, []*checks.Finding{&ofControlNode}))
}
