package s3

import (
	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/model/mark"
)

func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var buckets []bucketResult
	for result := range bucketProbe.Results(observations) {
		data, _ := result.Data()
		buckets = append(buckets, bucketResult{ProbeResult: result, bucketData: data})
	}

	var findings []checks.Finding
	for result := range endpointProbe.Results(observations) {
		endpoint := newEndpointResult(result, buckets)
		findings = append(findings, endpoint.judgeEndpoint(), endpoint.judgeClock())
	}
	for _, bucket := range buckets {
		findings = append(findings, bucket.judge(scope)...)
	}

	for result := range carbonioProbe.Results(observations) {
		findings = append(findings, judgeVolumes(scope, result)...)
		findings = append(findings, judgeCarbonioConnectionTests(result)...)
	}
	findings = append(findings, judgeBucketSharing(scope, observations)...)

	for result := range benchmarkProbe.Results(observations) {
		findings = append(findings, judgeBenchmark(BenchmarkLimits(scope), result)...)
	}
	return carbonio.AddCommandCauses(findings), nil
}

// withSuspect returns a failure with the trait for the setting that may have caused it, if there is one.
func withSuspect(finding checks.Finding, setting mark.Trait) checks.Finding {
	if setting != "" {
		finding.Marks.Add(setting)
	}
	return finding
}
