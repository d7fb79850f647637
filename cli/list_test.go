package cli

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/runner"
)

// A run skips every check that list calls inapplicable, and both leave out the same subjects.
func TestSlowListAgreesWithARun(t *testing.T) {
	suite := assembleSuite(t)
	for _, o := range []demo.Options{{}, {Installed: true}} {
		nodes := demotest.ObserveOnce(t, suite, o).Nodes
		bubble.Run(t, func(t *testing.T) {
			p := demotest.Start(t, o)
			for _, n := range nodes {
				reasons, err := runner.PredictSkipReasons(t.Context(), suite, n.Asked, n.Scope, p.Host(n.Name()), runner.Options{})
				require.NoError(t, err)
				record, err := demo.Merge([]runner.Node{n})
				require.NoError(t, err)
				listed, run := map[string]bool{}, map[string]bool{}
				for _, f := range runner.Judge(suite, record).Findings {
					subject := suite.Module(f.Check).Name
					listed[subject] = listed[subject] || reasons[f.Check] == ""
					if run[subject] = run[subject] || f.Status != checks.Skip; f.Status != checks.Skip {
						assert.Empty(t, reasons[f.Check], "%s on %s", f.Check.ID, n.Name())
					}
				}
				run["mail"] = listed["mail"] // Only a probe can tell whether the MTAs relay for this node.
				assert.Equal(t, run, listed, n.Name())
			}
		})
	}
}
