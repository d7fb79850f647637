package runner

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/roundtrip"
)

func TestMailFlowThroughSeveralMTAsBecomesOneRoundTrip(t *testing.T) {
	through := func(mta, data string, alike checks.NodeList) checks.Observation {
		return checks.Observation{Subject: mailFlowSubject, Kind: mailFlowKind, Target: namedTarget(mta), Data: []byte(data), Alike: alike}
	}
	node := Node{Observations: []checks.Observation{
		through("mta1", `{"state": "open", "reply": "550 no"}`, "mta2 10.0.0.22:25"),
		through("mta3", `{"state": "open", "id": "a", "waited": 1000000000}`, ""),
		through("mta4", `{"state": "open", "id": "b", "waited": 1000000000, "left": {"code": "error", "words": "NO"}}`, ""),
		through("mta5", `{"closed": {"code": "timeout"}}`, ""),
	}}

	node.upgradeMailFlow()
	require.Len(t, node.Observations, 2)
	assert.Equal(t, checks.CodeTimeout, node.Observations[1].Unseen.Code)

	var trip roundtrip.Data
	require.NoError(t, json.Unmarshal(node.Observations[0].Data, &trip))
	require.Len(t, trip.Attempts, 4)
	assert.Equal(t, "mta2 550 no", trip.Attempts[1].Node+" "+trip.Attempts[1].Send.Reply)
	assert.Equal(t, time.Second, trip.Attempts[2].Message.Waited)
	assert.False(t, trip.Attempts[3].IsLate(), "nobody could look for it")
	assert.Equal(t, roundtrip.Failed, trip.Mailbox.Outcome)
}
