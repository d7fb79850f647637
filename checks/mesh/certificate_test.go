package mesh

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestFindCertificateFile(t *testing.T) {
	tests := map[string]string{
		`{"cert_file": "/old.pem"}`:                         "/old.pem",
		`{"tls": {"defaults": {"cert_file": "/a.pem"}}}`:    "/a.pem",
		`{"tls": {"https": {"cert_file": "/browser.pem"}}}`: "",
		`{"auto_encrypt": {"tls": true}}`:                   "",
		`not JSON`:                                          "",

		`{"tls": {"defaults": {"cert_file": "/a.pem"}, "internal_rpc": {"cert_file": "/rpc.pem"}}}`: "/rpc.pem",
	}

	for config, want := range tests {
		file, err := findCertificateFile(checks.Host{Files: checkstest.FakeFiles(map[string]string{
			"etc/zextras/service-discover/main.json":     config,
			"etc/zextras/service-discover/main.json.bak": `{"cert_file": "/unused.pem"}`,
			"etc/zextras/service-discover/service.json":  `{"services": []}`,
		})})
		require.NoError(t, err, config)
		require.Equal(t, want, file, config)
	}
}
