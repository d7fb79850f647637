package s3bench

import (
	"slices"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

const (
	// timeSliceLength is the resolution at which a step's transferred bytes and requests are recorded over time.
	timeSliceLength = 10 * time.Millisecond

	// maxErrorSamples is the number of distinct error messages that a step's result quotes.
	maxErrorSamples = 3

	// maxRecordedLatency is the upper end of the latency histograms. Longer times are recorded as this value.
	maxRecordedLatency = 10 * time.Minute
)

// An operationRecorder collects the measurements for one operation of a step.
// All times are relative to the step's start.
type operationRecorder struct {
	timeSlices []transferTotals // timeSlices holds the work done in each consecutive interval of timeSliceLength.
	ttfb, ttlb latencyHistogram

	throttledCount int64
	errorCount     int64
	errorSamples   []string
}

func newOperationRecorder() operationRecorder {
	return operationRecorder{ttfb: newLatencyHistogram(), ttlb: newLatencyHistogram()}
}

// transferTotals is the amount of work done in a period. A request that lies partly in the period counts in proportion.
type transferTotals struct{ bytes, requests float64 }

// ratePerSecond returns the rate, in the given unit, at which the work was done if it took the given time.
func (w transferTotals) ratePerSecond(unit string, took time.Duration) float64 {
	if unit == unitMegabytesPerSecond {
		return w.bytes / 1e6 / took.Seconds()
	}
	return w.requests / took.Seconds()
}

// addRequest distributes a successful request and its bytes evenly over the time slices that it spans.
func (r *operationRecorder) addRequest(start, end time.Duration, bytes float64) {
	end = max(end, start+1)

	lastSlice := int(end / timeSliceLength)
	for len(r.timeSlices) <= lastSlice {
		r.timeSlices = append(r.timeSlices, transferTotals{})
	}

	for i := int(start / timeSliceLength); i <= lastSlice; i++ {
		sliceStart := time.Duration(i) * timeSliceLength
		overlap := min(sliceStart+timeSliceLength, end) - max(sliceStart, start)
		fraction := float64(overlap) / float64(end-start)

		r.timeSlices[i].bytes += bytes * fraction
		r.timeSlices[i].requests += fraction
	}
}

// addError counts a failed request, and keeps its message if it is one of the first few distinct ones.
func (r *operationRecorder) addError(err error) {
	r.errorCount++

	message := err.Error()
	if len(r.errorSamples) < maxErrorSamples && !slices.Contains(r.errorSamples, message) {
		r.errorSamples = append(r.errorSamples, message)
	}
}

// sumBetween returns the work done in the time slices that lie entirely between start and end, and their total length.
func (r *operationRecorder) sumBetween(start, end time.Duration) (total transferTotals, took time.Duration) {
	firstSlice := int((start + timeSliceLength - 1) / timeSliceLength)
	endSlice := int(end / timeSliceLength)

	for i := firstSlice; i < min(endSlice, len(r.timeSlices)); i++ {
		total.bytes += r.timeSlices[i].bytes
		total.requests += r.timeSlices[i].requests
	}
	return total, max(0, time.Duration(endSlice-firstSlice)*timeSliceLength)
}

// windowRate returns the rate, in the given unit, during the window of length RateWindow that begins at start.
func (r *operationRecorder) windowRate(start time.Duration, unit string) float64 {
	work, took := r.sumBetween(start, start+RateWindow)
	return work.ratePerSecond(unit, took)
}

// fillMeasurements sets the latencies and rates of step from the work done between start and end.
func (r *operationRecorder) fillMeasurements(step *StepResult, start, end time.Duration) {
	step.TTFB = r.ttfb.summarize()
	step.TTLB = r.ttlb.summarize()
	step.Requests = r.ttlb.histogram.TotalCount()

	total, took := r.sumBetween(start, end)
	step.Bytes = int64(total.bytes)
	step.Took = Seconds(took)
	if took == 0 {
		return
	}
	step.Rate = roundToHundredths(total.ratePerSecond(step.Unit, took))

	var rates []float64
	for windowStart := start; windowStart+RateWindow <= end; windowStart += RateWindow {
		rates = append(rates, r.windowRate(windowStart, step.Unit))
	}

	median, low, high := medianWithInterval(rates)
	step.Median = roundToHundredths(median)
	step.Low = roundToHundredths(low)
	step.High = roundToHundredths(high)
}

// A latencyHistogram records times from one microsecond to maxRecordedLatency, to three significant digits.
type latencyHistogram struct {
	histogram *hdrhistogram.Histogram
}

func newLatencyHistogram() latencyHistogram {
	return latencyHistogram{hdrhistogram.New(1, maxRecordedLatency.Microseconds(), 3)}
}

func (h latencyHistogram) record(latency time.Duration) {
	_ = h.histogram.RecordValue(min(latency, maxRecordedLatency).Microseconds())
}

// summarize returns the average and the percentiles of the recorded times, or nil if there are none.
func (h latencyHistogram) summarize() *LatencySummary {
	count := h.histogram.TotalCount()
	if count == 0 {
		return nil
	}

	toMillis := func(micros float64) float64 { return roundToThousandths(micros / 1000) }
	percentile := func(percent float64) float64 { return toMillis(float64(h.histogram.ValueAtQuantile(percent))) }

	return &LatencySummary{
		Avg:   toMillis(h.histogram.Mean()),
		Error: toMillis(meanMarginOfError(h.histogram.StdDev(), count)),
		Min:   percentile(0),
		P25:   percentile(25),
		P50:   percentile(50),
		P75:   percentile(75),
		P90:   percentile(90),
		P99:   percentile(99),
		Max:   percentile(100),
	}
}
