package runner

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

func parseDate(t testing.TB, text string) (d checks.Date) {
	t.Helper()
	require.NoError(t, d.UnmarshalText([]byte(text)))
	return d
}

// A waived finding keeps its status, and only the verdict changes.
func TestWaive(t *testing.T) {
	l := newProbe(0, observeConstant)
	ping, port, cluster := newCheck("m.ping", l), newCheck("m.port", l), newCheck("m.cluster", l)
	port.Needs = []*checks.Check{ping}
	n1, n2, all := seenFrom("n1"), seenFrom("n2"), seenFrom("")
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

	fine := ping.Pass(n1, "n1", "fine")
	down := []checks.Finding{ping.Fail(n1, "n2", "no answer"), port.Fail(n1, "n2", "closed")}

	for _, tt := range []struct {
		name     string
		findings []checks.Finding
		waivers  []checks.Waiver
		windows  []checks.MaintenanceWindow
		want     []string
		verdict  Verdict
	}{
		{
			"a waiver covers its finding",
			[]checks.Finding{ping.Fail(n1, "n2", "no answer")},
			waiver(nil), nil,
			[]string{"waived fail n2: no answer"},
			VerdictReady,
		},
		{
			"and not the consequences", down, waiver(nil), nil,
			[]string{"waived fail n2: no answer", "fail n2: closed"},
			VerdictNotReady,
		},
		{
			"which have the next cause", append([]checks.Finding{cluster.Fail(n1, "kafka", "behind").CausedBy(port.Ref("n2"))}, down...), waiver(nil), nil,
			[]string{"waived fail n2: no answer", "fail n2: closed", "skip kafka: blocked by m.port n2"},
			VerdictNotReady,
		},
		{
			"a waived consequence of what is not waived is a consequence",
			append([]checks.Finding{cluster.Fail(n1, "kafka", "behind").CausedBy(port.Ref("n2"))}, down...),
			waiver(func(w *checks.Waiver) { w.Check = "m.port" }), nil,
			[]string{"fail n2: no answer", "skip n2: blocked by m.ping n2", "skip kafka: blocked by m.ping n2"},
			VerdictNotReady,
		},
		{
			"it accepts what is no worse",
			[]checks.Finding{ping.Warn(n1, "n2", "slow"), ping.Unknown(n1, "n3", "not seen")},
			waiver(func(w *checks.Waiver) { w.Accept = checks.Warn }), nil,
			[]string{"waived warn n2: slow", "unknown n3: not seen (worse than its waiver accepts: warn)"},
			VerdictUndetermined,
		},
		{
			"what has stopped is never waived",
			[]checks.Finding{ping.Fail(n1, "n2", "lost").AsOutage()},
			waiver(nil), nil,
			[]string{"fail n2: lost (a waiver does not cover an outage)"},
			VerdictNotReady,
		},
		{
			"it is for a target",
			[]checks.Finding{ping.Fail(n1, "/opt on n2", "a"), ping.Fail(n1, "/opt on n3", "b")},
			waiver(func(w *checks.Waiver) { w.Target = "*n2" }), nil,
			[]string{"waived fail /opt on n2: a", "fail /opt on n3: b"},
			VerdictNotReady,
		},
		{
			"seen from a node, which is the target of what has none",
			[]checks.Finding{ping.Fail(n1, "", "a"), ping.Fail(n2, "", "b")},
			waiver(func(w *checks.Waiver) { w.Target, w.Vantage = "n2", "n2" }), nil,
			[]string{"fail : a", "waived fail : b"},
			VerdictNotReady,
		},
		{
			"the platform's findings too",
			[]checks.Finding{ping.Fail(all, "mesh", "split")},
			waiver(nil), nil,
			[]string{"waived fail mesh: split"},
			VerdictReady,
		},
		{
			"a day holds to its end, and soon it ends",
			[]checks.Finding{ping.Fail(n1, "n2", "no answer")},
			until("2027-01-31"), nil,
			[]string{"warn : its waiver expires soon: 2027-01-31", "waived fail n2: no answer"},
			VerdictReady,
		},
		{
			"then it has expired",
			[]checks.Finding{ping.Fail(n1, "n2", "no answer")},
			until("2027-01-30"), nil,
			[]string{"fail n2: no answer (its waiver expired on 2027-01-30)"},
			VerdictNotReady,
		},
		{
			"a time ends at once, in its zone",
			[]checks.Finding{ping.Fail(n1, "n2", "no answer")},
			until("2027-01-31T13:00+01:00"), nil,
			[]string{"fail n2: no answer (its waiver expired on 2027-01-31T13:00+01:00)"},
			VerdictNotReady,
		},
		{
			"one that was renewed covers it",
			[]checks.Finding{ping.Fail(n1, "n2", "no answer")},
			append(until("2027-01-30"), waiver(nil)...), nil,
			[]string{"waived fail n2: no answer"},
			VerdictReady,
		},
		{
			"one that nothing needs is a warning",
			[]checks.Finding{fine},
			waiver(func(w *checks.Waiver) { w.Target, w.Vantage = "n3", "n*" }), nil,
			[]string{"pass n1: fine", "warn n3: its waiver matches no finding"},
			VerdictReady,
		},
		{
			"but not where something was not seen",
			[]checks.Finding{fine, ping.Unknown(n1, "n2", "not seen")},
			waiver(func(w *checks.Waiver) { w.Target, w.Vantage = "n3", "n*" }), nil,
			[]string{"pass n1: fine", "unknown n2: not seen"},
			VerdictUndetermined,
		},
		{
			"nor where a node did not look",
			[]checks.Finding{fine},
			waiver(nil), nil,
			[]string{"pass n1: fine"},
			VerdictReady,
		},
		{
			"maintenance covers a node and the consequences", append([]checks.Finding{
				cluster.Fail(n1, "kafka", "behind").CausedBy(ping.Ref("n2")), ping.Fail(n2, "n1", "no answer"),
			}, down...), nil, window("", "2027-01-31T14:00Z"),
			[]string{"waived fail n1: no answer", "waived fail n2: no answer", "waived skip n2: blocked by m.ping n2", "waived skip kafka: blocked by m.ping n2"},
			VerdictReady,
		},
		{
			"but not what has stopped", append([]checks.Finding{
				cluster.Fail(n2, "kafka", "no leader").AsOutage(), cluster.Fail(n1, "mesh", "no leader").CausedBy(ping.Ref("n2")).AsOutage(),
			}, down...), nil, window("", "2027-01-31T14:00Z"),
			[]string{"waived fail n2: no answer", "waived skip n2: blocked by m.ping n2", "fail kafka: no leader", "fail mesh: no leader"},
			VerdictNotReady,
		},
		{
			"before it begins", down[:1], nil, window("2027-01-31T12:01Z", "2027-01-31T14:00Z"),
			[]string{"fail n2: no answer"},
			VerdictNotReady,
		},
		{
			"once it is over", down[:1], nil, window("", "2027-01-31T12:00Z"),
			[]string{"fail n2: no answer"},
			VerdictNotReady,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			scope := checks.Scope{Settings: checks.Settings{}, Vantages: []checks.Vantage{{Node: "n1"}, {Node: "n2"}}}
			scope.Topology.Nodes = []platform.Node{{Name: "n1"}, {Name: "n2"}, {Name: "blind"}}
			checks.Waivers.Set(scope.Settings, tt.waivers)
			checks.MaintenanceWindows.Set(scope.Settings, tt.windows)
			suite := newSuite(t, newModule(constantJudge(tt.findings...), ping, port, cluster))
			got := Judge(suite, withAllProbesPlanned(suite, MergedRun{Scope: scope, Run: RunInfo{Started: now}}))
			var have []string
			for _, f := range got.Findings {
				if f.Message.String() == "nothing to check" {
					continue
				}
				line := string(f.Status) + " " + f.Target + ": " + f.Message.String()
				if f.Waived != nil {
					line = "waived " + line
				}
				have = append(have, line)
			}
			assert.Equal(t, tt.want, have)
			assert.Equal(t, tt.verdict, got.Verdict)
		})
	}
}
