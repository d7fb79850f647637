package s3bench

import (
	"bytes"
	"encoding/csv"
	"encoding/xml"
	"errors"
	"io"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/ansi"
	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/schematest"
	"carbonio-check/report/terminal"
)

var manualLimits = Limits{Throughput: 100, TTFB: 50 * time.Millisecond, Stability: 2, WriteTime: time.Second}

// readStep returns a settled GET step with the given rate and average time to first byte.
func readStep(size int64, threads int, rate, ttfb float64) StepResult {
	return StepResult{
		Op:       OpGet,
		Size:     size,
		Threads:  threads,
		Requests: 500,
		Bytes:    int64(rate * 4e6),
		Took:     Seconds(4 * time.Second),
		Rate:     rate,
		Unit:     unitMegabytesPerSecond,
		Median:   rate,
		Low:      rate * 0.98,
		High:     rate * 1.02,
		TTFB:     latencyAround(ttfb),
		TTLB:     latencyAround(ttfb * 4),
		Ended:    EndedSettled,
	}
}

func latencyAround(avg float64) *LatencySummary {
	return &LatencySummary{
		Avg:   avg,
		Error: avg / 50,
		Min:   avg / 2,
		P25:   avg * 0.8,
		P50:   avg * 0.95,
		P75:   avg * 1.1,
		P90:   avg * 1.4,
		P99:   avg * 2,
		Max:   avg * 3,
	}
}

func ladderResult(steps ...StepResult) Result {
	result := Result{
		Schema:   ResultSchema,
		Tool:     "1.2.3",
		Node:     "mbox1.example.com",
		ID:       "0011223344556677",
		Endpoint: "https://s3.example.com",
		Bucket:   "carbonio-ha",
		Started:  time.Date(2026, 11, 21, 10, 0, 0, 0, time.UTC),
		Took:     Seconds(90 * time.Second),
		Payload:  "unsigned over TLS",
		Config: Config{
			Workload: WorkloadLadder,
			Sizes:    []int64{2 << 20},
			Threads:  []int{2, 4, 6},
			Duration: DefaultStepDuration,
			Objects:  DefaultMaxObjects,
			Bytes:    DefaultMaxBytes,
			Seed:     42,
		},
		Written: 1 << 30,
		Steps:   append([]StepResult{}, steps...),
		Left:    []string{},
	}

	result.ApplyLimits(manualLimits)
	return result
}

// withEndReason returns the step with a different reason for its end.
func withEndReason(step StepResult, reason string) StepResult {
	step.Ended = reason
	return step
}

// unsettledStep returns the step as if it had ended, for the given reason, while its rate was still varying.
func unsettledStep(step StepResult, reason string) StepResult {
	step.Low, step.High = step.Rate/2, step.Rate*2
	return withEndReason(step, reason)
}

// varyingRead returns a GET step that ran out of time while its rate still varied by 15 %.
func varyingRead(threads int, rate, ttfb float64) StepResult {
	step := readStep(2<<20, threads, rate, ttfb)
	step.Low, step.High = rate*0.85, rate*1.15
	return withEndReason(step, EndedDurationLimit)
}

// unmeasuredStep returns a GET step whose byte budget ran out before anything was measured.
func unmeasuredStep(threads int) StepResult {
	return StepResult{Op: OpGet, Size: 2 << 20, Threads: threads, Unit: unitMegabytesPerSecond, Ended: EndedByteLimit}
}

// manualLANExample returns the good example from the S3 benchmark page of the Carbonio manual.
func manualLANExample() Result {
	return ladderResult(readStep(2<<20, 2, 111.5, 6), readStep(2<<20, 4, 111.6, 8), readStep(2<<20, 6, 111.6, 10))
}

// manualWANExample returns the bad example from the S3 benchmark page of the Carbonio manual.
func manualWANExample() Result {
	return ladderResult(readStep(2<<20, 2, 17, 10), readStep(2<<20, 4, 17, 12), readStep(2<<20, 6, 17, 14))
}

