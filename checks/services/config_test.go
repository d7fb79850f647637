package services

import (
	"fmt"
	"io/fs"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestReadPostfixSettings(t *testing.T) {
	tests := map[string]settingValueCounts{
		"relayhost =\n":                       {"relayhost": {"": 1}},
		"mynetworks = 10.0.0.0/8 ::1\n":       {"mynetworks": {"10.0.0.0/8": 1, "::1": 1}},
		"mynetworks = !10.0.0.1 10.0.0.0/8\n": {"mynetworks": {"!10.0.0.1 10.0.0.0/8": 1}},
		"\nmydestination = a,\n\n  b\n":       {"mydestination": {"a b": 1}},
	}

	for mainConfig, want := range tests {
		host := hostWithConfig(map[string]string{postfixConfigPath[1:]: mainConfig}, "10.0.0.31/24")
		got, err := readPostfixSettings(t.Context(), host)
		require.NoError(t, err)
		assert.Equal(t, want, got, mainConfig)
	}
}

func TestWhichNginxFilesAreRead(t *testing.T) {
	tests := map[string]struct {
		directive string
		wantRead  bool
	}{
		"an include":                  {"include /opt/zextras/conf/extra.conf;", true},
		"a file in another directive": {"ssl_dhparam /opt/zextras/conf/extra.conf;", false},
		"an include outside Carbonio": {"include /etc/extra.conf;", false},
		"a glob without a directory":  {"include /opt/zextras/conf/missing/*.conf;", false},
	}

	for name, test := range tests {
		got, err := readNginxSettings(t.Context(), checks.Host{Files: checkstest.FakeFiles(map[string]string{
			nginxConfigPath[1:]:           test.directive,
			"opt/zextras/conf/extra.conf": "gzip on;\ninclude /opt/zextras/conf/extra.conf;",
			"etc/extra.conf":              "gzip on;",
		})})
		require.NoError(t, err, name)

		if test.wantRead {
			assert.Equal(t, map[string]int{"on": 1}, got["extra.conf gzip"], "a file that includes itself is read once")
		} else {
			assert.NotContains(t, got, "extra.conf gzip", name)
		}
	}
}

func TestNginxFileCountIsLimited(t *testing.T) {
	files := map[string]string{nginxConfigPath[1:]: "include /opt/zextras/conf/domains/*;"}
	for i := range maxNginxFiles + 10 {
		files[fmt.Sprintf("opt/zextras/conf/domains/%03d", i)] = "gzip on;"
	}

	_, err := readNginxSettings(t.Context(), checks.Host{Files: checkstest.FakeFiles(files)})
	require.ErrorContains(t, err, "more than 200 files", "a part must not be compared as if it were the whole")
}

func TestNginxConfigMustBeARegularFile(t *testing.T) {
	files := fstest.MapFS{nginxConfigPath[1:]: {Mode: fs.ModeNamedPipe}}
	_, err := readNginxSettings(t.Context(), checks.Host{Files: files})
	require.ErrorContains(t, err, "is not a regular file")
}
