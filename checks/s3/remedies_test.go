package s3

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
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

	require.Contains(t, fixSlowStorage(bucket).String(),
		"s3bench --endpoint https://s3.example.com --bucket mail --ca-file '/etc/our ca.pem' --secret-key-file /root/s3.key --path-style")
}