func TestJudge(t *testing.T) {
	put := readStep(2<<20, 2, 400, 1)
	put.Op = OpPut

	brief := varyingRead(2, 500, 500)
	brief.Took = Seconds(time.Second)

	tests := map[string]struct {
		result Result
		want   string // want has the first letter of the verdicts on throughput, TTFB and stability.
	}{
		"the manual's good example": {manualLANExample(), "ooo"},
		"the manual's bad example":  {manualWANExample(), "boo"},
		"slow first byte": {
			ladderResult(readStep(2<<20, 2, 120, 60), readStep(2<<20, 4, 120, 61), readStep(2<<20, 6, 120, 62)),
			"obo",
		},
		"exactly at the limits": {
			ladderResult(readStep(2<<20, 2, 100, 50), readStep(2<<20, 4, 100, 50), readStep(2<<20, 6, 100, 50)),
			"obo",
		},
		"first byte grows too much": {
			ladderResult(readStep(2<<20, 2, 120, 10), readStep(2<<20, 4, 120, 20), readStep(2<<20, 6, 120, 60)),
			"obb",
		},
		"first byte grows but stays fast": {
			ladderResult(readStep(2<<20, 2, 120, 1), readStep(2<<20, 4, 120, 4), readStep(2<<20, 6, 120, 9)),
			"ooo",
		},
		"throughput falls": {
			ladderResult(readStep(2<<20, 2, 300, 6), readStep(2<<20, 4, 200, 6), readStep(2<<20, 6, 120, 6)),
			"oob",
		},
		"throughput grows with the threads": {
			ladderResult(readStep(2<<20, 2, 40, 6), readStep(2<<20, 4, 80, 6), readStep(2<<20, 6, 160, 6)),
			"ooo",
		},
		"interrupted after one step": {ladderResult(readStep(2<<20, 2, 120, 6)), "ouu"},
		"slow, and interrupted":      {ladderResult(readStep(2<<20, 2, 20, 60)), "ubu"},
		"the fastest did not settle": {
			ladderResult(readStep(2<<20, 2, 80, 6), unsettledStep(readStep(2<<20, 4, 120, 6), EndedDurationLimit),
				readStep(2<<20, 6, 90, 6)),
			"uou",
		},
		"one step is fast enough, and another is far too slow": {
			ladderResult(readStep(2<<20, 2, 120, 6), unsettledStep(readStep(2<<20, 4, 20, 90), EndedDurationLimit),
				readStep(2<<20, 6, 120, 6)),
			"obb",
		},
		"throughput falls without settling": {
			ladderResult(readStep(2<<20, 2, 300, 6), readStep(2<<20, 4, 300, 6),
				unsettledStep(readStep(2<<20, 6, 20, 6), EndedObjectLimit)),
			"oob",
		},
		"the byte budget ran out": {
			ladderResult(readStep(2<<20, 2, 120, 6), readStep(2<<20, 4, 120, 6), unmeasuredStep(6)),
			"ouu",
		},
		"time ran out with a narrow interval": {
			ladderResult(readStep(2<<20, 2, 120, 6), withEndReason(readStep(2<<20, 4, 120, 6), EndedDurationLimit),
				readStep(2<<20, 6, 120, 6)),
			"ooo",
		},
		"rates vary far above the limit": {
			ladderResult(varyingRead(2, 200, 2), varyingRead(4, 200, 8), varyingRead(6, 200, 12)),
			"ooo",
		},
		"rates vary far below the limit": {
			ladderResult(varyingRead(2, 40, 70), varyingRead(4, 40, 70), varyingRead(6, 40, 70)),
			"bbo",
		},
		"values vary near the limits": {
			ladderResult(varyingRead(2, 110, 45), varyingRead(4, 95, 55), varyingRead(6, 110, 45)),
			"uuo",
		},
		"first byte grows on a slow link": {
			ladderResult(readStep(2<<20, 2, 48, 4), readStep(2<<20, 4, 48, 9), readStep(2<<20, 6, 48, 14)),
			"boo",
		},
		"first byte grows on a full link": {
			ladderResult(readStep(2<<20, 2, 118, 11), readStep(2<<20, 4, 118, 23), readStep(2<<20, 6, 118, 38)),
			"ooo",
		},
		"too short to judge": {ladderResult(brief), "uuu"},
		"only writes":        {ladderResult(put), "uuu"},
		"no steps":           {ladderResult(), "uuu"},
	}

	for name, test := range tests {
		got := ""
		for _, v := range test.result.Verdicts {
			got += v.Verdict[:1]
		}

		assert.Equal(t, test.want, got, "%s: %+v", name, test.result.Verdicts)

		want := map[bool]string{true: VerdictBelowPolicy, false: VerdictOK}[strings.Contains(test.want, "b")]
		if want == VerdictOK && strings.Contains(test.want, "u") {
			want = VerdictUndetermined
		}

		assert.Equal(t, want, test.result.Verdict, name)
	}

	mixed := manualLANExample()
	mixed.Config.Workload = WorkloadMail
	mixed.ApplyLimits(manualLimits)
	assert.Equal(t, VerdictNotJudged, mixed.Verdict)
}

