package movedports

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/probe/provisioning"
)

func TestPeersInheritTheirPorts(t *testing.T) {
	proxy := []string{"proxy"}
	host := provisioningtest.Serve(checks.Host{}, "mta1.example.com", provisioningtest.Directory{
		Global: provisioningtest.Values{provisioning.MailSSLProxyPort: {"8443"}, provisioning.MailProxyPort: {"80"}},
		Servers: map[string]provisioningtest.Values{
			"Proxy1.example.com": {provisioning.ServiceEnabled: proxy},
			"proxy2.example.com": {provisioning.ServiceEnabled: proxy, provisioning.MailSSLProxyPort: {"443"}},
		},
	})

	tables, err := observePeers(t.Context(), host, checks.Target[checks.NoParams]{})
	require.NoError(t, err)
	require.Equal(t, TablesByNode{"proxy1.example.com": {443: 8443}}, tables)
}
