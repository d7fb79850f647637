package s3

import (
	"bytes"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/fakes3"
	"carbonio-check/platform"
	"carbonio-check/s3bench"
)

func TestMain(m *testing.M) { checkstest.Main(m) }

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

func TestDifference(t *testing.T) {
	written := []byte("0123456789")

	tests := []struct{ got, want string }{
		{"0123456789", ""},
		{"", "the server returned 0 bytes instead of 10"},
		{"01234", "the server returned 5 bytes instead of 10"},
		{"01234567890", "the server returned more than the 10 requested bytes"},
		{"0123x56789", "the content differs at byte 4 of 10"},
	}

	for _, test := range tests {
		require.Equal(t, test.want, describeDifference([]byte(test.got), written))
	}

	require.False(t, bytes.Equal(randomBytes(64), randomBytes(64)))
}

func TestBuckets(t *testing.T) {
	good := platform.Bucket{
		Endpoint:  "https://s3.example.com",
		Bucket:    "carbonio-ha",
		AccessKey: accessRef,
		SecretKey: secretRef,
	}

	other := good
	other.Bucket = "backup"

	tests := map[string][]platform.Bucket{
		"":                     {good, other},
		"bucket 2: bucket is":  {good, {Endpoint: good.Endpoint, AccessKey: accessRef, SecretKey: secretRef}},
		"bucket 3: carbonio-h": {good, other, good},
	}

	for want, buckets := range tests {
		_, err := BucketsSetting.Decode(func(into any) error {
			*into.(*[]platform.Bucket) = buckets
			return nil
		})

		if want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, "s3: "+want)
		}
	}

	_, err := minThroughputSetting.Decode(func(into any) error {
		*into.(*float64) = math.NaN()
		return nil
	})
	require.Error(t, err)
	require.Equal(t, s3bench.Limits{Throughput: 100, TTFB: 50 * time.Millisecond, Stability: 2, WriteTime: time.Second},
		BenchmarkLimits(checks.Scope{}))
}

func TestTargets(t *testing.T) {
	scope := checkstest.Scope(checkstest.Node("mbox1.example.com", "", platform.ComponentMailstore),
		checkstest.Node("mbox2.example.com", "", platform.ComponentMailstore))

	describeTargets := func() (lines []string) {
		for _, probe := range Module.Probes() {
			plan, err := probe.Plan(scope, checks.Host{})
			require.NoError(t, err)
			for _, planned := range plan {
				lines = append(lines, planned.Kind+" "+planned.Target.Name+" "+planned.Target.Address)
			}
		}
		return lines
	}

	require.Equal(t, []string{"carbonio mbox1.example.com "}, describeTargets())

	BucketsSetting.Set(scope.Settings, []platform.Bucket{
		{Endpoint: "https://s3.example.com", Bucket: "a", PathStyle: true},
		{Endpoint: "https://s3.example.com", Bucket: "b", PathStyle: true},
		{Endpoint: "http://s3.example.com", Bucket: "c"},
	})

	BenchmarkSetting.Set(scope.Settings, true)
	scope.Vantages[0].Phase = checks.Preinstall
	require.Equal(t, []string{
		"endpoint s3.example.com:443 s3.example.com:443",
		"endpoint c.s3.example.com:80 c.s3.example.com:80",
		"bucket a at s3.example.com s3.example.com:443",
		"bucket b at s3.example.com s3.example.com:443",
		"bucket c at s3.example.com c.s3.example.com:80",
		"shared a at s3.example.com s3.example.com:443",
		"shared b at s3.example.com s3.example.com:443",
		"shared c at s3.example.com c.s3.example.com:80",
		"benchmark a at s3.example.com s3.example.com:443",
		"benchmark b at s3.example.com s3.example.com:443",
		"benchmark c at s3.example.com c.s3.example.com:80",
	}, describeTargets())

	targets, err := sharedBucketTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Equal(t, []string{"mbox2.example.com"}, targets[0].Ask.Others)
}

// A bucket with object lock is not benchmarked, because the written objects might stay forever.
func TestMeasurement(t *testing.T) {
	mailstore := newTestMailstore(t, startFakeS3(t, fakes3.Options{ObjectLock: true}), "mbox1.example.com", nil)
	BenchmarkSetting.Set(mailstore.scope.Settings, true)
	require.JSONEq(t, `{"locked": true, "refused": "`+s3bench.ErrObjectLock.Error()+`"}`,
		string(runProbes(t.Context(), t, mailstore, benchmarkProbe)[0].Data))

	mailstore.host.Secret = nil
	require.JSONEq(t, `{"unopened": "credentials are not available in this run"}`,
		string(runProbes(t.Context(), t, mailstore, benchmarkProbe)[0].Data))
}

// Garage gives every object a version ID although versioning is off, and it keeps no old versions.
func TestVersionsWithoutVersioning(t *testing.T) {
	tests := map[int]bucketData{
		0: {Versioned: true},
		1: {Versioned: true, UnreadProperties: []string{propertyVersioning}},
	}

	for want, data := range tests {
		rules, _ := bucketResult{bucketData: data}.unexpectedSettings()
		require.Len(t, rules, want)
	}
}

func TestOnlyAQuickAndCompleteBucketTestSurvivesAnOverload(t *testing.T) {
	steps := []stepOutcome{{Name: stepList}, {Name: stepPut}}
	require.NotNil(t, bucketProbe.Certain)
	require.True(t, bucketProbe.Certain(bucketData{Steps: steps, WriteMillis: []int64{20, 1000, 3000}}))

	for name, data := range map[string]bucketData{
		"failed step":     {Steps: []stepOutcome{{Name: stepList}, {Name: stepPut, Error: "put: no answer in time"}}},
		"unread keys":     {OpenErr: "too many open files"},
		"unread property": {Steps: steps, UnreadProperties: []string{propertyLifecycle}},
		"leftover":        {Steps: steps, Leftovers: []string{probeObjectName}},
		"slow writes":     {Steps: steps, WriteMillis: []int64{20, 1001, 3000}},
	} {
		require.False(t, bucketProbe.Certain(data), name)
	}
}
