package checks_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

// Above the limit, passes are counted for each node, and other findings are kept.
func TestTally(t *testing.T) {
	metric := &checks.Metric{Name: "m"}
	often, seldom := &checks.Check{ID: "m.often"}, &checks.Check{ID: "m.seldom"}

	add := func(tally *checks.Tally, passes int) {
		for i := range passes {
			f := often.Pass(checks.Inferred(fmt.Sprintf("n%d", i%2)), fmt.Sprint(i), "fine")
			f.Took = time.Duration(i)
			tally.Add(f.WithMeasurement(metric, float64(i)))
		}
		tally.Add(often.Fail(checks.Inferred("n1"), "x", "broken"), seldom.Pass(checks.Inferred("n1"), "y", "fine"))
	}

	few := checks.Scope{}.NewTally()
	add(few, checks.MaxListedFindings)
	require.Len(t, few.Findings(), checks.MaxListedFindings+2)

	many := checks.Scope{}.NewTally()
	add(many, checks.MaxListedFindings+3)
	findings := many.Findings()
	require.Len(t, findings, 4)
	require.Equal(t, checks.Fail, findings[0].Status)
	require.Equal(t, seldom, findings[1].Check)

	counted := map[string]checks.Finding{findings[2].Vantage: findings[2], findings[3].Vantage: findings[3]}
	require.Equal(t, checks.MaxListedFindings/2+2, counted["n0"].Passes)
	require.Equal(t, checks.MaxListedFindings/2+1, counted["n1"].Passes)
	require.Equal(t, fmt.Sprintf("%d targets pass", checks.MaxListedFindings/2+2), counted["n0"].Message.String())
	require.Equal(t, []checks.Measurement{{Metric: metric, Value: checks.MaxListedFindings + 2}},
		counted["n0"].Measurements, "the largest measurement is kept")

	again := checks.Scope{}.NewTally() // The runner tallies a judge's findings a second time.
	again.Add(findings...)
	require.Len(t, again.Findings(), 4)

	// Identical findings of several nodes are merged. Findings that differ in any way are not.
	identical := checks.Scope{}.NewTally()
	for i := range 3 * checks.MaxListedFindings {
		node := fmt.Sprintf("n%d", i/(checks.MaxListedFindings/10))
		target := fmt.Sprint(i % (checks.MaxListedFindings / 10))
		finding := often.Warn(checks.Inferred(node), target, "slow").WithRemedy(checks.Fixf("Restart it."))

		if i == 0 {
			finding = finding.CausedBy(seldom.Ref(target))
		}
		identical.Add(finding)
	}

	identical.Add(often.Warn(checks.Inferred("n0"), "7", "slow").WithRemedy(checks.Fixf("Stop it.")))
	findings = identical.Findings()
	require.Len(t, findings, checks.MaxListedFindings/10+1)
	require.Equal(t, "n0 and 29 other nodes", findings[7].Evidence["from"].String())
	require.Empty(t, findings[7].Vantage)
	require.Empty(t, findings[0].Needs, "one node's root cause does not explain thirty nodes")
	require.Equal(t, "n0", findings[checks.MaxListedFindings/10].Vantage)

	// Two nodes give "1 other node", and a merged finding is not merged again.
	two := checks.Scope{}.NewTally()
	for i := range checks.MaxListedFindings + 2 {
		two.Add(often.Warn(checks.Inferred(fmt.Sprintf("n%d", i%2)), fmt.Sprint(i/2), "slow"))
	}

	again = checks.Scope{}.NewTally()
	for range 3 {
		again.Add(two.Findings()...)
	}

	require.Equal(t, "n0 and 1 other node", two.Findings()[0].Evidence["from"].String())
	require.Len(t, again.Findings(), 3*(checks.MaxListedFindings/2+1))

	every := checks.Scope{EveryPass: true}.NewTally()
	add(every, checks.MaxListedFindings+3)
	require.Len(t, every.Findings(), checks.MaxListedFindings+5)
}
