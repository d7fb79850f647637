package s3bench

import (
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"time"
)

// ResultSchema identifies the JSON format of a [Result].
const ResultSchema = "carbonio-check/s3bench/v1"

// A Result is the outcome of one benchmark run. It contains no credentials.
type Result struct {
	Schema   string    `json:"schema"`
	Tool     string    `json:"tool"` // Tool is the version of carbonio-check.
	Node     string    `json:"node"` // Node is the machine that ran the benchmark.
	ID       string    `json:"id"`
	Started  time.Time `json:"started"`
	Took     Seconds   `json:"took_seconds"`
	Endpoint string    `json:"endpoint"`
	Bucket   string    `json:"bucket"`

	// Payload describes how the uploaded data was protected, such as "unsigned over TLS".
	Payload string `json:"payload"`

	Config      Config `json:"config"`
	Interrupted bool   `json:"interrupted"`

	// Stopped is the reason why the run ended before all of its steps were done. It is empty otherwise.
	Stopped string `json:"stopped,omitempty"`

	Written int64        `json:"written_bytes"`
	Steps   []StepResult `json:"steps"`

	// LimitRate is the minimum read throughput in MB/s against which the result was judged, or 0 if it was not.
	LimitRate float64 `json:"limit_mb,omitempty"`

	// LimitTTFB is the limit in milliseconds on the time to first byte against which the result was judged, or 0.
	LimitTTFB float64 `json:"limit_ttfb_ms,omitempty"`

	Verdict  string    `json:"verdict"`
	Verdicts []Verdict `json:"verdicts"`
	Warnings []string  `json:"warnings,omitempty"` // Warnings are problems that do not affect the verdict.
	Notes    []string  `json:"notes,omitempty"`
	Left     []string  `json:"left"` // Left lists the objects and uploads that could not be deleted.
	// Remove is the command that deletes the objects that the run left in the bucket.
	Remove string `json:"remove,omitempty"`

	// limits holds the limits against which the result was judged. It is nil in a result that was read from a file.
	limits *Limits
}

// These are the operations that a step can measure, as stored in StepResult.Op.
const (
	OpPut       = "PUT"
	OpGet       = "GET"
	OpDelete    = "DELETE"
	OpList      = "LIST"
	OpMultipart = "MULTIPART"
)

// These are the units of a step's rate, as stored in StepResult.Unit.
const (
	unitMegabytesPerSecond = "MB/s"
	unitRequestsPerSecond  = "requests/s"
)

// A StepResult holds the measurements of one operation at one object size and thread count.
// The warm-up is excluded from everything except the error counts.
type StepResult struct {
	Op       string  `json:"op"`
	Size     int64   `json:"size"` // Size is the object size in bytes, or 0 for the random sizes of the mail workload.
	Threads  int     `json:"threads"`
	Requests int64   `json:"requests"` // Requests counts only the successful requests.
	Bytes    int64   `json:"bytes"`
	Took     Seconds `json:"took_seconds"`

	// Rate is the average rate in MB/s or, for operations that transfer little data, in requests per second.
	// One MB is 10^6 bytes, as in the benchmark tool of the Carbonio manual.
	Rate float64 `json:"rate"`
	Unit string  `json:"unit"`

	// Median is the median of the rates in windows of [RateWindow], and Low and High are its 95 % confidence interval.
	// A narrow interval means that the rate had settled.
	Median float64 `json:"rate_median"`
	Low    float64 `json:"rate_low"`
	High   float64 `json:"rate_high"`

	// TTFB is the time to first byte. It is nil for operations that have no first byte to wait for.
	TTFB *LatencySummary `json:"ttfb_ms"`

	// TTLB is the time to last byte. It is nil if no request succeeded.
	TTLB *LatencySummary `json:"ttlb_ms"`

	// Ended is the reason why the step ended, such as [EndedSettled].
	Ended string `json:"ended"`

	// Shortened is set if a quick run ended the step before Config.Duration. Ended is then [EndedDurationLimit].
	Shortened bool `json:"shortened,omitempty"`

	// MachineBusy is set if the machine that ran the benchmark was short of CPU time during the step.
	// The storage is then at least as fast as measured, and may be faster.
	MachineBusy bool `json:"machine_busy,omitempty"`

	Throttled int64    `json:"throttled"` // Throttled counts the responses that asked for a lower request rate.
	Errors    int64    `json:"errors"`    // Errors counts the failed requests, except those that were throttled.
	Samples   []string `json:"error_samples,omitempty"`
}

