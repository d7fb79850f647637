package runner

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

var testPseudonyms = Pseudonyms{key: "key"}

// These are the testPseudonyms of two users.
const ann, bob = "user-9d77c3180f", "user-3833c030dc"

func TestPseudonymsInText(t *testing.T) {
	for text, want := range map[string]string{
		"Ann@example.com,bob@example.com.":     ann + "@example.com," + bob + "@example.com.",
		"carbonio prov ga 'ann@example.com'":   "carbonio prov ga '" + ann + "@example.com'",
		"<ann@mail.example.com>: unknown":      "<" + ann + "@mail.example.com>: unknown",
		"uid=ann,ou=people,dc=example,dc=com":  "uid=" + ann + ",ou=people,dc=example,dc=com",
		"uid=bob,cn=users,cn=accounts,dc=corp": "uid=" + bob + ",cn=users,cn=accounts,dc=corp",
		"to ann@exam… and bob@…":               "to " + ann + "@exam… and " + bob + "@…",
		"ann@münchen.example":                  ann + "@münchen.example",
	} {
		assert.Equal(t, want, testPseudonyms.InText(text))
		assert.Equal(t, want, NewPseudonyms().InText(want), "a pseudonym stays")
	}

	for _, address := range []string{"jörg@example.com", "o'neil@example.com", "4711@example.com", "rooted@example.com"} {
		assert.Regexp(t, `^user-\w{10}@example.com$`, testPseudonyms.InText(address))
	}
	assert.NotEqual(t, NewPseudonyms().InText("ann@example.com"), NewPseudonyms().InText("ann@example.com"))
}

func TestPseudonymsLeaveWhatNamesNoPerson(t *testing.T) {
	const text = "root@svc1.example.com postmaster@example.com uid=zmreplica,cn=admins,cn=zimbra uid=999,gid=999 " +
		"postgresql@16-main.service 1@svc1.example.com:9093,2@10.0.0.2:9093"

	assert.Equal(t, text, testPseudonyms.InText(text))
}

func TestPseudonymsInNode(t *testing.T) {
	nodeOf := func(user, errorLine string) Node {
		address := user + "@example.com"
		groups := []platform.InventoryGroup{{Vars: []platform.InventoryVar{{Value: address}}}}

		return Node{
			Scope:    checks.Scope{Topology: platform.Topology{Inventory: &platform.Inventory{Groups: groups}}},
			Planned:  PlannedTargets{"access.roundtrip": {{Name: address}}},
			Settings: map[string]json.RawMessage{"mailbox": json.RawMessage(`{"user":"` + address + `"}`)},
			Observations: []checks.Observation{{
				Target: checks.Target[json.RawMessage]{Name: address, Ask: json.RawMessage(`"` + address + `"`)},
				Data:   json.RawMessage(`{"error_lines":["` + errorLine + `"],"worst":["` + address + `"],"n":5}`),
				Unseen: &checks.ProbeError{Words: "no mailbox " + address},
			}},
		}
	}

	node := nodeOf("ann", "role ann does not exist")
	assert.Equal(t, nodeOf(ann, ""), testPseudonyms.InNode(node))
	assert.Equal(t, nodeOf("ann", "role ann does not exist"), node, "the input must not be modified")
}
