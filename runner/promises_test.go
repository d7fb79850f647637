package runner

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// A failure that a failover needs withdraws the promise, and the promise never changes the verdict.
func TestWithdrawnPromise(t *testing.T) {
	probe := newProbe(0, observeConstant)
	ping, port, tolerance := newCheck("m.ping", probe), newCheck("m.port", probe), newCheck("m.tolerance", probe)
	tolerance.Clusters = true
	n1 := fromVantage("n1")

	closedPort := port.Fail(n1, "n2", "the port is closed").CausedBy(ping.Ref("n2"))
	answers, silent := ping.Pass(n1, "n2", "responds"), ping.Fail(n1, "n2", "does not respond")
	until := parseDate(t, "2027-03-01")
	waivePort := []checks.Waiver{{Check: port.ID, Accept: checks.Fail, Reason: "known", Until: until}}

	tests := map[string]struct {
		ping        checks.Finding
		waivers     []checks.Waiver
		windows     []checks.MaintenanceWindow
		only, skip  []string
		wantStatus  checks.Status
		wantCause   *checks.FindingRef
		wantWaived  bool
		wantVerdict Verdict
	}{
		"a failure": {ping: answers, wantStatus: checks.Skip, wantCause: new(port.Ref("n2")), wantVerdict: VerdictNotReady},
		"a folded failure": {
			ping: silent, wantStatus: checks.Skip, wantCause: new(ping.Ref("n2")), wantVerdict: VerdictNotReady,
		},
		"a waived failure": {
			ping: answers, waivers: waivePort,
			wantStatus: checks.Skip, wantCause: new(port.Ref("n2")), wantWaived: true, wantVerdict: VerdictReady,
		},
		"maintenance": {
			ping: silent, windows: []checks.MaintenanceWindow{{Node: "n2", Until: until, Reason: "updates"}},
			wantStatus: checks.Skip, wantCause: new(ping.Ref("n2")), wantWaived: true, wantVerdict: VerdictInMaintenance,
		},
		"a skipped check": {ping: answers, skip: []string{port.ID}, wantStatus: checks.Skip, wantVerdict: VerdictPassed},
		"a check that is not selected": {
			ping: answers, only: []string{tolerance.ID}, wantStatus: checks.Warn, wantVerdict: VerdictPassed,
		},
		"a waived check that is not selected": {
			ping: answers, only: []string{tolerance.ID}, waivers: waivePort, wantStatus: checks.Skip, wantVerdict: VerdictPassed,
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			module := newModule(nil, ping, port, tolerance)
			module.Judge = func(checks.Scope, checks.Observations) ([]checks.Finding, []checks.Cluster) {
				members := []string{"n1", "n2"}
				return []checks.Finding{test.ping, closedPort, tolerance.Pass(n1, "m", "can lose 1 more")}, []checks.Cluster{{
					Check:    tolerance,
					Vantage:  "n1",
					Service:  "m",
					Members:  members,
					Able:     members,
					Needs:    1,
					Requires: map[string][]checks.FindingRef{"n2": {port.Ref("n2")}},
				}}
			}
			suite := newSuite(t, module)

			run := MergedRun{Scope: checks.Scope{
				Topology: platform.Topology{Nodes: []platform.Node{{Name: "n1"}, {Name: "n2"}}},
				Vantages: []checks.Vantage{{Node: "n1"}},
				Settings: checks.Settings{},
			}}
			run.Run.Started = time.Date(2027, 1, 31, 12, 0, 0, 0, time.UTC)
			run.Asked = Selection{requested: test.only, skipped: test.skip}
			checks.Waivers.Set(run.Scope.Settings, test.waivers)
			checks.MaintenanceWindowsSetting.Set(run.Scope.Settings, test.windows)

			judgement := Judge(suite, withAllProbesPlanned(suite, run))
			promise := judgement.Findings[slices.IndexFunc(judgement.Findings, func(f checks.Finding) bool {
				return f.Check == tolerance
			})]

			require.Equal(t, test.wantStatus, promise.Status)
			require.Equal(t, test.wantCause, promise.Cause)
			require.Equal(t, test.wantWaived, promise.Waived != nil)
			require.Equal(t, test.wantVerdict, judgement.Verdict)
			require.Equal(t, []string{"n1"}, judgement.Clusters[0].Able)
			require.Equal(t, []string{"n2"}, judgement.Clusters[0].Unseen)
		})
	}
}
