package s3

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/probe/s3host"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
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
	if scope.Topology.HostList != nil {
		markAvoidableProblems(scope, findings)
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

// markAvoidableProblems marks the problems of the nodes that cannot use a bucket, and need not become mailstores. It
// marks none if no node can use all buckets. A node that has not tried them may be able to.
func markAvoidableProblems(scope checks.Scope, findings []checks.Finding) {
	isUnable := map[string]bool{}
	for _, finding := range findings {
		if finding.Status == checks.Fail || finding.Status == checks.Unknown {
			isUnable[finding.Vantage] = true
		}
	}
	if xslices.All(scope.Topology.Nodes, func(node platform.Node) bool { return isUnable[node.Name] }) {
		return
	}

	for i := range findings {
		finding := &findings[i]
		isProblem := finding.Status != checks.Pass && finding.Status != checks.Skip
		if isProblem && isUnable[finding.Vantage] && !isMailstore(scope, finding.Vantage) {
			finding.Marks.Add(mark.OtherNodeMayServe)
		}
	}
}
