package mail

import (
	"context"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

// The debug log has the name of each lookup, so the key must be known as a secret before the first one.
func TestBlocklistKeyIsRegisteredBeforeItIsLookedUp(t *testing.T) {
	const key = "abcdefghijklmnopqrstuvwxyz"
	var registered, lookups []string

	host := checks.Host{
		Learned: func(secret string) { registered = append(registered, secret) },
		Zextras: func(_ context.Context, _ string, args ...string) (string, error) {
			allEmpty := strings.Join(args, " =\n") + " =\n"
			return allEmpty + "smtpd_recipient_restrictions = reject_rhsbl_sender " + key + ".dbl.dq.spamhaus.net\n", nil
		},
		Network: checkstest.FakeNetwork{LookupFunc: func(_ context.Context, name string) ([]netip.Addr, error) {
			assert.Contains(t, registered, key)
			lookups = append(lookups, name)
			return nil, &net.DNSError{IsNotFound: true}
		}},
	}

	_, err := observeBlocklists(t.Context(), host, targetWithoutParams{})

	require.NoError(t, err)
	assert.Equal(t, []string{"invalid." + key + ".dbl.dq.spamhaus.net."}, lookups)
}
