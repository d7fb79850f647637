package certificate

import (
	"crypto/x509"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
)

// observeDueCertificate returns what the probe records for a certificate that became due 18 days ago.
// The logs are given from the newest to the oldest, and all have the same age.
func observeDueCertificate(t *testing.T, name string, age time.Duration, logs ...string) dueCertificate {
	t.Helper()
	issued := issueCertificate(t, keyPair{}, newECDSAKey(t), func(c *x509.Certificate) {
		c.NotBefore = time.Now().AddDate(0, 0, -78)
		c.NotAfter = time.Now().AddDate(0, 0, 12)
	})

	files := checkstest.FakeFiles(map[string]string{certbotLiveDir[1:] + "/" + name + "/fullchain.pem": encodeCertificates(issued)})
	for i, log := range logs {
		files[certbotLogPath[1:]+[]string{"", ".1", ".2"}[i]] = &fstest.MapFile{Data: []byte(log), ModTime: time.Now().Add(-age)}
	}

	host := checks.Host{Files: files, Machine: checkstest.FakeMachine{}}
	data, err := observeRenewal(t.Context(), host, checks.Target[checks.NoParams]{})
	require.NoError(t, err)
	require.Len(t, data.Due, 1)
	return data.Due[0]
}

func certbotLog(sample string, replacements ...string) string {
	return carbonio.Output("certbot/"+sample, replacements...)
}

func TestCertbotErrorIsQuoted(t *testing.T) {
	const challengeFailed = "\nSome challenges have failed."

	tests := map[string]struct {
		name string
		logs []string
		want string
	}{
		"a challenge that is not found": {
			"example.com",
			[]string{certbotLog("challenge-not-found")},
			"Detail: Non-200 status code from HTTP: http://webmail.example.com:80/.well-known/acme-challenge/… returned 404" + challengeFailed,
		},
		"another certificate's failure": {"example.org", []string{certbotLog("challenge-not-found")}, ""},
		"a name that ends like another": {"le.com", []string{certbotLog("challenge-not-found")}, ""},
		"the second of two failures": {
			"example.org",
			[]string{certbotLog("challenge-refused")},
			`Detail: Get "http://webmail.example.org:80/.well-known/acme-challenge/…": dial tcp 127.0.0.1:80: connect: connection refused` + challengeFailed,
		},
		"the newest attempt, behind a run without one": {
			"example.com",
			[]string{certbotLog("not-due"), certbotLog("ca-unreachable"), certbotLog("challenge-refused")},
			"HTTPSConnectionPool(host='localhost', port=14000): Max retries exceeded with url: /dir\n" +
				`(Caused by NewConnectionError("HTTPSConnection(host='localhost', port=14000): ` +
				`Failed to establish a new connection: [Errno 111] Connection refused"))`,
		},
		"a failure before a success": {"example.com", []string{certbotLog("renewed"), certbotLog("challenge-refused")}, ""},
		"a broken lineage": {
			"example.com",
			[]string{certbotLog("broken-lineage")},
			"Renewal configuration file /opt/zextras/common/certbot/etc/letsencrypt/renewal/example.com.conf is broken.\n" +
				"The error was: expected /opt/zextras/common/certbot/etc/letsencrypt/live/example.com/cert.pem to be a symlink",
		},
		"a plugin that needs a person": {
			"example.com",
			[]string{certbotLog("manual-plugin")},
			"The manual plugin is not working; there may be problems with your existing configuration.\n" +
				"The error was: PluginError('An authentication script must be provided with --manual-auth-hook when using the " +
				"manual plugin non-interactively.')",
		},
		"no log": {"example.com", nil, ""},
	}

	for name, test := range tests {
		due := observeDueCertificate(t, test.name, time.Hour, test.logs...)
		assert.Equal(t, test.want, strings.Join(due.ErrorLines, "\n"), name)
		assert.Equal(t, test.want == "", due.FailedAt.IsZero(), name)
	}
}

func TestCertbotErrorFromBeforeTheDueDateIsIgnored(t *testing.T) {
	due := observeDueCertificate(t, "example.com", 19*24*time.Hour, certbotLog("challenge-refused"))
	assert.Empty(t, due.ErrorLines)
	assert.Zero(t, due.FailedAt)
}

func TestCertbotErrorKeepsNoCredential(t *testing.T) {
	for text, secret := range map[string]string{
		"Max retries exceeded with url: /update?domains=example&token=SECRET":   "hunter2",
		"401 for url: https://dns.example.net/xml?ApiUser=ann&Pw=SECRET":        "hunter2",
		"Invalid header value 'sso-key SECRET'":                                 "dLP4wKqHx7Zb_Tn3RvYc8MfJ2sGa",
		"The access key SECRET is not valid":                                    "AKIAIOSFODNN7EXAMPLE",
		"Error determining zone_id with SECRET":                                 "c2547eb745079dac9320b638",
		"Unable to register an account for SECRET because the address is wrong": "ann@example.com",
	} {
		log := certbotLog("challenge-refused", "Some challenges have failed.", strings.Replace(text, "SECRET", secret, 1))
		lines := observeDueCertificate(t, "example.com", time.Hour, log).ErrorLines
		require.NotEmpty(t, lines)
		assert.NotContains(t, strings.Join(lines, "\n"), secret)
	}
}

func FuzzCertbotLog(f *testing.F) {
	f.Add(certbotLog("challenge-refused"))
	f.Add(certbotLog("broken-lineage"))

	f.Fuzz(func(t *testing.T, log string) {
		run := newCertbotRun()
		for line := range strings.SplitSeq(log, "\n") {
			run.addLine(line)
		}
		for name, errors := range run.outcomes {
			assert.Contains(t, log, name)
			assert.LessOrEqual(t, len(errors), 3)
		}
	})
}
