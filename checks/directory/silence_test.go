package directory

import (
	"context"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/silence"
	"carbonio-check/platform"
)

// connectPatience is the default limit of a connection attempt.
const connectPatience = 5 * time.Second

// droppingNetwork resolves every name, and drops every connection attempt.
var droppingNetwork = checkstest.FakeNetwork{
	LookupFunc: func(context.Context, string) ([]netip.Addr, error) { return nil, nil },
	DialFunc: func(ctx context.Context, _, _ string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, connectPatience)
		defer cancel()

		<-ctx.Done()
		return nil, ctx.Err()
	},
}

func TestSilentMastersShareOneTimeoutOfThePasswordProbe(t *testing.T) {
	host := checks.Host{Network: droppingNetwork, Files: checkstest.FakeFiles(map[string]string{
		"opt/zextras/conf/localconfig.xml": localConfig("zimbra_ldap_password", "secret"),
	})}
	target := checks.Target[passwordParams]{Node: "mta1", Ask: passwordParams{
		Components: []platform.Component{platform.ComponentMTA},
		Masters: []ldapServer{
			{Name: "ldap1", Address: netip.MustParseAddr("10.0.0.1")},
			{Name: "ldap2", Address: netip.MustParseAddr("10.0.0.2")},
		},
	}}

	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(silence.WithPatience(t.Context(), connectPatience), passwordsProbe.Timeout)
		defer cancel()

		started := time.Now()
		_, err := observePasswords(ctx, host, target)

		require.ErrorContains(t, err, "ldap1")
		assert.Equal(t, connectPatience, time.Since(started).Truncate(time.Second))
	})
}
