package roundtrip

// The tests of the whole round trip are in the package access, which plans and judges it.

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPolicyIsToldFromFaults(t *testing.T) {
	for reply, isPolicy := range map[string]bool{
		"553 5.7.1 <a@example.com>: Sender address rejected: not logged in":  true,
		"530 5.7.0 Must issue a STARTTLS command first":                      true,
		"450 4.3.2 Service currently unavailable":                            true,
		"450 4.7.25 Client host rejected: cannot find your hostname":         true,
		"504 5.5.2 <mail>: Helo command rejected: need fully-qualified name": true,
		"550 Administrative prohibition":                                     true,
		"451 4.3.5 <>: Sender address rejected: Server configuration error":  false,
		"451 4.7.1 Service unavailable - try again later":                    false,
		"452 4.3.1 Insufficient system storage":                              false,
		"550 5.1.1 <a@example.com>: Recipient address rejected: example.com": false,
		"552 5.3.4 Error: message file too big":                              false,
		"554 5.7.1 <a@example.com>: Relay access denied":                     false,
		"421 4.3.2 All server ports are busy":                                false,
	} {
		refused, _ := errors.AsType[refusal](asPolicy(during("RCPT", refusal{reply: reply, outcome: Failed})))
		assert.Equal(t, isPolicy, refused.obstacle == Policy, reply)
	}
}

func FuzzFault(f *testing.F) {
	f.Add([]byte(`{"Reason":{"Text":"must change password"},"Detail":{"Error":{"Code":"account.CHANGE_PASSWORD"}}}`))
	f.Fuzz(func(t *testing.T, encoded []byte) {
		assert.Error(t, parseFault(encoded))
	})
}