// These are the reasons why a step ends, as stored in StepResult.Ended.
const (
	EndedSettled       = "settled"      // The step's rate had settled.
	EndedDurationLimit = "time"         // The step reached the limit set with --duration, or was shortened.
	EndedObjectLimit   = "objects"      // The step reached the limit set with --objects.
	EndedByteLimit     = "bytes"        // The step used up its share of the limit set with --bytes.
	EndedAllFailed     = "failing"      // None of the step's requests succeeded.
	EndedBucketFull    = "full"         // The bucket ran out of space.
	EndedRunDeadline   = "deadline"     // The whole run reached its deadline.
	EndedInterrupted   = "interruption" // The run was interrupted, for example with Ctrl-C.
)

// isMeasured reports whether the step has a rate. It has none if no request succeeded or if its byte budget ran out
// during the warm-up. That is not the same as a rate of zero.
func (s StepResult) isMeasured() bool { return s.TTLB != nil && s.Rate > 0 }

// isSettled reports whether measuring for longer would hardly have changed the step's rate.
func (s StepResult) isSettled() bool {
	ranLongEnough := time.Duration(s.Took) >= minSettledWindows*RateWindow
	hasNarrowInterval := s.hasRateInterval() && s.relativeSpread() <= maxSettledRateSpread

	return s.isMeasured() && (s.Ended == EndedSettled || ranLongEnough && hasNarrowInterval)
}

// hasRateInterval reports whether the step's rate was sampled often enough to yield a confidence interval.
func (s StepResult) hasRateInterval() bool { return s.High > s.Low }

// relativeSpread returns half the width of the rate's confidence interval, as a fraction of the median rate.
func (s StepResult) relativeSpread() float64 {
	if s.Median == 0 {
		return 0
	}
	return (s.High - s.Low) / 2 / s.Median
}

// name returns the step's operation and object size, such as "PUT 1 MiB".
func (s StepResult) name() string {
	if s.Size == 0 {
		return s.Op + " mail"
	}
	return s.Op + " " + FormatSize(s.Size)
}

// MarshalJSON encodes the step with null for its rates if they were not measured.
func (s StepResult) MarshalJSON() ([]byte, error) {
	type plain StepResult
	encoded := struct {
		plain
		Rate   *float64 `json:"rate"`
		Median *float64 `json:"rate_median"`
		Low    *float64 `json:"rate_low"`
		High   *float64 `json:"rate_high"`
	}{plain: plain(s)}

	if s.isMeasured() {
		encoded.Rate, encoded.Median = &s.Rate, &s.Median
		encoded.Low, encoded.High = &s.Low, &s.High
	}
	return json.Marshal(encoded)
}

// findStep returns the step with the given operation, object size and thread count.
// It returns a zero, unmeasured step if there is none or if r is nil.
func (r *Result) findStep(op string, size int64, threads int) StepResult {
	if r == nil {
		return StepResult{}
	}

	for _, step := range r.Steps {
		if step.Op == op && step.Size == size && step.Threads == threads {
			return step
		}
	}
	return StepResult{}
}

// A LatencySummary is the average and the percentiles of a step's response times, in milliseconds.
type LatencySummary struct {
	Avg   float64 `json:"avg"`
	Error float64 `json:"avg_error"` // Error is half the width of the 95 % confidence interval of the average.
	Min   float64 `json:"min"`
	P25   float64 `json:"p25"`
	P50   float64 `json:"p50"`
	P75   float64 `json:"p75"`
	P90   float64 `json:"p90"`
	P99   float64 `json:"p99"`
	Max   float64 `json:"max"`
}

// latencyColumnNames lists the latency columns in the same order as github.com/zextras/s3-benchmark.
var latencyColumnNames = []string{"avg", "min", "p25", "p50", "p75", "p90", "p99", "max"}

// columnValues returns the latencies in the order of latencyColumnNames, or nil if l is nil.
func (l *LatencySummary) columnValues() []float64 {
	if l == nil {
		return nil
	}
	return []float64{l.Avg, l.Min, l.P25, l.P50, l.P75, l.P90, l.P99, l.Max}
}

// Seconds is a time.Duration that JSON encodes as a number of seconds.
type Seconds time.Duration

// MarshalJSON encodes the duration as seconds with at most three decimals, such as 1.25.
func (s Seconds) MarshalJSON() ([]byte, error) {
	return json.Marshal(roundToThousandths(time.Duration(s).Seconds()))
}

// UnmarshalJSON decodes a number of seconds, such as 1.25.
func (s *Seconds) UnmarshalJSON(encoded []byte) error { return json.Unmarshal(encoded, s) }

// UnmarshalJSONFrom is like [Seconds.UnmarshalJSON], but its error names the field that holds the value.
func (s *Seconds) UnmarshalJSONFrom(decoder *jsontext.Decoder) error {
	var seconds float64
	err := jsonv2.UnmarshalDecode(decoder, &seconds)
	*s = Seconds(seconds * float64(time.Second))
	return err
}
