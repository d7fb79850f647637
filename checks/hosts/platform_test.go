package hosts

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/cluster"
	"carbonio-check/runner"
)

func TestNodeThatOnlyTheInventoryKnows(t *testing.T) {
	record := runner.Record{Scope: checkstest.Scope(
		checkstest.Node("svc1.example.com", "10.0.0.1"), checkstest.Node("svc2.example.com", "10.0.0.2"), checkstest.Node("gone1.example.com", ""),
	)}
	record.Scope.Vantages = nil
	for _, node := range []string{"svc1.example.com", "svc2.example.com"} {
		record.Scope.Vantages = append(record.Scope.Vantages, checks.Vantage{Node: node, Phase: checks.Preinstall})
		record.Observations = append(record.Observations, checks.Observation{
			Subject: Module.Name, Kind: files.Kind, Vantage: node,
			Data: json.RawMessage(`{"text":"127.0.0.1 localhost\n10.0.0.1 svc1.example.com svc1\n10.0.0.2 svc2.example.com svc2\n"}`),
		})
	}
	suite, err := checks.Assemble(Module)
	require.NoError(t, err)
	failed := cluster.Those(runner.Judge(suite, record).Findings, func(f checks.Finding) bool { return f.Status == checks.Fail })
	require.Equal(t, 1, len(failed), checkstest.Render(failed))
	require.Contains(t, failed[0].Remedy.String(), "take it out of the inventory")
}