func TestSettled(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	rates := func(n int, rate func(i int) float64) []float64 {
		samples := make([]float64, n)
		for i := range samples {
			samples[i] = rate(i) * (1 + 0.03*random.NormFloat64())
		}
		return samples
	}

	even := func(int) float64 { return 100 }
	assert.True(t, hasRateSettled(rates(20, even)))
	assert.False(t, hasRateSettled(rates(minSettledWindows-1, even)), "too few")
	assert.False(t, hasRateSettled(rates(20, func(i int) float64 { return 100 + float64(i)*5 })), "still growing")
	assert.False(t, hasRateSettled(rates(20, func(i int) float64 { return 100 + 60*float64(i%2) })), "jumps")
	assert.False(t, hasRateSettled(rates(20, func(i int) float64 { return 100 + 20*float64(i/10) })), "a step in the middle")
	assert.False(t, hasRateSettled(rates(400, func(i int) float64 { return 100 + float64(i)/10 })),
		"growing slowly, for long")
	assert.False(t, hasRateSettled(make([]float64, 20)), "all rates are zero")
	assert.True(t, hasRateSettled(append(rates(20, even), 0, 500)), "outliers do not move the median")
}

// The confidence interval must contain the true median in about 95 % of the samples.
func TestMedianInterval(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))

	held := 0
	for range 2000 {
		sample := make([]float64, 30)
		for i := range sample {
			sample[i] = random.ExpFloat64()
		}

		if _, low, high := medianWithInterval(sample); low <= 0.6931 && 0.6931 <= high {
			held++
		}
	}

	assert.InDelta(t, 0.95, float64(held)/2000, 0.035)
}

func TestAddRequestConservesTotals(t *testing.T) {
	var recorder operationRecorder
	recorder.addRequest(3*time.Millisecond, 47*time.Millisecond, 1000)
	recorder.addRequest(20*time.Millisecond, 20*time.Millisecond, 500)
	sum, took := recorder.sumBetween(0, 60*time.Millisecond)

	assert.InDelta(t, 1500, sum.bytes, 1e-6)
	assert.InDelta(t, 2, sum.requests, 1e-6)
	assert.Equal(t, 60*time.Millisecond, took)

	part, _ := recorder.sumBetween(10*time.Millisecond, 20*time.Millisecond)
	assert.InDelta(t, 1000.0/4.4, part.bytes, 1e-6)
}

func TestCompare(t *testing.T) {
	older, newer := manualLANExample(), manualLANExample()
	newer.Steps[0] = readStep(2<<20, 2, 80, 6.01) // The rate is worse, and the latency is unchanged.
	newer.Steps[1] = readStep(2<<20, 4, 113, 4)   // The rate is unchanged, and the latency is better.
	newer.Steps[2].Threads = 8

	changes := map[string]MetricChange{}
	for _, c := range CompareResults(older, newer) {
		changes[strings.TrimSpace(c.Step+" "+c.What)] = c
	}

	first, second := changes["GET 2 MiB, 2 threads MB/s"], changes["GET 2 MiB, 4 threads TTFB ms"]
	assert.True(t, first.Real && !first.Better, first)
	assert.False(t, changes["GET 2 MiB, 2 threads TTFB ms"].Real)
	assert.False(t, changes["GET 2 MiB, 4 threads MB/s"].Real)
	assert.True(t, second.Real && second.Better, second)
	assert.Equal(t, "old", changes["GET 2 MiB, 6 threads"].Only)
	assert.Equal(t, "new", changes["GET 2 MiB, 8 threads"].Only)

	wide, narrow := intervalEstimate{100, 70, 130}, intervalEstimate{100, 99.9, 100.1}
	assert.False(t, compareEstimates("", "", wide, intervalEstimate{125, 95, 155}, false).Real,
		"far apart, but neither is certain")
	assert.False(t, compareEstimates("", "", narrow, intervalEstimate{103, 102.9, 103.1}, false).Real,
		"certain, but within the variation between runs")
	assert.False(t,
		compareEstimates("", "", intervalEstimate{100, 100, 100}, intervalEstimate{200, 200, 200}, false).Real,
		"a single window")
	assert.True(t, compareEstimates("", "", narrow, intervalEstimate{110, 109, 111}, false).Real)

	for _, c := range CompareResults(older, older) {
		assert.False(t, c.Real, c)
	}
}

