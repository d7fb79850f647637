package cli

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/report"
	"carbonio-check/runner"
)

// The files of fifteen nodes are judged together. The finding names the node that differs, and the value that the
// others have.
func TestSlowFilesOfFifteenNodes(t *testing.T) {
	for finding, message := range map[string]string{
		"services.packages all nodes": "carbonio-core is at version 25.3.0-1jammy on mta2.example.com, but 25.6.0-1jammy elsewhere",
		"repository.mixed all nodes":  "proxy2.example.com uses Carbonio's rc channel, while the rest of the platform uses the release channel",
	} {
		t.Run(finding, func(t *testing.T) {
			singles := demo.SingleFaults()
			i := slices.IndexFunc(singles, func(s demo.SingleFault) bool { return s.Options.Installed && slices.Contains(s.Findings, finding) })
			require.GreaterOrEqual(t, i, 0)

			suite := assembleSuite(t)
			dir, args := t.TempDir(), []string{"judge", "-o", "json"}
			for _, n := range demotest.ObserveOnce(t, suite, singles[i].Options).WithMissingNodesFrom(demotest.ObserveOnce(t, suite, singles[i].HealthyOptions())) {
				var b bytes.Buffer
				require.NoError(t, runner.WriteObservations(&b, n)) // This is the format of carbonio-check observe.
				args = append(args, n.Name()+".json")
				require.NoError(t, os.WriteFile(filepath.Join(dir, n.Name()+".json"), b.Bytes(), 0o600))
			}

			judge := exec.Command("carbonio-check", args...)
			judge.Dir = dir
			out, _ := judge.Output() // The exit status varies, so only the report is checked.
			var r report.Report
			require.NoError(t, json.Unmarshal(out, &r))
			assert.Len(t, r.Run.Vantages, 15)

			j := slices.IndexFunc(r.Findings, func(f report.Result) bool { return f.Check+" "+f.Target == finding })
			require.GreaterOrEqual(t, j, 0)
			assert.Equal(t, message, r.Findings[j].Message)
		})
	}
}
