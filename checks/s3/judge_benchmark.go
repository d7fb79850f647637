package s3

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/s3bench"
)

type benchmarkResult = checks.ProbeResult[benchmarkParams, benchmarkData]

// judgeBenchmark returns one finding for each criterion of the benchmark: throughput, time to first byte and stability.
func judgeBenchmark(scope checks.Scope, result benchmarkResult) []checks.Finding {
	target := result.Target.Name
	data, _ := result.Data()

	var verdicts []s3bench.Verdict
	if data.Result != nil && len(data.Result.Config.Sizes) > 0 {
		verdicts = s3bench.Judge(*data.Result, BenchmarkLimits(scope))
	}

	var findings []checks.Finding
	for _, check := range []*checks.Check{throughputCheck, ttfbCheck, benchmarkStabilityCheck} {
		i := slices.IndexFunc(verdicts, func(verdict s3bench.Verdict) bool { return "s3."+verdict.Name == check.ID })

		switch {
		case data.OpenErr != "":
			findings = append(findings, check.Skip(result, target, "the bucket was not checked: %s", data.OpenErr))
		case data.Locked:
			findings = append(findings, check.Skip(result, target, "%s", data.RunErr))
		case data.RunErr != "":
			findings = append(findings, check.Unknown(result, target, "the benchmark could not run because %s", wordError(data.RunErr, data.Request)).
				CausedBy(clockSkewCheck.Ref(result.Target.Address), endpointCheck.Ref(result.Target.Address)))
		case data.Result == nil:
			findings = append(findings, check.UnknownFromProbe(result, target))
		case i < 0:
			findings = append(findings, check.Unknown(result, target, "the benchmark has no result for this check"))
		default:
			findings = append(findings, verdictToFinding(scope, check, result, *data.Result, verdicts[i]))
		}
	}
	return findings
}

// verdictToFinding converts a verdict of the s3bench package into a finding of the check.
func verdictToFinding(
	scope checks.Scope, check *checks.Check, result benchmarkResult, run s3bench.Result, verdict s3bench.Verdict,
) checks.Finding {
	target := result.Target.Name
	// The message contains measured values, which differ in every run. The type checks.Amount marks such text, so that
	// a comparison of two runs does not report the problem as changed.
	message := checks.Amount(verdict.Message)

	var finding checks.Finding
	switch {
	case verdict.Verdict == s3bench.VerdictOK:
		finding = check.Pass(result, target, "%s", message).Got("%s", checks.Amount(verdict.Seen)).
			Want("%s", verdict.Want)
	case verdict.Verdict == s3bench.VerdictBelowPolicy:
		finding = check.Fail(result, target, "in the bucket %s, %s", target, message).Got("%s", checks.Amount(verdict.Seen)).
			Want("%s", verdict.Want).
			WithRemedy(fixSlowStorage(scope, result.Target.Ask.Bucket))
	case run.Stopped != "":
		finding = check.Unknown(result, target, "the benchmark ended early because %s; %s", run.Stopped, message)
	default:
		finding = check.Unknown(result, target, "%s", message)
	}

	// The s3bench package reports MB/s and milliseconds, but the metrics use bytes and seconds.
	switch {
	case verdict.Value > 0 && check == throughputCheck:
		finding = finding.WithMeasurement(readRateMetric, verdict.Value*1e6)
	case verdict.Value > 0 && check == ttfbCheck:
		finding = finding.WithMeasurement(firstByteMetric, verdict.Value/1e3)
	}

	var throttled int64
	for _, step := range run.Steps {
		throttled += step.Throttled
	}
	if throttled > 0 {
		finding = finding.WithEvidence("throttled", "the object storage throttled %s",
			checks.CountOf(int(throttled), "request"))
	}
	return withLeftoverObjects(summary.With(finding, result.Target.Ask.Bucket), run.Left)
}

// withLeftoverObjects returns the finding with evidence that lists the objects that could not be deleted, if there are
// any.
func withLeftoverObjects(finding checks.Finding, leftovers []string) checks.Finding {
	if len(leftovers) == 0 {
		return finding
	}
	return finding.WithEvidence("left behind", "%s", multiline.Amount(multiline.Join(leftovers)))
}
