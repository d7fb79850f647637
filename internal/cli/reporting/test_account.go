package reporting

import (
	"encoding/json"
	"slices"

	"carbonio-check/internal/diagnosis/availability"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/runner"
)

// dropNeedForTestAccount keeps the report from suggesting a test account if a node has observed with the round trip
// switched on. The scope cannot tell, because stored observations are judged without their configuration.
func dropNeedForTestAccount(record runner.MergedRun, services []availability.Status) {
	hasRoundTrip := func(node runner.Node) bool {
		var setting testaccount.Mailbox
		return json.Unmarshal(node.Settings[testaccount.Setting.Key], &setting) == nil && setting.RoundTrip
	}
	if !slices.ContainsFunc(record.Nodes(), hasRoundTrip) {
		return
	}

	for i := range services {
		services[i].NeedsTestAccount = false
	}
}
