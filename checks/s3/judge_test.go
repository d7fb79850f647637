package s3

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
	"carbonio-check/s3bench"
)

func TestIsValidForPathStyle(t *testing.T) {
	tests := map[string]struct {
		host, certName  string
		pathStyle, want bool
	}{
		"certificate for the endpoint":      {host: "mail.s3.example.com", certName: "s3.example.com", want: true},
		"wildcard that covers the endpoint": {host: "mail.s3.example.com", certName: "*.example.com", want: true},
		"certificate for another name":      {host: "mail.s3.example.com", certName: "www.example.org"},
		"bucket is not in the host name":    {host: "localhost", certName: "localhost"},
		"path style is already in use":      {host: "mail.s3.example.com", certName: "s3.example.com", pathStyle: true},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var endpoint endpointResult
			endpoint.Target = bucketTarget{
				Name: test.host + ":443",
				Ask:  platform.Bucket{Bucket: "mail", PathStyle: test.pathStyle},
			}
			require.Equal(t, test.want, endpoint.isValidForPathStyle(peer.Certificate{Names: []string{test.certName}}))
		})
	}
}

func TestBenchmarkMeasurements(t *testing.T) {
	tests := map[string]struct {
		check *checks.Check
		value float64
		want  []checks.Measurement
	}{
		"throughput in bytes per second": {
			throughputCheck,
			2,
			[]checks.Measurement{{Metric: readRateMetric, Value: 2e6}},
		},
		"first byte in seconds":   {ttfbCheck, 500, []checks.Measurement{{Metric: firstByteMetric, Value: 0.5}}},
		"throughput not measured": {throughputCheck, 0, nil},
		"first byte not measured": {ttfbCheck, 0, nil},
		"stability has no metric": {benchmarkStabilityCheck, 2, nil},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			finding := verdictToFinding(checks.Scope{}, test.check, benchmarkResult{}, s3bench.Result{},
				s3bench.Verdict{Value: test.value})
			require.Equal(t, test.want, finding.Measurements)
		})
	}
}
