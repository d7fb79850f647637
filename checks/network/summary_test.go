package network

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestTheSummaryDoesNotCallSomeNodesAll(t *testing.T) {
	twoOfFour := checkstest.ReadCase(t, Module, "joining")
	findings, _ := checkstest.RunJudge(Module, twoOfFour.Scope, twoOfFour.Seen)

	assert.Equal(t, "pings work on 2 paths within 0.21 ms", Module.Summarize(twoOfFour.Scope, findings, nil))
}

func TestTheSummaryNamesTheNodesThatMissAHostWhichOthersReach(t *testing.T) {
	scope := checks.Scope{Vantages: []checks.Vantage{{Node: "a"}, {Node: "b"}}}
	summarizeWith := func(onA, onB checks.Status) string {
		return Module.Summarize(scope, []checks.Finding{
			{Check: outboundCheck, Vantage: "a", Target: "repo.example.com:443/tcp", Status: onA},
			{Check: outboundCheck, Vantage: "b", Target: "repo.example.com:443/tcp", Status: onB},
		}, nil)
	}

	assert.Equal(t, "1 external host reached", summarizeWith(checks.Pass, checks.Pass))
	assert.Equal(t, "0 of 1 external host reached", summarizeWith(checks.Fail, checks.Fail))
	assert.Equal(t, "1 external host not reached on b", summarizeWith(checks.Pass, checks.Fail))
}
