package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/report"
	"carbonio-check/runner"
)

// The files that fifteen nodes have written are judged together, and the odd one out is named,
// with what the others have.
func TestSlowFilesOfFifteenNodes(t *testing.T) {
	for finding, message := range map[string]string{
		"services.packages all nodes": "not all nodes have carbonio-core 25.6.0-1jammy: mta2.example.com (25.3.0-1jammy)",
		"repository.mixed all nodes":  "not all nodes take Carbonio from release: proxy2.example.com (rc)",
	} {
		t.Run(finding, func(t *testing.T) {
			singles := demo.Singles()
			i := slices.IndexFunc(singles, func(s demo.Single) bool { return s.Options.Installed && slices.Contains(s.Findings, finding) })
			require.GreaterOrEqual(t, i, 0)
			suite := catalogue(t)
			dir, args := t.TempDir(), []string{"judge", "-o", "json"}
			for _, n := range demotest.At(t, suite, singles[i].Options).With(demotest.At(t, suite, singles[i].Healthy())) {
				var b bytes.Buffer
				require.NoError(t, runner.Write(&b, n)) // as carbonio-check observe does
				args = append(args, n.Name()+".json")
				require.NoError(t, os.WriteFile(filepath.Join(dir, n.Name()+".json"), b.Bytes(), 0o600))
			}
			judge := exec.Command("carbonio-check", args...)
			judge.Dir = dir
			out, _ := judge.Output() // a warning or a failure: what it says is what counts
			var r report.Report
			require.NoError(t, json.Unmarshal(out, &r))
			assert.Len(t, r.Run.Vantages, 15)
			j := slices.IndexFunc(r.Findings, func(f report.Result) bool { return f.Check+" "+f.Target == finding })
			require.GreaterOrEqual(t, j, 0)
			assert.Equal(t, message, r.Findings[j].Message)
		})
	}
}

// Many files are read side by side, and none is lost or out of its place.
func TestManyFilesKeepTheirOrder(t *testing.T) {
	var files, want, missing []string
	dir := t.TempDir()
	for i := range 2*leastShare + 1 {
		name := fmt.Sprintf("node%d.example.com", i)
		files = append(files, filepath.Join(dir, name))
		if i%leastShare == 1 {
			missing = append(missing, files[i])
			continue
		}
		var text bytes.Buffer
		require.NoError(t, runner.Write(&text, runner.Node{Scope: checks.Scope{Vantages: []checks.Vantage{{Node: name, Phase: checks.Health}}}}))
		require.NoError(t, os.WriteFile(files[i], text.Bytes(), 0o600))
		want = append(want, name)
	}
	nodes, errs := readFiles(nil, files)
	var got []string
	for _, n := range nodes {
		got = append(got, n.Name())
	}
	assert.Equal(t, want, got)
	require.Len(t, errs, len(missing))
	for i, file := range missing {
		assert.ErrorContains(t, errs[i], file)
	}
}