// slowWritesResult returns a result with good reads, in which each write takes two seconds.
func slowWritesResult() Result {
	write := readStep(64<<10, 2, 0.06, 500)
	write.Op = OpPut
	write.Shortened = true

	return ladderResult(append([]StepResult{write}, manualLANExample().Steps...)...)
}

func troubledResult() Result {
	result := manualWANExample()
	result.Steps[1].Throttled = 12
	result.Steps[1].Errors = 3
	result.Steps[1].Samples = []string{"get: Access Denied (AccessDenied, HTTP 403)"}
	result.Steps[2].Ended = EndedDurationLimit
	result.Steps[2].Low = 10
	result.Steps[2].High = 24
	write := readStep(2<<20, 2, 9.5, 200)
	write.Op = OpPut

	nothing := StepResult{
		Op:      OpPut,
		Size:    2 << 20,
		Threads: 4,
		Unit:    unitMegabytesPerSecond,
		Ended:   EndedAllFailed,
		Errors:  9,
		Samples: []string{"put: <script>alert(1)</script>"},
	}

	result.Steps = append([]StepResult{write, nothing}, result.Steps...)
	result.Interrupted = true
	result.Stopped = "the bucket is full"
	result.Notes = []string{"bucket versioning is enabled, so the cleanup also removes old versions of the test objects"}
	result.Left = []string{"carbonio-check/0011223344556677/2097152/1"}
	return result
}

// Every output format must show an unmeasured value as absent rather than as zero.
func TestUnmeasuredValuesAreAbsent(t *testing.T) {
	result := ladderResult(readStep(2<<20, 2, 120, 6), unmeasuredStep(4),
		unsettledStep(readStep(2<<20, 6, 120, 6), EndedDurationLimit))
	want := "reads of 2 MiB (4 threads) were not measured; reads of 2 MiB (6 threads) need a longer measurement; " +
		"run s3bench with --duration 30s --bytes 16GiB, which can take 1 minute in all"
	assert.Equal(t, want, result.Verdicts[2].Message)

	var asJSON, asCSV, asTTY, asHTML bytes.Buffer
	require.NoError(t, WriteJSON(&asJSON, result))
	require.NoError(t, WriteCSV(&asCSV, result))
	require.NoError(t, WriteTTY(&asTTY, result, terminal.Terminal{Width: 80, Verbose: true}))
	require.NoError(t, WriteHTML(&asHTML, result))
	assert.Equal(t, 1, strings.Count(asJSON.String(), `"rate": null`))

	rows, err := csv.NewReader(&asCSV).ReadAll()
	require.NoError(t, err)

	for _, column := range []string{"rate", "rate_median", "rate_low", "rate_high", "ttfb_avg_ms"} {
		assert.Empty(t, rows[2][slices.Index(rows[0], column)], column)
	}

	assert.Regexp(t, `(?m)^ +4 +–  +– `, asTTY.String())
	assert.NotContains(t, asTTY.String(), "0.00")
	assert.Contains(t, asHTML.String(), "<tr><td>4</td><td><b>–</b></td>")
	assert.NotContains(t, asHTML.String(), "rate, 4 threads")
	assert.Equal(t, 9*2, strings.Count(asHTML.String(), "<polyline"), "each of nine lines has a gap")

	later := ladderResult(readStep(2<<20, 2, 120, 6), readStep(2<<20, 4, 120, 6), readStep(2<<20, 6, 120, 6))
	for _, c := range CompareResults(result, later) {
		assert.True(t, c.Old != 0 && c.New != 0 || c.Only == "new", c)
	}
}

