package report

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/schematest"
	"carbonio-check/runner"
)

// TestObservationsSchema validates each line of an observations file against the published schema.
func TestObservationsSchema(t *testing.T) {
	schema := schematest.CompileClosed(t, "../docs/observations.schema.json")
	target := checks.Target[json.RawMessage]{
		Name:    "mbox1:9092",
		Node:    "mbox1",
		Address: "10.0.0.7:9092",
		Ask:     json.RawMessage(`{"tcp":[9092]}`),
	}

	node := runner.Node{
		Run:     runner.RunInfo{ID: "1", Tool: "0.2", Started: time.Unix(0, 0).UTC(), Took: time.Second},
		Scope:   checks.Scope{Vantages: []checks.Vantage{{Node: fqdn("svc1")}}},
		Planned: runner.PlannedTargets{"network.ports": {{Name: "mbox1:9092", Node: "mbox1", Address: "10.0.0.7:9092"}}},
		Observations: []checks.Observation{{
			Subject: "network",
			Kind:    "ports",
			Vantage: fqdn("svc1"),
			At:      time.Unix(0, 0).UTC(),
			Took:    time.Second,
			Target:  target,
			Data:    json.RawMessage(`{"open":true}`),
			Unseen:  &checks.ProbeError{Code: checks.CodeTimeout, Words: "5s"},
		}},
	}

	var b bytes.Buffer
	require.NoError(t, runner.WriteObservations(&b, node))
	lines := strings.Split(strings.TrimSpace(b.String()), "\n")
	require.Len(t, lines, 5)

	for i, change := range [][2]string{
		{"/v3", "/v1"}, {`"nodes"`, `"node"`}, {`"name"`, `"called"`}, {`"kind"`, `"sort"`}, {"sha256:", "md5:"},
	} {
		require.NoError(t, validateJSON(t, schema, lines[i]))
		require.Contains(t, lines[i], change[0])
		require.Error(t, validateJSON(t, schema, strings.Replace(lines[i], change[0], change[1], 1)))
	}
}
