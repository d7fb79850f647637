// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package checkstest

import (
	"testing"
	"testing/fstest"
	"time"

	"carbonio-check/checks"
)

// Deprecated: Use [TestingT].
type T = TestingT

// Deprecated: Use testing/synctest.
func Unhurried(t *testing.T, than time.Duration, attempt func(t *Attempt)) {
	RetryIfOverloaded(t, than, attempt)
}

// Deprecated: Use [ReadCases].
func Cases(t *testing.T, m *checks.Module, folder string) []Case { return ReadCases(t, m, folder) }

// Deprecated: Use [Case.CompareWithWant].
func (c Case) Want(t *testing.T, got string) { c.CompareWithWant(t, got) }

// Deprecated: Use [RunCases].
func Judge(t *testing.T, m *checks.Module) { RunCases(t, m) }

// Deprecated: Use [RequireValidFindings].
func Honest(t *testing.T, m *checks.Module, findings []checks.Finding, clusters []checks.Cluster) {
	RequireValidFindings(t, m, findings, clusters)
}

// Deprecated: Use [RenderFindings].
func Render(findings []checks.Finding) string { return RenderFindings(findings) }

// Deprecated: Use [RequireValidModule].
func Catalogue(t *testing.T, m *checks.Module) { RequireValidModule(t, m) }

// Deprecated: Use [ObserveAndJudge].
func Findings(t *testing.T, m *checks.Module, scope checks.Scope, host checks.Host) []checks.Finding {
	return ObserveAndJudge(t, m, scope, host)
}

// Deprecated: Use [StrictDecoder].
func Strict(text []byte) func(into any) error { return StrictDecoder(text) }

// Deprecated: Use [DenyingFS].
type Closed = DenyingFS

// Deprecated: Use [RequireNoInjection].
func Pasteable(t *testing.T, m *checks.Module, cases []Case) { RequireNoInjection(t, m, cases) }

// Deprecated: Use [RequireHarmlessRemedy].
func Harmless(t *testing.T, check *checks.Check, remedy checks.Remedy) {
	RequireHarmlessRemedy(t, check, remedy)
}

// Deprecated: Use [AssertSameItems].
func Same(t testing.TB, want, got []string, about ...string) { AssertSameItems(t, want, got, about...) }

// Deprecated: Use [SkipUnlessRoot].
func Root(t *testing.T) { SkipUnlessRoot(t) }

// Deprecated: Use [Disk.RunRemedy].
func (d Disk) Paste(t *testing.T, remedy string, programs ...string) {
	d.RunRemedy(t, remedy, programs...)
}

// Deprecated: Use [FakeCommands].
func Commands(outputs map[string]string) checks.Command { return FakeCommands(outputs) }

// Deprecated: Use [FakeFiles].
func Files(files map[string]string) fstest.MapFS { return FakeFiles(files) }

// Deprecated: Use [FakeMachine].
type Machine = FakeMachine

// Deprecated: Use [FakeNetwork].
type Network = FakeNetwork
