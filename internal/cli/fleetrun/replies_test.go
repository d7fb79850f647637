package fleetrun

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/records"
	"carbonio-check/runner"
	"carbonio-check/subjects"
)

func TestControlNodeRemovesSecretsThatANodeDidNotGet(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("TOKEN", "Plum7-token")
	require.NoError(t, os.WriteFile("url", []byte("https://chat.example.net/Plum8"), 0o600))
	suite, err := subjects.Assemble()
	require.NoError(t, err)
	loaded, err := config.Parse(suite, []config.File{{
		Path:    "config.yaml",
		Content: []byte("{logins: {mesh_token: {env: TOKEN}}, notify: {webhook: {url: {file: url}}}}"),
	}})
	require.NoError(t, err)

	node := runner.Node{
		Scope:   checks.Scope{Vantages: []checks.Vantage{{Node: "mbox1", Phase: checks.Health}}},
		Planned: runner.PlannedTargets{"services.logs": {{Name: "mailbox"}}},
		Observations: []checks.Observation{{
			Subject: "services",
			Kind:    "logs",
			Vantage: "mbox1",
			Target:  checks.Target[json.RawMessage]{Name: "mailbox"},
			Data:    json.RawMessage(`{"last":"refused Plum7-token at https://chat.example.net/Plum8 again"}`),
		}},
	}
	var reply bytes.Buffer
	require.NoError(t, runner.WriteObservations(&reply, node))

	redact := func(content []byte) runner.Node {
		path := filepath.Join(t.TempDir(), "mbox1")
		require.NoError(t, os.WriteFile(path, content, 0o600))
		require.NoError(t, RedactReplyFile(loaded, path))

		nodes, err := records.ReadFile(&runner.Reader{}, path)
		require.NoError(t, err)
		require.Len(t, nodes, 1)
		return nodes[0]
	}

	redacted := redact(reply.Bytes())
	assert.Empty(t, redacted.Fault)
	require.Len(t, redacted.Observations, 1)
	assert.JSONEq(t, `{"last":"refused [redacted] at [redacted] again"}`, string(redacted.Observations[0].Data))

	assert.NotEmpty(t, redact(bytes.Replace(reply.Bytes(), []byte("again"), []byte("twice"), 1)).Fault, "damage stays visible")
}
