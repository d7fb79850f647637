package runner

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

func TestPseudonymisedObservationsLackErrorLines(t *testing.T) {
	data := json.RawMessage(`{"units":[{"error_lines":["role \"ann\" does not exist","exiting"],"unit":"files"}]}`)
	pseudonymised := Node{Observations: []checks.Observation{{Data: data}}}.Pseudonymised([]byte("key"))

	assert.JSONEq(t, `{"units":[{"error_lines":["",""],"unit":"files"}]}`, string(pseudonymised.Observations[0].Data))
}

// An account gets the same pseudonym everywhere, and nothing else changes.
func TestPseudonyms(t *testing.T) {
	text := json.RawMessage(`{"worst":["Ann@example.com","bob@example.com"],"dn":"uid=ann,ou=people,dc=example,dc=com","by":"root@svc1.example.com","n":5}`)
	node := Node{
		Scope:        checks.Scope{Topology: platform.Topology{Nodes: []platform.Node{{Name: "svc1.example.com"}}}},
		Settings:     map[string]json.RawMessage{"mailbox": json.RawMessage(`{"user":"ann@example.com"}`)},
		Observations: []checks.Observation{{Data: text, Unseen: &checks.ProbeError{Words: "no mailbox ann@example.com"}}},
	}

	pseudonymised := node.Pseudonymised([]byte("key"))
	const ann, bob = "user-9d77c3180f", "user-3833c030dc"
	got := pseudonymised.Observations[0]
	assert.JSONEq(t,
		`{"worst":["`+ann+`@example.com","`+bob+`@example.com"],"dn":"uid=`+ann+
			`,ou=people,dc=example,dc=com","by":"root@svc1.example.com","n":5}`,
		string(got.Data))
	assert.Equal(t, "no mailbox "+ann+"@example.com", got.Unseen.Words)
	assert.JSONEq(t, `{"user":"`+ann+`@example.com"}`, string(pseudonymised.Settings["mailbox"]))
	assert.Contains(t, string(node.Observations[0].Data), "Ann@example.com", "the input must not be modified")
	assert.NotEqual(t, pseudonymised.Observations[0].Data, node.Pseudonymised([]byte("another")).Observations[0].Data)
}
