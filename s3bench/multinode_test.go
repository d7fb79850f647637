package s3bench

import (
	"bytes"
	"encoding/json"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/schematest"
	"carbonio-check/report/terminal"
)

// contendedNodeResults returns the results of two nodes, one of which is slow while the other is running.
func contendedNodeResults() []NodeResults {
	alone, half, busy := manualLANExample(), manualWANExample(), manualLANExample()
	again := manualLANExample()
	return []NodeResults{{Node: "mbox2.example.com", Alone: &again, Together: &half}, {Node: "mbox1.example.com", Alone: &alone, Together: &busy}}
}

func TestMultiNodeResult(t *testing.T) {
	both := NewMultiNodeResult(contendedNodeResults(), manualLimits)
	require.Equal(t, "mbox1.example.com", both.Nodes[0].Node)
	require.Equal(t, VerdictBelowPolicy, both.Verdict, "the worst")
	require.Len(t, both.Sums, 3)
	require.Equal(t, StepTotal{Op: OpGet, Size: 2 << 20, Threads: 2, Unit: unitMegabytes, Alone: 223, Together: 128.5}, both.Sums[0])

	failing := NewMultiNodeResult(append(contendedNodeResults()[1:], NodeResults{Node: "mbox2.example.com", Failed: "ssh: refused"}), manualLimits)
	require.Equal(t, VerdictUndetermined, failing.Verdict)
	require.Empty(t, failing.Sums, "a sum without one of them would be too small")

	empty := NewMultiNodeResult(nil, manualLimits)

	for name, c := range map[string]struct {
		t    MultiNodeResult
		term terminal.Terminal
	}{"together": {both, terminal.Terminal{Width: 100}}, "failing": {failing, terminal.Terminal{Width: 60, ASCII: true}}} {
		var b bytes.Buffer
		require.NoError(t, WriteMultiNodeTTY(&b, c.t, c.term))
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
	r := troubledResult()
	const evil = "\x1b[2J\x1b]0;owned\x07\nOK"
	r.Notes, r.Left, r.Stopped, r.Verdict = []string{evil}, []string{evil}, evil, evil
	r.Steps[0].Op, r.Steps[0].Unit, r.Steps[0].Samples, r.Steps[0].Errors = evil, evil, []string{evil}, 1
	r.Verdicts[0].Message = evil
	text, err := json.Marshal(r)
	require.NoError(t, err)

	read, err := ParseResult(text)
	require.NoError(t, err)
	var b bytes.Buffer
	require.NoError(t, WriteTTY(&b, read, terminal.Terminal{Width: 80}))
	require.Contains(t, b.String(), "owned")
	require.NotContains(t, b.String(), "\x1b")
	require.NotContains(t, b.String(), "\nOK")
}
