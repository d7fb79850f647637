package runner

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/platform"
)

func parseDate(t testing.TB, text string) (d checks.Date) {
	t.Helper()
	require.NoError(t, d.UnmarshalText([]byte(text)))
	return d
}

// A waived finding keeps its status, and only the verdict changes.
func TestWaive(t *testing.T) {
	probe := newProbe(0, observeConstant)
	ping := newCheck("m.ping", probe)
	port := newCheck("m.port", probe)
	cluster := newCheck("m.cluster", probe)
	port.Needs = []*checks.Check{ping}
	n1, n2, platformWide := fromVantage("n1"), fromVantage("n2"), fromVantage("")
	now := time.Date(2027, 1, 31, 12, 0, 0, 0, time.UTC)

	waiver := func(change func(*checks.Waiver)) []checks.Waiver {
		w := checks.Waiver{Check: "m.ping", Accept: checks.Fail, Reason: "known", Until: parseDate(t, "2027-03-01")}
		if change != nil {
			change(&w)
		}
		return []checks.Waiver{w}
	}

	until := func(text string) []checks.Waiver {
		return waiver(func(w *checks.Waiver) { w.Until = parseDate(t, text) })
	}

	window := func(from, until string) []checks.MaintenanceWindow {
		w := checks.MaintenanceWindow{Node: "n2", Until: parseDate(t, until), Reason: "updates"}
		if from != "" {
			w.From = parseDate(t, from)
		}
		return []checks.MaintenanceWindow{w}
	}

	passing := ping.Pass(n1, "n1", "fine")
	betweenEvents := passing
	betweenEvents.Marks.Add(mark.HasTransientTargets)
	down := []checks.Finding{ping.Fail(n1, "n2", "no answer"), port.Fail(n1, "n2", "closed")}

	tests := []struct {
		name     string
		findings []checks.Finding
		waivers  []checks.Waiver
		windows  []checks.MaintenanceWindow
		want     []string
		verdict  Verdict
	}{
		{
			name:     "a waiver covers its finding",
			findings: []checks.Finding{ping.Fail(n1, "n2", "no answer")},
			waivers:  waiver(nil),
			windows:  nil,
			want:     []string{"waived fail n2: no answer"},
			verdict:  VerdictReady,
		},
		{
			name:     "a waiver does not cover the consequences",
			findings: down,
			waivers:  waiver(nil),
			windows:  nil,
			want:     []string{"waived fail n2: no answer", "fail n2: closed"},
			verdict:  VerdictNotReady,
		},
		{
			name:     "a consequence becomes the next root cause",
			findings: append([]checks.Finding{cluster.Fail(n1, "kafka", "behind").CausedBy(port.Ref("n2"))}, down...),
			waivers:  waiver(nil),
			windows:  nil,
			want:     []string{"waived fail n2: no answer", "fail n2: closed", "skip kafka: blocked by m.port n2"},
			verdict:  VerdictNotReady,
		},
		{
			name:     "a waived consequence stays blocked by its unwaived root cause",
			findings: append([]checks.Finding{cluster.Fail(n1, "kafka", "behind").CausedBy(port.Ref("n2"))}, down...),
			waivers:  waiver(func(w *checks.Waiver) { w.Check = "m.port" }),
			windows:  nil,
			want:     []string{"fail n2: no answer", "skip n2: blocked by m.ping n2", "skip kafka: blocked by m.ping n2"},
			verdict:  VerdictNotReady,
		},
		{
			name:     "a waiver does not cover a worse status",
			findings: []checks.Finding{ping.Warn(n1, "n2", "slow"), ping.Unknown(n1, "n3", "not seen")},
			waivers:  waiver(func(w *checks.Waiver) { w.Accept = checks.Warn }),
			windows:  nil,
			want:     []string{"waived warn n2: slow", "unknown n3: not seen (its waiver accepts no status worse than warn)"},
			verdict:  VerdictUndetermined,
		},
		{
			name:     "an outage is never waived",
			findings: []checks.Finding{ping.Fail(n1, "n2", "lost").AsOutage()},
			waivers:  waiver(nil),
			windows:  nil,
			want:     []string{"fail n2: lost (a waiver does not cover this outage)"},
			verdict:  VerdictNotReady,
		},
		{
			name:     "a waiver can name a target",
			findings: []checks.Finding{ping.Fail(n1, "/opt on n2", "a"), ping.Fail(n1, "/opt on n3", "b")},
			waivers:  waiver(func(w *checks.Waiver) { w.Target = "*n2" }),
			windows:  nil,
			want:     []string{"waived fail /opt on n2: a", "fail /opt on n3: b"},
			verdict:  VerdictNotReady,
		},
		{
			name:     "the vantage is the target of a finding without one",
			findings: []checks.Finding{ping.Fail(n1, "", "a"), ping.Fail(n2, "", "b")},
			waivers:  waiver(func(w *checks.Waiver) { w.Target, w.Vantage = "n2", "n2" }),
			windows:  nil,
			want:     []string{"fail : a", "waived fail : b"},
			verdict:  VerdictNotReady,
		},
		{
			name:     "a waiver covers platform-wide findings",
			findings: []checks.Finding{ping.Fail(platformWide, "mesh", "split")},
			waivers:  waiver(nil),
			windows:  nil,
			want:     []string{"waived fail mesh: split"},
			verdict:  VerdictReady,
		},
		{
			name:     "a waiver holds on its last day, with a warning",
			findings: []checks.Finding{ping.Fail(n1, "n2", "no answer")},
			waivers:  until("2027-01-31"),
			windows:  nil,
			want:     []string{"warn : the waiver for this check expires on 2027-01-31", "waived fail n2: no answer"},
			verdict:  VerdictReady,
		},
		{
			name:     "a waiver expires after its last day",
			findings: []checks.Finding{ping.Fail(n1, "n2", "no answer")},
			waivers:  until("2027-01-30"),
			windows:  nil,
			want:     []string{"fail n2: no answer (its waiver expired on 2027-01-30)"},
			verdict:  VerdictNotReady,
		},
		{
			name:     "a waiver with a time expires at that time in its zone",
			findings: []checks.Finding{ping.Fail(n1, "n2", "no answer")},
			waivers:  until("2027-01-31T13:00+01:00"),
			windows:  nil,
			want:     []string{"fail n2: no answer (its waiver expired on 2027-01-31T13:00+01:00)"},
			verdict:  VerdictNotReady,
		},
		{
			name:     "a renewed waiver overrides the expired one",
			findings: []checks.Finding{ping.Fail(n1, "n2", "no answer")},
			waivers:  append(until("2027-01-30"), waiver(nil)...),
			windows:  nil,
			want:     []string{"waived fail n2: no answer"},
			verdict:  VerdictReady,
		},
		{
			name:     "an unused waiver is a warning",
			findings: []checks.Finding{passing},
			waivers:  waiver(func(w *checks.Waiver) { w.Target, w.Vantage = "n3", "n*" }),
			windows:  nil,
			want:     []string{"pass n1: fine", "warn n3: the waiver for this check matches no finding"},
			verdict:  VerdictReady,
		},
		{
			name:     "a waiver is not stale between the events of its target",
			findings: []checks.Finding{betweenEvents},
			waivers:  waiver(func(w *checks.Waiver) { w.Target, w.Vantage = "n3", "n*" }),
			want:     []string{"pass n1: fine"},
			verdict:  VerdictReady,
		},
		{
			name:     "a waiver is not stale if its finding does not apply",
			findings: []checks.Finding{passing, ping.Skip(n1, "n2", "not needed")},
			waivers:  waiver(func(w *checks.Waiver) { w.Target, w.Vantage = "n*", "n1" }),
			want:     []string{"pass n1: fine", "skip n2: not needed"},
			verdict:  VerdictReady,
		},
		{
			name:     "a waiver is not stale if the check does not apply to its vantage",
			findings: []checks.Finding{passing, ping.Skip(n2, "", "no MTA")},
			waivers:  waiver(func(w *checks.Waiver) { w.Target, w.Vantage = "/opt", "n2" }),
			want:     []string{"skip : no MTA", "pass n1: fine"},
			verdict:  VerdictReady,
		},
		{
			name:     "a waiver is not stale if the check does not apply to its target node",
			findings: []checks.Finding{passing, ping.Skip(n2, "", "no MTA")},
			waivers:  waiver(func(w *checks.Waiver) { w.Target, w.Vantage = "n2", "n*" }),
			want:     []string{"skip : no MTA", "pass n1: fine"},
			verdict:  VerdictReady,
		},
		{
			name:     "a waiver is stale although the check does not apply to another node",
			findings: []checks.Finding{passing, ping.Skip(n2, "", "no MTA")},
			waivers:  waiver(func(w *checks.Waiver) { w.Vantage = "n*" }),
			want:     []string{"warn : the waiver for this check matches no finding", "skip : no MTA", "pass n1: fine"},
			verdict:  VerdictReady,
		},
		{
			name:     "a waiver is stale although another target does not apply",
			findings: []checks.Finding{passing, ping.Skip(n1, "n2", "not needed")},
			waivers:  waiver(func(w *checks.Waiver) { w.Target, w.Vantage = "n1", "n1" }),
			want:     []string{"warn n1: the waiver for this check matches no finding", "pass n1: fine", "skip n2: not needed"},
			verdict:  VerdictReady,
		},
		{
			name:     "an unused waiver is no warning if a finding is unknown",
			findings: []checks.Finding{passing, ping.Unknown(n1, "n2", "not seen")},
			waivers:  waiver(func(w *checks.Waiver) { w.Target, w.Vantage = "n3", "n*" }),
			windows:  nil,
			want:     []string{"pass n1: fine", "unknown n2: not seen"},
			verdict:  VerdictUndetermined,
		},
		{
			name:     "an unused waiver is no warning if a node was not observed",
			findings: []checks.Finding{passing},
			waivers:  waiver(nil),
			windows:  nil,
			want:     []string{"pass n1: fine"},
			verdict:  VerdictReady,
		},
		{
			name: "maintenance covers a node and the consequences",
			findings: append([]checks.Finding{
				cluster.Fail(n1, "kafka", "behind").CausedBy(ping.Ref("n2")), ping.Fail(n2, "n1", "no answer"),
			}, down...),
			waivers: nil,
			windows: window("", "2027-01-31T14:00Z"),
			want: []string{
				"waived fail n1: no answer",
				"waived fail n2: no answer",
				"waived skip n2: blocked by m.ping n2",
				"waived skip kafka: blocked by m.ping n2",
			},
			verdict: VerdictInMaintenance,
		},
		{
			name: "maintenance does not cover this outage",
			findings: append([]checks.Finding{
				cluster.Fail(n2, "kafka", "no leader").AsOutage(),
				cluster.Fail(n1, "mesh", "no leader").CausedBy(ping.Ref("n2")).AsOutage(),
			}, down...),
			waivers: nil,
			windows: window("", "2027-01-31T14:00Z"),
			want: []string{
				"waived fail n2: no answer",
				"waived skip n2: blocked by m.ping n2",
				"fail kafka: no leader",
				"fail mesh: no leader",
			},
			verdict: VerdictNotReady,
		},
		{
			name:     "maintenance has not begun",
			findings: down[:1],
			waivers:  nil,
			windows:  window("2027-01-31T12:01Z", "2027-01-31T14:00Z"),
			want:     []string{"fail n2: no answer"},
			verdict:  VerdictNotReady,
		},
		{
			name:     "maintenance is over",
			findings: down[:1],
			waivers:  nil,
			windows:  window("", "2027-01-31T12:00Z"),
			want:     []string{"fail n2: no answer"},
			verdict:  VerdictNotReady,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			scope := checks.Scope{Settings: checks.Settings{}, Vantages: []checks.Vantage{{Node: "n1"}, {Node: "n2"}}}
			scope.Topology.Nodes = []platform.Node{{Name: "n1"}, {Name: "n2"}, {Name: "blind"}}
			checks.Waivers.Set(scope.Settings, test.waivers)
			checks.MaintenanceWindowsSetting.Set(scope.Settings, test.windows)
			suite := newSuite(t, newModule(constantJudge(test.findings...), ping, port, cluster))
			got := Judge(suite, withAllProbesPlanned(suite, MergedRun{Scope: scope, Run: RunInfo{Started: now}}))

			var lines []string
			for _, finding := range got.Findings {
				if finding.Message.String() == "nothing to check" {
					continue
				}

				line := string(finding.Status) + " " + finding.Target + ": " + finding.Message.String()
				if finding.Waived != nil {
					line = "waived " + line
				}

				lines = append(lines, line)
			}

			assert.Equal(t, test.want, lines)
			assert.Equal(t, test.verdict, got.Verdict)
		})
	}
}
