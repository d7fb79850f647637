package s3

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/userservice"
)

// maxQuickReadTime limits the time for the probe's first four or five requests, which only read. If they took longer,
// a write that has run out of time may only show a slow link.
const maxQuickReadTime = 4 * time.Second

// acceptsNoWrite reports whether every write has failed, although the bucket could be read quickly. A write that was
// denied or refused is left to the checks of the permissions and the operations. The runner has dropped the data if this
// machine was overloaded.
func (b bucketResult) acceptsNoWrite() bool {
	put, ran := b.findStep(stepPut)
	// The probe's own time limit can end only its cleanup, but any other error may have cut the write short.
	wasCutShort := !slices.Contains([]checks.ErrorCode{"", checks.CodeTimeout}, b.ProbeError().Code)
	if !ran || wasCutShort || put.isAccessDenied() || put.isUnsupported() {
		return false
	}

	hasWritten := slices.ContainsFunc(b.Steps, func(step stepOutcome) bool {
		return slices.Contains(writeSteps, step.Name) && step.succeeded()
	})
	readsWereQuick := b.Steps[0].succeeded() && b.ReadMillis <= maxQuickReadTime.Milliseconds()
	return !hasWritten && readsWereQuick
}

// judgeFailedWrites returns the outage of a bucket that accepts no write.
func (b bucketResult) judgeFailedWrites() checks.Finding {
	put, _ := b.findStep(stepPut)

	remedy := checks.Fixf("Read the object storage's log, and check that it has writable disks or volumes with free space. " +
		"If it has, check whether a proxy or firewall in front of it drops uploads.")
	if put.Throttled {
		remedy = fixThrottling
	}

	finding := bucketCheck.Fail(b, b.Target.Name, "the bucket %s can be read, but no write succeeded", b.Target.Name).
		Got("%s", put.errorClause()).
		Want("success for every request").
		WithRemedy(remedy).
		Shows(userservice.IncomingMail.MayBeAffectedBy("the object storage accepts no writes")).
		AsOutage()
	return headline.Mark(finding, "S3 accepts no writes", "S3 accepts writes again")
}

// judgeWriteTime judges the median time of the probe's small writes.
func (b bucketResult) judgeWriteTime(limit time.Duration) checks.Finding {
	target := b.Target.Name
	switch put, ran := b.findStep(stepPut); {
	case ran && !put.succeeded():
		return writeTimeCheck.Skip(b, target, "the test object could not be written")
	case len(b.WriteMillis) == 0:
		return writeTimeCheck.Skip(b, target, "the write time was not measured")
	}

	median := b.medianWriteTime()
	if median > limit {
		return writeTimeCheck.Warn(b, target, "writing a small object takes %s, which exceeds the limit of %s", median, limit).
			Got("%s", median).
			Want("at most %s (%s)", limit, maxWriteTimeSetting.Key).
			WithMeasurement(writeTimeMetric, median.Seconds())
	}
	return writeTimeCheck.Pass(b, target, "writing a small object takes %s", max(median, time.Millisecond)).
		WithMeasurement(writeTimeMetric, median.Seconds())
}