// Each policy limit must be drawn in exactly the charts that it applies to.
func TestLimitsAreDrawn(t *testing.T) {
	small := readStep(64<<10, 2, 40, 6)
	put := readStep(2<<20, 2, 80, 6)
	put.Op = OpPut
	result := ladderResult(put, small, readStep(2<<20, 2, 120, 6))
	result.Config.Sizes = []int64{64 << 10, 2 << 20}

	labels := map[string][]string{}
	for _, group := range groupSteps(result.Steps) {
		for _, chart := range buildCharts(result, group, nil) {
			if chart.Limit != nil {
				labels[group[0].name()] = append(labels[group[0].name()], chart.Title+": "+chart.Limit.Label)
				assert.Greater(t, chart.Limit.At, standardChartFrame.Top-0.1)
				assert.Less(t, chart.Limit.At, standardChartFrame.Bottom)
			}
		}
	}

	assert.Equal(t, map[string][]string{
		"GET 64 KiB": {"Read 64 KiB: time to first byte, ms: average below 50"},
		"GET 2 MiB":  {"Read 2 MiB: speed, MB/s: needs 100", "Read 2 MiB: time to first byte, ms: average below 50"},
	}, labels)
}

// An HTML table must have at most eleven columns, because no more fit on a printed page.
func TestPrintedPageIsWhole(t *testing.T) {
	var output bytes.Buffer
	require.NoError(t, WriteHTML(&output, troubledResult()))

	for _, row := range regexp.MustCompile(`(?s)<tr>.*?</tr>`).FindAllString(output.String(), -1) {
		columns := strings.Count(row, "<td") + strings.Count(row, "<th")
		if strings.Contains(row, `colspan="8"`) {
			columns += 7
		}
		assert.Equal(t, 11, columns, row)
	}

	assert.Regexp(t, `(?s)@media print \{.*\.wide \{ overflow: visible; \}`, output.String())
}

func TestTTY(t *testing.T) {
	tests := map[string]struct {
		result Result
		term   terminal.Terminal
	}{
		"good":        {manualLANExample(), terminal.Terminal{Width: 80}},
		"wide":        {manualLANExample(), terminal.Terminal{Width: 130, Verbose: true}},
		"verbose":     {troubledResult(), terminal.Terminal{Width: 80, Verbose: true}},
		"slow-writes": {slowWritesResult(), terminal.Terminal{Width: 60}},
		"troubled":    {troubledResult(), terminal.Terminal{Width: 80}},
		"ascii":       {troubledResult(), terminal.Terminal{Width: 80, ASCII: true}},
	}

	for name, test := range tests {
		var output bytes.Buffer
		require.NoError(t, WriteTTY(&output, test.result, test.term))
		checkstest.Golden(t, "testdata/"+name+".txt", output.String())

		for line := range strings.Lines(output.String()) {
			assert.LessOrEqual(t, ansi.StringWidth(strings.TrimRight(line, "\n")), test.term.Width, line)
		}

		assert.NotContains(t, output.String(), "\x1b")

		var coloured bytes.Buffer
		test.term.Color = true
		require.NoError(t, WriteTTY(&coloured, test.result, test.term))
		assert.Equal(t, output.String(), ansi.Strip(coloured.String()), "colours do not change the text")

		if test.term.ASCII {
			assert.NotRegexp(t, `[^\x00-\x7f]`, output.String())
		}
	}
}

