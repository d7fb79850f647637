package s3bench

import (
	"bytes"
	"encoding/json"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/schematest"
	"carbonio-check/report/terminal"
)

// contendedNodeResults returns the results of two nodes, one of which is slow while the other is running.
func contendedNodeResults() []NodeResults {
	alone, half, busy := manualLANExample(), manualWANExample(), manualLANExample()
	again := manualLANExample()
	return []NodeResults{
		{Node: "mbox2.example.com", Alone: &again, Together: &half},
		{Node: "mbox1.example.com", Alone: &alone, Together: &busy},
	}
}

func TestMultiNodeResult(t *testing.T) {
	both := NewMultiNodeResult(contendedNodeResults(), manualLimits)
	require.Equal(t, "mbox1.example.com", both.Nodes[0].Node)
	require.Equal(t, VerdictBelowPolicy, both.Verdict, "the worst node decides the verdict")
	require.Len(t, both.Sums, 3)
	require.Equal(t, StepTotal{Op: OpGet, Size: 2 << 20, Threads: 2, Unit: unitMegabytesPerSecond, Alone: 223, Together: 128.5},
		both.Sums[0])

	failing := NewMultiNodeResult(
		append(contendedNodeResults()[1:], NodeResults{Node: "mbox2.example.com", Failed: "ssh: refused"}),
		manualLimits,
	)

	require.Equal(t, VerdictUndetermined, failing.Verdict)
	require.Empty(t, failing.Sums, "a total without one node would be too small")

	empty := NewMultiNodeResult(nil, manualLimits)

	tests := map[string]struct {
		result MultiNodeResult
		term   terminal.Terminal
	}{
		"together": {both, terminal.Terminal{Width: 100}},
		"failing":  {failing, terminal.Terminal{Width: 60, ASCII: true}},
	}

	for name, test := range tests {
		var b bytes.Buffer
		require.NoError(t, WriteMultiNodeTTY(&b, test.result, test.term))
		checkstest.Golden(t, "testdata/"+name+".txt", b.String())
	}

	schema := schematest.CompileClosed(t, "../docs/s3bench-together.schema.json")

	for _, together := range []MultiNodeResult{both, failing, empty} {
		var b bytes.Buffer
		require.NoError(t, WriteJSON(&b, together))

		v, err := jsonschema.UnmarshalJSON(&b)
		require.NoError(t, err)
		require.NoError(t, schema.Validate(v))
	}
}

// In a multi-node run, each step has a fixed time slot, so that it starts on all nodes at the same time.
func TestMaxRunTime(t *testing.T) {
	c := Config{Sizes: []int64{1, 2}, Threads: []int{1, 2, 3}, Duration: 10 * time.Second}
	require.Equal(t, 12*14*time.Second, c.MaxRunTime())
	c.Workload = WorkloadMultipart
	require.Equal(t, 6*14*time.Second, c.MaxRunTime())
}

// A result from a remote node must not be able to send control sequences to the user's terminal.
func TestReadIsSafeToShow(t *testing.T) {
	result := troubledResult()
	const evil = "\x1b[2J\x1b]0;owned\x07\nOK"
	result.Notes = []string{evil}
	result.Warnings = []string{evil}
	result.Left = []string{evil}
	result.Stopped = evil
	result.Verdict = evil
	result.Steps[0].Op = evil
	result.Steps[0].Unit = evil
	result.Steps[0].Samples = []string{evil}
	result.Steps[0].Errors = 1
	result.Verdicts[0].Message = evil
	text, err := json.Marshal(result)
	require.NoError(t, err)

	parsed, err := ParseResult(text)
	require.NoError(t, err)
	var output bytes.Buffer
	require.NoError(t, WriteTTY(&output, parsed, terminal.Terminal{Width: 80}))
	require.Contains(t, output.String(), "owned")
	require.NotContains(t, output.String(), "\x1b")
	require.NotContains(t, output.String(), "\nOK")
}
