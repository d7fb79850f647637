package directory

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/silentnet"
	"carbonio-check/internal/probe/silence"
	"carbonio-check/platform"
)

func TestSilentMastersShareOneTimeoutOfThePasswordProbe(t *testing.T) {
	host := checks.Host{Network: silentnet.Network, Files: checkstest.FakeFiles(map[string]string{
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
		ctx, cancel := context.WithTimeout(silence.WithPatience(t.Context(), silentnet.ConnectTimeout), passwordsProbe.Timeout)
		defer cancel()

		started := time.Now()
		_, err := observePasswords(ctx, host, target)

		require.ErrorContains(t, err, "ldap1")
		assert.Equal(t, silentnet.ConnectTimeout, time.Since(started).Truncate(time.Second))
	})
}
