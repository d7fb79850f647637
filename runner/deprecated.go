// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package runner

import (
	"context"
	"encoding/json"
	"io"

	"carbonio-check/checks"
)

// Deprecated: Use [MergedRun].
type Record = MergedRun

// Deprecated: Use [PlannedTargets].
type Planned = PlannedTargets

// Deprecated: Use [Plan.Targets].
func (p Plan) Planned() PlannedTargets { return p.Targets() }

// Deprecated: Use [UserSettings].
func Given(suite checks.Suite, scope checks.Scope) map[string]json.RawMessage {
	return UserSettings(suite, scope)
}

// Deprecated: Use [DescribeJSONError].
func Altered(err error) error { return DescribeJSONError(err) }

// Deprecated: Use [Selection.ForRetry].
func (s Selection) Again(ids []string) Selection { return s.ForRetry(ids) }

// Deprecated: Use [Selection.RequestedNames].
func (s Selection) Asked() []string { return s.RequestedNames() }

// Deprecated: Use [Selection.HasOnlyModules].
func (s Selection) Only(subjects ...string) bool { return s.HasOnlyModules(subjects...) }

// Deprecated: Use [Selection.RunsAnywhere].
func (s Selection) Anywhere() bool { return s.RunsAnywhere() }

// Deprecated: Use [Selection.IsAll].
func (s Selection) All() bool { return s.IsAll() }

// Deprecated: Use [Selection.IsNamed].
func (s Selection) Named(checkID string) bool { return s.IsNamed(checkID) }

// Deprecated: Use [Selection.IsRequested].
func (s Selection) AskedFor(checkID string) bool { return s.IsRequested(checkID) }

// Deprecated: Use [Selection.SkippedNames].
func (s Selection) Skipped() []string { return s.SkippedNames() }

// Deprecated: Use [AllChecksKeyword].
const All = AllChecksKeyword

// Deprecated: Use [Node.ApplyRetry].
func (n *Node) Retried(later Node) { n.ApplyRetry(later) }

// Deprecated: Use [Node.UpdateObservations].
func (n *Node) Renew(later Node) { n.UpdateObservations(later) }

// Deprecated: Use [MergedRun.UnknownMaintenanceNodeNotes].
func (r MergedRun) Misnamed() []string { return r.UnknownMaintenanceNodeNotes() }

// Deprecated: Use [MergedRun.NoteIncompatibilities].
func (r *MergedRun) Compare(suite checks.Suite, tool string) { r.NoteIncompatibilities(suite, tool) }

// Deprecated: Use [Judgement.ChecksToRetry].
func (j Judgement) Failing() []string { return j.ChecksToRetry() }

// Deprecated: Use [PredictSkipReasons].
func Inapplicable(
	ctx context.Context,
	suite checks.Suite,
	sel Selection,
	scope checks.Scope,
	host checks.Host,
	opts Options,
) (map[*checks.Check]string, error) {
	return PredictSkipReasons(ctx, suite, sel, scope, host, opts)
}

// Deprecated: Use [VerdictReady].
const Ready = VerdictReady

// Deprecated: Use [VerdictNotReady].
const NotReady = VerdictNotReady

// Deprecated: Use [VerdictPassed].
const Passed = VerdictPassed

// Deprecated: Use [VerdictFailed].
const Failed = VerdictFailed

// Deprecated: Use [VerdictUndetermined].
const Undetermined = VerdictUndetermined

// Deprecated: Use [VerdictNothingChecked].
const NothingChecked = VerdictNothingChecked

// Deprecated: Use [PlannedTarget].
type Target = PlannedTarget

// Deprecated: Use [FileHeader].
type Header = FileHeader

// Deprecated: Use [FileTrailer].
type Trailer = FileTrailer

// Deprecated: Use [RunInfo].
type Run = RunInfo

// Deprecated: Use [WriteObservations].
func Write(w io.Writer, n Node) error { return WriteObservations(w, n) }

// Deprecated: Use [KindPlanFailure].
const KindPlan = KindPlanFailure

// Deprecated: Use [MaxObservationBytes].
const MaxObservation = MaxObservationBytes
