package main

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/runner"
)

// What the first release saw is judged as it judged it, but for what has been corrected since.
func TestJudgeReleased(t *testing.T) {
	const recorded = "../../runner/testdata/released-v1"
	f, suite := newFlags(catalogue(t)), catalogue(t)
	f.config = []string{writeConfig(t, "policy: {resolver_time: 1m}")} // as when it was recorded
	record, err := f.read(nil, []string{recorded + ".json"})
	require.NoError(t, err)
	for _, o := range record.Observations {
		require.NoError(t, suite.ValidateData(o), "%s.%s", o.Subject, o.Kind)
	}
	now := map[string]string{}
	for _, f := range runner.Judge(suite, record).Findings {
		now[fmt.Sprintf("%s %s %s", f.Check.ID, f.Target, f.Vantage)] = string(f.Status)
	}
	corrected := map[string]string{
		"directory.entries directory": "unknown", // 0.1.0 did not see an entry that only some servers have
		"postgres.paused postgres":    "fail",    // it was a warning
	}
	text, err := os.ReadFile(recorded + ".findings.txt")
	require.NoError(t, err)
	for line := range strings.Lines(string(text)) {
		then, what, _ := strings.Cut(strings.TrimSpace(line), " ")
		assert.Equal(t, cmp.Or(corrected[what], then), now[what+" svc1.example.com"], what)
	}
}
