// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package s3bench

import (
	"io"
	"time"

	"carbonio-check/report/terminal"
)

// Deprecated: Use [ResultSchema].
const Schema = ResultSchema

// Deprecated: Use [WorkloadLadder].
const Ladder = WorkloadLadder

// Deprecated: Use [WorkloadMail].
const Mail = WorkloadMail

// Deprecated: Use [WorkloadMultipart].
const Multipart = WorkloadMultipart

// Deprecated: Use [WorkloadList].
const List = WorkloadList

// Deprecated: Use [Config.Validate].
func (c Config) Check() error { return c.Validate() }

// Deprecated: Use [Config.MaxRunTime].
func (c Config) Longest() time.Duration { return c.MaxRunTime() }

// Deprecated: Use [DefaultStepDuration].
const DefaultDuration = DefaultStepDuration

// Deprecated: Use [DefaultMaxObjects].
const DefaultObjects = DefaultMaxObjects

// Deprecated: Use [DefaultMaxBytes].
const DefaultBytes = DefaultMaxBytes

// Deprecated: Use [ProgressUpdate].
type Update = ProgressUpdate

// Deprecated: Use [ErrObjectLock].
var ErrLocked = ErrObjectLock

// Deprecated: Use [OpPut].
const PUT = OpPut

// Deprecated: Use [OpGet].
const GET = OpGet

// Deprecated: Use [OpDelete].
const DELETE = OpDelete

// Deprecated: Use [OpList].
const LIST = OpList

// Deprecated: Use [OpMultipart].
const MULTIPART = OpMultipart

// Deprecated: Use [StepResult].
type Step = StepResult

// Deprecated: Use [LatencySummary].
type Latency = LatencySummary

// Deprecated: Use [EndedSettled].
const Settled = EndedSettled

// Deprecated: Use [EndedDurationLimit].
const TimeUp = EndedDurationLimit

// Deprecated: Use [EndedObjectLimit].
const ObjectsUp = EndedObjectLimit

// Deprecated: Use [EndedByteLimit].
const BytesUp = EndedByteLimit

// Deprecated: Use [EndedAllFailed].
const Failing = EndedAllFailed

// Deprecated: Use [EndedBucketFull].
const NoRoom = EndedBucketFull

// Deprecated: Use [EndedRunDeadline].
const OutOfTime = EndedRunDeadline

// Deprecated: Use [EndedInterrupted].
const Interruption = EndedInterrupted

// Deprecated: Use [WriteJSON].
func JSON[R Result | MultiNodeResult](w io.Writer, r R) error { return WriteJSON[R](w, r) }

// Deprecated: Use [FormatSize].
func Size(n int64) string { return FormatSize(n) }

// Deprecated: Use [RateWindow].
const WindowTime = RateWindow

// Deprecated: Use [MultiNodeResult].
type Together = MultiNodeResult

// Deprecated: Use [MultiNodeSchema].
const TogetherSchema = MultiNodeSchema

// Deprecated: Use [NodeResults].
type Share = NodeResults

// Deprecated: Use [StepTotal].
type Sum = StepTotal

// Deprecated: Use [NewMultiNodeResult].
func NewTogether(nodes []NodeResults, l Limits) MultiNodeResult { return NewMultiNodeResult(nodes, l) }

// Deprecated: Use [WriteMultiNodeTTY].
func TogetherTTY(w io.Writer, t MultiNodeResult, term terminal.Terminal) error {
	return WriteMultiNodeTTY(w, t, term)
}

// Deprecated: Use [VerdictOK].
const OK = VerdictOK

// Deprecated: Use [VerdictBelowPolicy].
const Below = VerdictBelowPolicy

// Deprecated: Use [VerdictUndetermined].
const Undetermined = VerdictUndetermined

// Deprecated: Use [VerdictNotJudged].
const Unjudged = VerdictNotJudged

// Deprecated: Use [CriterionThroughput].
const Throughput = CriterionThroughput

// Deprecated: Use [CriterionTTFB].
const TTFB = CriterionTTFB

// Deprecated: Use [CriterionStability].
const Stability = CriterionStability

// Deprecated: Use [Result.HasMeasurements].
func (r Result) Measured() bool { return r.HasMeasurements() }

// Deprecated: Use [Result.ApplyLimits].
func (r *Result) JudgeBy(l Limits) { r.ApplyLimits(l) }

// Deprecated: Use [ParseResult].
func Read(b []byte) (Result, error) { return ParseResult(b) }

// Deprecated: Use [MetricChange].
type Change = MetricChange

// Deprecated: Use [CompareResults].
func Compare(older, newer Result) []MetricChange { return CompareResults(older, newer) }

// Deprecated: Use [WriteDiff].
func Diff(w io.Writer, names [2]string, a, b []byte) (worse bool, err error) {
	return WriteDiff(w, names, a, b)
}

// Deprecated: Use [WriteCSV].
func CSV(w io.Writer, r Result) error { return WriteCSV(w, r) }

// Deprecated: Use [WriteHTML].
func HTML(w io.Writer, r Result) error { return WriteHTML(w, r) }

// Deprecated: Use [WriteTTY].
func TTY(w io.Writer, r Result, t terminal.Terminal) error { return WriteTTY(w, r, t) }