func TestJSONFollowsItsSchema(t *testing.T) {
	schema := schematest.CompileClosed(t, "../docs/s3bench.schema.json")

	mail := troubledResult()
	mail.Config = Config{Workload: WorkloadMail}.WithDefaults()
	mail.ApplyLimits(manualLimits)

	for _, result := range []Result{manualLANExample(), manualWANExample(), troubledResult(), slowWritesResult(), mail, ladderResult()} {
		var output bytes.Buffer
		require.NoError(t, WriteJSON(&output, result))

		v, err := jsonschema.UnmarshalJSON(bytes.NewReader(output.Bytes()))
		require.NoError(t, err)
		require.NoError(t, schema.Validate(v), output.String())

		again, err := ParseResult(output.Bytes())
		require.NoError(t, err)
		assert.Equal(t, result.Steps, again.Steps)
		assert.Equal(t, result.Config, again.Config)
	}

	_, err := ParseResult([]byte(`{"schema":"carbonio-check/report/v1"}`))
	assert.Error(t, err)
}

func TestCSV(t *testing.T) {
	result := troubledResult()
	result.Node = "=cmd()"
	var b bytes.Buffer
	require.NoError(t, WriteCSV(&b, result))

	rows, err := csv.NewReader(&b).ReadAll()
	require.NoError(t, err)
	require.Len(t, rows, 1+len(result.Steps))
	assert.Equal(t, "'=cmd()", rows[1][0])

	column := slices.Index(rows[0], "throttled")
	assert.Equal(t, "12", rows[4][column])
	assert.Empty(t, rows[2][slices.Index(rows[0], "ttlb_avg_ms")])
}

func TestHTMLIsSelfContained(t *testing.T) {
	for _, result := range []Result{manualLANExample(), troubledResult(), ladderResult()} {
		result.Node = `"><img src=x onerror=alert(1)>`
		result.Bucket = `'<b`
		result.Notes = []string{"100%s & more"}
		var b bytes.Buffer
		require.NoError(t, WriteHTML(&b, result))

		page := b.String()
		assert.NotRegexp(t, `(?i)<script|<img|<link|@import|url\(|src=|href=|ZgotmplZ|NaN|Inf`,
			regexp.MustCompile(`&[a-z#0-9]+;[^<]*`).ReplaceAllString(page, ""))
		assert.NotContains(t, page, "%!", "no format verb lacks its argument")
		assert.Contains(t, page, "100%s &amp; more")

		for _, s := range result.Steps {
			assert.Contains(t, page, s.formatRate())
		}
		requireWellFormedHTML(t, page)
	}
}

// requireWellFormedHTML verifies that every element of the page is closed in the right place.
func requireWellFormedHTML(t *testing.T, page string) {
	t.Helper()
	_, page, _ = strings.Cut(page, "\n") // Skip the doctype line.
	decoder := xml.NewDecoder(strings.NewReader(page))

	for {
		_, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			return
		}
		require.NoError(t, err)
	}
}

func TestFormatSize(t *testing.T) {
	tests := map[int64]string{
		0:        "0 B",
		1023:     "1023 B",
		1024:     "1 KiB",
		64 << 10: "64 KiB",
		1536:     "1.5 KiB",
		4 << 20:  "4 MiB",
		5 << 40:  "5 TiB",
	}

	for n, want := range tests {
		assert.Equal(t, want, FormatSize(n))
	}
}

// The random mail sizes must have the distribution that is documented at mailMedianBytes.
func TestMailSizes(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	var sizes []int64
	sum := 0.0
	for range 100_000 {
		size := randomMailSize(random.NormFloat64())
		sizes = append(sizes, size)
		sum += float64(size)
	}

	slices.Sort(sizes)
	assert.InEpsilon(t, mailMedianBytes, sizes[len(sizes)/2], 0.05)
	assert.InEpsilon(t, 85<<10, sum/float64(len(sizes)), 0.05)
	assert.InEpsilon(t, 330<<10, sizes[len(sizes)*95/100], 0.1)
	assert.GreaterOrEqual(t, sizes[0], int64(minMailBytes))
	assert.LessOrEqual(t, sizes[len(sizes)-1], int64(maxMailBytes))
}

func FuzzRead(f *testing.F) {
	var b bytes.Buffer
	_ = WriteJSON(&b, manualLANExample())
	f.Add(b.Bytes())

	f.Fuzz(func(t *testing.T, text []byte) {
		result, err := ParseResult(text)
		if err != nil {
			return
		}
		CompareResults(result, result)
		result.ApplyLimits(manualLimits)
	})
}
