package s3

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/fakes3"
	"carbonio-check/internal/model/invocation"
	"carbonio-check/platform"
)

// requireNoSettingNamedWithFlags probes the bucket as if flags described it, and fails if a finding names the configuration.
func requireNoSettingNamedWithFlags(t *testing.T, mailstore testMailstore, probes []checks.AnyProbe) {
	t.Helper()
	BucketsSetting.Value(mailstore.scope)[0].IsFromFlags = true

	findings, _ := judge(mailstore.scope, checks.NewObservations(runProbes(t.Context(), t, mailstore, probes...)))
	for i, finding := range findings {
		if finding.Status == checks.Fail || finding.Status == checks.Warn {
			findings[i].Remedy = finding.Remedy.Or(finding.Check.Remedy)
		}
	}
	require.NotRegexp(t, `(the|check) configur|\.yaml|ca_file|path_style|(access|secret)_key`, checkstest.RenderFindings(findings))
}

func TestFixRepeatsTheFlags(t *testing.T) {
	bucket := platform.Bucket{
		Endpoint:    "https://s3.example.com",
		Bucket:      "mail",
		PathStyle:   true,
		CAFile:      "/etc/our ca.pem",
		AccessKey:   accessRef,
		SecretKey:   secretRef,
		IsFromFlags: true,
	}

	require.Contains(t, fixSlowStorage(checks.Scope{}, bucket).String(),
		"s3bench --endpoint https://s3.example.com --bucket mail --ca-file '/etc/our ca.pem' --secret-key-file /root/s3.key --path-style")
}

func TestFixRepeatsTheConfiguration(t *testing.T) {
	configured := platform.Bucket{Endpoint: "https://s3.example.com", Bucket: "mail"}
	fromFlags := platform.Bucket{Endpoint: "https://s3.example.com", Bucket: "mail", IsFromFlags: true}

	tests := []struct {
		paths   []string
		buckets []platform.Bucket
		want    string
	}{
		{[]string{"our limits.yaml"}, []platform.Bucket{fromFlags}, "s3bench -c 'our limits.yaml' --endpoint https://s3.example.com --bucket mail\n"},
		{[]string{"site.yaml"}, []platform.Bucket{configured}, "s3bench -c site.yaml\n"},
		{[]string{"site.yaml"}, []platform.Bucket{configured, {Bucket: "backup"}}, "s3bench -c site.yaml --bucket mail\n"},
		{[]string{"limits.yaml", "site.yaml"}, []platform.Bucket{configured}, "s3 --benchmark -c limits.yaml -c site.yaml\n"},
	}

	for _, test := range tests {
		scope := checks.Scope{Settings: checks.Settings{}}
		BucketsSetting.Set(scope.Settings, test.buckets)
		invocation.ConfigPaths.Set(&scope.Inputs, test.paths)

		require.Contains(t, fixSlowStorage(scope, test.buckets[0]).String(), "carbonio-check "+test.want)
	}
}

// Whichever check the user has selected, the report says that Carbonio needs the style that has worked.
func TestEveryFindingNamesTheChosenStyle(t *testing.T) {
	for secretKey, wantsCaveat := range map[string]bool{fakes3.DefaultSecretKey: true, "another": false} {
		server := startFakeS3(t, fakes3.Options{TLS: true, SecretKey: secretKey})
		mailstore := newTestMailstore(t, server, "mbox1.example.com", func(b *platform.Bucket) { b.LacksOwnHostname = true })

		findings, _ := judge(mailstore.scope, checks.NewObservations(runProbes(t.Context(), t, mailstore, endpointProbe, bucketProbe)))
		require.NotEmpty(t, findings)
		for _, finding := range findings {
			require.Equal(t, wantsCaveat, strings.Contains(finding.Marks.Caveat(), "Carbonio will need path style"), finding.Check.ID)
		}
	}
}
