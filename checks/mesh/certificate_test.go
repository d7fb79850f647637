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
		found, err := findCertificateFile(checks.Host{Files: checkstest.FakeFiles(map[string]string{
			"etc/zextras/service-discover/main.json":     config,
			"etc/zextras/service-discover/main.json.bak": `{"cert_file": "/unused.pem"}`,
			"etc/zextras/service-discover/service.json":  `{"services": []}`,
		})})
		require.NoError(t, err, config)
		require.Equal(t, want, found.File, config)
	}
}

func TestSyntaxErrorsAreLocated(t *testing.T) {
	tests := []struct {
		name, content string
		wantLine      int
	}{
		{"comma.json", "{\n\"server\": true,\n}\n", 3},
		{"truncated.json", "{\n\"server\": true\n", 2},
		{"truncated.hcl", "\nservices {\ncheck {}\n", 2},
		{"extra.hcl", "services {\n}\n}\n", 3},
		{"list.hcl", "services {\ntags = [\n}\n}", 3},
		{"valid.hcl", "services { # {\ntags = [\"]\"]\nname = <<END\n{\nEND\n}", 0},
		{"empty.json", "", 0},
		{"unused.json.bak", "{", 0},
	}

	for _, test := range tests {
		found, err := findCertificateFile(checks.Host{Files: checkstest.FakeFiles(map[string]string{
			"etc/zextras/service-discover/main.json":    `{"cert_file": "/a.pem"}`,
			"etc/zextras/service-discover/" + test.name: test.content,
		})})
		require.NoError(t, err, test.name)

		want := agentCertificate{File: "/a.pem"}
		if test.wantLine > 0 {
			want.SyntaxError = filePosition{File: consulConfigDir + "/" + test.name, Line: test.wantLine}
		}
		require.Equal(t, want, found, test.name)
	}
}
