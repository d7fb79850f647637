package s3

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/probe/s3host"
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
		findings = append(findings, judgeCarbonioConnectionTests(scope, result)...)
	}
	findings = append(findings, judgeBucketSharing(scope, observations)...)

	for result := range benchmarkProbe.Results(observations) {
		findings = append(findings, judgeBenchmark(scope, result)...)
	}

	markChosenStyle(buckets, findings)
	return carbonio.AddCommandCauses(findings), nil
}

// markChosenStyle adds a caveat if the program has chosen path style, and the server has accepted it. Every finding
// gets it, because the user may have selected any one check.
func markChosenStyle(buckets []bucketResult, findings []checks.Finding) {
	for _, bucket := range buckets {
		caveat := s3host.ExplainStyle(bucket.Target.Ask)
		if caveat == "" || !slices.ContainsFunc(bucket.Steps, stepOutcome.provesSignatureAccepted) {
			continue
		}

		for i := range findings {
			findings[i].Marks.SetCaveat(caveat)
		}
	}
}
